// The parts of inkmesh-socketio that need no cluster.
import assert from 'node:assert/strict';
import { EventEmitter } from 'node:events';
import { test } from 'node:test';
import { Decoder, Encoder } from 'socket.io-parser';
import { decode, encode } from '../packages/socketio/codec.js';
import { Expiry } from '../packages/socketio/expiry.js';
import { Inbox } from '../packages/socketio/inbox.js';
import { Intake } from '../packages/socketio/intake.js';
import { Joining } from '../packages/socketio/joining.js';
import { LineQueue } from '../packages/socketio/lines.js';
import { Links } from '../packages/socketio/links.js';
import { positionOf } from '../packages/socketio/offsets.js';
import { Reader, isPart } from '../packages/socketio/reader.js';
import { RecoveryLog } from '../packages/socketio/recovery.js';
import { GRACE_MS, Requests } from '../packages/socketio/requests.js';
import { Servers } from '../packages/socketio/servers.js';
import { Emitter, createAdapter } from '../packages/socketio/index.js';
import { settingsOf } from '../packages/socketio/settings.js';
import { SharedCalls } from '../packages/socketio/shared_calls.js';
import { Writer } from '../packages/socketio/writer.js';

const [A, B] = ['sender_a', 'sender_b'];
const MINUTE = 60_000;

/** A reader, and a function that gives it part `n` of sender A as a stroke with this place. */
function reading(cursor = {}) {
  const got = [];
  const reader = new Reader(5 * MINUTE, { line: (_, line) => got.push(line), lost: () => got.push('lost') });
  const take = ([origin, seq], n, after, text = `${n}\n`, more = {}) => {
    cursor[origin] = seq;
    reader.take([{ from: A, n, after, text, ts: 1e9, ...more }], cursor);
  };
  return { got, take, tick: (ms) => reader.tick(ms, cursor) };
}

test('parts that overtake each other after a failover are sorted, and second copies are dropped', () => {
  const { got, take } = reading();
  take(['y', 1], 2, ['x', 1]);
  take(['y', 2], 3, ['y', 1]);
  assert.deepEqual(got, []);
  take(['x', 1], 1);
  take(['x', 2], 2, ['x', 1]);
  assert.deepEqual(got, ['1', '2', '3']);
});

test('a reader that begins within a line begins with the next one', () => {
  const { got, take } = reading({ x: 6 });
  take(['x', 7], 7, ['x', 6], 'middle', { continues: true });
  take(['x', 8], 8, ['x', 7], 'end\nwho', { continues: true });
  take(['x', 9], 9, ['x', 8], 'le\n', { continues: true });
  assert.deepEqual(got, ['whole']);
});

test('parts that were removed, or do not come for a minute, are reported', () => {
  const { got, take, tick } = reading();
  take(['x', 1], 1, undefined, 'begin');
  take(['x', 3], 3, ['x', 2]);
  take(['y', 1], 5, ['x', 4]);
  tick(MINUTE - 1);
  assert.deepEqual(got, ['lost', '3']);
  tick(1);
  assert.deepEqual(got, ['lost', '3', 'lost', '5']);
});

test('an old copy from a forgotten sender is not delivered again', () => {
  const { got, take, tick } = reading();
  take(['x', 1], 1);
  tick(11 * MINUTE);
  take(['y', 1], 1, undefined, '1\n', { ts: 1e9 + 1e6 });
  take(['x', 2], 2, ['x', 1], '2\n', { ts: 1e9 + 11_000 * MINUTE });
  assert.deepEqual(got, ['1', '2']);
});

test('a writer without a node keeps 64 MiB, and reports once that it drops more', () => {
  const reports = [];
  const writer = new Writer({ on() {} }, { report: (text) => reports.push(text) }, assert.fail);
  const line = 'x'.repeat(1 << 20);
  assert.equal(Array.from({ length: 70 }, () => writer.write(line)).filter(Boolean).length, 63);
  assert.equal(reports.length, 1);
});

test('a writer reconnects when the node has lowered its rate, but not for other refusals', async () => {
  for (const [code, expected] of [
    ['rate_limited', 1],
    ['unavailable', 0],
  ]) {
    let failovers = 0;
    const answer = await new Promise((published) => {
      const client = { _request: (_, answered) => published(answered) };
      const connection = { on() {}, client, limits: { publish_per_s: 2_000 }, failOver: () => ++failovers };
      new Writer(connection, { report: assert.fail }, assert.fail).write('event');
    });
    answer({ type: 'error', code, message: 'later', retry_ms: MINUTE });
    assert.equal(failovers, expected, code);
  }
});

