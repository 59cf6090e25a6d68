// What an editor shows of a board, without an editor.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Scene } from '../packages/excalidraw/scene.js';

test('thousands of new shapes are stored in parts, and the page can work in between', () => {
  const elements = [];
  const published = [];
  const api = { getSceneElementsIncludingDeleted: () => elements, getAppState: () => ({}) };
  const versions = {
    newest: () => undefined,
    next: (e) => ({ data: { e }, own: e }),
    write: (changes) => published.push(...changes.map(({ data }) => data.e.id)),
  };
  const excalidraw = { restore: (element) => element };
  const people = { live: { get: () => undefined } };
  const scene = new Scene(/** @type {any} */ (api), /** @type {any} */ ({ client: {}, versions, people, excalidraw }));
  for (let i = 0; i < 10; ++i) elements.push({ id: `shape-${i}`, versionNonce: i, type: 'rectangle' });

  let parts = 1;
  while (scene.store(() => true, 0)) {
    assert.deepEqual([published.length, scene.changed.length], [parts, 10 - parts]);
    ++parts;
  }
  assert.equal(parts, 11);
  assert.deepEqual(published, elements.map(({ id }) => id)); // prettier-ignore
});
