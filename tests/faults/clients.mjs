// The clients of a run, and a checker with further checks for runs with faults.
import { Checker } from '../e2e/support/checker.mjs';
import { Client } from '../e2e/support/client.mjs';
import { sleep } from '../e2e/support/process.mjs';

const NEVER_MS = 2 ** 31 - 1;
const REFUSED_MS = 2_000; // a client that is refused for this long changes its node
const ROAM_MS = [2_000, 20_000];
const OUTBOX_MAX = 200; // a client with this many publishes in its outbox pauses

const key = (...parts) => parts.join(' ');

export class FaultChecker extends Checker {
  constructor({ ack, journal }) {
    super({ ack });
    this.journal = journal;
    this.ackedTo = new Map(); // channel -> {origin: highest acknowledged seq}
    this.completes = 0;
  }

  violation(text) {
    super.violation(`${(this.journal.nowMs / 1000).toFixed(3)} s: ${text}`);
    this.journal.note('violation', { text });
  }

  published(client, channel, op, text) {
    super.published(client, channel, op, text);
    this.journal.published(key(channel, client.name, op));
    this.journal.note('publish', { client: client.name, channel, op });
  }

  acked(client, ack) {
    super.acked(client, ack);
    const { channel, origin, seq } = ack;
    const to = this.ackedTo.get(channel) ?? {};
    to[origin] = Math.max(to[origin] ?? 0, seq);
    this.ackedTo.set(channel, to);
    this.journal.acked(key(channel, client.name, ack.id));
    this.journal.note('ack', {
      client: client.name, channel, op: ack.id, origin, seq, copies: ack.copies, by: client.welcome?.node,
      ...(ack.duplicate ? { duplicate: true } : {}),
    });
  }

  subscribed(client, message) {
    super.subscribed(client, message);
    this.journal.note('subscribed', { client: client.name, channel: message.channel, mode: message.mode, at: client.welcome?.node });
  }

  stroke(client, channel, stroke) {
    super.stroke(client, channel, stroke);
    this.journal.delivered();
    this.journal.note('stroke', { to: client.name, channel, origin: stroke.origin, seq: stroke.seq });
  }

  /** The acknowledged strokes of a channel so far: a complete history that is requested later must have them. */
  ackedSoFar(channel) {
    return { ...this.ackedTo.get(channel) };
  }
  complete(where, cursor, acked) {
    ++this.completes;
    for (const [origin, seq] of Object.entries(acked)) {
      if ((cursor[origin] ?? 0) < seq) {
        this.violation(`${where}: complete with ${origin} at ${cursor[origin] ?? 0}, but ${seq} was acknowledged before the request`);
      }
    }
  }

  live(client, message) {
    super.live(client, message);
    this.journal.note('live', { client: client.name, channel: message.channel, complete: message.complete, at: client.welcome?.node });
    if (message.complete) this.complete(`${client.name} on ${message.channel} at ${client.welcome?.node}`, message.cursor,
      client.ackedAtRequest.get(message.channel) ?? {});
  }

  /** For each channel the strokes that any client has seen. */
  furthest() {
    const channels = new Map();
    for (const { channel, position } of this.followers.values()) {
      const to = channels.get(channel) ?? {};
      for (const [origin, seq] of Object.entries(position)) to[origin] = Math.max(to[origin] ?? 0, seq);
      channels.set(channel, to);
    }
    return channels;
  }
  /** True when all clients have seen everything in `furthest`. */
  reached(furthest, among = () => true) {
    for (const { client, channel, position } of this.followers.values()) {
      if (client.away || !among(client)) continue;
      for (const [origin, seq] of Object.entries(furthest.get(channel) ?? {})) {
        if ((position[origin] ?? 0) < seq) return false;
      }
    }
    return true;
  }

  /**
   * With a permanent fault, clients may have seen strokes that only the lost node has. So the other nodes must agree, and
   * each client must have at least their strokes.
   */
  difference(channel, answers) {
    if (!this.hasPermanentFault) return super.difference(channel, answers);
    const amongNodes = super.difference.call({ ...this, followers: new Map() }, channel, answers);
    if (amongNodes) return amongNodes;
    return this.reached(new Map([[channel, answers[0].cursor]])) ? '' : `${channel}: a client lacks strokes that ${answers[0].node} has`;
  }

  /** The acknowledged strokes with fewer than `homes` copies. `own`: node -> channel -> strokes of its own store. */
  replicas(own, homes) {
    const holders = new Map();
    for (const [node, channels] of own) {
      for (const [channel, strokes] of channels) {
        for (const stroke of strokes) {
          this.content(channel, stroke, `${node}'s own store`);
          const id = key(channel, stroke.origin, stroke.seq);
          holders.set(id, (holders.get(id) ?? 0) + 1);
        }
      }
    }
    const missing = [];
    for (const { channel, ack } of this.publishes.values()) {
      if (!ack) continue;
      const id = key(channel, ack.origin, ack.seq);
      if ((holders.get(id) ?? 0) < homes) missing.push(`${id}: ${holders.get(id) ?? 0} of ${homes} copies`);
    }
    return missing;
  }
}

