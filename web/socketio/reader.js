const HELD_MAX = 64 << 20; // characters of one sender that wait for an earlier part, or for the end of their line
const HELD_MS_MAX = 60_000;

/**
 * @typedef {import('./writer.js').Part & {ts: number}} StoredPart
 *
 * @typedef {object} Sender
 * @property {number | undefined} next The number of its next part. Undefined before the first one.
 * @property {Map<number, StoredPart>} held Parts that came before their predecessors.
 * @property {number} heldLength
 * @property {number} heldMs
 * @property {number} idleMs
 * @property {string | undefined} line The beginning of the current line. Undefined if that is missing.
 */

/**
 * Turns strokes into the lines of each sender, once and in order.
 *
 * After a failover, a sender's strokes have several origins, so they can arrive in any order, and one of them twice. A part whose
 * predecessor is missing waits, unless the cursor has passed the predecessor: then that is older than the subscription, or removed.
 */
export class Reader {
  /** @type {Map<string, Sender>} */
  #senders = new Map();
  #retentionMs;
  #listener;

  /**
   * @param {number} retentionMs
   * @param {object} listener
   * @param {(from: string, line: string, ts: number) => void} listener.line
   * @param {(from: string) => void} listener.lost Lines of this sender will never arrive.
   */
  constructor(retentionMs, listener) {
    this.#retentionMs = retentionMs;
    this.#listener = listener;
  }

  /**
   * @param {StoredPart[]} parts
   * @param {() => Record<string, number>} cursor Returns the subscription's cursor, which includes these parts.
   * @param {number} now The time of the nodes, in microseconds.
   */
  take(parts, cursor, now) {
    for (const part of parts) {
      let sender = this.#senders.get(part.from);
      if (!sender) {
        // A node that was down for long can bring a second copy of a stroke whose sender is forgotten.
        if (part.ts < now - 1_000 * this.#retentionMs) continue;
        sender = { next: undefined, held: new Map(), heldLength: 0, heldMs: 0, idleMs: 0, line: '' };
        this.#senders.set(part.from, sender);
      }
      sender.idleMs = 0;
      if (part.n < (sender.next ?? 0) || sender.held.has(part.n)) continue;
      sender.held.set(part.n, part);
      sender.heldLength += part.text.length;
    }
    for (const sender of this.#senders.values()) this.#release(sender, cursor);
  }

  /**
   * Gives up parts that do not come, and forgets idle senders.
   *
   * @param {number} ms For so long the subscription has been live since the last call.
   * @param {() => Record<string, number>} cursor
   */
  tick(ms, cursor) {
    for (const [from, sender] of this.#senders) {
      sender.idleMs += ms;
      if (sender.held.size > 0) sender.heldMs += ms;
      this.#release(sender, cursor);
      if (sender.held.size === 0 && sender.idleMs > 2 * this.#retentionMs) this.#senders.delete(from);
    }
  }

  /** @param {Sender} sender @param {() => Record<string, number>} cursor */
  #release(sender, cursor) {
    while (sender.held.size > 0) {
      let part = sender.held.get(sender.next);
      if (!part) {
        part = [...sender.held.values()].reduce((a, b) => (a.n < b.n ? a : b));
        const mayCome = part.after && !(cursor()[part.after[0]] >= part.after[1]);
        if (mayCome && sender.heldMs < HELD_MS_MAX && sender.heldLength < HELD_MAX) return;
        if (mayCome || sender.next !== undefined) this.#listener.lost(part.from);
        sender.line = part.continues ? undefined : '';
      }
      sender.held.delete(part.n);
      sender.heldLength -= part.text.length;
      sender.heldMs = 0;
      sender.next = part.n + 1;
      this.#split(sender, part);
    }
  }

  /** @param {Sender} sender @param {StoredPart} part */
  #split(sender, { from, text, ts }) {
    const ends = text.split('\n');
    const rest = ends.pop();
    for (const end of ends) {
      if (sender.line !== undefined) this.#listener.line(from, sender.line + end, ts);
      sender.line = '';
    }
    if (sender.line === undefined) return;
    sender.line += rest;
    if (sender.line.length <= HELD_MAX) return;
    sender.line = undefined;
    this.#listener.lost(from);
  }
}

/**
 * @param {any} data Of a stroke.
 * @returns {data is import('./writer.js').Part}
 */
export function isPart(data) {
  const { from, n, after, text } = data ?? {};
  const hasPlace = after === undefined || (typeof after?.[0] === 'string' && Number.isSafeInteger(after[1]));
  const hasSender = typeof from === 'string' && /^[\w-]{8}$/.test(from);
  return hasSender && Number.isSafeInteger(n) && n > 0 && hasPlace && typeof text === 'string';
}
