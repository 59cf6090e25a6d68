// "Back to how it was" on a pad.
import { TITLE, titleData } from '../common/title.js';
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
  const changes = [...drawing._erasures([...later.values()].flat()), ...returning(drawing, lost, restore)];
  if (titleIn(then) !== title) changes.push({ name: TITLE, data: titleData(titleIn(then)) });
  drawing._change([...new Map(changes.map((change) => [change.name, change])).values()]);
  return changes.length > 0;
}

/**
 * The changes that bring lines back. They are versions of the old shapes, so no undo or second restore draws them twice.
 *
 * @param {import('../../packages/client/editor.js').Editor} drawing
 * @param {any[]} lines
 * @param {(stroke: Line) => any} restore
 */
export const returning = (drawing, lines, restore) =>
  lines.map((line) => ({ name: drawing._nameOf(line), data: restore(line) }));

/** The place alone does not identify a line, because anybody can draw another one there. @param {Line} line */
function keyOf({ data, place, ts, origin, seq }) {
  const waitingPlace = ts === undefined ? namedPlace(data) : undefined;
  return JSON.stringify([placeOf({ place: place ?? waitingPlace, origin, seq }), data.t, data.c, data.w, data.p]);
}
