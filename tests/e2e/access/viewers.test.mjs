// A caller with only `read` tries every route, at homes and at another node, and gets the present drawing and nothing that was erased.
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import * as Y from 'yjs';
import { Cluster, inkmesh } from '../support/cluster.mjs';
import { run, until } from '../support/process.mjs';
import { removesOf } from '../support/removes.mjs';
import { requireTokens } from '../support/tokens.mjs';
import { Wire } from '../support/wire.mjs';
import { LATEST, leave, openPage } from '../support/yjs_pages.mjs';

const [CHANNEL, ROOM] = ['drawing_plan', 'notes'];
const OF_TEXT = `yjs:${ROOM}`;

let cluster;
let writer;
let viewer;
/** What a viewer must not get: the erased texts, the name of the erased image, and the hash of a replaced stroke. */
let erased;
/** Cursors of the drawing, from before its first stroke was erased. */
const cursors = [{}];
let requests = 0;

async function call(node, token, target, body) {
  const sent = body instanceof Uint8Array ? body : JSON.stringify(body);
  return until(`an answer to ${target}`, async () => {
    const headers = { connection: 'close', ...(token && { authorization: `Bearer ${token}` }) };
    const answer = await fetch(node.http + target, { method: body ? 'POST' : 'GET', body: sent, headers });
    const text = await answer.text();
    return answer.status !== 503 && { status: answer.status, text };
  });
}

async function publish(fields, channel = CHANNEL) {
  const { status, text } = await call(cluster.nodes[++requests % 3], writer, `/channels/${channel}/strokes`, fields);
  assert.equal(status, 201, text);
  return JSON.parse(text);
}

before(async () => {
  const settings = { replicas: 2, ack: 2, documents: '[{rooms: "*", keep_deleted: true}]' };
  cluster = await Cluster.start({
    timerScale: 10,
    settings,
    async prepare(starting) {
      await requireTokens(starting);
      starting.settings.auth.anonymous = '{"*": read}';
    },
  });
  [writer, viewer] = ['write', 'read'].map((right) => cluster.issuer.token({ '*': right }));
  const [first] = cluster.nodes;
  const { file } = JSON.parse((await call(first, writer, `/channels/${CHANNEL}/files`, Buffer.from('SECRET image'))).text);
  erased = new RegExp(`SECRET|${file}|~original`);

  const oldest = await publish({ data: 'kept 1' });
  cursors.push({ [oldest.origin]: oldest.seq });
  const [note, image, card] = [await publish({ data: 'SECRET note' }), await publish({ data: { file } }), await publish({ data: 'SECRET card' })];
  const moved = await publish({ data: 'SECRET moved', removes: removesOf(card) });
  await publish({ data: 'kept 2', removes: removesOf(moved), replace: false });
  for (const stroke of [note, image]) await publish({ removes: removesOf(stroke) });
  const { client, op } = JSON.parse((await call(first, writer, `/channels/${CHANNEL}/strokes?removed=1`)).text).strokes.find(({ data }) => data === 'SECRET note');
  // The same stroke again, as after a lost acknowledgement.
  for (const node of cluster.nodes) await call(node, writer, `/channels/${CHANNEL}/strokes`, { client, op, data: 'SECRET note' });

  for (const data of [{ versionPart: 'SECRET part' }, { version: { delta: 'SECRET version' } }, 'kept 1', 'kept 2']) await publish({ data }, OF_TEXT);
  const doc = new Y.Doc({ gc: false });
  doc.getText('text').insert(0, 'SECRET kept 1, kept 2');
  doc.getText('text').delete(0, 7);
  await call(first, writer, `/documents/${ROOM}`, Y.encodeStateAsUpdate(doc));
});
after(() => cluster?.stop());

/** Everything that a subscription sends until it is live. */
async function replay(wire, channel, start) {
  assert.equal((await wire.ask({ type: 'subscribe', id: ++requests, channel, ...start })).type, 'subscribed');
  await wire.next('live');
  await wire.ask({ type: 'unsubscribe', id: ++requests, channel });
  return wire.received.splice(0).map(({ text }) => text).join();
}

