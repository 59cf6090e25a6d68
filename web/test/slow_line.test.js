// Slow but healthy lines, in simulated time.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { InkmeshClient } from '../packages/client/inkmesh.js';
import { FakeClock } from './support/fake_clock.mjs';
import { FakeCluster } from './support/fake_cluster.mjs';
import { SlowLine } from './support/slow_line.mjs';

const CHANNEL = 'drawing_a';
const LONG_ENOUGH_MS = 60_000;

describe('a slow line', () => {
  /** A client whose only way to its cluster is a slow line. */
  async function connect(t, bytesPerS) {
    const clock = new FakeClock();
    const cluster = await new FakeCluster().start([0]);
    const line = new SlowLine(cluster.nodes[0], clock, bytesPerS);
    const fetch = () => Promise.reject(new TypeError('Failed to fetch'));
    const client = new InkmeshClient({ urls: ['ws://ws1/ws'], WebSocket: line.WebSocket, clock, fetch });
    t.after(() => {
      client.close();
      return cluster.stop();
    });
    return { clock, cluster, line, client };
  }

  for (const [kilobytesPerS, strokes, kilobytes] of [
    [8, 1, 60],
    [15, 100, 5],
    [5, 3, 60],
  ]) {
    it(`${kilobytesPerS} kB/s, ${strokes} of ${kilobytes} kB: one connection, each stroke once`, async (t) => {
      const { clock, cluster, line, client } = await connect(t, kilobytesPerS * 1_000);
      const data = 'x'.repeat(kilobytes * 1_000);
      for (let i = 0; i < strokes; ++i) client.publish(CHANNEL, data);
      await clock.advance(LONG_ENOUGH_MS);
      assert.deepEqual([client.state.waiting, cluster.channel(CHANNEL).strokes.length], [0, strokes]);
      assert.equal(line.connections, 1);
      assert.ok(line.sent < strokes * (data.length + 300) + 2_000, `${line.sent} bytes`);
    });
  }

  it('a large drawing arrives slowly, while somebody draws: one connection', async (t) => {
    const { clock, cluster, line, client } = await connect(t, 15_000);
    for (let op = 1; op <= 200; ++op) {
      cluster.append(CHANNEL, { origin: 'ws1~1', client: 'bob', op, data: 'x'.repeat(2_500) });
    }
    const subscription = client.subscribe(CHANNEL);
    client.publish('drawing_b', 'small');
    await clock.advance(LONG_ENOUGH_MS);
    assert.deepEqual([subscription.state, subscription.cursor, client.state.waiting], ['live', { 'ws1~1': 200 }, 0]);
    assert.equal(line.connections, 1);
    assert.ok(line.sent < 3_000, `${line.sent} bytes`);
  });
});
