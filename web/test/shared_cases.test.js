// The commands and the pages each implement the format of drawings and boards. tests/cli/formats/shared_cases_test.cpp reads the same cases.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { Drawing } from '../packages/client/inkmesh.js';
import { join, readStrokes, shortenLine } from '../packages/excalidraw/elements.js';
import { repairIndex } from '../packages/excalidraw/properties.js';
import { isStandIn, repair, showsNothing } from '../packages/excalidraw/repair.js';

const cases = JSON.parse(readFileSync(new URL('../../tests/cli/formats/shared_cases.json', import.meta.url), 'utf8'));

function strokesOf(entries) {
  const drawing = new Drawing();
  for (const entry of entries) drawing.add([entry]);
  return drawing.strokes;
}

for (const { name, entries, painted } of cases.painted) {
  test(`painted: ${name}`, () => {
    const places = strokesOf(entries).map(({ origin, seq }) => `${origin}:${seq}`);
    assert.deepEqual(places, painted);
  });
}

test('the indices of Excalidraw', () => {
  const { valid, invalid } = cases.indices;
  const accepted = [...valid, ...invalid].filter((index) => repairIndex(index) === index);
  assert.deepEqual(accepted, valid);
});

for (const [look, elements] of Object.entries(cases.looks)) {
  test(`what a board shows of an element: ${look}`, () => {
    for (const element of elements) {
      const stored = { id: 'a', version: 1, versionNonce: 1, ...element };
      assert.equal(readStrokes([{ data: { e: stored } }]).elements.size, 1, JSON.stringify(element));
      const repaired = repair(element);
      const found = isStandIn(repaired) ? 'standIn' : showsNothing(repaired) ? 'nothing' : 'itself';
      assert.equal(found, look, JSON.stringify(element));
    }
  });
}

for (const { name, points, bytesMax, kept } of cases.lines) {
  test(`lines: ${name}`, () => {
    const line = { points };
    shortenLine(line, bytesMax);
    assert.deepEqual(line.points, kept);
  });
}

for (const { name, board, file, publishes, shown } of cases.imports) {
  test(`after an import: ${name}`, () => {
    const numbered = (entry, i) => ({ origin: 'a~1', seq: i + 1, ts: i + 1, client: 'ann', op: i + 1, ...entry });
    const entries = [...board.map((data) => ({ data })), ...publishes].map(numbered);
    const { elements, backgrounds, others, gone } = readStrokes(strokesOf(entries));
    const scene = [...elements.values()].map((versions) => join(versions.map(({ data }) => data)));
    const visible = scene.filter((element) => !element.isDeleted);
    const ids = visible.sort((a, b) => (a.index < b.index ? -1 : 1)).map(({ id }) => id);
    assert.deepEqual(ids, shown);
    for (const wanted of file.elements.filter(({ id }) => !gone.has(id))) {
      const element = visible.find(({ id }) => id === wanted.id);
      assert.deepEqual(element, { ...element, ...wanted });
    }
    assert.equal(backgrounds.at(-1)?.data.b, file.appState?.viewBackgroundColor);
    assert.equal(others, 0);
  });
}
