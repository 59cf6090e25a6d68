// People behind a load balancer: nine draw with the shipped client library, and others open pages. They note how long each waited.
import WebSocket from 'ws';
import { InkmeshClient } from '../../../web/client/inkmesh.js';
import { sleep, until } from './process.mjs';

const PEOPLE = 9;
const DRAW_EVERY_MS = 100;
const OPEN_EVERY_MS = 100;
const SETTLE_MS = 1_000;
const PAGES = ['/?board=plan', '/pad?board=plan', '/mesh'];

export class Visitors {
  /** @param {string} address Of the balancer. */
  constructor(address, channel = 'drawing_visitors') {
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
      await sleep(DRAW_EVERY_MS);
    }
    await Promise.all(acks);
  }

  async openPages(base) {
    for (let i = 0; this.isOpen; ++i) {
      const atMs = Date.now();
      const url = base + PAGES[i % PAGES.length];
      const { status } = await fetch(url, { headers: { connection: 'close' } }).catch((error) => ({ status: error.cause ?? error }));
      this.note(`page ${url}`, atMs);
      if (status !== 200) this.failed.push(`${status} ${url}`);
      await sleep(OPEN_EVERY_MS);
    }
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
    for (const client of this.people) client.close();
    return Math.max(...this.waits.map(({ tookMs }) => tookMs));
  }
}
