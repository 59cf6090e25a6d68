// Each check of the workloads and of the operator accepts a right answer and finds a wrong one. The nodes here are mocks.
import assert from 'node:assert/strict';
import { beforeEach, it } from 'node:test';
import { FaultChecker } from './clients.mjs';
import { FAULTS } from './faults.mjs';
import { insist } from './merges.mjs';
import { Operator, Stuck } from './operator.mjs';
import { stillServed } from './procedures.mjs';
import { Reader } from './reader.mjs';
import { Ban } from './workloads/ban.mjs';
import { Documents, agree, updateWith } from './workloads/documents.mjs';
import { Feed, idOf } from './workloads/feed.mjs';
import { Notes, poll } from './workloads/notes.mjs';
import { Readers } from './workloads/readers.mjs';
import { Removals } from './workloads/removals.mjs';
import { Revocations } from './workloads/revocations.mjs';

let checker;
let world;
beforeEach(() => {
  const journal = { nowMs: 0, note() {} };
  checker = new FaultChecker({ ack: 2, journal });
  world = { checker, journal, settings: {}, access: { token() {} } };
});

const answer = (status, body) => async () => ({ status, text: JSON.stringify(body) });
const startNode = (fields) => ({ id: 'ws1', child: { startedAt: checker.tick(), ...fields } });

function acknowledged(write = checker.newWrite('test')) {
  checker.acknowledge(write);
  return write;
}

function acknowledgedBan() {
  const ban = new Ban(checker, 'test');
  acknowledged(ban.write);
  return ban;
}

/** The violations that a check reports, as one text. */
async function found(check) {
  await check;
  return checker.violations.splice(0).join('\n');
}

it('a write is due once it is acknowledged, except while nodes that may have it are given up', () => {
  const write = checker.newWrite('test');
  const early = checker.tick();
  acknowledged(write);
  assert.deepEqual([checker.isDue(write, early), checker.isDue(write)], [false, true]);
  checker.excuseEarlierWrites();
  assert.deepEqual([checker.isDue(write), checker.isDue(acknowledged())], [false, true]);
  checker.requireAllWrites();
  assert.ok(checker.isDue(write));
});

it('after a loss of disks, a write is due if the backup or a surviving disk has it, or if it is newer', () => {
  const backedUp = acknowledged();
  const backupBegan = checker.tick();
  const [survivor, lost] = [acknowledged(), acknowledged()];
  const at = checker.excuseEarlierWrites();
  checker.survives(survivor);
  checker.recordLoss({ at, backupBegan });
  const writes = [backedUp, survivor, lost, acknowledged()];
  assert.deepEqual(writes.map((write) => checker.isDue(write)), [false, false, false, true]);
  checker.requireAllWrites();
  assert.deepEqual(writes.map((write) => checker.isDue(write)), [true, true, false, true]);
});

it('a node that awaits a restore may call a deleted drawing empty, but never serve its strokes', async () => {
  const note = { channel: 'n', deletion: acknowledgedBan() };
  const node = startNode({ lostAt: checker.tick() });
  const read = (strokes) => found(new Notes(world).read({ ...node, call: answer(200, { strokes, complete: true }) }, note));
  assert.equal(await read([]), '');
  assert.match(await read([{}]), /promise 9/);
  note.deletion.everywhereAt = checker.tick();
  assert.match(await read([]), /promise 9/);
});

it('a command may fail only with exit code 1, and only during faults', async () => {
  const calls = (isCalm, ...codes) => {
    const launch = () => ({ result: Promise.resolve({ code: codes.shift(), output: 'why' }) });
    const operator = { isCalm, launch, injector: { report() {} } };
    return insist(operator, { args: () => ['retire'], interruptions: [], isOver: () => false });
  };
  await calls(false, 1, 0);
  await assert.rejects(calls(true, 1, 0), /ended with 1 without any fault/);
  await assert.rejects(calls(false, 5, 0), /ended with 5 during a fault/);
});

it('a client may have seen a stroke that vanishes only if its node may have lost it', () => {
  checker.followers.set('ann c', { client: { name: 'ann', wanted: true }, channel: 'c', position: { 'ws1~a': 2 } });
  const difference = (seq) => checker.difference('c', [{ complete: true, cursor: { 'ws1~a': seq } }]);
  checker.mayLoseUnacknowledged('ws2');
  assert.match(difference(1), /ann on c/);
  checker.mayLoseUnacknowledged('ws1');
  assert.equal(difference(1), '');
  assert.match(difference(3), /ann on c/);
});

