// The part of training.py that bench_load cannot play: people with TLS and tokens, and a back end that uses HTTP.
//
//   node training_clients.mjs ROUNDS     uses build/release/inkmesh, or INKMESH_BIN
import assert from 'node:assert/strict';
import { startCluster } from '../../tests/e2e/support/balancer.mjs';
import { PATIENCE_MS } from '../../tests/e2e/support/process.mjs';
import { requireTokens } from '../../tests/e2e/support/tokens.mjs';
import { Wire } from '../../tests/e2e/support/wire.mjs';

const DRAWINGS = 5;
const READ_EVERY = 25; // rounds
const rounds = Number(process.argv[2]);

const cluster = await startCluster({
  tls: true,
  perAddress: 1_000,
  prepare: async (made) => {
    await requireTokens(made);
    made.settings.limits.publish_per_s = made.settings.limits.signal_per_s = 1_000_000;
  },
});

/** In each round, a person at each node moves the pointer and draws, and the back end adds a stroke. @param {string} channel */
async function draw(channel) {
  const token = cluster.issuer.token({ [channel]: 'write' });
  const people = await Promise.all(cluster.nodes.map((node) => Wire.open(node.ws.replace('ws:', 'wss:'), { hello: `at-${node.id}`, token })));
  await Promise.all(people.map((person) => person.ask({ type: 'subscribe', id: 0, channel })));
  for (let op = 1; op <= rounds; ++op) {
    const data = { tool: 'pen', color: '#1971c2', points: Array.from({ length: 10 }, (_, i) => [op + i / 2, 300 - i]) };
    for (const person of people) {
      person.send({ type: 'signal', channel, key: 'pointer', data: { pointer: data.points[0] } });
      const answer = await person.ask({ type: 'publish', id: op, channel, op, data });
      if (answer.type !== 'ack') console.error(`a stroke was refused: ${answer.text}`);
      person.received.length = 0;
    }
    if (op % READ_EVERY !== 1) continue;
    const node = cluster.nodes[op % cluster.nodes.length];
    const posted = await fetch(`${node.http}/channels/${channel}/strokes`, {
      method: 'POST',
      headers: { authorization: `Bearer ${token}` },
      body: JSON.stringify({ client: 'backend', op, data }),
      signal: AbortSignal.timeout(PATIENCE_MS),
    });
    assert.ok([201, 503].includes(posted.status), await posted.text()); // 503: the disks are slow
    assert.notEqual((await node.history(channel)).strokes.length, 0);
  }
  await Promise.all(people.map((person) => person.close()));
}

try {
  await Promise.all(Array.from({ length: DRAWINGS }, (_, i) => draw(`drawing_${i}`)));
  for (const { code } of await Promise.all(cluster.nodes.map((node) => node.stop()))) assert.equal(code, 0);
} finally {
  await cluster.stop();
}
