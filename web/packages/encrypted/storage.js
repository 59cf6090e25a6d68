// What a client keeps in the browser: waiting strokes as they were or will be sent, and an encrypted copy of the drawing.
import { InOrder } from './in_order.js';
import { isSealed } from './sealer.js';

/**
 * The storage of inkmesh-client. It has entries of all channels, also of those without encryption.
 *
 * @typedef {object} Storage
 * @property {(client: string) => Promise<any[]>} load
 * @property {(client: string, entry: any) => Promise<void>} put
 * @property {(client: string, op: number) => Promise<void>} remove
 * @property {() => Promise<string[]>} clients
 * @property {(run: () => void) => void} [onLost]
 * @property {(channel: string) => Promise<any>} copy
 * @property {(channel: string, text?: string) => Promise<void>} keepCopy
 */

/** @implements {Storage} */
export class EncryptedStorage {
  #kept;
  #strokes;
  #sealer;
  #reading;
  #writing = new InOrder();

  /**
   * @param {Storage | undefined} kept Undefined where the browser keeps nothing.
   * @param {import('./strokes.js').Strokes} strokes
   * @param {import('./sealer.js').Sealer} sealer
   * @param {import('./reading.js').Reading} reading
   */
  constructor(kept, strokes, sealer, reading) {
    this.#kept = kept;
    this.#strokes = strokes;
    this.#sealer = sealer;
    this.#reading = reading;
  }

  onLost(run) {
    this.#kept?.onLost?.(run);
  }

  async load(client) {
    const entries = (await this.#kept?.load(client)) ?? [];
    return Promise.all(entries.map((entry) => this.#strokes.restored(entry)));
  }

  /** Without a storage, the promise never resolves: then the client knows that the entry would be lost with the page. */
  async put(client, { data, ...entry }) {
    if (!this.#kept) return new Promise(() => {});
    const sealed = data === undefined ? undefined : this.#strokes.published(entry.op, data);
    return this.#writing.add(sealed, (ready) => this.#kept.put(client, { ...entry, data: ready }));
  }

  async remove(client, op) {
    this.#strokes.ended(op);
    await this.#writing.add(undefined, () => this.#kept?.remove(client, op));
  }

  async clients() {
    return (await this.#kept?.clients()) ?? [];
  }

  async copy(channel) {
    const copy = await this.#kept?.copy(channel);
    if (!isSealed(copy)) return undefined;
    const text = await this.#sealer.openText('copy', copy.sealed);
    if (text === undefined) return this.#reading.copyFailed();
    const { files, unread, drawing } = JSON.parse(text);
    for (const name of files) this.#strokes.addFile(name);
    if (drawing.strokes.some((stroke) => 'data' in stroke)) this.#reading.readOwn(false); // `unread` knows those of others
    this.#reading.restore(channel, unread);
    return drawing;
  }

  async keepCopy(channel, text) {
    // The copy of somebody with the right key stays.
    if (this.#reading.wrongKey) return;
    await this.#writing.add(text && this.#sealCopy(channel, text), (ready) => this.#kept?.keepCopy(channel, ready));
  }

  async #sealCopy(channel, drawing) {
    const more = JSON.stringify({ files: this.#strokes.files, unread: this.#reading.kept(channel) });
    const text = `${more.slice(0, -1)},"drawing":${drawing}}`; // a drawing may have 10 MB: it is not parsed for this
    return JSON.stringify({ sealed: await this.#sealer.sealText('copy', text) });
  }
}