test('a part waits for a predecessor that a node has refused', () => {
  const { got, take } = reading({ x: 6 });
  take(['x', 7], 8, ['x', 6], '8\n', { pending: 1 });
  take(['x', 8], 7, ['x', 6]);
  assert.deepEqual(got, ['7', '8']);
});

/** Requests, and their list of servers. `got` has all calls of the listeners, and the reports. */
function requesting(t) {
  let now = 0;
  const timers = [];
  t.mock.method(performance, 'now', () => now);
  t.mock.method(globalThis, 'setTimeout', (run, ms) => timers.push({ run, at: now + ms }) && { unref() {} });
  const runTimer = () => {
    const { run, at } = timers.sort((a, b) => a.at - b.at).shift();
    now = at;
    run();
  };
  const got = [];
  const note = (value) => void got.push(value);
  const servers = new Servers('this_one', {
    forgotten() {},
    report: (text) => note(`left out ${text.split(/[ ,]/)[2]}`),
  });
  const host = { isCurrent: () => true, isSettled: () => host.isCurrent(), failed: assert.fail };
  const requests = new Requests(servers, host);
  const list = (...ids) => {
    servers.update(ids.map((id) => ({ client: `socketio:${id}.2`, node: 'ws1' })));
    requests.check();
  };
  const open = (more) => requests.open(1, 2_000, { ask: note, answer: note, end: note, ...more });
  return { got, runTimer, servers, host, requests, list, open };
}

test('a request asks the servers of the first current list, and none that starts later', (t) => {
  const { got, host, requests, list, open } = requesting(t);
  list(A);
  host.isCurrent = () => false;
  open();
  for (const from of [A, A]) requests.answered(from, { request: 1, result: 'done' });
  host.isCurrent = () => true;
  list(A, B);
  list(A, B, 'sender_c');
  requests.answered(B, { request: 1, result: 'absent' });
  assert.deepEqual(got, [A, 'done', B, 'absent', []]);
});

test('a request fails for each connected server with its namespace, and outlasts a failover', (t) => {
  const start = ({ runTimer }) => runTimer();
  const reachesLimit = ({ runTimer }) => {
    while (performance.now() < 2_000) runTimer();
  };
  const answers = ({ requests }) => requests.answered(A, { request: 1, result: 'done' });
  const hasClients = ({ requests }) => requests.answered(A, { request: 1, result: 'done', data: 2 });
  const losesNode = ({ host }) => (host.isCurrent = () => false);
  const nodeFails = ({ host }) => (host.isSettled = () => false);
  const failsOver = ({ requests }) => requests.delayed([A]);
  const otherStarts = ({ requests }) => requests.delayed([B]);
  const vanishes = ({ list }) => list();
  const closes = ({ servers, list }) => (servers.setClosed(A, true), list());
  const isGivenUp = ({ servers, requests }) => (servers.tick(1_000, true), requests.check());
  const hasNamespace = ({ servers }) => servers.setNamespaces(A, ['/', '/chat']);
  const lacksNamespace = ({ servers }) => servers.setNamespaces(A, ['/']);
  // The end and the missing servers. A broadcast has the last pair.
  for (const [steps, ...outcomes] of [
    [[start], [2_000, [A]]],
    [
      [start, answers],
      [100, []],
    ],
    [
      [start, hasClients],
      [2_000, [A]],
    ],
    [
      [start, otherStarts],
      [2_000, [A]],
    ],
    [
      [start, vanishes, isGivenUp],
      [2_000, [A]],
    ],
    [
      [start, closes],
      [2_000, [A]],
    ],
    [
      [vanishes, start, isGivenUp],
      [100, []],
    ],
    [[closes], [0, []]],
    [
      [losesNode, answers],
      [0, []],
    ],
    [[hasNamespace], [2_000, [A]]],
    [[lacksNamespace], [1_700, []]],
    [
      [lacksNamespace, hasClients],
      [2_000, [A]],
    ],
    [
      [lacksNamespace, nodeFails],
      [2_000, [A]],
    ],
    [
      [start, nodeFails, vanishes, isGivenUp],
      [100, []],
    ],
    [[vanishes], [2_000 + GRACE_MS, [A]], [1_700, []]],
    [[failsOver], [4_000, [A]], [2_000, [A]]],
    [
      [start, nodeFails, vanishes, reachesLimit, answers],
      [2_000, []],
      [2_000, [A]],
    ],
    [[losesNode], [2_000 + GRACE_MS, undefined], [2_000, undefined]],
  ]) {
    for (const isBroadcast of [false, true]) {
      const server = requesting(t);
      const ends = [];
      const end = (missing) => ends.push([performance.now(), missing]);
      server.list(A);
      server.open({ nsp: '/chat', isBroadcast, answer: (_, clients) => clients, end });
      for (const step of steps) step(server);
      while (server.requests.size > 0) server.runTimer();
      assert.deepEqual(ends, [outcomes.at(isBroadcast ? -1 : 0)], `${steps.map(({ name }) => name)} ${isBroadcast}`);
      t.mock.restoreAll();
    }
  }
});

