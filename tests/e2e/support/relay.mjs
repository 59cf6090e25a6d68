// A TCP relay between two processes. A test can cut, stall, slow down and reset its connections.
import net from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { resetSocket } from './reset.mjs';

export class Relay {
  static listen(port, targetPort) {
    const relay = new Relay();
    relay.pairs = new Set();
    relay.state = 'open';
    relay.targetPort = targetPort;
    relay.server = net.createServer({ noDelay: true }, (near) => relay.accept(near));
    return new Promise((resolve, reject) => {
      relay.server.once('error', reject);
      relay.server.listen(port, '127.0.0.1', () => resolve(relay));
    });
  }

  accept(near) {
    if (this.state === 'cut') {
      resetSocket(near);
      return;
    }
    const far = net.connect({ port: this.targetPort, host: '127.0.0.1', noDelay: true });
    const pair = { near, far };
    this.pairs.add(pair);
    const end = () => {
      this.pairs.delete(pair);
      near.destroy();
      far.destroy();
    };
    for (const [from, to] of [[near, far], [far, near]]) {
      from.on('error', end);
      from.on('close', end);
      const pass = (bytes) => {
        if (!to.write(bytes)) from.pause();
      };
      let passed = Promise.resolve();
      from.on('data', (bytes) => {
        if (!this.delayMs) return pass(bytes);
        const due = sleep(this.delayMs());
        passed = passed.then(() => due).then(() => pass(bytes));
      });
      to.on('drain', () => {
        if (this.state !== 'stalled') from.resume();
      });
    }
    if (this.state === 'stalled') this.hold(pair);
  }

  hold({ near, far }) {
    near.pause();
    far.pause();
  }

  /** Forwards to another port from now on, as if the address had moved to another machine. */
  forwardTo(targetPort) {
    this.targetPort = targetPort;
    this.reset();
  }

  /** From now on, each piece of data takes `delayMs()` milliseconds, and none overtakes another. */
  delay(delayMs) {
    this.delayMs = delayMs;
  }

  /** Resets all connections, and all new ones. */
  cut() {
    this.state = 'cut';
    this.reset();
  }
  /** Stops forwarding without closing connections, as if packets were lost. */
  stall() {
    this.state = 'stalled';
    for (const pair of this.pairs) this.hold(pair);
  }
  heal() {
    this.state = 'open';
    for (const { near, far } of this.pairs) {
      near.resume();
      far.resume();
    }
  }
  /** Resets all connections once. Data in flight is lost. */
  reset() {
    for (const { near, far } of this.pairs) {
      resetSocket(near);
      resetSocket(far);
    }
  }
  async close() {
    this.cut();
    await new Promise((resolve) => this.server.close(resolve));
  }
}
