// The clients of a run, and a checker with further checks for runs with faults.
import { Checker } from '../e2e/support/checker.mjs';
import { Client } from '../e2e/support/client.mjs';
import { sleep } from '../e2e/support/process.mjs';

const NEVER_MS = 2 ** 31 - 1;
const REFUSED_MS = 2_000; // a client that is refused for this long changes its node
const SILENCE_MS = 5_000;
const ROAM_MS = [2_000, 20_000];
const OUTBOX_MAX = 200; // a client with this many publishes in its outbox pauses

const key = (...parts) => parts.join(' ');
/** With tokens, nodes append 12 characters to a client's name. */
const withPlainClient = (stroke) => (stroke.client?.length > 12 ? { ...stroke, client: stroke.client.slice(0, -12) } : stroke);

export class FaultChecker extends Checker {
  constructor({ ack, journal }) {
    super({ ack });
    this.journal = journal;
    this.completes = 0;
    this.ticks = 0;
    this.excusedUntil = 0; // writes that were sent before this tick may be missing
    this.restoredTo = Infinity; // after the loss of all disks: the tick at which the backup began
    this.losses = []; // {at, backupBegan}: the ticks of each loss of `ack` or more disks, and of the backup before it
    this.forgetful = new Set(); // nodes that may have lost strokes which clients saw before any acknowledgement
    this.hadWrongClock = false;
    this.writes = {}; // kind -> the number of acknowledged writes
  }

  /** `evidence` goes only to the history. */
  violation(text, evidence = {}) {
    super.violation(`${(this.journal.nowMs / 1000).toFixed(3)} s: ${text}`);
    this.journal.note('violation', { text, ...evidence });
  }

