// Twenty WebSockets and event streams stop reading while many times their outbox is published. The node does not buffer for them, other
// clients are served, and after the pause the twenty get every stroke once and in order. The workload `slow` of scripts/bench has the times.
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { Canary } from '../support/canary.mjs';
import { Cluster } from '../support/cluster.mjs';
import { EventStream, entriesOf } from '../support/events.mjs';
import { sanitized, until, watchMemory } from '../support/process.mjs';
import { Wire } from '../support/wire.mjs';

const READERS = 20;
const STROKES = 6_000;
const PADDING = 'x'.repeat(1_200);
const IN_FLIGHT = 200;
const CHANNEL = 'slow';
// 512 KiB of outbox each, recent strokes, and memory that the allocator keeps. Buffering everything would take 150 MiB.
const GROWTH_MAX_MIB = sanitized ? 1000 : 80;

let cluster;
before(async () => {
  cluster = await Cluster.start({ nodes: 2, settings: { limits: { publish_per_s: 1_000_000, outbox: '512KiB', idle_ms: 3_600_000 } } });
});
after(() => cluster?.stop());

/** Counts strokes without keeping them, and records the first one that is out of order. */
function take(reader, message) {
  for (const stroke of entriesOf(message)) {
    const due = (reader.position[stroke.origin] ?? 0) + 1;
    if (stroke.seq !== due) reader.broken ??= `${reader.name}: ${stroke.origin} ${stroke.seq} came, ${due} was expected`;
    reader.position[stroke.origin] = stroke.seq;
    ++reader.seen;
  }
}

async function openReader(node, name) {
  const wire = await Wire.open(node.ws, { hello: name });
  const reader = { name, socket: wire.socket, seen: 0, position: {}, isOpen: () => wire.closeCode === undefined, end: () => wire.terminate() };
  await wire.ask({ type: 'subscribe', id: 1, channel: CHANNEL });
  await wire.next('live');
  wire.take = (bytes) => take(reader, JSON.parse(bytes.toString()));
  return reader;
}

async function openStream(node, name) {
  const stream = await EventStream.open(`${node.http}/channels/${CHANNEL}/events`);
  const { socket } = stream;
  const reader = { name, socket, seen: 0, position: {}, isOpen: () => !socket.destroyed, end: () => stream.close() };
  await stream.next('live');
  socket.on('data', () => stream.events.splice(0).forEach(({ message }) => take(reader, message)));
  return reader;
}

async function drawAll(url) {
  const wire = await Wire.open(url, { hello: 'fast_author' });
  let acked = 0;
  let refusal;
  let wake;
  wire.take = (bytes) => {
    const message = JSON.parse(bytes.toString());
    if (message.type === 'ack') ++acked;
    else refusal ??= bytes.toString();
    wake?.();
  };
  for (let op = 1; op <= STROKES; ++op) {
    wire.send(`{"type":"publish","id":${op},"channel":"${CHANNEL}","op":${op},"data":{"p":[${op},${op * 2}],"w":"${PADDING}"}}`);
    while (op - acked >= IN_FLIGHT && !refusal) await new Promise((resolve) => { wake = resolve; });
    if (refusal) throw new Error(`refused: ${refusal}`);
  }
  await until('every stroke is acknowledged', () => acked === STROKES);
  await wire.close();
}

it(`${READERS} paused readers, ${STROKES} strokes`, async () => {
  const [node, other] = cluster.nodes;
  const slow = [];
  for (let i = 0; i < READERS; ++i) slow.push(await (i % 2 ? openStream : openReader)(node, `slow_${i}`));
  const good = [await openReader(node, 'good_here'), await openReader(other, 'good_there'), await openStream(node, 'good_stream')];
  for (const { socket } of slow) socket.pause();

  const canary = await Canary.start(node, other);
  const memory = await watchMemory(node.pid);
  await drawAll(node.ws);
  await until('the other readers have all strokes', () => good.every(({ seen }) => seen === STROKES));
  await canary.stop();
  const stalled = await memory.stop();
  const held = slow.map(({ seen }) => seen);
  console.log(`memory +${stalled.grown.toFixed(0)} MiB`);
  assert.ok(Math.max(...held) < STROKES / 2, 'the readers did not stop');
  assert.ok(stalled.grown < GROWTH_MAX_MIB, `memory grew by ${stalled.grown.toFixed(0)} MiB`);
  assert.ok(slow.every(({ isOpen }) => isOpen()), 'a slow reader was disconnected');
  await until('the metrics count the slow readers', async () =>
    (await node.metrics()).find(({ name }) => name === 'inkmesh_paused_subscriptions').value >= READERS);

  const catchUp = await watchMemory(node.pid);
  for (const { socket } of slow) socket.resume();
  await until('the slow readers have all strokes', () => slow.every(({ seen }) => seen >= STROKES));
  const caught = await catchUp.stop();
  for (const reader of [...slow, ...good]) {
    assert.equal(reader.broken, undefined);
    assert.equal(reader.seen, STROKES);
    assert.deepEqual(Object.values(reader.position), [STROKES]);
  }
  assert.ok(caught.grown < GROWTH_MAX_MIB, `memory grew by ${caught.grown.toFixed(0)} MiB during the catch-up`);
  for (const { end } of [...slow, ...good]) end();
});
