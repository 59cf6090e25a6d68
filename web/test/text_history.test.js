// The steps of a text's history, and the words that no version can have.
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { deflateRawSync } from 'node:zlib';
import { getSchema } from '@tiptap/core';
import StarterKit from '@tiptap/starter-kit';
import * as Y from 'yjs';
import { peopleIn } from '../pages/text/people.js';
import { channelOfRoom } from '../pages/text/room.js';
import { UnseenWords } from '../pages/text/unseen_words.js';
import { contentOfJson, differenceOf } from '../pages/text/versions/content.js';
import { readTextSteps } from '../pages/text/versions/steps.js';
import { seeded } from './support/fake_room.mjs';

const SEEDS = Number(process.env.INKMESH_TEXT_SEEDS ?? 200);
const schema = getSchema([StarterKit]);

/** The data of strokes, as release 1.0.0 has written them: a keyframe, a delta by Mia, and a keyframe with the same content. */
const RECORDED = JSON.parse(readFileSync(new URL('support/recorded_versions.json', import.meta.url), 'utf8'));
const [FOX, DOG] = ['The fox jumps over the dog.', 'The dog does not mind.'];

const strokesOf = (data) => data.map((one, i) => ({ data: one, ts: 10 + i, origin: 'ws1~a', seq: i + 1, client: 'c' }));
const recordedTexts = (data) =>
  readTextSteps({ versions: [], strokes: strokesOf(data).reverse() })
    .steps.flatMap(({ version }) => version.recorded?.() ?? [])
    .map((json) => contentOfJson(json, schema).doc.textContent);

test('the versions of 1.0.0 are steps among those of nodes, and the last step is one of nodes', () => {
  const versions = [{ ts: 30, first_ts: 25, client: 'd', user: 'lee', name: 'Ms Lee', added: 1, deleted: 9 }];
  const { steps, people } = readTextSteps({ since: 20, versions, strokes: strokesOf(RECORDED) });
  const facts = steps.map(({ ts, person, counts }) => [ts, person.name, counts.drawn, counts.removed]);
  assert.deepEqual(facts, [[10, undefined, 0, 0], [11, 'Mia', 22, 0], [20, undefined, 0, 0], [30, 'Ms Lee', 1, 9]]); // prettier-ignore
  assert.deepEqual(people.map(({ name }) => name), ['Mia', 'Ms Lee']); // prettier-ignore
  assert.deepEqual(recordedTexts(RECORDED), [FOX, FOX + DOG]);
  assert.deepEqual(recordedTexts(RECORDED.slice(1)), [FOX + DOG], 'the first keyframe has expired');
  assert.equal(readTextSteps({ versions: [], strokes: strokesOf(RECORDED) }).steps.at(-1).version.recorded, undefined);
});

test('a recorded version is read from its parts', () => {
  const { version } = RECORDED[0];
  const versionPart = version.delta.slice(0, 40);
  const hash = createHash('sha256').update(JSON.stringify(versionPart)).digest().subarray(0, 15).toString('base64');
  const last = { version: { ...version, delta: version.delta.slice(40), parts: [hash] } };
  assert.deepEqual(recordedTexts([{ versionPart }, last]), [FOX]);
  assert.deepEqual(recordedTexts([last]), []);
});

test('invalid and forged strokes hide no recorded version', (t) => {
  t.mock.method(console, 'warn', () => {});
  const real = RECORDED[0].version;
  const packed = (json) => deflateRawSync(json).toString('base64');
  const junk = [
    null,
    7,
    { delta: 5 },
    { delta: '!', size: -1, base: {}, parts: 'x', edits: 'all' },
    { ...real, base: 'unknown' },
    { ...real, parts: [null, 'missing'] },
    { ...real, size: 3 },
    ...['{"map":1}', '[null]', `["${'a'.repeat(5e6)}"]`, '["a lie"]'].map((json) => ({ ...real, delta: packed(json) })),
  ];
  for (const version of junk) {
    const texts = recordedTexts([{ version, by: 'Ms Lee' }, ...RECORDED, { version }]);
    assert.deepEqual(texts, [FOX, FOX + DOG], JSON.stringify(version).slice(0, 200));
  }
  for (const doc of [null, { type: 'script' }, { type: 'doc' }, { type: 'text', text: 'a' }])
    assert.throws(() => contentOfJson(JSON.stringify({ doc }), schema));
});

