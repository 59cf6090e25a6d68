// The cost of TLS for clients: memory for an idle connection, handshakes a second, and CPU for each.
//
//   node bench/harness/tls.mjs [CONNECTIONS]     uses build/release/inkmesh, or INKMESH_BIN
import { readFile } from 'node:fs/promises';
import tls from 'node:tls';
import { Cluster } from '../../tests/e2e/support/cluster.mjs';
import { freePorts, memoryMib, sleep } from '../../tests/e2e/support/process.mjs';
import { makeCertificate } from '../../tests/e2e/support/tokens.mjs';
import { Wire } from '../../tests/e2e/support/wire.mjs';

const connections = Number(process.argv[2] ?? 2000);
const AT_ONCE = 50;

async function cpuSeconds(pid) {
  const fields = (await readFile(`/proc/${pid}/stat`, 'utf8')).split(') ')[1].split(' ');
  return (Number(fields[11]) + Number(fields[12])) / 100;
}

async function openAll(open) {
  const all = [];
  while (all.length < connections) all.push(...await Promise.all(Array.from({ length: AT_ONCE }, open)));
  return all;
}

async function measure(encrypted) {
  const cluster = await Cluster.create({ nodes: 1 });
  try {
    const [node] = cluster.nodes;
    if (encrypted) cluster.settings.tls = await makeCertificate(cluster.folder);
    const [admin] = await freePorts(1);
    node.settings.admin = `127.0.0.1:${admin}`;
    node.http = `http://127.0.0.1:${admin}`;
    await cluster.writeConfig();
    node.start();
    await node.ready();
    const url = encrypted ? node.ws.replace('ws:', 'wss:') : node.ws;
    const wires = [await Wire.open(url, { hello: 'first' })];
    await sleep(1_000);
    const before = await memoryMib(node.pid);
    const cpu = await cpuSeconds(node.pid);
    const begin = performance.now();
    wires.push(...await openAll(() => Wire.open(url)));
    const seconds = (performance.now() - begin) / 1000;
    const used = await cpuSeconds(node.pid) - cpu;
    await sleep(12_000);
    const kib = ((await memoryMib(node.pid) - before) * 1024) / connections;
    console.log(`${encrypted ? 'TLS  ' : 'plain'}  ${kib.toFixed(1)} KiB for an idle connection, ` +
      `${(used * 1000 / connections).toFixed(2)} ms of CPU to open one, ${(connections / seconds).toFixed(0)} opened a second by this client`);
    for (const wire of wires) wire.socket.terminate();
  } finally {
    await cluster.stop();
  }
}

process.env.NODE_TLS_REJECT_UNAUTHORIZED = '0';
process.removeAllListeners('warning');
tls.DEFAULT_MAX_VERSION = 'TLSv1.3';
// As browsers. The default depends on the machine's settings of OpenSSL, and P-384 costs a node several times as much.
tls.DEFAULT_ECDH_CURVE = 'X25519';
await measure(false);
await measure(true);