it('a client is told to start over only if a node may have lost a stroke that it has seen', () => {
  const client = { name: 'ann' };
  const startOver = () => checker.received(client, { type: 'subscribed', channel: 'c', mode: 'full', cursor: {} });
  checker.followers.set('ann c', { client, channel: 'c', position: { 'ws1~a': 2 } });
  checker.mayLoseUnacknowledged('ws2');
  startOver();
  assert.match(checker.violations.splice(0).join(), /came back with a cursor/);
  checker.mayLoseUnacknowledged('ws1');
  startOver();
  assert.deepEqual([checker.violations, checker.followers.get('ann c').position], [[], {}]);
});

it('finds removed strokes that return or stay readable, lost strokes, and holes', () => {
  const removals = new Removals(world);
  removals.shapes = [
    { data: 'kept', write: acknowledged() },
    { data: 'erased', write: acknowledged(), removal: acknowledged() },
  ];
  const [kept, erased] = ['kept', 'erased'].map((data, i) => ({ origin: 'a', seq: i + 1, data }));
  const removal = { origin: 'a', seq: 3, removes: { a: [[2, 2]] } };
  const gap = { ...removal, first: 2 };
  const copy = { ...erased, origin: 'b', seq: 1 };
  const errors = (...strokes) => removals.errorsOfHistory(strokes, checker.tick()).join();
  assert.equal(errors(kept, erased, copy, removal), '');
  assert.match(errors(kept, erased), /promise 8/);
  assert.match(errors(kept, gap, copy), /promise 8/);
  assert.match(errors({ ...gap, first: 1 }), /kept is missing/);
  assert.match(errors(kept, removal), /promise 1/);
  assert.match(errors(kept, kept), /promise 1/);
  removals.shapes[1].isPermanent = true;
  assert.equal(errors(kept, gap), '');
  assert.match(errors(kept, erased, removal), /readable/);
});

it('lets a removal miss its stroke only after a wrong clock, and only if it is unproven with an earlier time', () => {
  const stroke = { origin: 'ws1~abc', seq: 1, ts: 500, data: 'erased' };
  const errors = (name, ranges = [[1, 1]]) => {
    const removals = new Removals(world);
    removals.shapes = [{ data: 'erased', ack: stroke, write: acknowledged(), removal: acknowledged(), isPermanent: true }];
    return removals.errorsOfHistory([stroke, { origin: 'ws2~def', seq: 1, removes: { [name]: ranges } }], checker.tick()).join();
  };
  assert.match(errors('abc-499~unproven'), /promise 8/);
  checker.hadWrongClock = true;
  assert.equal(errors('abc-499~unproven'), '');
  assert.match(errors('abc-500~unproven'), /promise 8/);
  assert.match(errors('bc-499~unproven'), /promise 8/);
  assert.match(errors('abc-499~unproven', [[2, 9]]), /promise 8/);
});

it('finds a note that has lost a stroke, or that nobody deleted', async () => {
  const note = { channel: 'n', writes: [acknowledged(), checker.newWrite('test')] };
  const read = (...reply) => found(new Notes(world).read({ ...startNode(), call: answer(...reply) }, note));
  assert.equal(await read(200, { strokes: [{ data: 0 }], complete: true }), '');
  assert.equal(await read(200, { strokes: [], complete: false }), '');
  assert.match(await read(200, { strokes: [], complete: true }), /promise 3/);
  assert.match(await read(410), /nobody has deleted it/);
});

it('finds a deleted drawing that is served', async () => {
  const [first, second] = [startNode(), startNode()];
  const note = { channel: 'n', deletion: acknowledgedBan() };
  const read = (node, status) =>
    found(new Notes(world).read({ ...node, call: answer(status, { strokes: [{}], complete: true }) }, note));
  assert.equal(await read(first, 200), '');
  assert.equal(await read(first, 410), '');
  assert.match(await read(first, 200), /this process has refused it/);
  assert.match(await read(startNode(), 200), /before this process started/);
  note.deletion.everywhereAt = checker.tick();
  assert.match(await read(second, 200), /all nodes have refused it/);
});

