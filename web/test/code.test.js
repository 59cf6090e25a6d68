import assert from 'node:assert/strict';
import { webcrypto } from 'node:crypto';
import { test } from 'node:test';
import { LETTERS, checkedPath, envelopeOf, inGroups, newCode, readCode } from '../pages/common/code.js';
import { personalTokenOf } from './support/fake_page.mjs';

globalThis.crypto ??= webcrypto;

test('each letter of a code is equally likely', (t) => {
  let byte = 0;
  t.mock.method(crypto, 'getRandomValues', (bytes) => bytes.fill(byte++ % 256));
  const letters = [...Array.from({ length: 80 }, () => newCode(false)).join('')];
  assert.deepEqual([...new Set([...LETTERS].map((one) => letters.filter((letter) => letter === one).length))], [36]);
  assert.match(`${inGroups(newCode(false))} ${inGroups(newCode(true))}`, /^\w{3}-\w{3}-\w{3} \w{4}-\w{4}-\w{4}$/);
});

test('typing is forgiven, and mistakes are named', () => {
  for (const typed of ['BCD-FGH-JKL', ' bcd fgh\u00a0jkl.', 'ｂｃｄーｆｇｈ－ＪＫＬ', '\u200eBCD–FGH—JKL', 'bcdfghjkl'])
    assert.deepEqual(readCode(typed), { code: 'BCDFGHJKL' }, typed);
  assert.deepEqual(readCode('bcdf-ghjk-lmnp'), { code: 'BCDFGHJKLMNP' });
  assert.deepEqual(
    ['bcd-fgh-jk1', 'bad', 'ВСD', 'b😀'].map((typed) => readCode(typed).wrongLetter),
    ['1', 'A', 'В', '😀'],
  );
  assert.deepEqual(
    ['--', 'bcd-fgh-jk', 'bcd-fgh-jklm'].map((typed) => readCode(typed).wrongLength),
    [0, 8, 10],
  );
});

test('a code leads only to an editor, and never with a personal token', () => {
  for (const path of ['/?board=a#token=t', '/text?room=a+b&stay=1', '/encrypted?board=a#key=k&token=t'])
    assert.equal(checkedPath(path), path);
  assert.equal(checkedPath('/pad?board=a&whole=1#sign-in=x&new=copy'), '/pad?board=a');
  const elsewhere = [
    'https://other.test/?board=a',
    '//other.test/?board=a',
    '/../?board=a',
    '/sign-out?board=a',
    '/boards?board=a',
  ];
  for (const path of [...elsewhere, '/?room=a', `/?board=a#token=t&token=${personalTokenOf('ann')}`, undefined, {}])
    assert.equal(checkedPath(path), undefined, `${path}`);
});

test('nodes learn neither a long code nor its link', async () => {
  const path = '/encrypted?board=a#key=SECRET';
  const [shown, typed, other] = await Promise.all(['BCDFGHJKLMNP', 'BCDFGHJKLMNP', 'BCDFGHJKLMNQ'].map(envelopeOf));
  const link = await shown.seal(path);
  assert.match(shown.code, /^[\w-]{32}$/);
  assert.deepEqual([typed.code === shown.code, other.code === shown.code], [true, false]);
  assert.doesNotMatch(Buffer.from(link, 'base64').toString(), /SECRET/);
  assert.equal(await typed.open(link), path);
  await assert.rejects(other.open(link));
  await assert.rejects(typed.open(path));
});
