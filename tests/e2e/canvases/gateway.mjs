// Where a session's simulated time meets the real nodes. Time stands still until a node has answered and every subscription has the new
// strokes. So the timing of the nodes has no effect, and the channel has one log, in the order in which publishes have arrived.
import { text as textOf } from 'node:stream/consumers';
import { compareStrokes } from '../../../web/packages/client/drawing.js';
import { PATIENCE_MS } from '../support/process.mjs';
import { Broken, isPermanent } from './model.mjs';

/** What a real subscription has received. */
class Feed {
  cursor = {};
  /** The strokes that were not passed on yet. */
  #strokes = [];
  /** The node's `subscribed`, and its first complete `live`. */
  subscribed;
  live;

  take(message) {
    const { type } = message;
    if (type === 'subscribed') {
      this.subscribed = message;
      this.cursor = { ...message.cursor };
    } else if (type === 'live' && message.complete) {
      this.live ??= message;
    } else if (type === 'stroke' || type === 'strokes') {
      for (const { type: _, channel: __, ...stroke } of message.strokes ?? [message]) {
        this.cursor[stroke.origin] = stroke.seq;
        this.#strokes.push(stroke);
      }
    }
  }

  get hasPermanentRemoval() {
    return this.#strokes.some(isPermanent);
  }

  has(cursor) {
    return Object.entries(cursor).every(([origin, seq]) => this.cursor[origin] >= seq);
  }

  /** Removes and returns the strokes up to a cursor. */
  upTo(cursor) {
    const isDue = ({ origin, seq, first = seq }) => first <= cursor[origin];
    const due = this.#strokes.filter(isDue);
    this.#strokes = this.#strokes.filter((stroke) => !isDue(stroke));
    return due;
  }
}

/** By time. A gap has none, so it follows its origin's stroke before it. */
function inLogOrder(strokes) {
  const times = {};
  const timed = strokes.map((stroke) => ({ ...stroke, stroke, ts: (times[stroke.origin] = stroke.ts ?? times[stroke.origin] ?? 0) }));
  return timed.sort(compareStrokes).map(({ stroke }) => stroke);
}

export class Gateway {
  #nodes;
  #onStored;
  #observer = new Feed();
  /** The end of the log. */
  #cursor = {};
  /** For each origin, the position in the log of each of its strokes. */
  #positions = {};
  #length = 0;
  /** @type {Map<Feed, (strokes: object[]) => void>} */
  #feeds = new Map();
  /** The publishes of one socket that are at a node together. @type {{socket: object, answer?: object, done: Function}[]} */
  #batch = [];
  #ends = new Set();
  #wake = () => {};

  /** @param {import('./nodes.mjs').Nodes} nodes @param {(stroke: object) => void} onStored */
  constructor(nodes, onStored) {
    this.#nodes = nodes;
    this.#onStored = onStored;
    this.channel = nodes.watchNewChannel((message) => this.#take(this.#observer, message));
  }

  /** Resolves when the observer follows the channel. */
  ready() {
    return this.#until('the first subscription', () => this.#observer.live);
  }

  close() {
    this.#nodes.unwatch(this.channel);
    for (const end of this.#ends) end();
  }

  /** Opens a real WebSocket. */
  async connect(node) {
    const real = await this.#nodes.socket(node);
    const socket = { real, answers: new Map(), feed: undefined, incoming: undefined };
    socket.close = this.#untilClosed(() => {
      this.#feeds.delete(socket.feed);
      real.terminate();
    });
    real.on('message', (text) => {
      const message = JSON.parse(text);
      if (message.type === 'subscribed') socket.incoming = socket.feed;
      socket.incoming?.take(message);
      socket.answers.get(message.id)?.(message);
      this.#wake();
    });
    return socket;
  }

  /** Sends a request other than `publish`, and returns the answer. `hello` has no id, and neither has its answer. */
  async ask(socket, message) {
    await this.settle();
    const request = this.#send(socket, message);
    await this.#until(`an answer to ${message.type}`, () => request.answer);
    return request.answer;
  }

  /** Returns the messages up to `live`. `onStrokes` gets the later strokes. */
  async subscribe(socket, message, onStrokes) {
    await this.unsubscribe(socket);
    socket.feed = new Feed();
    const answer = await this.ask(socket, message);
    return answer.type === 'error' ? [answer] : this.#replay(socket.feed, onStrokes);
  }

  async unsubscribe(socket) {
    await this.settle();
    this.#feeds.delete(socket.feed);
  }

