// Tells a person that somebody has deleted the block in which she was writing.
import * as decoding from 'lib0/decoding';
import { element, iconButton, setText } from '../common/dom.js';
import { notices } from '../common/notices.js';
import { UnseenWords } from './unseen_words.js';

/** The update in a Hocuspocus message, after the room, the message's type and the step of the sync. @param {ArrayBuffer} message */
function updateIn(message) {
  const decoder = decoding.createDecoder(new Uint8Array(message));
  decoding.readVarString(decoder);
  decoding.readVarUint(decoder);
  decoding.readVarUint(decoder);
  return decoding.readVarUint8Array(decoder);
}

/**
 * The notice stays until it is closed, because a page also reconnects while nobody looks at it.
 *
 * @param {import('../common/texts.js').Texts} texts
 * @param {import('@hocuspocus/provider').HocuspocusProvider} provider
 * @param {Awaited<ReturnType<typeof import('./saving.js').openCopy>>} copy
 */
export function keepUnseenWords(texts, provider, copy) {
  const words = element('span', { role: 'alert' });
  const notice = element('div', { className: 'history-notice' }, words);
  notice.append(iconButton('close', texts.close, { onclick: () => notice.remove() }));
  const show = () => {
    if (!notice.isConnected) notices.append(notice);
    setText(words, texts.wordsDeleted);
  };
  /** @type {ArrayBuffer} */
  let message;
  provider.on('message', (/** @type {{event: MessageEvent}} */ { event }) => (message = event.data));
  const unseen = new UnseenWords(provider.document, provider, () => updateIn(message), show);
  copy?.on('fetched', () => unseen.adopt(copy.unsavedClocks));
  copy?.on('taking', (/** @type {Uint8Array} */ update, /** @type {[number, number][]} */ clocks) =>
    unseen.takeFrom(update, clocks),
  );
}
