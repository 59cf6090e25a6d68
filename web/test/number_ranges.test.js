import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NumberRanges, REMOVES_BYTES_MAX, splitRemoves } from '../packages/client/number_ranges.js';

test('random ranges: the set has the same numbers as a simple one', () => {
  let state = 5;
  const random = (n) => {
    state = (Math.imul(state, 1103515245) + 12345) & 0x7fffffff;
    return (state >> 8) % n;
  };
  for (let round = 0; round < 200; ++round) {
    const ranges = new NumberRanges();
    const model = new Set();
    for (let i = 0; i < 12; ++i) {
      const added = Array.from({ length: random(5) }, () => {
        const first = 1 + random(80);
        return [first, first + random(6)];
      });
      ranges.add({ a: added });
      for (const [first, last] of added) for (let n = first; n <= last; ++n) model.add(n);
      for (let n = 0; n < 90; ++n)
        assert.equal(ranges.has({ origin: 'a', seq: n }), model.has(n), `${n} after ${JSON.stringify(added)}`);
    }
    assert.equal(ranges.has({ origin: 'b', seq: 1 }), false);
  }
});

test('a long list of removed strokes is split into parts that fit', () => {
  const numbers = (count, from) => Array.from({ length: count }, (_, i) => [from + i * 2, from + i * 2]);
  const removes = { 'ws1~5k2m9x1q': numbers(9_000, 1_000_000), 'ws2~h80c3jzt': [[3, 3], [1, 2], [4, 9]], ws3: [] }; // prettier-ignore
  const parts = splitRemoves(removes);
  assert.deepEqual(parts.flatMap((part) => part['ws1~5k2m9x1q'] ?? []), removes['ws1~5k2m9x1q']); // prettier-ignore
  assert.deepEqual(parts.at(-1), { 'ws2~h80c3jzt': [[1, 9]] }, 'adjacent ranges are joined');
  assert.deepEqual(splitRemoves({}), []);
  const longest = Array.from({ length: 2_000 }, (_, i) => [String(i).padStart(64, 'x'), numbers(1, 2 ** 53 - 1)]);
  for (const part of [...parts, ...splitRemoves(Object.fromEntries(longest))]) {
    assert.ok(JSON.stringify(part).length <= REMOVES_BYTES_MAX);
  }
});
