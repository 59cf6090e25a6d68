// Renames and duplicates boards and pads without an editor. The start page loads this on demand.
import { Drawing } from '../../packages/client/drawing.js';
import { FROZEN, InkmeshError } from '../../packages/client/errors.js';
import { InkmeshClient } from '../../packages/client/inkmesh_client.js';
import { channelOf, homeAddress } from '../common/address.js';
import { learnOtherNodes } from '../common/calls.js';
import { titleData } from '../common/title.js';
import { encrypted, newKey } from '../../packages/encrypted/index.js';
import { removesOf } from '../../packages/excalidraw/elements.js';
import { isTitle, planCopy } from './copy_plan.js';

/** Without any progress for this long, the work has failed. */
const STALLED_MS = 60_000;
const STROKES_AT_ONCE = 64;

/**
 * @typedef {import('../common/entries.js').Place} Place With the token to use.
 * @typedef {{signal: AbortSignal, report: (fraction: number) => void}} Progress
 */

/** A client for one drawing. Each of its calls ends when the work is cancelled. */
class Connection {
  #client;
  #channel;
  #signal;
  /** Rejects when a publish has met a frozen drawing, because the work would wait for a long time. @type {Promise<never>} */
  #frozen;

  /** @template T @param {Place} place @param {AbortSignal} signal @param {(connection: Connection) => Promise<T>} use */
  static async to({ kind, name, token, key, stay }, signal, use) {
    const outside = { WebSocket, fetch: fetch.bind(globalThis) };
    const layer = kind === 'encrypted' ? await encrypted(key)(outside) : outside;
    const urls = stay ? [] : await learnOtherNodes();
    const client = new InkmeshClient({ discover: homeAddress(), urls, stay, token, ...layer, storage: undefined });
    try {
      return await use(new Connection(client, channelOf(name, kind === 'encrypted'), signal));
    } finally {
      client.close();
    }
  }

  /** @param {InkmeshClient} client @param {string} channel @param {AbortSignal} signal */
  constructor(client, channel, signal) {
    this.#client = client;
    this.#channel = channel;
    this.#signal = signal;
    const error = Object.assign(new InkmeshError('rate_limited', 'the drawing is frozen'), { problem: FROZEN });
    this.#frozen = new Promise((_, reject) => client.on('state', ({ trouble }) => trouble === FROZEN && reject(error)));
  }

  /** @template T @param {() => Promise<T>} call @param {number} [limitMs] HTTP calls have their own limit. @returns {Promise<T>} */
  #cancellable(call, limitMs) {
    const signal = this.#signal;
    return new Promise((resolve, reject) => {
      signal.throwIfAborted();
      const answer = call();
      const cancel = () => reject(signal.reason);
      const stall = () => reject(new InkmeshError('unavailable', 'no node has confirmed the change'));
      const timer = limitMs && setTimeout(stall, limitMs);
      signal.addEventListener('abort', cancel);
      void answer.then(resolve, reject).finally(() => {
        clearTimeout(timer);
        signal.removeEventListener('abort', cancel);
      });
    });
  }

  /** @returns {Promise<{strokes: import('./copy_plan.js').Stroke[], complete: boolean}>} */
  async read() {
    const drawing = new Drawing();
    const pages = this.#client.history(this.#channel);
    let [hasRead, hasUnread] = [false, false];
    for (;;) {
      const { done, value } = await this.#cancellable(() => pages.next());
      if (done && hasUnread && !hasRead) throw new InkmeshError('bad_key', 'the board has another key');
      if (done) return { strokes: drawing.strokes, complete: value.complete };
      // The encryption drops the data that it cannot read.
      hasRead ||= value.some((stroke) => 'data' in stroke);
      hasUnread ||= value.some((stroke) => stroke.op && !('data' in stroke) && !stroke.removes);
      drawing.add(value);
    }
  }

  /** @param {unknown} data @param {import('../../packages/client/number_ranges.js').Removes} [removes] */
  publish(data, removes) {
    const publish = () => this.#client.publish(this.#channel, data, { removes, replace: false }).acked;
    return this.#cancellable(() => Promise.race([publish(), this.#frozen]), STALLED_MS);
  }

  /** @param {string} hash @returns {Promise<Blob>} */
  download(hash) {
    return this.#cancellable(() => this.#client.download(this.#channel, hash));
  }

  /** @param {Blob} file @returns {Promise<string>} */
  upload(file) {
    return this.#cancellable(() => this.#client.upload(this.#channel, file));
  }
}

/** @param {Place} place @param {string} title @param {Progress} progress */
export function rename(place, title, { signal }) {
  return Connection.to(place, signal, async (drawing) => {
    const { strokes } = await drawing.read();
    await drawing.publish(titleData(title), removesOf(strokes.filter(isTitle)));
  });
}

/**
 * An encrypted copy gets a key of its own, because the people who know the original's key must not read it.
 *
 * @param {Place} from
 * @param {Place} to
 * @param {string} title
 * @param {Progress} progress
 * @returns {Promise<string | undefined>} The key.
 */
export async function duplicate(from, to, title, { signal, report }) {
  const key = to.kind === 'encrypted' ? await newKey() : undefined;
  await Connection.to(from, signal, async (original) => {
    const { strokes, complete } = await original.read();
    if (!complete) throw new InkmeshError('unavailable', 'parts of the drawing are on nodes that do not answer');
    const { data, images } = planCopy(strokes);
    const total = data.length + images.length * STROKES_AT_ONCE;
    let done = 0;
    await Connection.to({ ...to, key }, signal, async (copy) => {
      for (const [id, hash] of images) {
        await copy.publish({ f: { id, hash: await copy.upload(await original.download(hash)) } });
        report((done += STROKES_AT_ONCE) / total);
      }
      const remaining = data.values();
      const publishRemaining = async () => {
        for (const one of remaining) {
          await copy.publish(one);
          report(++done / total);
        }
      };
      await Promise.all(Array.from({ length: STROKES_AT_ONCE }, publishRemaining));
      if (title) await copy.publish(titleData(title));
    });
  });
  return key;
}
