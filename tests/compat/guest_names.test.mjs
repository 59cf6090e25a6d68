// Nodes of the last release do not hash the names of guests. A retry is stored once all the same, before, during and after an upgrade.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { Cluster, inkmesh } from '../e2e/support/cluster.mjs';
import { answerOf, pageOf } from '../e2e/support/plain.mjs';
import { until } from '../e2e/support/process.mjs';
import { Issuer } from '../e2e/support/tokens.mjs';
import { inkmeshReleased } from './released.mjs';

it("a guest's retry finds its stroke under the name that it had", async (test) => {
  const cluster = await Cluster.create({ nodes: 2 });
  test.after(() => cluster.stop());
  const issuer = await Issuer.create(cluster.folder);
  cluster.settings.auth = { keys: `[${issuer.yaml}]`, anonymous: '{"*": write}' };
  await cluster.writeConfig();
  const [old, upgraded] = cluster.nodes;
  old.program = inkmeshReleased;
  for (const node of cluster.nodes) node.start();
  await Promise.all(cluster.nodes.map((node) => node.ready()));
  const publish = async (/** @type {typeof old} */ node, /** @type {number} */ op) =>
    (await answerOf(node, 'board/strokes', { body: { client: 'guest', op, data: op, retry: true } })).json.duplicate ?? false;
  assert.deepEqual([await publish(upgraded, 1), await publish(old, 1), await publish(old, 2), await publish(upgraded, 2)], [false, true, false, true]);

  await old.stop();
  old.program = inkmesh;
  old.start();
  await old.ready();
  for (const node of cluster.nodes) {
    await until(`${node.id} hashes`, async () => !(await (await fetch(`${node.http}/welcome?client=guest`)).json()).client.startsWith('guest'));
    assert.deepEqual([await publish(node, 1), await publish(node, 3)], [true, node === upgraded]);
  }
  assert.deepEqual((await pageOf(old, 'board', 'last=9&plain=1')).strokes.map(({ data, client }) => [data, client.startsWith('guest')]), [[1, true], [2, true], [3, false]]);
});
