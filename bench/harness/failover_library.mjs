// Recovery of clients of the JavaScript library after their node is killed: see failover.mjs.
import { createRequire } from 'node:module';
import { sleep, until } from '../../tests/e2e/support/process.mjs';
import { Drawing, InkmeshClient } from '../../web/packages/client/inkmesh.js';
import { measureFailover } from './failover.mjs';

const WebSocket = createRequire(new URL('../../tests/e2e/package.json', import.meta.url))('ws');
const CLIENTS = 20;
const DRAWINGS = 4;
const EVERY_MS = 50;
const TIMEOUT_MS = 20_000;

/** A client with an open drawing. It checks the promises of the protocol, in addition to the library. */
class Person {
  constructor({ node, http, channel }) {
    Object.assign(this, { node, channel, drawn: 0, violations: [] });
    this.drawing = new Drawing();
    this.positions = new Set();
    this.publishedAt = new Map(); // op -> time; removed when it is acknowledged
    this.client = new InkmeshClient({ discover: http, WebSocket });
    this.client.on('violation', (violation) => this.#broken(violation));
    this.client.on('refused', (stroke, error) => this.#broken({ refused: stroke, code: error.code }));
    this.client.on('state', ({ phase, node: at }) => {
      if (this.killedMs !== undefined && phase === 'connected' && at !== this.node) this.connectedAt ??= Date.now();
    });
    this.subscription = this.client.subscribe(channel);
    this.subscription.on('strokes', (strokes) => this.#show(strokes));
    this.subscription.on('reset', () => this.#broken('unexpected reset'));
  }

  async begin(nodes) {
    await this.client.ready;
    await until('live, with all nodes known', () =>
      this.client.state.node === this.node && this.client.nodes.length === nodes && this.subscription.state === 'live');
  }

  draw() {
    const x = 100 + (this.drawn++ % 100) * 12;
    const at = Date.now();
    const { op, acked } = this.client.publish(this.channel, { width: 4, points: [[x, 900], [x + 8, 930], [x, 960]] });
    this.publishedAt.set(op, at);
    acked.then(() => this.#acked(op, at), () => {}); // the event `refused` reports errors
  }

  killed(killedMs) {
    this.killedMs = killedMs;
    this.outstanding = new Set(this.publishedAt.keys());
  }

  get hasRecovered() {
    return this.backAt !== undefined && this.outstanding.size === 0;
  }
  /** True if all its strokes are acknowledged and it has received all `drawn` strokes. */
  isComplete(drawn) {
    return this.client.state.waiting === 0 && this.subscription.state === 'live' && this.drawing.strokes.length === drawn;
  }

  #acked(op, publishedAt) {
    this.publishedAt.delete(op);
    if (this.killedMs === undefined) return;
    if (publishedAt > this.killedMs) this.backAt ??= Date.now();
    if (this.outstanding.delete(op) && this.outstanding.size === 0) this.outboxAt = Date.now();
  }

  #show(strokes) {
    for (const { origin, seq } of strokes) {
      const position = `${origin} ${seq}`;
      if (this.positions.has(position)) this.#broken(`${position} arrived twice`);
      this.positions.add(position);
    }
    this.drawing.add(strokes);
  }

  #broken(what) {
    this.violations.push(`${this.client.client} on ${this.channel}: ${JSON.stringify(what)}`);
  }
}

class People {
  static async connect({ node, http, board, nodes }) {
    const people = new People();
    people.channels = Array.from({ length: DRAWINGS }, (_, i) => `node_${board}_${i}`);
    people.all = Array.from({ length: CLIENTS }, (_, i) => new Person({ node, http, channel: people.channels[i % DRAWINGS] }));
    await Promise.all(people.all.map((person) => person.begin(nodes.size)));
    // The clients draw at different times, so that some strokes are always outstanding.
    people.timers = [];
    for (const person of people.all) {
      people.timers.push(setInterval(() => person.draw(), EVERY_MS));
      await sleep(EVERY_MS / CLIENTS);
    }
    return people;
  }

  async recovered(killedMs) {
    for (const person of this.all) person.killed(killedMs);
    await until('all draw at other nodes', () => this.all.every(({ hasRecovered }) => hasRecovered), TIMEOUT_MS);
    for (const timer of this.timers) clearInterval(timer);
    const drawnOn = (channel) => this.all.reduce((sum, person) => sum + (person.channel === channel ? person.drawn : 0), 0);
    await until('all have every stroke', () => this.all.every((person) => person.isComplete(drawnOn(person.channel))), TIMEOUT_MS);
    const since = (moment) => this.all.filter((person) => moment in person).map((person) => person[moment] - killedMs);
    return {
      back_ms: since('backAt'), outbox_ms: since('outboxAt'), connected_ms: since('connectedAt'),
      drawn: this.all.reduce((sum, person) => sum + person.drawn, 0),
      second_copies: this.all.reduce((sum, { positions, drawing }) => sum + positions.size - drawing.strokes.length, 0),
      channels: this.channels,
      violations: this.all.flatMap(({ violations }) => violations),
    };
  }

  close() {
    for (const person of this.all) person.client.close();
  }
}

await measureFailover((options) => People.connect(options));
