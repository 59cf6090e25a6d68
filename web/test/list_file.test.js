// The start page's list as a file, which is outside input.
import assert from 'node:assert/strict';
import { webcrypto } from 'node:crypto';
import { test } from 'node:test';
import { linkTo, linkToNamed, renewedToken } from '../pages/list/links.js';
import { ENTRIES_MAX, FILE_BYTES_MAX, merged, readList, writeList } from '../pages/start/list_file.js';
import { Search } from '../pages/start/search.js';
import { newKey } from '../packages/encrypted/key.js';

globalThis.location = { href: 'https://school.example/draw/boards' };
const [key, otherKey] = [await newKey({ crypto: webcrypto }), await newKey({ crypto: webcrypto })];
const tokenOf = (claims) => `e30.${Buffer.from(JSON.stringify(claims)).toString('base64url')}.c2ln`;
const SECRET = { kind: 'encrypted', name: 'secret', key, addedAt: 1 };
const ENTRIES = [
  SECRET,
  {
    kind: 'board',
    name: 'Café 会议',
    title: 'Beds 😀',
    token: tokenOf({}),
    mayWrite: true,
    isPinned: true,
    addedAt: 2,
  },
  { kind: 'text', name: '//other.example/?a#b', words: 'apples', stay: true, addedAt: 3, changedAt: 4.5 },
];
const TEXT = await writeList(ENTRIES).text();
const read = (content) => readList(new Blob([content]), webcrypto);
const listOf = (entries) => JSON.stringify({ ...JSON.parse(TEXT), entries });

test('a list survives what editors do to files', async () => {
  const wide = [TEXT, `\ufeff${TEXT}`].flatMap((text) => [
    Buffer.from(text, 'utf16le'),
    Buffer.from(text, 'utf16le').swap16(),
  ]);
  const narrow = [TEXT, `\ufeff${TEXT}`, TEXT.replaceAll('\n', ' \r\n'), `\n\t${TEXT}\n\n`, TEXT.normalize('NFD')];
  for (const content of [...narrow, ...wide]) assert.deepEqual(await read(content), ENTRIES);
});

test('a personal token is neither saved nor loaded', async () => {
  const token = tokenOf({ sub: 'ann', inkmesh_sign_in: 'invitation', rooms: { 'a-*': 'admin' } });
  assert.ok(!(await writeList([{ ...SECRET, token }]).text()).includes(token));
  assert.deepEqual(await read(listOf([{ ...SECRET, token }])), [SECRET]);
});

test('a damaged or foreign file is refused with its reason', async () => {
  for (const [content, reason] of [
    ['', /JSON/],
    [TEXT.slice(0, -9), /JSON/],
    ['null', /not made by/],
    ['{"type":"excalidraw","elements":[]}', /not made by/],
    [Buffer.from(listOf([{ kind: 'pad', name: 'Café' }]), 'latin1'), /UTF-8/],
    [TEXT.replace('"version": 1', '"version": 2'), /only version 1/],
    [TEXT.replace(key, otherKey.slice(0, 20) + key.slice(20)), /entry 1: the key/],
    [listOf([SECRET, { ...SECRET, key: otherKey }]), /entry 2: .*another key/],
    [listOf([{ kind: 'constructor', name: 'a' }]), /"kind"/],
    [listOf([{ kind: 'pad', name: 'a'.repeat(121) }]), /"name"/],
    [listOf([{ ...SECRET, token: tokenOf({ exp: {} }) }]), /"token"/],
    [listOf(Array(ENTRIES_MAX + 1).fill(0)), /more than \d+ entries/],
  ])
    await assert.rejects(read(content), reason);
  await assert.rejects(readList({ size: FILE_BYTES_MAX + 1 }, webcrypto), /32 MiB/);
});

test('a file with a huge string, or with millions of values, is refused before it is parsed', async (t) => {
  const long = 'a \u0301'.repeat(20_000);
  const files = [
    ...['title', 'name', 'words', 'unknown'].map((field) => [listOf([{ ...SECRET, [field]: long }]), /a text of more/]),
    [listOf([{ ...SECRET, [long]: 1 }]), /a text of more/],
    [listOf([{ ...SECRET, title: '"\\'.repeat(20_000) }]), /a text of more/],
    ['['.repeat(1e6), /more than \d+ values/],
    [`[${'0,'.repeat(1e6)}0]`, /more than \d+ values/],
  ];
  const parse = t.mock.method(JSON, 'parse');
  for (const [content, reason] of files) await assert.rejects(read(content), reason);
  assert.equal(parse.mock.callCount(), 0);
  const [{ title }] = await read(listOf([{ ...SECRET, title: '\\",[{'.repeat(1_000) }]));
  assert.equal(title.length, 200);
});

