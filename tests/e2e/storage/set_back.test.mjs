// A node's files go back to an earlier state in place, so that the node itself cannot tell. The other node with its strokes is down. The
// cluster has node keys, tokens and a webhook. tests/sim/set_back_test.cpp has more cases.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { readFile, readdir, writeFile } from 'node:fs/promises';
import http from 'node:http';
import path from 'node:path';
import { after, before, it } from 'node:test';
import { receiver } from '../fixtures/webhook_receiver.mjs';
import { Cluster, httpGet, inkmesh } from '../support/cluster.mjs';
import { run, until } from '../support/process.mjs';
import { ask, inSeconds, refuses, send } from '../support/revocations.mjs';
import { Issuer } from '../support/tokens.mjs';
import { completeHistory, freeze } from '../support/waits.mjs';

const CHANNELS = Array.from({ length: 20 }, (_, i) => `drawing_${i}`);
const resets = [];
let cluster, issuer, admin, hooks, ws1, ws2, ws3;
let rounds = 0;

const status = async (node) => JSON.parse((await ask(node, '/status', admin)).text);

async function healthy() {
  const { code, stdout } = await run(inkmesh, ['status', ws3.http, '--wait', '55', '--token', admin]);
  assert.equal(code, 0, stdout);
}

before(async () => {
  cluster = await Cluster.create();
  [ws1, ws2, ws3] = cluster.nodes;
  const secret = `whsec_${randomBytes(32).toString('base64')}`;
  const secretFile = path.join(cluster.folder, 'hook.secret');
  await writeFile(secretFile, secret, { mode: 0o600 });
  hooks = http.createServer(receiver(secret, async ({ node, reset }) => void (reset && resets.push(node))));
  await once(hooks.listen(0, '127.0.0.1'), 'listening');
  const url = `http://127.0.0.1:${hooks.address().port}/`;
  cluster.settings.webhooks = JSON.stringify([{ id: 'index', url, secret_file: secretFile, every_s: 1 }]);
  issuer = await Issuer.create(cluster.folder);
  admin = issuer.token({ '*': 'admin' }, { sub: 'operator' });
  cluster.settings.auth = { keys: `[${issuer.yaml}]`, anonymous: '{"drawing_*": read}' };
  await cluster.writeConfig();
  for (const node of cluster.nodes) node.start();
  await healthy();
  await until('the first call of ws2 has come', async () => (await status(ws2)).webhooks[0].delivered > 0);
});
after(async () => {
  await cluster?.stop();
  hooks?.close();
});

async function drawEverywhere() {
  const stroke = { client: 'ann', op: ++rounds, data: 'x' };
  for (const channel of CHANNELS) assert.equal((await ask(ws1, `/channels/${channel}/strokes`, admin, stroke)).status, 201);
}

/** Returns a function that writes the files back, with their inodes. */
async function snapshot(node) {
  await freeze(node);
  const files = (await readdir(node.dataFolder)).map((name) => path.join(node.dataFolder, name));
  const contents = await Promise.all(files.map((file) => readFile(file)));
  node.resume();
  return () => Promise.all(files.map((file, i) => writeFile(file, contents[i])));
}

for (const restartsWitness of [false, true]) {
  it(`is noticed through the third node${restartsWitness ? ', which has restarted too' : ''}`, async () => {
    const setBack = await snapshot(ws2);
    await drawEverywhere();
    const banned = issuer.token({ '*': 'write' }, { sub: `user ${rounds}` });
    await ask(ws1, '/revocations', admin, { sub: `user ${rounds}`, before: inSeconds(600), until: inSeconds(3600) });
    await refuses(ws2, banned);
    // Its answer to ws3 comes with its position.
    await until('ws3 has heard from ws2', async () => (await send(ws3, '/status?node=ws2', admin)).status === 200);
    await Promise.all([ws1.kill(), ws2.kill()]);
    if (restartsWitness) {
      await ws3.stop();
      ws3.start();
    }
    await setBack();
    resets.length = 0;
    ws2.start();

    await until('ws2 resyncs', async () => (await status(ws2)).resync_reason === 'set_back');
    for (const node of [ws2, ws3]) {
      const pages = await until(`${node.id} serves readers`, () => Promise.all(CHANNELS.map((channel) => node.page(channel))));
      assert.deepEqual(pages.filter(({ complete }) => complete), []);
    }
    assert.equal((await send(ws2, `/channels/${CHANNELS[0]}/strokes`, banned)).status, 503);
    await until('ws2 says why it is not ready', async () => /accepts no token.*ws1/.test((await httpGet(`${ws2.http}/readyz`)).text));
    await until('the webhook of ws2 gets a reset', () => resets.includes('ws2'));

    ws1.start();
    await refuses(ws2, banned);
    await healthy();
    for (const channel of CHANNELS) assert.equal((await completeHistory(ws2, channel)).strokes.length, rounds);
  });
}

it('leaves histories incomplete while its only witness is down', async () => {
  await ws3.stop();
  const setBack = await snapshot(ws2);
  await drawEverywhere();
  await Promise.all([ws1.kill(), ws2.kill()]);
  await setBack();
  for (const node of [ws2, ws3]) node.start();
  await Promise.all([ws2.ready(), ws3.ready()]);
  for (const node of [ws2, ws3]) {
    await until(`${node.id} names the witness`, async () => /restarted while ws1 was away/.test((await status(node)).problems.join()));
    for (const channel of CHANNELS) assert.equal((await node.page(channel)).complete, false);
  }
  ws1.start();
  await healthy();
  for (const channel of CHANNELS) assert.equal((await completeHistory(ws2, channel)).strokes.length, rounds);
});

// This case changes the node list, so it comes last.
it('loses nothing if its only witness is removed while down, and is retired as the manual says', async () => {
  await ws3.stop();
  const setBack = await snapshot(ws2);
  await drawEverywhere();
  await Promise.all([ws1.kill(), ws2.kill()]);
  await setBack();
  await cluster.writeList([ws2, ws3]);
  for (const node of [ws2, ws3]) node.start();
  await healthy();

  ws1.start();
  await until('ws1 learns of its removal', async () => (await status(ws1)).removed_by.length > 0);
  const { list_change: change, problems } = await status(ws1);
  assert.notEqual(change.stage, 'left');
  assert.match(problems[0], /Run inkmesh retire on its server/);

  const retired = await run(inkmesh, ['retire', '--config', cluster.configFile, '--token', admin]);
  assert.equal(retired.code, 0, retired.stderr);
  await healthy();
  for (const channel of CHANNELS) assert.equal((await completeHistory(ws2, channel)).strokes.length, rounds);
});
