// Revocations in a cluster with a node of the last release.
import assert from 'node:assert/strict';
import { after, it } from 'node:test';
import { Cluster, inkmesh } from '../e2e/support/cluster.mjs';
import { ask, inSeconds, refuses, takes } from '../e2e/support/revocations.mjs';
import { Issuer } from '../e2e/support/tokens.mjs';
import { change, inkmeshReleased, withoutReleased } from './released.mjs';

let cluster;
after(() => cluster?.stop());

it('the last release stores a revocation and ignores it, and it holds after the upgrade', { skip: withoutReleased }, async () => {
  cluster = await Cluster.create({ nodes: 2, settings: { ack: 2 } });
  const [today, old] = cluster.nodes;
  const issuer = await Issuer.create(cluster.folder);
  cluster.settings.auth = { keys: `[${issuer.yaml}]` };
  await cluster.writeConfig();
  old.program = inkmeshReleased;
  for (const node of cluster.nodes) node.start();
  const admin = issuer.token({ '*': 'admin' });
  const token = issuer.token({ '*': 'write' }, { sub: 'eve' });

  const answer = await ask(today, '/revocations', admin, { sub: 'eve', before: inSeconds(1), until: inSeconds(3600) });
  assert.equal(JSON.parse(answer.text).copies, 2, answer.text);
  assert.equal(await takes(old, token), true);
  assert.equal(JSON.parse((await ask(old, '/status', admin)).text).deletions.channels, 0);

  await today.stop();
  await today.removeData();
  today.start();
  await refuses(today, token);

  // With the stroke in its tables and its index up to date, and without a peer that could tell it.
  await today.stop();
  await change(old, inkmeshReleased);
  await change(old, inkmesh);
  assert.equal(await takes(old, token), false);
});
