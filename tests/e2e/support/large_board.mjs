// A board with many shapes, and a pointer that moves over it.
import { shape } from './board.mjs';

const COLUMNS = 100;
const TYPES = ['rectangle', 'ellipse', 'diamond'];

/**
 * Filled shapes in rows.
 * @param {number} count
 * @returns {object[]}
 */
export function manyShapes(count) {
  return Array.from({ length: count }, (_, i) => shape(`shape-${i}`, {
    type: TYPES[i % TYPES.length], x: (i % COLUMNS) * 120, y: Math.floor(i / COLUMNS) * 90, height: 70, backgroundColor: '#a5d8ff',
    index: `b${String(i).padStart(4, '0')}V`, seed: i + 1, versionNonce: i + 1,
  }));
}

/**
 * Opens a board in a new window, and counts the bytes that the editor has needed.
 * @param {import('./board.mjs').BoardWindow} window
 * @param {string} address
 * @returns {Promise<number>}
 */
export async function bytesToOpen(window, address) {
  await window.visit(address);
  return window.page.evaluate(() => [...performance.getEntriesByType('navigation'), ...performance.getEntriesByType('resource')]
    .reduce((sum, entry) => sum + /** @type {PerformanceResourceTiming} */ (entry).transferSize, 0));
}

/**
 * Moves the pointer in a circle, one step a frame.
 * @param {import('./board.mjs').BoardWindow} window
 * @param {number[]} centre
 * @param {number} frames
 * @returns {Promise<string[]>} The messages that the page has sent meanwhile.
 */
export function circle(window, centre, frames) {
  return window.page.evaluate(async ([left, top, count]) => {
    const sent = [];
    const { send } = WebSocket.prototype;
    WebSocket.prototype.send = function sendAndNote(text) {
      sent.push(text);
      send.call(this, text);
    };
    const canvas = document.querySelector('canvas.interactive');
    for (let frame = 0; frame < count; ++frame) {
      const place = { clientX: left + 150 * Math.sin(frame / 20), clientY: top + 100 * Math.cos(frame / 20) };
      canvas.dispatchEvent(new PointerEvent('pointermove', { ...place, pointerId: 1, buttons: 1, bubbles: true }));
      await new Promise((resolve) => requestAnimationFrame(resolve));
    }
    WebSocket.prototype.send = send;
    return sent;
  }, [...centre, frames]);
}

/**
 * Presses the mouse on the shape that is nearest to a place of the window.
 * @param {import('./board.mjs').BoardWindow} window
 * @param {number[]} near
 * @returns {Promise<number[]>} Where the mouse is.
 */
export async function grab(window, near) {
  const id = await window.page.evaluate(([x, y]) => {
    const { excalidraw } = globalThis.inkmesh;
    const { scrollX, scrollY } = excalidraw.getAppState();
    const distance = (one) => Math.hypot(one.x + one.width / 2 + scrollX - x, one.y + one.height / 2 + scrollY - y);
    return excalidraw.getSceneElements().reduce((a, b) => (distance(a) < distance(b) ? a : b)).id;
  }, near);
  const [left, top] = await window.place(id);
  await window.page.mouse.move(left, top);
  await window.page.mouse.down();
  return [left, top];
}
