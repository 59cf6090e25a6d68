// Random documents, with Yjs as the judge: what src/services/yjs makes of updates must give the same document as the updates themselves.
//
// YJS_ROUNDS=100000 YJS_SEED=7 node --test tests/services/yjs/judge.test.mjs runs longer, with other documents.
import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { after, test } from 'node:test';
import * as Y from 'yjs';
import { editedBySeveral, randomOf, typedByOne } from './people.mjs';
import { Tool, fileOf, measure } from './tool.mjs';

const rounds = Number(process.env.YJS_ROUNDS ?? (process.env.INKMESH_SANITIZE ? 80 : 320));
const firstSeed = Number(process.env.YJS_SEED ?? process.env.INKMESH_SEED ?? 1);
const tool = new Tool();
after(() => tool.end());

/** Halves of emoji can differ between clients, also without a server. @param {string} text */
const letters = (text) => text.replace(/[\uD800-\uDFFF\uFFFD]/g, '?');

/** The content of a value or type, without the formats of texts: these can differ too. @param {any} value @returns {any} */
function plain(value) {
  if (typeof value === 'string') return letters(value);
  if (value instanceof Y.XmlText || value instanceof Y.Text) {
    const parts = value.toDelta().map((/** @type {{ insert: any }} */ { insert }) => plain(insert));
    return parts.every((/** @type {any} */ part) => typeof part === 'string')
      ? parts.join('')
      : parts.map((/** @type {any} */ part) => (typeof part === 'string' ? part : JSON.stringify(part))).join('');
  }
  if (value instanceof Y.XmlElement) return [value.nodeName, plain(value.getAttributes()), value.toArray().map(plain)];
  if (value instanceof Y.XmlFragment) return value.toArray().map(plain);
  if (value instanceof Y.Array) return value.toArray().map(plain);
  if (value instanceof Y.Map)
    return Object.fromEntries([...value.entries()].sort().map(([key, each]) => [key, plain(each)]));
  if (value instanceof Y.Doc) return { guid: value.guid, autoLoad: value.autoLoad };
  if (value instanceof Uint8Array) return [...value];
  if (Array.isArray(value)) return value.map(plain);
  if (value !== null && typeof value === 'object') {
    return Object.fromEntries(Object.entries(value).map(([key, each]) => [key, plain(each)]));
  }
  return value;
}

/** @param {Y.Doc} doc */
function contentOf(doc) {
  assert.equal(doc.store.pendingStructs, null);
  assert.equal(doc.store.pendingDs, null);
  return {
    text: plain(doc.getText('text')),
    map: plain(doc.getMap('map')),
    array: plain(doc.getArray('array')),
    xml: plain(doc.getXmlFragment('xml')),
    vector: new Map([...Y.decodeStateVector(Y.encodeStateVector(doc))].sort(([a], [b]) => a - b)),
  };
}

/** @param {Uint8Array[]} updates */
function docOf(updates, doc = new Y.Doc()) {
  for (const update of updates) Y.applyUpdate(doc, update);
  return doc;
}

/** @param {number} seed */
async function judge(seed) {
  const { people, updates, random } = editedBySeveral(seed);
  const expected = contentOf(docOf(updates));
  /** @param {string} what @param {Y.Doc} doc */
  const check = (what, doc) => assert.deepEqual(contentOf(doc), expected, `${what}, YJS_SEED=${seed}`);

  const merged = await tool.ask('m', updates);
  check('merged', docOf([merged]));
  const compacted = await tool.ask('c', updates);
  check('compacted', docOf([compacted]));
  assert.deepEqual(await tool.ask('c', [compacted]), compacted, `compacted twice, YJS_SEED=${seed}`);

  const middle = Math.floor(random() * (updates.length + 1));
  const halves = [await tool.ask('c', updates.slice(0, middle)), await tool.ask('c', updates.slice(middle))];
  check('two compacted halves', docOf(halves));
  check('two compacted halves as one', docOf([await tool.ask('c', halves)]));

  for (const doc of people) {
    const difference = await tool.ask('d', [compacted, Y.encodeStateVector(doc)]);
    check('a difference', docOf([difference], doc));
  }
  const vector = Y.decodeStateVector(await tool.ask('v', updates));
  assert.deepEqual(
    new Map([...vector].sort(([a], [b]) => a - b)),
    expected.vector,
    `the state vector, YJS_SEED=${seed}`,
  );
  const news = await tool.ask('n', [compacted, updates[0]]);
  assert.equal(String.fromCharCode(...news), '0', `no news, YJS_SEED=${seed}`);
}

