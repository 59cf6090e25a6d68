// The offsets of connection state recovery.
//
// The events of different senders have no common order, so an offset is a version vector: `mk3v1p2c.Xq3_f9Zk4z.b7Hd-20p1` is the time of
// the offset, then sender `Xq3_f9Zk` up to event 4z, and sender `b7Hd-20p` up to event 1. Numbers are in base 36.
//
// Senders come and go, so a server moves their counts from its offsets to checkpoints, which it sends to the other servers. An offset
// that ends with `~Xq3_f9Zkmk3v1oa0` also has the counts in the checkpoints of the server `Xq3_f9Zk` up to that time.

const SENDERS_MAX = 256; // in an offset
/** The offset with which no session can be recovered. */
export const NO_OFFSET = '0';
const ENTRY = '[\\w-]{8}[0-9a-z]{1,10}';
const OFFSET = new RegExp(`^[0-9a-z]{1,10}(\\.${ENTRY}){0,${SENDERS_MAX}}(~${ENTRY})?$`);
const COUNTS_MAX = 1_000_000; // in all checkpoints

/**
 * @typedef {[server: string, at: number]} CheckpointName
 * @typedef {{at: number, counts: [sender: string, count: number, sentAt: number][]}} Checkpoint
 *
 * @typedef {object} Position What a client has received.
 * @property {number} at When, in milliseconds since 1970.
 * @property {Map<string, number>} counts By sender.
 * @property {CheckpointName} [checkpoint]
 */

/** @param {Position} position */
export function offsetOf({ at, counts, checkpoint }) {
  if (counts.size > SENDERS_MAX) return NO_OFFSET;
  let offset = at.toString(36);
  for (const [from, count] of counts) offset += `.${from}${count.toString(36)}`;
  return checkpoint ? `${offset}~${checkpoint[0]}${checkpoint[1].toString(36)}` : offset;
}

/**
 * @param {string} offset From a client, so it may be any text.
 * @returns {Position | undefined}
 */
export function positionOf(offset) {
  if (offset === NO_OFFSET || !OFFSET.test(offset)) return undefined;
  const [listed, checkpoint] = offset.split('~');
  const [at, ...counts] = listed.split('.');
  /** @type {(text: string) => [string, number]} */
  const entryOf = (text) => [text.slice(0, 8), parseInt(text.slice(8), 36)];
  return {
    at: parseInt(at, 36),
    counts: new Map(counts.map(entryOf)),
    checkpoint: checkpoint ? entryOf(checkpoint) : undefined,
  };
}

/** The recent checkpoints of all servers. */
export class Checkpoints {
  /** The time of the latest checkpoint that was dropped early, for lack of room. */
  overflowAt = 0;
  /** @type {Map<string, Checkpoint[]>} By server, in ascending order. */
  #all = new Map();
  #counts = 0;

  /** @param {string} server @param {Checkpoint} checkpoint */
  add(server, { at, counts }) {
    if (!Number.isFinite(at) || !counts.every(Array.isArray)) throw new TypeError('the checkpoint is malformed');
    if (this.#counts + counts.length > COUNTS_MAX) {
      this.overflowAt = Math.max(this.overflowAt, at);
      return;
    }
    if (!this.#all.has(server)) this.#all.set(server, []);
    this.#all.get(server).push({ at, counts });
    this.#counts += counts.length;
  }

  /** @param {string} server @returns {number} The time of its latest checkpoint, or 0. */
  latest(server) {
    return this.#all.get(server)?.at(-1).at ?? 0;
  }

  /** @param {CheckpointName} [name] @returns {Checkpoint['counts']} Of this checkpoint and the earlier ones, the oldest first. */
  countsOf([server, upto] = ['', 0]) {
    return (this.#all.get(server) ?? []).flatMap(({ at, counts }) => (at <= upto ? counts : []));
  }

  /** @param {number} time */
  dropBefore(time) {
    for (const [server, list] of this.#all) {
      while (list[0]?.at < time) this.#counts -= list.shift().counts.length;
      if (list.length === 0) this.#all.delete(server);
    }
  }
}
