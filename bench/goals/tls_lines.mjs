// A node with TLS takes an upload over a slow line, and people draw beside 10,000 half-open handshakes.
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { fileURLToPath } from 'node:url';
import { uploadSlowly } from '../../tests/e2e/access/scenarios.mjs';
import { startCluster } from '../../tests/e2e/support/balancer.mjs';
import { Canary } from '../../tests/e2e/support/canary.mjs';
import { run } from '../../tests/e2e/support/process.mjs';
import { figure } from './figure.mjs';

const TICK_MS = 10;
const FLOOD_S = 12;
const HANDSHAKES = 10_000;

/**
 * @param {number} pid
 * @returns {Promise<number>} the processor time that it has used, in ms
 */
async function processorMs(pid) {
  const fields = (await readFile(`/proc/${pid}/stat`, 'utf8')).split(') ')[1].split(' ');
  return (Number(fields[11]) + Number(fields[12])) * TICK_MS;
}

const cluster = await startCluster({ tls: true, perAddress: HANDSHAKES });
try {
  const [node] = cluster.nodes;
  const before = await processorMs(node.pid);
  await uploadSlowly(node, 500_000);
  figure('processor time for 500 kB at 1 Mbit/s', await processorMs(node.pid) - before, 'ms', { atMost: 400 });

  const secure = { ws: `wss://127.0.0.1:${node.port}/ws` };
  const canary = await Canary.start(secure, secure);
  const flooder = fileURLToPath(new URL('../../tests/e2e/support/flooder.mjs', import.meta.url));
  const flood = await run(process.execPath, [flooder, 'half_open', `${node.port}`, `${FLOOD_S}`, `${HANDSHAKES}`]);
  assert.equal(flood.code, 0, flood.stderr);
  figure('slowest stroke beside half-open handshakes', (await canary.stop()).max, 'ms', { atMost: 500 });
  figure('half-open handshakes in 12 s', JSON.parse(flood.stdout).opened, 'connections', { atLeast: HANDSHAKES });
} finally {
  await cluster.stop();
}
