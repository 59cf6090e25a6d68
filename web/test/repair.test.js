// Repairing elements, labels and files, without an editor. tests/e2e/board/board_elements.test.mjs does it with the real one.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { deflateSync } from 'node:zlib';
import { libraryOf, readDrawing } from '../packages/excalidraw/drawing_file.js';
import { blobOf } from '../packages/excalidraw/images.js';
import { showAll } from '../packages/excalidraw/references.js';
import { RULES, repairColor, repairIndex } from '../packages/excalidraw/properties.js';
import { isStandIn, originalOf, repair, repairFile } from '../packages/excalidraw/repair.js';
import { nearOf } from '../pages/board/history/scene.js';

const box = (id, more) => ({ id, type: 'rectangle', x: 0, y: 0, width: 100, height: 50, version: 1, versionNonce: 1, ...more }); // prettier-ignore
const text = (id, containerId) => box(id, { type: 'text', text: id, height: 20, containerId });

test('any value of any property gives an element that needs no second repair and survives JSON', () => {
  const types = ['rectangle', 'text', 'arrow', 'freedraw', 'image', 'frame', 'iframe', 'stickynote', 7];
  const values = [undefined, null, true, 0, -3, 1e300, '', '12', 'a10', 'constructor', [], [null], [1, 2], [[1, 2], [3, 4]], {}]; // prettier-ignore
  for (const type of types) {
    for (const name of [...RULES.keys(), 'hasOwnProperty']) {
      for (const value of values) {
        const given = box('a', { type, text: 'a', points: values.at(-2), [name]: value });
        const repaired = repair(given);
        const what = JSON.stringify(given);
        assert.deepEqual(repair(JSON.parse(JSON.stringify(repaired))), repaired, what);
        assert.deepEqual(repair(JSON.parse(what)), repaired, what);
      }
    }
  }
});

test('invalid values get the nearest valid one', () => {
  const { x, y, opacity, groupIds, future } = repair(box('a', { x: '12', y: 1e300, opacity: -1, groupIds: [1, null], future: [1] })); // prettier-ignore
  assert.deepEqual([x, y, opacity, groupIds, future], [12, 1e7, 0, ['1'], [1]]);
  const { width, height } = repair({ type: 'text', text: 'one\nthree', fontSize: 20 });
  assert.deepEqual([width, height], [65, 50]);
  const isElbowed = (width) => repair({ type: 'arrow', elbowed: true, width }).elbowed;
  assert.deepEqual([100, 2e6].map(isElbowed), [true, false]);
});

test('properties of old versions do not override what people have changed since', () => {
  const fontOf = (more) => repair({ type: 'text', text: 'a', font: '36px Cascadia', ...more });
  const fonts = [fontOf(), fontOf({ fontSize: 16, fontFamily: 6 })];
  assert.deepEqual(fonts.map(({ font, fontSize, fontFamily }) => [font, fontSize, fontFamily]), [[undefined, 36, 3], [undefined, 16, 6]]); // prettier-ignore
  const oldListOf = (boundElements) => repair(box('a', { boundElementIds: ['arrow'], boundElements })).boundElementIds;
  assert.deepEqual([null, [{ id: 'label', type: 'text' }]].map(oldListOf), [['arrow'], undefined]);
});

test('the history paints what reaches into the view, whatever size and place are stored', () => {
  const arrow = box('arrow', { type: 'arrow', x: 5_000, points: [[0, 0], [5_000, 0]] }); // prettier-ignore
  const elements = [box('far'), text('of far', 'far'), arrow, text('label', 'arrow')];
  assert.deepEqual(nearOf(elements, [7_000, -500, 8_000, 500]), elements.slice(2));
});

test('an image may have a percent sign in its address', async () => {
  assert.equal(await blobOf('data:image/svg+xml;utf8,<svg%20width="100%"/>').text(), '<svg width="100%"/>');
});

test('repaired indices keep their order', () => {
  const indices = ['A'.padEnd(27, '0'), 'Z', 'a00', 'a00001', 'a00009', 'a00010', 'a00011', 'a1', 'b1', `b11${'V'.repeat(5_000)}`]; // prettier-ignore
  const repaired = indices.map(repairIndex);
  assert.deepEqual([...new Set(repaired)].sort(), repaired);
  assert.deepEqual(repaired.map(repairIndex), repaired);
  assert.deepEqual(['', 5, '!!', 'a 1'].map(repairIndex), Array(4).fill(undefined));
});

