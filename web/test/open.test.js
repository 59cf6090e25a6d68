import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import WebSocket from 'ws';
import { Drawing, Editor, InkmeshClient, open } from '../packages/client/inkmesh.js';
import { FakeCluster } from './support/fake_cluster.mjs';

let cluster;
before(async () => (cluster = await new FakeCluster().start([0, 0])));
after(() => cluster.stop());

const discover = () => `http://${cluster.nodes[0].address}`;

const backwards = (text) => [...text].reverse().join('');

/** Sends and receives the data of strokes, which are texts, backwards. */
const mirror = (used) => (outside) => {
  used.push(outside);
  const turned = ({ data, ...rest }) => (typeof data === 'string' ? { data: backwards(data), ...rest } : rest);
  class Mirror extends outside.WebSocket {
    send(text) {
      super.send(JSON.stringify(turned(JSON.parse(text))));
    }
    set onmessage(listener) {
      super.onmessage =
        listener &&
        (({ data }) => {
          const { strokes, ...message } = JSON.parse(data);
          const changed = strokes ? { ...message, strokes: strokes.map(turned) } : turned(message);
          listener({ data: JSON.stringify(changed) });
        });
    }
  }
  return { ...outside, WebSocket: Mirror };
};

test('a layer changes strokes on their way; the application sees them as they were', async () => {
  const used = [];
  const ann = await open('drawing_layer', { discover: discover(), WebSocket, layer: mirror(used) });
  assert.equal(used[0].WebSocket, WebSocket);
  assert.equal(typeof used[0].fetch, 'function');
  ann.draw('abc');
  await ann.once('arrived');
  assert.deepEqual(
    cluster.channel('drawing_layer').strokes.map(({ data }) => data),
    ['cba'],
  );
  const bob = await open('drawing_layer', {
    discover: discover(),
    WebSocket,
    layer: async (outside) => mirror(used)(outside),
  });
  await bob.once('arrived');
  assert.deepEqual(
    [...ann.strokes, ...bob.strokes].map(({ data }) => data),
    ['abc', 'abc'],
  );
  for (const { client } of [ann, bob]) client.close();
});

test('a drawing works inside of reactive objects of Vue', async () => {
  const { reactive, ref } = await import('vue');
  const drawing = await open('drawing_vue', { discover: discover(), WebSocket });
  const held = reactive({ drawing, client: drawing.client });
  held.drawing.draw('abc');
  await ref(drawing).value.once('arrived');
  assert.equal(held.drawing.strokes.length, 1);
  const shown = ref(new Drawing());
  shown.value.add(held.drawing.strokes);
  assert.equal(shown.value.strokes.length, 1);
  held.client.close();
});

test('an address without a protocol or a path works, and one that is no list', async () => {
  const { address } = cluster.nodes[0];
  const ways = [{ urls: [`ws://${address}`] }, { urls: `ws://${address}/ws` }, { discover: address }];
  for (const where of ways) {
    const drawing = await open('drawing_path', { ...where, WebSocket });
    drawing.draw('abc');
    await drawing.once('arrived');
    drawing.client.close();
  }
});

test('an unknown option or an impossible value throws, with the nearest known name', async () => {
  const options = { discover: discover(), WebSocket };
  await assert.rejects(open('drawing_options', { ...options, presense: true }), /presense, nearest: presence/);
  await assert.rejects(open('drawing_options', { ...options, last: 50 }), /unknown option last, known: urls /);
  const drawing = await open('drawing_options', { ...options, x_own: 1 });
  const { client } = drawing;
  try {
    for (const [call, message] of [
      [() => new InkmeshClient({ ...options, tokn: 'secret' }), /^unknown option tokn, nearest: token$/],
      [() => new InkmeshClient({ ...options, websocket: WebSocket }), /nearest: WebSocket$/],
      [() => new InkmeshClient({ ...options, cursor: {} }), /cursor, known: /],
      [() => new Editor(client, 'a', { prepair() {} }), /nearest: prepare/],
      [() => client.subscribe('a', { curser: {} }), /nearest: cursor/],
      ...[10_001, '5', -1, 1.5, NaN, null].map((last) => [() => client.subscribe('a', { last }), /^last must be/]),
      ...[Date.now(), 1_798_761_600, new Date()].map((since) => [
        () => client.subscribe('a', { since }),
        /^since must/,
      ]),
      [() => client.publish('a', 1, { remove: {} }), /nearest: removes/],
      ...['false', '0', 'no', {}].flatMap((value) => [
        [() => client.publish('a', 1, { replace: value }), /^replace must be true or false$/],
        [() => client.subscribe('a', { live: value }), /^live must/],
        [() => client.subscribe('a', { presence: value }), /^presence must/],
        [() => client.history('a', { removed: value }).next(), /^removed must/],
        [() => new InkmeshClient({ ...options, stay: value }), /^stay must/],
        [() => new InkmeshClient({ ...options, fallback: value }), /^fallback must/],
      ]),
      [() => drawing.erase([], { samestep: true }), /nearest: sameStep/],
      [() => drawing.replace({ op: 1 }, 1, { samestep: true }), /nearest: sameStep/],
      [() => drawing.setShape('a', {}, { sameStep: 'false' }), /^sameStep must/],
      [() => client.rename({ colour: 'red' }), /nearest: color/],
      [() => client.history('a', { since: 0 }).next(), /unknown option since/],
      [() => client.page('a', { last: 1, befor: 'b' }), /nearest: before/],
    ]) {
      await assert.rejects(async () => call(), { name: 'TypeError', message });
    }
    assert.deepEqual(client.waiting, []);
    client.subscribe('a', { cursor: null, since: undefined, last: 10_000, live: false });
  } finally {
    client.close();
  }
});
