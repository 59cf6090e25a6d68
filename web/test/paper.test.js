// The sizes and places of a PDF's pages, of printed sheets, and of the picture of a pad.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isPdf } from '../pages/common/is_pdf.js';
import { inReadingOrder, layOut } from '../pages/board/pdf/pages.js';
import { pixelsOf } from '../pages/common/pdf/pixels.js';
import { planSheets } from '../pages/board/print/sheets.js';
import { frameOf } from '../pages/pad/whole_picture.js';

const PAGES = [
  [0, 0, 1_000, 1_400],
  [0, 1_480, 1_400, 2_480],
];
const isWithin = (a, b) => a[0] >= b[0] && a[1] >= b[1] && a[2] <= b[2] && a[3] <= b[3];

test('a PDF is known by its name or its header, but not by a text in a drawing', async () => {
  const file = (name, text) => Object.assign(new Blob([text]), { name });
  assert.ok(await isPdf(file('EMPTY.PDF', '')));
  assert.ok(await isPdf(file('download', '\r\n%PDF-1.4\n')));
  assert.ok(!(await isPdf(file('plan.excalidraw', '{"text": "%PDF-1.4"}'))));
});

test('A4 gets 200 dpi, and a page of any size fits a canvas', () => {
  assert.deepEqual(pixelsOf({ width: 595, height: 842 }), { width: 1_653, height: 2_339 });
  for (const width of [1, 363, 14_400]) {
    for (const height of [1, 272, 14_400]) {
      const sides = Object.values(pixelsOf({ width, height }));
      assert.ok(Math.min(...sides) >= 1 && Math.max(...sides) >= 1_700 && Math.max(...sides) <= 8_192);
      assert.ok(sides[0] * sides[1] < 8.01e6);
    }
  }
});

test('pages stand below each other, beside what is there', () => {
  const images = [1_000, 500].map((height) => ({ width: 700, height }));
  const [first, second] = layOut(images, 'a', [-50, -60, 300, 400]);
  assert.deepEqual([first.y, second.x], [-60, first.x]);
  assert.ok(first.x > 300 && second.y > first.y + first.height && first.id !== second.id);
});

test('pages keep their order when they are moved', () => {
  const images = Array(3).fill({ width: 1_000, height: 1_400 });
  const [a, b] = [layOut(images, 'a'), layOut(images, 'b', [0, 0, 720, 3_000])];
  const orderOf = (pages, moves) =>
    inReadingOrder(pages.map((page) => ({ ...page, ...moves[page.id] })).reverse())
      .map(({ id }) => id)
      .join(' ');
  for (const id of ['a-1', 'a-2', 'a-3']) {
    for (const x of [-200, -1, 1, 200]) assert.equal(orderOf([...a, ...b], { [id]: { x } }), 'a-1 a-2 a-3 b-1 b-2 b-3');
    for (const x of [-5_000, 800]) assert.equal(orderOf(a, { [id]: { x, y: 0 } }), 'a-1 a-2 a-3');
  }
  assert.equal(orderOf(a, { 'a-3': { x: 9, y: -1_100 } }), 'a-3 a-1 a-2', 'a column is read from its top');
});

test('a worksheet has a sheet for each page, which includes notes in its margin', () => {
  const note = [980, 100, 1_100, 130];
  const [first, ...others] = planSheets(PAGES, [[10, 1_500, 200, 1_500], note]);
  assert.ok(isWithin(note, first.box) && isWithin(PAGES[0], first.box) && !first.isWide);
  assert.deepEqual(others, [{ box: PAGES[1], isWide: true }]);
});

test('every shape is whole on a sheet, and a board without pages has one sheet', () => {
  const shapes = [];
  for (const x of [-5_000, -100, 500, 1_390]) {
    for (const y of [-9_000, 0, 1_390, 2_500, 30_000]) {
      for (const size of [0, 150, 3_000]) shapes.push([x, y, x + size, y + size]);
    }
  }
  for (const pages of [PAGES, []]) {
    const sheets = planSheets(pages, shapes);
    for (const shape of shapes) assert.ok(sheets.some(({ box }) => isWithin(shape, box)), `${shape}`); // prettier-ignore
    assert.equal(sheets.length, pages.length > 0 ? 5 : 1);
  }
  assert.deepEqual(planSheets([], []), []);
});

test('the picture of a pad is whole, and fits a canvas', () => {
  for (const right of [1, 2_000, 40_000, 2e7]) {
    for (const bottom of [1, 2_000, 40_000, 2e7]) {
      const { width, height, place } = frameOf({ left: 0, top: 0, right, bottom });
      assert.ok(width * height <= 2 ** 24 && Math.max(width, height) <= 2 ** 14, `${width} by ${height}`);
      const shown = [place.x, place.y, place.x + width / place.scale, place.y + height / place.scale];
      assert.ok(isWithin([0, 0, right, bottom], shown));
    }
  }
});
