// `last` starts at the newest strokes: over WebSocket, in history pages, in event streams and in `inkmesh tail`.
// The command and the client library scroll back from there.
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import WebSocket from 'ws';
import { InkmeshClient } from '../../../web/packages/client/inkmesh.js';
import { Cluster, httpGet, inkmesh } from '../support/cluster.mjs';
import { EventStream, entriesOf } from '../support/events.mjs';
import { run } from '../support/process.mjs';
import { Wire } from '../support/wire.mjs';

/** @type {Cluster} */
let cluster;
/** @type {Wire[]} */
let authors;
let lastOp = 0;

before(async () => {
  cluster = await Cluster.start({ settings: { replicas: 2, ack: 2, limits: { publish_per_s: 20_000 } } });
  authors = await Promise.all(cluster.urls.map((/** @type {string} */ url, /** @type {number} */ node) => Wire.open(url, { hello: `author${node}` })));
});
after(async () => {
  await Promise.all((authors ?? []).map((author) => author.close()));
  await cluster?.stop();
});

/** @param {number} node @param {string} channel @param {object} content `data`, `removes` or both. */
async function publish(node, channel, content) {
  const ack = await authors[node].ask({ type: 'publish', id: ++lastOp, op: lastOp, channel, ...content });
  assert.equal(ack.type, 'ack', ack.text);
  return ack;
}

/**
 * The data of the strokes that are not removed, in the order of painting.
 * @param {any[]} entries
 */
function painted(entries) {
  const isRemoved = (/** @type {any} */ { origin, seq }) => entries.some(({ removes }) =>
    removes?.[origin]?.some((/** @type {number[]} */ [first, last]) => first <= seq && seq <= last));
  return entries.filter((entry) => 'data' in entry && !isRemoved(entry)).sort((a, b) => a.ts - b.ts).map(({ data }) => data);
}

/** @param {number} node @param {string} channel @param {object} start */
async function subscribe(node, channel, start) {
  const wire = await Wire.open(cluster.urls[node]);
  const { mode } = await wire.ask({ type: 'subscribe', id: 1, channel, ...start });
  await wire.next((/** @type {any} */ message) => message.type === 'live' && message.complete);
  return { wire, mode, entries: wire.received.splice(0).flatMap(entriesOf) };
}

/** @param {number} node @param {string} channel @param {string} query */
const page = async (node, channel, query) => JSON.parse((await httpGet(`${cluster.nodes[node].http}/channels/${channel}/strokes?${query}`)).text);

it('every node gives the newest strokes that are not removed, also the one that is no home', async () => {
  // One channel for each node and way of reading, so that the reader is the first to use a node that is no home.
  for (const node of [0, 1, 2]) {
    const [first, second] = [(node + 1) % 3, (node + 2) % 3];
    const isHome = async (/** @type {string} */ channel) => {
      const { wire } = await subscribe(first, channel, {});
      const { homes } = JSON.parse((await httpGet(`${cluster.nodes[first].http}/status?channel=${channel}`)).text).channel;
      await wire.close();
      return homes.includes(cluster.nodes[node].id);
    };
    let number = 0;
    const draw = async () => {
      while (await isHome(`chat_${node}_${++number}`));
      const channel = `chat_${node}_${number}`;
      const acks = [];
      for (let data = 1; data <= 6; ++data) acks.push(await publish(data % 2 ? first : second, channel, { data }));
      await publish(second, channel, { removes: { [acks[4].origin]: [[acks[4].seq, acks[4].seq]] } });
      return channel;
    };
    const channel = await draw();
    const { wire, mode, entries } = await subscribe(node, channel, { last: 3 });
    assert.deepEqual([mode, painted(entries)], ['last', [3, 4, 6]]);
    await publish(first, channel, { data: 7 });
    assert.deepEqual(painted(await wire.strokes(channel, 1)), [7]);
    await wire.close();
    assert.deepEqual(painted((await page(first, channel, 'last=2')).strokes), [6, 7]);

    const { strokes, complete } = await page(node, await draw(), 'last=2');
    assert.deepEqual([painted(strokes), complete], [[4, 6], true]);
  }
});

