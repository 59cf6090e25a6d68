// Removals, and users that share a client, with real nodes. INKMESH_BIN is the program of the nodes.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import WebSocket from 'ws';
import { Cluster, httpGet } from '../../../tests/e2e/support/cluster.mjs';
import { until } from '../../../tests/e2e/support/process.mjs';
import { Random } from '../../../tests/faults/random.mjs';
import { Editor, InkmeshClient } from '../../packages/client/inkmesh.js';
import { Sharing, dataOf } from '../support/sharing.mjs';

const clients = [];
let cluster;
before(async () => (cluster = await Cluster.start({ nodes: 3, timerScale: 20 })));
after(async () => {
  for (const client of clients) client.close();
  await cluster?.stop();
});

/** A client of the node, or of the next one when that fails, that edits a channel. */
async function edit(channel, i = 0, { stay = false } = {}) {
  const urls = [...cluster.urls.slice(i), ...cluster.urls.slice(0, i)];
  const client = new InkmeshClient({ urls, stay, WebSocket });
  clients.push(client);
  const broken = [];
  client.on('violation', (violation) => broken.push(violation));
  client.on('refused', ({ op }, error) => broken.push({ op, error }));
  await client.ready;
  const editor = new Editor(client, channel);
  await editor.subscription.once('live');
  return { client, editor, broken, shown: () => editor.strokes.map(({ data }) => data).join(' ') };
}

const stored = (people) =>
  until('all changes are stored', () =>
    people.every(({ client, editor }) => client.state.waiting === 0 && editor.waiting.length === 0),
  );

test('undo, redo, erase and clear at three nodes, of which one is killed at a time: all show the same', async () => {
  let state = 17;
  const random = (n) => {
    state = (Math.imul(state, 1103515245) + 12345) & 0x7fffffff;
    return (state >> 8) % n;
  };
  const people = await Promise.all([0, 1, 2].map((i) => edit('drawing_random', i)));
  for (let step = 0; step < 300; ++step) {
    const { editor } = people[random(3)];
    const kind = random(20);
    if (kind < 10) editor.draw(`n${step}`);
    else if (kind < 13) editor.erase(editor.strokes.filter((_, i) => (i + step) % 8 === 0));
    else if (kind < 17) editor.undo();
    else if (kind < 19) editor.redo();
    else if (random(5) === 0) editor.clear();
    if (step % 100 === 50) await cluster.nodes[(step - 50) / 100].kill();
    if (step % 100 === 99) {
      for (const node of cluster.nodes) if (!node.running) node.start();
      await cluster.ready();
    }
    await new Promise((resolve) => setTimeout(resolve, 5));
  }
  // What the steps have left depends on when strokes arrived. These are there in any case.
  await stored(people);
  for (const [i, { editor }] of people.entries()) editor.draw(`a${i}`, `b${i}`);
  await stored(people);
  const late = await edit('drawing_random', 1);
  await until(
    'all show the same strokes',
    () => late.editor.strokes.length > 5 && people.every(({ shown }) => shown() === late.shown()),
  );
  for (const { broken } of [...people, late]) assert.deepEqual(broken, []);
});

/** Its handshakes fail, because nodes have no WebSocket at this path. */
class Blocked extends WebSocket {
  constructor(url, protocols) {
    super(`${url}-blocked`, protocols);
  }
}

