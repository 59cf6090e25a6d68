// Revocations in a cluster with a node of the last release.
import assert from 'node:assert/strict';
import { after, it } from 'node:test';
import { Cluster, inkmesh } from '../e2e/support/cluster.mjs';
import { run } from '../e2e/support/process.mjs';
import { ask, inSeconds, refuses, takes } from '../e2e/support/revocations.mjs';
import { Issuer } from '../e2e/support/tokens.mjs';
import { change, downgrade, inkmeshReleased } from './released.mjs';

let cluster;
after(() => cluster?.stop());

it('a revocation holds at both releases, whichever took it, and after an upgrade or a downgrade', async () => {
  cluster = await Cluster.create({ nodes: 2, settings: { ack: 2 } });
  const [today, old] = cluster.nodes;
  const issuer = await Issuer.create(cluster.folder);
  cluster.settings.auth = { keys: `[${issuer.yaml}]` };
  await cluster.writeConfig();
  old.program = inkmeshReleased;
  for (const node of cluster.nodes) node.start();
  const admin = issuer.token({ '*': 'admin' });
  const tokens = [];
  for (const node of cluster.nodes) {
    const sub = `revoked-at-${node.id}`;
    tokens.push(issuer.token({ '*': 'write' }, { sub }));
    const answer = await ask(node, '/revocations', admin, { sub, before: inSeconds(1), until: inSeconds(3600) });
    assert.equal(JSON.parse(answer.text).copies, 2, answer.text);
  }
  const refusesAll = async (node) => {
    for (const token of tokens) await refuses(node, token);
    assert.equal(await takes(node, admin), true);
  };
  for (const node of cluster.nodes) await refusesAll(node);
  const { code, stdout } = await run(inkmesh, ['status', old.http, '--token', admin, '--wait', '55']);
  assert.equal(code, 0, `the releases agree on the token keys: ${stdout}`);

  await today.stop();
  await today.removeData();
  today.start();
  await refusesAll(today);

  await change(old, inkmesh);
  await downgrade(today, { token: admin });
  for (const node of cluster.nodes) await refusesAll(node);
});
