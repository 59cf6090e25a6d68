import { setTimeout as sleep } from 'node:timers/promises';
import { httpUrl } from '../client/node_list.js';
import { isPart } from './reader.js';

const ROUNDS = 5; // within the retention
const ORIGINS_MAX = 200; // in one removal, which may have 48 KiB
const BUSY_RETRIES = 5;
const BUSY_MS = 1_000; // a node's Retry-After
/** A server names its retention after at most this weight of strokes with a shorter one. */
export const CLAIM_WEIGHT = 50_000;

/** About the bytes of a stroke in a page of the history. @param {any} data */
export const weightOf = (data) => 500 + (data?.text?.length ?? 0);

/**
 * Removes the strokes of the channel that are older than the retention, also those of other processes. Every process that uses the
 * channel does so, at its first stroke and then regularly, so the nodes need no `keep` rule. It goes by the nodes' timestamps: a wrong
 * clock of this machine removes nothing.
 *
 * Removing needs `admin`. A process without it relies on the others, and reports it if old events stay.
 *
 * The longest retention counts. Each stroke names that of its sender, and a round first reads the oldest strokes of each origin.
 */
export class Expiry {
  #connection;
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
   * @param {import('./connection.js').Connection} connection
   * @param {import('./settings.js').Settings} settings
   */
  constructor(connection, settings) {
    this.#connection = connection;
    this.#client = connection.client;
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
    this.#timer = setInterval(() => this.#begin(), this.#settings.retentionMs / ROUNDS).unref();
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

  /** Undoes stop(). */
  resume() {
    clearInterval(this.#timer);
    this.#timer = undefined;
    this.#stopping = new AbortController();
  }

  #begin() {
    const { phase, url } = this.#client.state;
    if (this.#round !== undefined || phase !== 'connected' || this.#removedBefore > this.#newest.ts) return;
    this.#round = this.#remove(url, this.now)
      .catch((error) => {
        // A node that has just failed is no news: the next round asks another one.
        const isSameNode = this.#client.state.phase === 'connected' && this.#client.state.url === url;
        if (isSameNode) this.#settings.report('old events stay on the nodes until the next attempt', error);
      })
      .finally(() => (this.#round = undefined));
  }

  /** @param {string} url Of a node. @param {number} now A timestamp. */
  async #remove(url, now) {
    const { signal } = this.#stopping;
    const aborted = new Promise((_, reject) => (signal.onabort = () => reject(signal.reason)));
    const { emptied, retentionMs, oldest } = await Promise.race([this.#readOldest(url), aborted]);
    const before = Math.max(0, now - 1_000 * retentionMs);
    const cursor = await Promise.race([this.#cursorAt(url, before), aborted]);
    // Gaps keep `removes` forever, so nothing is removed twice.
    const due = Object.entries(cursor).filter(
      ([origin, seq]) => seq > Math.max(emptied[origin] ?? 0, this.#removed[origin] ?? 0),
    );
    for (let i = 0; i < due.length; i += ORIGINS_MAX) {
      /** @type {Record<string, [number, number][]>} */
      const removes = { [`retention-${Math.floor(retentionMs)}~replaced`]: [[1, 1]] };
      for (const [origin, seq] of due.slice(i, i + ORIGINS_MAX)) {
        // With this mark the strokes skip the history, like those of a `keep` rule. `~expunged` would also make each node rewrite its store.
        removes[origin] = removes[`${origin.split('~').at(-1)}~outdated`] = [[1, seq]];
      }
      const { channel, report } = this.#settings;
      try {
        await Promise.race([this.#client.publish(channel, undefined, { removes }).acked, aborted]);
      } catch (error) {
        if (error.code !== 'forbidden') throw error;
        if (oldest < before - 1_000 * retentionMs)
          report(`old events pile up on the nodes. Give your servers a token with \`admin\` on ${channel}`, error);
        return;
      }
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
    const { strokes, cursor } = await pageOf(await this.#history(url, `since=${Math.floor(ts)}`));
    // The page's cursor is behind its strokes.
    for (const { origin, seq, ts: storedAt } of strokes) {
      if (storedAt >= ts) cursor[origin] = Math.min(cursor[origin], seq - 1);
    }
    return cursor;
  }

  /**
   * @param {string} url
   * @returns {Promise<{emptied: Record<string, number>, retentionMs: number, oldest: number}>} For each origin, how far its log is known
   *     to have only gaps and removals. The longest retention. And the timestamp of the oldest event.
   */
  async #readOldest(url) {
    const emptied = /** @type {Record<string, number>} */ ({});
    const found = { emptied, retentionMs: this.#settings.retentionMs, oldest: Infinity };
    /** @type {Record<string, number>} */
    const cursor = {};
    /** @type {Record<string, number>} Of the events of each origin so far. */
    const weights = {};
    for (;;) {
      const answer = await this.#history(url, `cursor=${encodeURIComponent(JSON.stringify(cursor))}`);
      // The URL is too long for a proxy. The remaining origins are removed again.
      if ([400, 414, 431].includes(answer.status)) return found;
      const { strokes, more } = await pageOf(answer);
      for (const { origin, seq, ts, data } of strokes) {
        if (data !== undefined) found.oldest = Math.min(found.oldest, ts);
        if (data !== undefined) weights[origin] = (weights[origin] ?? 0) + weightOf(data);
        else if (!weights[origin]) emptied[origin] = seq;
        if (isPart(data) && data.retention > found.retentionMs) found.retentionMs = Number(data.retention);
        cursor[origin] = weights[origin] > 4 * CLAIM_WEIGHT ? Number.MAX_SAFE_INTEGER : seq;
      }
      if (!more) return found;
    }
  }

  /**
   * Servers that start together read their pages together, which can be more than a node sends at once.
   *
   * @param {string} url
   * @param {string} query
   */
  async #history(url, query) {
    for (let retries = 0; ; ++retries) {
      const answer = await this.#request(url, query);
      if (answer.status !== 503 || retries === BUSY_RETRIES) return answer;
      await answer.body?.cancel();
      await sleep(BUSY_MS * (1 + Math.random()), undefined, { signal: this.#stopping.signal });
    }
  }

  /** @param {string} url @param {string} query */
  async #request(url, query) {
    const token = await this.#client._token.get();
    return this.#connection.fetch(httpUrl(url, `channels/${this.#settings.channel}/strokes?${query}`), {
      headers: token ? { authorization: `Bearer ${token}` } : {},
      signal: AbortSignal.timeout(30_000),
    });
  }
}

/**
 * A removal names its sender's retention in a key that removes nothing, and that gaps do not keep.
 *
 * @param {object} removes
 * @returns {number | undefined} In milliseconds.
 */
export function retentionOf(removes) {
  return Number(/retention-(\d+)~replaced/.exec(Object.keys(removes).join())?.[1]) || undefined;
}

/** @param {Response} answer @returns {Promise<any>} */
function pageOf(answer) {
  if (!answer.ok) throw new Error(`${answer.url.split('?')[0]} answers ${answer.status}`);
  return answer.json();
}
