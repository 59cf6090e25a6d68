// The client library without WebSockets against real nodes: it must read their answers as it reads those over a WebSocket.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { WebSocket } from 'ws';
import { InkmeshClient } from '../../../web/packages/client/inkmesh.js';
import { until } from '../support/process.mjs';
import { startWithTokens } from '../support/tokens.mjs';

let cluster;
let issuer;
const clients = [];

/** Its handshakes fail, because nodes have no WebSocket at this path. */
class Blocked extends WebSocket {
  constructor(url, protocols) {
    super(`${url}-blocked`, protocols);
  }
}

const writer = (sub) => issuer.token({ '*': 'admin' }, { sub });

function connect(options) {
  const client = new InkmeshClient({ urls: cluster.nodes.map(({ http }) => http), WebSocket: Blocked, fallback: true, ...options });
  clients.push(client);
  return client;
}

/** Resolves with the data of a subscription's strokes when it is live. The list grows. */
async function follow(client, channel, start) {
  const got = [];
  const subscription = client.subscribe(channel, start);
  subscription.on('strokes', (strokes) => got.push(...strokes.filter((stroke) => 'data' in stroke).map(({ data }) => data)));
  await until(`${channel} is live`, () => subscription.state === 'live');
  return got;
}

before(async () => ({ cluster, issuer } = await startWithTokens('{"public_*": read}')));
after(async () => {
  for (const client of clients) client.close();
  await cluster?.stop();
});

describe('over HTTP', { concurrency: true }, () => {
  it('a missing right is refused, with a token and without one', async () => {
    for (const client of [connect(), connect({ token: issuer.token({ 'public_*': 'read' }) })]) {
      const secret = client.subscribe('secret');
      await assert.rejects(client.publish('public_a', 1).acked, { code: 'forbidden' });
      await until('the refusal', () => secret.state === 'refused');
      await follow(client, 'public_a');
      assert.deepEqual([client.state.phase, client.state.transport], ['connected', 'http']);
      client.setToken(writer('bob'));
      await until('the new token counts', () => secret.state === 'live');
    }
  });

  it('a proxy that removes the token makes strokes wait', async () => {
    let [strips, welcomes] = [true, 0];
    const stripping = (url, options) => {
      welcomes += url.includes('/welcome');
      return fetch(url, strips ? { ...options, headers: {} } : options);
    };
    const client = connect({ token: writer('ann'), fetch: stripping });
    const { acked } = client.publish('public_b', 1);
    await until('several checks', () => welcomes > 4);
    assert.equal(client.state.node, undefined);
    strips = false;
    await acked;
    strips = true;
    const next = client.publish('public_b', 2);
    await until('the connection ends', () => client.state.node === undefined);
    strips = false;
    assert.equal((await next.acked).op, next.op);
  });

  it('lost answers, cancelled strokes, starts and deletion work as over a WebSocket', async () => {
    const lost = new Set();
    // Each first answer to a publish is lost, and no answer is a stream, as in React Native.
    const lossy = async (url, options) => {
      const answer = await fetch(url, options);
      const text = await answer.text();
      const { op, data } = JSON.parse(options.body ?? '{}');
      if (data && !lost.has(op) && lost.add(op)) throw new TypeError('Network request failed');
      return { ok: answer.ok, status: answer.status, text: async () => text };
    };
    const [ann, bob] = [connect({ token: writer('ann'), fetch: lossy }), connect({ token: writer('bob') })];
    const first = await ann.publish('plan', 'first').acked;
    assert.equal(first.duplicate, true);
    const { op } = ann.publish('plan', 'cancelled');
    ann.cancel(op);
    const { ts } = await ann.publish('plan', 'second').acked;
    await until('the removal is stored', () => ann.state.waiting === 0);
    await until('both nodes have it', async () => {
      const histories = await Promise.all(cluster.nodes.map((node) => fetch(`${node.http}/channels/plan/strokes`, {
        headers: { authorization: `Bearer ${writer('ann')}` },
      }).then((answer) => answer.json())));
      return histories.every(({ strokes }) => strokes.some(({ removes }) => removes));
    });
    for (const [start, wanted] of [[{ since: ts }, ['second']], [{ last: 1 }, ['second']], [{ live: true }, []]]) {
      assert.deepEqual(await follow(bob, 'plan', start), wanted);
      bob.unsubscribe('plan');
    }
    assert.deepEqual((await follow(bob, 'plan')).filter((data) => data !== 'cancelled'), ['first', 'second']);
    await bob.deleteChannel('plan');
    await until('the deletion', () => bob.subscribe('plan').state === 'deleted');
    await assert.rejects(bob.publish('plan', 'late').acked, { code: 'deleted' });
  });
});
