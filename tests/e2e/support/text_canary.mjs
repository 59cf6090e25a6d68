// Two normal people in a text at a node under attack: one types, and the other one must see each letter soon.
import { Canary } from './canary.mjs';
import { sleep, until } from './process.mjs';
import { Person } from './yjs_people.mjs';

const EVERY_MS = 50;

/**
 * A canary of documents, with the functions of the one for drawings. The people are at the first two nodes.
 * @param {{ nodes: { http: string }[] }} cluster
 * @param {string} room
 */
export async function startTextCanary(cluster, room) {
  const people = [0, 1].map((node) => new Person(cluster, node, room, { roams: false }));
  await Promise.all(people.map((person) => person.synced()));
  const canary = new Canary();
  canary.latencies = [];
  [canary.author, canary.reader] = people.map((person) => ({ close: () => person.leave() }));
  canary.running = type(canary, people);
  canary.running.catch(() => {});
  return canary;
}

/** @param {Canary} canary @param {Person[]} people */
async function type(canary, [author, reader]) {
  const written = author.doc.getArray('canary');
  const seen = reader.doc.getArray('canary');
  while (!canary.stopping) {
    const sent = performance.now();
    written.push([sent]);
    await until('the letter', () => seen.length === written.length, 10_000, 1);
    canary.latencies.push(performance.now() - sent);
    await sleep(EVERY_MS);
  }
}
