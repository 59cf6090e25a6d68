// The Service for clients: gives each new connection to a random pod that is ready, and leaves it there.
import { once } from 'node:events';
import net from 'node:net';
import { portOf } from './pod.mjs';

export class Service {
  #sockets = new Set();

  /** `endpoints()`: the pods that the Service selects now. */
  constructor({ address, ports: [{ port, targetPort }], endpoints, random }) {
    Object.assign(this, { address, port, http: `http://${address}:${port}`, ws: `ws://${address}:${port}/ws` });
    this.server = net.createServer({ noDelay: true }, (client) => {
      const pod = random.pick(endpoints());
      if (!pod) return client.resetAndDestroy();
      const node = net.connect({ host: pod.address, port: portOf(pod.spec, targetPort), noDelay: true });
      this.#forward(client, node);
      return this.#forward(node, client);
    });
  }

  #forward(from, to) {
    this.#sockets.add(from);
    from.pipe(to);
    // The other side learns of a failure as it would without this proxy.
    from.on('error', () => to.destroy());
    from.on('close', () => {
      this.#sockets.delete(from);
      to.destroySoon();
    });
  }

  async listen() {
    await once(this.server.listen(this.port, this.address), 'listening');
  }
  stop() {
    this.server.close();
    for (const socket of this.#sockets) socket.destroy();
  }
}
