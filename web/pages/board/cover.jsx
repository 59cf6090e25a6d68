import { useEffect, useRef } from 'react';

const KEYS = ['keydown', 'keyup', 'copy', 'cut', 'paste'];

/** Lies above the whole board. The editor below listens to the whole document, and gets none of these events meanwhile. */
export function Cover({ children }) {
  /** @type {import('react').RefObject<HTMLDivElement>} */
  const element = useRef(null);
  useEffect(() => {
    const before = document.activeElement;
    const isOutside = ({ target }) => !element.current.contains(target);
    const keep = (event) => isOutside(event) && event.stopPropagation();
    element.current.focus();
    for (const type of KEYS) addEventListener(type, keep, true);
    return () => {
      for (const type of KEYS) removeEventListener(type, keep, true);
      before?.focus?.();
    };
  }, []);
  const stop = (event) => event.stopPropagation();
  return (
    <div
      className="cover"
      ref={element}
      tabIndex={-1}
      onKeyDown={stop}
      onKeyUp={stop}
      onCopy={stop}
      onCut={stop}
      onPaste={stop}
    >
      {children}
    </div>
  );
}
