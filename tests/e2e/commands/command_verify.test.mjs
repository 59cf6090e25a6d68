// inkmesh verify, at nodes that want tokens.
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { inkmesh } from '../support/cluster.mjs';
import { Child, run, until } from '../support/process.mjs';
import { damage, textOfStoredSize } from '../support/store_files.mjs';
import { startWithTokens } from '../support/tokens.mjs';

let cluster;
let issuer;
before(async () => {
  ({ cluster, issuer } = await startWithTokens('{"*": write}'));
});
after(() => cluster?.stop());

const verify = (token, ...options) => run(inkmesh, ['verify', cluster.nodes[0].http, ...options], { env: { INKMESH_TOKEN: token } });

async function publish(node, channel, op, data) {
  const request = { method: 'POST', body: JSON.stringify({ client: 'ann', op, data }), headers: { connection: 'close' } };
  return (await fetch(`${node.http}/channels/${channel}/strokes`, request)).status;
}

it('needs the right admin', async () => {
  const without = await verify('');
  assert.equal(without.code, 1);
  assert.match(without.stderr, /wants a valid token with the right admin: --token names it/);
  const writer = await verify(issuer.token({ '*': 'write' }));
  assert.equal(writer.code, 1);
  assert.match(writer.stderr, /it needs the right admin on \*/);
});

it('starts the check and leaves it to the node', async () => {
  const { code, stderr } = await verify(issuer.token({ '*': 'admin' }), '--no-wait');
  assert.equal(code, 0, stderr);
  assert.match(stderr, /the node checks its stored strokes/);
});

it('waits for the end of the check, and shows how far it is', async () => {
  const [node] = cluster.nodes;
  const data = textOfStoredSize(45_000);
  for (let op = 1; op <= 10; ++op) {
    assert.equal(await publish(node, 'checked', op, data), 201);
  }
  const { code, stderr } = await verify(issuer.token({ '*': 'admin' }));
  assert.equal(code, 0, stderr);
  assert.match(stderr, /everything on the node's disk is undamaged/);
});

it('tells of a damaged stroke, waits for the other node, and ends when that has repaired it', async () => {
  const [node, ...others] = cluster.nodes;
  assert.equal(await publish(node, 'damaged', 1, `marked ${'x'.repeat(3_000)}`), 201);
  await node.stop(); // then the stroke is in the file that is changed here
  node.start();
  await Promise.all(cluster.nodes.map((each) => each.ready()));
  for (const other of others) await other.stop();
  await damage(node, ['marked x'], ['data.mdb']);
  const token = issuer.token({ '*': 'admin' });
  const untilItWaits = async () => {
    const command = new Child(inkmesh, ['verify', node.http], { env: { INKMESH_TOKEN: token } });
    await until('it waits for the repair', () => command.stderr.includes('1 damaged stroke left to repair'));
    return command;
  };
  const left = await untilItWaits();
  assert.equal((await left.stop('SIGINT')).code, 1);
  assert.match(left.stderr, /stopped watching\. The check has ended, and the node continues with the repairs/);

  const found = await untilItWaits();
  for (const other of others) other.start();
  assert.equal((await found.exited).code, 0, found.stderr);
  assert.match(found.stderr, /returned 1 damaged record\. Everything is repaired, and nothing is lost/);
  assert.match((await verify(token)).stderr, /everything on the node's disk is undamaged/);
});
