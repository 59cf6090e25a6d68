// The words that this person has written since her last version. Deleting a block also deletes what the deleter has never seen in it, so
// only her own page can save them.
import * as Y from 'yjs';

/** @param {Y.Item | Y.GC} item */
function wordsOf(item) {
  if (!(item instanceof Y.Item)) return '';
  if (item.content instanceof Y.ContentString) return item.content.str;
  return item.parentSub === 'title' ? `${item.content.getContent()[0] ?? ''}` : '';
}

export class UnrecordedWords {
  #doc;
  /** For each Yjs client of this person, the first clock that no version has. @type {Map<number, number>} */
  #clocks;

  /**
   * @param {Y.Doc} doc
   * @param {(words: string[]) => void} onDeleted Is called when a change from elsewhere deletes some, before the editor shows that.
   */
  constructor(doc, onDeleted) {
    this.#doc = doc;
    this.#clocks = new Map([[doc.clientID, 0]]);
    doc.on('beforeObserverCalls', (transaction) => {
      const words = transaction.local ? [] : this.#deletedBy(transaction);
      if (words.length > 0) onDeleted(words);
    });
  }

  /**
   * Adds what other pages of this browser have left unsaved.
   *
   * @param {Iterable<[client: number, clock: number]>} clocks
   * @returns {number} How many characters that adds.
   */
  adopt(clocks) {
    let count = 0;
    for (const [client, clock] of clocks) {
      if (this.#clocks.has(client)) continue;
      this.#clocks.set(client, clock);
      for (const item of this.#doc.store.clients.get(client) ?? [])
        if (!item.deleted) count += wordsOf(item).slice(Math.max(clock - item.id.clock, 0)).length;
    }
    return count;
  }

  /** A version has all of them now. */
  clear() {
    for (const client of this.#clocks.keys()) this.#clocks.set(client, Y.getState(this.#doc.store, client));
  }

  /** @param {Y.Transaction} transaction */
  #deletedBy(transaction) {
    const { deleteSet, beforeState } = transaction;
    /** @type {string[]} */
    const words = [];
    Y.iterateDeletedStructs(transaction, deleteSet, (item) => {
      const { client, clock } = item.id;
      if (!this.#clocks.has(client) || clock >= (beforeState.get(client) ?? 0)) return;
      words.push(wordsOf(item).slice(Math.max(this.#clocks.get(client) - clock, 0)));
    });
    return words.filter(Boolean);
  }
}
