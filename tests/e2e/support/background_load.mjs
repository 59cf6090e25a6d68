// Background load: clients that publish at a steady rate, without waiting for acks.
import { Client } from './client.mjs';
import { PATIENCE_MS, sleep, until } from './process.mjs';

const PACE_MS = 100;

export class BackgroundLoad {
  /**
   * One author for each of `urls`. Each publishes to all `channels` in turn, and stays at its node until the connection ends. Client
   * names begin with `name`.
   */
  constructor({ urls, channels, watch, name = 'on', paceMs = PACE_MS }) {
    this.channels = channels;
    this.paceMs = paceMs;
    this.acks = [];
    this.waits = []; // {startedMs, tookMs, author}
    this.authors = urls.map((_, start) => new Client({ urls, name: `${name}${start}`, start, watch, silenceMs: PATIENCE_MS }));
    this.drawing = true;
    this.running = this.run();
  }

  async run() {
    for (let i = 0; this.drawing; ++i) {
      for (const author of this.authors) this.acks.push(this.draw(author, this.channels[i % this.channels.length], i));
      await sleep(this.paceMs);
    }
  }

  async draw(author, channel, i) {
    const startedMs = Date.now();
    await author.publish(channel, { i, text: '画'.repeat(10) });
    this.waits.push({ startedMs, tookMs: Date.now() - startedMs, author: author.name });
  }

  /** Waits until each author has published `count` further strokes, and has their acks. */
  async acknowledged(count) {
    const first = this.acks.length;
    await until('the authors publish', () => this.acks.length >= first + count * this.authors.length);
    await Promise.all(this.acks.slice(first));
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
    this.drawing = false;
    for (const author of this.authors) await author.close();
  }
}
