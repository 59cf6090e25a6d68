import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Tile } from '../pages/pad/tile.js';

/** Surfaces that list what was painted on them. `used` has those that are not freed. */
function createTile() {
  const used = new Set();
  let paints = 0;
  const tile = new Tile(() => {
    const surface = {
      list: [],
      paint: ({ key }) => {
        ++paints;
        surface.list.push(key);
      },
      free: () => assert.ok(used.delete(surface), 'a surface is freed once'),
    };
    used.add(surface);
    return surface;
  });
  return { tile, used, paints: () => paints, shown: () => tile.surface.list.join('') };
}

const strokes = (keys) => Array.from(keys, (key) => ({ key }));

test('new strokes at the end are painted once', () => {
  const { tile, paints, shown } = createTile();
  for (const keys of ['', 'a', 'ab', 'abcd']) {
    tile.update(strokes(keys));
    tile.paint();
    assert.deepEqual([shown(), tile.done], [keys, true]);
  }
  assert.equal(paints(), 4);
});

test('a late stroke is visible at once, and in its place when the tile is painted again', () => {
  const { tile, shown } = createTile();
  tile.update(strokes('ac'));
  tile.paint();
  tile.update(strokes('abc'));
  let left = 1;
  tile.paint(() => --left === 0);
  assert.deepEqual([shown(), tile.done], ['acb', false]);
  left = 2;
  tile.paint(() => --left === 0);
  assert.deepEqual([shown(), tile.done], ['acb', false]);
  tile.paint();
  assert.deepEqual([shown(), tile.done], ['abc', true]);
});

test('random changes and interruptions: the result equals painting all strokes from the start', () => {
  let state = 3;
  const random = (n) => {
    state = (Math.imul(state, 1103515245) + 12345) & 0x7fffffff;
    return (state >> 8) % n;
  };
  const { tile, used, shown } = createTile();
  let list = [];
  let next = 0;
  for (let round = 0; round < 5_000; ++round) {
    if (random(200) === 0) list = [];
    const at = random(4) ? list.length : random(list.length + 1);
    const gone = random(5) === 0 ? random(4) : 0;
    const fresh = Array.from({ length: random(3) }, () => ({ key: `${next++} ` }));
    list = [...list.slice(0, at), ...fresh, ...list.slice(at + gone)];
    tile.update(list);
    let budget = random(3) ? Infinity : random(5);
    tile.paint(() => --budget < 0);
    assert.ok(used.size <= 2);
    if (random(3)) continue;
    tile.paint();
    assert.ok(tile.done);
    assert.equal(shown(), list.map(({ key }) => key).join(''));
    assert.equal(used.size, 1);
  }
  tile.free();
  assert.equal(used.size, 0);
});
