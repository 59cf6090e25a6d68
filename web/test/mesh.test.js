// The cluster page without a browser: what it computes from the nodes' answers, and where it puts the nodes.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { strokesOf, summarize } from '../pages/mesh/figures.js';
import { Happenings } from '../pages/mesh/happenings.js';
import { curve, placeNodes, pointAt } from '../pages/mesh/layout.js';
import { routeOf } from '../pages/mesh/lists.js';
import { Watch } from '../pages/mesh/watch.js';

const IDS = ['ws1', 'ws2', 'ws3'];
const counts = (strokes) => ({ strokes, bytes: strokes * 100 });

/** The /status of a node. `sent`: to each peer, as [interest, home, standin, signals]. */
function statusOf(node, { epoch = 'a', accepted = 0, sent = {}, down = [], channels = [], lag = {}, ...more } = {}) {
  const peers = IDS.filter((id) => id !== node).map((id) => {
    const [interest, home, standin, signals] = sent[id] ?? [0, 0, 0, 0];
    const forwarded = { interest: counts(interest), home: counts(home), standin: counts(standin), signals };
    return { id, state: down.includes(id) ? 'down' : 'up', lag_strokes: lag[id] ?? 0, forwarded };
  });
  return {
    node,
    epoch,
    ready: true,
    problems: [],
    nodes: IDS.map((id) => ({ id, client: `${id}.test:80` })),
    peers,
    busy_channels: channels,
    connections: 1,
    strokes: { accepted },
    store: { strokes: accepted },
    ...more,
  };
}

const watched = (id, ...answers) => ({
  id,
  client: `${id}.test:80`,
  isNew: true,
  answers: answers.map((status, i) => ({ at: i * 1_000, status })),
});
const channel = (strokes, { signals = 0, subscribers = 1, homes = ['ws1', 'ws3'], interested = [] } = {}) => ({
  channel: 'drawing_demo',
  subscribers,
  strokes,
  signals,
  homes,
  standins: [],
  interested,
});

test('rates are means of the last answers; dots stand for what came since the last one', () => {
  const counter = (n) => statusOf('ws1', { accepted: n, sent: { ws2: [n, 2 * n, 0, 3 * n] } });
  const { nodes, flows } = summarize([watched('ws1', counter(10), counter(10), counter(14))]);
  assert.equal(nodes[0].strokesPerS, 2);
  const flow = flows.find(({ to }) => to === 'ws2');
  assert.deepEqual(flow.perS, { interest: 2, home: 4, standin: 0, signals: 6 });
  assert.deepEqual(flow.fresh, { interest: 4, home: 8, standin: 0, signals: 12 });
  assert.equal(strokesOf(flow.fresh), 12);
});

test('the first answer of a node has no rate, however high its counters are', () => {
  const { nodes, flows } = summarize([watched('ws1', statusOf('ws1', { accepted: 9e9, sent: { ws2: [5, 5, 5, 5] } }))]);
  assert.equal(nodes[0].strokesPerS, 0);
  assert.ok(flows.every(({ perS, fresh }) => strokesOf(perS) === 0 && strokesOf(fresh) === 0));
});

test('an answer that is not new sends no dots again', () => {
  const node = watched('ws1', statusOf('ws1'), statusOf('ws1', { sent: { ws2: [7, 0, 0, 0] } }));
  const sent = () => summarize([node]).flows.reduce((sum, { fresh }) => sum + strokesOf(fresh), 0);
  assert.equal(sent(), 7);
  node.isNew = false;
  assert.equal(sent(), 0);
});

test('a drawing goes to nodes that have it open and to its homes, and nowhere else', () => {
  const at = (node, strokes, subscribers, signals = 0) =>
    statusOf(node, { channels: [channel(strokes, { subscribers, signals, interested: ['ws1'] })] });
  const { drawings } = summarize([
    watched('ws1', at('ws1', 0, 1), at('ws1', 5, 1, 8)),
    watched('ws2', statusOf('ws2'), statusOf('ws2')),
    watched('ws3', statusOf('ws3'), statusOf('ws3')),
  ]);
  assert.equal(drawings.length, 1);
  assert.deepEqual(drawings[0].openAt, ['ws1']);
  assert.deepEqual(
    drawings[0].flows.map(({ from, to, perS }) => [from, to, perS]),
    [['ws1', 'ws3', { interest: 0, home: 5, standin: 0, signals: 0 }]],
  );
});

