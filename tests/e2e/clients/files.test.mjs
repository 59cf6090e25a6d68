// Files of drawings over HTTP, on a cluster of three nodes of which two store each drawing.
import assert from 'node:assert/strict';
import { createHash, randomBytes } from 'node:crypto';
import { after, before, it } from 'node:test';
import { Cluster } from '../support/cluster.mjs';
import { until } from '../support/process.mjs';
import { deleteChannel } from '../support/waits.mjs';

let cluster;
before(async () => {
  cluster = await Cluster.start();
});
after(() => cluster?.stop());

const address = (node, channel, name = '') => `${cluster.nodes[node].http}/channels/${channel}/files${name && `/${name}`}`;
const sha256 = (bytes) => createHash('sha256').update(bytes).digest('hex');

/** A fetch() that is repeated while the node answers 503, as it does when its peers are late. */
async function ask(url, { headers = {}, ...options } = {}) {
  const { answer, error } = await until(`an answer from ${url}`, () => fetch(url, { ...options, headers: { connection: 'close', ...headers } })
    .then((answer) => answer.status !== 503 && { answer }, (error) => ({ error })));
  if (error) throw error;
  return answer;
}

async function upload(node, channel, body, type = 'image/png') {
  const answer = await ask(address(node, channel), { method: 'POST', body, headers: { 'content-type': type } });
  return { status: answer.status, ...(await answer.json()) };
}

async function download(node, channel, name) {
  const answer = await ask(address(node, channel, name));
  return { status: answer.status, headers: answer.headers, bytes: Buffer.from(await answer.arrayBuffer()) };
}

it('a file of 5 MB can be read at every node, byte for byte', async () => {
  const image = randomBytes(5_000_000);
  const stored = await upload(0, 'images', image);
  assert.deepEqual(stored, { status: 201, file: sha256(image) });
  for (const node of [0, 1, 2]) {
    const { status, headers, bytes } = await download(node, 'images', stored.file);
    assert.equal(status, 200);
    assert.ok(bytes.equals(image));
    assert.equal(headers.get('content-type'), 'image/png');
    assert.match(headers.get('cache-control'), /immutable/);
    assert.match(headers.get('content-security-policy'), /sandbox/);
  }
});

it('a class of 32 gets an image of 10 MiB at once, and nobody is refused', async () => {
  const image = randomBytes(10 << 20);
  const { file } = await upload(0, 'lesson', image);
  const answers = await Promise.all(Array.from({ length: 32 }, () => fetch(address(0, 'lesson', file), { headers: { connection: 'close' } })));
  assert.deepEqual(answers.map(({ status }) => status), Array(32).fill(200));
  // All have begun, and none has been read.
  for (const answer of answers.slice(2)) await answer.body.cancel();
  assert.ok(image.equals(Buffer.from(await answers[0].arrayBuffer())));
  await deleteChannel(cluster.nodes[0], 'lesson');
  await assert.rejects(answers[1].arrayBuffer(), 'a download that cannot be finished must not look complete');
});

it('PUT checks the name, and an unknown file is 404', async () => {
  const bytes = Buffer.from('test');
  const put = (name) => ask(address(1, 'images', name), { method: 'PUT', body: bytes });
  assert.equal((await put(sha256(bytes))).status, 201);
  assert.equal((await put(sha256(Buffer.from('other')))).status, 400);
  assert.equal((await put('cat.png')).status, 400);
  assert.equal((await download(2, 'images', sha256(Buffer.from('other')))).status, 404);
  assert.equal((await download(2, 'others', sha256(bytes))).status, 404, 'a file belongs to one drawing');
});

it('a file over 10 MiB is refused', async () => {
  const answer = await upload(0, 'images', Buffer.alloc(10 * 1024 * 1024 + 1)).catch((error) => error);
  assert.ok(answer.status === 413 || answer instanceof Error, JSON.stringify(answer));
  assert.equal((await upload(0, 'images', Buffer.alloc(10 * 1024 * 1024))).status, 201);
});

it('a file survives the loss of a node, and goes with its drawing', async () => {
  const image = randomBytes(300_000);
  const { file } = await upload(0, 'gone', image);
  await cluster.nodes[0].kill();
  assert.ok((await download(1, 'gone', file)).bytes.equals(image));
  cluster.nodes[0].start();
  await deleteChannel(cluster.nodes[1], 'gone');
  for (const node of [0, 1, 2]) await until('410', async () => (await download(node, 'gone', file)).status === 410);
  assert.equal((await upload(1, 'gone', image)).status, 410);
});