test('requests that wait for the strokes of a dead server are dropped', (t) => {
  let now = 0;
  t.mock.method(performance, 'now', () => now);
  let lines = 0;
  const got = [];
  const inbox = new Inbox({ linesOf: () => lines }, (_, line) => got.push(line));
  inbox.add(A, Inbox.numbered(1, 'old'));
  now = 2 * MINUTE;
  inbox.add(B, Inbox.numbered(1, 'recent'));
  now = 11 * MINUTE;
  inbox.expire();
  lines = 1;
  for (const from of [A, B]) inbox.release(from);
  assert.deepEqual(got, ['recent']);
});

test('a request for a socket of this server does not wait for a server that has vanished', async (t) => {
  const { got, list, open } = requesting(t);
  list(A);
  list();
  open({ skipsAbsent: true });
  await Promise.resolve();
  assert.deepEqual(got, [A, `left out ${A}`, []]);
});

test('a server that has vanished is awaited briefly, or as long as a failover takes, and is reported once', (t) => {
  const { got, servers, list } = requesting(t);
  list(A);
  list();
  servers.tick(500, true);
  servers.learn([{ client: `socketio:${B}.2`, node: 'ws2' }]);
  servers.tick(3_500, false);
  assert.deepEqual([servers.ids, got], [[A, B], []]);
  for (let i = 0; i < 2; ++i) servers.tick(1, true);
  assert.deepEqual([servers.ids, got], [[], [`left out ${A}`, `left out ${B}`]]);
  list(A);
  assert.deepEqual(servers.ids, [A]);
});

test('a starting server waits for a failover unless it is told of all servers, and reports a missing node', (t) => {
  const { servers } = requesting(t);
  /** The first second at which it is ready, and the number of reports. */
  const join = (presence, greeting) => {
    let [second, reports] = [0, 0];
    const healthy = { isCurrent: true, isSettled: true, mayHideFailure: false, unreachable: [] };
    const joining = new Joining({ servers, presence: { ...healthy, ...presence } }, () => ++reports);
    if (greeting) joining.greeted(A, greeting);
    while (second < 99 && !joining.end(1_000 * second)) ++second;
    return [second, reports];
  };
  assert.deepEqual(join({}), [0, 0]);
  assert.deepEqual(join({ unreachable: ['ws2'] }), [0, 1]);
  for (const presence of [{ isSettled: false }, { mayHideFailure: true }]) {
    assert.deepEqual(join(presence), [10, 1]);
    assert.deepEqual(join(presence, { isPartial: true }), [10, 1]);
    assert.deepEqual(join(presence, {}), [0, 0]);
  }
});

test('calls that wait for an equal one share the next answer', async () => {
  const calls = new SharedCalls(1_000);
  let started = 0;
  assert.deepEqual(await Promise.all([0, 1, 2].map(() => calls.run('key', async () => ++started))), [1, 2, 2]);
});