test('a difference counts characters, and names its blocks', () => {
  const text = (...lines) => {
    const paragraphs = lines.map((line) => schema.node('paragraph', null, schema.text(line)));
    return { title: 'Plan', doc: schema.node('doc', null, paragraphs) };
  };
  const facts = (after) => Object.values(differenceOf(text('one', 'too', 'six'), after));
  assert.deepEqual(facts(text('one', 'tooo', 'six')), [1, 0, false, [1]]);
  assert.deepEqual(facts(text('done', 'too', 'si')), [1, 1, false, [0, 2]]);
  assert.deepEqual(facts(text('on', 'e', 'too', 'six')), [0, 0, false, [0, 1]]);
  assert.deepEqual(facts(text('y')), [1, 9, false, [0]]);
  assert.deepEqual(facts({ ...text('one', 'too', 'six'), title: '' }), [0, 0, true, []]);
});

test("a room's channel is escaped, and hashed above 128 bytes", () => {
  assert.equal(channelOfRoom('a/b é_.-:\n'), 'yjs:a:2fb:20:c3:a9_.-:3a:0a');
  assert.equal(channelOfRoom('a'.repeat(124)), `yjs:${'a'.repeat(124)}`);
  for (const room of ['a'.repeat(125), '会'.repeat(14)])
    assert.equal(channelOfRoom(room), `yjs:::${createHash('sha256').update(room).digest('hex')}`);
});

test('each viewer is listed once, and only nodes say who has signed in', () => {
  const viewer = (client, name) => ({ inkmeshUser: null, inkmeshViewer: { client, name } });
  const states = new Map([
    [1, { user: { name: 'Me' }, inkmeshUser: true }],
    [2, { user: { name: 'Ms Lee' }, inkmeshUser: 'lee' }],
    [3, { user: { name: 'Ms Lee', user: 'lee' }, inkmeshUser: true }],
    [4, {}],
    [5, viewer(1, 'Me')],
    [6, viewer(9, 'Mia')],
    [7, viewer(9, 'Mia')],
  ]);
  const people = peopleIn({ clientID: 1, states }, 'me').map(({ name, user }) => `${name} ${user}`);
  assert.deepEqual(people, ['Me me', 'Ms Lee lee', 'Ms Lee undefined', 'Mia undefined']);
});

const NODES = Symbol('nodes');

/** A page with a text. Nodes keep updates as they are, so they list only what somebody has deleted himself. */
class Page {
  doc = new Y.Doc();
  blocks = this.doc.getXmlFragment('default');
  unsent = [];
  notices = 0;

  constructor(stored) {
    this.stored = stored;
    this.unseen = new UnseenWords(this.doc, NODES, () => this.received, () => ++this.notices); // prettier-ignore
    this.doc.on('update', (update, origin) => origin !== NODES && this.unsent.push(update));
  }

  get lines() {
    return this.blocks.toArray().map((block) => block.firstChild.toString());
  }

  add(words) {
    const paragraph = new Y.XmlElement('paragraph');
    paragraph.insert(0, [new Y.XmlText(words)]);
    this.blocks.push([paragraph]);
  }

  type(block, at, words) {
    this.blocks.get(block).firstChild.insert(at, words);
  }

  async receive() {
    Y.applyUpdate(this.doc, (this.received = Y.mergeUpdates(this.stored)), NODES);
    await Promise.resolve();
  }

