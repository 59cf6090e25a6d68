import { InkmeshClient } from '../../packages/client/inkmesh.js';
import { FakeClock, settle } from './fake_clock.mjs';
import { FakeNetwork } from './fake_socket.mjs';

export const URLS = ['ws://ws1/ws', 'ws://ws2/ws', 'ws://ws3/ws'];

/** A client with a simulated network and clock. It is connected to one of URLS unless `prepare` prevents it. */
export async function createClient({ prepare, ...options } = {}) {
  const network = new FakeNetwork();
  const clock = new FakeClock();
  network.clock = clock;
  prepare?.(network);
  const violations = [];
  const client = new InkmeshClient({
    urls: URLS,
    client: 'ann',
    WebSocket: network.WebSocket,
    clock,
    fetch: () => Promise.reject(new TypeError('Failed to fetch')),
    ...options,
  });
  client.on('violation', (violation) => violations.push(violation));
  await settle();
  return { network, clock, client, violations };
}

export const stroke = (origin, seq, more = {}) => ({
  origin,
  seq,
  ts: 1_000 + seq,
  client: 'bob',
  op: seq,
  data: { n: seq },
  ...more,
});
