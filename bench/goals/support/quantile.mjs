import assert from 'node:assert/strict';

/**
 * The value that this share of all values is below. Throws if there are none.
 * @param {number[]} values
 * @param {number} share 0.5 for the median, 1 for the highest value
 */
export function quantile(values, share) {
  assert.ok(values.length > 0, 'nothing was measured');
  return [...values].sort((a, b) => a - b)[Math.min(Math.floor(values.length * share), values.length - 1)];
}
