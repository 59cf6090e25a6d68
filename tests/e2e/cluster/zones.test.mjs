// Two zones with a round trip of 80 ms and lost packets between them: people of one zone do not wait for the other one. Prints what was measured.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { afterEach, it } from 'node:test';
import * as Y from 'yjs';
import { Checker } from '../support/checker.mjs';
import { Client } from '../support/client.mjs';
import { Cluster } from '../support/cluster.mjs';
import { until } from '../support/process.mjs';
import { Person } from '../support/yjs_people.mjs';

const ROUND_TRIP_MS = 80;
/** Linux sends a lost packet again so long after its acknowledgement was due. */
const RETRANSMIT_MS = 200;
const DRAWINGS = 31;

const doc = new Y.Doc();
doc.getText('text').insert(0, 'x');
const letter = Buffer.from(Y.encodeStateAsUpdate(doc));

/** @type {any} */
let cluster;
afterEach(() => cluster?.stop());

/**
 * Two nodes in each zone, and each drawing on all of them.
 * @param {{ distant: boolean, settings?: Record<string, number> }} options
 */
async function start({ distant, settings = {} }) {
  cluster = await Cluster.create({ nodes: 4, settings: { replicas: 4, ...settings } });
  for (const [i, node] of cluster.nodes.entries()) Object.assign(node.settings, { zone: i < 2 ? 'berlin' : 'lisbon', machine: node.id });
  await cluster.relay();
  let pieces = 0;
  const delayMs = () => ROUND_TRIP_MS / 2 + (++pieces % 100 === 0 ? ROUND_TRIP_MS + RETRANSMIT_MS : 0);
  for (const relay of distant ? cluster.between(cluster.nodes.slice(0, 2)) : []) relay.delay(delayMs);
  for (const node of cluster.nodes) node.start();
  await cluster.ready();
  for (const node of cluster.nodes) await until(`${node.id} has all strokes`, async () => (await node.history('drawing_none')).complete);
}

/** In each drawing one person draws, and another one of the same zone opens it and undoes the stroke. Resolves with the medians in ms. */
async function work() {
  const checker = new Checker();
  const [author, reader] = [0, 1].map((i) => new Client({ urls: [cluster.nodes[i].ws], watch: checker }));
  /** @type {Record<string, number[]>} */
  const times = { draw: [], open: [], undo: [], text: [] };
  /** @type {<T>(name: string, action: () => Promise<T>) => Promise<T>} */
  const timed = async (name, action) => {
    const began = performance.now();
    const result = await action();
    times[name].push(performance.now() - began);
    return result;
  };
  for (let i = 0; i < DRAWINGS; ++i) {
    const channel = `drawing_${i}`;
    const { origin, seq } = await timed('draw', () => author.publish(channel, { x: i }));
    await timed('open', () => Promise.race([once(reader, 'live'), reader.subscribe(channel)]));
    await timed('undo', () => reader.publish(channel, undefined, { [origin]: [[seq, seq]] }));
    const posted = await fetch(`${cluster.nodes[0].http}/documents/text_${i}`, { method: 'POST', body: letter });
    assert.equal(posted.status, 201);
    const person = new Person(cluster, 1, `text_${i}`);
    await timed('text', () => new Promise((resolve) => person.provider.once('sync', resolve)));
    assert.equal(person.text.toString(), 'x');
    person.leave();
  }
  await checker.finish(cluster.nodes);
  const medians = Object.fromEntries(Object.entries(times).map(([name, all]) => [name, all.sort((a, b) => a - b)[Math.floor(DRAWINGS / 2)]]));
  console.log(`# ${Object.entries(medians).map(([name, ms]) => `${name} ${ms.toFixed(1)} ms`).join(', ')}`);
  return medians;
}

it('people of one zone draw, open and undo as fast as without the distance', async () => {
  await start({ distant: false });
  const near = await work();
  await cluster.stop();
  await start({ distant: true });
  for (const [name, ms] of Object.entries(await work())) assert.ok(ms < near[name] + ROUND_TRIP_MS / 2, `${name}: ${ms} ms, near ${near[name]} ms`);
});

it('with ack_zones: 2, an acknowledgement takes a round trip to the other zone', async () => {
  await start({ distant: true, settings: { ack_zones: 2 } });
  const { draw, undo } = await work();
  for (const ms of [draw, undo]) assert.ok(ms >= ROUND_TRIP_MS - 2 && ms < RETRANSMIT_MS + ROUND_TRIP_MS, `${ms} ms`);
});