/** @param {number} count @param {(seed: number) => Promise<void>} check */
async function forSeeds(count, check) {
  const atOnce = 8; // so that Yjs works while the tool does
  for (let seed = firstSeed; seed < firstSeed + count; seed += atOnce) {
    await Promise.all(Array.from({ length: atOnce }, (_, i) => check(seed + i)));
  }
}

test(`${rounds} random documents of three people`, () => forSeeds(rounds, judge));

test('what a node stores after its merges is the same document', () =>
  forSeeds(rounds / 8, async (seed) => {
    const { updates } = editedBySeveral(seed);
    const stored = await tool.askForSeveral('s', updates, 'drop');
    assert.deepEqual(contentOf(docOf(stored)), contentOf(docOf(updates)), `YJS_SEED=${seed}`);
  }));

test('a client shows nothing of the pieces until it has the last one', async () => {
  let earlyPieces = 0;
  await forSeeds(rounds / 8, async (seed) => {
    const { people, updates, random } = editedBySeveral(seed);
    const expected = contentOf(docOf(updates));
    const limits = `${300 + Math.floor(random() * 300)} ${30 + Math.floor(random() * 30)}`;
    const difference = await tool.ask('d', [...updates, Y.encodeStateVector(people[1])]);
    for (const [doc, lacking] of [
      [new Y.Doc(), updates],
      [people[1], [difference]],
    ]) {
      const pieces = await tool.askForSeveral('p', lacking, limits);
      const what = `${pieces.length} pieces, YJS_SEED=${seed}`;
      const early = pieces.slice(0, -1);
      earlyPieces += early.length;
      let changes = 0;
      doc.on('update', (_update, _origin, _doc, transaction) => (changes += transaction.local ? 0 : 1));
      docOf(early, doc);
      assert.equal(changes, 0, what);
      assert.deepEqual(contentOf(docOf(pieces.slice(-1), doc)), expected, what);
      assert.ok(changes <= 1, what);
    }
    // Pieces that are too small to be atomic still give the document, and in any order.
    const tiny = await tool.askForSeveral('p', updates, '150 2');
    assert.deepEqual(contentOf(docOf(seed % 2 === 0 ? tiny : tiny.reverse())), expected, `YJS_SEED=${seed}`);
  });
  assert.ok(earlyPieces > rounds / 8, `${earlyPieces} pieces came before the last ones`);
});

test('snapshots show the same versions after merges that keep deleted content', () =>
  forSeeds(rounds / 8, async (seed) => {
    const { updates, versions } = editedBySeveral(seed, { withVersions: true });
    const original = docOf(updates, new Y.Doc({ gc: false }));
    // A client with garbage collection sends the same clocks without their deleted content.
    const collected = await tool.ask('c', updates);
    for (const sent of [updates, [collected, ...updates], [...updates, collected]]) {
      const stored = await tool.askForSeveral('s', sent, 'keep');
      const loaded = docOf([await tool.ask('m', stored)], new Y.Doc({ gc: false }));
      for (const version of versions) {
        const [shown, expected] = [loaded, original].map((doc) => contentOf(Y.createDocFromSnapshot(doc, version)));
        assert.deepEqual(shown, expected, `YJS_SEED=${seed}`);
      }
    }
  }));

test('a receipt changes nothing in the document of its author', () =>
  forSeeds(rounds / 8, async (seed) => {
    const { updates } = editedBySeveral(seed);
    const doc = docOf(updates);
    const before = Y.encodeStateAsUpdate(doc);
    doc.on('update', () => assert.fail(`an update, YJS_SEED=${seed}`));
    const joined = await tool.ask('m', updates.slice(0, updates.length / 2));
    docOf(await Promise.all([joined, ...updates].map((update) => tool.ask('r', [update]))), doc);
    assert.deepEqual(Y.encodeStateAsUpdate(doc), before, `YJS_SEED=${seed}`);
  }));

/** An update that deletes all clocks of the document, and the struct of each clock in the same order. @param {Y.Doc} doc */
function everyClock(doc) {
  const varint = (number) => (number < 128 ? [number] : [(number % 128) + 128, ...varint(Math.floor(number / 128))]);
  const clients = [...doc.store.clients.keys()].sort((a, b) => b - a);
  const ranges = clients.flatMap((client) => [...varint(client), 1, 0, ...varint(Y.getState(doc.store, client))]);
  return {
    deleting: Uint8Array.from([0, clients.length, ...ranges]),
    structs: clients.flatMap((client) => doc.store.clients.get(client).flatMap((one) => Array(one.length).fill(one))),
  };
}

