// What "Make room" and "Remove for good" remove, and what a link that must keep the history cannot make other pages remove.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fullInReason, fullInWords } from '../pages/common/full_words.js';
import { readStrokes, storedSinceGone } from '../packages/excalidraw/elements.js';
import { Remover, removalOf } from '../pages/removal/remover.js';
import { planRoom } from '../pages/removal/room.js';
import { strokesOf } from '../pages/board/history/scene.js';
import { Gone } from '../pages/pad/gone.js';

const ORIGIN = 'ws1~aaaaaaaa';
const [PHOTO, JUNK] = ['a', 'b'].map((digit) => digit.repeat(64));
const OWNER = { client: 'hers', user: 'ann' };
const GUEST = { client: 'his' };

const element = (id, more) => ({ e: { id, type: 'rectangle', version: 1, versionNonce: 1, ...more } });
const naming = ({ seq }) => ({ [ORIGIN]: [[seq, seq]] });

/** A drawing on a node, and a Remover for it. */
class Board {
  strokes = [];
  files = new Map();
  unsaved = [];
  isComplete = true;
  /** Runs before each request. */
  before = () => {};
  remover = new Remover(
    { client: this, channel: 'a', token: async () => 'token', unsaved: () => this.unsaved },
    async (method, path, { body }) => {
      this.before(method);
      if (method === 'POST') this.add(OWNER, undefined, JSON.parse(body).removes);
      if (method === 'DELETE') this.files.delete(path.slice(-64));
      const files = [...this.files].map(([file, size]) => ({ file, size }));
      return { json: async () => ({ files, more: false, complete: this.isComplete }) };
    },
  );

  add(person, data, removes) {
    const seq = this.strokes.length + 1;
    this.strokes.push({ origin: ORIGIN, seq, ts: seq, op: seq, ...person, ...(data && { data }), removes });
    return this.strokes.at(-1);
  }

  /** Returns the strokes of the file and of the shape. */
  addPhoto(person, id) {
    this.files.set(PHOTO, 5_000);
    return [this.add(person, { f: { id: 'f', hash: PHOTO } }), this.add(person, element(id, { fileId: 'f' }))];
  }

  async *history(_, { cursor }) {
    yield this.strokes.slice(cursor[ORIGIN] ?? 0);
    return { complete: this.isComplete };
  }

  /** The strokes that were removed permanently. */
  get expunged() {
    const ranges = this.strokes.flatMap(({ removes }) => removes?.['aaaaaaaa~expunged'] ?? []);
    return this.strokes.filter(({ seq }) => ranges.some(([first, last]) => first <= seq && seq <= last));
  }

  async plan(kind) {
    const sizes = await this.remover.listFiles();
    await this.remover.read();
    const plans = planRoom(this.remover.timeline, sizes, { unsaved: this.unsaved, user: 'ann', now: 100 });
    return plans.find((plan) => plan.kind === kind);
  }

  async makeRoom(kind) {
    await this.remover.carryOut(await this.plan(kind));
  }
}

test('a file is unused unless a stroke names it, also an erased one, or unsaved work does', async () => {
  const board = new Board();
  const [waiting, late] = ['c', 'd'].map((digit) => digit.repeat(64));
  for (const file of [PHOTO, JUNK, waiting, late]) board.files.set(file, 100);
  board.add(GUEST, undefined, naming(board.add(GUEST, { anyApp: PHOTO })));
  board.unsaved = [{ f: { id: 'f', hash: waiting } }];
  const plan = await board.plan('unused');
  assert.equal(plan.bytes, 200);
  board.add(GUEST, { f: { id: 'g', hash: late } }); // while the dialog is open
  await board.remover.carryOut(plan);
  assert.deepEqual([[...board.files.keys()], board.expunged], [[PHOTO, waiting, late], []]);
});

test('the history is what was erased before the dialog opened, with its images', async () => {
  const board = new Board();
  const [file, photo] = board.addPhoto(GUEST, 'photo');
  const erasure = board.add(GUEST, undefined, naming(photo));
  const [, later] = [board.add(OWNER, element('stays')), board.add(OWNER, element('later'))];
  const plan = await board.plan('erased');
  board.add(GUEST, undefined, naming(later));
  await board.remover.carryOut(plan);
  assert.deepEqual([board.expunged, board.files.size], [[file, photo, erasure], 0]);
});

