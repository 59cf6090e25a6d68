// The network between one browser and the nodes, in simulated time: its WebSocket and fetch(), and all that goes wrong on the way.

export const NODES = [0, 1, 2];
/** Names that only a line resolves. */
export const urlOf = (node) => `ws://node${node}.test/ws`;
const nodeAt = (url) => Number(/^node(\d)\.test$/.exec(new URL(url).hostname)[1]);

const KEEP_ALIVE_MS = 4_000;
const RATE_LIMITED = { type: 'error', code: 'rate_limited', message: 'too many publishes', retry_ms: 100 };

/** One WebSocket or one HTTP request. Each direction keeps its order. */
class Pipe {
  /** Nothing arrives at either end. */
  isCut = false;
  /** The page no longer listens. What it has sent still arrives. */
  isClosed = false;
  stalledUntil = 0;
  /** Ends the real connection. */
  release = () => {};

  /** @param {() => void} onCut Tells the page. */
  constructor(line, page, node, onCut) {
    Object.assign(this, { line, page, node, onCut });
    this.clock = line.run.clock;
    this.ms = Math.ceil(line.ms * line.random.between(0.5, 1.5));
    line.pipes.add(this);
  }

  /** `arrive` runs at the node's end. */
  up(text, arrive) {
    this.clock.after(Math.max(this.ms, this.stalledUntil - this.clock.now), async () => {
      if (this.isCut) return;
      this.line.run.log(() => `${this.page.name} > node ${this.node}: ${text}`);
      await arrive();
      this.line.count('up');
    });
  }

  /** `arrive` runs in the page. */
  down(text, arrive, lateMs = 0) {
    this.clock.after(this.ms + lateMs, () => {
      if (this.isCut || this.isClosed) return;
      this.line.run.log(() => `${this.page.name} < node ${this.node}: ${text}`);
      arrive(text);
      this.line.count('down');
    });
  }

  close() {
    if (this.isClosed) return;
    this.isClosed = true;
    this.clock.after(Math.max(this.ms, this.stalledUntil - this.clock.now), () => this.cut(true));
  }

  /** @param {boolean} [isSilent] The page is not told. */
  cut(isSilent) {
    if (this.isCut) return;
    this.isCut = true;
    this.line.pipes.delete(this);
    // A node may still owe the gateway an answer on this connection.
    this.clock.after(1, () => this.release());
    if (!isSilent) this.clock.after(this.ms, () => this.isClosed || this.onCut());
  }
}

export class Line {
  /** @type {Set<Pipe>} */
  pipes = new Set();
  isOffline = false;
  /** The node that cannot be reached. @type {number | undefined} */
  deadNode;
  #cut;
  /** @type {Pipe[]} */
  #cutSilently = [];
  /** For each next publish, whether it is answered with `rate_limited`. @type {boolean[]} */
  #refusals = [];
  #welcomes = new Map();

  /** @param {import('./run.mjs').Run} run @param {import('../../faults/random.mjs').Random} random @param {object} step `start` */
  constructor(run, random, { ms = 20, http = false, lagMs = 0 }) {
    Object.assign(this, { run, random, ms, lagMs });
    this.blocksWebSockets = http;
  }

  // ---- faults ----

  /** Cuts all connections, now or after some more messages in one direction. */
  cut({ after = 0, way = 'up', silent, offline }) {
    this.#cut = { after, way, silent, offline };
    if (after > 0) return;
    this.#cut = undefined;
    this.isOffline ||= Boolean(offline);
    this.run.count('cuts');
    this.run.log(() => 'the line is cut');
    if (silent) this.#cutSilently.push(...this.pipes);
    for (const pipe of this.pipes) pipe.cut(silent);
  }

  /** Whether a page has yet to notice that its connection is dead. */
  get hasDeadConnection() {
    return this.#cutSilently.some(({ isClosed, page }) => !isClosed && !page.hasEnded);
  }

  count(way) {
    if (this.#cut?.way === way && --this.#cut.after === 0) this.cut(this.#cut);
  }

  /** What the open connections send next arrives late, maybe after what a new connection has sent. */
  stall(ms) {
    for (const pipe of this.pipes) pipe.stalledUntil = Math.max(pipe.stalledUntil, this.run.clock.now + ms);
  }

  /** Makes the node of the newest connection unreachable. */
  failOver() {
    this.deadNode = [...this.pipes].at(-1)?.node;
    for (const pipe of this.pipes) if (pipe.node === this.deadNode) pipe.cut();
  }

  /** @param {string} pattern One character for each next publish: `x` refuses it. */
  limit(pattern) {
    this.#refusals = [...pattern].map((character) => character === 'x');
  }

  heal() {
    this.isOffline = false;
    this.deadNode = this.#cut = undefined;
    this.#refusals = [];
  }

  closeAllOf(page) {
    for (const pipe of this.pipes) if (pipe.page === page) pipe.close();
  }

  #isLimited() {
    const isLimited = this.#refusals.shift();
    if (isLimited) this.run.count('rate limits');
    return isLimited;
  }