test('deletions are derived exactly if Yjs makes them by itself', async () => {
  let derived = 0;
  await forSeeds(rounds / 8, async (seed) => {
    const { updates } = editedBySeveral(seed);
    const doc = docOf(updates);
    const { deleting, structs } = everyClock(doc);
    const marks = await tool.ask('y', [...updates, deleting]);
    const sent = Y.decodeUpdate(Y.mergeUpdates(updates));
    const isFormat = ({ client, clock }) =>
      sent.structs.some((one) => one.content instanceof Y.ContentFormat && Y.compareIDs(one.id, { client, clock }));
    for (let at = 0, offset = 0; at < structs.length; ++at) {
      offset = structs[at] === structs[at - 1] ? offset + 1 : 0;
      const id = Y.createID(structs[at].id.client, structs[at].id.clock + offset);
      const isDerived = marks[at] === '1'.charCodeAt(0);
      // See deleted_clocks.h about the marks of formats.
      const isRight = isDerived === structs[at].deleted || (!isDerived && isFormat(id));
      assert.ok(isRight, `${id.client}:${id.clock} is ${isDerived ? '' : 'not '}derived, YJS_SEED=${seed}`);
      if (isDerived && !Y.isDeleted(sent.ds, id)) ++derived;
    }
  });
  assert.ok(derived > rounds / 16, `${derived} deletions were made by no person`);
});

test('of many concurrent values that arrive in any order, all but the one that Yjs keeps are deleted', () =>
  forSeeds(rounds / 2, async (seed) => {
    const random = randomOf(seed);
    const below = (/** @type {number} */ end) => Math.floor(random() * end);
    const people = Array.from({ length: 4 }, (_, i) => Object.assign(new Y.Doc({ gc: false }), { clientID: i + 1 }));
    /** @type {Uint8Array[]} */
    const updates = [];
    for (const doc of people) doc.on('update', (update, origin) => origin === 'own' && updates.splice(below(updates.length + 1), 0, update));
    for (let step = 0; step < 20; ++step) {
      const doc = people[below(people.length)];
      if (random() < 0.4) Y.applyUpdate(doc, Y.encodeStateAsUpdate(people[below(people.length)]));
      doc.transact(() => Array.from({ length: 1 + below(2) }, () => doc.getMap('map').set(random() < 0.8 ? 'a' : 'b', step)), 'own');
    }
    const { deleting, structs } = everyClock(docOf(updates));
    const marks = await tool.ask('y', [...updates, deleting]);
    assert.equal(Buffer.from(marks).toString(), structs.map(({ deleted }) => Number(deleted)).join(''), `YJS_SEED=${seed}`);
  }));

test('a reader gets the same document, and no content that Yjs deletes', async () => {
  await forSeeds(rounds, async (seed) => {
    const { updates, random } = editedBySeveral(seed);
    const doc = docOf(updates);
    for (const reader of [new Y.Doc(), docOf(updates.slice(0, updates.length >> 1))]) {
      const sent = await tool.ask('o', [...updates, Y.encodeStateVector(reader)]);
      assert.deepEqual(contentOf(docOf([sent], reader)), contentOf(doc), `YJS_SEED=${seed}`);
      const deleted = Y.createDeleteSetFromStructStore(doc.store);
      for (const { id, length, content } of Y.decodeUpdate(sent).structs) {
        if (!content || content instanceof Y.ContentDeleted || content instanceof Y.ContentFormat) continue;
        for (let clock = id.clock; clock < id.clock + length; ++clock)
          assert.ok(!Y.isDeleted(deleted, Y.createID(id.client, clock)), `${id.client}:${clock}, YJS_SEED=${seed}`);
      }
    }
    // While updates are missing, a value that Yjs holds back takes no other value's content away.
    const some = updates.filter(() => random() > 0.1);
    const early = docOf([await tool.ask('o', [...some, Y.encodeStateVector(new Y.Doc())])]);
    const expected = docOf([await tool.ask('c', some)]);
    assert.deepEqual(plain(early.getMap('map')), plain(expected.getMap('map')), `with gaps, YJS_SEED=${seed}`);
    assert.deepEqual(contentOf(docOf(updates, early)), contentOf(doc), `after the gaps, YJS_SEED=${seed}`);
  });
});

test('Yjs reads a value that is nested as deeply as a node allows', async () => {
  const nested = (levels) => (levels === 0 ? 'inside' : [nested(levels - 1)]);
  const updateWith = (levels) => {
    const doc = new Y.Doc();
    doc.getMap('map').set('deep', nested(levels));
    doc.getText('text').insertEmbed(0, nested(levels));
    return Y.encodeStateAsUpdate(doc);
  };
  const loaded = docOf([await tool.ask('c', [updateWith(1000)])]);
  assert.equal(JSON.stringify(loaded.getMap('map').get('deep')), JSON.stringify(nested(1000)));
  await assert.rejects(tool.ask('c', [updateWith(1001)]), /more than 1,000 levels/);
});