  async sync() {
    await this.receive();
    this.stored.push(...this.unsent.splice(0));
  }
}

async function twoPages() {
  const stored = [];
  const [hers, his] = [new Page(stored), new Page(stored)];
  hers.add('Task');
  hers.add('Tom has a shop.');
  for (const page of [hers, his]) await page.sync();
  return [hers, his, stored];
}

test('words that the deleter of their paragraph has not seen return, in their order and without those of others', async () => {
  const [hers, his] = await twoPages();
  his.type(1, 15, ' And a bakr.');
  his.type(1, 25, 'e');
  his.type(1, 3, 'my');
  hers.blocks.delete(1);
  for (const page of [hers, his, hers]) await page.sync();
  assert.deepEqual([hers.lines.sort(), his.notices, hers.notices], [['Task', 'my And a baker.'], 1, 0]);
});

test('words that somebody has seen and deleted stay deleted, also if an old copy takes them for unsaved', async () => {
  const [hers, his, stored] = await twoPages();
  his.type(1, 0, 'password');
  for (const page of [his, hers]) await page.sync();
  const copy = Y.encodeStateAsUpdate(his.doc);
  hers.blocks.delete(1);
  await hers.sync();
  const reopened = new Page(stored);
  Y.applyUpdate(reopened.doc, copy);
  reopened.unseen.adopt([[his.doc.clientID, 0]]);
  hers.unseen.takeFrom(copy, [[his.doc.clientID, 0]]);
  for (const page of [his, reopened, hers]) {
    await page.sync();
    assert.deepEqual([page.lines, page.notices], [['Task'], 0]);
  }
});

test("a closed tab's words return once, although two tabs have them, and also from the copy of another link", async () => {
  const [hers, closed, stored] = await twoPages();
  closed.type(1, 0, 'Offline');
  hers.blocks.delete(1);
  await hers.sync();
  const [copy, clocks] = [Y.encodeStateAsUpdate(closed.doc), [[closed.doc.clientID, 0]]];
  const tabs = [new Page(stored), new Page(stored)];
  for (const tab of tabs) {
    Y.applyUpdate(tab.doc, copy);
    tab.unseen.adopt(clocks);
    await tab.receive();
  }
  hers.unseen.takeFrom(copy, clocks);
  assert.deepEqual(hers.lines.sort(), ['Offline', 'Task']);
  for (const page of [...tabs, hers]) await page.sync();
  assert.deepEqual(hers.lines.sort(), ['Offline', 'Task']);
});

test('at random, each word is in the text once, unless somebody has seen it and deleted it', async () => {
  for (let seed = 0; seed < SEEDS; ++seed) {
    const random = seeded(seed);
    const upTo = (n) => Math.floor(random() * n);
    const [hers, his, stored] = await twoPages();
    const pages = [hers, his, new Page(stored)];
    const [written, deleted] = [[], new Set()];
    for (let i = 0; i < 40; ++i) {
      const page = pages[upTo(3)];
      const [block, word, kind] = [upTo(page.blocks.length), String.fromCharCode(0x4e00 + i), upTo(5)];
      if (kind === 0) await page.sync();
      else if (kind === 1 && page.blocks.length > 0) {
        for (const one of page.lines[block]) deleted.add(one);
        page.blocks.delete(block);
      } else {
        written.push(word);
        if (kind === 2 || page.blocks.length === 0) page.add(word);
        else page.type(block, upTo(page.lines[block].length + 1), word);
      }
    }
    for (const page of [...pages, ...pages, ...pages]) await page.sync();
    const counts = written.map((word) => hers.lines.join('').split(word).length - 1);
    assert.ok(counts.every((count, i) => count === 1 || (count === 0 && deleted.has(written[i]))), `seed ${seed}`); // prettier-ignore
    for (const page of pages) assert.deepEqual(page.lines, hers.lines, `seed ${seed}`);
  }
});
