// Two zones with two nodes each, and people who work in the first one.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import * as Y from 'yjs';
import { Client } from './client.mjs';
import { Cluster } from './cluster.mjs';
import { until } from './process.mjs';
import { completeHistory } from './waits.mjs';
import { Person } from './yjs_people.mjs';

export const ROUND_TRIP_MS = 80;
/** Linux sends a lost packet again so long after its acknowledgement was due. */
export const RETRANSMIT_MS = 200;

const doc = new Y.Doc();
doc.getText('text').insert(0, 'x');
const letter = Buffer.from(Y.encodeStateAsUpdate(doc));

/**
 * Each drawing is on all four nodes.
 * @param {{ distant: boolean, settings?: Record<string, number> }} options `distant`: a round trip between the zones takes
 *   ROUND_TRIP_MS, and one packet in a hundred is lost
 * @returns {Promise<any>} the cluster
 */
export async function startZones({ distant, settings = {} }) {
  /** @type {any} */
  const cluster = await Cluster.create({ nodes: 4, settings: { replicas: 4, ...settings } });
  for (const [i, node] of cluster.nodes.entries()) Object.assign(node.settings, { zone: i < 2 ? 'berlin' : 'lisbon', machine: node.id });
  await cluster.relay();
  let pieces = 0;
  const delayMs = () => ROUND_TRIP_MS / 2 + (++pieces % 100 === 0 ? ROUND_TRIP_MS + RETRANSMIT_MS : 0);
  for (const relay of distant ? cluster.between(cluster.nodes.slice(0, 2)) : []) relay.delay(delayMs);
  for (const node of cluster.nodes) node.start();
  await cluster.ready();
  for (const node of cluster.nodes) await completeHistory(node, 'drawing_none');
  return cluster;
}

/**
 * Stores a text of one letter through the first node.
 * @param {any} cluster
 * @param {string} room
 */
export async function writeText(cluster, room) {
  await until(`${room} is stored`, async () => (await fetch(`${cluster.nodes[0].http}/documents/${room}`, { method: 'POST', body: letter })).ok);
}

/**
 * For each name, one person draws, and another one of the same zone opens the drawing, undoes the stroke, and opens the text that
 * writeText() has stored under this name.
 * @param {any} cluster
 * @param {string[]} names
 * @param {import('./checker.mjs').Checker} checker
 * @returns {Promise<Record<string, number[]>>} how many ms each step took
 */
export async function workInOneZone(cluster, names, checker) {
  const [author, reader] = [0, 1].map((i) => new Client({ urls: [cluster.nodes[i].ws], watch: checker }));
  /** @type {Record<string, number[]>} */
  const times = { draw: [], open: [], undo: [], text: [] };
  /** @type {<T>(step: string, action: () => Promise<T>) => Promise<T>} */
  const timed = async (step, action) => {
    const began = performance.now();
    const result = await action();
    times[step].push(performance.now() - began);
    return result;
  };
  for (const name of names) {
    const channel = `drawing_${name}`;
    const { origin, seq } = await timed('draw', () => author.publish(channel, { name }));
    await timed('open', () => Promise.race([once(reader, 'live'), reader.subscribe(channel)]));
    await timed('undo', () => reader.publish(channel, undefined, { [origin]: [[seq, seq]] }));
    const person = new Person(cluster, 1, name, { roams: false });
    const updated = new Promise((resolve) => person.doc.once('update', resolve));
    // The event gives the exact time, and until() ends a wait in vain.
    await timed('text', () => Promise.race([updated, until('the text is there', () => person.text.length > 0)]));
    assert.equal(person.text.toString(), 'x');
    person.leave();
  }
  return times;
}
