// Random documents: several people edit texts, maps, arrays and XML, and hear of each other now and then.
import * as Y from 'yjs';

/** The same numbers for the same seed, 0 to 1. @param {number} seed */
export function randomOf(seed) {
  let state = seed;
  return () => {
    state = (state + 0x6d2b79f5) | 0;
    let mixed = Math.imul(state ^ (state >>> 15), 1 | state);
    mixed = (mixed + Math.imul(mixed ^ (mixed >>> 7), 61 | mixed)) ^ mixed;
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 4294967296;
  };
}

const WORDS = [
  'a',
  'plan',
  ' of ',
  'the garden',
  '\u{1F600}',
  '\u{1F469}\u200D\u{1F33E}',
  'Ä',
  '€',
  '\n',
  'x'.repeat(40),
];

class Person {
  /**
   * @param {() => number} random
   * @param {number} client
   * @param {boolean} gc false: deleted content is kept
   */
  constructor(random, client, gc) {
    this.random = random;
    this.doc = new Y.Doc({ gc });
    this.doc.clientID = client;
    /** What a provider would send. @type {Uint8Array[]} */
    this.updates = [];
    this.doc.on('update', (update, origin) => {
      if (origin !== 'others') this.updates.push(update);
    });
    const types = [this.doc.getText('text'), this.doc.getMap('map'), this.doc.getArray('array')];
    this.undo = new Y.UndoManager(types, { captureTimeout: 0 });
  }

  /** 0 to `end` - 1. @param {number} end */
  below(end) {
    return Math.floor(this.random() * end);
  }
  /** @template Value @param {Value[]} values */
  one(values) {
    return values[this.below(values.length)];
  }

  /** @returns {any} */
  value() {
    return this.one([
      () => this.below(1000) - 500,
      () => this.random(),
      () => this.one(WORDS),
      () => null,
      () => this.random() < 0.5,
      () => ({ key: [this.below(9), { deep: 'x' }], none: undefined }),
      () => new Uint8Array([1, 2, this.below(256)]),
      () => new Y.Doc({ guid: `document ${this.below(9)}`, autoLoad: this.random() < 0.5 }),
      () => new Y.Text(this.one(WORDS)),
      () => Y.Array.from([this.below(9), 'b']),
      () => new Y.Map([['inner', this.below(9)]]),
    ])();
  }

  /** @param {Y.Text | Y.XmlText} text */
  editText(text) {
    const at = this.below(text.length + 1);
    const length = Math.min(this.below(8) + 1, text.length - at);
    const kind = this.random();
    if (kind < 0.6 || length === 0) text.insert(at, this.one(WORDS));
    else if (kind < 0.85) text.delete(at, length);
    else if (kind < 0.95) text.format(at, length, { bold: this.one([true, null]) });
    else text.insertEmbed(at, { image: this.below(99) });
  }

  /** @param {Y.Array<any>} array */
  editArray(array) {
    const at = this.below(array.length + 1);
    const found = array.get(at);
    if (found instanceof Y.AbstractType && this.random() < 0.5) this.editAny(found);
    else if (at < array.length && this.random() < 0.4) array.delete(at, this.below(array.length - at) + 1);
    else array.insert(at, this.random() < 0.5 ? [1, 'two', { three: 3 }] : [this.value()]);
  }

  /** @param {Y.Map<any>} map */
  editMap(map) {
    const key = this.one(['a', 'b', 'c']);
    const found = map.get(key);
    if (found instanceof Y.AbstractType && this.random() < 0.5) this.editAny(found);
    else if (found !== undefined && this.random() < 0.3) map.delete(key);
    else map.set(key, this.value());
  }

