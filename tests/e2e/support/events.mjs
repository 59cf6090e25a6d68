// Reads GET /channels/{channel}/events from a plain socket. Unlike an EventSource, it fails on every byte that a node should not send.
import assert from 'node:assert/strict';
import net from 'node:net';
import tls from 'node:tls';
import { PATIENCE_MS, patience, whileOpen, within } from './process.mjs';

/**
 * @typedef {object} StreamEvent
 * @property {any} message The message of the WebSocket protocol.
 * @property {string} text Its JSON, as it was sent.
 * @property {string} [id] The cursor after this event, as JSON.
 * @property {string} [name] In the plain form, the event's name. A stroke has none.
 */

const TYPES_WITH_ID = ['subscribed', 'stroke', 'strokes', 'live'];

/** Parses the body of a stream. It keeps an unfinished event until the rest arrives. */
export class EventParser {
  /** The number of comments so far. */
  comments = 0;
  /** @type {number | undefined} The value of the last `retry` field. */
  retryMs;
  /** The text after the last whole block. */
  rest = '';
  #decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

  /**
   * @param {Uint8Array} bytes
   * @returns {StreamEvent[]} The events that these bytes finish.
   */
  push(bytes) {
    const blocks = (this.rest + this.#decoder.decode(bytes, { stream: true })).split('\n\n');
    const unfinished = blocks.pop() ?? '';
    const events = blocks.map((block) => this.parse(this.#takeLeadingLines(block)));
    this.rest = this.#takeLeadingLines(unfinished);
    return events;
  }

  /** Notes the comments and `retry` fields before an event, and returns the text after them. @param {string} block */
  #takeLeadingLines(block) {
    const [lines] = /** @type {RegExpExecArray} */ (/^(?:(?::[^\r\n]*|retry: \d+)\n)*/.exec(block));
    for (const line of lines.split('\n')) {
      if (line.startsWith(':')) ++this.comments;
      else if (line) this.retryMs = Number(line.slice('retry: '.length));
    }
    return block.slice(lines.length);
  }

  /** Every block must have data, because some clients dispatch a message at each empty line. @param {string} block */
  parse(block) {
    const [, text, id] = /^data: ([^\r\n]+)(?:\nid: ([^\r\n\0]+))?$/.exec(block)
      ?? assert.fail(`an empty line follows what is not an event: ${JSON.stringify(block.slice(0, 300))}`);
    const message = JSON.parse(text);
    assert.equal(id !== undefined, TYPES_WITH_ID.includes(message.type), `whether a ${message.type} event has an id`);
    return { message, text, id };
  }
}

/** The same for the plain form. A stroke's `text` is its data, and its `message` has the type `message`, as in an EventSource. */
class PlainParser extends EventParser {
  /** @param {string} block */
  parse(block) {
    const [, name, lines, id] = /^(?:event: (\w+)\n)?(data:[^\r\n]*(?:\ndata:[^\r\n]*)*)(?:\nid: ([^\r\n\0]+))?$/.exec(block)
      ?? assert.fail(`an empty line follows what is not an event: ${JSON.stringify(block.slice(0, 300))}`);
    const text = lines.split('\n').map((line) => line.replace(/^data: ?/, '')).join('\n');
    if ([undefined, 'subscribed', 'live'].includes(name)) assert.ok(id, `an event has no id: ${block.slice(0, 300)}`);
    const message = { type: name ?? 'message', ...(name && JSON.parse(text)) };
    assert.equal(message.type, name ?? 'message');
    return { name, message, text, id };
  }
}

/**
 * The strokes, removals and gaps of a message, without the fields of the message itself.
 * @param {any} message
 * @returns {any[]}
 */
export function entriesOf(message) {
  if (message.type !== 'stroke') return message.type === 'strokes' ? message.strokes : [];
  return [Object.fromEntries(Object.entries(message).filter(([name]) => name !== 'type' && name !== 'channel'))];
}

/** One request and its response: a stream, a long poll or an error. */
export class EventStream {
  /** 0 if the connection ended before the response's head. */
  status = 0;
  /** @type {Record<string, string>} By lowercase name. */
  headers = {};
  /** The body of a response that is not a stream. */
  body = '';
  /** @type {StreamEvent[]} All events so far. */
  events = [];
  parser = new EventParser();
  /**
   * @type {Promise<'finished' | 'closed' | 'cut'>} `finished`: the response is whole. `closed`: the connection ended first. `cut`:
   *   `cutAfter` was reached. It rejects if the response is malformed.
   */
  ended;

  /** @type {Set<StreamEvent>} */
  #taken = new Set();
  /** @type {Set<() => void>} */
  #waiting = new Set();
  #unread = Buffer.alloc(0);
  #isOver = false;

  /**
   * Sends the request, and waits for the head of the response.
   *
   * @param {string} url
   * @param {object} [options]
   * @param {Record<string, string>} [options.headers]
   * @param {'1.0' | '1.1'} [options.version] Of HTTP.
   * @param {number} [options.cutAfter] Destroys the connection after exactly this many bytes of the response, including its head.
   * @param {net.Socket} [options.socket] The `socket` of a finished long poll, to use it again.
   * @param {string} [options.ca] For https: the certificate to trust.
   * @param {boolean} [options.plain] The stream must have the plain form.
   */
  static async open(url, { headers = {}, version = '1.1', cutAfter = Infinity, socket, ca, plain = false } = {}) {
    const { protocol, host, hostname, port, pathname, search } = new URL(url);
    const address = { host: hostname, port: Number(port) };
    const stream = new EventStream(socket ?? (protocol === 'https:' ? tls.connect({ ...address, ca }) : net.connect(address)), cutAfter);
    if (plain) stream.parser = new PlainParser();
    const lines = Object.entries({ Host: host, ...headers }).map(([name, value]) => `${name}: ${value}\r\n`);
    stream.socket.write(`GET ${pathname}${search} HTTP/${version}\r\n${lines.join('')}\r\n`);
    await stream.#until('the head of the response', () => stream.status !== 0 || stream.#isOver);
    return stream;
  }

  /**
   * @param {net.Socket} socket
   * @param {number} cutAfter
   */
  constructor(socket, cutAfter) {
    this.socket = socket;
    if (socket.listenerCount('error') === 0) {
      socket.on('error', (error) => Object.assign(socket, { lastError: error })); // `close` follows
      socket.once('close', whileOpen(() => socket.destroy()));
    }
    this.ended = new Promise((resolve, reject) => {
      const reading = this.#readResponse();
      let left = cutAfter;
      const end = (/** @type {() => void} */ settle) => {
        socket.off('data', onData).off('close', onClose);
        this.#isOver = true;
        settle();
        this.#wake();
      };
      const onClose = () => end(() => resolve(this.#endsAtClose && !socket.errored ? 'finished' : 'closed'));
      const onData = (/** @type {Buffer} */ bytes) => {
        this.#unread = Buffer.concat([this.#unread, bytes.subarray(0, Math.min(left, bytes.length))]);
        left -= bytes.length;
        try {
          if (reading.next().done) end(() => resolve('finished'));
          else if (left <= 0) end(() => resolve('cut'));
          else this.#wake();
        } catch (error) {
          left = 0;
          end(() => reject(error));
        }
        if (left <= 0) socket.destroy();
      };
      socket.on('data', onData).on('close', onClose);
      if (socket.destroyed) onClose();
    });
    this.ended.catch(() => {}); // every wait of this class rejects with the same error
  }

  /** True if only the end of the connection marks the end of the body, as in HTTP/1.0. */
  get #endsAtClose() {
    return this.status !== 0 && !this.headers['transfer-encoding'] && !this.headers['content-length'];
  }

  /** The last id that was received, or undefined. */
  get lastId() {
    return this.events.findLast((event) => event.id !== undefined)?.id;
  }

  /** The strokes, removals and gaps so far. */
  get entries() {
    return this.events.flatMap((event) => entriesOf(event.message));
  }

  /** In the plain form: the data of the strokes so far. */
  get texts() {
    return this.events.filter((event) => !event.name).map((event) => event.text);
  }

  /**
   * The first event with this type of message that no earlier call has returned. Waits for it if needed.
   * @param {string | ((message: any) => boolean)} type
   * @returns {Promise<StreamEvent>}
   */
  next(type) {
    const matches = typeof type === 'function' ? type : (/** @type {any} */ message) => message.type === type;
    return this.#until(`an event ${type}`, () => {
      const found = this.events.find((event) => !this.#taken.has(event) && matches(event.message));
      if (found) this.#taken.add(found);
      return found;
    });
  }

  /**
   * Passes each event to `take`, and returns `ended`. It has no time limit.
   * @param {(event: StreamEvent) => void} take
   */
  async each(take) {
    for (let taken = 0; ;) {
      while (taken < this.events.length) take(this.events[taken++]);
      if (this.#isOver) return this.ended;
      await this.#change();
    }
  }

  /** Waits until at least `count` entries have arrived, and returns all. @param {number} count */
  async strokes(count) {
    await this.#until(`${count} strokes`, () => this.entries.length >= count);
    return this.entries;
  }

  /** Waits until at least `count` comments have arrived. @param {number} count */
  async comments(count) {
    await this.#until(`${count} comments`, () => this.parser.comments >= count);
  }

  close() {
    this.socket.destroy();
  }

  #change() {
    return new Promise((resolve) => this.#waiting.add(() => resolve(undefined)));
  }

  #wake() {
    for (const wake of this.#waiting) wake();
    this.#waiting.clear();
  }

  /**
   * @template T
   * @param {string} what
   * @param {() => T} probe
   * @returns {Promise<NonNullable<T>>}
   */
  #until(what, probe) {
    const wait = async () => {
      for (;;) {
        const wasOver = this.#isOver;
        const how = wasOver && await this.ended;
        const found = probe();
        if (found) return found;
        if (wasOver) throw new Error(`${how} with status ${this.status} before ${what}: ${this.body || this.events.at(-1)?.text.slice(0, 300)}`);
        await this.#change();
      }
    };
    return within(PATIENCE_MS * patience, wait(), `still waiting for ${what}`);
  }

  // These generators pause until more bytes have arrived.

  *#readResponse() {
    const [statusLine, ...lines] = (yield* this.#readUpTo('\r\n\r\n')).split('\r\n');
    this.headers = Object.fromEntries(lines.map((line) => {
      const [, name, value] = /^([\w-]+): *(.*)$/.exec(line) ?? assert.fail(`not a header: ${line}`);
      return [name.toLowerCase(), value];
    }));
    this.status = Number((/^HTTP\/1\.[01] (\d{3}) /.exec(statusLine) ?? assert.fail(`not a status line: ${statusLine.slice(0, 300)}`))[1]);
    if (this.headers['transfer-encoding'] === 'chunked') yield* this.#readChunks();
    else yield* this.#readBody(Number(this.headers['content-length'] ?? Infinity));
    assert.equal(this.parser.rest, '', 'the response ends within an event');
    assert.equal(this.#unread.toString(), '', 'bytes follow the response');
  }

  *#readChunks() {
    for (let size = -1; size !== 0;) {
      const line = yield* this.#readUpTo('\r\n');
      assert.match(line, /^[\da-f]+$/i, 'the size of a chunk');
      size = parseInt(line, 16);
      yield* this.#readBody(size);
      assert.equal(yield* this.#readUpTo('\r\n'), '', 'a chunk is longer than its size');
    }
  }

  /** @param {number} size */
  *#readBody(size) {
    for (let left = size; left > 0;) {
      while (this.#unread.length === 0) yield;
      const bytes = this.#unread.subarray(0, Math.min(left, this.#unread.length));
      this.#unread = this.#unread.subarray(bytes.length);
      left -= bytes.length;
      if (this.headers['content-type']?.startsWith('text/event-stream')) this.events.push(...this.parser.push(bytes));
      else this.body += bytes;
    }
  }

  /** @param {string} end */
  *#readUpTo(end) {
    while (!this.#unread.includes(end)) yield;
    const text = this.#unread.toString('latin1', 0, this.#unread.indexOf(end));
    this.#unread = this.#unread.subarray(text.length + end.length);
    return text;
  }
}
