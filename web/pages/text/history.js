// The history on the text page: its button, going back, and making room.
import { ySyncPluginKey, yUndoPluginKey } from '@tiptap/y-tiptap';
import { iconButton } from '../common/dom.js';
import { say } from '../common/notices.js';
import { language } from '../common/texts.js';
import { showUndoNotice } from '../history/undo_notice.js';
import { forgetRestoredDeletions, restoreFragment } from './restore.js';
import { HistoryCalls } from './versions/calls.js';

/**
 * @typedef {object} TextParts
 * @property {import('../frame/frame.js').Frame} frame
 * @property {import('@tiptap/core').Editor} editor
 * @property {import('@hocuspocus/provider').HocuspocusProvider} provider
 * @property {import('yjs').Map<unknown>} facts It has the title.
 * @property {import('./room.js').Room} room
 */

/** @param {import('../common/texts.js').Texts} texts @param {TextParts} parts */
export function offerHistory(texts, { frame, editor, provider, facts, room }) {
  const { credential } = frame;
  const calls = new HistoryCalls(provider.configuration.name, credential);
  const { undoManager } = yUndoPluginKey.getState(editor.state);
  forgetRestoredDeletions(undoManager, facts);

  /** For the notice after going back, which claims success only once that is saved. @type {any} */
  const drawing = {
    client: {
      get state() {
        return { waiting: provider.synced ? provider.unsyncedChanges : 1 };
      },
      on(/** @type {string} */ event, /** @type {() => void} */ listener) {
        const events = event === 'state' ? ['unsyncedChanges', 'synced'] : [];
        for (const name of events) provider.on(name, listener);
        return () => events.forEach((name) => provider.off(name, listener));
      },
    },
  };

  let hideUndo = () => {};

  /** One edit for undo, with the title. @param {import('./versions/content.js').Content} content */
  const restore = ({ title, doc }) => {
    if (!editor.isEditable) return;
    undoManager.addToScope(facts); // it tracks only the editor's origin, so renaming stays outside of undo
    undoManager.stopCapturing();
    const { captureTimeout, undoStack } = undoManager;
    const depth = undoStack.length;
    undoManager.captureTimeout = Infinity; // a long text takes longer than that
    restoreFragment(ySyncPluginKey.getState(editor.state).type, doc, facts);
    if (title !== frame.title) facts.doc.transact(() => facts.set('title', title), ySyncPluginKey);
    undoManager.captureTimeout = captureTimeout;
    undoManager.stopCapturing();
    editor.commands.focus('start');
    if (undoManager.undoStack.length === depth) return;
    hideUndo = showUndoNotice(texts, () => editor.chain().focus().undo().run(), { frame, drawing });
    undoManager.once('stack-item-added', hideUndo); // a later edit, or the redo item of an undo
  };

  // Undo and an open history have deleted text, too.
  const forget = () => {
    undoManager.clear();
    hideUndo();
    if (view && !view.isClosed) view.close();
  };
  room.on('erased', forget);

  const erase = async () => {
    const { eraseHistory } = await import('./versions/erase.js');
    if (!(await eraseHistory(texts, provider, calls))) return false;
    forget();
    say(texts.removed);
    return true;
  };
  frame.offerRoom(erase);

  /** @type {import('./versions/view.js').TextHistory | undefined} */
  let view;
  const open = async () => {
    const { TextHistory } = await import('./versions/view.js');
    if (view && !view.isClosed) return;
    const { title, makeRoom } = frame;
    const readOnly = frame.links.mayWrite === false;
    view = new TextHistory(
      { subscription: room, frame, title, texts, language, readOnly },
      { schema: editor.schema, provider, calls, restore, erase: makeRoom },
    );
  };
  const button = iconButton('history', texts.history, { onclick: open, hidden: frame.isReadOnly });
  frame.header.actions.append(button);
  frame.on('readOnly', (isReadOnly) => {
    button.hidden = isReadOnly;
    if (isReadOnly) view?.close();
  });
  frame.on('disconnect', () => view?.close());
  provider.on('authenticationFailed', () => view?.close());
}