  /** @param {Y.XmlFragment | Y.XmlElement} parent */
  editXml(parent) {
    const at = this.below(parent.length + 1);
    const found = at < parent.length ? parent.get(at) : null;
    if (found instanceof Y.XmlElement && this.random() < 0.3) found.setAttribute('id', this.one(WORDS));
    else if (found instanceof Y.XmlElement && this.random() < 0.6) this.editXml(found);
    else if (found instanceof Y.XmlText && this.random() < 0.7)
      found.insert(this.below(found.length + 1), this.one(WORDS));
    else if (found && this.random() < 0.5) parent.delete(at, 1);
    else parent.insert(at, [this.random() < 0.5 ? new Y.XmlElement('p') : new Y.XmlText('text')]);
  }

  /** @param {Y.AbstractType<any>} type */
  editAny(type) {
    if (type instanceof Y.Text) this.editText(type);
    else if (type instanceof Y.Array) this.editArray(type);
    else if (type instanceof Y.Map) this.editMap(type);
  }

  edit() {
    const kind = this.random();
    if (kind < 0.05) this.undo.undo();
    else if (kind < 0.08) this.undo.redo();
    else if (kind < 0.5) this.editText(this.doc.getText('text'));
    else if (kind < 0.65) this.editArray(this.doc.getArray('array'));
    else if (kind < 0.85) this.editMap(this.doc.getMap('map'));
    else this.editXml(this.doc.getXmlFragment('xml'));
  }
}

/**
 * Lets three people edit a document.
 * @param {number} seed
 * @param {{ withVersions?: boolean }} [options] `withVersions`: all keep deleted content, and take snapshots now and then
 * @returns {{ people: Y.Doc[], updates: Uint8Array[], versions: Y.Snapshot[], random: () => number }} `updates`: all that they sent, in a
 *   random order
 */
export function editedBySeveral(seed, { withVersions = false } = {}) {
  const random = randomOf(seed);
  const clients = [1, 2 ** 32 - 1, Math.floor(random() * 2 ** 31)];
  const people = clients.map((client) => new Person(random, client, random() < 0.7 && !withVersions));
  const versions = [];
  for (let edits = 5 + Math.floor(random() * 60); edits > 0; --edits) {
    const person = people[Math.floor(random() * people.length)];
    const transact = random() < 0.2;
    if (transact) person.doc.transact(() => [1, 2, 3].forEach(() => person.edit()));
    else person.edit();
    if (withVersions && random() < 0.1) versions.push(Y.snapshot(person.doc));
    if (random() < 0.2) {
      const other = people[Math.floor(random() * people.length)];
      Y.applyUpdate(person.doc, Y.encodeStateAsUpdate(other.doc, Y.encodeStateVector(person.doc)), 'others');
    }
  }
  const updates = people.flatMap((person) => person.updates);
  // After a while offline, a client sends the difference instead.
  if (random() < 0.3) updates.push(Y.encodeStateAsUpdate(people[0].doc));
  for (let i = updates.length - 1; i > 0; --i) {
    const other = Math.floor(random() * (i + 1));
    [updates[i], updates[other]] = [updates[other], updates[i]];
  }
  return { people: people.map((person) => person.doc), updates, versions, random };
}

/**
 * One person writes and corrects a text, letter by letter.
 * @param {number} edits
 * @returns {{ doc: Y.Doc, updates: Uint8Array[] }}
 */
export function typedByOne(edits) {
  const random = randomOf(1);
  const doc = new Y.Doc();
  doc.clientID = 3_000_000_000;
  /** @type {Uint8Array[]} */
  const updates = [];
  doc.on('update', (update) => updates.push(update));
  const text = doc.getText('text');
  let at = 0;
  while (updates.length < edits) {
    if (random() < 0.01) at = Math.floor(random() * (text.length + 1));
    const backspaces = random() < 0.08 ? Math.min(1 + Math.floor(random() * 8), at) : 0;
    for (let i = 0; i < backspaces; ++i) text.delete(--at, 1);
    text.insert(at++, 'etaoin shrdlu'[Math.floor(random() * 13)]);
  }
  return { doc, updates };
}
