import { FakeNetwork } from './fake_socket.mjs';
import { parseReason } from '../../packages/client/errors.js';

const POLL_STROKES_MAX = 40; // stands for 1 MiB
const json = (status, body) => new Response(JSON.stringify(body), { status });
const error = (status, code, reason = code) => {
  const { text: message, problem } = parseReason(reason);
  return json(status, { type: 'error', code, message, problem });
};

/**
 * Nodes with one log, which answer over HTTP and WebSockets, behind a proxy. The time is that of the client's fake clock. Each stroke
 * belongs to the origin of the node that took it.
 */
export class FakeHttp extends FakeNetwork {
  /** What happens to handshakes: `pass`, `refuse`, `hang`, or `mute`, which accepts them and passes no frames. */
  handshakes = 'refuse';
  /** The proxy passes on an answer only when it has ended. */
  holdsBack = false;
  /** The proxy passes on an answer in blocks of this many bytes, and the rest at its end. */
  blockBytes = 1;
  /** The proxy cuts answers after this time. */
  cutsAfterMs = Infinity;
  urlLengthMax = Infinity;
  /** Returns the time until a request reaches its node. */
  delayMs = () => 10;
  /** May answer a request in place of the node. @type {(request: object) => Response | undefined} */
  intercept = () => undefined;
  complete = true;
  /** Each answer is incomplete at first, and complete after this time. */
  completeAfterMs = Infinity;
  /** @type {{address: string, host: string, path: string, query: URLSearchParams, token?: string, body?: object}[]} */
  requests = [];
  /** The event requests that have not ended. */
  readers = new Set();
  #logs = new Map();
  #subscribers = new Set();

  constructor(clock) {
    super();
    this.clock = clock;
    const network = this;
    this.WebSocket = class extends this.WebSocket {
      // As in the package `ws`.
      static OPEN = 1;
      pong() {}

      constructor(url, protocols) {
        super(url, protocols);
        const { handshakes } = network;
        if (handshakes === 'refuse') this.die(1006);
        if (handshakes === 'hang') this.readyState = -1;
        this.answers = handshakes !== 'mute';
      }

      send(text) {
        super.send(text);
        if (this.answers) network.#answer(this, JSON.parse(text));
      }
    };
  }

