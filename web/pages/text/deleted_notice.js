// Tells a person that words which she has just written, or written offline, are only in the history.
import { element, iconButton, setText } from '../common/dom.js';
import { notices } from '../common/notices.js';

/**
 * @param {import('../common/texts.js').Texts} texts
 * @param {() => unknown} openHistory
 * @returns {() => void} Shows the notice. It stays until it is closed, because a page also reconnects while nobody looks at it.
 */
export function deletedNotice(texts, openHistory) {
  const words = element('span', { role: 'alert' });
  const notice = element('div', { className: 'history-notice' }, words);
  const onclick = () => {
    notice.remove();
    openHistory();
  };
  notice.append(
    element('button', { type: 'button', className: 'control', onclick }, texts.history),
    iconButton('close', texts.close, { onclick: () => notice.remove() }),
  );
  return () => {
    if (!notice.isConnected) notices.append(notice);
    setText(words, texts.wordsDeleted);
  };
}
