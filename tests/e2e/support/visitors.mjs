// People behind a load balancer: nine draw with the shipped client library, and others open pages. They note how long each waited.
import WebSocket from 'ws';
import { InkmeshClient } from '../../../web/packages/client/inkmesh.js';
import { sleep, until } from './process.mjs';

const PEOPLE = 9;
const EVERY_MS = 100;
const SETTLE_MS = 1_000;
const PAGES = ['/?board=plan', '/pad?board=plan', '/mesh'];

export class Visitors {
  /**
   * @param {string} address Of the balancer.
   * @param {string} [channel]
   * @param {{everyMs?: number}} [options] `everyMs`: the pause between two strokes of a person, and between two pages.
   */
  constructor(address, channel = 'drawing_visitors', { everyMs = EVERY_MS } = {}) {
    this.everyMs = everyMs;
    this.channel = channel;
    this.waits = []; // {what, atMs, tookMs}
    this.failed = []; // pages without the status 200
    this.people = Array.from({ length: PEOPLE }, (_, i) =>
      new InkmeshClient({ urls: [`wss://${address}/ws`], stay: true, client: `visitor_${i}`, WebSocket }));
    this.sinceMs = 0;
    this.isOpen = true;
    this.running = [...this.people.map((client) => this.draw(client)), this.openPages(`https://${address}`)];
  }

  /** Waits until all people draw, and forgets how long that took. */
  async connected() {
    await until('all people have a node', () => !this.nodes.includes(undefined));
    await sleep(SETTLE_MS);
    this.sinceMs = Date.now();
    this.waits = [];
  }

  note(what, atMs) {
    if (atMs >= this.sinceMs) this.waits.push({ what, atMs, tookMs: Date.now() - atMs });
  }

  async draw(client) {
    const acks = [];
    while (this.isOpen) {
      const atMs = Date.now();
      const { op, acked } = client.publish(this.channel, { from: client.client, atMs });
      acks.push(acked.then(({ copies }) => this.note(`stroke ${client.client} ${op}, ${copies} copies`, atMs)));
      await sleep(this.everyMs);
    }
    await Promise.all(acks);
  }

  async openPages(base) {
    for (let i = 0; this.isOpen; ++i) {
      if (!this.arePagesPaused) this.opening = this.openPage(base + PAGES[i % PAGES.length]);
      await this.opening;
      await sleep(this.everyMs);
    }
  }

  async openPage(url) {
    const atMs = Date.now();
    const { status } = await fetch(url, { headers: { connection: 'close' } }).catch((error) => ({ status: error.cause ?? error }));
    this.note(`page ${url}`, atMs);
    if (status !== 200) this.failed.push(`${status} ${url}`);
  }

  /** Runs `action` while no page is on its way. */
  async withoutPages(action) {
    this.arePagesPaused = true;
    await this.opening;
    await action();
    this.arePagesPaused = false;
  }

  /** Waits until a new stroke of each person is acknowledged, and each page has been asked for again. */
  async served() {
    const fromMs = Date.now();
    const wanted = [...this.people.map(({ client }) => `stroke ${client} `), ...PAGES];
    await until('all visitors are served', () =>
      wanted.every((text) => this.waits.some(({ what, atMs }) => atMs > fromMs && what.includes(text))));
  }

  /** Lets each person open a new connection, and waits for it. */
  async reconnect() {
    for (const person of this.people) person.rename({ name: 'new' });
    await until('all people have a node', () => !this.nodes.includes(undefined));
  }

  /** The node of each person, by their number. */
  get nodes() {
    return this.people.map(({ state }) => state.node);
  }

  /** The longest waits, as text. */
  get longest() {
    return [...this.waits].sort((a, b) => b.tookMs - a.tookMs).slice(0, 5).map(({ what, tookMs }) => `${tookMs} ms: ${what}`);
  }

  /** Ends when each stroke is acknowledged. Returns the longest wait in ms. */
  async close() {
    this.isOpen = false;
    await Promise.all(this.running);
    this.end();
    return Math.max(...this.waits.map(({ tookMs }) => tookMs));
  }

  /** Ends at once, as after a failure. */
  end() {
    this.isOpen = false;
    for (const running of this.running) running.catch(() => {});
    for (const client of this.people) client.close();
  }
}
