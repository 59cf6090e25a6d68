// Elements of Excalidraw as broken or careless programs write them: every kind, with each of its properties varied.
import { shape, textShape } from './board.mjs';

const CELL = 220; // pixels for each element
const COLUMNS = 40;

export const PIXEL = 'data:image/png;base64,iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAYAAAAfFcSJAAAADUlEQVR42mNk+M9QDwADhgGAWjR9awAAAABJRU5ErkJggg==';

const LINE = {
  points: [[0, 0], [100, 0], [100, 100]], lastCommittedPoint: null, startBinding: null, endBinding: null, startArrowhead: null,
  endArrowhead: null,
};

/** @type {Record<string, any>} A sound element of each kind. */
export const KINDS = {
  rectangle: shape('', { backgroundColor: '#ffc9c9', fillStyle: 'hachure', roundness: { type: 3 }, customData: { a: 1 } }),
  diamond: shape('', { type: 'diamond', strokeStyle: 'dashed' }),
  ellipse: shape('', { type: 'ellipse', backgroundColor: '#a5d8ff', fillStyle: 'cross-hatch' }),
  text: textShape('', 'one\ntwo', { height: 50 }),
  line: shape('', { ...LINE, type: 'line', roundness: { type: 2 } }),
  arrow: shape('', { ...LINE, type: 'arrow', endArrowhead: 'arrow', elbowed: false }),
  elbow: shape('', { ...LINE, type: 'arrow', elbowed: true, fixedSegments: null, startIsSpecial: null, endIsSpecial: null }),
  freedraw: shape('', { type: 'freedraw', points: LINE.points, pressures: [0.2, 0.5, 0.8], simulatePressure: false, lastCommittedPoint: null }),
  image: shape('', { type: 'image', fileId: 'pixel', status: 'saved', scale: [1, 1], crop: null }),
  frame: shape('', { type: 'frame', name: 'Frame' }),
  magicframe: shape('', { type: 'magicframe', name: null }),
  embeddable: shape('', { type: 'embeddable', link: 'https://example.org/' }),
  iframe: shape('', { type: 'iframe', customData: { generationData: { status: 'done', html: '<p>Hello</p>' } } }),
  unknown: shape('', { type: 'stickynote', backgroundColor: '#ffec99' }),
};

/** Properties of old versions, of other kinds and of no kind, and names that every object has. */
const FOREIGN = ['font', 'strokeSharpness', 'boundElementIds', 'points', 'text', 'fileId', 'containerId', 'future', 'hasOwnProperty', 'toJSON'];

/** Values for any property. `own` and `other` are ids of elements. Undefined leaves the property out. */
export const valuesFor = (own, other) => [
  undefined, undefined, null, true, false, 0, -1, -70, 0.000_001, 1.5, 3, 1e6, 1e300, -1e300, 2 ** 53,
  '', ' ', '12', 'NaN', 'unknown', 'constructor', '__proto__', 'round', '20px Virgil', 'a00010', 'b1', 'zzzz!!', 'A'.padEnd(27, '0'), own, other,
  [], [null], [0, 0], ['a', 'b'], [[0, 0]], [[5, 5], [5, 5]], [[0, 0], [1e300, -1e300]], [[0, 0], [1, 'a']], [{ x: 0, y: 0 }], [other],
  [{ id: own, type: 'text' }], [{ id: other, type: 'text' }], [{ id: other, type: 'arrow' }], [{ start: [0, 0], end: [100, 0], index: 7 }],
  {}, { type: 'round' }, { type: 3, value: -5 }, { toString: 1, hasOwnProperty: 1, length: 2 }, { standsFor: { type: 5 } },
  { elementId: other }, { elementId: own, focus: 'a', gap: null, fixedPoint: 7 }, { elementId: other, fixedPoint: [0.5, 1], mode: 'orbit' },
  { x: 0, y: 0, width: 0, height: 1, naturalWidth: 0, naturalHeight: 1 },
];

/** Numbers from 0 to 1, the same for the same seed. */
export function randomFrom(seed) {
  let state = seed;
  return () => {
    state = (state + 0x6d2b79f5) | 0;
    let bits = Math.imul(state ^ (state >>> 15), 1 | state);
    bits = (bits + Math.imul(bits ^ (bits >>> 7), 61 | bits)) ^ bits;
    return ((bits ^ (bits >>> 14)) >>> 0) / 2 ** 32;
  };
}

/**
 * One element for each property of each kind, in random order. Its property `mark` is its position in the list.
 *
 * @param {() => number} random
 * @returns {{element: any, name: string, value: unknown, what: string}[]}
 */
export function variedElements(random) {
  const pick = (list) => list[Math.floor(random() * list.length)];
  const cases = Object.entries(KINDS)
    .flatMap(([kind, sound]) => [...new Set([...Object.keys(sound), pick(FOREIGN), pick(FOREIGN)])].map((name) => ({ kind, name, at: random() })))
    .sort((a, b) => a.at - b.at);
  return cases.map(({ kind, name }, mark) => {
    const id = `e${mark}`;
    const value = pick(valuesFor(id, `e${Math.floor(random() * cases.length)}`));
    const place = { x: CELL * (mark % COLUMNS), y: CELL * Math.floor(mark / COLUMNS) };
    const element = JSON.parse(JSON.stringify({ ...KINDS[kind], id, mark, ...place, [name]: value }));
    return { element, name, value, what: `${kind} with ${name}: ${JSON.stringify(value)}` };
  });
}
