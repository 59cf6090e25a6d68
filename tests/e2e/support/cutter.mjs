// A TCP relay that ends each connection after an exact number of bytes from the server.
import { once } from 'node:events';
import net from 'node:net';

/**
 * @param {number} targetPort
 * @param {() => number} bytesToPass Is called for each connection.
 * @returns {Promise<{port: number, cuts: number, close: () => void}>} `cuts` counts the connections that it has ended.
 */
export async function startCutter(targetPort, bytesToPass) {
  /** @type {Set<net.Socket>} */
  const sockets = new Set();
  const server = net.createServer({ noDelay: true }, (near) => {
    const far = net.connect({ port: targetPort, host: '127.0.0.1', noDelay: true });
    let left = bytesToPass();
    sockets.add(near);
    near.pipe(far);
    far.on('data', (bytes) => {
      near.write(bytes.subarray(0, Math.min(left, bytes.length)));
      left -= bytes.length;
      if (left > 0) return;
      ++cutter.cuts;
      far.destroy();
    });
    for (const socket of [near, far]) socket.on('error', () => socket.destroy()); // the test expects broken connections
    far.on('close', () => near.destroySoon());
    near.on('close', () => {
      sockets.delete(near);
      far.destroy();
    });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const cutter = {
    port: /** @type {net.AddressInfo} */ (server.address()).port,
    cuts: 0,
    close() {
      server.close();
      for (const socket of sockets) socket.destroy();
    },
  };
  return cutter;
}
