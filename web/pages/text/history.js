// The history on the text page: its button, going back, and making room.
import { ySyncPluginKey, yUndoPluginKey } from '@tiptap/y-tiptap';
import { iconButton } from '../common/dom.js';
import { language } from '../common/texts.js';
import { showUndoNotice } from '../history/undo_notice.js';
import { deletedNotice } from './deleted_notice.js';
import { recordVersions } from './recording.js';
import { restoreFragment } from './restore.js';

/**
 * @typedef {object} TextParts
 * @property {import('../frame/frame.js').Frame} frame
 * @property {import('@tiptap/core').Editor} editor
 * @property {import('@hocuspocus/provider').HocuspocusProvider} provider
 * @property {import('yjs').Map<unknown>} facts It has the title.
 * @property {import('../../packages/client/inkmesh_client.js').InkmeshClient} client
 * @property {import('../../packages/client/subscription.js').Subscription} subscription
 * @property {Awaited<ReturnType<typeof import('./saving.js').openCopy>>} copy
 */

/** @param {import('../common/texts.js').Texts} texts @param {TextParts} parts */
export function keepHistory(texts, parts) {
  const { frame, editor, facts, client, subscription } = parts;
  const { credential } = frame;
  const { channel } = subscription;
  const showDeleted = deletedNotice(texts, () => open());
  const recordNow = recordVersions(parts, showDeleted);

  /** One edit for undo, with the title. @param {import('./versions/content.js').Content} content */
  const restore = ({ title, doc }) => {
    if (!editor.isEditable) return;
    const { undoManager } = yUndoPluginKey.getState(editor.state);
    recordNow();
    undoManager.addToScope(facts); // it tracks only the editor's origin, so renaming stays outside of undo
    undoManager.stopCapturing();
    const { captureTimeout, undoStack } = undoManager;
    const depth = undoStack.length;
    undoManager.captureTimeout = Infinity; // a long text takes longer than that
    restoreFragment(ySyncPluginKey.getState(editor.state).type, doc);
    if (title !== frame.title) facts.doc.transact(() => facts.set('title', title), ySyncPluginKey);
    undoManager.captureTimeout = captureTimeout;
    undoManager.stopCapturing();
    recordNow();
    editor.commands.focus('start');
    if (undoManager.undoStack.length === depth) return;
    const hide = showUndoNotice(texts, () => editor.chain().focus().undo().run(), { frame });
    undoManager.once('stack-item-added', hide); // a later edit, or the redo item of an undo
  };

  const erase = async () => {
    const { eraseHistory } = await import('./versions/text_erase.js');
    recordNow(); // otherwise a version that is based on the erased ones could follow
    return eraseHistory(texts, { client, channel, token: () => credential.strongest() });
  };
  frame.offerRoom(erase);

  /** @type {import('./versions/text.js').TextHistory | undefined} */
  let view;
  const open = async () => {
    const { TextHistory } = await import('./versions/text.js');
    if (view && !view.isClosed) return;
    recordNow();
    const { title, unsaved, makeRoom } = frame;
    const readOnly = frame.links.mayWrite === false;
    view = new TextHistory(
      { client, channel, subscription, credential, frame, title, unsaved, texts, language, readOnly },
      { schema: editor.schema, restore, erase: makeRoom },
    );
  };
  const button = iconButton('history', texts.history, { onclick: open });
  frame.header.actions.append(button);
  const showButton = () => {
    button.hidden = frame.isReadOnly || ['stopped', 'refused'].includes(client.state.phase);
    if (button.hidden) view?.close();
  };
  client.on('state', showButton);
  frame.on('readOnly', showButton);
  button.hidden = frame.isReadOnly;
}
