// Several subscriptions and Editors of one client and one channel. INKMESH_SHARING_SEED and INKMESH_SHARING_SEEDS select other seeds.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Random } from '../../tests/faults/random.mjs';
import { Editor, open } from '../packages/client/inkmesh.js';
import { URLS } from './support/client_fixture.mjs';
import { settle } from './support/fake_clock.mjs';
import { FakeBrowser } from './support/fake_indexed_db.mjs';
import { MemoryStorage } from './support/memory_storage.mjs';
import { Sharing, dataOf } from './support/sharing.mjs';
import { SteppingNodes } from './support/stepping_nodes.mjs';

const CHANNEL = 'drawing_a';
const { INKMESH_SHARING_SEED: first = 1, INKMESH_SHARING_SEEDS: count = 20 } = process.env;

async function forEachSeed(run) {
  for (let seed = Number(first); seed < Number(first) + Number(count); ++seed) {
    await run(new Random(seed)).catch((cause) => {
      throw new Error(`INKMESH_SHARING_SEED=${seed} INKMESH_SHARING_SEEDS=1 fails: ${cause.message}`, { cause });
    });
  }
}

/** Nodes with the strokes 1 to 3, their author, and another client. */
async function start(options) {
  const nodes = new SteppingNodes(new Random(1));
  const [author, client] = [nodes.connect(), nodes.connect(options)];
  const publish = (n) => {
    author.publish(CHANNEL, { n });
    return nodes.until(`stroke ${n}`);
  };
  for (const n of [1, 2, 3]) await publish(n);
  /** A subscription. `got` has the numbers of its strokes, and the names of its rare events. */
  const follow = (from) => {
    const subscription = client.subscribe(CHANNEL, from);
    const got = [];
    subscription.on('strokes', (strokes) => got.push(...dataOf({ strokes })));
    for (const name of ['reset', 'refused', 'deleted', 'closed']) subscription.on(name, () => got.push(name));
    return Object.assign(subscription, { got });
  };
  const requests = (type = 'subscribe') => nodes.sent(client, type).length;
  return { nodes, author, client, publish, follow, requests };
}

test('in any order and with failovers, each user gets what it would get from a client of its own', async () => {
  let compared = 0;
  await forEachSeed(async (random) => {
    const nodes = new SteppingNodes(random);
    nodes.busyShare = random.pick([0, 0.2]);
    const sharing = new Sharing(nodes, random, { channel: CHANNEL, hasTimedStarts: true });
    await sharing.run(120);
    compared += sharing.compared;
  });
  assert.ok(compared > count, `${compared} comparisons`);
});

test('Editors of one client undo and redo as Editors with clients of their own do', () =>
  forEachSeed(async (random) => {
    const worlds = [true, false].map((isShared) => {
      const nodes = new SteppingNodes(random);
      const shared = nodes.connect();
      return { nodes, editors: [0, 1].map(() => new Editor(isShared ? shared : nodes.connect(), CHANNEL)) };
    });
    for (let n = 0; n < 30; ++n) {
      const [who, place] = [random.whole(0, 1), random.next()];
      const change = random.pick(['draw', 'replace', 'replace', 'erase', 'undo', 'undo', 'redo']);
      for (const { nodes, editors } of worlds) {
        const editor = editors[who];
        const stroke = editor.strokes[Math.floor(place * editor.strokes.length)];
        if (change === 'undo' || change === 'redo') editor[change]();
        else if (change === 'draw' || !stroke) editor.draw({ n });
        else if (change === 'erase') editor.erase([stroke]);
        else editor.replace(stroke, { n });
        await nodes.until('the change has arrived');
      }
      const [shared, own] = worlds.map(({ editors }) => editors.map((one) => [dataOf(one), one.canUndo, one.canRedo]));
      assert.deepEqual(shared, own);
    }
  }));

test('a second Editor shows the whole drawing, and closing it leaves the first alone', async () => {
  const { nodes, client, publish, requests } = await start();
  const one = new Editor(client, CHANNEL);
  await nodes.until('the first is live');
  const states = [];
  one.subscription.on('state', () => states.push(one.subscription.state));
  const two = new Editor(client, CHANNEL);
  assert.deepEqual([two.subscription.state, two.subscription.complete], ['waiting', false]);
  await nodes.until('the second is live');
  assert.deepEqual([dataOf(two), two.subscription.complete], [[1, 2, 3], true]);
  two.close();
  two.on('changed', assert.fail);
  one.draw({ n: 4 });
  await publish(5);
  assert.deepEqual([dataOf(one).sort(), dataOf(two), states], [[1, 2, 3, 4, 5], [1, 2, 3], []]); // prettier-ignore
  assert.equal(requests('unsubscribe'), 0);
  one.close();
  assert.equal(requests('unsubscribe'), 1);
});