test('an expired token is replaced only by one of the same user that opens the board', () => {
  const of = (sub, right, exp) => tokenOf({ sub, exp, channels: { drawing_a: right } });
  const [old, reads, writes] = [of('ann', 'write', 1), of('ann', 'read'), of('ann', 'write')];
  for (const [token, known, wanted] of [
    [old, [of('bob', 'write'), reads, writes], writes],
    [old, [reads], reads],
    [
      old,
      [of('bob', 'write'), of('ann', 'write', 2), tokenOf({ sub: 'ann', channels: { other: 'write' } })],
      undefined,
    ],
    [reads, [writes], undefined],
    [of(undefined, 'write', 1), [of(undefined, 'write')], undefined],
  ])
    assert.equal(renewedToken({ kind: 'board', name: 'a', token }, known), wanted);
});

test('a mistyped link in the list does not spoil the file', async () => {
  const entries = [
    { ...SECRET, token: 'cut off', unsaved: { a: true } },
    { kind: 'text', name: 'a'.repeat(2_000) },
  ];
  assert.deepEqual(await read(writeList(entries)), [SECRET]);
});

test('a loaded entry replaces neither a key nor a token that still works', () => {
  const [good, other, expired] = [{}, { sub: 'eve' }, { exp: 1 }].map(tokenOf);
  for (const [field, kept, loaded, wanted] of [
    ['key', key, otherKey, key],
    ['key', key, undefined, key],
    ['key', undefined, key, key],
    ['token', good, other, good],
    ['token', expired, other, other],
    ['token', undefined, other, other],
    ['token', undefined, expired, undefined],
  ])
    assert.equal(merged({ ...SECRET, [field]: kept }, { ...SECRET, [field]: loaded })[field], wanted);
});

test('a loaded token replaces one that was refused or allows less', () => {
  const [refused, reads, writes] = [undefined, false, true].map((mayWrite) => ({
    ...SECRET,
    token: tokenOf({ jti: `${mayWrite}` }),
    mayWrite,
  }));
  for (const [worse, better] of [
    [refused, reads],
    [reads, writes],
  ])
    assert.deepEqual([merged(worse, better), merged(better, worse)], [better, better]);
});

test('a typed title opens its entry, unless another entry has that name', () => {
  const [typed, titled] = [
    { kind: 'board', name: 'Marks' },
    { ...SECRET, title: 'Marks' },
  ];
  assert.equal(new URL(linkToNamed(typed, [titled], [])).hash, `#key=${key}`);
  assert.equal(new URL(linkToNamed(typed, [titled, typed], [])).search, '?board=Marks');
});

test('a typed name gets the key and the best token of the list', () => {
  const tokens = [{ 'drawing_m*': 'read' }, { drawing_maths: 'write' }].map((channels) => tokenOf({ channels }));
  const hashes = ['maths', 'music', 'art', 'secret'].map(
    (name) => new URL(linkToNamed({ kind: 'board', name }, ENTRIES, tokens)).hash,
  );
  assert.deepEqual(hashes, [`#token=${tokens[1]}`, `#token=${tokens[0]}`, '', `#key=${key}`]);
});

test('a randomly changed file is refused, or has only entries that can be shown and lead to this node', async () => {
  let state = 1;
  const below = (bound) => (state = (state * 48_271) % 2_147_483_647) % bound;
  const oneOf = (list) => list[below(list.length)];
  const fields = [...new Set(ENTRIES.flatMap(Object.keys)), 'href', 'unsaved', '__proto__'];
  const values = [
    null,
    undefined,
    true,
    -1,
    1e300,
    [],
    ['pad'],
    { toString: 1 },
    otherKey,
    'x'.repeat(20_000),
    ...'|pad|__proto__|../..|javascript:1|https://other.example/|\ud800|\u202ea'.split('|'),
  ];
  let accepted = 0;
  for (let round = 0; round < 1_000; ++round) {
    const bytes = Buffer.from(
      listOf(ENTRIES.map((entry) => (below(2) ? entry : { ...entry, [oneOf(fields)]: oneOf(values) }))),
    );
    if (below(3) === 0) bytes[below(bytes.length)] = below(256);
    const entries = await read(bytes).catch((error) => assert.ok(!(error instanceof TypeError), error));
    if (!entries) continue;
    accepted += 1;
    assert.equal((await read(writeList(entries))).length, entries.length);
    for (const entry of new Search(entries).find('')) {
      assert.match(linkTo(entry), /^https:\/\/school\.example\/draw\/(|pad|text|encrypted)\?(board|room)=/);
      assert.ok(new Date(entry.changedAt ?? entry.addedAt).toISOString());
      assert.ok([undefined, key, otherKey].includes(entry.key));
      assert.ok(!entry.href && !entry.unsaved && JSON.stringify(entry).length < 2_000);
      assert.equal(merged(SECRET, entry).key, key);
    }
  }
  assert.ok(accepted > 100 && accepted < 900, `${accepted} accepted`);
});
