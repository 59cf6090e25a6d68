// Random documents, with Yjs as the judge: what src/yjs makes of updates must give the same document as the updates themselves.
//
// YJS_ROUNDS=100000 YJS_SEED=7 node --test tests/yjs/judge.test.mjs runs longer, with other documents.
import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { after, test } from 'node:test';
import * as Y from 'yjs';
import { editedBySeveral, typedByOne } from './people.mjs';
import { Tool, fileOf, measure } from './tool.mjs';

const rounds = Number(process.env.YJS_ROUNDS ?? 320);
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

test(`${rounds} random documents of three people`, async () => {
  const atOnce = 8; // so that Yjs works while the tool does
  for (let seed = firstSeed; seed < firstSeed + rounds; seed += atOnce) {
    await Promise.all(Array.from({ length: atOnce }, (_, i) => judge(seed + i)));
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

test('an accepted update does no harm to a client', async () => {
  let accepted = 0;
  for (let seed = firstSeed; seed < firstSeed + rounds / 10; ++seed) {
    const { updates, random } = editedBySeveral(seed);
    const whole = Y.mergeUpdates(updates);
    const changed = [...updates, whole].flatMap((update) => Array.from({ length: 10 }, () => broken(update, random)));
    const answers = await Promise.allSettled(changed.map((update) => tool.ask('m', [update])));
    for (const update of changed.filter((_, i) => answers[i].status === 'fulfilled')) {
      ++accepted;
      const hex = Buffer.from(update).toString('hex');
      assert.doesNotThrow(() => docOf([update]), `YJS_SEED=${seed} ${hex}`);
      assert.doesNotThrow(() => docOf([whole, update]), `a loaded document, YJS_SEED=${seed} ${hex}`);
    }
  }
  assert.ok(accepted > rounds, `${accepted} were accepted`);
});
