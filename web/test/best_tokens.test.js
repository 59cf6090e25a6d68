import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BestTokens } from '../pages/start/best_tokens.js';
import { tokenWith } from './support/fake_page.mjs';

const tokenOf = (pattern, right, more) => tokenWith({ channels: { [`drawing_${pattern}`]: right }, ...more });
const entryOf = (name, token, kind = 'board') => ({ kind, name, token, mayWrite: true, addedAt: 1 });

async function settle(entries, pageToken, refused = []) {
  const asked = [];
  const best = new BestTokens(pageToken, async (_, token) => asked.push(token) && refused.includes(token));
  do best.apply(entries, '');
  while (await best.check());
  return { tokens: best.apply(entries, '').map(({ token }) => token), asked };
}

test('a card uses the best token that the browser has for it', async () => {
  const [old, fresh, bobs] = [{ sub: 'ann', iat: 1 }, { sub: 'ann', iat: 2 }, { sub: 'bob' }].map((more) =>
    tokenOf('*', 'write', more),
  );
  const [view, edit, expired] = [tokenOf('a', 'read'), tokenOf('a', 'write'), tokenOf('a', 'write', { exp: 1 })];
  for (const [what, own, pageToken, other, refused, wanted] of [
    ['revoked', old, fresh, undefined, [old], fresh],
    ['revoked, and another card has the new token', old, undefined, entryOf('b', fresh), [old], fresh],
    ['revoked, and the page has that of another user', old, bobs, undefined, [old], bobs],
    ["another user's card does not help", old, undefined, entryOf('b', bobs), [old], old],
    ['it still works', old, fresh, undefined, [], old],
    ['the new one is revoked too', old, fresh, undefined, [old, fresh], old],
    ['expired', expired, view, undefined, [], view],
    ['the pad of that name has an edit link', view, undefined, entryOf('a', edit, 'pad'), [], edit],
    ['that link was reset', view, undefined, entryOf('a', edit, 'pad'), [edit], view],
    ["a link that works is not replaced by a user's token", view, bobs, undefined, [], view],
    ['the new one is for another board', old, tokenOf('b', 'write'), undefined, [old], old],
  ]) {
    const { tokens } = await settle([entryOf('a', own), ...(other ? [other] : [])], pageToken, refused);
    assert.equal(tokens[0], wanted, what);
  }
});

test('nodes are asked only where there is a choice, and a bounded number of times', async () => {
  const entries = Array.from({ length: 300 }, (_, i) => entryOf(`b${i}`, tokenOf(`b${i}`, 'write')));
  assert.deepEqual((await settle(entries)).asked, []);
  assert.equal((await settle(entries, tokenOf('*', 'write'))).asked.length, 50);
});
