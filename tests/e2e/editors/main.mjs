// The command line of scripts/editors.
import { readFile } from 'node:fs/promises';
import { parseArgs } from 'node:util';

const HELP = `usage: scripts/editors [OPTION...]

Runs random sessions of the Yjs providers from npm against three nodes: see tests/e2e/editors/README.md.

  --seeds N        how many seeds (300)
  --seed N         the first seed (1). Without --seeds, only this one
  --replay FILE    runs the steps in this file, one in each line
  --times N        runs each seed or the file N times, because timing decides about many failures (1; 10 for a file)
  --print          prints the steps of the seeds, and runs nothing
  --at-once N      seeds that run at the same time (30)
  --failures N     starts no more seeds after N failures (3)
  --no-shrink      reports failures with all their steps
  --patience S     seconds after which a rule that has not come true counts as broken (60)
  --ignore A,B     rules that are not checked`;
const PROGRESS_MS = 10_000;

const text = { type: 'string' };
const flag = { type: 'boolean' };
const { values: options } = parseArgs({
  options: {
    seeds: text, seed: text, replay: text, times: text, 'at-once': text, failures: text, patience: text, ignore: text,
    print: flag, 'no-shrink': flag, help: { ...flag, short: 'h' },
  },
});

if (options.help) {
  console.log(HELP);
  process.exit(0);
}
// These need the npm packages, and the help does not.
const { Nodes } = await import('./nodes.mjs');
const { Search, report } = await import('./search.mjs');
const { stepsOf } = await import('./steps.mjs');

function number(name, otherwise) {
  if (options[name] === undefined) return otherwise;
  if (/^[1-9]\d*$/.test(options[name])) return Number(options[name]);
  console.error(`--${name} needs a whole number above 0, not "${options[name]}"`);
  return process.exit(2);
}

const seeds = Array.from({ length: number('seeds', options.seed ? 1 : 300) }, (_, i) => number('seed', 1) + i);
const times = number('times', options.replay ? 10 : 1);

async function runAll(search) {
  if (!options.replay) return search.runSeeds(seeds.flatMap((seed) => Array(times).fill(seed)));
  const steps = (await readFile(options.replay, 'utf8')).split('\n').filter((line) => line.trim()).map((line) => JSON.parse(line));
  return Promise.all(Array.from({ length: times }, () => search.runSteps('replay', () => steps)));
}

async function main() {
  const searchOptions = {
    atOnce: number('at-once'),
    failuresMax: number('failures'),
    patienceMs: options.patience && 1_000 * number('patience'),
    ignore: options.ignore?.split(','),
  };
  const nodes = await Nodes.start();
  const search = new Search(nodes, searchOptions);
  const progress = () => console.log(`${Math.round(process.uptime())} s: ${search.passed} passed, ${search.failed.length} failed`);
  const timer = setInterval(progress, PROGRESS_MS);
  try {
    await runAll(search);
    clearInterval(timer);
    progress();
    console.log(`Checked: ${Object.entries(search.counts).sort().map(([what, count]) => `${count} ${what}`).join(', ')}.`);
    const failed = new Map(search.failed.map(({ seed, run }) => [seed, run]));
    for (const [seed, { failure }] of failed) console.log(`seed ${seed}, ${failure.rule}: ${failure.text}`);
    if (failed.size > 0) console.log(`The logs of the nodes: ${await nodes.cluster.keepLogs('editors')}`);
    nodes.cluster.assertAllRunning();
    for (const [seed, run] of failed) {
      const shrinks = !options['no-shrink'] && !options.replay;
      if (shrinks) console.log(`\nShrinking seed ${seed}, for up to a few minutes...`);
      console.log(`\n${await report(seed, shrinks ? await search.shrunk(run) : run)}`);
    }
    return failed.size > 0 ? 1 : 0;
  } finally {
    clearInterval(timer);
    await nodes.stop();
  }
}

if (options.print) for (const step of seeds.flatMap(stepsOf)) console.log(JSON.stringify(step));
else process.exitCode = await main();