test('users that open a channel together share one request, also after a failover', async () => {
  const { nodes, client, follow, requests } = await start();
  const users = [follow(), follow(), follow()];
  await nodes.until('all are live');
  assert.equal(requests(), 1);
  nodes.failOver(client);
  await nodes.until('all are live again', () => users.every(({ state }) => state === 'live'));
  assert.equal(requests(), 2);
  for (const { got } of users) assert.deepEqual(got, [1, 2, 3]);
});

test('subscribe() still finds the state of an open channel, and its signals, without a request', async () => {
  const { nodes, author, client, follow, requests } = await start();
  const cursor = { [nodes.log[0].origin]: 1 };
  const reader = follow({ cursor, presence: true });
  assert.deepEqual(client.subscribe(CHANNEL).cursor, cursor);
  await nodes.until('it is live');
  for (const name of ['state', 'complete', 'cursor', 'present', 'total'])
    assert.deepEqual(client.subscribe(CHANNEL)[name], reader[name]);
  const heard = [];
  client.subscribe(CHANNEL).on('signal', ({ data }) => heard.push(data));
  client.subscribe(CHANNEL).on('presence', (_, { joined }) => heard.push(joined.map((one) => one.client)));
  author.signal(CHANNEL, 'hello');
  await nodes.until('the signal');
  author.subscribe(CHANNEL);
  await nodes.until('the author has joined');
  assert.deepEqual([heard, requests()], [['hello', [author.client]], 1]);
  client.subscribe(CHANNEL).on('reset', () => heard.push('reset'));
  client.subscribe(CHANNEL).restart();
  await nodes.until('it is live again', () => reader.state === 'live');
  assert.deepEqual([heard.includes('reset'), reader.got], [true, [2, 3, 'reset', 1, 2, 3]]);
});

test('a user of signals and presence keeps the channel open, and needs no stored strokes', async () => {
  const { nodes, author, client, follow } = await start();
  const reader = follow();
  const pointers = client.subscribe(CHANNEL, { presence: true });
  const heard = [];
  pointers.on('signal', ({ data }) => heard.push(data));
  reader.close();
  await nodes.until('it is live');
  nodes.failOver(client);
  await nodes.until('it is live again', () => pointers.state === 'live');
  author.signal(CHANNEL, 'hello');
  await nodes.until('the signal');
  assert.deepEqual([heard, pointers.total, nodes.sent(client, 'subscribe').at(-1).live], [['hello'], 1, true]);
});

test('unsubscribe() closes all users of the channel, and a listener may open it again', async () => {
  const { nodes, client, publish, follow, requests } = await start();
  const [one, two, idle] = [follow(), follow(), client.subscribe(CHANNEL)];
  await nodes.until('they are live');
  let again;
  one.on('closed', () => (again = follow({ last: 1 })));
  client.unsubscribe(CHANNEL);
  for (const user of [one, two, idle]) user.close();
  await nodes.until('the new one is live');
  await publish(4);
  for (const { got } of [one, two]) assert.deepEqual(got, [1, 2, 3, 'closed']);
  assert.deepEqual([idle.state, again.got, requests('unsubscribe')], ['closed', [3, 4], 1]);
});

test('a start at new strokes does not wait behind the request of another user', async () => {
  const { client, nodes, follow } = await start();
  follow();
  follow({ live: true });
  follow({ last: 2 });
  assert.deepEqual(
    nodes.sent(client, 'subscribe').map(({ live }) => live),
    [undefined, true],
  );
});

test('nobody waits for the replay of a user that has closed', async () => {
  const { client, nodes, follow } = await start();
  const one = follow();
  await nodes.until('it is live');
  follow().close();
  assert.deepEqual(nodes.sent(client, 'subscribe').at(-1).cursor, one.cursor);
});

test('cursors that do not fit into a message: all users still get each stroke once', async () => {
  const { client, nodes, publish, follow } = await start();
  const users = [follow(), follow({ last: 1 })];
  await nodes.until('they are live');
  nodes.network.limits = { message_bytes: 1_005 };
  nodes.failOver(client);
  await publish(4);
  await nodes.until('they are live again', () => users.every(({ state }) => state === 'live'));
  assert.deepEqual([users[0].got, users[1].got], [[1, 2, 3, 4], [3, 4]]); // prettier-ignore
});

