// Keyboard events, and shortcuts on keyboards without Latin letters.

/** @type {Record<string, string>} */
const SIGNS = { BracketLeft: '[', BracketRight: ']', Minus: '-', Equal: '=' };

/**
 * The key that a shortcut means: the typed character if that is ASCII, else the one at its place on a US keyboard. The row of digits
 * means digits also where they need Shift, as in France.
 *
 * @param {Pick<KeyboardEvent, 'key' | 'code' | 'shiftKey' | 'altKey'>} event
 * @returns {string}
 */
export function shortcutKey({ key, code, shiftKey, altKey }) {
  if (altKey) return key; // AltGr and Option type other characters on purpose
  const [, letter, digit] = /^(?:Key(\w)|Digit(\d))$/.exec(code) ?? [];
  if (digit && !shiftKey && !/^[-+=\d]$/.test(key)) return digit;
  if (key !== 'Dead' && /^[ -~]+$/.test(key)) return key;
  return (shiftKey ? letter : letter?.toLowerCase()) ?? SIGNS[code] ?? key;
}

/** From now on, all listeners of the page see shortcutKey() as the `key` of events, except where people type text. */
export function useShortcutKeys() {
  /** @param {KeyboardEvent} event */
  const translate = (event) => {
    const target = /** @type {Element} */ (event.target);
    if (target.closest?.('textarea, [contenteditable], input:not([type=radio], [type=checkbox], [type=range])')) return;
    // Configurable, because Excalidraw puts a proxy with yet another key around some events.
    Object.defineProperty(event, 'key', { value: shortcutKey(event), configurable: true });
  };
  addEventListener('keydown', translate, true);
  addEventListener('keyup', translate, true);
}

/** Whether a key belongs to an input method. Safari ends the composition before it reports the last key. @param {KeyboardEvent} event */
export const isComposing = (event) => event.isComposing || event.keyCode === 229;

/** Editors listen to the whole document, so the pages' own controls keep these events to themselves. */
export const KEYBOARD_EVENTS = ['keydown', 'keyup', 'copy', 'cut', 'paste'];
