// A person's list on several devices, and what a duplicate of a drawing consists of.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { planCopy } from '../pages/list/copy_plan.js';
import { idOf, placesOfDrawing, withLink, withPin, withTitle } from '../pages/common/entries.js';
import { CHANGED_MS_MIN, TOMBSTONES_MAX, synchronize } from '../pages/list/list_merge.js';
import { Drawing } from '../packages/client/drawing.js';
import { Timeline } from '../packages/history/timeline.js';
import { tokenWith } from './support/fake_page.mjs';

const PREFIX = '0123456789abcdef-';
const entryOf = (name, more) => ({ kind: 'board', name: PREFIX + name, addedAt: 1, ...more });
const drawingOf = (place) => idOf(placesOfDrawing(place)[0]);

class Nodes {
  history = [];
  deleted = new Set();
  /** Runs before each call. */
  delay = async () => {};

  get stored() {
    const drawing = new Drawing();
    drawing.add(this.history);
    return drawing.strokes.map(({ data }) => data);
  }

  async read() {
    await this.delay();
    return structuredClone(this.history);
  }

  async isDeleted(place) {
    await this.delay();
    return this.deleted.has(drawingOf(place));
  }

  async publish(stroke) {
    await this.delay();
    const seq = this.history.length + 1;
    const origin = `ws${seq % 2}~a`;
    this.history.push({ origin, seq, ts: seq, client: 'a', op: seq, ...JSON.parse(JSON.stringify(stroke)) });
  }
}

class Device {
  entries = new Map();

  constructor(nodes, ...entries) {
    this.nodes = nodes;
    entries.forEach((entry) => this.put(entry));
  }

  get shown() {
    return [...this.entries.values()].filter(({ deletedAt }) => !deletedAt);
  }

  put(entry) {
    if (entry) this.entries.set(idOf(entry), entry);
  }

  delete(place) {
    this.nodes.deleted.add(drawingOf(place));
    for (const one of placesOfDrawing(place)) this.put({ ...one, addedAt: 0, deletedAt: Date.now() });
  }

  async sync() {
    const gone = await synchronize(PREFIX, this.nodes, {
      read: async () => [...this.entries.values()],
      findUnsaved: async () => (entry) => Boolean(entry.unsaved),
      change: async (places, change) => places.forEach((one) => this.put(change(this.entries.get(idOf(one)), one))),
    });
    for (const entry of gone) this.entries.delete(idOf(entry));
  }
}

test('the list has no token, key or words, no title of an encrypted board, and no board of others', async () => {
  const nodes = new Nodes();
  const secret = entryOf('a', { kind: 'encrypted', title: 'SECRET', titledAt: 5, key: 'SECRET', words: 'SECRET' });
  const text = entryOf('b', {
    kind: 'text',
    title: 'Plan',
    token: 'SECRET',
    words: 'SECRET',
    unsaved: { SECRET: true },
  });
  const device = new Device(nodes, secret, text, { kind: 'pad', name: 'SECRET', addedAt: 1 });
  await device.sync();
  assert.doesNotMatch(JSON.stringify(nodes.history), /SECRET/);
  const other = new Device(nodes);
  await other.sync();
  assert.deepEqual(
    other.shown.map(({ title }) => title),
    [undefined, 'Plan'],
  );
  other.put(withPin(other.shown[0], true));
  await other.sync();
  await device.sync();
  const { title, key, isPinned } = device.shown[0];
  assert.deepEqual([title, key, isPinned, device.shown.length], ['SECRET', 'SECRET', true, 3]);
});

const linkOf = (right, more) => tokenWith({ channels: { drawing_hers: right }, ...more });
const opened = (token, more) =>
  withLink({ kind: 'board', name: 'hers', addedAt: 1, ...more }, { token, mayWrite: true });

