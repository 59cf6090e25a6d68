// An independent implementation of docs/reference/protocol.md: a cursor for each channel, an outbox that survives lost connections,
// retries with the same op, and fail-over between nodes.
import { EventEmitter } from 'node:events';
import WebSocket from 'ws';
import { withoutZeros } from './checker.mjs';
import { PATIENCE_MS, patience, sleep, until, whileOpen } from './process.mjs';

const RECONNECT_MS = [20, 50, 100, 200, 400];
const SILENCE_MS = 5_000;
const PING_MS = 1_500;
const RETRY_MS = 200;
const ACK_MS = 2 * PATIENCE_MS; // a publish without an ack fails the test after this time
// The id of a publish is its op. Other requests count from here.
const FIRST_ID = 1_000_000_000;

let names = 0;

/** One subscribed channel. */
class Subscription {
  constructor(channel, begin) {
    this.channel = channel;
    this.begin = begin;
    this.cursor = undefined; // none until the first `subscribed`
    this.strokes = [];
    this.live = false;
    this.complete = false;
  }
}

/**
 * Events: `connected`(welcome), `disconnected`(code), `live`, `stroke`(stroke, channel), `signal`, `presence`, `ack`(ack).
 * `watch`: a Checker that gets every message first.
 * `silenceMs`: after so long without an answer it tries the next node. With one URL it has nowhere to go, and waits.
 */
export class Client extends EventEmitter {
  constructor({
    urls, name = `c${process.pid}_${++names}`, start = 0, watch, keepStrokes = true, ackMs = ACK_MS,
    silenceMs = urls.length > 1 ? SILENCE_MS : PATIENCE_MS,
  }) {
    super();
    this.urls = urls;
    this.name = name;
    this.at = start;
    this.watch = watch;
    this.keepStrokes = keepStrokes;
    this.ackMs = ackMs * patience;
    this.silenceMs = silenceMs;
    this.subscriptions = new Map();
    this.outbox = new Map(); // op -> {channel, data, retry, resolve, reject}
    this.nextOp = 1;
    this.nextId = FIRST_ID;
    this.subscribing = new Map(); // id -> Subscription
    this.requests = new Map(); // id -> {resolve, reject}
    this.wanted = true;
    this.failures = 0;
    this.connections = 0;
    const forget = whileOpen(() => this.end());
    this.running = this.run().finally(forget);
  }

  get url() {
    return this.urls[this.at % this.urls.length];
  }
  get connected() {
    return this.welcome !== undefined;
  }

  // ---- actions -----------------------------------------------------------------------------------------------------

  /** Subscribes and waits until the channel is live. `begin`: {} for the whole history, {since} or {live: true}. */
  async subscribe(channel, begin = {}) {
    const subscription = new Subscription(channel, begin);
    this.subscriptions.set(channel, subscription);
    if (this.connected) this.sendSubscribe(subscription);
    await until(`${this.name} live on ${channel}`, () => subscription.live, PATIENCE_MS, 5);
    return subscription;
  }

  /**
   * Publishes and resolves with the ack. Repeats the publish after each reconnect.
   * `removes`: {origin: [[first, last], ...]}, the strokes to remove. Then `data` may be undefined.
   */
  publish(channel, data, removes) {
    const op = this.nextOp++;
    const text = JSON.stringify(data);
    this.watch?.published(this, channel, op, text);
    const entry = { channel, op, text, removes, retry: false };
    const acked = new Promise((resolve, reject) => {
      const timer = setTimeout(() => {
        const where = this.connected ? `connected to ${this.welcome.node}` : 'not connected';
        reject(new Error(`${this.name}: no ack of ${channel} op ${op} within ${this.ackMs} ms; ${where}, ` +
          `connection ${this.connections}, last error ${JSON.stringify(this.lastError)}`));
      }, this.ackMs);
      const settle = (done) => (value) => {
        clearTimeout(timer);
        done(value);
      };
      Object.assign(entry, { resolve: settle(resolve), reject: settle(reject) });
    });
    this.outbox.set(op, entry);
    if (this.connected) this.sendPublish(entry);
    return acked;
  }

  signal(channel, data) {
    if (this.connected) this.send({ type: 'signal', channel, data });
  }

  request(message) {
    const id = this.nextId++;
    return new Promise((resolve, reject) => {
      this.requests.set(id, { resolve, reject });
      this.send({ ...message, id });
    });
  }

  /** Ends the client at once. */
  end() {
    this.wanted = false;
    this.socket?.terminate();
  }

  async close() {
    this.wanted = false;
    this.socket?.close();
    const timer = setTimeout(() => this.socket?.terminate(), 1_000);
    await this.running;
    clearTimeout(timer);
  }

  /** Cuts the connection. The client reconnects. */
  cut() {
    this.socket?.terminate();
  }

  /** Disconnects until `back()`. */
  leave() {
    this.away = true;
    this.socket?.terminate();
  }
  back() {
    this.away = false;
  }

  // ---- the connection ---------------------------------------------------------------------------------------------

  async run() {
    while (this.wanted) {
      if (this.away) {
        await sleep(10);
        continue;
      }
      const code = await this.connection();
      this.welcome = undefined;
      for (const subscription of this.subscriptions.values()) subscription.live = false;
      for (const { reject } of this.requests.values()) reject(new Error(`connection lost (${code})`));
      this.requests.clear();
      this.subscribing.clear();
      this.emit('disconnected', code);
      if (!this.wanted) break;
      ++this.at;
      await sleep(RECONNECT_MS[Math.min(this.failures++, RECONNECT_MS.length - 1)]);
    }
  }

