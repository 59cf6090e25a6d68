import assert from 'node:assert/strict';
import { test } from 'node:test';
import { pensIn } from '../pages/common/pens.js';

const pens = (state, user) => ({ data: { pens: state, gone: [] }, user });

test('the last stroke with a user counts, whatever guests store', () => {
  for (const hasOwner of [true, false]) {
    assert.equal(pensIn([pens('down', 'ann'), pens('up')], hasOwner), 'down');
    assert.equal(pensIn([pens('down', 'ann'), pens('up', 'ann'), pens('down')], hasOwner), 'up');
    assert.equal(pensIn([pens('up', 'ann'), { data: { pens: 'down', gone: [], user: 'ann' } }], hasOwner), 'up');
  }
});

test('strokes without a user count only where nobody is the owner', () => {
  assert.equal(pensIn([pens('up'), pens('down')], false), 'down');
  assert.equal(pensIn([pens('up'), pens('down')], true), undefined);
});

test('other data says nothing about the pens', () => {
  const others = [
    undefined,
    null,
    7,
    'down',
    [],
    { pens: 'down' },
    { pens: true, gone: [] },
    { title: 'down', gone: [] },
  ];
  assert.equal(
    pensIn(
      others.map((data) => ({ data, user: 'ann' })),
      true,
    ),
    undefined,
  );
});
