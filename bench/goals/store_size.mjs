// The used pages of data.mdb are little more than the data: pen strokes, a board with its history, images, rare strokes, a text.
// The text needs INKMESH_TRACE, as in long_text.mjs. Arguments select contents: `node bench/goals/store_size.mjs board rare`.
import assert from 'node:assert/strict';
import { randomBytes, randomInt } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { gunzipSync } from 'node:zlib';
import { Client } from '../../tests/e2e/support/client.mjs';
import { Cluster } from '../../tests/e2e/support/cluster.mjs';
import { manyShapes } from '../../tests/e2e/support/large_board.mjs';
import { followFeed } from '../../tests/e2e/support/listings.mjs';
import { sleep, until } from '../../tests/e2e/support/process.mjs';
import { fetchUpdate } from '../../tests/e2e/support/yjs_documents.mjs';
import { longText, mostOf } from '../../tests/e2e/support/yjs_scenes.mjs';
import { figure } from './figure.mjs';

const DRAWINGS = 300;

/** @param {unknown} data */
const bytesOf = (data) => Buffer.byteLength(JSON.stringify(data));

/** @param {number | bigint} value @param {number} digits */
const hex = (value, digits) => value.toString(16).padStart(digits, '0');

/** A stroke like those of src/generator/strokes.cpp. @param {number} author @param {number} seq */
function penStroke(author, seq) {
  let tenths = [randomInt(2_000, 9_000), randomInt(2_000, 9_000)];
  const pts = Array.from({ length: 10 }, () => {
    tenths = tenths.map((value) => value + randomInt(-100, 101));
    return tenths.map((value) => value / 10);
  });
  return { m: `@${hex(author, 6)}.${hex(seq, 8)}.${hex(process.hrtime.bigint(), 16)}@`, pts };
}

/** Returns a function that causes a checkpoint, by reading the change feed to its end. @param {any} node */
function checkpointer(node) {
  let cursor = {};
  return async () => {
    ({ cursor } = await followFeed(node, cursor));
  };
}

/** One person per drawing and node. @param {any} cluster */
async function connectAuthors({ urls }) {
  const authors = Array.from({ length: DRAWINGS * urls.length }, (_, i) => new Client({ urls: [urls[i % urls.length]] }));
  await until('all are connected', () => authors.every((author) => author.connected));
  return authors;
}

/** @param {any} cluster @param {Client[]} authors @param {number} strokes that each node must have */
async function finishDrawing(cluster, authors, strokes) {
  for (const node of cluster.nodes) await until('all strokes are stored', async () => (await node.status()).store.strokes === strokes);
  await Promise.all(authors.map((author) => author.close()));
}

/** A minute of the workload `mesh` in real time, so the nodes checkpoint when they normally would. @param {any} cluster */
async function drawLive(cluster) {
  const [strokes, strokesPerMs] = [270_000, 4.5];
  const authors = await connectAuthors(cluster);
  const lastAcks = [];
  const began = performance.now();
  let bytes = 0;
  for (let i = 0; i < strokes; ++i) {
    const author = i % authors.length;
    if (began + i / strokesPerMs > performance.now()) await sleep(1);
    await lastAcks[author];
    const data = penStroke(author, 1 + Math.floor(i / authors.length));
    bytes += bytesOf(data);
    lastAcks[author] = authors[author].publish(`bench-drawing-${Math.floor(author / cluster.nodes.length)}`, data);
  }
  await Promise.all(lastAcks);
  await finishDrawing(cluster, authors, strokes);
  return bytes;
}

/** Each checkpoint gets one stroke per drawing, as with a stroke a minute for two hours. @param {any} cluster */
async function drawRarely(cluster) {
  const minutes = 120;
  const authors = await connectAuthors(cluster);
  const checkpoint = checkpointer(cluster.nodes[0]);
  let bytes = 0;
  for (let minute = 1; minute <= minutes; ++minute) {
    const strokes = authors.map((_, i) => penStroke(i, minute));
    for (const data of strokes) bytes += bytesOf(data);
    await Promise.all(authors.map((author, i) => author.publish(`bench-drawing-${i}`, strokes[i])));
    await checkpoint();
  }
  await finishDrawing(cluster, authors, minutes * authors.length);
  return bytes;
}

