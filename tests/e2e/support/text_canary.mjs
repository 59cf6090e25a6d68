// Two normal people in a text at a node under attack: one types, and the other one must see each letter, in order.
import { Canary } from './canary.mjs';
import { until } from './process.mjs';
import { Person } from './yjs_people.mjs';

/**
 * A canary of documents. The people are at the first two nodes.
 * @param {{ nodes: { http: string }[] }} cluster
 * @param {string} room
 */
export async function startTextCanary(cluster, room) {
  const people = [0, 1].map((node) => new Person(cluster, node, room, { roams: false }));
  await Promise.all(people.map((person) => person.synced()));
  const [written, seen] = people.map((person) => person.doc.getArray(`canary ${people[0].doc.clientID}`));
  /** @param {number} letter */
  const deliver = async (letter) => {
    written.push([letter]);
    await until(`letter ${letter} of the canary`, () => seen.length >= letter, undefined, 2);
    if (seen.length !== letter || seen.get(letter - 1) !== letter) throw new Error(`the canary typed 1 to ${letter}, and ${seen.toJSON()} arrived`);
  };
  return new Canary(deliver, () => people.forEach((person) => person.leave()));
}