test('links deliver each line once and in order while signals are lost, repeated and reordered', async () => {
  let seed = 7;
  const random = (below) => (seed = (seed * 48_271) % 0x7fffffff) % below;
  const signals = [];
  const ends = [A, B].map((id) => {
    const client = { _connection: { send: ({ data }) => signals.push({ client: id, data }) } };
    const connection = Object.assign(new EventEmitter(), { id, client, limits: { signal_per_s: 1e9 } });
    const got = [];
    return { connection, got, links: new Links(connection, 'channel', (_, line) => got.push(line)) };
  });
  const lines = Array.from({ length: 300 }, (_, i) => `${i}${'😀"'.repeat(random(30) === 0 ? 50_000 : random(9))}`);
  for (let step = 0; ends.some(({ got }) => got.length < lines.length); ++step) {
    assert.ok(step < 10_000, 'the links are stuck');
    if (step < lines.length) [B, A].forEach((to, i) => ends[i].links.write(to, to, lines[step]));
    if (step % 3 === 0) for (const { connection } of ends) connection.emit('tick');
    await new Promise(setImmediate);
    for (const signal of signals.splice(0)) {
      assert.ok(Buffer.byteLength(JSON.stringify(signal.data)) <= 65_536);
      if (random(10) === 0) signals.push(signal);
      if (random(10) > 0) for (const { links } of ends) links.take(signal);
    }
  }
  for (const { got } of ends) assert.deepEqual(got, lines);
});

function recovering({ retentionMs = 5 * MINUTE, send = assert.fail, report = assert.fail } = {}) {
  const clock = { now: 1e12 };
  const host = { id: 'a_server', send };
  const log = new RecoveryLog({ retentionMs, disconnectionMs: 2 * MINUTE, report }, host, () => clock.now);
  log.isComplete = true;
  const add = (from, count, line) => {
    const event = { type: 'event', nsp: '/', data: [`${from.at(-1)}${count}`], count };
    log.addEvent(from, event, line ?? encode(event), clock.now);
  };
  const pass = (ms) => {
    clock.now += ms;
    log.tick();
  };
  return { log, add, pass, missed: (offset) => log.advance(positionOf(offset), '/', []) };
}

test('an offset is right at a server where the events came in another order, and so are those of repeated events', () => {
  const [first, second] = [recovering(), recovering()];
  first.add(A, 1);
  first.add(A, 2);
  const { offset } = first.log;
  second.add(B, 1);
  second.add(A, 1);
  assert.equal(second.log.hasReached(positionOf(offset), { seen: [] }), false);
  second.add(A, 2);
  second.add(A, 3);
  assert.equal(second.log.hasReached(positionOf(offset), { seen: [] }), true);
  const [[b1, between], [a3, last], ...rest] = second.missed(offset);
  assert.deepEqual([b1, a3, rest], ['b1', 'a3', []]);
  assert.deepEqual([second.missed(between), second.missed(last)], [[['a3', last]], []]);
});

test('no session is recovered if events after its offset are gone', () => {
  for (const lose of [
    ({ pass }) => pass(5 * MINUTE),
    ({ log }) => log.lost(),
    ({ add }) => [2, 3].forEach((count) => add(A, count, 'x'.repeat(40 << 20))),
    ({ add }) => [1, 2].forEach((count) => add(B, count, 'x'.repeat(40 << 20))),
  ]) {
    const server = recovering();
    server.add(A, 1);
    const position = positionOf(server.log.offset);
    assert.equal(server.log.covers(position), true);
    lose(server);
    assert.equal(server.log.covers(position), false, `${lose}`);
  }
});

test('a session is recovered with 256 processes that send all the time, and not with more', () => {
  for (const length of [256, 257]) {
    const reports = [];
    const { log, add, missed } = recovering({ send: () => true, report: (text) => reports.push(text) });
    const senders = Array.from({ length }, (_, i) => `busy${1000 + i}`);
    let offset;
    for (let count = 1; count <= 10; ++count) {
      for (const from of senders) {
        add(from, count);
        ({ offset } = log);
      }
    }
    for (const from of senders) add(from, 11);
    assert.equal(positionOf(offset) && missed(offset).length, length === 256 ? 256 : undefined);
    assert.equal(
      reports.some((text) => text.includes('too many processes')),
      length > 256,
    );
  }
});

test('parts wait behind a missing one until they have 64 MiB, and then the loss is reported', () => {
  const { got, take } = reading();
  const text = '\n'.padStart(1 << 20);
  take(['x', 1], 1);
  for (let seq = 1; seq <= 64; ++seq) {
    assert.equal(got.length, 1);
    take(['y', seq], seq + 2, seq === 1 ? ['x', 2] : ['y', seq - 1], text);
  }
  assert.deepEqual([got[1], got.length], ['lost', 66]);
});

