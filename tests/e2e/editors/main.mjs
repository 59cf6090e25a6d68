// The command line of scripts/editors.
import { readCommand, readSteps, showProgress } from '../support/search_command.mjs';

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

const { options, number, seeds, limits } = readCommand(HELP, { seeds: 300, texts: ['times', 'patience', 'ignore'] });
// These need the npm packages, and the help does not.
const { Nodes } = await import('./nodes.mjs');
const { Search, report } = await import('./search.mjs');
const { stepsOf } = await import('./steps.mjs');

const times = number('times', options.replay ? 10 : 1);

async function runAll(search) {
  if (!options.replay) return search.runSeeds(seeds.flatMap((seed) => Array(times).fill(seed)));
  const steps = await readSteps(options.replay);
  return Promise.all(Array.from({ length: times }, () => search.runSteps('replay', () => steps)));
}

async function main() {
  const searchOptions = {
    ...limits,
    patienceMs: options.patience && 1_000 * number('patience'),
    ignore: options.ignore?.split(','),
  };
  const nodes = await Nodes.start();
  const search = new Search(nodes, searchOptions);
  try {
    await showProgress(search, runAll(search));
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
    await nodes.stop();
  }
}

if (options.print) for (const step of seeds.flatMap(stepsOf)) console.log(JSON.stringify(step));
else process.exitCode = await main();
