import assert from 'node:assert/strict';
import { createHash, randomBytes } from 'node:crypto';
import { test } from 'node:test';
import { deflateSync } from 'node:zlib';
import { getSchema } from '@tiptap/core';
import StarterKit from '@tiptap/starter-kit';
import * as Y from 'yjs';
import { applyDelta, deltaOf } from '../pages/text/versions/text_delta.js';
import { encodeVersion } from '../pages/text/versions/text_versions.js';
import { channelOfRoom } from '../pages/text/channel.js';
import { editBetween, readContent, writeContent } from '../pages/text/versions/content.js';
import { peopleIn } from '../pages/text/people.js';
import { TextRoom, seeded } from './support/text_room.js';

const SEEDS = Number(process.env.INKMESH_TEXT_SEEDS ?? 12);
const ESSAY = 'The fox jumps over the dog, and the dog does not mind at all. '.repeat(3);
const HOUR_MS = 3_600_000;

/** @param {TextRoom} room */
const contents = (room, strokes = room.strokes) => room.steps(strokes).map(({ content }) => content);

/** A text that a back end has written, so nothing has recorded it. */
function oldText() {
  const room = new TextRoom();
  room.doc.getText().insert(0, ESSAY);
  return room;
}

test('a delta rebuilds its string, and is small for edits in distant places', () => {
  const random = seeded(1);
  const upTo = (/** @type {number} */ n) => Math.floor(random() * n);
  const base = Array.from({ length: 3_000 }, () => ['ab', '😀', 'של', `${upTo(999)}`][upTo(4)]).join('');
  for (let round = 0; round < 200; ++round) {
    let next = base;
    for (let edits = 0; edits < 5; ++edits) {
      const at = upTo(next.length);
      next = next.slice(0, at) + 'new'.repeat(upTo(3)) + next.slice(at + upTo(50));
    }
    const json = JSON.stringify(deltaOf(base, next));
    assert.equal(applyDelta(base, JSON.parse(json), next.length), next);
    assert.ok(json.length < 350, json);
  }
});

test('at random, every step shows what its page showed, nothing is deleted unrecorded, and the last step is today', () => {
  for (let seed = 1; seed <= SEEDS; ++seed) {
    const room = new TextRoom(seed, [50, 400, 3_000][seed % 3]);
    const upTo = (/** @type {number} */ n) => Math.floor(room.random() * n);
    const destroyed = [];
    for (let turn = 0; turn < 300; ++turn) {
      const page = [...room.pages][upTo(room.pages.size)];
      const [choice, length] = [upTo(100), page?.text.length];
      const at = upTo(length + 1);
      if (!page || (choice < 8 && room.pages.size < 6)) room.open(`writer ${turn}`);
      else if (choice < 11) page.crash();
      else if (choice < 14) page.close();
      else if (choice < 17) room.doc.getText().insert(upTo(room.text.length), `back end ${turn}`);
      else if (choice < 22 && length >= 20) {
        destroyed.push(page.text);
        page.edit(0, length, 'x');
        if (upTo(2)) page.crash();
      } else page.edit(at, Math.min(upTo(3), length - at), `w${turn} `);
      room.pass(upTo(4) === 0 ? upTo(9_000) : upTo(300));
    }
    room.open('late');
    room.pass(120_000);

    const steps = room.steps();
    for (const { version, repeats, content } of steps)
      for (const { stroke } of [version, ...repeats]) assert.equal(content, room.truth.get(stroke), `seed ${seed}`);
    const shown = new Set(steps.map(({ content }) => content));
    for (const text of [...destroyed, ...room.truth.values()]) assert.ok(shown.has(text), `seed ${seed}: ${text}`);
    assert.equal(steps.at(-1).content, room.text, `seed ${seed}`);
    assert.equal(contents(room, room.live).at(-1), room.text, `seed ${seed}: after the history has expired`);
    const count = room.strokes.length;
    room.pass(300_000);
    assert.equal(room.strokes.length, count, `seed ${seed}: the pages have come to rest`);
  }
});

test('at random, all that people write is in a version, also offline and while others delete its block', () => {
  for (let seed = 1; seed <= SEEDS; ++seed) {
    const room = new TextRoom(seed, [50, 400, 3_000][seed % 3]);
    const upTo = (/** @type {number} */ n) => Math.floor(room.random() * n);
    const pages = ['Ann', 'Bob', 'Tom'].map((name) => room.open(name));
    const blocks = room.doc.getArray('blocks');
    const written = [];
    room.pass(4_000);
    for (let turn = 0; turn < 200; ++turn) {
      if (blocks.length < 3) blocks.push([new Y.Text('A block that is a large deletion. ')]);
      const [page, choice] = [pages[upTo(3)], upTo(100)];
      const block = page.blocks.get(upTo(page.blocks.length));
      if (choice < 10) page[page.isOffline ? 'reconnect' : 'disconnect']();
      else if (choice < 15) blocks.delete(upTo(blocks.length));
      else if (block && choice < 25) page.editBlock(block);
      else if (block) {
        written.push(`(${turn})`);
        page.editBlock(block, written.at(-1));
      }
      room.pass(upTo(8) === 0 ? upTo(9_000) : upTo(300));
    }
    for (const page of pages) if (page.isOffline) page.reconnect();
    room.pass(120_000);
    const history = contents(room);
    assert.deepEqual(
      written.filter((word) => !history.some((content) => content.includes(word))),
      [],
      `seed ${seed}`,
    );
    assert.equal(history.at(-1), room.text, `seed ${seed}`);
  }
});

