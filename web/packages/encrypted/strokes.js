import { openIndexed, sealIndexed } from './indexed.js';
import { isSealed } from './sealer.js';

/** Nodes take 64 KiB of data, and encrypted data is a third larger. */
export const DATA_BYTES_MAX = 48_000;
const SEALED_BYTES_MAX = 64 * 1024;

/** How nodes name files: the SHA-256 of their bytes. */
const FILE = /^[0-9a-f]{64}$/;

/**
 * Encrypts the data of strokes and signals of one client, and reads that of everybody.
 *
 * A publish that is repeated must have the same bytes, also after a reload of the page. So `published` keeps the encrypted data of each
 * publish until it is acknowledged.
 */
export class Strokes {
  /** The name of this client on its strokes. @type {string | undefined} */
  client;
  #sealer;
  #reading;
  /** @type {Map<number, unknown>} By op: the data as nodes get it, or a promise of it. */
  #published = new Map();
  /** Ops that this page has used before the board was open. They do not show that it has the board's key. */
  #own = new Set();
  /** The files of this board. Other texts that look like the name of a file stay secret. */
  #files = new Set();

  /**
   * @param {import('./sealer.js').Sealer} sealer
   * @param {import('./reading.js').Reading} reading
   */
  constructor(sealer, reading) {
    this.#sealer = sealer;
    this.#reading = reading;
  }

  /** The names of the files that the board's strokes have named, and of those that were stored here. @returns {string[]} */
  get files() {
    return [...this.#files];
  }

  /** @param {string} name Of a file that was stored with the board. */
  addFile(name) {
    this.#files.add(name);
  }

  /**
   * @param {import('./sealer.js').Purpose} purpose
   * @param {unknown} data
   * @returns {Promise<import('./sealer.js').Sealed>}
   */
  async seal(purpose, data) {
    const files = [...this.#filesIn(data)];
    const text = JSON.stringify(data);
    const sealed = await this.#sealer.sealText(purpose, text);
    if (files.length === 0) return { sealed };
    if (JSON.stringify({ sealed, files }).length <= SEALED_BYTES_MAX) return { sealed, files };
    return sealIndexed(this.#sealer, purpose, text, files);
  }

  #filesIn(value, found = new Set()) {
    if (typeof value === 'string' && this.#files.has(value)) found.add(value);
    else if (typeof value === 'object' && value) for (const part of Object.values(value)) this.#filesIn(part, found);
    return found;
  }

  /** The data of a publish as nodes get it, each time the same. */
  published(op, data) {
    if (!this.#published.has(op)) {
      if (!this.#reading.isOpen) this.#own.add(op);
      const sealing = this.seal('stroke', data);
      this.#published.set(op, sealing);
      sealing.then((sealed) => this.#published.has(op) && this.#published.set(op, sealed));
    }
    return this.#published.get(op);
  }

  /** Takes a publish from before a reload. It may belong to a board without encryption. */
  async restored({ op, data, ...entry }) {
    if (data === undefined) return { op, ...entry };
    this.#published.set(op, data);
    const opened = isSealed(data) ? await this.open('stroke', data) : undefined;
    return { op, ...entry, data: opened ? opened.data : data };
  }

  /** A publish is not repeated any more. */
  ended(op) {
    this.#published.delete(op);
  }

  /**
   * @param {import('./sealer.js').Purpose} purpose
   * @param {unknown} data
   * @returns {Promise<{data: unknown} | undefined>} Undefined if it cannot be read.
   */
  async open(purpose, data) {
    if (!isSealed(data)) return undefined;
    const text = await (data.indexed
      ? openIndexed(this.#sealer, purpose, data)
      : this.#sealer.openText(purpose, data.sealed));
    // Nodes could add a text to `files`, to learn whether somebody will write it.
    for (const name of Array.isArray(data.files) ? data.files : []) {
      if (FILE.test(name) && text?.includes(name)) this.addFile(name);
    }
    return parsed(text);
  }

  /**
   * Strokes as the application sees them. Those that cannot be read have no data, as if they were removed.
   *
   * @param {any[]} strokes
   * @returns {Promise<any[]>}
   */
  readAll(strokes) {
    return Promise.all(strokes.map((stroke) => this.#read(stroke)));
  }

  async #read(stroke) {
    if (!('data' in stroke)) return stroke;
    const { data, ...rest } = stroke;
    return { ...rest, ...(await this.open('stroke', data)) };
  }

  /** The same for the strokes of an open channel. It counts those that cannot be read. */
  async receive(channel, strokes) {
    const read = await this.readAll(strokes);
    for (const [i, { data, origin, seq, first, client, op, removes }] of strokes.entries()) {
      if (first) this.#reading.removed(channel, { [origin]: [[first, data === undefined ? seq : seq - 1]] });
      if (removes) this.#reading.removed(channel, removes);
      if (data === undefined) continue;
      if (!('data' in read[i])) this.#reading.failed(channel, origin, seq, isSealed(data));
      else if (client === this.client) this.#reading.readOwn(this.#own.has(op));
      else this.#reading.succeeded();
    }
    return read;
  }
}

/** @returns {{data: unknown} | undefined} Undefined if it is not JSON: people with the key may use broken programs. */
function parsed(text) {
  if (text === undefined) return undefined;
  try {
    return { data: JSON.parse(text) };
  } catch {
    return undefined;
  }
}
