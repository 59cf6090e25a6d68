// Runs first in each page, as a part of its HTML.
//
// A browser freezes a page that somebody leaves, to show it again for "Back". In WebKit, the unfinished IndexedDB transactions of such
// a page keep their locks, and the next page waits for them indefinitely. So they are aborted, as they are when a page is closed. This
// wraps the browser's method, because npm packages begin transactions too.

/** @type {Set<IDBTransaction>} */
const unfinished = new Set();
let isLeaving = false;

function abortAll() {
  for (const transaction of unfinished) {
    try {
      transaction.abort();
    } catch {
      // It was committed, and needs the page no longer.
    }
  }
}

// Some browsers have no IndexedDB when storage is blocked.
if (globalThis.IDBDatabase) {
  const begin = IDBDatabase.prototype.transaction;
  IDBDatabase.prototype.transaction = function (...values) {
    const transaction = begin.apply(this, values);
    unfinished.add(transaction);
    for (const end of ['complete', 'abort']) transaction.addEventListener(end, () => unfinished.delete(transaction));
    if (isLeaving) queueMicrotask(() => queueMicrotask(abortAll)); // client/storage.js commits in the next microtask
    return transaction;
  };
}

addEventListener('pagehide', ({ persisted }) => {
  isLeaving = persisted;
  if (isLeaving) abortAll();
});
addEventListener('pageshow', () => (isLeaving = false));