test('recovery starts without the earlier events if the history of a working cluster stays incomplete', () => {
  const [connection, subscription, presence] = [new EventEmitter(), new EventEmitter(), { isCurrent: false }];
  const got = [];
  const listener = { lost: () => got.push('lost'), complete: (isWhole) => got.push(isWhole) };
  new Intake({ connection, presence, subscribe: () => subscription }, { retentionMs: 5 * MINUTE }, listener);
  const afterTicks = (count) => Array.from({ length: count }, () => connection.emit('tick')) && got;
  subscription.emit('live', { complete: false });
  assert.deepEqual(afterTicks(100), []);
  presence.isCurrent = true;
  assert.deepEqual(afterTicks(10), []);
  assert.deepEqual(afterTicks(100), ['lost', false]);
});

test('an idle sender leaves the offsets, and its next event is recovered', () => {
  const { log, add, pass, missed } = recovering();
  add(A, 1);
  pass(6 * MINUTE);
  const { offset } = log;
  assert.equal(positionOf(offset).counts.size, 0);
  add(A, 2);
  assert.equal(log.covers(positionOf(offset)), true);
  assert.equal(missed(offset)[0][0], 'a2');
});

test('senders that have gone leave the offsets, which stay exact at a server with another order', () => {
  const checkpoints = [];
  const [first, second] = [recovering({ send: ({ data }) => checkpoints.push(data) }), recovering()];
  const senders = Array.from({ length: 300 }, (_, i) => `gone${1000 + i}`);
  const offsets = senders.map((from) => (first.add(from, 1), first.log.offset));
  assert.ok(offsets.every(({ length }) => length < 100));
  second.log.isComplete = false; // it makes no offsets of its own
  for (const from of [...senders].reverse()) second.add(from, 1, encode({ type: 'event', data: [from] }));
  assert.equal(second.log.hasReached(positionOf(offsets[100]), { seen: [] }), false);
  for (const checkpoint of checkpoints) second.log.checkpoints.add('a_server', checkpoint);
  for (const i of [0, 7, 8, 100, 299]) {
    assert.equal(second.log.hasReached(positionOf(offsets[i]), { seen: [] }), true);
    assert.deepEqual(
      second.missed(offsets[i]).map(([from]) => from),
      senders.slice(i + 1).reverse(),
    );
  }
});

test('a server with a longer retention does not repeat the events of senders that another has forgotten', () => {
  const servers = [recovering(), recovering({ retentionMs: 60 * MINUTE })];
  for (const { add, pass } of servers) {
    add(A, 1);
    pass(6 * MINUTE);
  }
  const [{ log: short }, { log, add }] = servers;
  log.addSession({ nsp: '/', data: short.nextSession('pid', {}) }, '');
  add(A, 2);
  assert.deepEqual(
    log.advance(positionOf(short.offset), '/', [], 'pid').map(([name]) => name),
    ['a2'],
  );
});

test('a session belongs to its namespace, expires, and is not brought back by a late copy', () => {
  const { log, pass } = recovering();
  const add = (data) => log.addSession({ nsp: '/', data }, encode({ type: 'session', data }));
  add({ pid: 'used', at: 1e12 + 1 });
  for (const pid of ['used', 'free']) add({ pid, at: 1e12, state: { sid: pid } });
  assert.deepEqual([log.session('/', 'used'), log.session('/admin', 'free')], [undefined, undefined]);
  assert.equal(log.session('/', 'free').state.sid, 'free');
  pass(2 * MINUTE + 1);
  assert.equal(log.session('/', 'free'), undefined);
});

test('values that JSON would change survive, in proportion to their size', () => {
  const data = [
    new Date(7),
    new Map([[1n, /x/g]]),
    { none: undefined, ['k'.repeat(2_000)]: Array(500).fill(-0) },
    NaN,
    2n,
  ];
  const line = encode({ type: 'answer', data }, true);
  assert.deepEqual(decode(line).data, data);
  assert.ok(line.length < 20_000);
  assert.deepEqual(decode(encode({ type: 'answer', data: new Map([['timer', () => {}]]) }, true)).data, {});
});