/** A client that publishes strokes, changes its node now and then, and leaves a node that refuses publishes. */
export class Drawer extends Client {
  constructor({ urls, name, start, checker, journal, channels, everyMs, bytes, random }) {
    super({ urls, name, start, watch: checker, keepStrokes: false, ackMs: NEVER_MS });
    Object.assign(this, { checker, journal, channels, everyMs, bytes, random });
    this.ackedAtRequest = new Map(); // channel -> the acknowledged strokes at the time of the last subscribe
    this.refused = 0;
    this.ackCount = 0;
    this.lastAckMs = Date.now();
    this.gapMs = 0; // the longest wait for an ack
    this.on('connected', ({ node }) => {
      this.refusedSinceMs = undefined;
      journal.note('client', { client: name, state: 'connected', node });
    });
    this.on('disconnected', (code) => journal.note('client', { client: name, state: 'disconnected', code }));
    this.on('ack', () => this.#acked());
    this.on('refused', (error) => checker.violation(`${name}: refused ${JSON.stringify(error)}`));
  }

  get node() {
    return this.welcome?.node;
  }

  async draw() {
    for (const channel of this.channels) this.subscribe(channel).catch(() => {}); // a partition may last longer than the timeout; the client keeps trying
    this.drawing = this.everyMs > 0;
    this.roam();
    while (this.drawing && this.wanted) {
      await sleep(this.everyMs * this.random.between(0.5, 1.5));
      if (this.outbox.size >= OUTBOX_MAX || !this.drawing) continue;
      const channel = this.random.pick(this.channels);
      if (this.outbox.size === 0) this.lastAckMs = Date.now();
      const points = Array.from({ length: Math.ceil(this.random.spread(8, this.bytes) / 4) }, () => this.random.whole(0, 999));
      this.publish(channel, { color: '#246', points }).catch((error) => {
        if (this.wanted) this.checker.violation(`${this.name}: ${error.message}`);
      });
    }
  }
  /** Changes the node every few seconds, so that no node is without clients for long. */
  async roam() {
    while (this.wanted && !this.staying) {
      await sleep(this.random.spread(...ROAM_MS));
      if (!this.staying) this.cut();
    }
  }
  /** Stops publishing and stays on its node. */
  stopDrawing() {
    this.drawing = false;
    this.staying = true;
  }
  /** Uses only these nodes from now on. */
  moveTo(urls) {
    this.urls = urls;
    this.cut();
  }

  sendSubscribe(subscription) {
    this.ackedAtRequest.set(subscription.channel, this.checker.ackedSoFar(subscription.channel));
    super.sendSubscribe(subscription);
  }

  takeError(error) {
    ++this.refused;
    this.journal.note('error', { client: this.name, node: this.node, code: error.code });
    super.takeError(error);
    if (!['unavailable', 'storage_full'].includes(error.code)) return;
    this.refusedSinceMs ??= Date.now();
    if (Date.now() - this.refusedSinceMs > REFUSED_MS) this.cut();
  }

  /** Its node goes down. Measures the time until the next ack from another one. */
  nodeDown(node) {
    if (this.node !== node || this.everyMs === 0 || !this.drawing) return;
    this.lostNode ??= { node, atMs: Date.now() };
    if (this.outbox.size > 0) this.inFlight ??= { node, atMs: Date.now(), ops: [...this.outbox.keys()] };
  }
  #acked() {
    const now = Date.now();
    ++this.ackCount;
    this.refusedSinceMs = undefined;
    this.gapMs = Math.max(this.gapMs, now - this.lastAckMs);
    this.lastAckMs = now;
    if (this.lostNode && this.node !== this.lostNode.node) {
      this.journal.measured('death_to_ack', now - this.lostNode.atMs, { client: this.name, node: this.lostNode.node, by: this.node });
      this.lostNode = undefined;
    }
    // For publishes in flight, the other nodes must first find out whether the crashed node had numbered them.
    if (this.inFlight && !this.inFlight.ops.some((op) => this.outbox.has(op))) {
      this.journal.measured('death_to_retries_acked', now - this.inFlight.atMs, { client: this.name, node: this.inFlight.node });
      this.inFlight = undefined;
    }
  }
  /** Restarts the measurement of waits. */
  resetWaits() {
    this.gapMs = 0;
    this.lastAckMs = Date.now();
  }
  /** The longest wait, including the current one. */
  get waitedMs() {
    return this.outbox.size === 0 ? this.gapMs : Math.max(this.gapMs, Date.now() - this.lastAckMs);
  }
}