it('pages, streams and the command start at the same strokes', async () => {
  const acks = await Promise.all(Array.from({ length: 1300 }, (_, data) => publish(0, 'long', { data })));
  await publish(0, 'long', { removes: { [acks[0].origin]: [[1, 100], [1299, 1299]] } });
  const first = await page(1, 'long', 'last=1100');
  const second = await page(2, 'long', `last=1100&cursor=${encodeURIComponent(JSON.stringify(first.cursor))}`);
  assert.deepEqual([first.more, second.more], [true, false]);
  const shown = painted([...first.strokes, ...second.strokes]);
  assert.deepEqual([shown.length, shown[0], shown.at(-2)], [1100, 199, 1297]);
  assert.deepEqual((await page(1, 'long', 'last=0')).strokes, []);
  assert.deepEqual(painted((await page(1, 'long', 'last=2&removed=1')).strokes), [1297, 1299]);

  const poll = await EventStream.open(`${cluster.nodes[2].http}/channels/long/events?last=2&once=1&wait=0`);
  await poll.ended;
  poll.socket.destroy();
  assert.deepEqual(painted(poll.entries), [1297, 1299]);

  const { code, stdout, stderr } = await run(inkmesh, ['tail', cluster.nodes[1].http, 'long', '--last', '2', '--once']);
  assert.equal(code, 0, stderr);
  assert.deepEqual(painted(stdout.trim().split('\n').map((/** @type {string} */ line) => JSON.parse(line))), [1297, 1299]);
});

it('the command and the client library scroll back at any node, across short pages', async (test) => {
  const acks = await Promise.all(Array.from({ length: 1200 }, (_, data) => publish(0, 'scroll', { data })));
  await publish(0, 'scroll', { removes: { [acks[50].origin]: [[acks[50].seq, acks[50].seq]] } });
  const all = acks.map((_, data) => data).filter((data) => data !== 50);
  const expected = [all.slice(-2), all.slice(-1102, -2), all.slice(0, -1102)];

  const tail = async (/** @type {number} */ node, /** @type {string[]} */ ...options) => {
    const { code, stdout, stderr } = await run(inkmesh, ['tail', cluster.nodes[node].http, 'scroll', ...options]);
    const entries = stdout.split('\n').filter(Boolean).map((/** @type {string} */ line) => JSON.parse(line));
    const data = entries.filter((/** @type {any} */ entry) => 'data' in entry).map((/** @type {any} */ entry) => entry.data);
    return { code, stderr, data, option: /--before=\S+/.exec(stderr)?.[0] ?? assert.ok(code > 0 || /no earlier/.test(stderr), stderr) };
  };
  const newest = await tail(0, '--last', '2', '--once');
  const middle = await tail(1, '--last', '1100', `${newest.option}`);
  const oldest = await tail(2, '--last', '1100', `${middle.option}`);
  assert.deepEqual([newest, middle, oldest].map(({ code, data }) => [code, data]), expected.map((data) => [0, data]));
  assert.match(oldest.stderr, /there are no earlier strokes/);
  for (const [code, ...options] of [[2, newest.option], [2, '--last', '2', '--before', ''], [2, '--last', '2', '--before', 'null'], [1, '--last', '2', '--before', 'yester~day']]) {
    const refused = await tail(0, ...options.map(String));
    assert.deepEqual([refused.code, refused.data], [code, []], refused.stderr);
    assert.match(refused.stderr, /before/);
  }

  const client = new InkmeshClient({ urls: cluster.urls, WebSocket });
  test.after(() => client.close());
  let position = null;
  for (const [i, last] of [2, 1100, 1100].entries()) {
    const { strokes, before: earlier } = await client.page('scroll', { last, before: position });
    assert.deepEqual(strokes.map(({ data }) => data), expected[i]);
    position = earlier;
  }
  assert.equal(position, null);
});
