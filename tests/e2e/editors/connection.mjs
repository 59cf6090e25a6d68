// The WebSocket that the providers get as their polyfill. It changes no message, and notes what was sent and received.
import { readFileSync } from 'node:fs';
import * as decoding from 'lib0/decoding';
import WebSocket from 'ws';
import * as Y from 'yjs';
import { resetSocket } from '../support/reset.mjs';
import { ACCEPTED_TOKENS, isRefusable } from './editor.mjs';
import { LIMITS } from './nodes.mjs';

const SYNC_TYPES = ['step1', 'step2', 'update'];
const TYPES = { 1: 'awareness', 3: 'query', 5: 'stateless', 7: 'close' };
/** The codes with which a node answers a client's close frame. */
const ORDERLY_CODES = [1000, 1005];

/** `name` is empty for y-websocket. `detail` is a token, a reason, a scope or an update. */
function parse(data, hasNames) {
  const decoder = decoding.createDecoder(data instanceof Uint8Array ? data : new Uint8Array(data));
  const name = hasNames ? decoding.readVarString(decoder) : '';
  const number = decoding.readVarUint(decoder);
  if (number === 0) return { name, type: SYNC_TYPES[decoding.readVarUint(decoder)], detail: decoding.readVarUint8Array(decoder) };
  if (number === 8) return { name, type: decoding.readVarInt(decoder) === 1 ? 'saved' : 'not saved' };
  if (number === 1) return { name, type: 'awareness', detail: describeAwareness(decoding.readVarUint8Array(decoder)) };
  if (number !== 2) return { name, type: TYPES[number] ?? `type ${number}` };
  const type = (hasNames ? ['token', 'denied', 'authenticated'] : ['denied'])[decoding.readVarUint(decoder)];
  return { name, type, detail: decoding.hasContent(decoder) ? decoding.readVarString(decoder) : '' };
}

function describeAwareness(bytes) {
  const decoder = decoding.createDecoder(bytes);
  const entry = () => `${decoding.readVarUint(decoder)}@${decoding.readVarUint(decoder)}=${decoding.readVarString(decoder)}`;
  return Array.from({ length: decoding.readVarUint(decoder) }, entry).join(' ');
}

/** The messages for one document name on one connection. Providers that replace each other share it. */
export class Exchange {
  /** The kind of the last token that was sent. */
  token = null;
  /** The kinds of all of them. */
  tokens = new Set();
  /** A sync message after a Close uses the last token again, and a node answers that like a new one. */
  tokensSent = 0;
  tokensAnswered = 0;
  #isClosed = false;
  /** The node has answered a step 1, so it has heard from the client. */
  hasGotStep2 = false;
  /** The provider may have taken an old answer for a new request (README.md), so its counter and `synced` prove nothing. */
  raced = false;
  /** When the socket sent a queued edit that no node can tell from a counted one. The counter proves nothing about later edits. */
  uncountedSince = Infinity;
  /** The queue has had a Close or a step 2, or follows a refusal, after which a node takes its messages for new ones. */
  hasQueuedEnd = false;
  /** The queue has had a step 2, which a node can confirm before it reads the deletions behind it. */
  hasQueuedStep2 = false;
  /** A queued step 1 has followed such an end, as if a new provider had taken the name. */
  hasQueuedRestart = false;
  /** The provider had counted edits before that, so its counter stays too high. */
  countsTooMany = false;
  /** The provider has sent awareness while it had a state. */
  hasShownState = false;
  /** The provider had no state at its first step 1. @type {boolean | null} */
  beganHidden = null;
  /** The provider has sent an insertion that it has counted. A queued step 1 lacks it, and so shows its age. */
  hasCountedInsertion = false;
  /** A tokenless step 1 was followed by awareness, as from a provider of release 2 that has no token. */
  looksTokenless = false;
  #hasEarlyStep1 = false;
  /** Answers to a sync, or to edits, may be on their way. */
  syncOpen = false;
  editsOpen = false;
  /** The provider has reset its counter with edits open, and the node's answer to that has not begun. */
  #awaitsSync = false;

  get mayMiscount() {
    return this.raced || this.hasQueuedRestart || this.uncountedSince !== Infinity;
  }

  noteQueued(type) {
    // This looks like the whole sync of a new provider that has none of the edits.
    if (type === 'step2' && this.hasQueuedRestart) this.uncountedSince = 0;
    this.hasQueuedStep2 ||= type === 'step2';
    this.hasQueuedEnd ||= type === 'close' || type === 'step2';
    // The refusal of a token may still be on its way.
    const looksNew = this.hasQueuedEnd || ([...this.tokens].some(isRefusable) && !this.hasCountedInsertion);
    if (type !== 'step1' || !looksNew) return;
    this.hasQueuedRestart = true;
    this.countsTooMany ||= this.editsOpen;
  }

  noteToken(kind) {
    this.token = kind;
    this.tokens.add(kind);
    ++this.tokensSent;
  }

  /** A provider begins to count anew. */
  noteReset() {
    this.raced ||= this.syncOpen;
    this.#awaitsSync ||= this.editsOpen;
  }

  noteAllAnswered() {
    this.syncOpen = this.editsOpen = false;
  }

