// A Yjs document of 3 MB opens over a connection of 80 kB/s, with each client.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import net from 'node:net';
import { Cluster } from '../../tests/e2e/support/cluster.mjs';
import { sleep, until, watchMemory, whileOpen } from '../../tests/e2e/support/process.mjs';
import { manuscript, postUpdate, updateOf } from '../../tests/e2e/support/yjs_documents.mjs';
import { ALL_CLIENTS, openPage } from '../../tests/e2e/support/yjs_pages.mjs';
import { figure } from './figure.mjs';

const BYTES_PER_S = 80_000;
const PACKET_BYTES = 4_000;

/** @param {net.Socket} from @param {net.Socket} to */
async function passSlowly(from, to) {
  let due = 0;
  for await (const bytes of from) {
    due = Math.max(due, performance.now() - 100);
    for (let at = 0; at < bytes.length; at += PACKET_BYTES) {
      const packet = bytes.subarray(at, at + PACKET_BYTES);
      due += (packet.length * 1_000) / BYTES_PER_S;
      await sleep(Math.max(0, due - performance.now()));
      to.write(packet);
    }
  }
}

/** An address of the node at which each connection downloads slowly. @param {number} port of the node */
async function slowAddress(port) {
  const server = net.createServer((near) => {
    const far = net.connect(port, '127.0.0.1');
    const end = () => [near, far].forEach((socket) => socket.destroy());
    near.on('error', end).on('close', end).pipe(far);
    passSlowly(far, near).then(end, end);
  });
  whileOpen(() => server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return { http: `http://127.0.0.1:${/** @type {net.AddressInfo} */ (server.address()).port}` };
}

const cluster = await Cluster.start({ nodes: 1 });
try {
  const [node] = cluster.nodes;
  const doc = manuscript(3_000_000);
  assert.equal((await postUpdate(node, 'manuscript', updateOf(doc))).status, 201);
  const address = await slowAddress(node.port);
  const memory = await watchMemory(node.pid);

  /** Resolves with the seconds that the first connection needs. @param {string} client @param {boolean} perMessageDeflate */
  const open = async (client, perMessageDeflate) => {
    const began = performance.now();
    const page = openPage(client, address, 'manuscript', { ws: { perMessageDeflate } });
    const first = page.webSocket;
    await until(`${client} is synced`, () => page.provider.synced || page.webSocket !== first, 120_000);
    const seconds = (performance.now() - began) / 1_000;
    assert.ok(page.webSocket === first, `${client} has given up its connection after ${seconds} s`);
    assert.equal(page.doc.getXmlFragment('body').length, doc.getXmlFragment('body').length);
    page.leave();
    return seconds;
  };
  for (const [title, isCompressed, atMost] of /** @type {const} */ ([['compressed', true, 25], ['without compression', false, 45]])) {
    const seconds = await Promise.all(ALL_CLIENTS.map((client) => open(client, isCompressed)));
    figure(`slowest opening, ${title}`, Math.max(...seconds), 's', { atMost });
  }
  figure('peak memory of the node', (await memory.stop()).peak, 'MiB', { atMost: 100 });
} finally {
  await cluster.stop();
}
