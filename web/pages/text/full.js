// While a text or the server is full, nodes close the connection at each edit that adds something.
import * as Y from 'yjs';
import { pathOf } from '../list/links.js';
import { callNodes } from '../common/calls.js';
import { fullInReason } from '../common/full_words.js';

const RETRY_MS = 3_000; // each attempt sends all unsaved edits
const CHECK_MS = 100;

/** @typedef {import('@hocuspocus/provider').HocuspocusProvider} Provider */

/** Those whose last edits nodes have refused. @type {WeakSet<Provider>} */
const refused = new WeakSet();

/**
 * This page's edits from a clock on, without deleted content. The document keeps that for undo, so a paste that was too large would
 * still be too large after its deletion.
 *
 * @param {Y.Doc} doc
 * @param {number} clock
 */
function withoutDeleted(doc, clock) {
  const copy = new Y.Doc();
  Y.applyUpdate(copy, Y.encodeStateAsUpdate(doc));
  const known = Y.decodeStateVector(Y.encodeStateVector(doc)).set(doc.clientID, clock);
  return Y.encodeStateAsUpdate(copy, Y.encodeStateVector(known));
}

/** @param {Provider} provider @param {Uint8Array} update */
async function post(provider, update) {
  const options = { token: await provider.getToken(), body: /** @type {BodyInit} */ (update), patienceMs: 0 };
  await callNodes('POST', pathOf({ kind: 'text', name: provider.configuration.name }), options);
}

/** @param {Y.Doc} doc */
const deletionsOf = (doc) => Y.encodeStateAsUpdate(doc, Y.encodeStateVector(doc));

/** Resolves when nodes have all that this page has deleted, also in a full text. @param {Provider} provider @param {AbortSignal} signal */
export async function storeDeletions(provider, signal) {
  while (!provider.synced || provider.unsyncedChanges > 0) {
    if (refused.has(provider)) return post(provider, deletionsOf(provider.document));
    await new Promise((resolve) => setTimeout(resolve, CHECK_MS));
    signal.throwIfAborted();
  }
  return undefined;
}

/**
 * Reports when there is no room, and gets deletions stored meanwhile. The provider sends them together with the additions, and both are
 * refused. So they go over HTTP, which does not disturb the provider's count of unsaved changes.
 *
 * @param {Provider} provider
 * @param {(full: import('../common/full_words.js').Full | undefined, isRefused: boolean) => void} report Called after each
 *     refusal, and when all is saved.
 */
export function watchFull(provider, report) {
  const { document: doc, configuration } = provider;
  const socket = configuration.websocketProvider;
  const { delay } = socket.configuration;
  let isSending = false;
  /** This page's clock when all was saved. */
  let savedClock = 0;
  let hasDeletedUnsaved = false;

  /** @param {boolean} isRefused @param {import('../common/full_words.js').Full} [full] */
  const set = (isRefused, full) => {
    if (isRefused) refused.add(provider);
    else refused.delete(provider);
    socket.setConfiguration({ delay: isRefused ? RETRY_MS : delay });
    report(full, isRefused);
  };
  const sendDeletions = async () => {
    isSending = true;
    try {
      await post(provider, deletionsOf(doc));
      if (hasDeletedUnsaved) await post(provider, withoutDeleted(doc, savedClock));
    } catch {
      // The next refusal tries again.
    }
    isSending = false;
  };
  const check = () => {
    if (!provider.synced || provider.unsyncedChanges > 0) return;
    savedClock = Y.getState(doc.store, doc.clientID);
    hasDeletedUnsaved = false;
    if (refused.has(provider)) set(false);
  };

  doc.on('update', (_, __, ___, { deleteSet }) => {
    hasDeletedUnsaved ||= deleteSet.clients.get(doc.clientID)?.some(({ clock, len }) => clock + len > savedClock);
  });
  provider.on('close', ({ event }) => {
    const full = fullInReason(event?.reason);
    if (!full) return;
    set(true, full);
    if (!isSending) void sendDeletions();
  });
  provider.on('unsyncedChanges', check);
  provider.on('synced', check);
}
