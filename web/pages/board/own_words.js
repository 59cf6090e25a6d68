// Two places where Excalidraw's words do not fit a shared board. It has no way to replace them.
import { useEffect } from 'react';
import { useI18n } from '@excalidraw/excalidraw';
import { element } from '../common/dom.js';
import { useBoard } from './board_context.js';

/** A child of the editor. It renders nothing. */
export function OwnWords() {
  const { texts } = useBoard();
  // The hint of an empty library points to the public one, whose button board.css hides. It shows this one instead.
  const hint = useI18n().t('library.hint_emptyPrivateLibrary');
  useEffect(() => document.documentElement.style.setProperty('--library-hint', JSON.stringify(hint)), [hint]);
  // The menu and a shortcut both open the question of "Reset the canvas", as a child of <body>.
  useEffect(() => {
    const observer = new MutationObserver(() => {
      const question = document.querySelector('.clear-canvas__content');
      if (question && !document.querySelector('.clear-warning'))
        question.after(element('p', { className: 'clear-warning' }, texts.clearBoard));
    });
    observer.observe(document.body, { childList: true });
    return () => observer.disconnect();
  }, [texts]);
  return null;
}
