// Three Socket.IO servers on three nodes, which are killed while all servers send events. Also for bench/goals/socketio_kills.mjs.
import assert from 'node:assert/strict';
import { sleep, until } from '../../../tests/e2e/support/process.mjs';
import { Application } from './application.mjs';

/**
 * Throws unless each client gets each event once, in its sender's order.
 *
 * @param {import('../../../tests/e2e/support/cluster.mjs').Cluster} cluster
 * @param {{kills: number, everyMs: number}} options `everyMs`: the time between the events of a server.
 * @returns {Promise<{events: number, longestMs: number}>} `longestMs`: the longest way of an event.
 */
export async function sendDuringKills(cluster, { kills, everyMs }) {
  const application = new Application();
  const killed = [];
  let timer;
  try {
    const servers = await application.serveAll(cluster.nodes);
    const clients = await Promise.all(servers.map((io) => application.connect(io)));
    const sent = servers.map(() => 0);
    const got = clients.map(() => servers.map(() => 0));
    const faults = [];
    let longestMs = 0;
    clients.forEach((client, i) =>
      client.on('numbered', (sender, number, at) => {
        if (number !== got[i][sender] + 1) faults.push(`client ${i}: ${number} of ${sender} after ${got[i][sender]}`);
        got[i][sender] = number;
        longestMs = Math.max(longestMs, performance.now() - at);
      }),
    );
    const send = (io, i) => {
      // Some events take several strokes.
      const padding = ++sent[i] % 100 === 0 ? 'x'.repeat(150_000) : '';
      io.emit('numbered', i, sent[i], performance.now(), padding);
    };
    timer = setInterval(() => servers.forEach(send), everyMs);
    const caughtUp = async () => {
      const wanted = sent.map((number) => number + 1);
      const hasAll = (numbers) => numbers.every((number, i) => number >= wanted[i] - (timer ? 0 : 1));
      await until(`all events have arrived after kills of ${killed}`, () => got.every(hasAll));
      assert.deepEqual(faults, [], `after kills of ${killed}`);
    };

    for (let i = 0; i < kills; ++i) {
      await caughtUp();
      await sleep(200 * Math.random());
      const node = cluster.nodes[Math.floor(Math.random() * cluster.nodes.length)];
      killed.push(node.id);
      await node.kill();
      // Half of the nodes return at once, with strokes that their servers are just repeating elsewhere.
      if (i % 2 === 0) await caughtUp();
      node.start();
      await cluster.ready();
    }
    timer = void clearInterval(timer);
    servers.forEach(send);
    await caughtUp();
    // A machine that stalls may leave a server without a node for some seconds.
    assert.deepEqual(
      application.errors.filter((text) => !/no node answers|old events stay/.test(text)),
      [],
    );
    return { events: sent.reduce((a, b) => a + b), longestMs };
  } finally {
    clearInterval(timer);
    await application.stop();
  }
}
