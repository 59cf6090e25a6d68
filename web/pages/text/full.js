// While a text or the server is full, nodes close the connection at each edit that adds something. While it is frozen, they do at any edit.
import * as Y from 'yjs';
import { FROZEN, parseReason } from '../../packages/client/errors.js';
import { pathOf } from '../list/links.js';
import { callNodes } from '../common/calls.js';
import { fullInReason } from '../common/full_words.js';

const RETRY_MS = 3_000; // each attempt sends all unsaved edits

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

/**
 * Reports when there is no room, and gets deletions stored meanwhile. The provider sends them together with the additions, and both are
 * refused. So they go over HTTP, which does not disturb the provider's count of unsaved changes.
 *
 * @param {import('@hocuspocus/provider').HocuspocusProvider} provider
 * @param {(full: import('../common/full_words.js').Full | undefined, isRefused: boolean) => void} report Called after each
 *     refusal, and when all is saved.
 */
export function watchFull(provider, report) {
  const { document: doc, configuration } = provider;
  const socket = configuration.websocketProvider;
  const { delay } = socket.configuration;
  let isRefused = false;
  let isSending = false;
  /** This page's clock when all was saved. */
  let savedClock = 0;
  let hasDeletedUnsaved = false;

  /** @param {boolean} isRefusal @param {import('../common/full_words.js').Full} [full] */
  const set = (isRefusal, full) => {
    isRefused = isRefusal;
    socket.setConfiguration({ delay: isRefused ? RETRY_MS : delay });
    report(full, isRefused);
  };
  /** @param {Uint8Array} update */
  const post = async (update) => {
    const options = { token: await provider.getToken(), body: /** @type {BodyInit} */ (update), patienceMs: 0 };
    await callNodes('POST', pathOf({ kind: 'text', name: configuration.name }), options);
  };
  const sendDeletions = async () => {
    isSending = true;
    try {
      await post(Y.encodeStateAsUpdate(doc, Y.encodeStateVector(doc)));
      if (hasDeletedUnsaved) await post(withoutDeleted(doc, savedClock));
    } catch {
      // The next refusal tries again.
    }
    isSending = false;
  };
  const check = () => {
    if (!provider.synced || provider.unsyncedChanges > 0) return;
    savedClock = Y.getState(doc.store, doc.clientID);
    hasDeletedUnsaved = false;
    if (isRefused) set(false);
  };

  doc.on('update', (_, __, ___, { deleteSet }) => {
    hasDeletedUnsaved ||= deleteSet.clients.get(doc.clientID)?.some(({ clock, len }) => clock + len > savedClock);
  });
  provider.on('close', ({ event }) => {
    const full = fullInReason(event?.reason);
    if (full || parseReason(event?.reason).problem === FROZEN) set(true, full);
    if (full && !isSending) void sendDeletions();
  });
  provider.on('unsyncedChanges', check);
  provider.on('synced', check);
}
