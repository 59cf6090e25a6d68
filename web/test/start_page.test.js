// The parts of the start page and of the header that need no browser.
import assert from 'node:assert/strict';
import { webcrypto } from 'node:crypto';
import { test } from 'node:test';
import { Search } from '../pages/start/search.js';
import { boardOf, channelOf, isGenerated, newName } from '../pages/common/address.js';
import { fileNameOf } from '../pages/common/files.js';
import { shortcutKey } from '../pages/common/keys.js';
import { isLocal } from '../pages/frame/link_words.js';
import { colorOf, initials } from '../pages/common/look.js';
import { cleanTitle } from '../pages/common/title.js';
import { isPersonal } from '../pages/common/token.js';
import { reveal } from '../pages/history/reveal.js';
import { onDarkPaper } from '../pages/common/dark_ink.js';

globalThis.crypto ??= webcrypto; // Node.js 18 has no such global

test('a search finds words in any order and case, titles before contents, and pinned and new ones first', () => {
  const entries = [
    { name: 'a', title: 'Garden plan', addedAt: 1 },
    { name: 'b', title: 'Café Straße', words: 'a garden behind it', addedAt: 9 },
    { name: 'garden2', addedAt: 2, changedAt: 5 },
    { name: '0abcdefghijklmno', title: '会议记录', addedAt: 0, isPinned: true },
  ];
  const find = (query) => new Search(entries).find(query).map((entry) => entries.indexOf(entry));
  assert.deepEqual(['', 'GARDEN', ' plan  gar', 'cafe strasse', '记录', 'cdefg', '.*'].map(find), [
    [3, 1, 2, 0],
    [2, 0, 1],
    [0],
    [1],
    [3],
    [],
    [],
  ]);
});

test('a title is one short line that cannot reorder its neighbours', () => {
  assert.equal(cleanTitle(' a\r\n\tb\u202e\u0000c\ud83d '), 'a bc');
  assert.equal(cleanTitle(`a${'😀'.repeat(5_000)}`), `a${'😀'.repeat(99)}`);
  assert.equal(cleanTitle('👩‍🎨 <b>'), '👩‍🎨 <b>');
  for (const other of [undefined, null, 7, ['a'], { length: 1 }]) assert.equal(cleanTitle(other), '');
});

test('a channel leads back to its board, unless no address leads to the channel', () => {
  for (const name of ['plan', '会议', 'a b+c&d', 'u:x', newName()]) {
    assert.deepEqual(boardOf(channelOf(name, false)), { kind: 'board', name });
    assert.deepEqual(boardOf(channelOf(name, true)), { kind: 'encrypted', name });
  }
  for (const channel of ['drawing_', 'drawing_u:.', 'drawing_u:YQ', 'drawing_u:_w', 'chat'])
    assert.equal(boardOf(channel), undefined, channel);
  assert.deepEqual([newName(), 'demo', 'sprint2026'].map(isGenerated), [true, false, false]);
});

test('shortcuts work on other keyboards, and Latin letters keep their meaning', () => {
  for (const [key, code, wanted, more] of [
    ['я', 'KeyZ', 'z'],
    ['Я', 'KeyZ', 'Z', { shiftKey: true }],
    ['π', 'KeyP', 'p'],
    ['х', 'BracketLeft', '['],
    ['Dead', 'BracketLeft', '['],
    ['z', 'KeyY', 'z'], // German
    [';', 'KeyZ', ';'], // Dvorak
    ['&', 'Digit1', '1'], // French
    ['-', 'Digit6', '-'],
    ['!', 'Digit1', '!', { shiftKey: true }],
    ['[', 'Digit8', '[', { altKey: true }],
    ['Enter', 'Enter', 'Enter'],
  ]) {
    assert.equal(shortcutKey({ key, code, ...more }), wanted, key);
  }
});

test("a person's colour is that of the token, or follows from the name", () => {
  assert.equal(colorOf({ name: 'Ann', color: '#00aa55' }), '#00aa55');
  for (const color of ['red; x: y', 7, undefined])
    assert.equal(colorOf({ name: 'Ann', color }), colorOf({ name: 'Ann' }));
  assert.ok(new Set(['Ann', 'Bob', 'Cem', 'Dora', 'Eve', 'Finn'].map((name) => colorOf({ name }))).size > 3);
});

test("a shared link has neither a user's nor an administrator's token", () => {
  const claims = [{ sub: 'ann' }, { channels: { 'a*': 'admin' } }, { channels: { '*': 'write' } }, {}];
  assert.deepEqual(claims.map(isPersonal), [true, true, false, false]);
});

test('the history moves the view only for a change that is covered, and then shows all of it', () => {
  const free = { left: 0, top: 50, right: 400, bottom: 550 };
  const view = { x: 0, y: 0, scale: 1 };
  assert.equal(reveal({ left: 10, top: 60, right: 100, bottom: 500 }, view, free, 0.1), undefined);
  for (const box of [
    { left: 10, top: 500, right: 100, bottom: 600 },
    { left: -2_000, top: 0, right: 100, bottom: 60 },
    { left: 900, top: 900, right: 900, bottom: 900 },
  ]) {
    const next = reveal(box, view, free, 0.1);
    assert.ok(next.scale <= 1);
    assert.equal(reveal(box, next, free, 0.1), undefined);
  }
});

test('what was tried and left comes after all work, unless it is pinned', () => {
  const facts = [{ changedAt: 1 }, { title: 'a' }, { words: 'b' }, { name: 'maths' }, { isPinned: true }, {}];
  const entries = facts.map((more, addedAt) => ({ name: newName(), addedAt: addedAt + 1, ...more }));
  assert.deepEqual(
    new Search(entries).find('').map((entry) => entries.indexOf(entry)),
    [4, 3, 2, 1, 0, 5],
  );
});

test('every title gives a file name that all systems accept', () => {
  for (const [title, name] of [
    ['Beds', 'Beds'],
    ['7b: 1/2 or 3\\4?', '7b 1 2 or 3 4'],
    ['../.plan v1.2.', 'plan v1.2'],
    ['Con', 'Con_'],
    ['nul.txt', 'nul_.txt'],
    ['Contract', 'Contract'],
    ['???', 'inkmesh'],
    [`a${'😀'.repeat(99)}`, `a${'😀'.repeat(49)}`],
  ])
    assert.equal(fileNameOf(title), name);
});

test('Share knows whether other devices can use a link', () => {
  for (const host of ['localhost:80', 'a.localhost', '127.0.1.1', '[::1]', '0.0.0.0'])
    assert.ok(isLocal(`http://${host}/`), host);
  for (const host of ['192.168.1.127', 'localhost.example', '[fd00::1]']) assert.ok(!isLocal(`http://${host}/`), host);
});

test('initials are the same without Intl.Segmenter', (t) => {
  const names = ['ann lee', 'e\u0301va', '👩🏽‍🎨x', '🇩🇪🇫🇷', '王小明', 'किरण'];
  const [{ Segmenter }, wanted] = [Intl, names.map(initials)];
  t.after(() => (Intl.Segmenter = Segmenter));
  Intl.Segmenter = undefined;
  assert.deepEqual(names.map(initials), wanted);
});

test('on dark paper, dark ink is light and light ink stays', () => {
  assert.ok(
    onDarkPaper('#1c1e26')
      .match(/\d+/g)
      .every((part) => part > 200),
  );
  assert.equal(onDarkPaper('#f9c80e'), '#f9c80e');
});
