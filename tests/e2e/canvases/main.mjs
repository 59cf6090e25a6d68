// The command line of scripts/canvases.
import { readCommand, readSteps, showProgress } from '../support/search_command.mjs';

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

const { options, seeds, limits } = readCommand(HELP, { seeds: 1_000, flags: ['mutants'] });
// These need the npm packages, and the help does not.
const { compileLibrary } = await import('./library.mjs');
const { readMutants } = await import('./mutants.mjs');
const { Nodes } = await import('./nodes.mjs');
const { Search } = await import('./search.mjs');
const { stepsOf } = await import('./steps.mjs');

/** Returns whether all seeds have passed. */
async function searchSeeds(nodes) {
  const search = new Search(nodes, await compileLibrary(), { ...limits, onFailure: console.log });
  const steps = options.replay && await readSteps(options.replay);
  await showProgress(search, steps ? search.runSteps('replay', () => structuredClone(steps)) : search.runSeeds(seeds));
  nodes.cluster.assertAllRunning();
  const shrinks = !options['no-shrink'] && !options.replay;
  for (const failed of search.failed) console.log(`\n${await search.report(shrinks ? await search.shrunk(failed) : failed)}`);
  return search.failed.length === 0;
}

/** Returns whether each bug was found. */
async function searchMutants(nodes) {
  let missed = 0;
  for (const mutant of readMutants()) {
    const search = new Search(nodes, await compileLibrary(mutant), { ...limits, failuresMax: 1 });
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