test('a pupil alone with a text that has no history replaces it and is gone', () => {
  for (const deleted of [1, ESSAY.length]) {
    const room = oldText();
    const pupil = room.open('Tom');
    while (!pupil.text) room.pass(50);
    pupil.edit(0, deleted, 'x');
    pupil.crash();
    room.pass(1_000);
    assert.equal(contents(room)[0], ESSAY);
  }
});

test('the list of people has an unknown person only after a change by one', () => {
  for (const room of [new TextRoom(), oldText()]) {
    const page = room.open('Ann');
    room.pass(3_000);
    page.edit(0, 0, 'Hello');
    room.pass(20_000);
    assert.deepEqual(room.names, ['Ann']);
    room.doc.getText().insert(0, 'from a back end');
    room.pass(20_000);
    assert.deepEqual(room.names.sort(), ['Ann', undefined]);
  }
});

test("an open page saves what a script deletes, and the deletion is not in its person's name", () => {
  const room = new TextRoom();
  const teacher = room.open('Ms Lee');
  room.pass(2_000);
  teacher.edit(0, 0, ESSAY);
  room.pass(1_000);
  room.doc.getText().delete(0, ESSAY.length);
  room.pass(20_000);
  const steps = room.steps().map(({ person, content }) => [person.name, content]);
  assert.deepEqual(steps.slice(-2), [
    ['Ms Lee', ESSAY],
    [undefined, ''],
  ]);
});

test('thirty pupils who open a text at once, write and leave cause few keyframes', () => {
  const room = oldText();
  const pupils = Array.from({ length: 30 }, (_, i) => room.open(`pupil ${i}`));
  room.pass(3_000);
  for (let turn = 0; turn < 300; ++turn) {
    pupils[turn % 30].edit(0, turn % 2, 'ab');
    room.pass(200);
  }
  for (const pupil of pupils) {
    pupil.close();
    room.pass(200);
  }
  const keyframes = room.strokes.filter(({ data }) => !data.version.base);
  assert.ok(keyframes.length <= 4, `${keyframes.length} keyframes`);
  assert.equal(new Set(room.steps().flatMap(({ person }) => person.name ?? [])).size, 30);
});

test('deleted text leaves the live strokes when the last writer leaves, after an hour, or at the next visit', () => {
  /** @type {Record<string, (room: TextRoom, page: ReturnType<TextRoom['open']>) => void>} */
  const endings = {
    leaves: (_, page) => page.close(),
    stays: (room) => room.pass(HOUR_MS),
    crashes: (room, page) => {
      page.crash();
      room.now += 30 * 24 * HOUR_MS;
      room.open('Bob');
    },
  };
  for (const [name, end] of Object.entries(endings)) {
    const room = oldText();
    const page = room.open('Ann');
    room.pass(2_000);
    page.edit(0, 0, 'secret');
    room.pass(6_000);
    page.edit(0, 6, '');
    room.pass(6_000);
    end(room, page);
    room.pass(20_000);
    assert.deepEqual(contents(room, room.live), [ESSAY], name);
    assert.deepEqual(contents(room), [ESSAY, `secret${ESSAY}`, ESSAY], name);
  }
});

test('a large text is split into strokes that nodes accept', () => {
  const room = new TextRoom();
  room.doc.getText().insert(0, randomBytes(150_000).toString('hex'));
  room.open('Ann');
  room.pass(20_000);
  assert.ok(room.strokes.length >= 3 && room.strokes.every(({ data }) => JSON.stringify(data).length <= 65_536));
  assert.deepEqual(contents(room), [room.text]);
  assert.deepEqual(contents(room, room.strokes.slice(1)), []);
});

test('invalid and forged strokes hide no real version', (t) => {
  t.mock.method(console, 'warn', () => {});
  const real = /** @type {any} */ (encodeVersion(ESSAY, undefined, {}).strokes[0]).version;
  const packed = (/** @type {string} */ json) => deflateSync(json).subarray(2).toString('base64');
  const junk = [
    null,
    7,
    { delta: 5 },
    { delta: '!', size: -1, base: {}, parts: 'x', edits: 'all' },
    { ...real, base: 'unknown' },
    { ...real, parts: [null, 'missing'] },
    { ...real, size: 3 },
    { ...real, delta: packed('{"map":1}') },
    { ...real, delta: packed('[null]') },
    { ...real, delta: packed(`["${'a'.repeat(5e6)}"]`) },
    { ...real, delta: packed('["a lie"]') },
  ];
  for (const version of junk) {
    const room = oldText();
    room.store({ data: { version, by: 'Ms Lee' } });
    const page = room.open('Ann');
    room.pass(20_000);
    room.store({ data: { version }, removes: { 'ws1~a': [[1, room.strokes.length]] } });
    room.pass(1_000);
    page.edit(0, 0, 'More. ');
    room.pass(20_000);
    const readable = contents(room).filter((content) => content !== undefined);
    assert.deepEqual(readable, [ESSAY, `More. ${ESSAY}`], JSON.stringify(version).slice(0, 200));
  }
});

