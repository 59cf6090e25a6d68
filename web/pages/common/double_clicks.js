// Many people double-click buttons. The second click would hit what the first has put there: another button, a dialog's backdrop, or
// the card behind a menu. Or it would switch off what the first has switched on.

const CONTROLS = 'a, button, .card';
/** People press these several times in a row on purpose. */
const REPEATABLE =
  '#undo, #redo, [data-format$=do], .undo-redo-buttons *, [data-testid$=do], .zoom-button, .layer-ui__search *';
const [QUICK_MS, NEAR_PX] = [500, 24];

/** From now on, a double click on a control is one click. Call it before other listeners are added. */
export function ignoreDoubleClicks() {
  /** The last single click, if it has hit a control. @type {MouseEvent | undefined} */
  let first;
  /** @param {MouseEvent} event */
  const filter = (event) => {
    const { type, detail, clientX, clientY, timeStamp } = event;
    const isThere = first && Math.hypot(clientX - first.clientX, clientY - first.clientY) < NEAR_PX;
    if (type === 'pointerdown') {
      // It has no count of clicks, and would draw a dot.
      if (isThere && timeStamp - first.timeStamp < QUICK_MS) event.stopImmediatePropagation();
    } else if (detail === 1) {
      const control = /** @type {Element} */ (event.target).closest(CONTROLS);
      first = control && !control.matches(REPEATABLE) ? event : undefined;
    } else if (detail > 1 && isThere) {
      event.preventDefault();
      event.stopImmediatePropagation();
    }
  };
  for (const type of ['pointerdown', 'mousedown', 'click', 'dblclick']) addEventListener(type, filter, true);
}
