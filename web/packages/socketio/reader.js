import { isId } from './connection.js';
import { LineJoiner, QUEUE_MAX } from './lines.js';
import { CLOCK_ERROR_MS } from './settings.js';

const HELD_MS_MAX = 60_000;
const SENDERS_MAX = 500_000;
/** A reader knows an idle sender for at least this long. */
export const REMEMBERED_MS = 600_000;

/**
 * @typedef {import('./writer.js').Part & {ts: number}} StoredPart
 *
 * @typedef {object} Sender
 * @property {number | undefined} next The number of its next part. Undefined before the first one.
 * @property {number} lines How many of its lines have passed.
 * @property {LineJoiner} joiner
 * @property {number} ts Of its latest part.
 * @property {number} heardAt By the reader's ticks.
 *
 * @typedef {{parts: Map<number, StoredPart>, length: number, since: number}} Held Parts that came before their predecessors.
 */

/**
 * Turns strokes into the lines of each sender, once and in order.
 *
 * After a failover, a sender's strokes have several origins, so they can arrive in any order, and some of them twice. A part whose
 * predecessor is missing waits, unless the predecessor is older than the subscription, or removed.
 */
export class Reader {
  /**
   * The cursor tells whether an acknowledged predecessor may still come. A pending one was sent at about the time of the part, so it is
   * awaited if the part's timestamp is at least this one.
   */
  wholeSince = 0;
  /** The timestamp at which the subscription starts. */
  since = 0;
  /** @type {Map<string, Sender>} The longest idle first. */
  #senders = new Map();
  /** @type {Map<Sender, Held>} */
  #held = new Map();
  #now = 0;
  #forgottenTs = -Infinity;
  #rememberedMs;
  #listener;

  /**
   * @param {number} retentionMs
   * @param {object} listener
   * @param {(from: string, line: string, ts: number) => void} listener.line
   * @param {(from: string) => void} listener.lost Lines of this sender will never arrive.
   */
  constructor(retentionMs, listener) {
    this.#rememberedMs = Math.max(REMEMBERED_MS, 2 * retentionMs);
    this.#listener = listener;
  }

  /** @param {string} from @returns {number} How many of its lines have passed. */
  linesOf(from) {
    return this.#senders.get(from)?.lines ?? 0;
  }

  /** @param {StoredPart[]} parts @param {Record<string, number>} cursor The subscription's, which includes these parts. */
  take(parts, cursor) {
    for (const part of parts) {
      const sender = this.#senderOf(part);
      if (!sender || part.n < sender.next) continue;
      if (!this.#held.has(sender) && part.n === (sender.next ?? 1)) this.#split(sender, part);
      else this.#hold(sender, part);
    }
    for (const [sender, held] of this.#held) this.#release(sender, held, cursor);
  }

  /**
   * Gives up parts that do not come, and forgets idle senders.
   *
   * @param {number} ms For so long the subscription has been live since the last call.
   * @param {Record<string, number>} cursor
   */
  tick(ms, cursor) {
    this.#now += ms;
    this.take([], cursor);
    for (const [from, { heardAt, ts }] of this.#senders) {
      const isIdle = heardAt < this.#now - this.#rememberedMs;
      if (!isIdle && this.#senders.size <= SENDERS_MAX) break;
      this.#senders.delete(from);
      if (isIdle) this.#forgottenTs = Math.max(this.#forgottenTs, ts + 1_000 * CLOCK_ERROR_MS);
    }
  }

  /** @param {StoredPart} part */
  #senderOf({ from, ts }) {
    let sender = this.#senders.get(from);
    // A node that was down for long can bring a second copy of a stroke whose sender is forgotten.
    if (!sender && ts <= this.#forgottenTs) return undefined;
    sender ??= { next: undefined, lines: 0, joiner: new LineJoiner(), ts, heardAt: -1 };
    sender.ts = Math.max(sender.ts, ts);
    if (sender.heardAt !== this.#now) {
      sender.heardAt = this.#now;
      this.#senders.delete(from);
      this.#senders.set(from, sender);
    }
    return sender;
  }

  /** @param {Sender} sender @param {StoredPart} part */
  #hold(sender, part) {
    const held = this.#held.get(sender) ?? { parts: new Map(), length: 0, since: this.#now };
    this.#held.set(sender, held);
    if (!held.parts.has(part.n)) held.length += part.text.length;
    held.parts.set(part.n, part);
  }

  /** @param {Sender} sender @param {Held} held @param {Record<string, number>} cursor */
  #release(sender, held, cursor) {
    while (held.parts.size > 0) {
      let part = held.parts.get(sender.next);
      if (!part) {
        this.#dropLateCopies(held);
        part = [...held.parts.values()].reduce((a, b) => (a.n < b.n ? a : b));
        const { after, pending, ts } = part;
        const mayCome = (after && !(cursor[after[0]] >= after[1])) || (pending && ts >= this.wholeSince);
        if (mayCome && this.#now < held.since + HELD_MS_MAX && held.length < QUEUE_MAX) return;
        if (mayCome || (sender.next !== undefined && !(after?.[2] < this.since))) this.#listener.lost(part.from);
        sender.joiner.skipTo(part);
      }
      held.parts.delete(part.n);
      held.length -= part.text.length;
      held.since = this.#now;
      this.#split(sender, part);
    }
    this.#held.delete(sender);
  }

  /**
   * A node that hung stores what it had received when it resumes, with new timestamps. If the first copies are older than the
   * subscription, the neighbours of such a part never come.
   *
   * @param {Held} held It keeps at least its last part.
   */
  #dropLateCopies(held) {
    let first = 0;
    for (const { n, after, pending } of held.parts.values()) {
      if (after?.[2] < this.since) first = Math.max(first, pending > 0 ? n - pending : n);
    }
    for (const { n, text } of held.parts.values()) {
      if (n >= first) continue;
      held.parts.delete(n);
      held.length -= text.length;
    }
  }

  /** @param {Sender} sender @param {StoredPart} part */
  #split(sender, part) {
    sender.next = part.n + 1;
    sender.lines = part.line;
    for (const line of sender.joiner.add(part)) {
      ++sender.lines;
      if (line !== undefined) this.#listener.line(part.from, line, part.ts);
    }
  }
}

/**
 * @param {any} data Of a stroke.
 * @returns {data is import('./writer.js').Part}
 */
export function isPart(data) {
  const { from, n, after, line, text } = data ?? {};
  const hasPlace = after === undefined || (typeof after?.[0] === 'string' && Number.isSafeInteger(after[1]));
  const hasNumbers = Number.isSafeInteger(n) && n > 0 && Number.isSafeInteger(line);
  return isId(from) && hasNumbers && hasPlace && typeof text === 'string';
}
