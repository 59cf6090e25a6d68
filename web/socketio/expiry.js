import { httpUrl } from '../client/node_list.js';

const ROUNDS = 5; // within the retention
const ORIGINS_MAX = 200; // in one removal, which may have 48 KiB

/**
 * Removes the strokes of the channel that are older than the retention, also those of other processes. Every process that uses the
 * channel does so, at its first stroke and then regularly, so the nodes need no `keep` rule. It goes by the nodes' timestamps: a wrong
 * clock of this machine removes nothing.
 */
export class Expiry {
  #client;
  #settings;
  /** @type {{ts: number, at: number} | undefined} The newest timestamp of an event, and when it came by this process's clock. */
  #newest;
  #removedBefore = 0; // a timestamp
  /** @type {Record<string, number>} What this process has removed, as a cursor. */
  #removed = {};
  /** @type {Promise<void> | undefined} */
  #round;
  /** @type {NodeJS.Timeout | undefined} */
  #timer;
  #stopping = new AbortController();

  /**
   * @param {import('../client/inkmesh_client.js').InkmeshClient} client
   * @param {import('./settings.js').Settings} settings
   */
  constructor(client, settings) {
    this.#client = client;
    this.#settings = settings;
  }

  /** The time of the nodes in microseconds, or somewhat less. 0 before the first stroke. */
  get now() {
    return this.#newest ? this.#newest.ts + Math.floor(1_000 * (performance.now() - this.#newest.at)) : 0;
  }

  /** @param {number} ts The timestamp of a stroke with events. */
  note(ts) {
    if (ts > this.now) this.#newest = { ts, at: performance.now() };
    else if (ts > this.#newest.ts) this.#newest = { ts, at: performance.now() - (this.now - ts) / 1_000 };
    if (this.#timer || this.#stopping.signal.aborted) return;
    this.#timer = setInterval(() => this.#begin(), this.#settings.retentionMs / ROUNDS);
    this.#begin();
  }

  /** Waits for a round that has begun, so that processes which end at once remove old strokes, too. */
  async stop() {
    clearInterval(this.#timer);
    const timer = setTimeout(() => this.#stopping.abort(), this.#settings.timeoutMs);
    await this.#round;
    clearTimeout(timer);
    this.#stopping.abort();
  }

  #begin() {
    const { phase, url } = this.#client.state;
    if (this.#round !== undefined || phase !== 'connected' || this.#removedBefore > this.#newest.ts) return;
    this.#round = this.#remove(url, this.now - 1_000 * this.#settings.retentionMs)
      .catch((error) => {
        // A node that has just failed is no news: the next round asks another one.
        const isSameNode = this.#client.state.phase === 'connected' && this.#client.state.url === url;
        if (isSameNode) this.#settings.report('old events stay on the nodes until the next attempt', error);
      })
      .finally(() => (this.#round = undefined));
  }

  /** @param {string} url Of a node. @param {number} before A timestamp. */
  async #remove(url, before) {
    const { signal } = this.#stopping;
    const aborted = new Promise((_, reject) => (signal.onabort = () => reject(signal.reason)));
    const cursor = await Promise.race([this.#cursorAt(url, before), aborted]);
    const due = Object.entries(cursor).filter(([origin, seq]) => seq > (this.#removed[origin] ?? 0));
    for (let i = 0; i < due.length; i += ORIGINS_MAX) {
      /** @type {Record<string, [number, number][]>} */
      const removes = {};
      for (const [origin, seq] of due.slice(i, i + ORIGINS_MAX)) {
        // With this mark the strokes skip the history, like those of a `keep` rule. `~expunged` would also make each node rewrite its store.
        removes[origin] = removes[`${origin.split('~').at(-1)}~outdated`] = [[1, seq]];
      }
      await Promise.race([this.#client.publish(this.#settings.channel, undefined, { removes }).acked, aborted]);
    }
    this.#removed = cursor;
    this.#removedBefore = before;
  }

  /**
   * @param {string} url
   * @param {number} ts
   * @returns {Promise<Record<string, number>>} For each origin, its last stroke before this time.
   */
  async #cursorAt(url, ts) {
    const token = await this.#client._token.get();
    const answer = await fetch(httpUrl(url, `channels/${this.#settings.channel}/strokes?since=${Math.floor(ts)}`), {
      headers: token ? { authorization: `Bearer ${token}` } : {},
      signal: AbortSignal.timeout(30_000),
    });
    if (!answer.ok) throw new Error(`${answer.url} answers ${answer.status}`);
    const { strokes, cursor } = await answer.json();
    // The page's cursor is behind its strokes.
    for (const { origin, seq, ts: storedAt } of strokes) {
      if (storedAt >= ts) cursor[origin] = Math.min(cursor[origin], seq - 1);
    }
    return cursor;
  }
}
