import { QUEUE_MAX } from './lines.js';
import { REMEMBERED_MS } from './reader.js';

/**
 * Signals are faster than strokes. A line from a link begins with the number of durable lines that its sender had written, and waits here
 * for them, so that fetchSockets() sees an earlier socketsJoin(). Durable lines never wait for a link.
 */
export class Inbox {
  /** @type {Map<string, {after: number, line: string, heldAt: number}[]>} By sender, the longest waiting first. */
  #held = new Map();
  #length = 0;
  #reader;
  #received;

  /** @param {Pick<import('./reader.js').Reader, 'linesOf'>} reader @param {(from: string, line: string) => void} received */
  constructor(reader, received) {
    this.#reader = reader;
    this.#received = received;
  }

  /** @param {number} after @param {string} line */
  static numbered(after, line) {
    return `${after} ${line}`;
  }

  /** When it is full, it drops what has waited longest. Those requests time out. @param {string} from @param {string} numbered */
  add(from, numbered) {
    const line = numbered.slice(numbered.indexOf(' ') + 1);
    if (!this.#held.has(from)) this.#held.set(from, []);
    this.#held.get(from).push({ after: parseInt(numbered, 10), line, heldAt: performance.now() });
    this.#length += line.length;
    this.release(from);
    while (this.#length > QUEUE_MAX) this.#take(this.#held.keys().next().value, Infinity);
  }

  /** @param {string} from The reader has passed another of its lines. */
  release(from) {
    if (!this.#held.has(from)) return;
    for (const { line } of this.#take(from, this.#reader.linesOf(from))) this.#received(from, line);
  }

  /** Drops the lines of senders that have long been silent. They died before a node had stored what these lines wait for. */
  expire() {
    for (const [from, held] of this.#held)
      if (performance.now() > held.at(-1).heldAt + REMEMBERED_MS) this.#take(from, Infinity);
  }

  /** @param {string} from @param {number} passed */
  #take(from, passed) {
    const held = this.#held.get(from);
    const end = held.findIndex(({ after }) => after > passed);
    if (end < 0) this.#held.delete(from);
    const taken = end < 0 ? held : held.splice(0, end);
    for (const { line } of taken) this.#length -= line.length;
    return taken;
  }
}
