// A fixed share of the random sessions, and what the search itself promises. scripts/canvases runs more.
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { compileLibrary } from './library.mjs';
import { readMutants } from './mutants.mjs';
import { Nodes } from './nodes.mjs';
import { Search } from './search.mjs';
import { stepsOf } from './steps.mjs';

const SEEDS = [...Array.from({ length: 120 }, (_, i) => i + 1), 352, 1_774, 2_538, 3_392, 3_576, 5_213, 5_399, 5_545, 7_258, 8_975,
  10_376, 11_853, 13_228, 14_208, 14_676, 15_092, 15_463, 18_808, 19_018, 21_592, 40_760, 44_380];

let nodes;
before(async () => { nodes = await Nodes.start(); });
after(() => nodes.stop());

it('what is saved stays saved in random sessions', async () => {
  const search = new Search(nodes, await compileLibrary());
  await search.runSeeds(SEEDS);
  // Shrinking can take longer than a test may.
  const describe = async (failed) => `${await search.report(failed)}Shrink it: scripts/canvases --seed ${failed.seed}\n`;
  if (search.failed.length > 0) assert.fail((await Promise.all(search.failed.map(describe))).join('\n'));
  nodes.cluster.assertAllRunning();
  assert.equal(search.passed, SEEDS.length);
});

it('a reloaded board stops showing its last version, which somebody has erased meanwhile', async () => {
  const steps = [
    { do: 'board' }, { do: 'start', app: 'ann' }, { do: 'start', app: 'bob', ms: 100, thenMs: 1_000 },
    { do: 'draw', app: 'ann', thenMs: 1_000 }, { do: 'cut', app: 'bob', after: 1, way: 'down', offline: true },
    { do: 'drag', app: 'bob', thenMs: 500 }, { do: 'restore', app: 'ann' }, { do: 'load', app: 'bob' },
  ];
  const search = new Search(nodes, await compileLibrary());
  // The seed of the line decides whether the acknowledgement comes after the strokes.
  for (let seed = 1; seed <= 8; ++seed) assert.equal((await search.play(steps.map((step) => ({ ...step, seed })))).failure, undefined);
});

it('a shape that is erased, brought back and erased again does not return while a node delays the first erasure', async () => {
  const search = new Search(nodes, await compileLibrary());
  // The first version has its number before the erasure, before the undo, or only later.
  for (const [drawnMs, erasedMs, pattern] of [[1_000, 0, '.x.x.'], [0, 200, '.x.x.'], [0, 0, '..x.']]) {
    for (const canvas of ['strokes', 'shapes']) {
      await search.runSteps(`${canvas} ${drawnMs} ${erasedMs}`, () => [
        { do: canvas }, { do: 'start', app: 'ann', ms: 50, thenMs: 1_000 }, { do: 'limit', app: 'ann', pattern },
        { do: 'draw', app: 'ann', thenMs: drawnMs }, { do: 'erase', app: 'ann', thenMs: erasedMs }, { do: 'undo', app: 'ann', thenMs: 200 },
        { do: 'erase', app: 'ann', thenMs: 3_000 },
      ]);
    }
  }
  assert.deepEqual(search.failed.map(({ seed, failure }) => `${seed}: ${failure.text}`), []);
});

it('a seed gives the same messages at the same simulated times', async () => {
  const search = new Search(nodes, await compileLibrary());
  const traceOf = async (seed) => {
    const trace = [];
    await search.play(stepsOf(seed), trace);
    return trace.map((line) => line.replace(/drawing_\d+|[0-9a-f]{8}(~|%7E)identity|"(ts|token_expires_in_s|copies)":\d+/g, ''));
  };
  for (const seed of [1, 2, 3, 4]) assert.deepEqual(...await Promise.all([traceOf(seed), traceOf(seed)]));
});

it('the deliberate bugs still match the source', () => {
  assert.ok(readMutants().length > 0);
});
