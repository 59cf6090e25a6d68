// Whose waiting work a page sends, and whose it offers.
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { test } from 'node:test';
import { identityOf, isOtherLink } from '../pages/common/identity.js';

/** @param {object} claims */
function token(claims) {
  const body = Buffer.from(JSON.stringify(claims)).toString('base64url');
  return `e30.${body}.${createHash('sha256').update(body).digest('base64url')}`;
}
const [link, afterReset] = [1, 2].map((iat) => token({ jti: 'links', iat }));

test('a user is the same with any token, and the owner also with her own links', () => {
  const pages = [
    { owner: 'ann', person: 'ann' },
    { link, owner: 'ann', person: 'ann' },
    { link: afterReset, owner: 'ann', person: 'ann' },
    { link: token({ sub: 'ann', iat: 1 }) },
    { link: token({ sub: 'ann', iat: 2 }), owner: 'bob', person: 'bob' },
  ];
  assert.equal(new Set(pages.map(identityOf)).size, 1);
});

test("only the same person is offered another link's work", () => {
  const people = [undefined, 'bob', 'bob smith'];
  const pages = people.flatMap((person) => [link, afterReset].map((one) => ({ link: one, person })));
  for (const a of pages) {
    for (const b of pages) {
      assert.equal(identityOf(a) === identityOf(b), a === b);
      assert.equal(isOtherLink(identityOf(a), identityOf(b)), a !== b && a.person === b.person);
    }
    for (const other of [undefined, 'user bob', identityOf({ owner: 'ann' })])
      assert.ok(!isOtherLink(other, identityOf(a)));
  }
});
