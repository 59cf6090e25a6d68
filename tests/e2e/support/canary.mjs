// Two normal clients on a node under attack: one publishes, and each stroke must be acknowledged and reach the other one, in order.
import { Wire } from './wire.mjs';
import { sleep } from './process.mjs';

const EVERY_MS = 50;

export class Canary {
  /** `author` and `reader` are nodes; they may be the same. */
  static async start(author, reader, channel = 'canary') {
    const from = await Wire.open(author.ws, { hello: `canary_${Date.now()}` });
    const to = await Wire.open(reader.ws, { hello: `canary_reader_${Date.now()}` });
    await to.ask({ type: 'subscribe', id: 1, channel, live: true });
    await to.next('live');
    const deliver = async (op) => {
      from.send({ type: 'publish', id: op, channel, op, data: { op } });
      const ack = await from.next((message) => message.id === op);
      if (ack.type !== 'ack') throw new Error(`the canary was refused: ${ack.text}`);
      from.received.length = 0;
      const received = (await to.strokes(channel, 1)).map((stroke) => stroke.op).join();
      if (received !== `${op}`) throw new Error(`the canary published ${op} and received ${received}`);
    };
    return new Canary(deliver, () => Promise.all([from.close(), to.close()]));
  }

  /** Calls `deliver(1)`, `deliver(2)` and so on until stop(). Each call resolves when its stroke has arrived. */
  constructor(deliver, close) {
    this.close = close;
    this.sent = 0;
    this.latencies = [];
    this.waiting = [];
    this.running = this.run(deliver);
    this.running.catch(() => {});
  }

  async run(deliver) {
    while (!this.stopping) {
      const begin = performance.now();
      await deliver(++this.sent);
      this.latencies.push(performance.now() - begin);
      for (const { last, resolve } of this.waiting) if (last <= this.sent) resolve();
      this.waiting = this.waiting.filter(({ last }) => last > this.sent);
      await sleep(EVERY_MS);
    }
  }

  /** Waits until `count` strokes that are published from now on have arrived. Rejects if a stroke is refused, lost or out of order. */
  delivers(count = 1) {
    const arrived = new Promise((resolve) => this.waiting.push({ last: this.sent + count, resolve }));
    return Promise.race([arrived, this.running]);
  }

  /** The number of strokes since the last call and their latencies in ms, for benchmarks. */
  summary() {
    const sorted = this.latencies.splice(0).sort((a, b) => a - b);
    return {
      strokes: sorted.length,
      median: sorted[sorted.length >> 1],
      p99: sorted[Math.floor(sorted.length * 0.99)],
      max: sorted.at(-1),
    };
  }

  /** Stops after one more stroke, and returns the summary. Fails unless all strokes have arrived. */
  async stop() {
    try {
      await this.delivers();
      this.stopping = true;
      await this.running;
    } finally {
      await this.close();
    }
    return this.summary();
  }
}
