// "Back to how it was" on a pad.
import { isTitle, titleData } from '../common/title.js';
import { placeOf as namedPlace } from '../common/ink.js';
import { placeOf } from '../../packages/history/timeline.js';
import { titleIn } from '../history/title.js';

/** @typedef {{data?: any, ink?: unknown, place?: any, ts?: number, origin?: string, seq?: number}} Line */

/**
 * Makes a pad equal to what it was, as one step of its undo.
 *
 * @param {import('../../packages/client/editor.js').Editor} drawing Today's.
 * @param {Line[]} then The strokes of that time, prepared as today's.
 * @param {(stroke: Line) => any} restore Returns the data with which a line is drawn again.
 * @param {string} title Today's.
 * @returns {boolean} Whether anything was different.
 */
export function restorePad(drawing, then, restore, title) {
  /** @type {any[]} */
  const today = [...drawing.strokes, ...drawing.waiting];
  /** Today's lines that no line of that time has matched yet. @type {Map<string, any[]>} */
  const later = new Map();
  for (const line of today.filter(({ ink }) => ink)) {
    const key = keyOf(line);
    if (!later.has(key)) later.set(key, []);
    later.get(key).push(line);
  }
  const lost = then.filter((line) => line.ink && !later.get(keyOf(line))?.shift());
  const drawn = lost.map((line) => restore(line));
  const erased = [...later.values()].flat();
  const isRenamed = titleIn(then) !== title;
  if (isRenamed) drawn.push(titleData(titleIn(then)));
  if (drawn.length + erased.length === 0) return false;
  drawing.draw(...drawn);
  drawing.erase(erased, { sameStep: true });
  if (isRenamed) drawing.erase(today.filter(isTitle), { sameStep: true });
  return true;
}

/** The place alone does not identify a line, because anybody can draw another one there. @param {Line} line */
function keyOf({ data, place, ts, origin, seq }) {
  const waitingPlace = ts === undefined ? namedPlace(data) : undefined;
  return JSON.stringify([placeOf({ place: place ?? waitingPlace, origin, seq }), data.t, data.c, data.w, data.p]);
}