test('what toJSON() returns arrives as the default parser of Socket.IO would send it', () => {
  function sent(value) {
    const decoder = new Decoder();
    let received;
    decoder.on('decoded', ({ data }) => (received = data[1]));
    for (const frame of new Encoder().encode({ type: 2, nsp: '/', data: ['event', value] }))
      decoder.add(ArrayBuffer.isView(frame) ? Buffer.from(frame.buffer, frame.byteOffset, frame.byteLength) : frame);
    return received;
  }
  class Holder {
    constructor(value) {
      this.value = value;
    }
    toJSON() {
      return this.value;
    }
  }
  const wrappers = [(value) => new Holder([value]), (value) => ({ toJSON: () => ({ value }) }), (value) => ({ value })];
  for (const leaf of [
    Buffer.from('a'),
    new Uint16Array([1, 2]),
    'text',
    null,
    { toJSON: 'a field', file: Buffer.alloc(1) },
  ]) {
    const inner = [new Holder(leaf), { toJSON: () => leaf }];
    for (const value of [...inner, ...inner.flatMap((one) => wrappers.map((wrap) => wrap(one)))]) {
      for (const values of [undefined, true])
        assert.deepEqual(sent(decode(encode({ type: 'event', data: value }, values)).data), sent(value));
    }
  }
});

test('toJSON() is called once and with its key, as by JSON.stringify()', () => {
  for (const values of [undefined, true]) {
    const data = () => {
      let calls = 0;
      const counted = { toJSON: (key) => ({ key, calls: ++calls }) };
      return { a: counted, list: [counted, { toJSON: () => counted }], none: { toJSON() {} } };
    };
    assert.equal(JSON.stringify(decode(encode({ type: 'answer', data: data() }, values)).data), JSON.stringify(data()));
  }
});

test('answers that nobody waits for any more leave the queue', () => {
  const queue = new LineQueue();
  for (const [line, deadline] of [['begun', 1], ['late', 1], ['awaited', 3], ['always']]) queue.add(line, deadline);
  queue.expire(2);
  assert.deepEqual([queue.take().text, queue.length], ['begun\n\nawaited\nalways\n', 0]);
});

test('old events are removed without a report if the node is busy at first', async () => {
  const answers = [503, 200, 200].map((status) => new Response('{"strokes":[],"cursor":{"x":7}}', { status }));
  const removed = [];
  const client = {
    state: { phase: 'connected', url: 'ws://127.0.0.1/ws' },
    _token: { get() {} },
    publish: (_channel, _data, { removes }) => ({ acked: removed.push(removes.x) }),
  };
  const settings = { channel: 'app', retentionMs: 5 * MINUTE, timeoutMs: MINUTE, report: assert.fail };
  const expiry = new Expiry({ client, fetch: () => answers.shift() }, settings);
  expiry.note(1e15);
  await expiry.stop();
  assert.deepEqual(removed, [[[1, 7]]]);
});

test('a process that may not remove old events names the remedy, unless others remove them in time', async () => {
  for (const [minutes, expected] of [
    [6, /^$/],
    [11, /pile up.*`admin` on app/],
  ]) {
    const page = { strokes: [{ origin: 'x', seq: 7, ts: 1e15 - 1_000 * minutes * MINUTE, data: 1 }], cursor: { x: 7 } };
    const client = {
      state: { phase: 'connected', url: 'ws://127.0.0.1/ws' },
      _token: { get() {} },
      publish: () => ({ acked: Promise.reject(Object.assign(new Error('needs admin'), { code: 'forbidden' })) }),
    };
    const reports = [];
    const settings = {
      channel: 'app',
      retentionMs: 5 * MINUTE,
      timeoutMs: MINUTE,
      report: (text) => reports.push(text),
    };
    const expiry = new Expiry({ client, fetch: () => Response.json(page) }, settings);
    expiry.note(1e15);
    await expiry.stop();
    assert.match(reports.join(), expected);
  }
});

