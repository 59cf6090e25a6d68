// Deleting a block also deletes what the deleter has never seen in it. Such words may be in no version, so their writer's page adds them
// to the text again. Words that an update lists as deleted have been seen, and stay deleted: they may have been erased from the history.
import { digest } from 'lib0/hash/sha256';
import * as Y from 'yjs';

/** Yjs puts concurrent blocks without neighbours in the order of their clients. These are the highest, so the words usually come last. */
const CLIENTS = 2 ** 26;
/** In place of a letter that somebody else has written or seen. */
const GAP = '\0';

/** For each Yjs client of a person, the first clock that counts. @typedef {Map<number, number>} Clocks */

/** One for each clock of an item with text. @param {Y.Item} item */
const lettersOf = ({ content }) => (content instanceof Y.ContentString ? content.str.split('') : []);

/**
 * An update that adds a paragraph. Tabs share their unsaved words, and make the same update of them, so they are added once.
 *
 * @param {Y.ID} id That of the first letter.
 * @param {string} words
 */
function paragraphOf({ client, clock }, words) {
  const hash = digest(new TextEncoder().encode(`${client} ${clock} ${words}`));
  const doc = new Y.Doc();
  doc.clientID = 2 ** 32 - 1 - (new DataView(hash.buffer).getUint32(0) % CLIENTS);
  const paragraph = new Y.XmlElement('paragraph');
  paragraph.insert(0, [new Y.XmlText(words)]);
  doc.getXmlFragment('default').insert(0, [paragraph]);
  return Y.encodeStateAsUpdate(doc);
}

/**
 * @param {Y.Transaction} transaction It has applied an update, and has not dropped the deleted content yet.
 * @param {Clocks} clocks
 * @param {() => Uint8Array} update
 * @returns {Uint8Array[]} Updates that add the unseen words of each block again.
 */
function rescue(transaction, clocks, update) {
  /** By block: one of this person's items that were deleted with it. @type {Map<unknown, Y.Item>} */
  const blocks = new Map();
  Y.iterateDeletedStructs(transaction, transaction.deleteSet, (item) => {
    if (!(item instanceof Y.Item) || !clocks.has(item.id.client)) return;
    const parent = /** @type {Y.AbstractType<any>} */ (item.parent);
    if (item.content instanceof Y.ContentString && parent._item?.deleted) blocks.set(parent, item);
  });
  if (blocks.size === 0) return [];
  const { ds: seen } = Y.decodeUpdate(update());
  const isUnseen = (/** @type {Y.ID} */ id) =>
    id.clock >= clocks.get(id.client) && id.clock < transaction.beforeState.get(id.client) && !Y.isDeleted(seen, id);
  return [...blocks.values()].flatMap((one) => {
    let item = one;
    while (item.left) item = item.left;
    let [words, first] = ['', /** @type {Y.ID | undefined} */ (undefined)];
    for (; item; item = item.right) {
      // An item may continue seen letters with unseen ones.
      for (const [i, letter] of Y.isDeleted(transaction.deleteSet, item.id) ? lettersOf(item).entries() : []) {
        const id = Y.createID(item.id.client, item.id.clock + i);
        if (isUnseen(id)) first ??= id;
        words += isUnseen(id) ? letter : GAP;
      }
    }
    const text = words
      .split(GAP)
      .map((piece) => piece.trim())
      .filter(Boolean)
      .join(' ');
    return text ? [paragraphOf(first, text)] : [];
  });
}

export class UnseenWords {
  #doc;
  #onRescued;
  /** @type {Clocks} */
  #clocks;

  /**
   * @param {Y.Doc} doc
   * @param {unknown} origin That of the transactions which apply updates from nodes.
   * @param {() => Uint8Array} received Returns the update that is being applied.
   * @param {() => void} onRescued
   */
  constructor(doc, origin, received, onRescued) {
    this.#doc = doc;
    this.#onRescued = onRescued;
    this.#clocks = new Map([[doc.clientID, 0]]);
    doc.on('beforeObserverCalls', (transaction) => {
      const updates = transaction.origin === origin ? rescue(transaction, this.#clocks, received) : [];
      if (updates.length > 0) queueMicrotask(() => this.#add(updates));
    });
  }

  /** Also watches what other pages of this browser have left unsaved. @param {Iterable<[client: number, clock: number]>} clocks */
  adopt(clocks) {
    this.#clocks = new Map([...clocks, ...this.#clocks]);
  }

  /**
   * Call it before another copy's unsaved edits are added, whose blocks the text may have lost already.
   *
   * @param {Uint8Array} update All of that copy.
   * @param {Iterable<[client: number, clock: number]>} clocks Where its unsaved edits begin.
   */
  takeFrom(update, clocks) {
    const [copy, today] = [new Y.Doc(), Y.encodeStateAsUpdate(this.#doc)];
    Y.applyUpdate(copy, update);
    copy.once('beforeObserverCalls', (transaction) => this.#add(rescue(transaction, new Map(clocks), () => today)));
    Y.applyUpdate(copy, today);
  }

  /** @param {Uint8Array[]} updates */
  #add(updates) {
    if (updates.length === 0) return;
    Y.applyUpdate(this.#doc, Y.mergeUpdates(updates), this);
    this.#onRescued();
  }
}