  #pipe(page, url, onCut, isBlocked) {
    const pipe = new Pipe(this, page, nodeAt(url), onCut);
    if (isBlocked || this.isOffline || pipe.node === this.deadNode) pipe.cut();
    if (page.hasEnded) pipe.close(); // its promises still run here, unlike in a browser
    return pipe;
  }

  /** Returns a function that sends new strokes to the page, singly or together. Those of one other node come `lagMs` later. */
  #strokeSender(pipe, send) {
    const { channel } = this.run.gateway;
    const isSingly = this.random.chance(0.5);
    const lagging = `${this.run.nodes.cluster.nodes[(pipe.node + 1) % NODES.length].id}~`;
    const sendAll = (strokes, lateMs) => {
      if (isSingly) for (const stroke of strokes) send({ type: 'stroke', channel, ...stroke }, lateMs);
      else if (strokes.length > 0) send({ type: 'strokes', channel, strokes }, lateMs);
    };
    return (strokes) => {
      const isLate = ({ origin }) => this.lagMs > 0 && origin.startsWith(lagging);
      sendAll(strokes.filter((stroke) => !isLate(stroke)), 0);
      sendAll(strokes.filter(isLate), this.lagMs);
    };
  }

  // ---- WebSocket ----

  /** Gives a new WebSocket of a page its behaviour. */
  openSocket(page, socket, url) {
    const { gateway } = this.run;
    const pipe = this.#pipe(page, url, () => {
      socket.readyState = 3;
      socket.onclose?.({ code: 1006, reason: '' });
    }, this.blocksWebSockets);
    const ackLateMs = this.random.pick([0, 1, this.ms]);
    let real;
    let subscriptions = 0;
    const answer = (message, lateMs, isWanted = () => true) =>
      pipe.down(JSON.stringify(message), (data) => isWanted() && socket.onmessage?.({ data }), lateMs);
    const arrive = async (message) => {
      const { type, id, channel } = message;
      if (type === 'ping') {
        answer({ type: 'pong' });
      } else if (type === 'presence') {
        answer({ type, id, channel, clients: [], total: 0 }); // nodes report presence on timers of their own
      } else if (type === 'publish') {
        if (this.#isLimited()) answer({ ...RATE_LIMITED, id, channel });
        else await gateway.publish(real, message, (ack) => answer(ack, ackLateMs));
      } else if (type === 'subscribe') {
        const number = ++subscriptions;
        const send = (strokes, lateMs) => answer(strokes, lateMs, () => !lateMs || number === subscriptions);
        for (const part of await gateway.subscribe(real, message, this.#strokeSender(pipe, send))) answer(part);
      } else {
        if (type === 'unsubscribe') await gateway.unsubscribe(real);
        real ??= await gateway.connect(pipe.node);
        pipe.release = real.close;
        answer(await gateway.ask(real, message));
      }
    };
    socket.readyState = 0;
    socket.send = (text) => pipe.isClosed || pipe.up(text, () => arrive(JSON.parse(text)));
    socket.close = () => {
      socket.readyState = 3;
      pipe.close();
    };
    pipe.down('open', () => {
      socket.readyState = 1;
      socket.onopen?.({});
    }, pipe.ms);
  }

  // ---- HTTP ----

  fetch(page, url, { signal, ...options } = {}) {
    return new Promise((resolve, reject) => {
      const body = new Body();
      const fail = () => {
        const error = new TypeError('Failed to fetch');
        pipe.close();
        reject(error);
        body.push(error);
      };
      const pipe = this.#pipe(page, url, fail);
      signal?.addEventListener('abort', fail);
      const respond = (status) => resolve({ status, ok: status < 300, url, body, json: async () => JSON.parse(await body.text()) });
      const { pathname, search } = new URL(url);
      pipe.up(`${pathname}${search} ${options.body ?? ''}`, async () => {
        const isStream = pathname.endsWith('/events');
        const whole = await (isStream ? this.#stream(pipe, url, options, respond, body) : this.#call(pipe, pathname + search, options));
        if (!whole) return;
        pipe.down(whole.text, () => {
          respond(whole.status);
          body.push(whole.text);
          body.push(null);
          pipe.close();
        });
      });
    });
  }

  async #call({ node }, path, options) {
    if (options.method === 'POST' && this.#isLimited()) return { status: 429, text: JSON.stringify(RATE_LIMITED) };
    if (!path.startsWith('/welcome')) return this.run.gateway.fetch(node, path, options);
    // These requests are also the pings of a connection over HTTP.
    const key = `${node} ${path.split('&')[0]} ${options.headers.authorization}`;
    if (!this.#welcomes.has(key)) this.#welcomes.set(key, await this.run.gateway.fetch(node, path, options));
    return this.#welcomes.get(key);
  }

  /** A long poll would wait in real time, so each poll is a stream that the line ends after `live`. */
  async #stream(pipe, url, options, respond, body) {
    const { pathname, searchParams: query } = new URL(url);
    const isPoll = query.has('once');
    for (const name of ['once', 'wait']) query.delete(name);
    const eventOf = (message) => `data: ${JSON.stringify(message)}\n\n`;
    const send = (message, lateMs) => pipe.down(eventOf(message), (text) => body.push(text), lateMs);
    const stream = await this.run.gateway.stream(pipe.node, `${pathname}?${query}`, options, this.#strokeSender(pipe, send));
    if (!stream.messages) return stream;
    if (isPoll) {
      stream.close();
      return { status: 200, text: stream.messages.map(eventOf).join('') };
    }
    pipe.release = stream.close;
    pipe.down('200', () => respond(200));
    for (const message of stream.messages) send(message);
    const keepAlive = () => pipe.down(':\n', (text) => {
      body.push(text);
      keepAlive();
    }, KEEP_ALIVE_MS);
    keepAlive();
    return undefined;
  }
}

/** The body of a response. The streams of Node.js would need turns of the event loop. */
class Body {
  #parts = [];
  #wake;

  /** @param {string | null | Error} part Null ends it. */
  push(part) {
    this.#parts.push(part);
    this.#wake?.();
  }

  async #next() {
    if (this.#parts.length === 0) await new Promise((resolve) => { this.#wake = resolve; });
    const part = this.#parts.shift();
    if (part instanceof Error) throw part;
    return part;
  }

  text() {
    return this.#next();
  }

  getReader() {
    return { read: () => this.#next().then((part) => (part === null ? { done: true } : { value: Buffer.from(part) })) };
  }
}
