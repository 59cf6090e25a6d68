// Background load: clients that publish at a steady rate, without waiting for acks.
import { Client } from './client.mjs';
import { sleep } from './process.mjs';

const PACE_MS = 40;

export class BackgroundLoad {
  /** One author for each of `urls`. Each publishes to all `channels` in turn. Client names begin with `name`. */
  constructor({ urls, channels, watch, name = 'on' }) {
    this.channels = channels;
    this.acks = [];
    this.waits = []; // {startedMs, tookMs, author}
    this.authors = urls.map((_, start) => new Client({ urls, name: `${name}${start}`, start, watch }));
    this.drawing = true;
    this.running = this.run();
  }

  async run() {
    for (let i = 0; this.drawing; ++i) {
      for (const author of this.authors) this.acks.push(this.draw(author, this.channels[i % this.channels.length], i));
      await sleep(PACE_MS);
    }
  }

  async draw(author, channel, i) {
    const startedMs = Date.now();
    await author.publish(channel, { i, text: '画'.repeat(10) });
    this.waits.push({ startedMs, tookMs: Date.now() - startedMs, author: author.name });
  }

  /** The longest time to an ack, of publishes since then. */
  longestSince(ms) {
    return Math.max(0, ...this.waits.filter((wait) => wait.startedMs >= ms).map((wait) => wait.tookMs));
  }

  /** Stops publishing and waits for all acks. Returns the number of publishes. */
  async stop() {
    this.drawing = false;
    await this.running;
    await Promise.all(this.acks);
    return this.acks.length;
  }

  async close() {
    for (const author of this.authors) await author.close();
  }
}