  log(channel) {
    if (!this.#logs.has(channel)) this.#logs.set(channel, []);
    return this.#logs.get(channel);
  }

  /** Stores a stroke unless its op is known, and returns it. */
  append(channel, { origin = 'far~1', client = 'bob', op, data }) {
    const log = this.log(channel);
    const known = op && log.find((stroke) => stroke.client === client && stroke.op === op);
    if (known) return known;
    const seq = log.filter((stroke) => stroke.origin === origin).length + 1;
    const stroke = { origin, seq, ts: log.length + 1, client, op, data };
    log.push(stroke);
    this.broadcast(channel, { type: 'stroke', channel, ...stroke });
    return stroke;
  }

  broadcast(channel, message) {
    for (const one of [...this.readers, ...this.#subscribers]) if (one.channel === channel) one.send(message);
  }

  kill(url) {
    super.kill(url);
    for (const reader of this.readers) if (url.includes(reader.host)) reader.cut();
  }

  /** The messages from `subscribed` to `live`. */
  #replay(channel, { cursor, last, live }, most = Infinity) {
    const log = this.log(channel);
    const positionOf = (strokes) => Object.fromEntries(strokes.map(({ origin, seq }) => [origin, seq]));
    const start = cursor ?? positionOf(log.slice(0, Math.max(log.length - (live ? 0 : (last ?? Infinity)), 0)));
    const due = log.filter(({ origin, seq }) => seq > (start[origin] ?? 0));
    const messages = [{ type: 'subscribed', id: 0, channel, mode: cursor ? 'delta' : 'full', cursor: start }];
    if (due.length > 0) messages.push({ type: 'strokes', channel, strokes: due.slice(0, most) });
    if (due.length <= most) messages.push({ type: 'live', channel, cursor: positionOf(log), complete: this.complete });
    return messages;
  }

  #store(host, channel, client, { op, data }) {
    const { origin, seq, ts } = this.append(channel, { origin: `${host}~1`, client, op, data });
    return { channel, origin, seq, ts, copies: 2 };
  }

  #answer(socket, message) {
    const { type, id, channel } = message;
    const { client } = socket.of('hello')[0];
    if (type === 'publish') socket.take({ type: 'ack', id, ...this.#store(socket.nodeId, channel, client, message) });
    if (type === 'presence') socket.take({ type, id, channel, clients: [{ client, node: socket.nodeId }], total: 1 });
    if (type !== 'subscribe') return;
    const [subscribed, ...rest] = this.#replay(channel, message);
    for (const one of [{ ...subscribed, id }, ...rest]) socket.take(one);
    this.#subscribers.add({ channel, send: (one) => socket.take(one) });
  }

  fetch = (address, { headers, body, signal }) =>
    new Promise((resolve, reject) => {
      const { host, pathname: path, searchParams: query } = new URL(address);
      const token = headers?.authorization?.slice('Bearer '.length);
      const request = { address, host, path, query, token, body: body && JSON.parse(body), signal };
      this.requests.push(request);
      const fail = () => reject(new TypeError('Failed to fetch'));
      signal.addEventListener('abort', fail);
      this.clock.setTimeout(() => {
        const behaviour = this.behaviours.get(`ws://${host}/ws`);
        if (behaviour === 'refuse' || address.length > this.urlLengthMax) fail();
        else if (behaviour !== 'hang')
          Promise.resolve(this.intercept(request) ?? this.#route(request)).then(resolve, reject);
      }, this.delayMs());
    });

  #route(request) {
    const { host, path, query, token, body } = request;
    const [, first, channel, kind] = path.split('/');
    const seconds = this.check(token);
    if (typeof seconds === 'string') return error(401, 'unauthorized', seconds);
    if (kind === 'strokes' && body) return json(201, this.#store(host, channel, body.client, body));
    if (first !== 'welcome' && kind !== 'events') return error(404, 'not_found');
    if (kind) return this.#events(request, channel);
    const client = query.get('client') + (token?.startsWith('other') ? '-other' : '');
    return json(200, { type: 'welcome', node: host, client, limits: this.limits, token_expires_in_s: seconds });
  }

  #events({ host, query, token, signal }, channel) {
    return new Promise((resolve, reject) => {
      let sink;
      const answer = new Response(new ReadableStream({ start: (controller) => void (sink = controller) }));
      const isPoll = query.has('once');
      const timers = [];
      const after = (ms, run) => ms < Infinity && timers.push(this.clock.setTimeout(run, ms));
      let held = Buffer.alloc(0);
      const write = (text, blockBytes = this.blockBytes) => {
        held = Buffer.concat([held, Buffer.from(text)]);
        const bytes = held.subarray(0, held.length - (held.length % blockBytes));
        held = held.subarray(bytes.length);
        if (bytes.length === 0 || !this.readers.has(reader)) return;
        for (const part of [bytes.subarray(0, 9), bytes.subarray(9)]) sink.enqueue(part);
      };
      const finish = (isCut) => {
        write(isCut ? 'data: {"type":"stro' : '', 1);
        if (!this.readers.delete(reader)) return;
        for (const timer of timers) this.clock.clearTimeout(timer);
        if (isCut) sink.error(new TypeError('network error'));
        else sink.close();
        if (isCut) reject(new TypeError('Failed to fetch'));
        else resolve(answer);
      };
      const event = (message) => write(`data: ${JSON.stringify(message)}\nid: {}\n\n`);
      const send = (message) => {
        event(message);
        if (isPoll || /error|deleted|goaway/.test(message.type)) finish();
      };
      const reader = { host, channel, token, isPoll, send, cut: () => finish(true) };
      this.readers.add(reader);
      signal.addEventListener('abort', reader.cut);
      if (signal.aborted) return reader.cut();
      if (!this.holdsBack) resolve(answer);
      const start = Object.fromEntries([...query].map(([name, value]) => [name, value && JSON.parse(value)]));
      const messages = this.#replay(channel, start, isPoll ? POLL_STROKES_MAX : Infinity);
      messages.forEach(event);
      const beat = () => {
        write(':\n');
        after(8_000, beat);
      };
      after(this.completeAfterMs, () => event({ type: 'live', channel, complete: true }));
      after(1_000 * (start.wait ?? 8), isPoll ? () => finish() : beat);
      after(this.cutsAfterMs, reader.cut);
      return isPoll && (start.wait === 0 || messages[1].type === 'strokes') && finish();
    });
  }
}