test('nodes that tell no names tell of the drawing that the page has named', async () => {
  const at = (strokes) => ({ ...statusOf('ws1'), busy_channels: undefined, channel: channel(strokes) });
  const { drawings, hasDrawings } = summarize([watched('ws1', at(1), at(5))]);
  assert.deepEqual([drawings[0].strokesPerS, hasDrawings], [4, false]);

  const asked = [];
  const options = { fetch: fakeFetch(answering(), asked), channel: 'drawing_u:5Lya' };
  await new Watch('http://ws1.test/mesh?board=会', options).poll();
  assert.deepEqual(asked, ['http://ws1.test/status?channel=drawing_u%3A5Lya']);
});

test('signals of a drawing that is back in the list of busy ones count from 0', () => {
  const at = (signals) => statusOf('ws1', { channels: [channel(9, { signals })] });
  const { drawings } = summarize([watched('ws1', at(500), at(3))]);
  assert.equal(drawings[0].signalsPerS, 3);
});

test('the page says which strokes a node gets later', () => {
  const at = (id, down, subscribers = 1) =>
    watched(id, statusOf(id, { down, channels: [channel(1, { subscribers, interested: ['ws1', 'ws2', 'ws3'] })] }));
  const route = (...nodes) => {
    const figures = summarize(nodes);
    return routeOf(figures, figures.drawings[0]).map(([, text]) => text);
  };
  assert.deepEqual(route(at('ws1', ['ws2', 'ws3']), at('ws2', ['ws1']), at('ws3', ['ws1'])), [
    'ws1, ws2 and ws3: people there have it open',
    'ws1: strokes from ws2 and ws3 come later',
    'ws2 and ws3: strokes from ws1 come later',
  ]);
  assert.deepEqual(
    route(at('ws1', ['ws2', 'ws3'], 0), at('ws2', ['ws1']), at('ws3', ['ws1'])),
    ['ws2 and ws3: people there have it open', 'ws1: strokes from ws2 and ws3 come later'],
    'nobody draws at ws1, which is a home',
  );
  assert.deepEqual(
    route(at('ws1', ['ws2']), watched('ws2'), at('ws3', ['ws2'])),
    ['ws1 and ws3: people there have it open', 'ws2: nothing'],
    'ws2 is dead and no home: its clients are at other nodes',
  );
});

test('a link is broken if one of its ends does not reach the other', () => {
  const { links, drawings } = summarize([
    watched('ws1', statusOf('ws1', { down: ['ws3'], channels: [channel(1)] })),
    watched('ws3', statusOf('ws3')),
  ]);
  assert.deepEqual(links, [{ between: ['ws1', 'ws3'], isUp: false }]);
  assert.deepEqual(drawings[0].flows, []);
});

test('the state of a node that does not answer follows from what the others say', () => {
  const stateOf = (down) => {
    const answer = statusOf('ws1', { down, lag: { ws2: 40 }, accepted: 5 });
    return summarize([watched('ws1', answer), watched('ws2')]).nodes[1];
  };
  assert.equal(stateOf([]).state, 'unseen');
  assert.equal(stateOf(['ws2']).state, 'silent');
  assert.equal(stateOf(['ws2']).lag, 40);
});

test('strokes that are on their way are no lag', () => {
  const at = (accepted) => statusOf('ws1', { accepted, lag: { ws2: 40 } });
  assert.equal(summarize([watched('ws1', at(0), at(100)), watched('ws2', statusOf('ws2'))]).nodes[1].lag, 0);
});

test('a problem is shown once, with the nodes that report it', () => {
  const at = (id, ...problems) => watched(id, statusOf(id, { problems }));
  assert.deepEqual(summarize([at('ws1', 'a', 'b'), at('ws2', 'b')]).problems, [
    { text: 'a', by: ['ws1'] },
    { text: 'b', by: ['ws1', 'ws2'] },
  ]);
});

test('the page claims nothing about nodes that do not answer it', () => {
  for (const first of [watched('ws1'), watched('ws1', statusOf('ws1'))])
    assert.match(summarize([first, watched('ws2')]).problems[0].text, /no answer from .*ws2/);
  assert.equal(summarize([watched('ws1')]).hasDrawings, undefined);
});

