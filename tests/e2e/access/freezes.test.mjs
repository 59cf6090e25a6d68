// Frozen drawings on three real nodes: every way to write is refused at every node, nothing that waits is lost, and the state lasts.
import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, it } from 'node:test';
import WebSocket from 'ws';
import * as Y from 'yjs';
import { InkmeshClient } from '../../../web/packages/client/inkmesh_client.js';
import { Client } from '../../../web/packages/server/client.js';
import { inkmesh } from '../support/cluster.mjs';
import { run, until } from '../support/process.mjs';
import { invite, makeLink, startWithSignIn } from '../support/sign_in.mjs';
import { docOf } from '../support/yjs_documents.mjs';
import { ALL_CLIENTS, HOCUSPOCUS, Y_WEBSOCKET, itWith, leave, openPage, sharedSocket } from '../support/yjs_pages.mjs';

let cluster;
let owner;
let backEnd;

before(async () => {
  cluster = await startWithSignIn({ nodes: 3 });
  owner = await invite(cluster, 'Ms Lee');
  backEnd = new Client(cluster.nodes[0].http, { token: owner.token });
});
after(async () => {
  backEnd?.close();
  await cluster?.stop();
});

/** Repeats a request while the node answers 503. Returns the status, and the problem if there is one. */
function call(node, token, target, body, method = 'POST') {
  return until(`an answer to ${target}`, async () => {
    const answer = await fetch(node.http + target, { method, body, headers: { authorization: `Bearer ${token}` } });
    const { problem = '' } = await answer.json();
    return answer.status !== 503 && `${answer.status} ${problem}`.trim();
  });
}
const FROZEN = '429 drawing_frozen';
const editLink = (drawing) => makeLink(cluster.nodes[0], owner.token, { ...drawing, right: 'write' });
const draw = (node, token, channel) => call(node, token, `/channels/${channel}/strokes`, '{"data":1}');

function insertion() {
  const doc = new Y.Doc();
  doc.getText('text').insert(0, 'a');
  return Y.encodeStateAsUpdate(doc);
}

it('from the answer on, each node refuses the strokes, files and updates of a link, and takes those of the owner', async () => {
  const room = `${owner.prefix}all`;
  const channel = `yjs:${room}`;
  const link = await editLink({ room });
  const board = `drawing_${owner.prefix}all`;
  const boardLink = await editLink({ channel: board });
  const writes = (node, token) =>
    Promise.all([
      draw(node, token === link ? boardLink : token, board),
      call(node, token === link ? boardLink : token, `/channels/${board}/files`, `${Math.random()}`),
      call(node, token, `/documents/${room}`, insertion()),
    ]);
  assert.equal(await call(cluster.nodes[0], link, `/channels/${channel}/freeze`), '403 right_missing');
  await backEnd.freeze({ room });
  await backEnd.freeze(board);
  for (const node of [...cluster.nodes].reverse()) {
    assert.deepEqual(await writes(node, link), [FROZEN, FROZEN, FROZEN], node.id);
    assert.deepEqual(await writes(node, owner.token), ['201', '201', '201'], node.id);
  }
  assert.equal(await call(cluster.nodes[0], link, `/channels/${channel}/unfreeze`), '403 right_missing');
  await backEnd.unfreeze(channel);
  await backEnd.unfreeze(board);
  for (const node of cluster.nodes) assert.deepEqual(await writes(node, link), ['201', '201', '201'], node.id);
});

it('every Yjs provider keeps its edit, and sends it afterwards', async () => {
  const room = `${owner.prefix}essay`;
  const token = await editLink({ room });
  const pages = ALL_CLIENTS.map((client) => openPage(client, cluster.nodes[1], room, { token }));
  await Promise.all(pages.map((page) => page.synced()));
  await backEnd.freeze({ room });
  const authors = async () => {
    const doc = new Y.Doc();
    Y.applyUpdate(doc, (await backEnd.document(room)).update);
    return doc.store.clients.size;
  };
  for (const page of pages) page.write('x');
  for (const page of pages.filter((_, i) => Y_WEBSOCKET.includes(ALL_CLIENTS[i])))
    await until('a refusal', () => page.closes.some(({ code, reason }) => code === 1013 && reason.endsWith('[drawing_frozen]')));
  assert.equal(await authors(), 0);
  await backEnd.unfreeze({ room });
  await until('all edits are stored', async () => (await authors()) === pages.length);
  leave(...pages);
});

itWith(HOCUSPOCUS, 'a frozen room keeps its socket, and is not saved until it is unfrozen', async (client) => {
  const [node] = cluster.nodes;
  const socket = sharedSocket(client, node);
  const [room, otherRoom] = ['frozen', 'other'].map((name) => `${owner.prefix}${name}-${client}`);
  const open = async (name) => openPage(client, node, name, { socket, token: await editLink({ room: name }) }).saved();
  const [page, other] = [await open(room), await open(otherRoom)];
  const stored = async () => docOf((await backEnd.document(room)).update).getText('text').toString();
  for (const word of ['one ', 'two ']) {
    const before = await stored();
    await backEnd.freeze({ room });
    for (const letter of word) {
      page.write(letter);
      other.write(letter);
      await other.saved();
    }
    assert.deepEqual([page.provider.unsyncedChanges, await stored()], [word.length, before]);
    await backEnd.unfreeze({ room });
    await page.saved();
    assert.deepEqual([page.provider.unsyncedChanges, await stored()], [0, before + word]);
  }
  assert.deepEqual([page.closes, page.refusals], [[], []]);
  leave(page, other);
  socket.destroy();
});

