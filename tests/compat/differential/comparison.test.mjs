// The differential tests are only as good as their comparison.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { Comparison, variations } from './comparison.mjs';

function compare(corrected, ...outcomes) {
  const comparison = new Comparison(corrected);
  for (const [released, today] of outcomes) comparison.add({ release: '0.3.0', seed: 7, call: 'f(1)', released, today });
  return comparison.finish();
}

it('tries each value alone, and repeats the combination of a seed', () => {
  const parts = { a: [1, 2, 3], b: ['x', 'y'] };
  const all = [...variations(parts)];
  assert.deepEqual(all.filter(({ seed }) => seed === 0).map(({ choice: { a, b } }) => a + b), ['1x', '2x', '3x', '1y']);
  assert.deepEqual([...variations(parts)], all);
});

it('reports a changed result with its seed and call, unless the release failed', () => {
  assert.equal(compare([], [{ value: 1 }, { value: 1 }], [{ error: 'no' }, { value: 2 }]), 1);
  assert.throws(() => compare([], [{ value: 1 }, { error: 'no' }]), /seed 7: f\(1\)\n.*0\.3\.0: \{ value: 1 \}\n.*today: \{ error: 'no' \}/);
  assert.throws(() => compare([], [{ error: 'no' }, { error: 'no' }]), /no call succeeded/);
});

it('accepts a corrected result, and reports one that no call has', () => {
  const corrected = [{ reason: 'one was wrong', matches: ({ released }) => released.value === 1 }];
  assert.equal(compare(corrected, [{ value: 1 }, { value: 2 }]), 1);
  assert.throws(() => compare(corrected, [{ value: 1 }, { value: 1 }]), /no call matches.*one was wrong/);
});
