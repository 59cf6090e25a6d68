import { clamp } from '../common/ink.js';

const DIRECTIONS = { ArrowLeft: [-1, 0], ArrowRight: [1, 0], ArrowUp: [0, -1], ArrowDown: [0, 1] };
const [STEP, STEP_FINE, STEP_FAR] = [8, 1, 40]; // pixels of the window
const MARGIN = 60; // pixels that stay free between the cross and the edge of the window

/**
 * Drawing with the keyboard: the arrow keys move a cross (with Alt in small steps, with Shift in large ones). Enter begins and
 * ends a line, Escape cancels it.
 *
 * @param {HTMLElement} stage Receives the keys.
 * @param {HTMLElement} cross
 * @param {import('./hand.js').Hand} hand
 * @param {import('./view.js').View} view
 */
export function drawWithKeys(stage, cross, hand, view) {
  let at; // the place of the cross on the board
  const show = () => {
    cross.hidden = !at;
    if (!at) return;
    const [x, y] = view.toWindow(at);
    cross.style.transform = `translate(${x}px, ${y}px)`;
    cross.classList.toggle('down', hand.down);
    stage.setAttribute('aria-description', `Pen ${hand.down ? 'down' : 'up'} at ${at.map(Math.round).join(', ')}`);
  };
  const leave = () => {
    if (at) hand.end();
    at = undefined;
    show();
  };
  const step = ([dx, dy], { altKey, shiftKey }) => {
    const far = (altKey ? STEP_FINE : shiftKey ? STEP_FAR : STEP) / view.scale;
    at = [at[0] + dx * far, at[1] + dy * far];
    hand.move([at]);
    const [x, y] = view.toWindow(at);
    view.moveBy(clamp(x, MARGIN, innerWidth - MARGIN) - x, clamp(y, MARGIN, innerHeight - MARGIN) - y);
  };
  stage.addEventListener('keydown', (event) => {
    const direction = DIRECTIONS[event.key];
    if (event.ctrlKey || event.metaKey || !(direction || event.key === 'Enter' || event.key === 'Escape')) return;
    at ??= view.toBoard(innerWidth / 2, innerHeight / 2);
    if (direction) step(direction, event);
    else if (event.key === 'Escape') hand.cancel();
    else if (hand.down) hand.end();
    else hand.start(at);
    event.preventDefault();
    show();
  });
  stage.addEventListener('focus', () => {
    if (stage.matches(':focus-visible')) at = view.toBoard(innerWidth / 2, innerHeight / 2);
    show();
  });
  stage.addEventListener('blur', leave);
  stage.addEventListener('pointerdown', leave, true); // before the pointer starts its own line, which this would end
  view.on('changed', show);
}
