/**
 * A simulated network for WebSockets of the class `network.WebSocket`. Tests set the behaviour of each address and send
 * the node's messages.
 */
export class FakeNetwork {
  constructor() {
    const network = this;
    this.attempts = []; // every socket ever created
    this.behaviours = new Map(); // url -> 'up' (the default), 'refuse', 'hang', 'slow' (4 s until it is open)
    this.limits = { message_bytes: 512 * 1024 };
    this.suffix = ''; // which nodes append to the client's name
    this.hash = undefined; // which nodes show in place of a guest's name
    this.check = () => undefined; // token -> its seconds; undefined without access control; the reason if it is refused
    this.WebSocket = class extends FakeSocket {
      constructor(url, protocols) {
        super(network, url, protocols);
      }
    };
  }

  /** The full name that nodes give a client. */
  nameOf(client) {
    return (this.hash ?? client) + this.suffix;
  }

  /** The socket that was created last. */
  get last() {
    return this.attempts[this.attempts.length - 1];
  }

  get open() {
    return this.attempts.filter((socket) => socket.readyState === 1);
  }

  /** @param {'up' | 'refuse' | 'hang' | 'slow'} behaviour */
  set(url, behaviour) {
    this.behaviours.set(url, behaviour);
  }

  /** The node at an address dies: its sockets close, new ones are refused. */
  kill(url) {
    this.set(url, 'refuse');
    for (const socket of this.attempts) if (socket.url === url) socket.die(1006);
  }
}

class FakeSocket {
  constructor(network, url, protocols) {
    this.network = network;
    this.url = url;
    this.protocols = protocols;
    this.readyState = 0;
    this.sent = []; // messages
    this.texts = []; // the same messages as texts
    this.answers = true; // answers hello and ping
    network.attempts.push(this);
    queueMicrotask(() => this.#connect());
  }

  #connect() {
    if (this.readyState !== 0) return;
    const behaviour = this.network.behaviours.get(this.url) ?? 'up';
    if (behaviour === 'slow') this.network.clock.setTimeout(() => this.#opened(), 4_000);
    if (behaviour === 'refuse') this.die(1006);
    if (behaviour === 'up') this.#opened();
  }

  #opened() {
    if (this.readyState !== 0) return;
    this.readyState = 1;
    this.onopen?.({});
  }

  send(text) {
    if (this.readyState !== 1) throw new Error('not open');
    const message = JSON.parse(text);
    this.texts.push(text);
    this.sent.push(message);
    if (!this.answers) return;
    if (message.type === 'hello') this.#welcome(message);
    if (message.type === 'token') this.#renew(message);
    if (message.type === 'ping') this.take({ type: 'pong' });
  }

  #welcome({ client, token }) {
    const seconds = this.network.check(token);
    if (typeof seconds === 'string') return this.refuse(seconds);
    const name = this.network.nameOf(client);
    return this.take({
      type: 'welcome',
      node: this.nodeId,
      client: name,
      limits: this.network.limits,
      token_expires_in_s: seconds,
    });
  }

  #renew({ id, token }) {
    const seconds = this.network.check(token);
    if (typeof seconds === 'string') this.take({ type: 'error', id, code: 'unauthorized', message: seconds });
    else this.take({ type: 'token', id, token_expires_in_s: seconds });
  }

  close() {
    this.readyState = 3;
  }

  // ---- the node's side ------------------------------------------------------------------------------------------------

  get nodeId() {
    return new URL(this.url).hostname;
  }

  /** Delivers a message to the client, after the current microtask. */
  take(message) {
    queueMicrotask(() => {
      if (this.readyState === 1)
        this.onmessage?.({ data: typeof message === 'string' ? message : JSON.stringify(message) });
    });
  }

  die(code, reason = '') {
    if (this.readyState === 3) return;
    this.readyState = 3;
    queueMicrotask(() => this.onclose?.({ code, reason }));
  }

  /** Closes the connection because of its token. */
  refuse(reason) {
    this.take({ type: 'error', code: 'unauthorized', message: reason });
    queueMicrotask(() => this.die(4401, reason));
  }

  /** The messages of a type that the client sent. */
  of(type) {
    return this.sent.filter((message) => message.type === type);
  }
}