test('a shape whose hatching would stop the editor is filled', () => {
  const fillOf = (more) => repair(box('a', { strokeWidth: 1, backgroundColor: 'red', fillStyle: 'hachure', ...more })).fillStyle; // prettier-ignore
  assert.deepEqual([{}, { width: 90_000 }].map(fillOf), ['hachure', 'hachure']);
  const slow = [{ width: 1e6 }, { width: -1e6 }, { strokeWidth: 0.000_001 }, { type: 'line', points: [[0, 0], [1e6, 0]] }]; // prettier-ignore
  assert.deepEqual(slow.map(fillOf), Array(4).fill('solid'));
});

test('colours, links and images that would load or run something are removed', () => {
  for (const color of ['#1e1e1e', 'transparent', 'rgba(0, 0, 0, .5)', 'color-mix(in srgb, red 5%, hsl(9 5% 5% / 1))']) {
    assert.equal(repairColor(color), color);
  }
  for (const color of ['url(a)', 'red URL(a)', 'u\\72l(a)', 'urlrgb((a)', 'image-set(rgb(a))', 'var(--a)', 'red;a:b']) {
    assert.equal(repairColor(color), undefined, color);
  }
  const linkOf = (link) => repair(box('a', { link })).link;
  for (const link of ['https://example.org/a', '/?board=a', 'mailto:a@example.org']) assert.equal(linkOf(link), link);
  for (const link of ['JavaScript:a', '\x01 java\nscript:a', 'data:text/html,a', 'blob:a']) assert.equal(linkOf(link), null); // prettier-ignore
  const addressOf = (dataURL, mimeType) => repairFile({ id: 'a', dataURL, mimeType })?.dataURL;
  assert.equal(addressOf('https://example.org/a.png', 'image/png'), undefined);
  assert.equal(addressOf('data:text/html,a', 'text/html'), 'data:image/png,a');
  assert.equal(addressOf('data:application/octet-stream;base64,AA==', 'image/png'), 'data:image/png;base64,AA==');
});

test('a stand-in gives back its original, with what people have changed', () => {
  const note = box('a', { type: 'stickynote', strokeColor: 'transparent', customData: { a: 1 }, baseHeight: 50 });
  const standIn = repair(note);
  assert.deepEqual([standIn.type, isStandIn(standIn), isStandIn(repair(box('b')))], ['rectangle', true, false]);
  assert.deepEqual(originalOf(standIn), note);
  assert.deepEqual(originalOf({ ...standIn, id: 'copy', x: 9 }), { ...note, id: 'copy', x: 9 });
});

test('every text of a shape is shown, whatever the shape names', () => {
  const shown = (...elements) => showAll(new Map(elements.map((element) => [element.id, element])));
  const naming = (...ids) => box('box', { boundElements: ids.map((id) => ({ id, type: 'text' })) });
  assert.equal(shown(naming('b'), text('b', 'box')).size, 0);
  for (const others of [[], [box('box', { isDeleted: true })]])
    assert.equal(shown(text('a', 'box'), ...others).get('a').containerId, null);
  assert.equal(shown(naming('a'), text('a', 'box'), { ...text('b', 'box'), frameId: 'frame' }).get('b').frameId, null);
  for (const shape of [naming('b'), naming('b', 'a')]) {
    const changed = [...shown(shape, text('c', 'box'), text('b', 'box'), text('a', 'box')).values()];
    assert.deepEqual(changed.map(({ id, containerId, y }) => `${id} ${containerId} ${y}`), ['a null 58', 'c null 86']); // prettier-ignore
  }
  for (const shape of [box('box'), naming('deleted'), box('box', { boundElements: 5 })]) {
    const changed = shown(shape, text('a', 'box')).get('box');
    assert.deepEqual(changed.boundElements, [{ id: 'a', type: 'text' }]);
    assert.notEqual(changed.versionNonce, shape.versionNonce);
  }
  const freed = [...shown(text('a', 'b'), text('b', 'a')).values()];
  assert.deepEqual(freed.map(({ containerId }) => containerId), [null, null]); // prettier-ignore
});