test("a keyframe leaves an application's own strokes in the channel", () => {
  const room = oldText();
  const comment = room.store({ data: { comment: 'Good' } });
  room.open('Ann');
  room.pass(20_000);
  assert.ok(room.live.includes(comment));
});

test('an edit counts characters and names its blocks, and only valid documents are read', () => {
  const schema = getSchema([StarterKit]);
  const text = (/** @type {string[]} */ ...lines) => {
    const paragraphs = lines.map((line) => schema.node('paragraph', null, schema.text(line)));
    return { title: 'Plan', doc: schema.node('doc', null, paragraphs) };
  };
  const facts = (/** @type {ReturnType<typeof text>} */ after) => {
    const { added, deleted, first, last, shift } = editBetween(text('one', 'too'), after);
    return [added, deleted, first, last, shift];
  };
  assert.deepEqual(facts(text('one', 'tooo')), [1, 0, 1, 1, 0]);
  assert.deepEqual(facts(text('x')), [1, 6, 0, 0, -1]);
  assert.deepEqual(facts({ ...text('one', 'too'), title: '' }), [0, 0, -1, -1, 0]);
  assert.equal(editBetween(text('one'), text('one')), undefined);
  assert.ok(readContent(writeContent(text('one')), schema).doc.eq(text('one').doc));
  for (const doc of [null, { type: 'script' }, { type: 'doc' }, { type: 'text', text: 'a' }])
    assert.throws(() => readContent(JSON.stringify({ doc }), schema));
});

test("a room's channel is escaped, and hashed above 128 bytes", () => {
  assert.equal(channelOfRoom('a/b é_.-:\n'), 'yjs:a:2fb:20:c3:a9_.-:3a:0a');
  assert.equal(channelOfRoom('a'.repeat(124)), `yjs:${'a'.repeat(124)}`);
  for (const room of ['a'.repeat(125), '会'.repeat(14)])
    assert.equal(channelOfRoom(room), `yjs:::${createHash('sha256').update(room).digest('hex')}`);
});

test("a guest gets no user by claiming one, or the teacher's client", () => {
  const cursor = { user: { name: 'Ms Lee', user: 'lee' }, client: 'hers' };
  const states = new Map([1, 2, 3].map((id) => [id, id < 3 ? cursor : { ...cursor, client: 'his' }]));
  const present = [
    { client: 'hers', node: 'ws1', name: 'Ms Lee', user: 'lee' },
    { client: 'his', node: 'ws1', name: 'Ms Lee' },
  ];
  const users = peopleIn({ id: 3, states }, { client: 'his', present }).map(({ user }) => user);
  assert.deepEqual(users, ['lee', undefined, undefined]);
});

test('a paused history records nothing but rescued words, and those only after the pause', () => {
  const room = new TextRoom();
  const page = room.open('Ann');
  room.pass(1_000);
  const count = room.strokes.length;
  page.log.pause();
  page.edit(0, 0, 'words that only this page has');
  assert.ok(page.recorder.rescue());
  page.edit(0, 25, '');
  room.pass(20_000);
  assert.equal(room.strokes.length, count);
  page.log.resume();
  room.pass(20_000);
  const contents = room.steps().map(({ content }) => content);
  assert.deepEqual(contents.slice(-2), ['words that only this page has', ' has']);
});

test('an erasure of the history drops the words that wait, but its repetition drops no later ones', () => {
  const room = oldText();
  room.open('Bob');
  room.pass(20_000);
  const listed = [[1, room.strokes.length]];
  const removes = { 'ws1~a': listed, 'a~expunged': listed };
  /** @param {ReturnType<TextRoom['open']>} page @param {string} words @param {object} more */
  const isKept = (page, words, more) => {
    page.log.pause();
    page.edit(0, 0, words);
    assert.ok(page.recorder.rescue());
    page.edit(0, words.length, '');
    room.store({ removes: { ...removes, ...more } });
    room.pass(1_000);
    page.log.resume();
    room.pass(20_000);
    return contents(room).some((content) => content.includes(words));
  };
  const ann = room.open('Ann');
  room.pass(1_000);
  assert.equal(isKept(ann, 'a password', {}), false);
  assert.equal(isKept(ann, 'later words', { 'a~outdated': listed }), true);
  const tom = room.open('Tom');
  room.pass(1_000);
  assert.equal(isKept(tom, 'words of a later page', { 'a~outdated': listed }), true);
  const all = [[1, room.strokes.length]];
  assert.equal(isKept(ann, 'another one', { 'ws1~a': all, 'a~expunged': all }), false);
});