test("a person's additions include useless removals, but not erasures or an image that others show", async () => {
  const board = new Board();
  const hers = board.add(OWNER, element('hers'));
  board.add(GUEST, undefined, naming(hers));
  const [, photo] = board.addPhoto(GUEST, 'photo');
  board.add(OWNER, element('copy', { fileId: 'f' }));
  const useless = board.add(GUEST, undefined, { 'x~replaced': [[1, 1]] });
  await board.makeRoom('person');
  assert.deepEqual([board.expunged, board.files.size], [[photo, useless], 1]);
});

test('one choice covers a guest with many names, and the history keeps what he has overwritten', async () => {
  const board = new Board();
  const hers = board.add(OWNER, element('hers'));
  const his = [1, 2, 3, 4].map((i) => board.add(GUEST, { ...element('hers'), by: `name ${i}` }, naming(hers)));
  await board.makeRoom('guests');
  assert.deepEqual(board.expunged, his);
  const reader = new Board();
  const asGap = ({ origin, seq, removes }) => ({ origin, seq, first: seq, removes });
  reader.strokes = board.strokes.map((one) => (his.includes(one) ? asGap(one) : one));
  await reader.remover.read();
  assert.deepEqual(reader.remover.timeline.at(hers.ts), [hers]);
});

test('nothing is offered while nodes may have more strokes or files', async () => {
  const board = new Board();
  board.isComplete = false;
  await assert.rejects(board.remover.listFiles(), { code: 'unavailable' });
  await assert.rejects(board.remover.read(), { code: 'unavailable' });
});

test('"Remove for good" takes a version that it had not seen, and the file after a failure', async () => {
  const board = new Board();
  const strokes = board.addPhoto(GUEST, 'photo');
  await board.remover.read();
  const announce = async () => strokes.push(board.add(GUEST, element('photo', { fileId: 'f', version: 2 })));
  const { remover } = board;
  const run = removalOf(remover, remover.timeline, (timeline) => strokesOf(new Set(['photo']), timeline), announce);
  board.before = (method) => assert.notEqual(method, 'DELETE', 'offline');
  await assert.rejects(run(), /offline/);
  board.before = () => {};
  await run();
  assert.deepEqual([board.expunged, board.files.size], [strokes, 0]);
});

test('an announcement of a permanent removal makes pages remove only what is stored after it', () => {
  const board = new Board();
  const place = [1, ORIGIN, 1];
  board.add(OWNER, element('hers'));
  board.add(OWNER, { at: place });
  board.add(GUEST, { gone: ['hers', `${ORIGIN} 1`] });
  const [shape, line] = [board.add(GUEST, element('hers')), board.add(GUEST, { at: place })];
  assert.deepEqual(storedSinceGone(readStrokes(board.strokes).returned, board.strokes), [shape]);
  const gone = new Gone();
  gone.watch({ strokes: board.strokes, forget() {}, on() {} }, async () => false);
  assert.deepEqual(
    board.strokes.filter((one) => gone.has(one)),
    [line],
  );
});

test('the message names the cause, and what this person can do', () => {
  const texts = new Proxy({}, { get: (_, name) => (name === 'fullDrawing' ? '{n}' : name) });
  const limit = fullInReason('reworded [drawing_full 1572864]');
  const store = fullInReason('reworded [node_full]');
  assert.equal(fullInReason('the node is short of memory'), undefined);
  for (const [full, person, words] of [
    [limit, { mayMakeRoom: true }, ['1.5\u00a0MiB', '', true]],
    [limit, { mayMakeRoom: false }, ['1.5\u00a0MiB', 'tellOwner', false]],
    [limit, { mayMakeRoom: false, isText: true }, ['1.5\u00a0MiB', 'deletedTakesRoom tellOwner', false]],
    [limit, { mayMakeRoom: true, isText: true }, ['1.5\u00a0MiB', 'deletedTakesRoom', true]],
    [store, { mayMakeRoom: true }, ['fullServer', 'tellAdministrator', false]],
  ])
    assert.deepEqual(Object.values(fullInWords(full, person, texts, 'en')), words);
});