test('a link of somebody else is listed, but no key, and no token with a user or for many drawings', async () => {
  const nodes = new Nodes();
  nodes.isDeleted = async () => assert.fail('his token may not read it');
  const wide = tokenWith({ channels: { '*': 'write' } });
  const unlisted = [opened(wide, { name: 'SECRET' }), opened(linkOf('write', { sub: 'a' }), { name: 'SECRET2' })];
  const encrypted = opened(linkOf('read'), { kind: 'encrypted', key: 'SECRET', title: 'SECRET', titledAt: 1 });
  const laptop = new Device(nodes, opened(linkOf('read'), { title: 'Trip', titledAt: 1 }), encrypted, ...unlisted);
  const phone = new Device(nodes);
  for (const device of [laptop, phone]) await device.sync();
  assert.doesNotMatch(JSON.stringify(nodes.history), /SECRET/);
  const { title, token, mayWrite } = phone.shown[0];
  assert.deepEqual([title, token, mayWrite, phone.shown.length], ['Trip', linkOf('read'), false, 2]);

  phone.put(withLink(phone.shown[0], { token: linkOf('write'), mayWrite: true }));
  for (const device of [phone, laptop]) await device.sync();
  assert.deepEqual([laptop.shown[0].token, laptop.shown[0].mayWrite], [linkOf('write'), true]);
  const { length } = nodes.history;
  for (const device of [phone, laptop]) await device.sync();
  assert.equal(nodes.history.length, length);
});

test('a forgotten link leaves the list permanently, waits for unsaved changes, and can be opened again', async () => {
  const nodes = new Nodes();
  const entry = opened(linkOf('write'));
  const [laptop, phone, busy] = [entry, entry, { ...entry, unsaved: true }].map((one) => new Device(nodes, one));
  const syncAll = async () => {
    for (const device of [laptop, phone, busy, laptop]) await device.sync();
    return [laptop, phone, busy].map(({ shown }) => shown.length);
  };
  await syncAll();
  const tombstone = { kind: 'board', name: 'hers', addedAt: 0, deletedAt: entry.linkedAt + 1 };
  laptop.put(tombstone);
  assert.deepEqual(await syncAll(), [0, 0, 1]);
  assert.deepEqual(nodes.stored, [tombstone]);
  assert.ok(
    nodes.history.some(({ removes }) => Object.keys({ ...removes }).some((origin) => origin.endsWith('~expunged'))),
  );
  busy.put(entry);
  assert.deepEqual(await syncAll(), [0, 0, 0]);
  phone.put(withLink(tombstone, { token: linkOf('write'), mayWrite: true }));
  assert.deepEqual(await syncAll(), [1, 1, 1]);
});

test('a board with her prefix that her token does not cover stays out of the list, and does not block it', async () => {
  const nodes = new Nodes();
  nodes.isDeleted = async ({ kind, name }) => assert.ok(kind === 'text' || name === `${PREFIX}a`, 'nodes refuse it');
  const odd = [entryOf('my board'), entryOf('übung', { kind: 'pad' }), entryOf('a/b', { kind: 'encrypted' })];
  const device = new Device(nodes, ...odd, entryOf('a'), entryOf('my text', { kind: 'text' }));
  await device.sync();
  assert.deepEqual(
    [nodes.stored.map(({ name }) => name), device.shown.length],
    [[`${PREFIX}a`, `${PREFIX}my text`], 5],
  );
});

test('a rename on one device and a pin on another both count, and a slightly later change is not worth a stroke', async () => {
  const nodes = new Nodes();
  const [a, b] = [new Device(nodes, entryOf('a', { changedAt: 1e6 })), new Device(nodes)];
  await a.sync();
  await b.sync();
  a.put(withTitle(a.shown[0], 'New'));
  b.put(withPin(b.shown[0], true));
  await Promise.all([a.sync(), b.sync()]);
  await a.sync();
  assert.deepEqual(
    nodes.stored.map(({ title, isPinned }) => [title, isPinned]),
    [['New', true]],
  );
  const { length } = nodes.history;
  for (const [ms, strokes] of [
    [CHANGED_MS_MIN - 1, 0],
    [CHANGED_MS_MIN, 1],
  ]) {
    a.put({ ...a.shown[0], changedAt: 1e6 + ms });
    await a.sync();
    assert.equal(nodes.history.length, length + strokes);
  }
});

