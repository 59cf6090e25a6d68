const TEXT_BYTES_MAX = 65_000; // as JSON. The rest of a stroke's 64 KiB is for its other fields
const WAITING_MAX = 64 << 20; // characters
const REFUSED_MS = 5_000; // a new token may allow the publish
const BURST_MS = 1_000; // a writer that was idle may use the rate of this time at once

/**
 * The `data` of a stroke: the next part of a process's text, which has one message in each line.
 *
 * @typedef {object} Part
 * @property {string} from The id of the process.
 * @property {number} n 1, 2, 3 and so on.
 * @property {[origin: string, seq: number]} [after] The stroke with the part before.
 * @property {boolean} [continues] The text begins within a line.
 * @property {string} text
 */

/**
 * Publishes the messages of this process. One stroke is under way at a time, with all that has gathered, so each stroke can name its
 * predecessor. The client repeats it at another node if its node fails.
 */
export class Writer {
  #id;
  #client;
  #settings;
  #waiting = '';
  /** @type {Part | undefined} It has no acknowledgement yet. */
  #part;
  #op = 0;
  /** @type {Omit<Part, 'from' | 'text'>} */
  #next = { n: 1 };
  #isBusy = false;
  #isStopped = false;
  #isFull = false;
  #isRefused = false;
  #dueAt = -Infinity; // of the next stroke, by the node's rate
  /** @type {NodeJS.Timeout | undefined} */
  #timer;
  /** @type {Set<() => void>} */
  #flushes = new Set();

  /**
   * @param {string} id
   * @param {import('../client/inkmesh_client.js').InkmeshClient} client
   * @param {import('./settings.js').Settings} settings
   * @param {(ts: number) => void} stored Gets the timestamp of each acknowledged stroke.
   */
  constructor(id, client, settings, stored) {
    this.#id = id;
    this.#client = client;
    this.#settings = settings;
    // Not the promise of publish(): it also rejects while a token is refused, although the client keeps the stroke.
    client.on('ack', ({ op }, { origin, seq, ts }) => {
      if (op !== this.#op) return;
      this.#next.after = origin ? [origin, seq] : undefined;
      this.#part = undefined;
      this.#isRefused = false;
      if (ts) stored(ts);
      this.#continue();
    });
    client.on('refused', ({ op }, error) => {
      if (op !== this.#op) return;
      if (!this.#isRefused) settings.report(`the nodes refuse events for the channel ${settings.channel}`, error);
      this.#isRefused = true;
      this.#timer = setTimeout(() => this.#publish(), REFUSED_MS);
    });
  }

  /**
   * @param {string} line
   * @returns {boolean} False if it is dropped, because too much waits or the writer has stopped.
   */
  write(line) {
    if (this.#isStopped) return false;
    if (this.#waiting.length + line.length >= WAITING_MAX) {
      if (!this.#isFull) this.#settings.report('64 MiB would wait for the nodes: other servers miss events');
      this.#isFull = true;
      return false;
    }
    this.#waiting += `${line}\n`;
    if (!this.#isBusy) setImmediate(() => this.#continue());
    this.#isBusy = true;
    return true;
  }

  /** @returns {Promise<void>} Resolves when the nodes have stored everything. Rejects after the time limit for requests. */
  flush() {
    if (!this.#isBusy) return Promise.resolve();
    return new Promise((resolve, reject) => {
      const done = () => {
        clearTimeout(timer);
        resolve();
      };
      const { timeoutMs } = this.#settings;
      const timer = setTimeout(() => {
        this.#flushes.delete(done);
        reject(new Error(`the nodes have not stored all events within ${timeoutMs} ms`));
      }, timeoutMs);
      this.#flushes.add(done);
    });
  }

  stop() {
    this.#isStopped = true;
    clearTimeout(this.#timer);
  }

  #continue() {
    if (this.#isStopped) return;
    if (this.#waiting === '') {
      this.#isBusy = this.#isFull = false;
      for (const done of this.#flushes) done();
      this.#flushes.clear();
      return;
    }
    // A publish above the node's rate would cost a pause of half a second. A twentieth of the rate is left for removals.
    const rate = 0.95 * (this.#client._connection.welcome?.limits.publish_per_s ?? Infinity);
    const now = performance.now();
    this.#dueAt = Math.max(this.#dueAt, now - BURST_MS) + 1_000 / rate;
    if (this.#dueAt > now) this.#timer = setTimeout(() => this.#publish(), this.#dueAt - now);
    else this.#publish();
  }

  #publish() {
    if (!this.#part) {
      const text = beginningOf(this.#waiting);
      this.#waiting = this.#waiting.slice(text.length);
      this.#part = { from: this.#id, ...this.#next, text };
      this.#next = { n: this.#part.n + 1, continues: !text.endsWith('\n') || undefined };
    }
    this.#op = this.#client.publish(this.#settings.channel, this.#part).op;
  }
}

/** As much of a text as fits into a stroke. @param {string} text */
function beginningOf(text) {
  if (text.length * 6 < TEXT_BYTES_MAX) return text; // no character takes more than 6 bytes
  for (let length = Math.min(text.length, TEXT_BYTES_MAX); ; ) {
    // Nodes would replace half of a surrogate pair.
    const beginning = text.slice(0, (text.codePointAt(length - 1) ?? 0) > 0xffff ? length - 1 : length);
    const bytes = Buffer.byteLength(JSON.stringify(beginning));
    if (bytes <= TEXT_BYTES_MAX) return beginning;
    length = Math.floor((0.98 * length * TEXT_BYTES_MAX) / bytes);
  }
}
