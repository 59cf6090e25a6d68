import assert from 'node:assert/strict';
import { test } from 'node:test';
import { showsAny } from '../pages/history/reveal.js';

test('a view is kept if it shows some of the restored drawing', () => {
  /** It shows 100 to 900 across, and 100 to 700 down. @param {number[][]} boxes */
  const shows = (...boxes) =>
    showsAny(
      boxes.map(([left, top, right, bottom]) => ({ left, top, right, bottom })),
      { x: 100, y: 100, scale: 0.5 },
      { width: 400, height: 300 },
    );
  assert.equal(shows([0, 0, 5_000, 5_000]), true, 'a page that is larger than the window');
  assert.equal(shows([0, 0, 10, 10], [890, 690, 950, 750]), true, 'a corner of one shape');
  assert.equal(shows([0, 200, 90, 300], [910, 200, 990, 300]), false, 'shapes at both sides');
  assert.equal(shows([200, 0, 300, 90], [200, 710, 300, 790]), false, 'shapes above and below');
  assert.equal(shows(), false, 'an empty drawing');
});