test('junk in the list is ignored or cleaned, and stays', async () => {
  const nodes = new Nodes();
  const junk = [
    null,
    7,
    'a',
    [],
    {},
    { kind: 'constructor', name: PREFIX },
    { kind: 'pad', name: [PREFIX] },
    { kind: 'pad', name: 'other' },
    entryOf('a'.repeat(200)),
  ];
  const odd = entryOf('a', {
    title: `\u202e${'x'.repeat(60_000)}`,
    changedAt: 1e99,
    addedAt: {},
    isPinned: 1,
    deletedAt: 'yes',
    token: 't',
    key: 'k',
  });
  for (const data of [...junk, odd]) await nodes.publish({ data });
  const device = new Device(nodes);
  await device.sync();
  assert.deepEqual(device.shown, [
    entryOf('a', {
      title: 'x'.repeat(199),
      titledAt: 0,
      addedAt: 0,
      changedAt: undefined,
      isPinned: false,
      pinnedAt: 0,
    }),
  ]);
  assert.equal(nodes.history.length, junk.length + 1);
});

test('a deletion removes all titles of the drawing permanently, also after an interruption', async () => {
  const nodes = new Nodes();
  const device = new Device(nodes, entryOf('a', { title: 'SECRET' }), entryOf('b', { title: 'Kept' }));
  await device.sync();
  device.put(withTitle(device.shown[0], 'SECRET 2'));
  await device.sync();
  device.delete(entryOf('a'));
  const { length } = nodes.history;
  nodes.delay = async () => assert.equal(nodes.history.length, length, 'offline');
  await assert.rejects(device.sync(), /offline/);
  nodes.delay = async () => {};
  await device.sync();
  const timeline = new Timeline();
  timeline.add(nodes.history);
  assert.deepEqual(
    timeline.changes.flatMap(({ drawn }) => drawn?.data.title ?? []),
    ['Kept'],
  );
});

test('tombstones are bounded, and a device that has missed one does not bring its board back', async (t) => {
  let now = 1;
  t.mock.method(Date, 'now', () => ++now);
  const nodes = new Nodes();
  const [a, stale] = [new Device(nodes, entryOf('0')), new Device(nodes)];
  await a.sync();
  await stale.sync();
  for (let i = 0; i < TOMBSTONES_MAX + 20; ++i) a.delete(entryOf(`${i}`));
  await a.sync();
  assert.equal(nodes.stored.length, TOMBSTONES_MAX);
  assert.ok(!nodes.stored.some(({ name }) => name === `${PREFIX}0`));
  stale.put(withTitle(stale.shown[0], 'Back'));
  await stale.sync();
  assert.deepEqual(
    [a.entries.size, stale.entries.size, nodes.stored.filter(({ deletedAt }) => !deletedAt)],
    [0, 0, []],
  );
  assert.equal(nodes.stored.length, TOMBSTONES_MAX);
});