test('a refusal and a deletion reach each user once, also one that comes later', async () => {
  const { nodes, client, follow } = await start({ token: 'first' });
  const one = follow();
  await nodes.until('it is live');
  nodes.isForbidden = true;
  await nodes.until('the refusal');
  const two = follow();
  await nodes.until('the second refusal');
  nodes.isForbidden = false;
  client.setToken('second');
  await nodes.until('the new token counts', () => two.state === 'live');
  nodes.isDeleted = true;
  await nodes.until('the deletion');
  assert.equal(client.subscribe(CHANNEL).state, 'deleted');
  const [three, late] = [follow(), client.subscribe(CHANNEL).once('deleted')];
  await nodes.until('the second deletion');
  await late;
  assert.deepEqual(one.got, [1, 2, 3, 'refused', 'deleted']);
  assert.deepEqual(two.got, ['refused', 1, 2, 3, 'deleted']);
  assert.deepEqual(three.got, ['deleted']);
});

test('a listener or a `prepare` that throws does not disturb the other users', async (t) => {
  const { nodes, client, follow } = await start();
  const thrown = [];
  const later = queueMicrotask;
  t.mock.method(globalThis, 'queueMicrotask', (run) =>
    later(() => (async () => run())().catch((one) => thrown.push(one))),
  );
  const fail = () => assert.fail('a bug of the application');
  follow().on('strokes', fail);
  new Editor(client, CHANNEL, { prepare: fail });
  const editor = new Editor(client, CHANNEL);
  await nodes.until('they are live');
  editor.draw({ n: 4 });
  await nodes.until('the stroke is stored');
  await settle();
  assert.deepEqual([dataOf(editor), editor.canUndo], [[1, 2, 3, 4], true]);
  assert.deepEqual(new Set(thrown.map(({ message }) => message)), new Set(['a bug of the application']));
});

test("offline, Editors show each other's changes at once, and those of a closed one survive a reload", async () => {
  const storage = new MemoryStorage();
  const { nodes, client } = await start({ storage, client: 'ann' });
  const [one, two] = [new Editor(client, CHANNEL), new Editor(client, CHANNEL)];
  await nodes.until('they are live');
  client.close();
  let shown;
  two.on('changed', () => (shown = dataOf(two)));
  one.draw({ n: 4 }, { n: 5 });
  one.erase([one.strokes[0]]);
  assert.deepEqual([shown, two.canUndo], [[2, 3, 4, 5], false]);
  two.replace(two.waiting[0], { n: 6 });
  const [op] = one.draw({ n: 7 });
  client.cancel(op);
  assert.deepEqual([dataOf(one), shown], [[2, 3, 5, 6], [2, 3, 5, 6]]); // prettier-ignore
  one.close();
  client.close();
  await settle();
  const reloaded = nodes.connect({ storage, client: 'ann' });
  await reloaded.ready;
  const editor = new Editor(reloaded, CHANNEL);
  await nodes.until('all is stored', () => reloaded.state.waiting === 0);
  assert.deepEqual([dataOf(editor), editor.waiting], [[2, 3, 5, 6], []]);
});

test('a refused change is rolled back in all Editors, and one with a reused op is published again once', async () => {
  const { nodes, client } = await start();
  const editors = [new Editor(client, CHANNEL), new Editor(client, CHANNEL)];
  await nodes.until('they are live');
  const refuse = async (code) => {
    const socket = nodes.network.last;
    socket.take({ type: 'error', id: socket.sent.pop().id, code, message: code });
    await settle();
    await nodes.until('they are live', () => editors.every(({ subscription }) => subscription.state === 'live'));
  };
  editors[1].replace(editors[1].strokes[0], { n: 4 });
  await refuse('forbidden');
  assert.deepEqual(editors.map(dataOf), [[1, 2, 3], [1, 2, 3]]); // prettier-ignore
  editors[1].draw({ n: 5 });
  await refuse('op_reused');
  assert.deepEqual(editors.map(dataOf), [[1, 2, 3, 5], [1, 2, 3, 5]]); // prettier-ignore
  editors[1].undo();
  assert.deepEqual(editors.map(dataOf), [[1, 2, 3], [1, 2, 3]]); // prettier-ignore
});

test("open() twice makes two clients, and a drawing's copy stays whole beside other users of its client", async () => {
  new FakeBrowser().install();
  const { nodes, publish } = await start();
  const options = { urls: URLS, WebSocket: nodes.network.WebSocket, clock: nodes.clock, fetch: assert.fail };
  const [gone, drawing] = await Promise.all([open(CHANNEL, options), open(CHANNEL, options)]);
  assert.notEqual(gone.client.client, drawing.client.client);
  gone.client.close();
  await nodes.until('it is live');
  const other = new Editor(drawing.client, CHANNEL);
  await publish(4);
  drawing.close();
  await publish(5);
  assert.deepEqual(dataOf(other), [1, 2, 3, 4, 5]);
  drawing.client.close();
  await settle();
  const again = await open(CHANNEL, options);
  assert.deepEqual(dataOf(again), [1, 2, 3, 4]);
  await nodes.until('it is live');
  assert.deepEqual(dataOf(again), [1, 2, 3, 4, 5]);
  again.client.close();
});
