import assert from 'node:assert/strict';
import { test } from 'node:test';
import { channelOf } from '../pages/common/address.js';
import { repairLink } from '../pages/common/damaged_link.js';

const base64 = (value) => Buffer.from(JSON.stringify(value)).toString('base64url');
const tokenOf = (claims) => `${base64({ alg: 'HS256', typ: 'JWT' })}.${base64(claims)}.${'s'.repeat(43)}`;
const NAME = '0123456789abcdef-0123456789abcdef';
const KEY = 'k'.repeat(48);

/** @param {string} link From the page on. */
function repaired(link, isNameExact) {
  const { pathname, search, hash } = new URL(link, 'https://school.test/');
  const rest = repairLink(pathname.slice(1), search, hash, isNameExact);
  return rest === undefined ? undefined : pathname.slice(1) + rest;
}

const LINKS = [
  `?board=${NAME}#token=${tokenOf({ channels: { [`drawing_${NAME}`]: 'write' } })}`,
  `pad?board=%C3%9Cbung&stay=1#token=${tokenOf({ channels: { [channelOf('Übung', false)]: 'read' } })}`,
  `encrypted?board=${NAME}&stay=1#key=${KEY}&token=${tokenOf({ channels: { [channelOf(NAME, true)]: 'write' } })}`,
  `encrypted?board=${NAME}#key=${KEY}`,
  `text?room=C%23#token=${tokenOf({ rooms: { 'C#': 'write' } })}`,
  `boards?stay=1#sign-in=${tokenOf({ sub: 'ann' })}`,
];
const fromQuery = (change) => (link) => link.replace(/\?(.*)/, (_, rest) => `?${change(rest)}`);
const DAMAGES = {
  'an encoded #': (link) => link.replace('#', '%23'),
  'a twice encoded #': (link) => link.replace('#', '%2523'),
  'an encoded fragment': (link) => link.replace(/#.*/, encodeURIComponent),
  'encoded signs in the fragment': (link) => link.replace(/#(.*)/, (_, rest) => `#${encodeURIComponent(rest)}`),
  'an encoded query': fromQuery(encodeURIComponent),
  'a twice encoded query': fromQuery((rest) => encodeURIComponent(encodeURIComponent(rest))),
  entities: (link) => link.replaceAll('&', '&amp;amp;'),
  'a full stop': (link) => `${link}.`,
  'a bracket and a quotation mark': (link) => `${link})”,`,
  'a space': (link) => `${link.slice(0, -20)} ${link.slice(-20)}`,
  'a quoted line break': (link) => `${link.slice(0, -20)}%0D%0A%3E%20${link.slice(-20)}`,
  'the next word': (link) => `${link} Thanks`,
  'a tracker': (link) => `${link}?utm_source=mail`,
  'two of them': (link) => `${link.replace('#', '%23')}).`,
};

test('a damaged link is repaired', () => {
  for (const link of LINKS) {
    assert.equal(repaired(link), link);
    for (const [what, damage] of Object.entries(DAMAGES))
      assert.equal(repaired(damage(link)), link, `${what}: ${link}`);
  }
  for (const damaged of [`${NAME}.`, `${NAME})"`, NAME.replace('5', '5%20')])
    assert.equal(repaired(`?board=${damaged}`), `?board=${NAME}`);
  assert.equal(repaired('?board=plan&stay=1.'), '?board=plan&stay=1');
});

test('a token or key that is cut off still leaves the query', () => {
  assert.equal(repaired('?board=a%23token=eyJhbGci'), '?board=a#token=eyJhbGci');
  assert.equal(repaired('encrypted?board=a%23key=kkk'), 'encrypted?board=a#key=kkk');
});

test('names keep such characters', () => {
  const names = ['C#', 'a#token=b', 'a#key=1', 'Notes (7b).', '100%25', 'R&amp;D', '3rd grade fraction', '"x"', '%'];
  const wide = `#token=${tokenOf({ channels: { '*': 'write' } })}`;
  for (const link of names.flatMap((name) => [
    `?${new URLSearchParams({ board: name })}`,
    `text?room=${encodeURIComponent(name)}`,
  ]))
    for (const hash of ['', wide, '#token=', '#new=empty']) assert.equal(repaired(link + hash), link + hash);
  const named = `?board=${NAME}.#token=${tokenOf({ channels: { [`drawing_${NAME}.`]: 'write' } })}`;
  assert.equal(repaired(named), named);
  assert.equal(repaired(`?board=${NAME}.`, true), `?board=${NAME}.`);
});

test('a name that is too long cannot be repaired', () => {
  for (const link of [`?board=${'x'.repeat(121)}`, `pad?board=${'ü'.repeat(50)}`, `text?room=${'x'.repeat(1_001)}`])
    assert.equal(repaired(link), undefined);
});

test('a name in the parameter of another page, or in a misspelled one, opens that drawing', () => {
  const parameters = [
    'board',
    'room',
    'bord',
    'baord',
    'voard',
    'boards',
    'Board',
    'boardId',
    'rom',
    'roon',
    'room_name',
  ];
  for (const start of ['?board', 'pad?board', 'encrypted?board', 'text?room']) {
    for (const parameter of parameters) assert.equal(repaired(start.replace(/\w+$/, `${parameter}=a`)), `${start}=a`);
  }
  assert.equal(repaired('?board=&utm_source=mail&room=a+b#x'), '?board=a+b&utm_source=mail#x');
  const others = ['utm_source', 'ref', 'from', 'brand', 'zoom', 'id', 'stay', 'door'].map((name) => `?${name}=1`);
  for (const link of [...others, '?room=a&board=b', 'text?board=a&room=b', '?room=', 'boards?room=a'])
    assert.equal(repaired(link), link);
});