it('commands end with the cause, and do not wait for the end of the freeze', async () => {
  const channel = `drawing_${owner.prefix}commands`;
  const [{ http }] = cluster.nodes;
  const [file, strokes] = ['export.jsonl', 'strokes.jsonl'].map((name) => path.join(cluster.folder, name));
  await writeFile(strokes, '1\n');
  await backEnd.publish(channel, { points: [[1, 2]] });
  const exported = await run(inkmesh, ['export', http, channel], { env: { INKMESH_TOKEN: owner.token } });
  await writeFile(file, exported.stdout);
  await backEnd.freeze(channel);
  const env = { INKMESH_TOKEN: await editLink({ channel }) };
  for (const args of [['clear', http, channel, '--yes'], ['import', http, channel, file], ['draw', http, channel, strokes]]) {
    const { code, stderr } = await run(inkmesh, args, { env });
    assert.match(`${code} ${stderr}`, /^1 .*the drawing is frozen/s, args[0]);
  }
});

class Blocked extends WebSocket {
  constructor(url, protocols) {
    super(url.replace('/ws', '/blocked'), protocols);
  }
}

for (const [transport, options] of [['websocket', { WebSocket }], ['http', { WebSocket: Blocked, fallback: true }]]) {
  it(`the library is told the state first, and sends what waits afterwards: ${transport}`, async (t) => {
    const channel = `drawing_${owner.prefix}${transport}`;
    const teacher = new InkmeshClient({ urls: [cluster.nodes[0].ws], token: owner.token, WebSocket });
    const pupil = new InkmeshClient({ urls: [cluster.nodes[2].ws], token: await editLink({ channel }), ...options });
    t.after(() => [teacher, pupil].forEach((client) => client.close()));
    await teacher.publish(channel, 'task').acked;
    await teacher.freeze(channel);
    const told = [];
    const subscription = pupil.subscribe(channel);
    subscription.on('frozen', (frozen) => told.push(frozen));
    subscription.on('strokes', (strokes) => told.push(...strokes.map(({ data }) => data)));
    const acks = ['a', 'b'].map((data) => pupil.publish(channel, data).acked);
    await until('the refusal', () => pupil.state.trouble === 'drawing_frozen' && told.length === 2);
    assert.deepEqual([told, subscription.frozen, pupil.state.transport], [[true, 'task'], true, transport]);
    const later = pupil.subscribe(channel);
    const toldLater = [];
    later.on('frozen', (frozen) => toldLater.push(frozen));
    later.on('strokes', (strokes) => toldLater.push(strokes[0].data));
    await until('a later subscription has the same', () => later.state === 'live');
    assert.deepEqual(toldLater, [true, 'task']);
    later.close();
    await teacher.unfreeze(channel);
    await Promise.all(acks);
    await until('all has arrived', () => told.length === 5);
    assert.deepEqual(told, [true, 'task', false, 'a', 'b']);
  });
}

it('the state of an empty drawing reaches a node that was down, and lasts through restarts and a backup', async (t) => {
  const [frozen, thawed] = ['frozen', 'thawed'].map((name) => `drawing_${owner.prefix}${name}`);
  const links = await Promise.all([frozen, thawed].map((channel) => editLink({ channel })));
  await backEnd.freeze(thawed);
  await cluster.nodes[2].kill();
  await backEnd.freeze(frozen);
  await backEnd.unfreeze(thawed);
  // The first node writes its log to the tables when it stops.
  await Promise.all([cluster.nodes[0].stop(), cluster.nodes[1].kill()]);
  for (const node of cluster.nodes) node.start();
  await cluster.ready();
  for (const node of cluster.nodes)
    assert.deepEqual([await draw(node, links[0], frozen), await draw(node, links[1], thawed)], [FROZEN, '201'], node.id);

  const folder = path.join(cluster.folder, 'backup');
  const command = async ({ adminToken }, ...args) => {
    const { code, stderr } = await run(inkmesh, args, { env: { INKMESH_TOKEN: adminToken } });
    assert.equal(code, 0, stderr);
  };
  await command(cluster, 'backup', cluster.nodes[0].http, folder);
  const other = await startWithSignIn({ anonymous: '{"*": write}' });
  t.after(() => other.stop());
  await command(other, 'restore', folder, other.nodes[0].http, '--yes');
  const statusOf = async (channel) => (await fetch(`${other.nodes[0].http}/channels/${channel}/strokes`, { method: 'POST', body: '{"data":1}' })).status;
  assert.deepEqual([await statusOf(frozen), await statusOf(thawed)], [429, 201]);
});
