// The command line of scripts/canvases.
import { readFile } from 'node:fs/promises';
import { parseArgs } from 'node:util';

const HELP = `usage: scripts/canvases [OPTION...]

Runs random sessions of Editors and Excalidraw boards against three nodes: see tests/e2e/canvases/README.md.

  --seeds N        how many seeds (1000)
  --seed N         the first seed (1). Without --seeds, only this one
  --replay FILE    runs the steps in this file, one in each line
  --print          prints the steps of the seeds, and runs nothing
  --mutants        plants each bug of mutants.txt, and fails unless a seed finds it
  --at-once N      seeds that run at the same time (20)
  --failures N     starts no more seeds after N failures (3)
  --no-shrink      reports failures with all their steps`;
const PROGRESS_MS = 10_000;

const text = { type: 'string' };
const flag = { type: 'boolean' };
const { values: options } = parseArgs({
  options: {
    seeds: text, seed: text, replay: text, 'at-once': text, failures: text,
    print: flag, mutants: flag, 'no-shrink': flag, help: { ...flag, short: 'h' },
  },
});

if (options.help) {
  console.log(HELP);
  process.exit(0);
}
// These need the npm packages, and the help does not.
const { compileLibrary } = await import('./library.mjs');
const { readMutants } = await import('./mutants.mjs');
const { Nodes } = await import('./nodes.mjs');
const { Search } = await import('./search.mjs');
const { stepsOf } = await import('./steps.mjs');

function number(name, otherwise) {
  if (options[name] === undefined) return otherwise;
  if (/^[1-9]\d*$/.test(options[name])) return Number(options[name]);
  console.error(`--${name} needs a whole number above 0, not "${options[name]}"`);
  return process.exit(2);
}

const seeds = Array.from({ length: number('seeds', options.seed ? 1 : 1_000) }, (_, i) => number('seed', 1) + i);
const atOnce = number('at-once');
const failuresMax = number('failures');

/** Returns whether all seeds have passed. */
async function searchSeeds(nodes) {
  const search = new Search(nodes, await compileLibrary(), { atOnce, failuresMax, onFailure: console.log });
  const progress = () => console.log(`${Math.round(process.uptime())} s: ${search.passed} passed, ${search.failed.length} failed`);
  const timer = setInterval(progress, PROGRESS_MS).unref();
  if (options.replay) {
    const lines = (await readFile(options.replay, 'utf8')).split('\n').filter((line) => line.trim());
    await search.runSteps('replay', () => lines.map((line) => JSON.parse(line)));
  } else {
    await search.runSeeds(seeds);
  }
  clearInterval(timer);
  progress();
  console.log(`Checked: ${Object.entries(search.counts).sort().map(([what, count]) => `${count} ${what}`).join(', ')}.`);
  nodes.cluster.assertAllRunning();
  const shrinks = !options['no-shrink'] && !options.replay;
  for (const failed of search.failed) console.log(`\n${await search.report(shrinks ? await search.shrunk(failed) : failed)}`);
  return search.failed.length === 0;
}

/** Returns whether each bug was found. */
async function searchMutants(nodes) {
  let missed = 0;
  for (const mutant of readMutants()) {
    const search = new Search(nodes, await compileLibrary(mutant), { atOnce, failuresMax: 1 });
    await search.runSeeds(seeds);
    const [first] = search.failed.sort((a, b) => a.seed - b.seed);
    console.log(`${mutant.name}: ${first ? `seed ${first.seed} breaks the rule "${first.failure.rule}"` : 'NOT FOUND'}`);
    if (!first) ++missed;
  }
  return missed === 0;
}

if (options.print) {
  for (const step of seeds.flatMap(stepsOf)) console.log(JSON.stringify(step));
} else {
  const nodes = await Nodes.start();
  try {
    process.exitCode = await (options.mutants ? searchMutants : searchSeeds)(nodes) ? 0 : 1;
  } finally {
    await nodes.stop();
  }
}
