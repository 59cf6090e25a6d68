// Three Socket.IO servers on three nodes send events while nodes are killed at random, 50 times.
import { Cluster } from '../../tests/e2e/support/cluster.mjs';
import { sendDuringKills } from '../../web/test/socketio/kills.mjs';
import { figure } from './figure.mjs';

const cluster = await Cluster.start();
try {
  // It throws unless each client gets each event once, in its sender's order.
  const { events, longestMs } = await sendDuringKills(cluster, { kills: 50, everyMs: 5 });
  figure('events that each client got once and in order', events, 'events', { atLeast: 5_000 });
  figure('longest delay of an event', longestMs, 'ms', { atMost: 3_000 });
} finally {
  await cluster.stop();
}