  /** `done` gets the answer in settle(), before the subscriptions get the stroke. */
  async publish(socket, message, done) {
    if (this.#batch[0]?.socket !== socket) await this.settle();
    this.#batch.push(Object.assign(this.#send(socket, message), { socket, done }));
    // A node holds a publish while it asks its peers, and the next would overtake it or not, as real time decides.
    if (message.retry || !this.#feeds.has(socket.feed)) await this.settle();
  }

  /** An HTTP request with a whole answer. */
  async fetch(node, path, options) {
    await this.settle();
    const response = await this.#nodes.request(node, path, options);
    const answer = { status: response.statusCode, text: await textOf(response) };
    if (options.method === 'POST' && answer.status < 300) this.#batch.push({ answer: JSON.parse(answer.text), done() {} });
    return answer;
  }

  /** A publish of the library for back ends. */
  async publishAsBackEnd(node, data, options) {
    await this.settle();
    this.#batch.push({ answer: await this.#nodes.backEnds[node].publish(this.channel, data, options), done() {} });
  }

  /** An event stream, as subscribe(). Returns `{messages, close}`, or `{status, text}` if the node refuses it. */
  async stream(node, path, options, onStrokes) {
    await this.settle();
    const response = await this.#nodes.request(node, path, options);
    if (response.statusCode !== 200) return { status: response.statusCode, text: await textOf(response) };
    const feed = new Feed();
    const close = this.#untilClosed(() => {
      this.#feeds.delete(feed);
      response.destroy();
    });
    let rest = '';
    response.on('data', (part) => {
      const lines = (rest + part).split('\n');
      rest = lines.pop();
      for (const line of lines) if (line.startsWith('data:')) this.#take(feed, JSON.parse(line.slice(5)));
    });
    return { messages: await this.#replay(feed, onStrokes), close };
  }

  /** Waits for the publishes that are at a node, and passes on their answers and strokes. Undefined if there are none. */
  settle() {
    return this.#batch.length > 0 ? this.#settle(this.#batch.splice(0)) : undefined;
  }

  async #settle(batch) {
    await this.#until('an answer to a publish', () => batch.every(({ answer }) => answer));
    const acknowledged = {};
    for (const { answer: { origin, seq } } of batch) if (origin) acknowledged[origin] = Math.max(acknowledged[origin] ?? 0, seq);
    await this.#until('an acknowledged stroke', () => this.#observer.has(acknowledged));
    // Nodes remove the shape's other versions themselves, and call no history complete before they have.
    for (const node of this.#observer.hasPermanentRemoval ? this.#nodes.cluster.nodes : []) {
      const history = await node.history(this.channel);
      await this.#until('a removal by a node', () => this.#observer.has(history.cursor));
    }
    const cursor = (this.#cursor = { ...this.#observer.cursor });
    await this.#until('a stroke at each subscriber', () => [...this.#feeds.keys()].every((feed) => feed.has(cursor)));
    for (const stroke of inLogOrder(this.#observer.upTo(cursor))) {
      const { origin, seq, first = seq } = stroke;
      for (let number = first; number <= seq; ++number) (this.#positions[origin] ??= [])[number] = this.#length++;
      this.#onStored(stroke);
    }
    for (const { answer, done } of batch) done(answer);
    for (const [feed, onStrokes] of this.#feeds) onStrokes(this.#due(feed));
  }

  #due(feed) {
    const positionOf = ({ origin, seq }) => this.#positions[origin][seq] ?? this.#length;
    return feed.upTo(this.#cursor).sort((a, b) => positionOf(a) - positionOf(b));
  }

  async #replay(feed, onStrokes) {
    await this.#until('a complete replay', () => feed.live && feed.has(this.#cursor));
    this.#feeds.set(feed, onStrokes);
    const strokes = this.#due(feed);
    const replay = strokes.length > 0 ? [{ type: 'strokes', channel: this.channel, strokes }] : [];
    return [feed.subscribed, ...replay, { ...feed.live, cursor: this.#cursor }];
  }

  #send(socket, message) {
    const request = { answer: undefined };
    socket.answers.set(message.id, (answer) => {
      socket.answers.delete(message.id);
      request.answer = answer;
    });
    socket.real.send(JSON.stringify(message));
    return request;
  }

  #take(feed, message) {
    feed.take(message);
    this.#wake();
  }

  /** Returns a function that calls `end` once. close() does so at the latest. */
  #untilClosed(end) {
    const close = () => void (this.#ends.delete(close) && end());
    this.#ends.add(close);
    return close;
  }

  async #until(what, isDone) {
    if (isDone()) return;
    let timer;
    await new Promise((resolve, reject) => {
      timer = setTimeout(() => reject(new Broken('nodes', `waited ${PATIENCE_MS} ms for ${what}`)), PATIENCE_MS);
      this.#wake = () => isDone() && resolve();
    });
    this.#wake = () => {};
    clearTimeout(timer);
  }
}
