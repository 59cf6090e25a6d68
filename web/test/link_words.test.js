import assert from 'node:assert/strict';
import { test } from 'node:test';
import { failureInWords, rightsInWords, whyRefused } from '../pages/frame/link_words.js';
import { wideRights } from '../pages/common/token.js';
import { tokenWith } from './support/fake_page.mjs';

/** Each text is its name. */
const texts = new Proxy({}, { get: (_, name) => name });

test('a link allows at least what strangers may do, and has an end only if it allows more', () => {
  for (const [right, anonymous, words] of [
    ['write', 'none', 'shareEdit shareUntil'],
    ['read', 'none', 'shareView shareUntil'],
    ['write', 'read', 'shareEdit shareUntil'],
    ['read', 'read', 'shareView'],
    ['read', 'write', 'shareEdit'],
    ['write', 'write', 'shareEdit'],
    ['read', 'admin', 'shareEdit shareDelete'],
    ['none', 'none', 'shareNothing'],
    ['none', 'read', 'shareView'],
    ['none', 'write', 'shareEdit'],
    [undefined, 'none', 'share shareUntil'],
  ]) {
    const claims = right === 'none' ? {} : { exp: 2e9, channels: { drawing_a: right } };
    assert.equal(rightsInWords({ claims, right, anonymous }, texts, 'en'), words, `${right}, ${anonymous}`);
  }
});

test('each failure of POST /links has its words', () => {
  for (const [error, words] of [
    [{ code: 'unavailable' }, 'linkOffline'],
    [{ status: 429 }, 'resetTooOften'],
    [{ status: 401, message: 'the token was revoked' }, 'linkFailed'],
    [{ status: 409, message: 'no sign_in' }, 'linkFailed'],
  ])
    assert.equal(failureInWords(error, texts), words);
});

test('each refusal has its reason', () => {
  const link = tokenWith({ exp: 1e11 });
  for (const [credential, problem, why] of [
    [{}, 'token_required', 'shutNoLink'],
    [{ link }, 'token_revoked', 'shutReset'],
    [{ link }, 'token_key_removed', 'shutReset'],
    [{ link }, 'token_expired', 'shutExpired'],
    [{ link }, 'right_missing', 'shutBadLink'],
    [{ owner: {} }, 'token_revoked', 'shutSignedOut'],
    [{ owner: {} }, 'right_missing', 'shutNoLink'],
  ])
    assert.equal(whyRefused(credential, problem), why);
});

test('a text and the channel with its history are one drawing', () => {
  const isWide = (room, channel) =>
    wideRights({ rooms: { [room]: 'write' }, channels: { [channel]: 'write' } }).length > 0;
  assert.deepEqual(
    [isWide('plan', 'yjs:plan'), isWide('ä b', 'yjs::c3:a4:20b'), isWide('x'.repeat(200), 'yjs:::0a1b')],
    [false, false, false],
  );
  assert.deepEqual(
    [isWide('plan', 'yjs:other'), isWide('plan', 'yjs:plan*'), isWide('plan', 'drawing_plan'), isWide('p*', 'yjs:p*')],
    [true, true, true, true],
  );
});