test('the structs of length 0 that ywasm 0.18 writes for empty formatted text are left out', async () => {
  const written = [
    ['010405000601017404626f6c6404747275658405000086050004626f6c64046e756c6c440500016100', 'a'],
    [
      '0106050004010174016186050004626f6c6404747275658405010086050104626f6c64046e756c6cc4050005010162440500016300',
      'cab',
    ],
  ];
  for (const [hex, text] of written) {
    const doc = docOf([await asPassedOn(Buffer.from(hex, 'hex'))]);
    assert.equal(doc.getText('t').toString(), text);
  }
});

// About one small update in a thousand is valid in both formats, so the seeds are fixed.
test('updates in format v2 are refused', async () => {
  for (let seed = 1; seed <= 8; ++seed) {
    const { updates } = editedBySeveral(seed);
    const converted = [Y.mergeUpdates(updates), ...updates].map(Y.convertUpdateFormatV1ToV2);
    await Promise.all(converted.map((update) => assert.rejects(tool.ask('m', [update]), `seed ${seed}`)));
  }
});

test('a long text becomes as small as Yjs makes it', async () => {
  const { doc, updates } = typedByOne(30_000);
  const folder = await mkdtemp(path.join(tmpdir(), 'inkmesh-yjs-'));
  try {
    const file = path.join(folder, 'updates');
    await writeFile(file, fileOf(updates));
    const figures = await measure(file);
    console.log(figures);
    assert.ok(figures.bytes <= 1.02 * Y.encodeStateAsUpdate(doc).length, `${figures.bytes} bytes`);
    assert.ok(figures.updates_left <= 8, `${figures.updates_left} updates are left`);
    assert.ok(figures.written_bytes <= 10 * figures.bytes, `${figures.written_bytes} bytes were written`);
  } finally {
    await rm(folder, { recursive: true });
  }
});

/** The bytes with a few random changes. @param {Uint8Array} bytes @param {() => number} random */
function broken(bytes, random) {
  const below = (/** @type {number} */ end) => Math.floor(random() * end);
  const changed = [...bytes];
  for (let changes = 1 + below(3); changes > 0; --changes) {
    const at = below(changed.length);
    const kind = random();
    if (kind < 0.6) changed[at] = random() < 0.5 ? below(256) : changed[at] ^ (1 << below(8));
    else if (kind < 0.75) changed.splice(at, 1 + below(3));
    else if (kind < 0.9) changed.splice(at, 0, ...changed.slice(below(changed.length)).slice(0, 1 + below(8)));
    else changed.splice(at, 0, below(256));
  }
  return Uint8Array.from(changed);
}

/** What clients get from a node. Throws if the update is refused. @param {Uint8Array} update */
async function asPassedOn(update) {
  const isRegular = String.fromCharCode(...(await tool.ask('g', [update]))) === '1';
  return isRegular ? update : tool.ask('m', [update]);
}

/**
 * Whether a struct begins with clocks that the document has, and continues beyond them. Yjs throws if those clocks were in a deleted type, and the
 * struct claims another place. A node cannot tell: see docs/guarantees/security.md.
 * @param {Uint8Array} update @param {Map<number, number>} vector
 */
function crossesEnd(update, vector) {
  return Y.decodeUpdate(update).structs.some(({ id, length }) => {
    const end = vector.get(id.client) ?? 0;
    return id.clock < end && end < id.clock + length;
  });
}

test('an accepted update does no harm to a client', async () => {
  let accepted = 0;
  for (let seed = firstSeed; seed < firstSeed + rounds / 10; ++seed) {
    const { updates, random } = editedBySeveral(seed);
    const whole = Y.mergeUpdates(updates);
    const vector = Y.parseUpdateMeta(whole).to;
    const changed = [...updates, whole].flatMap((update) => Array.from({ length: 10 }, () => broken(update, random)));
    const answers = await Promise.allSettled(changed.map(asPassedOn));
    for (const [i, answer] of answers.entries()) {
      if (answer.status !== 'fulfilled') continue;
      ++accepted;
      const update = answer.value;
      const hex = Buffer.from(changed[i]).toString('hex');
      assert.doesNotThrow(() => docOf([update]), `YJS_SEED=${seed} ${hex}`);
      // A client that loads the document gets each clock once.
      const loaded = crossesEnd(update, vector) ? [await tool.ask('c', [whole, update])] : [whole, update];
      assert.doesNotThrow(() => docOf(loaded), `a loaded document, YJS_SEED=${seed} ${hex}`);
    }
  }
  assert.ok(accepted > rounds, `${accepted} were accepted`);
});