  /** A logical clock, which orders requests and acknowledgements. */
  tick() {
    return ++this.ticks;
  }
  /** Call before a write is first sent. */
  newWrite(kind) {
    return { kind, sentAt: this.tick(), ackedAt: Infinity };
  }
  acknowledge(write) {
    if (write.ackedAt !== Infinity) return;
    write.ackedAt = this.tick();
    this.writes[write.kind] = (this.writes[write.kind] ?? 0) + 1;
  }
  /** Whether a complete answer to a request of the tick `asked` must reflect the write. */
  isDue(write, asked = this.tick()) {
    const at = Math.min(asked, this.restoredTo);
    if (write === undefined || write.ackedAt > at || this.#mayBeLost(write)) return false;
    return write.sentAt > this.excusedUntil || at > this.recoveredAt;
  }
  #mayBeLost({ sentAt, ackedAt, survivedAt = 0 }) {
    return this.losses.some(({ at, backupBegan }) => sentAt < at && ackedAt > backupBegan && survivedAt < at);
  }
  /** A disk that has survived the latest loss has this write. */
  survives(write) {
    write.survivedAt = this.tick();
  }
  /** The same for the drawers' strokes. */
  strokesSurvive(channel, strokes) {
    for (const { client, op, origin, seq } of strokes.map(withPlainClient)) {
      const { ack, write } = this.publishes.get(key(channel, client, op));
      if (ack?.origin === origin && ack.seq === seq) this.survives(write);
    }
  }
  /** `ack` or more disks were lost at the tick `at`. Call it after survives(): what neither those disks nor the backup have is never due. */
  recordLoss({ at, backupBegan }) {
    this.losses.push({ at, backupBegan });
    for (const publish of this.publishes.values()) if (this.#mayBeLost(publish.write)) publish.ack = undefined;
  }
  /** Nodes are given up or have lost their disks, so anything written until now may be missing, until requireAllWrites(). Returns the tick. */
  excuseEarlierWrites() {
    this.excusedUntil = this.tick();
    this.recoveredAt = Infinity;
    return this.excusedUntil;
  }
  requireAllWrites() {
    this.recoveredAt = this.tick();
  }
  /** The node has lost its disk, or has crashed with `durability: async`. */
  mayLoseUnacknowledged(node) {
    this.forgetful.add(node);
  }
  /** Whether clients may have strokes of the origin that no node has. Only then may a node tell them to start over. */
  mayBeLost(origin) {
    return this.hasPermanentFault || this.forgetful.has(origin.split('~')[0]);
  }

  content(channel, stroke, where) {
    super.content(channel, withPlainClient(stroke), where);
  }
  history(channel, answer, copiesMax) {
    super.history(channel, { ...answer, strokes: answer.strokes.map(withPlainClient) }, copiesMax);
  }

  published(client, channel, op, text) {
    super.published(client, channel, op, text);
    this.publishes.get(key(channel, client.name, op)).write = this.newWrite('strokes');
    this.journal.published(key(channel, client.name, op));
    this.journal.note('publish', { client: client.name, channel, op });
  }

  acked(client, ack) {
    super.acked(client, ack);
    const { channel, origin, seq } = ack;
    const publish = this.publishes.get(key(channel, client.name, ack.id));
    if (publish) this.acknowledge(publish.write);
    this.journal.acked(key(channel, client.name, ack.id));
    this.journal.note('ack', {
      client: client.name, channel, op: ack.id, origin, seq, copies: ack.copies, by: client.welcome?.node,
      ...(ack.duplicate ? { duplicate: true } : {}),
    });
  }

  subscribed(client, message) {
    const name = key(client.name, message.channel);
    const seen = Object.keys(this.followers.get(name)?.position ?? {});
    if (message.mode === 'full' && seen.some((origin) => this.mayBeLost(origin))) this.followers.delete(name);
    super.subscribed(client, message);
    this.journal.note('subscribed', { client: client.name, channel: message.channel, mode: message.mode, at: client.welcome?.node });
  }

  stroke(client, channel, stroke) {
    super.stroke(client, channel, stroke);
    this.journal.delivered();
    this.journal.note('stroke', { to: client.name, channel, origin: stroke.origin, seq: stroke.seq });
  }

  /** The acknowledged strokes of a channel so far, or until the tick `asked`: a complete history that is requested later must have them. */
  ackedSoFar(channel, asked = this.tick()) {
    const to = {};
    for (const { ack, write } of this.publishes.values()) {
      if (ack?.channel === channel && this.isDue(write, asked)) to[ack.origin] = Math.max(to[ack.origin] ?? 0, ack.seq);
    }
    return to;
  }
  /** A backup that began at the tick `began` must have the drawers' earlier strokes, unchanged. Any copy of a retried stroke counts. */
  backedUp(where, channel, strokes, began) {
    for (const stroke of strokes) this.content(channel, stroke, where);
    const held = new Set(strokes.map(withPlainClient).map(({ client, op }) => key(channel, client, op)));
    const missing = [...this.publishes].filter(([id, publish]) => publish.channel === channel && this.isDue(publish.write, began) && !held.has(id));
    if (missing.length > 0) this.violation(`${where} lacks ${missing.length} strokes that were acknowledged before the backup, such as ${missing[0][0]}`);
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
      client.ackedAtRequest(message.channel));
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
   * The nodes must agree, and each client must have their strokes. It may have seen more only from a node that may have lost
   * unacknowledged strokes, or beside a permanent fault. history() finds any acknowledged stroke among those.
   */
  difference(channel, answers) {
    const capped = ([origin, seq]) => [origin, this.mayBeLost(origin) ? Math.min(seq, answers[0].cursor[origin] ?? 0) : seq];
    const followers = new Map([...this.followers].map(([name, follower]) =>
      [name, { ...follower, position: Object.fromEntries(Object.entries(follower.position).map(capped)) }]));
    return super.difference.call({ ...this, followers }, channel, answers);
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

/** A client with a token, which changes its node now and then, and leaves a node that refuses publishes. */
export class RoamingClient extends Client {
  constructor({ world, random, ...options }) {
    super({ ...options, urls: world.urls, ackMs: NEVER_MS, silenceMs: SILENCE_MS });
    const { checker, journal, access } = world;
    Object.assign(this, { checker, journal, access, random });
    world.clients.push(this);
    this.on('connected', ({ node }) => {
      this.refusedSinceMs = undefined;
      journal.note('client', { client: this.name, state: 'connected', node });
    });
    this.on('disconnected', (code) => journal.note('client', { client: this.name, state: 'disconnected', code }));
    this.on('ack', () => { this.refusedSinceMs = undefined; });
    this.on('refused', (error) => {
      if (error.code === 'unavailable' && !this.connected) this.cut(); // the answer to `hello`
      else checker.violation(`${this.name}: refused ${JSON.stringify(error)}`);
    });
  }

  get node() {
    return this.welcome?.node;
  }

  send(message) {
    super.send(message.type === 'hello' ? { ...message, token: this.access.token('admin') } : message);
  }

  /** Subscribes, and changes the node every few seconds, so that no node is without clients for long. */
  async follow(channels) {
    for (const channel of channels) this.subscribe(channel).catch(() => {}); // a partition may last longer than the timeout; the client keeps trying
    while (this.wanted && !this.staying) {
      await sleep(this.random.spread(...ROAM_MS));
      if (!this.staying) this.cut();
    }
  }

  takeError(error) {
    this.journal.note('error', { client: this.name, node: this.node, code: error.code });
    super.takeError(error);
    if (!['unavailable', 'storage_full'].includes(error.code)) return;
    this.refusedSinceMs ??= Date.now();
    if (Date.now() - this.refusedSinceMs > REFUSED_MS) this.cut();
  }
}

/** A client that publishes strokes, and reports every message to the checker. */
export class Drawer extends RoamingClient {
  constructor({ channels, everyMs, bytes, ...options }) {
    super({ ...options, watch: options.world.checker, keepStrokes: false });
    Object.assign(this, { channels, everyMs, bytes });
    this.ackedAtSubscribe = new Map(); // channel -> the acknowledged strokes at the time of the last subscribe
    this.ackCount = 0;
    this.lastAckMs = Date.now();
    this.gapMs = 0; // the longest wait for an ack
    this.on('ack', () => this.#acked());
  }

  async draw() {
    this.drawing = this.everyMs > 0;
    this.follow(this.channels);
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
    this.ackedAtSubscribe.set(subscription.channel, this.checker.ackedSoFar(subscription.channel));
    super.sendSubscribe(subscription);
  }
  ackedAtRequest(channel) {
    return this.ackedAtSubscribe.get(channel) ?? {};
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