async function tryEveryRoute() {
  const check = (text, route, present = /kept 2/) => {
    assert.doesNotMatch(text, erased, route);
    assert.match(text, present, route);
  };
  const starts = [...cursors.map((cursor) => ({ cursor })), { since: 1 }, { last: 2 }, { last: 50 }];
  const queryOf = ({ cursor, ...start }) => new URLSearchParams(cursor ? { cursor: JSON.stringify(cursor) } : start);
  for (const node of cluster.nodes) {
    for (const token of [viewer, undefined]) {
      const wire = await Wire.open(node.ws, { hello: 'viewer', token });
      for (const channel of [CHANNEL, OF_TEXT]) {
        const base = `/channels/${channel}`;
        for (const start of channel === CHANNEL ? starts : [{}, { last: 50 }]) {
          const query = queryOf(start);
          for (const route of [`strokes?${query}`, `events?once=1&wait=0&${query}`])
            check((await call(node, token, `${base}/${route}`)).text, `${node.id} ${channel} ${route}`);
          check(await replay(wire, channel, start), `${node.id} subscribes to ${channel} with ${query}`);
        }
        for (const route of ['strokes?last=50&plain=1', 'events?once=1&wait=0&plain=1', 'events?once=1&wait=0&plain=1&last=50'])
          check((await call(node, token, `${base}/${route}`)).text, `${node.id} ${channel} ${route}`);
      }
      await wire.close();
      for (const route of [`/channels/${CHANNEL}/strokes?removed=1`, `/channels/${CHANNEL}/files`, '/changes', '/channels', '/documents'])
        assert.equal((await call(node, token, route)).status, token ? 403 : 401, route);
      check((await call(node, token, `/documents/${ROOM}`)).text, `${node.id} sends the document`);
    }
    for (const client of LATEST) {
      const page = await openPage(client, node, ROOM, { token: viewer, doc: new Y.Doc({ gc: false }) }).synced();
      check(Buffer.from(Y.encodeStateAsUpdate(page.doc)).toString(), `${node.id} serves ${client}`);
      leave(page);
    }
    const exported = await run(inkmesh, ['export', node.http, CHANNEL, '--token', viewer]);
    check(exported.stdout, `export at ${node.id}: ${exported.stderr}`);

    for (const route of [`/channels/${CHANNEL}/strokes?removed=1`, `/channels/${OF_TEXT}/strokes?last=50&plain=1`, `/documents/${ROOM}`])
      assert.match((await call(node, writer, route)).text, /SECRET/, `a writer gets ${route}`);
  }
}

it('a viewer gets nothing that was erased or replaced', tryEveryRoute);

it('a subscription that loses the right to write gets no more versions of a text', async () => {
  const wire = await Wire.open(cluster.nodes[0].ws, { hello: 'demoted', token: writer });
  await wire.ask({ type: 'subscribe', id: 1, channel: OF_TEXT });
  await wire.next('live');
  assert.equal((await wire.ask({ type: 'token', id: 2, token: viewer })).type, 'token');
  wire.received.length = 0;
  for (const data of [{ version: { delta: 'SECRET later' } }, 'kept 3']) await call(cluster.nodes[0], writer, `/channels/${OF_TEXT}/strokes`, { data });
  await until('the last stroke', () => wire.received.some(({ text }) => text.includes('kept 3')));
  assert.doesNotMatch(wire.received.map(({ text }) => text).join(), erased);
  await wire.close();
});

async function restartAll() {
  await cluster.writeConfig();
  await Promise.all(cluster.nodes.map((node) => node.stop()));
  for (const node of cluster.nodes) node.start();
  await Promise.all(cluster.nodes.map((node) => node.ready()));
}

it('nor from nodes that have to load the drawing', async () => {
  await restartAll();
  await tryEveryRoute();
  assert.match((await call(cluster.nodes[0], writer, `/channels/${CHANNEL}/strokes`)).text, /SECRET/, 'it is not compacted yet');
});

it('nor after compaction', async () => {
  cluster.settings.storage = { ...cluster.settings.storage, compact_after_minutes: 0 };
  await restartAll();
  for (const node of cluster.nodes)
    await until(`${node.id} has compacted`, async () => !(await call(node, writer, `/channels/${CHANNEL}/strokes`)).text.includes('SECRET'));
  await tryEveryRoute();
});