  noteSent(type) {
    const isSync = SYNC_TYPES.includes(type);
    if (isSync && this.#isClosed && ACCEPTED_TOKENS.includes(this.token)) ++this.tokensSent;
    if (isSync || type === 'token' || type === 'close') this.#isClosed = type === 'close';
    this.#hasEarlyStep1 ||= type === 'step1' && this.tokensSent === 0;
    this.looksTokenless ||= type === 'awareness' && this.#hasEarlyStep1 && this.tokensSent === 0;
    this.syncOpen ||= type === 'step1';
    this.editsOpen ||= type === 'update';
  }

  noteReceived(type) {
    if ((type === 'authenticated' || type === 'denied') && this.tokensAnswered < this.tokensSent) ++this.tokensAnswered;
    this.hasQueuedEnd ||= type === 'denied';
    this.hasGotStep2 ||= type === 'step2';
    this.raced ||= type === 'saved' && this.#awaitsSync;
    this.syncOpen ||= type === 'step1';
    if (type === 'step1' || type === 'step2') this.#awaitsSync = false;
  }
}

export class Connection extends WebSocket {
  #exchanges = new Map();
  /** A socket empties its queue when it gets its first message. */
  #isFirstMessage = true;
  /** It has carried a message over the limit. */
  oversize = false;

  /**
   * @param {string} url
   * @param {import('./app.mjs').App} app
   * @param {number} node
   * @param {(name: string) => import('./editor.mjs').Editor | undefined} editorOf
   */
  constructor(url, app, node, editorOf) {
    super(url, { perMessageDeflate: Boolean(app.options.deflate) });
    this.app = app;
    this.node = node;
    this.editorOf = editorOf;
    this.began = app.run.now();
    this.beganMs = Date.now();
    this.label = `${app.name}/${app.connections.length}`;
    // The providers remove their listeners before they close a socket. Node.js would throw its error then.
    this.on('error', () => {});
    app.run.log(`${this.label} connects to node ${node}`);
  }

  get isOpen() {
    return this.readyState === WebSocket.OPEN;
  }

  /**
   * Whether messages wait for zlib in this process. `ws` takes several turns of the event loop for each compressed frame, and with many
   * seeds on a busy machine a turn can last a second.
   */
  get hasBacklog() {
    if (this.readyState === WebSocket.CLOSED) return false;
    // A broken connection ends only after all that it has received.
    return this._receiver?.writableLength > 0 || (this.isOpen && this.bufferedAmount > this._socket.writableLength);
  }

  exchange(name) {
    if (!this.#exchanges.has(name)) this.#exchanges.set(name, new Exchange());
    return this.#exchanges.get(name);
  }

  #log(arrow, { name, type, detail }) {
    const text = typeof detail === 'string' ? detail : '';
    const room = name.replace(/\/\d+\0?(.*)/, (_, session) => (session ? `#${session.slice(0, 3)} ` : ' '));
    this.app.run.log(`${this.label} ${arrow} ${room}${type} ${text}`);
  }

  send(data) {
    if (this.isOpen) this.#noteSent(parse(data, this.app.isHocuspocus), data.length);
    super.send(data);
  }

  #noteSent(message, bytes) {
    const { name, type } = message;
    const exchange = this.exchange(name);
    if (type === 'token') exchange.noteToken((message.detail = this.app.kindOf(message.detail)));
    // A provider sends these types while it handles a message only when it empties its offline queue.
    if (this.app.receivingOn === this) {
      if (this.#isFirstMessage) exchange.noteQueued(type);
      const looksCounted = type === 'update' && (exchange.hasQueuedRestart || !this.editorOf(name)?.hasAnnounced(message.detail));
      if (looksCounted) exchange.uncountedSince = exchange.hasQueuedStep2 ? 0 : Math.min(exchange.uncountedSince, this.app.run.now());
    } else if (type === 'update' && exchange.syncOpen) {
      exchange.hasCountedInsertion ||= Y.parseUpdateMeta(message.detail).from.size > 0;
    }
    if (type === 'close') exchange.hasCountedInsertion = false;
    this.oversize ||= bytes > LIMITS.messageBytes;
    this.#log('>', message);
    exchange.noteSent(type);
    this.editorOf(name)?.noteSent(type, this);
  }

  emit(event, ...values) {
    if (event === 'close') this.app.run.log(`${this.label} closed ${values.join(' ')}`);
    if (event !== 'message') return super.emit(event, ...values);
    this.app.receivingOn = this;
    try {
      const message = parse(values[0], this.app.isHocuspocus);
      this.#log('<', message);
      this.exchange(message.name).noteReceived(message.type);
      super.emit(event, ...values);
      this.editorOf(message.name)?.noteReceived(this);
      this.editorOf(message.name)?.restoreState(this);
    } catch (error) {
      this.app.run.fail('message', `${this.label} cannot handle a message: ${error.stack}`);
    }
    this.app.receivingOn = null;
    this.#isFirstMessage = false;
    return true;
  }

  /** Resolves with true if the node has read all that was sent so far, and with false if the connection breaks first. */
  wasRead() {
    return new Promise((resolve) => {
      const mark = String(this.app.run.now());
      this.once('close', (code) => resolve(ORDERLY_CODES.includes(code)));
      this.on('pong', (data) => String(data) === mark && resolve(true));
      if (this.isOpen) this.ping(mark);
    });
  }

  /** Whether TCP at the other end has acknowledged every byte. The node need not have read them. */
  hasDelivered() {
    // A socket that TCP has just closed has no ports, and its close event follows.
    if (this.bufferedAmount > 0 || !this._socket.localPort || !this._socket.remotePort) return false;
    const address = (port) => `0100007F:${port.toString(16).toUpperCase().padStart(4, '0')}`;
    const establishedAndEmpty = `${address(this._socket.localPort)} ${address(this._socket.remotePort)} 01 00000000:`;
    return readFileSync('/proc/net/tcp', 'latin1').includes(establishedAndEmpty);
  }

  /** Ends the connection with a TCP reset. */
  reset() {
    if (this.isOpen) resetSocket(this._socket);
    this.terminate();
  }
}
