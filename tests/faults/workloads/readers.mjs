// Readers of event streams: the EventSource of Chromium and that of npm, each with streams and with long polls, behind each balancer.
// event-source-polyfill, @microsoft/fetch-event-source and Python's httpx-sse each have a stream there, too.
// Some follow the drawings, and the checker treats them like WebSocket subscribers. Other workloads ask for more.
import { once } from 'node:events';
import { readFile, readdir } from 'node:fs/promises';
import path from 'node:path';
import { sleep } from '../../e2e/support/process.mjs';
import { EventSource } from '../../e2e/support/stock_clients.mjs';
import { eventually } from '../operator.mjs';
import { Reader } from '../reader.mjs';
import { Workload } from './workload.mjs';

const CLIENTS = ['npm', 'chromium'];
const KINDS = CLIENTS.flatMap((client) => [false, true].map((polls) => ({ client, polls })));
const LIBRARY_KINDS = ['polyfill', 'fetch', 'httpx'].map((client) => ({ client, polls: false }));
/** A deletion or revocation does not wait longer for its reader to connect. */
const CONNECT_MS = 1_000;
/** Every JSON Web Token starts like this. */
const TOKEN = /eyJ[\w-]+\.eyJ[\w-]+\./;

export class Readers extends Workload {
  #all = [];
  /** Those of the drawings. */
  #channels = [];
  #ofDrawings = [];
  /** {reader, ban} */
  #witnesses = [];

  /** `chromium`: see chromium.mjs. `httpx`: see httpx_sources.mjs; without it, that client is left out. */
  constructor(world, random, chromium, httpx) {
    super(world, random);
    this.chromium = chromium;
    this.httpx = httpx;
  }

  start() {
    this.#channels = [...new Set(this.world.drawers.flatMap((drawer) => (drawer.drawing ? drawer.channels : [])))];
    // When the key that signs tokens changes, readers find that out by themselves.
    this.world.clients.push({ cut() {}, end: () => this.#all.forEach((reader) => reader.end()) });
    this.#followDrawings(LIBRARY_KINDS.filter(({ client }) => client !== 'httpx' || this.httpx));
    this.#followDrawings(KINDS);
    void this.every(1_000, () => this.#all.forEach((reader) => reader.redirect()));
  }

  /** Opens one reader of each kind at each balancer. */
  #followDrawings(kinds) {
    const { world, checker } = this;
    const channels = this.#channels;
    for (let start = 0; start < Math.max(1, world.balancers.length); ++start) {
      for (const [i, kind] of kinds.entries()) {
        const reader = this.#open(kind, { channel: channels[(start + i) % channels.length], start: start + i });
        reader.on('message', (message) => checker.received(reader, message));
        this.#ofDrawings.push(reader);
      }
    }
  }

  #open({ client, polls }, options) {
    const kind = `${client}_${polls ? 'poll' : 'stream'}`;
    const open = (url) => {
      if (client === 'npm') return new EventSource(url);
      return client === 'httpx' ? this.httpx.open(url) : this.chromium.open(url, client);
    };
    const reader = new Reader({ readers: this, name: `${kind}_${this.#all.length}`, kind, open, polls, ...options });
    this.#all.push(reader);
    return reader;
  }

  /** Returns a stream of one client and a long poll of the other. The caller checks their strokes. */
  follow(channel) {
    return this.random
      .shuffled(CLIENTS)
      .map((client, i) => this.#open({ client, polls: i === 1 }, { channel, start: this.random.whole(0, 9) }));
  }

  /**
   * Opens a reader that a deletion or revocation must end. The caller sends that right afterwards.
   * @param {{ ending: 'deleted' | 'revoked', channel: string, claims?: object }} options
   * @returns {Promise<(ban: import('./ban.mjs').Ban) => void>} Takes the deletion or revocation.
   */
  async witness({ ending, ...options }) {
    const reader = this.#open(this.random.pick(KINDS), { ...options, start: this.random.whole(0, 9) });
    await Promise.race([once(reader, 'answered'), sleep(CONNECT_MS)]);
    return (ban) => {
      reader.mayEndAs = ending;
      this.#witnesses.push({ reader, ban });
    };
  }

  /** Waits until `errorOf(reader)` finds nothing wrong with any of these readers. */
  async expect(readers, what, errorOf) {
    for (const reader of readers) {
      await eventually(`${reader.name} on ${reader.channel} ${what}`, () => {
        const error = errorOf(reader);
        if (error) throw new Error(`via ${reader.url}: ${error}`);
        return true;
      });
    }
  }

  async audit() {
    const { checker, world } = this;
    const beganMs = world.journal.nowMs;
    const asked = checker.tick();
    await this.expect(this.#ofDrawings, 'has all acknowledged strokes', ({ channel, position, connections }) => {
      const lacks = ([origin, seq]) => (position[origin] ?? 0) < seq;
      const missing = Object.entries(checker.ackedSoFar(channel, asked)).find(lacks);
      return connections === 0 ? 'it was never subscribed' : missing && `${missing.join(' ')} is missing (promise 3)`;
    });
    const acknowledged = this.#witnesses.filter(({ ban }) => ban.write.ackedAt < asked);
    // The other bans were lost with their disks.
    const due = acknowledged.filter(({ ban }) => checker.isDue(ban.write, asked)).map(({ reader }) => reader);
    await this.expect(due, 'has ended', ({ ending, mayEndAs }) => !ending && `it is open, although ${mayEndAs} (promise 9)`);
    for (const { reader } of acknowledged) reader.end();
    this.#witnesses = this.#witnesses.filter((witness) => !acknowledged.includes(witness));
    world.journal.note('readers_audited', { began_ms: beganMs });
  }

  /** No client is connected to restored nodes. */
  async auditRestored() {}

  async finish() {
    await super.finish();
    const { folder } = this.world.lab;
    for (const name of (await readdir(folder)).filter((file) => file.endsWith('.log'))) {
      const line = (await readFile(path.join(folder, name), 'utf8')).split('\n').find((text) => TOKEN.test(text));
      if (line) this.checker.violation(`${name} shows a token`, { line });
    }
  }

  /** For each kind of reader: the sums of Reader.counts, and how many were ended by a deletion or a revocation. */
  get counts() {
    const sums = {};
    for (const { kind, counts, ending } of this.#all) {
      const sum = (sums[kind] ??= { strokes: 0, resumed: 0, reopened: 0, deleted: 0, revoked: 0 });
      for (const [name, count] of Object.entries(counts)) sum[name] += count;
      if (ending) ++sum[ending];
    }
    return sums;
  }
}