  connection() {
    return new Promise((resolve) => {
      const socket = new WebSocket(this.url, ['inkmesh.v1'], {
        perMessageDeflate: false,
        handshakeTimeout: this.silenceMs,
      });
      this.socket = socket;
      let unanswered = 0;
      // A paused node keeps its sockets open, so pings without an answer mean that it is down. Counting them, instead of reading the
      // clock, does not blame the node for a stall of this process.
      const guard = setInterval(() => {
        if (socket.readyState !== WebSocket.OPEN) return;
        if (++unanswered * PING_MS > this.silenceMs) socket.terminate();
        else this.send({ type: 'ping' });
      }, PING_MS);
      socket.on('open', () => this.send({ type: 'hello', client: this.name }));
      socket.on('message', (bytes) => {
        unanswered = 0;
        const text = bytes.toString();
        this.take(JSON.parse(text), text);
      });
      socket.on('error', () => {});
      socket.once('close', (code) => {
        clearInterval(guard);
        resolve(code);
      });
    });
  }

  send(message) {
    if (this.socket?.readyState === WebSocket.OPEN) {
      this.socket.send(typeof message === 'string' ? message : JSON.stringify(message));
    }
  }

  sendSubscribe(subscription) {
    // Without its label, the cursor also resumes after unacknowledged strokes were lost.
    const begin = subscription.cursor ? { cursor: withoutZeros(subscription.cursor) } : subscription.begin;
    const id = this.nextId++;
    this.subscribing.set(id, subscription);
    this.send({ type: 'subscribe', id, channel: subscription.channel, ...begin });
  }

  sendPublish(entry) {
    const retry = entry.retry ? ',"retry":true' : '';
    entry.retry = true;
    const data = entry.text === undefined ? '' : `,"data":${entry.text}`;
    const removes = entry.removes === undefined ? '' : `,"removes":${JSON.stringify(entry.removes)}`;
    this.send(`{"type":"publish","id":${entry.op},"channel":"${entry.channel}","op":${entry.op}${retry}${data}${removes}}`);
  }

  // ---- receiving --------------------------------------------------------------------------------------------------

  take(message, text) {
    this.watch?.received(this, message, text);
    switch (message.type) {
      case 'welcome':
        this.welcome = message;
        this.failures = 0;
        ++this.connections;
        for (const subscription of this.subscriptions.values()) this.sendSubscribe(subscription);
        for (const entry of this.outbox.values()) this.sendPublish(entry);
        this.emit('connected', message);
        return;
      case 'subscribed':
        this.subscribing.delete(message.id);
        this.subscriptions.get(message.channel).cursor = { ...message.cursor };
        return;
      case 'stroke':
        this.takeStroke(message.channel, message);
        return;
      case 'strokes':
        for (const stroke of message.strokes) this.takeStroke(message.channel, stroke);
        return;
      case 'live': {
        const subscription = this.subscriptions.get(message.channel);
        subscription.live = true;
        subscription.complete = message.complete;
        this.emit('live', message);
        return;
      }
      case 'ack':
        this.takeAck(message);
        return;
      case 'error':
        this.takeError(message);
        return;
      case 'signal':
        this.emit('signal', message);
        return;
      case 'presence':
        if (message.id !== undefined) this.answer(message);
        this.emit('presence', message);
        return;
      case 'unsubscribed':
        this.answer(message);
        return;
      case 'goaway':
        this.emit('goaway', message);
        return;
      default:
    }
  }

  takeStroke(channel, stroke) {
    const subscription = this.subscriptions.get(channel);
    if (!subscription) return;
    subscription.cursor[stroke.origin] = stroke.seq;
    if (this.keepStrokes) subscription.strokes.push(stroke);
    this.emit('stroke', stroke, channel);
  }

  takeAck(ack) {
    const entry = this.outbox.get(ack.id);
    if (!entry) return;
    this.outbox.delete(ack.id);
    this.emit('ack', ack);
    entry.resolve(ack);
  }

  takeError(error) {
    this.lastError = error;
    const entry = this.outbox.get(error.id);
    const passing = error.code === 'unavailable' || error.code === 'rate_limited' || error.code === 'storage_full';
    if (entry && passing) {
      setTimeout(() => {
        if (this.connected && this.outbox.has(entry.op)) this.sendPublish(entry);
      }, error.retry_ms ?? RETRY_MS);
      return;
    }
    const subscription = this.subscribing.get(error.id);
    this.subscribing.delete(error.id);
    if (subscription && passing) {
      // The next connection subscribes by itself, and a second request would restart the subscription at an old cursor.
      const { welcome } = this;
      setTimeout(() => {
        if (this.welcome === welcome && !subscription.live) this.sendSubscribe(subscription);
      }, error.retry_ms ?? RETRY_MS);
      return;
    }
    if (entry) {
      this.outbox.delete(error.id);
      entry.reject(new Error(`${error.code}: ${error.message}`));
      return;
    }
    const request = this.requests.get(error.id);
    this.requests.delete(error.id);
    if (request) request.reject(new Error(`${error.code}: ${error.message}`));
    else this.emit('refused', error);
  }

  answer(message) {
    this.requests.get(message.id)?.resolve(message);
    this.requests.delete(message.id);
  }
}
