import assert from 'node:assert/strict';
import { webcrypto } from 'node:crypto';
import { test } from 'node:test';
import { addressOf, atNode, isGenerated, newName, readAddress } from '../pages/common/address.js';
import { cleanName, initials } from '../pages/common/look.js';
import { mayDelete, mayWrite, readClaims, readToken } from '../pages/common/token.js';

globalThis.crypto ??= webcrypto; // Node.js 18 has no such global

test('the page address selects the board and the option stay', () => {
  assert.deepEqual(readAddress('?board=abc123'), { board: 'abc123', channel: 'drawing_abc123', stay: false });
  assert.equal(readAddress('').channel, 'drawing_demo');
  assert.equal(readAddress('?board=').board, 'demo');
  assert.equal(readAddress('?stay=1').stay, true);
  assert.equal(readAddress('?stay').stay, true);
  assert.equal(readAddress('?stay=0').stay, false);
});

test('two names never lead to the same channel', () => {
  const names = [
    '会议',
    'Черновик',
    'our böard/1',
    'our-b-ard-1',
    '"><script>',
    'a b',
    'a-b',
    '..',
    'u:5Lya6K6u',
    '🦊',
  ];
  const channels = names.map((name) => {
    const { board, channel } = readAddress(`?board=${encodeURIComponent(name)}`);
    assert.equal(board, name);
    assert.match(channel, /^drawing_[A-Za-z0-9_.:-]{1,120}$/);
    return channel;
  });
  assert.equal(new Set(channels).size, names.length);
  const composed = readAddress(`?board=${encodeURIComponent('\u00e9')}`);
  assert.deepEqual(readAddress(`?board=${encodeURIComponent('e\u0301')}`), composed, 'keyboards write é in two ways');
  assert.equal(readAddress(`?board=${'x'.repeat(120)}`).channel.length, 128);
  assert.throws(() => readAddress(`?board=${'x'.repeat(121)}`), /too long/);
});

test('no name of another board leads to an encrypted one', () => {
  const encrypted = readAddress('?board=plan', true);
  assert.deepEqual(encrypted, { board: 'plan', channel: 'drawing_u::plan', stay: false });
  assert.equal(readAddress('?board=class+7b', true).channel, 'drawing_u::u:Y2xhc3MgN2I');
  for (const name of ['u::plan', ':plan', 'u:', 'u::', 'U::plan', '::plan', 'u%3A%3Aplan', 'u:\n:plan']) {
    const { channel } = readAddress(`?board=${encodeURIComponent(name)}`);
    assert.ok(!channel.startsWith('drawing_u::'), `${name} leads to ${channel}`);
  }
});

test("a new name counts as generated, also after a person's prefix", () => {
  const prefix = 'v0123456789abcde-';
  const names = [newName(), prefix + newName(), `${prefix}maths`, prefix, `x-${newName()}`, 'demo'];
  assert.deepEqual(names.map(isGenerated), [true, true, false, false, false, false]);
});

test('the shared address opens the same board', () => {
  assert.equal(addressOf('http://h:1/?stay=1#x', 'b'), 'http://h:1/?stay=1&board=b');
  assert.equal(addressOf('http://h:1/#x', 'b', 'e.y-_.z'), 'http://h:1/?board=b#token=e.y-_.z');
  const encrypted = 'http://h:1/encrypted?board=b#key=A-_z&token=old';
  assert.equal(addressOf(encrypted, 'b', 'new'), 'http://h:1/encrypted?board=b#key=A-_z&token=new');
});

test('a page has the same address at another node, also below a path', () => {
  const href = 'https://ws1.example.org/encrypted?board=b#key=A-_z';
  const at = (node) => atNode(href, 'https://ws1.example.org/', node);
  assert.equal(at('wss://ws2.example.org/ws'), 'https://ws2.example.org/encrypted?board=b#key=A-_z');
  assert.equal(at('wss://example.org/draw/ws'), 'https://example.org/draw/encrypted?board=b#key=A-_z');
  assert.equal(at(undefined), href);
});

test('the page reads the rights from the token in its address', () => {
  const channels = { drawing_a: 'write', drawing_b: 'read', 'team7:*': 'admin', 'x*': 'read' };
  const payload = Buffer.from(JSON.stringify({ name: 'Zoë 😀', channels })).toString('base64url');
  const claims = readClaims(readToken(`#token=head.${payload}.signature`));
  assert.equal(claims.name, 'Zoë 😀');
  const writable = ['drawing_a', 'drawing_b', 'drawing_ab', 'team7:', 'team7:x', 'team77', 'x1'];
  assert.deepEqual(
    writable.filter((channel) => mayWrite(claims, channel)),
    ['drawing_a', 'team7:', 'team7:x'],
  );
  assert.deepEqual(
    writable.filter((channel) => mayDelete(claims, channel)),
    ['team7:', 'team7:x'],
  );
  for (const hash of ['', '#', '#token=', '#other=1']) assert.equal(readToken(hash), undefined);
  for (const token of [undefined, 'x', 'a.b.c', 'a.bnVsbA.c'])
    assert.equal(mayWrite(readClaims(token), 'drawing_a'), false);
});

test('names of people have no halves of characters and no control characters, and up to 100 bytes', () => {
  assert.equal(cleanName('  a\u0000\nb \ud83d '), 'ab');
  assert.equal(cleanName('👩‍🎨 علی‌رضا'), '👩‍🎨 علی‌رضا', 'characters that join others stay');
  for (const letter of ['a', 'é', '王', '😀']) {
    const name = cleanName(letter.repeat(100));
    assert.ok(Buffer.byteLength(name) <= 100 && name.length >= 32 && name.isWellFormed?.() !== false);
  }
});

test('avatars have the first letters of names in any script', () => {
  const names = ['Amber Otter', 'zoë', '  王 小明 ', 'क्षमा', '👩🏽‍🎨 x', 'ñandú de la Ñ'];
  assert.deepEqual(names.map(initials), ['AO', 'Z', '王小', 'क्ष', '👩🏽‍🎨X', 'ÑÑ']);
});