/** As in web/packages/excalidraw/versions.js, each version of a shape removes the previous one. All versions count as data. @param {any} cluster */
async function moveShapes(cluster) {
  const [moves, strokesPerCheckpoint] = [4_000, 5];
  const [node] = cluster.nodes;
  const author = new Client({ urls: [node.ws] });
  const checkpoint = checkpointer(node);
  /** @type {any[]} */
  const shapes = manyShapes(200).map((shape) => ({ ...shape, id: randomBytes(16).toString('base64url'), seed: randomInt(2 ** 31) }));
  const lastAcks = new Map();
  let bytes = 0;
  for (let i = 0; i < shapes.length + moves; ++i) {
    const shape = shapes[i] ?? shapes[randomInt(shapes.length)];
    Object.assign(shape, {
      x: 2_000 * Math.random(), y: 1_000 * Math.random(),
      version: shape.version + 1, versionNonce: randomInt(2 ** 31), updated: Date.now() + 1_000 * i,
    });
    const last = lastAcks.get(shape);
    const data = { e: shape, c: last && ['x', 'y'], by: 'Ada' };
    bytes += bytesOf(data);
    lastAcks.set(shape, await author.publish('board', data, last && { [last.origin]: [[last.seq, last.seq]] }));
    if (i % strokesPerCheckpoint === 0) await checkpoint();
  }
  await until('the old versions are in the history', async () => (await node.status()).store.history_strokes >= moves);
  await author.close();
  return bytes;
}

/** Files of 20 KB to 1 MB. They are random bytes, because JPEG and PNG do not compress either. @param {any} cluster */
async function uploadImages(cluster) {
  let bytes = 0;
  for (let i = 1; i <= 50; ++i) {
    const body = new Uint8Array(randomBytes(20_000 * i));
    const url = `${cluster.nodes[0].http}/channels/board-${i % 10}/files`;
    const answer = await fetch(url, { method: 'POST', headers: { 'content-type': 'image/jpeg', connection: 'close' }, body });
    assert.equal(answer.status, 201, await answer.text());
    bytes += body.length;
  }
  return bytes;
}

/** The data is the final document as one Yjs update, because the nodes merge the edits. @param {any} cluster */
async function replayTrace(cluster) {
  assert.ok(process.env.INKMESH_TRACE, 'the text needs INKMESH_TRACE');
  const { txns } = JSON.parse(gunzipSync(await readFile(process.env.INKMESH_TRACE)).toString());
  await longText(cluster, txns.flatMap((/** @type {{ patches: unknown[] }} */ one) => one.patches));
  return (await fetchUpdate(cluster.nodes[0], 'paper')).length;
}

/** Of the largest store. The nodes restart first, because `used_bytes` only estimates strokes that await a checkpoint. @param {any} cluster */
async function usedBytes(cluster) {
  await Promise.all(cluster.nodes.map((/** @type {any} */ node) => node.stop()));
  for (const node of cluster.nodes) node.start();
  await cluster.ready();
  return until('the size of the stores', () => mostOf(cluster, (status) => status.store.used_bytes));
}

/**
 * `fill` returns the bytes of data that each node then has.
 * @type {Record<string, {title: string, fill: (cluster: any) => Promise<number>, nodes: number, timerScale: number, storage?: object}>}
 */
const CONTENTS = {
  pen: { title: '270,000 pen strokes', fill: drawLive, nodes: 3, timerScale: 1 },
  board: { title: 'a board with 4,000 moves', fill: moveShapes, nodes: 1, timerScale: 100, storage: { compact_after_minutes: 0 } },
  images: { title: '50 images', fill: uploadImages, nodes: 1, timerScale: 1 },
  rare: { title: 'drawings with one stroke a minute', fill: drawRarely, nodes: 1, timerScale: 100 },
  text: { title: 'the editing trace', fill: replayTrace, nodes: 3, timerScale: 10 },
};

const available = Object.keys(CONTENTS).filter((name) => name !== 'text' || process.env.INKMESH_TRACE);
for (const name of process.argv.length > 2 ? process.argv.slice(2) : available) {
  assert.ok(name in CONTENTS, `${name}: expected one of ${Object.keys(CONTENTS).join(', ')}`);
  const { title, fill, nodes, timerScale, storage } = CONTENTS[name];
  const settings = { replicas: nodes, ack: Math.min(nodes, 2), storage, limits: { publish_per_s: 100_000 } };
  const cluster = await Cluster.start({ nodes, timerScale, settings });
  try {
    const dataBytes = await fill(cluster);
    const storeBytes = await usedBytes(cluster);
    console.log(`${name}: ${storeBytes} bytes of used pages for ${dataBytes} bytes of data`);
    figure(`used pages to data: ${title}`, storeBytes / dataBytes, 'times', { atMost: 1.3 });
  } finally {
    await cluster.stop();
  }
}