test('devices with wrong clocks that change the list at once and lose their connections end with the same, newest entries', async (t) => {
  let now = 0;
  const realNow = Date.now;
  t.after(() => (Date.now = realNow));
  Date.now = () => now;
  for (let seed = 1; seed <= Number(process.env.INKMESH_SEEDS ?? 20); ++seed) {
    let state = seed * 7_919;
    const below = (bound) => (state = (state * 48_271) % 2_147_483_647) % bound;
    const nodes = new Nodes();
    nodes.delay = async () => {
      for (let turns = below(30); turns > 0; --turns) await undefined;
      if (below(8) === 0) throw new Error('offline');
    };
    const devices = [0, 1, 2].map(() => new Device(nodes));
    /** By id: the latest time of a title, and the titles that were set with it. */
    const titles = new Map();
    const running = [];
    for (let step = 0; step < 150; ++step) {
      const number = below(3);
      const device = devices[number];
      now = 1e6 + step * 10 + number * 300;
      const place = entryOf(`${below(8)}`, { kind: ['board', 'pad', 'text'][below(3)] });
      const entry = device.entries.get(idOf(place)) ?? place;
      const choice = below(20);
      if (choice === 0) device.delete(place);
      else if (choice < 4) device.put(withPin(entry, below(2) === 0));
      else if (choice < 7) device.put({ ...entry, changedAt: (entry.changedAt ?? 0) + CHANGED_MS_MIN });
      else if (choice < 12) {
        const renamed = withTitle(entry, `title ${step}`);
        device.put(renamed);
        titles.set(idOf(place), [...(titles.get(idOf(place)) ?? []), renamed]);
      } else running.push(device.sync().catch((error) => assert.equal(error.message, 'offline')));
      for (let turns = below(20); turns > 0; --turns) await undefined;
    }
    await Promise.all(running);
    nodes.delay = async () => {};
    const wanted = new Set(
      devices
        .flatMap(({ shown }) => shown)
        .filter((one) => !nodes.deleted.has(drawingOf(one)))
        .map(idOf),
    );
    for (const device of [...devices, ...devices]) await device.sync();
    const { length } = nodes.history;
    const fresh = new Device(nodes);
    for (const device of [fresh, ...devices]) await device.sync();
    assert.equal(nodes.history.length, length, `seed ${seed}: the devices keep publishing`);
    const picture = ({ shown }) =>
      shown.map((one) => [idOf(one), one.title ?? '', one.isPinned ?? false, one.changedAt]).sort();
    for (const device of devices) assert.deepEqual(picture(device), picture(fresh), `seed ${seed}`);
    assert.deepEqual(fresh.shown.map(idOf).sort(), [...wanted].sort(), `seed ${seed}`);
    assert.equal(nodes.stored.length, wanted.size + nodes.deleted.size, `seed ${seed}: one stroke for each`);
    for (const entry of fresh.shown) {
      const times = (titles.get(idOf(entry)) ?? []).map(({ titledAt }) => titledAt);
      assert.equal(entry.titledAt, Math.max(0, ...times), `seed ${seed}`);
    }
  }
});

test('a duplicate has what can be seen, in its order, and neither what was deleted nor names of people', () => {
  const shape = (id, more) => ({ e: { id, type: 'rectangle', version: 1, versionNonce: 1, ...more }, by: 'Mia' });
  const [photo, removedPhoto] = ['kept', 'removed'].map((id) => shape(id, { type: 'image', fileId: id }));
  const line = { t: 'pen', c: '#000000', w: 2, p: [[1, 1]] };
  const strokes = [
    { ...line, by: 'Mia' },
    { ...line, at: [0, 'old~a', 7] },
    { ...line, at: [0, 'old~a', 8] },
    photo,
    removedPhoto,
    { e: { id: 'removed', version: 2, versionNonce: 1, isDeleted: true } },
    shape('expunged'),
    { gone: ['expunged', 'old~a 8'] },
    { title: 'Old', gone: [] },
    ...['kept', 'removed'].map((id) => ({ f: { id, hash: `${id} hash` } })),
    { b: '#111111' },
    { b: '#222222' },
    null,
  ].map((data, i) => ({ data, ts: i + 1, origin: 'ws1~a', seq: i + 1 }));
  assert.deepEqual(JSON.parse(JSON.stringify(planCopy(strokes))), {
    data: [{ ...line, at: [1, 'ws1~a', 1] }, { ...line, at: [0, 'old~a', 7] }, { e: photo.e }, { b: '#222222' }, null],
    images: [['kept', 'kept hash']],
  });
});