test('nodes are in the order of their numbers', () => {
  assert.deepEqual(
    summarize(['ws10', 'ws2', 'ws1'].map((id) => watched(id))).nodes.map(({ id }) => id),
    ['ws1', 'ws2', 'ws10'],
  );
});

for (const [width, height] of [
  [800, 560],
  [340, 340],
]) {
  for (const count of [1, 2, 3, 10, 30, 100]) {
    test(`${count} nodes have room in ${width} x ${height}`, () => {
      const { places, radius } = placeNodes(count, width, height);
      assert.equal(places.length, count);
      for (const [i, { x, y }] of places.entries()) {
        assert.ok(x >= radius && x <= width - radius && y >= radius && y <= height - radius, `node ${i} is inside`);
        for (const other of places.slice(i + 1)) {
          assert.ok(Math.hypot(x - other.x, y - other.y) > 2 * radius, 'nodes do not overlap');
        }
      }
    });
  }
}

test('the two directions of a link run side by side, from edge to edge', () => {
  const [a, b] = [
    { x: 0, y: 0 },
    { x: 300, y: 0 },
  ];
  const [there, back] = [pointAt(curve(a, b, 20), 0.5), pointAt(curve(b, a, 20), 0.5)];
  assert.ok(Math.abs(there.y - back.y) > 20);
  const [begin, , end] = curve(a, b, 20);
  assert.ok(Math.hypot(begin.x, begin.y) >= 20 && Math.hypot(end.x - 300, end.y) >= 20);
});

test('what happened: a node dies, starts again, is cut off, and comes back', () => {
  const happenings = new Happenings();
  const all = (change = {}) => IDS.map((id) => watched(id, statusOf(id, change[id])));
  const texts = (nodes) => {
    const before = happenings.list.length;
    happenings.note(summarize(nodes), 0);
    return happenings.list.slice(0, happenings.list.length - before).map(({ text }) => text);
  };
  for (let i = 0; i < 3; ++i) assert.deepEqual(texts(all()), []);
  const dead = [
    watched('ws1', statusOf('ws1', { down: ['ws2'] })),
    watched('ws2'),
    watched('ws3', statusOf('ws3', { down: ['ws2'] })),
  ];
  assert.deepEqual(texts(dead), ['ws2 does not answer any more']);
  const b = { epoch: 'b' };
  assert.deepEqual(texts(all({ ws2: b, ws1: { down: ['ws2'] } })), ['ws2 was started again and catches up by itself']);
  for (let i = 0; i < 2; ++i) assert.deepEqual(texts(all({ ws2: b })), []);
  // ws2 notices it later than ws1.
  assert.deepEqual(texts(all({ ws2: b, ws1: { down: ['ws3'] } })), []);
  const cut = { ws1: { down: ['ws3'] }, ws2: { down: ['ws3'], ...b }, ws3: { down: ['ws1', 'ws2'] } };
  assert.deepEqual(texts(all(cut)), []);
  assert.deepEqual(texts(all(cut)), ['ws3 does not reach ws1 and ws2']);
  assert.deepEqual(texts(all(cut)), []);
  assert.deepEqual(texts(all({ ws2: b })), []);
  assert.deepEqual(texts(all({ ws2: b })), ['ws3 reaches ws1 and ws2 again: they exchange what they missed']);
});

test('what happened: a node that was down when the page was opened returns, unlike one that only answered late', () => {
  const textsAfter = (down) => {
    const happenings = new Happenings();
    happenings.note(summarize([watched('ws1', statusOf('ws1', { down })), watched('ws2')]), 0);
    happenings.note(summarize([watched('ws1', statusOf('ws1')), watched('ws2', statusOf('ws2'))]), 0);
    return happenings.list.map(({ text }) => text);
  };
  assert.deepEqual(textsAfter(['ws2']), ['ws2 answers again']);
  assert.deepEqual(textsAfter([]), []);
});

/** Nodes by their host names, each a function that returns an answer or throws. */
function fakeFetch(nodes, asked = []) {
  return async (url, { headers }) => {
    asked.push(`${url}`);
    const [status, body] = await nodes[new URL(url).hostname](headers.Authorization, url.searchParams);
    return { ok: status === 200, status, json: async () => body };
  };
}
const answering = () => Object.fromEntries(IDS.map((id) => [`${id}.test`, () => [200, statusOf(id)]]));

