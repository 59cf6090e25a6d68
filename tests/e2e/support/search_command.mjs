// What the command lines of scripts/canvases and scripts/editors share.
import { readFile } from 'node:fs/promises';
import { parseArgs } from 'node:util';

const PROGRESS_MS = 10_000;

/**
 * Reads the command line. Exits after `--help`, and on a wrong number.
 *
 * @param {string} help
 * @param {{seeds: number, texts?: string[], flags?: string[]}} own The default number of seeds, and the search's own options.
 */
export function readCommand(help, { seeds: seedsByDefault, texts = [], flags = [] }) {
  const { values: options } = parseArgs({
    options: Object.fromEntries([
      ...['seeds', 'seed', 'replay', 'at-once', 'failures', ...texts].map((name) => [name, { type: 'string' }]),
      ...['print', 'no-shrink', ...flags].map((name) => [name, { type: 'boolean' }]),
      ['help', { type: 'boolean', short: 'h' }],
    ]),
  });
  if (options.help) {
    console.log(help);
    process.exit(0);
  }
  /** @param {string} name @param {number} [otherwise] */
  function number(name, otherwise) {
    if (options[name] === undefined) return otherwise;
    if (/^[1-9]\d*$/.test(options[name])) return Number(options[name]);
    console.error(`--${name} needs a whole number above 0, not "${options[name]}"`);
    return process.exit(2);
  }
  const seeds = Array.from({ length: number('seeds', options.seed ? 1 : seedsByDefault) }, (_, i) => number('seed', 1) + i);
  return { options, number, seeds, limits: { atOnce: number('at-once'), failuresMax: number('failures') } };
}

/** @param {string} file With one step in each line. @returns {Promise<object[]>} */
export const readSteps = async (file) => (await readFile(file, 'utf8')).split('\n').filter((line) => line.trim()).map((line) => JSON.parse(line));

/**
 * Prints the progress of a search while it runs, and then what it has checked.
 *
 * @param {{passed: number, failed: unknown[], counts: Record<string, number>}} search
 * @param {Promise<unknown>} running
 */
export async function showProgress(search, running) {
  const progress = () => console.log(`${Math.round(process.uptime())} s: ${search.passed} passed, ${search.failed.length} failed`);
  const timer = setInterval(progress, PROGRESS_MS);
  await running.finally(() => clearInterval(timer));
  progress();
  console.log(`Checked: ${Object.entries(search.counts).sort().map(([what, count]) => `${count} ${what}`).join(', ')}.`);
}
