import assert from 'node:assert/strict';
import { readFile, readdir } from 'node:fs/promises';
import { test } from 'node:test';
import { describe } from '../pages/common/mark.js';

const LANGUAGES = new URL('../pages/common/languages/', import.meta.url);
const LOCALES = new URL('../node_modules/@excalidraw/excalidraw/dist/dev/locales/', import.meta.url);
const COMPLETE_MIN = 85; // percent. Excalidraw offers no other languages

const read = async (name) => JSON.parse(await readFile(new URL(name, LANGUAGES), 'utf8'));

test('the board has all texts in each language that Excalidraw offers', async () => {
  const percentages = (await readdir(LOCALES)).find((name) => /^percentages.*\.js$/.test(name));
  const { default: complete } = await import(new URL(percentages, LOCALES));
  const offered = Object.keys(complete).filter((code) => complete[code] >= COMPLETE_MIN);
  assert.ok(offered.length > 20);
  const english = await read('en.json');
  const source = await readFile(new URL('../texts.js', LANGUAGES), 'utf8');
  const listed = ['en', ...[...source.matchAll(/'(.+)': .*languages\/\1\.json/g)].map(([, code]) => code)];
  assert.deepEqual(listed.sort(), [...offered].sort());
  for (const code of offered) {
    const texts = await read(`${code}.json`);
    assert.deepEqual(Object.keys(texts), Object.keys(english), code);
    for (const [name, text] of Object.entries(texts)) {
      assert.ok(text.length > 0, `${code} ${name}`);
      assert.equal(String(text).includes('{n}'), String(english[name]).includes('{n}'), `${code} ${name}`);
    }
  }
});

test('the mark tells whether changes are safe', async () => {
  const texts = await read('en.json');
  const live = { connection: 'live', waiting: 0, copies: 2, readOnly: false };
  const mark = (more, isSlow) => {
    const { tone, text } = describe({ ...live, ...more }, texts, undefined, isSlow);
    return `${tone}: ${text}`;
  };
  assert.equal(mark({}), 'good: saved');
  assert.equal(describe(live, texts).detail, 'saved on 2 nodes');
  assert.equal(describe({ ...live, copies: 1 }, texts).detail, 'saved on 1 node');
  assert.equal(mark({ copies: undefined }), 'good: saved');
  assert.equal(mark({ isIncomplete: true }), 'busy: saved · parts may be missing');
  assert.equal(mark({ isIncomplete: true, readOnly: true }), `busy: ${texts.viewOnly} · parts may be missing`);
  assert.equal(mark({ isIncomplete: true, waiting: 1 }), 'busy: saving');
  assert.equal(mark({ isIncomplete: true, error: 'too large' }), 'bad: not saved');
  assert.equal(mark({ waiting: 1 }), 'busy: saving');
  assert.equal(mark({ waiting: 1 }, true), 'busy: 1 change waiting');
  assert.equal(mark({ connection: 'offline', waiting: 12 }), 'bad: offline: 12 changes waiting');
  assert.equal(mark({ connection: 'offline' }), 'bad: offline');
  assert.equal(mark({ error: 'too large' }), 'bad: not saved');
  for (const connection of ['live', 'offline', 'opening']) {
    assert.equal(mark({ connection, waiting: 1, overdue: 1 }), 'bad: not saved');
  }
});

test('the mark says why there is no connection', async () => {
  const texts = await read('en.json');
  const detail = (more) => describe({ waiting: 0, ...more }, texts).detail;
  assert.equal(detail({ connection: 'offline', reason: 'no answer' }), 'You can go on drawing. (no answer)');
  assert.equal(detail({ connection: 'offline' }), 'You can go on drawing.');
  assert.equal(detail({ connection: 'refused', reason: 'the token has expired' }), 'Ask for a new link to this board. (the token has expired)'); // prettier-ignore
});
