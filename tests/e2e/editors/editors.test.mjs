// A fixed handful of the random sessions, and the parts that make and shrink them. scripts/editors runs more.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { Nodes } from './nodes.mjs';
import { Search, report } from './search.mjs';
import { shrink } from './shrink.mjs';
import { hasKills, killsNodes, stepsOf } from './steps.mjs';

const SEEDS = Array.from({ length: 20 }, (_, i) => i + 1);

it('a seed always gives the same steps, and only seeds that run apart kill nodes', () => {
  for (let seed = 1; seed <= 200; ++seed) {
    assert.deepEqual(JSON.parse(JSON.stringify(stepsOf(seed))), stepsOf(seed));
    assert.equal(hasKills(stepsOf(seed)), killsNodes(seed), `seed ${seed}`);
  }
});

it('shrinking leaves only the steps and members that a failure needs', async () => {
  const start = { do: 'start', app: 'zoe', client: 'hocuspocus4' };
  const burst = { do: 'burst', app: 'zoe', room: 'notes', of: 'rows' };
  const steps = [{ ...start, relayed: true, node: 2 }, ...stepsOf(1), { ...burst, count: 1_600 }, ...stepsOf(2)];
  const fails = async (list) => list.some(({ app, count }) => app === 'zoe' && count >= 100);
  assert.deepEqual(await shrink(steps, fails), [start, { ...burst, count: 100 }]);
});

it('editors are told nothing false in random sessions', async (t) => {
  const nodes = await Nodes.start();
  t.after(() => nodes.stop());
  const search = new Search(nodes, { atOnce: 10 });
  await search.runSeeds(SEEDS);
  // Shrinking can take longer than a test may.
  const describe = async ({ seed, run }) => `${await report(seed, run)}Shrink it: scripts/editors --seed ${seed} --times 10\n`;
  const reports = await Promise.all(search.failed.map(describe));
  if (reports.length > 0) assert.fail(`${reports.join('\n')}The logs of the nodes: ${await nodes.cluster.keepLogs('editors')}`);
  nodes.cluster.assertAllRunning();
  assert.equal(search.passed, SEEDS.length);
});