it('finds a revoked token that is accepted', async () => {
  const entry = { claims: { sub: 'bob' }, ban: acknowledgedBan() };
  const attempt = (node, ...reply) =>
    found(new Revocations(world).tryToken({ ...node, call: answer(...reply) }, entry));
  const node = startNode();
  assert.equal(await attempt(node, 200), '');
  assert.equal(await attempt(node, 401, 'revoked'), '');
  assert.match(await attempt(node, 200), /this process has refused it/);
  assert.equal(await attempt(startNode({ startsWithResync: true }), 503), '');
  assert.match(await attempt(startNode({ startsWithResync: true }), 200), /before this process started/);
});

it('finds the same in the answer to a long poll', async () => {
  const note = { channel: 'n', writes: [acknowledged()] };
  const live = { type: 'live', complete: true };
  const read = (...messages) => {
    const block = (message) => `data: ${JSON.stringify(message)}\n${message.type === 'deleted' ? '' : 'id: {}\n'}\n`;
    const call = async () => ({ status: 200, text: messages.map(block).join('') });
    return found(new Notes(world).read({ ...startNode(), call }, note, poll));
  };
  assert.equal(await read({ type: 'stroke', data: 0 }, live), '');
  assert.equal(await read({ ...live, complete: false }), '');
  assert.match(await read(live), /promise 3/);
  assert.match(await read({ type: 'deleted' }), /nobody has deleted it/);
});

/** A reader of the channel `c` with a mock EventSource. Its functions return the violations that an event causes. */
function mockReader(test) {
  Object.assign(world, { readerUrls: ['https://balancer'], balancer: {} });
  const source = { readyState: 2, close() {} };
  const readers = new Readers(world);
  const reader = new Reader({ readers, name: 'r', channel: 'c', start: 0, open: () => source });
  test.after(() => reader.end());
  reader.on('message', (message) => checker.received(reader, message));
  const receive = (message, id) =>
    found(source.onmessage({ data: JSON.stringify({ channel: 'c', ...message }), lastEventId: JSON.stringify(id) }));
  return { reader, receive, receiveEmpty: () => found(source.onmessage({ data: '' })), fail: (code) => found(source.onerror({ code })) };
}

it('finds a stream with a wrong id, one that resumes elsewhere, and one that is complete too early', async (test) => {
  const { receive, fail } = mockReader(test);
  const subscribed = (cursor) => receive({ type: 'subscribed', mode: 'delta', cursor }, cursor);
  const live = () => receive({ type: 'live', cursor: { a: 1 }, complete: true }, { a: 1 });
  assert.equal(await subscribed({ a: 1 }), '');
  assert.match(await receive({ type: 'live', cursor: { a: 1 } }, { a: 2 }), /promise 2/);
  checker.publishes.set('c ann 2', { ack: { channel: 'c', origin: 'a', seq: 2 }, write: acknowledged() });
  assert.equal(await live(), '');
  assert.equal(await fail(503), '');
  assert.match(await subscribed({}), /came back with/);
  assert.match(await live(), /2 was acknowledged before the request/);
});

it('finds a client that dispatches an empty message', async (test) => {
  assert.match(await mockReader(test).receiveEmpty(), /without data/);
});

it('finds a stream that is refused without a reason', async (test) => {
  const unauthorized = { type: 'error', code: 'unauthorized' };
  assert.match(await mockReader(test).fail(400), /refused: status 400/);
  assert.match(await mockReader(test).fail(404), /refused: status 404/);
  assert.match(await mockReader(test).fail(410), /ended as deleted/);
  assert.match(await mockReader(test).receive({ type: 'deleted' }), /ended as deleted/);
  assert.match(await mockReader(test).receive(unauthorized), /ended as revoked/);
  const [revoked, withOldKey] = [mockReader(test), mockReader(test)];
  revoked.reader.mayEndAs = 'revoked';
  assert.equal(await revoked.receive(unauthorized), '');
  world.access.signer = {};
  assert.equal(await withOldKey.fail(401), '');
  assert.deepEqual([revoked.reader.ending, withOldKey.reader.ending], ['revoked', undefined]);
});