for (const [transport, options] of Object.entries({ websocket: {}, http: { WebSocket: Blocked, fallback: true } })) {
  const connect = (isShared) => {
    const client = new InkmeshClient({ urls: cluster.urls, WebSocket, ...(isShared && options) });
    clients.push(client);
    return client;
  };

  test(`users of one client open, close and fail over in any order: ${transport}`, async () => {
    const shared = connect(true);
    await until('it is connected', () => shared.state.phase === 'connected');
    assert.equal(shared.state.transport, transport);
    const world = {
      connect: (isShared) => (isShared ? shared : connect()),
      failOver: (client) => client.state.phase === 'connected' && client._connection.leave(),
      pass: () => new Promise((resolve) => setTimeout(resolve, 10)),
      until,
    };
    const seed = Number(process.env.INKMESH_SHARING_SEED ?? 1);
    const sharing = new Sharing(world, new Random(seed), { channel: `drawing_sharing_${transport}` });
    await sharing.run(120);
    assert.ok(sharing.compared > 0);
  });

  test(`users of one client start at different places: ${transport}`, async () => {
    const [client, channel] = [connect(true), `drawing_starts_${transport}`];
    const acks = [];
    for (const n of [1, 2, 3, 4]) acks.push(await client.publish(channel, { n }).acked);
    const cursor = { [acks[0].origin]: acks[0].seq };
    const starts = [{ last: 1 }, { cursor: { a: -1 } }, { since: acks[2].ts }, { cursor }, { live: true }, {}];
    const users = starts.map((start) => ({ subscription: client.subscribe(channel, start), strokes: [] }));
    for (const { subscription, strokes } of users) subscription.on('strokes', (more) => strokes.push(...more));
    const [last, { subscription: invalid }, ...others] = users;
    await until('all are live', () => [last, ...others].every(({ subscription }) => subscription.complete));
    assert.equal(invalid.state, 'refused');
    client.publish(channel, { n: 5 });
    await until('all have the new stroke', () => [last, ...others].every((user) => dataOf(user).includes(5)));
    const shown = [last, ...others].map((user) => [...new Set(dataOf(user))].sort().join(''));
    assert.deepEqual(shown, ['45', '345', '2345', '5', '12345']);
  });
}

test('after nodes have deleted removed strokes, old and new readers show the same', async () => {
  const ann = await edit('drawing_gaps', 0, { stay: true }); // so each stroke is stored under one number
  const away = await edit('drawing_gaps', 1);
  // Nodes delete soon what was removed if it is at least 1,000 strokes, and otherwise after an hour.
  ann.editor.draw(...Array.from({ length: 1_200 }, (_, i) => `n${i}`));
  await stored([ann]);
  await until('the other client has all strokes', () => away.editor.strokes.length === 1_200);
  away.client.close();
  ann.editor.erase(ann.editor.strokes.filter((_, i) => i % 10 > 0));
  await stored([ann]);
  assert.equal(ann.editor.strokes.length, 120);
  const expected = ann.shown();
  await until('all nodes have gaps', async () => {
    const histories = await Promise.all(cluster.nodes.map((node) => node.history('drawing_gaps')));
    return histories.every(
      ({ strokes }) => strokes.some(({ first }) => first) && !JSON.stringify(strokes).includes('"n55"'),
    );
  });
  const late = await edit('drawing_gaps', 2);
  away.client.connect();
  await until('both show what is left', () => late.shown() === expected && away.shown() === expected);
  away.editor.clear();
  await until('the drawing is empty', () => ann.shown() === '' && late.shown() === '');
  for (const { broken } of [ann, late, away]) assert.deepEqual(broken, []);
});

test('a deleted channel ends for all clients, also for one that was offline', async () => {
  const ann = await edit('drawing_deleted');
  const bob = await edit('drawing_deleted', 1);
  const away = await edit('drawing_deleted', 2);
  ann.editor.draw('n1');
  await until('all have the stroke', () => [ann, bob, away].every(({ shown }) => shown() === 'n1'));
  away.client.close();
  away.editor.draw('late');
  const told = [ann, bob, away].map(({ editor }) => editor.once('deleted'));
  await ann.client.deleteChannel('drawing_deleted');
  for (const { id, http } of cluster.nodes) {
    await until(
      `${id} knows it`,
      async () => (await httpGet(`${http}/channels/drawing_deleted/strokes`)).status === 410,
    );
  }
  away.client.connect();
  await Promise.all(told);
  for (const { shown } of [ann, bob, away]) assert.equal(shown(), '');
  await until('the late stroke is refused', () => away.broken.length === 1);
  assert.equal(away.broken[0].error.code, 'deleted');
  await assert.rejects(ann.client.publish('drawing_deleted', 'again').acked, { code: 'deleted' });
});