test('only a frame contains elements, and no frame contains a frame', () => {
  const frame = (id, frameId) => box(id, { type: 'frame', frameId });
  const cycles = [frame('f', 'g'), frame('g', 'f'), box('a', { frameId: 'b' }), box('b', { frameId: 'a' })];
  const elements = [...cycles, box('inside', { frameId: 'f' }), box('alone', { frameId: 'deleted' })];
  const shown = [...showAll(new Map(elements.map((element) => [element.id, element]))).values()];
  assert.deepEqual(shown.map(({ id, frameId }) => [id, frameId]), cycles.map(({ id }) => [id, null])); // prettier-ignore
});

test('a drawing is read from JSON in any encoding, from a PNG and from an SVG', async () => {
  const drawing = { elements: [{ type: 'stickynote', text: 'Grüße' }], files: {}, appState: {} };
  const json = JSON.stringify({ type: 'excalidraw', ...drawing });
  const packed = Buffer.from(JSON.stringify({ compressed: true, encoded: deflateSync(json).toString('latin1') }), 'latin1'); // prettier-ignore
  const chunk = Buffer.concat([Buffer.from('....tEXtapplication/vnd.excalidraw+json\0'), packed, Buffer.alloc(4)]);
  chunk.writeUInt32BE(chunk.length - 12);
  const png = Buffer.concat([Buffer.from('\x89PNG\r\n\x1a\n', 'latin1'), chunk]);
  const svg = (version, bytes) => `<svg>${version}<!-- payload-start -->\n${bytes.toString('base64')}<!-- payload-end --></svg>`; // prettier-ignore
  const utf16 = () => Buffer.from(`\ufeff${json}`, 'utf16le');
  const pictures = [png, svg('<!-- payload-version:2 -->', packed), svg('', Buffer.from(json))];
  for (const file of [json, `\ufeff${json}`, utf16(), utf16().swap16(), Buffer.from(json, 'latin1'), ...pictures]) {
    assert.deepEqual(await readDrawing(new Blob([file])), drawing);
  }
  for (const file of ['', 'null', '{}', json.slice(0, -1), png.subarray(0, 8), png.subarray(0, 90), '<svg></svg>']) {
    assert.equal(await readDrawing(new Blob([file])), undefined);
  }
});

test('both versions of a library are read', () => {
  const item = { elements: [box('a')] };
  assert.deepEqual(libraryOf({ type: 'excalidrawlib', library: [item.elements] }), [item]);
  assert.deepEqual(libraryOf({ type: 'excalidrawlib', libraryItems: [item, null] }), [item]);
  assert.equal(libraryOf({ type: 'excalidraw', elements: [] }), undefined);
});

test('an arrow ends at its shapes, wherever they were moved meanwhile', () => {
  const box = (id, more) => ({
    id,
    type: 'rectangle',
    x: 0,
    y: 0,
    width: 100,
    height: 100,
    version: 1,
    versionNonce: 1,
    ...more,
  });
  const bound = (elementId, more) => ({ elementId, focus: 0, gap: 5, ...more });
  const ends = { startBinding: bound('a'), endBinding: bound('b') };
  const arrow = box('arrow', { type: 'arrow', x: 105, y: 50, points: [[0, 0], [190, 0]], ...ends }); // prettier-ignore
  const route = (a, b, more) => {
    const elements = [box('a', a), box('b', { x: 300, ...b }), { ...arrow, ...more }];
    const shown = showAll(new Map(elements.map((one) => [one.id, one]))).get('arrow');
    return shown?.points.map(([x, y]) => `${Math.round(shown.x + x)},${Math.round(shown.y + y)}`).join(' ');
  };
  assert.equal(route({}, {}), undefined);
  assert.equal(route({}, { x: 900, isDeleted: true }), undefined);
  assert.equal(route({}, { x: 900 }), '105,50 895,50');
  assert.equal(route({ y: 500 }, { x: 0, y: 900, type: 'ellipse' }), '50,605 50,895');
  assert.equal(route({}, { x: 900, y: 25, height: 50, angle: Math.PI / 2, type: 'diamond' }), '105,50 920,50');
  const elbowed = { elbowed: true, endBinding: bound('b', { fixedPoint: [0, 0.5] }) };
  assert.equal(route({}, { x: 905, y: 200 }, elbowed), '105,50 505,50 505,250 905,250');
  for (const odd of [{ points: null }, { points: [[0, 0]] }, { endBinding: 7 }, { endBinding: bound('arrow') }, { x: 'x' }]) // prettier-ignore
    assert.doesNotMatch(`${route({ width: 0, height: 'x' }, { x: 900 }, odd)}`, /NaN|Infinity/);
});
