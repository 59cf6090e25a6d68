// Edits of a Y.Doc, and whether another Y.Doc has them.
import * as Y from 'yjs';
import { LIMITS } from './nodes.mjs';

/** A generous guess at the memory that a node needs for an update, besides its content. */
const UPDATE_OVERHEAD_BYTES = 100;

/** Short texts have characters of several bytes, and surrogate pairs that later edits split. */
const textOf = (bytes) => (bytes <= 100 ? 'aé😀z'.repeat(Math.ceil(bytes / 8)) : ''.padEnd(bytes, 'lorem '));

function nested(depth) {
  let value = 'core';
  for (let level = 0; level < depth; ++level) value = level % 2 ? [value] : { value };
  return value;
}

const BURSTS = {
  rows: (doc, i) => doc.getArray('rows').push([{ row: i }]),
  letters: (doc) => doc.getText('text').insert(doc.getText('text').length, 'x'),
  moves: (doc, i) => doc.getMap('map').set(`shape${i % 5}`, i),
};

/** By the `do` of a step. `at` is in percent of the text. */
export const CHANGES = {
  insert(doc, { at = 0, bytes = 1 }) {
    const text = doc.getText('text');
    text.insert(Math.floor((text.length * at) / 100), textOf(bytes));
  },
  delete(doc, { at = 0, length = 1 }) {
    const text = doc.getText('text');
    const index = Math.floor((Math.max(text.length - 1, 0) * at) / 100);
    text.delete(index, Math.min(length, text.length - index));
  },
  set: (doc, { key, depth, bytes = 1 }) => doc.getMap('map').set(key, depth ? nested(depth) : textOf(bytes)),
  unset: (doc, { key }) => doc.getMap('map').delete(key),
  burst(doc, { of, count = 1 }) {
    for (let i = 0; i < count; ++i) BURSTS[of](doc, i);
  },
};

export const contentOf = (doc) => JSON.stringify([
  doc.getText('text').toString(),
  Object.entries(doc.getMap('map').toJSON()).sort(([a], [b]) => a.localeCompare(b)),
  doc.getArray('rows').toJSON(),
]);

/** Whether `doc` has all insertions of `other`. */
export function covers(doc, other) {
  return [...other.store.clients.keys()].every((client) => Y.getState(doc.store, client) >= Y.getState(other.store, client));
}

function isDeleted(doc, { client, clock, len }) {
  if (Y.getState(doc.store, client) < clock + len) return false;
  const structs = doc.store.clients.get(client);
  for (let i = Y.findIndexSS(structs, clock); i < structs.length && structs[i].id.clock < clock + len; ++i) {
    if (!structs[i].deleted) return false;
  }
  return true;
}

/** What one step has changed, by the ids of Yjs. */
export class Edit {
  /** By the run's logical clock. */
  time = 0;
  /** A client has counted it as saved. */
  saved = false;
  /** Its author has left, but had handed it to a node with the right to write. */
  handedOver = false;
  /** By node: `{ time, kills }` of the first event that showed the saved edit at that node. */
  seenAt = [];

  /** Runs `change`, and returns what it did to `doc`; null if it did nothing. */
  static record(doc, step, change) {
    const edit = new Edit();
    const before = Y.getState(doc.store, doc.clientID);
    edit.deletions = [];
    const noteDeletions = ({ deleteSet }) => {
      for (const [client, ranges] of deleteSet.clients) edit.deletions.push(...ranges.map(({ clock, len }) => ({ client, clock, len })));
    };
    doc.on('afterTransaction', noteDeletions);
    change(doc, step);
    doc.off('afterTransaction', noteDeletions);
    const after = Y.getState(doc.store, doc.clientID);
    edit.name = `the edit ${JSON.stringify(step)}`;
    edit.client = doc.clientID;
    edit.endClock = after > before ? after : 0;
    edit.bytes = (step.bytes ?? 0) + 8 * (step.depth ?? 0) + UPDATE_OVERHEAD_BYTES * (step.count ?? 1);
    edit.tooDeep = step.depth > LIMITS.depth;
    return after > before || edit.deletions.length > 0 ? edit : null;
  }

  /** False also while Yjs holds the edit back because something before it is missing. */
  isIn(doc) {
    return Y.getState(doc.store, this.client) >= this.endClock && this.deletions.every((range) => isDeleted(doc, range));
  }
}