test('wrong options are named', () => {
  const discover = 'http://127.0.0.1:8081';
  assert.throws(() => settingsOf(), /address of a node/);
  assert.throws(() => settingsOf({ discover, channel: 'a b' }), /bad_channel/);
  assert.throws(() => settingsOf({ discover, requestsTimeout: '5s' }), /requestsTimeout is 5s; expected 1 to/);
  assert.throws(() => settingsOf({ discover, retention: 3 * MINUTE }, 2 * MINUTE), /retention .* expected 240000/);
  assert.throws(() => settingsOf({ discover, strictRequests: false }), /Remove `strictRequests`, and catch/);
  assert.equal(settingsOf({ discover }, 60 * MINUTE).retentionMs, 63 * MINUTE);
});

test('mutated lines, parts and offsets are refused or well-formed, and reach no prototype', () => {
  let seed = 1;
  const random = (below) => (seed = (seed * 48_271) % 0x7fffffff) % below;
  const WORDS = ['', '"__proto__"', '"constructor"', 'null', '[]', '{}', '-1', '1e999', '.', ',', '"', '[', ']'];
  const mutated = (text) => {
    const tokens = text.match(/"[^"]*"|\w+|./g);
    for (let i = random(3); i >= 0; --i) tokens[random(tokens.length)] = WORDS[random(WORDS.length)];
    return tokens.join('');
  };
  const attempt = (parse) => {
    try {
      return parse();
    } catch (error) {
      return void assert.ok(error instanceof SyntaxError || error instanceof TypeError, error);
    }
  };
  const line = encode({ type: 'event', rooms: ['room'], data: ['event', { file: Buffer.from('bytes') }] });
  const part = JSON.stringify({ from: A, n: 2, after: ['x', 1], text: 'line\n' });
  const names = Object.getOwnPropertyNames(Object.prototype);
  const { log, add } = recovering();
  add(A, 1);
  const reader = new Reader(MINUTE, { line() {}, lost() {} });
  for (let i = 0; i < 3_000; ++i) {
    const message = attempt(() => decode(mutated(line)));
    if (message) assert.ok(typeof message.type === 'string' && Array.isArray(message.rooms ?? []));
    const data = attempt(() => JSON.parse(mutated(part)));
    if (isPart(data)) reader.take([{ ...data, ts: 0 }], { x: i % 2 });
    const position = positionOf(mutated(log.offset));
    if (position) assert.ok([position.at, ...position.counts.values()].every(Number.isSafeInteger));
  }
  assert.throws(() => decode('[{"type":"event"},[[["__proto__","__proto__"],""]]]'), /no place/);
  assert.deepEqual(Object.getOwnPropertyNames(Object.prototype), names);
});

test('the adapter and the emitter refuse an unknown option', () => {
  for (const make of [createAdapter, (options) => new Emitter(options)]) {
    for (const [name, message] of [
      ['chanel', /chanel, nearest: channel$/],
      ['requestTimeout', /nearest: requestsTimeout$/],
      ['prefix', /prefix, known: .* channel /],
    ])
      assert.throws(() => make({ discover: 'http://127.0.0.1:1', [name]: 'shop' }), { name: 'TypeError', message });
  }
});

test('an option for Redis is refused only if ignoring it could put two applications on one channel', (t) => {
  const discover = 'http://a';
  const warn = t.mock.method(process, 'emitWarning', () => {});
  assert.throws(() => settingsOf({ discover, key: 'shop' }), /no option `key`. `channel` keeps/);
  assert.throws(() => settingsOf({ discover: [discover, 'http://b'] }), /`urls` takes several/);
  for (const more of [
    { key: 'shop', channel: 'shop' },
    { key: 'socket.io' },
    { parser: {} },
    { strictRequests: true },
    { other: undefined },
    { x_own: 1 },
  ])
    assert.equal(settingsOf({ discover, ...more }).channel, more.channel ?? 'socket.io');
  assert.deepEqual(
    warn.mock.calls.map(({ arguments: [text] }) => text.split('`')[1]),
    ['key', 'parser'],
  );
  const timeouts = ['300', 0, null].map((requestsTimeout) => settingsOf({ discover, requestsTimeout }).timeoutMs);
  assert.deepEqual(timeouts, [300, 5_000, 5_000]);
});

test('an onError that throws or rejects does not end the process', async (t) => {
  const printed = t.mock.method(console, 'error', () => {});
  for (const onError of [assert.fail, (error) => Promise.reject(error)])
    settingsOf({ discover: 'http://a', onError }).report('trouble');
  await new Promise(setImmediate);
  assert.equal(printed.mock.callCount(), 2);
});
