// WebSockets, event streams and the feed at a usual size and at ten times it: CPU time, memory and the longest stall of the loop.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import http from 'node:http';
import { createInterface } from 'node:readline';
import { Wire } from '../../tests/e2e/support/wire.mjs';
import { askAll, call, forEachOf, measureGrowth, penStroke, postStroke } from './support/growth.mjs';

const USUAL = { strokes: 10_000, drawings: 500, people: 200 };
/** Each person gets so many strokes and signals, whatever the size of the audience. */
const FOR_AUDIENCE = 30;
/** Each of them is told of every arrival and departure, so with all people the job itself would grow by the square. */
const PRESENCE_WATCHERS = 20;

/** @param {any} message */
const strokesIn = (message) => (message.type === 'stroke' ? 1 : message.strokes?.length ?? 0);

/** Subscribes at a new connection, and returns the number of stored entries. @param {any} node @param {object} request */
async function catchUp(node, request) {
  const wire = await Wire.open(node.ws);
  wire.send({ type: 'subscribe', id: 1, ...request });
  let count = 0;
  for (let message = {}; message.complete !== true; message = await wire.next(() => true)) count += strokesIn(message);
  await wire.close();
  return count;
}

/** Returns a function that reads an event stream until it has brought so many more strokes. @param {string} url */
async function openStream(url) {
  const request = http.get(url, { agent: false });
  const [response] = await once(request, 'response');
  assert.equal(response.statusCode, 200);
  const lines = createInterface({ input: response.on('error', () => {}) }).on('error', () => {})[Symbol.asyncIterator]();
  return async (/** @type {number} */ count, plain = false) => {
    for (let left = count; left > 0;) {
      const { value, done } = await lines.next();
      assert.ok(!done, `${url} ended with ${left} strokes left`);
      if (value.startsWith('data:')) left -= plain ? Number(value.includes('"pen"')) : strokesIn(JSON.parse(value.slice('data:'.length)));
    }
    request.destroy();
  };
}

await measureGrowth(async (node, _, times) => {
  const [strokes, drawings, people] = [USUAL.strokes, USUAL.drawings, USUAL.people].map((usual) => usual * times);
  const author = await Wire.open(node.ws, { hello: 'ann' });
  let op = 0;
  /** @param {string} channel @param {object} [more] */
  const publish = (channel, more) => ({ type: 'publish', channel, op: ++op, data: penStroke(), ...more });
  /** @type {any[]} */
  let acks = [];
  /** @type {any[]} */
  const audience = [];
  return {
    async 'WebSocket: publish'() {
      acks = await askAll(author, strokes, () => publish('drawn'));
    },
    'WebSocket: catch up': async () => assert.equal(await catchUp(node, { channel: 'drawn' }), strokes),
    'WebSocket: the newest strokes': async () => assert.equal(await catchUp(node, { channel: 'drawn', last: strokes / 10 }), strokes / 10),
    'event stream: catch up': async () => (await openStream(`${node.http}/channels/drawn/events`))(strokes),
    'event stream: catch up, plain': async () => (await openStream(`${node.http}/channels/drawn/events?plain=1`))(strokes, true),
    'WebSocket: replace every second stroke': () => askAll(author, strokes / 2, (i) => {
      const { origin, seq } = acks[2 * i];
      return publish('drawn', { removes: { [origin]: [[seq, seq]] }, replace: true });
    }),
    'WebSocket: catch up after that': () => catchUp(node, { channel: 'drawn' }),
    'WebSocket: the newest strokes after that': () => catchUp(node, { channel: 'drawn', last: strokes / 10 }),
    'WebSocket: publish in new drawings': () => askAll(author, drawings, (i) => publish(`small_${i}`)),
    async 'WebSocket: subscribe to all of them'() {
      const wire = await Wire.open(node.ws);
      await askAll(wire, drawings, (i) => ({ type: 'subscribe', channel: `small_${i}` }));
      await wire.close();
    },
    async 'the feed'() {
      const seen = new Set();
      for (let query = ''; seen.size <= drawings;) {
        const page = JSON.parse(`${await call(node, `/changes${query}`)}`);
        for (const { channel } of page.changes) seen.add(channel);
        query = `?cursor=${encodeURIComponent(JSON.stringify(page.cursor))}`;
      }
    },
    'WebSocket: people join while some watch the presence': () => forEachOf(people, async (i) => {
      const wire = await Wire.open(node.ws, { hello: `person-${i}` });
      audience.push(wire);
      await wire.ask({ type: 'subscribe', id: 1, channel: 'stage' });
      if (i < PRESENCE_WATCHERS) assert.equal((await wire.ask({ type: 'presence', id: 2, channel: 'stage' })).type, 'presence');
    }),
    async 'WebSocket: strokes and signals for them'() {
      for (let i = 0; i < FOR_AUDIENCE; ++i) {
        author.send({ type: 'signal', channel: 'stage', key: 'pointer', data: [i, i] });
        await askAll(author, 1, () => publish('stage'));
      }
      await Promise.all(audience.map((wire) => wire.strokes('stage', FOR_AUDIENCE)));
    },
    'WebSocket: they leave': () => forEachOf(people, () => audience.pop().close()),
    async 'event stream: strokes for many readers'() {
      /** @type {Promise<void>[]} */
      const reading = [];
      await forEachOf(people, async () => reading.push((await openStream(`${node.http}/channels/news/events`))(FOR_AUDIENCE)));
      for (let i = 0; i < FOR_AUDIENCE; ++i) await call(node, '/channels/news/strokes', postStroke());
      await Promise.all(reading);
    },
    'WebSocket: delete the new drawings': () => askAll(author, drawings, (i) => ({ type: 'delete', channel: `small_${i}` })),
  };
});