it('finds changes and deletions that a complete feed lacks', async () => {
  const note = { channel: 'n', writes: [acknowledged()] };
  const feed = new Feed(world, undefined, [note]);
  const page = (changes, complete = true) => {
    world.access.call = answer(200, { changes, complete, more: false });
    return found(feed.readPage({}));
  };
  const id = idOf('n');
  assert.equal(await page([], false), '');
  assert.equal(await page([{ id }]), '');
  note.writes.push(acknowledged());
  assert.match(await page([]), /lacks a change/);
  note.deletion = acknowledgedBan();
  assert.match(await page([{ id }]), /lacks the deletion/);
  assert.equal(await page([{ id, deleted: true }]), '');
  delete note.deletion;
  assert.match(await page([]), /lists n as deleted/);
});

it('finds documents that lack an edit or differ', async () => {
  const documents = new Documents(world);
  const read = (headers = {}) =>
    found(documents.read({ call: async () => ({ status: 200, headers, bytes: updateWith(0) }) }));
  documents.posted.push(acknowledged());
  assert.equal(await read(), '');
  documents.posted.push(acknowledged());
  assert.equal(await read({ 'inkmesh-complete': 'false' }), '');
  assert.match(await read(), /lacks the acknowledged edit 1/);
  assert.ok(agree(['<1><0>', '<1><2><0>'], 2));
  for (const texts of [['<0><1>', '<1><0>'], ['<0>', '<0>'], ['<0><0>'], [undefined]])
    assert.ok(!agree(texts, 2), String(texts));
});

it('finds a backup that lacks an earlier stroke, or has changed one', async () => {
  const draw = (op) => {
    checker.publishes.set(`c ann ${op}`, { channel: 'c', text: '1', write: acknowledged() });
    return { origin: 'ws1~a', seq: op, ts: op, client: 'ann', op, data: 1 };
  };
  const earlier = draw(1);
  const began = checker.tick();
  const later = draw(2);
  const check = (strokes) => found(checker.backedUp('the backup', 'c', strokes, began));
  assert.equal(await check([earlier]), '');
  assert.match(await check([later]), /lacks 1 strokes/);
  assert.match(await check([{ ...earlier, ts: 9 }]), /two contents/);
});

it('restored nodes must know the deletions and revocations from before the backup, but no later ones', () => {
  const earlier = acknowledgedBan();
  const began = checker.tick();
  const later = Object.assign(acknowledgedBan(), { everywhereAt: checker.tick() });
  checker.restoredTo = began;
  const reason = (ban) => ban.reasonToRefuse(startNode().child, checker.tick(), { hasCaughtUp: true });
  assert.match(reason(earlier), /acknowledged before/);
  assert.equal(reason(later), undefined);
});

it('finds a former member that serves', async () => {
  assert.deepEqual(await stillServed({ call: answer(503) }, 'c'), []);
  const call = async (route) => ({ status: route === '/channels/c/strokes' ? 200 : 503 });
  assert.deepEqual(await stillServed({ call }, 'c'), ['GET /channels/c/strokes']);
});

it('a last command may fail during faults, but not after them', async () => {
  const operator = new Operator({ balancer: {}, hosts: [] });
  const status = (codes, options) => {
    operator.inkmesh = async () => {
      operator.isCalm = true;
      return { code: codes.shift(), stdout: '{}' };
    };
    return operator.status(options);
  };
  operator.isCalm = false;
  await status([4, 0]);
  await assert.rejects(status([4, 0]), Stuck);
  await assert.rejects(status([0], { jq: () => false }), Stuck);
});

it('finds a node that does not notice a snapshot, or crashes without its folder', async () => {
  const snapshot = (lines) =>
    FAULTS.snapshot.afterRound({ checker, host: () => ({ logged: () => lines }) }, { resyncs: 1 }, { status() {} });
  assert.equal(await found(snapshot(2)), '');
  assert.match(await found(snapshot(1)), /has not noticed/);
  const folder = (exit) =>
    FAULTS.lost_folder.heal(
      { checker, host: () => ({ child: { exit }, kill() {} }), restart() {} },
      { how: 'deleted' },
    );
  assert.equal(await found(folder({ code: 70 })), '');
  assert.match(await found(folder({ signal: 'SIGBUS' })), /SIGBUS/);
});