test('each node is asked once, at its own address, below the path of the page', async () => {
  const asked = [];
  const watch = new Watch('http://ws1.test/mesh', { fetch: fakeFetch(answering(), asked) });
  await watch.poll();
  assert.deepEqual(asked, ['http://ws1.test/status']);
  asked.length = 0;
  await watch.poll();
  assert.deepEqual(
    asked.sort(),
    IDS.map((id) => `http://${id}.test/status`),
  );
  assert.deepEqual(
    [...watch.nodes.values()].map(({ answers }) => answers.length),
    [2, 1, 1],
  );

  const below = new Watch('http://ws1.test/draw/mesh?board=x', { fetch: fakeFetch(answering(), asked) });
  asked.length = 0;
  await below.poll();
  assert.deepEqual(asked, ['http://ws1.test/draw/status']);
});

test('a node that refuses connections is silent at once, a late one with the second answer', async () => {
  const nodes = answering();
  const watch = new Watch('http://ws1.test/mesh', { fetch: fakeFetch(nodes) });
  const isSilent = (id) => watch.nodes.get(id).answers.length === 0;
  await watch.poll();
  await watch.poll();
  nodes['ws2.test'] = () => Promise.reject(new TypeError('refused'));
  nodes['ws3.test'] = () => Promise.reject(new DOMException('late', 'TimeoutError'));
  await watch.poll();
  assert.deepEqual(IDS.map(isSilent), [false, true, false]);
  await watch.poll();
  assert.deepEqual(IDS.map(isSilent), [false, true, true]);
});

test('behind a load balancer, each answer counts for the node that gave it', async () => {
  let turn = 0;
  const nodes = IDS.map((id) => ({ id, client: 'http://draw.test' }));
  const balancer = { 'draw.test': () => [200, { ...statusOf(IDS[turn++ % 3]), nodes }] };
  let now = 0;
  const watch = new Watch('http://draw.test/mesh', { fetch: fakeFetch(balancer), now: () => (now += 1_000) });
  for (let i = 0; i < 2; ++i) await watch.poll();
  assert.deepEqual(
    [...watch.nodes.values()].map(({ answers }) => answers.length),
    [2, 1, 1],
  );
});

test('a load balancer that always picks the same node hides no other node, and a dead one falls silent', async () => {
  const nodes = IDS.map((id) => ({ id, client: 'http://draw.test' }));
  const dead = new Set();
  const ws3 = (_, query) => {
    const id = query.get('node') ?? 'ws3';
    return dead.has(id) ? [504, { message: 'unreachable' }] : [200, { ...statusOf(id), nodes }];
  };
  let now = 0;
  const watch = new Watch('http://draw.test/mesh', { fetch: fakeFetch({ 'draw.test': ws3 }), now: () => now });
  const answersAfter = async (seconds) => {
    for (let i = 0; i < seconds; ++i) {
      now += 1_000;
      await watch.poll();
    }
    return [...watch.nodes.values()].map(({ answers }) => answers.length);
  };
  assert.deepEqual(await answersAfter(20), [6, 6, 6]);
  dead.add('ws1');
  assert.deepEqual(await answersAfter(6), [0, 6, 6]);
  assert.equal(watch.needsToken, false);
  dead.clear();
  assert.deepEqual(await answersAfter(1), [1, 6, 6]);
});

test('with tokens, the page asks for one and uses it', async () => {
  const nodes = {
    'ws1.test': (authorization) => {
      if (!authorization) return [200, { node: 'ws1', epoch: 'a', nodes: statusOf('ws1').nodes }];
      return authorization === 'Bearer good' ? [200, statusOf('ws1')] : [401, { message: 'no' }];
    },
  };
  const watch = new Watch('http://ws1.test/mesh', { fetch: fakeFetch(nodes) });
  for (const [token, needsToken] of [
    [undefined, true],
    ['bad', true],
    ['good', false],
  ]) {
    watch.token = token;
    await watch.poll();
    assert.equal(watch.needsToken, needsToken, `${token}`);
  }
  assert.equal(watch.nodes.get('ws1').answers.length, 1);
});
