// A cursor that does not fit is never a delta, by any route. tests/sim/cursors_test.cpp has the cases with several nodes.
import assert from 'node:assert/strict';
import { cp, rm } from 'node:fs/promises';
import { after, before, it } from 'node:test';
import WebSocket from 'ws';
import { Editor, InkmeshClient } from '../../../web/packages/client/inkmesh.js';
import { withoutZeros } from '../support/checker.mjs';
import { Cluster, httpGet, inkmesh } from '../support/cluster.mjs';
import { followFeed } from '../support/listings.mjs';
import { answerOf, pageOf, publish } from '../support/plain.mjs';
import { run, until } from '../support/process.mjs';
import { Wire } from '../support/wire.mjs';

/** @type {Cluster} */
let cluster;
/** @type {import('../support/cluster.mjs').Node} */
let node;

before(async () => {
  cluster = await Cluster.start({ nodes: 1 });
  [node] = cluster.nodes;
});
after(() => cluster?.stop());

/** Returns the cursor after the strokes. @param {string} channel @param {...unknown} strokes */
async function draw(channel, ...strokes) {
  for (const data of strokes) await publish(node, channel, { data });
  return (await pageOf(node, channel, '')).cursor;
}

/** @param {string} channel @param {Record<string, number>} cursor @param {number} strokes Of the whole drawing. */
async function assertStartsOver(channel, cursor, strokes) {
  const json = JSON.stringify(cursor);
  const wire = await Wire.open(node.ws);
  assert.equal((await wire.ask({ type: 'subscribe', id: 1, channel, cursor })).mode, 'full');
  await wire.strokes(channel, strokes);
  await wire.close();
  const poll = await answerOf(node, `${channel}/events?once=1&wait=0`, { headers: { 'last-event-id': json } });
  assert.match(poll.text, /"mode":"full"/);
  const query = `cursor=${encodeURIComponent(json)}`;
  for (const target of [`strokes?${query}`, `strokes?${new URLSearchParams(cursor)}`, `events?plain=1&${query}`]) {
    const { status, json: error } = await answerOf(node, `${channel}/${target}`);
    assert.deepEqual([status, error.problem], [400, 'cursor_mismatch'], target);
  }
  const { stdout, stderr } = await run(inkmesh, ['tail', node.http, channel, '--once', '--cursor', json]);
  assert.equal(stdout.trim().split('\n').length, strokes);
  assert.match(stderr, /repeated from the first one[^]*the cursor is .*~identity/);
}

it('the cursor of another channel, prefix or list hides nothing', async () => {
  const ofOther = await draw('other', 1, 2);
  await draw('plan', 1, 2, 3);
  await assertStartsOver('plan', ofOther, 3);
  assert.equal((await pageOf(node, 'plan', `cursor=${JSON.stringify(withoutZeros(ofOther))}`)).strokes.length, 1, 'it has no label');

  const { cursor } = await followFeed(node, {}, { prefix: 'other' });
  await assertStartsOver('plan', cursor, 3);
  for (const wrong of [cursor, ofOther]) {
    const { changes, reset } = await followFeed(node, wrong, { prefix: 'plan' });
    assert.deepEqual([changes.map(({ channel }) => channel), reset], [['plan'], true]);
  }
  assert.equal((await httpGet(`${node.http}/channels?prefix=other&after=plan`)).status, 400);
});

it('a reader gets a labelled cursor wherever it starts', async () => {
  const labels = (/** @type {object} */ cursor) => Object.keys(cursor).filter((name) => name.endsWith('~identity'));
  const expected = labels(await draw('starts', 1, 2, 3));
  assert.equal(expected.length, 1);
  for (const start of [{}, { last: 1 }, { last: 9 }, { since: 1 }]) {
    const wire = await Wire.open(node.ws);
    const subscribed = await wire.ask({ type: 'subscribe', id: 1, channel: 'starts', ...start });
    const live = await wire.next('live');
    await wire.close();
    const query = new URLSearchParams(start);
    const page = await pageOf(node, 'starts', `${query}`);
    for (const { cursor } of [subscribed, live, page]) assert.deepEqual(labels(cursor), expected, `${query}`);
    const poll = await answerOf(node, `starts/events?once=1&wait=0&${query}`);
    for (const id of poll.text.match(/^id:.*/gm)) assert.ok(id.includes(expected[0]), `${query}: ${id}`);
  }
});

it('a program can clear a drawing by listing each entry of its cursor', async () => {
  const entries = Object.entries(await draw('cleared', 1, 2));
  await publish(node, 'cleared', { removes: Object.fromEntries(entries.map(([origin, seq]) => [origin, [[1, seq]]])) });
  assert.deepEqual((await pageOf(node, 'cleared', 'last=9&plain=1')).strokes, []);
});

it('after a rollback, readers drop what the node has lost, and the status says so', async (test) => {
  const snapshot = `${node.dataFolder}.snapshot`;
  const restart = async (/** @type {() => Promise<void>} */ meanwhile) => {
    await node.stop();
    await meanwhile();
    node.start();
    await node.ready();
  };
  const kept = await draw('board', 'kept');
  await restart(() => cp(node.dataFolder, snapshot, { recursive: true }));
  const cursor = await draw('board', 'lost');
  class Blocked extends WebSocket {
    /** @param {string} url */
    constructor(url) {
      super(`${url}/blocked`);
    }
  }
  const editors = await Promise.all([WebSocket, Blocked].map(async (Socket) => {
    const client = new InkmeshClient({ urls: [node.ws], WebSocket: Socket, fallback: Socket === Blocked });
    test.after(() => client.close());
    await client.ready;
    return new Editor(client, 'board');
  }));
  const allShow = (/** @type {string} */ text) => until(text, () => editors.every(({ strokes }) => strokes.map(({ data }) => data).join() === text));
  await allShow('kept,lost');

  await restart(async () => {
    await rm(node.dataFolder, { recursive: true });
    await cp(snapshot, node.dataFolder, { recursive: true });
  });
  await draw('board', 'new');
  await allShow('kept,new');
  await assertStartsOver('board', cursor, 2);
  assert.equal((await pageOf(node, 'board', `cursor=${JSON.stringify(kept)}`)).strokes.length, 1, 'an older cursor fits');
  await until('the note', async () => JSON.stringify(await node.status()).includes('cursors had strokes that no node has'));
});
