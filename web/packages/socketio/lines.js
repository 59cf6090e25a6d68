// Messages travel as lines of text, which are cut into pieces that fit into a stroke or a signal.

const PIECE_BYTES_MAX = 65_000; // as JSON. The rest of 64 KiB is for the other fields
/** The limit of each queue, and so of a message, in characters. */
export const QUEUE_MAX = 64 << 20;

/**
 * @typedef {object} Piece
 * @property {string} text
 * @property {boolean} [continues] The text begins within a line.
 */

/** Lines that wait to be sent. The cost of a call does not depend on how much waits. */
export class LineQueue {
  /** The characters that wait. */
  length = 0;
  /** How many lines were added, and how many were taken to their end. */
  added = 0;
  taken = 0;
  /** @type {string[]} With their line breaks. Those before `#first` are taken. */
  #lines = [];
  /** @type {Map<number, number>} By the numbers of the lines that have one, from 0. */
  #deadlines = new Map();
  #first = 0;
  #offset = 0; // in the first line

  /** @param {string} line @param {number} [deadline] For expire(). @returns {boolean} False if the queue has no room for it. */
  add(line, deadline = Infinity) {
    if (this.length + line.length >= QUEUE_MAX) return false;
    this.#lines.push(`${line}\n`);
    this.length += line.length + 1;
    if (deadline < Infinity) this.#deadlines.set(this.added, deadline);
    ++this.added;
    return true;
  }

  /** Empties the lines whose deadline has passed, except the first, which may be on its way. @param {number} now */
  expire(now) {
    for (const [number, deadline] of this.#deadlines) {
      if (number > this.taken) {
        if (deadline > now) continue;
        const at = this.#first + number - this.taken;
        this.length -= this.#lines[at].length - 1;
        this.#lines[at] = '\n';
      }
      this.#deadlines.delete(number);
    }
  }

  /** @returns {Piece} */
  take() {
    const continues = this.#offset > 0 || undefined;
    let text = this.#lines[this.#first].slice(this.#offset, this.#offset + PIECE_BYTES_MAX);
    for (let i = this.#first + 1; i < this.#lines.length && text.length < PIECE_BYTES_MAX; ++i)
      text += this.#lines[i].slice(0, PIECE_BYTES_MAX - text.length);
    text = beginningOf(text);
    this.length -= text.length;
    for (this.#offset += text.length; this.#offset >= this.#lines[this.#first]?.length; ++this.taken) {
      this.#offset -= this.#lines[this.#first].length;
      this.#lines[this.#first++] = '';
    }
    if (2 * this.#first > this.#lines.length) {
      this.#lines = this.#lines.slice(this.#first);
      this.#first = 0;
    }
    return { continues, text };
  }
}

/** As much of a text as fits into a piece. @param {string} text */
function beginningOf(text) {
  if (text.length * 6 < PIECE_BYTES_MAX) return text; // no character takes more than 6 bytes
  for (let length = Math.min(text.length, PIECE_BYTES_MAX - 1_000); ; ) {
    // Nodes would replace half of a surrogate pair.
    const beginning = text.slice(0, (text.codePointAt(length - 1) ?? 0) > 0xffff ? length - 1 : length);
    const bytes = Buffer.byteLength(JSON.stringify(beginning));
    if (bytes <= PIECE_BYTES_MAX) return beginning;
    length = Math.floor((0.98 * length * PIECE_BYTES_MAX) / bytes);
  }
}

/** Joins consecutive pieces. */
export class LineJoiner {
  /** @type {string | undefined} The beginning of the current line. */
  #line = '';

  /** @param {Piece} piece The next one, whose predecessor is missing. */
  skipTo({ continues }) {
    this.#line = continues ? undefined : '';
  }

  /**
   * @param {Piece} piece
   * @returns {(string | undefined)[]} The lines that end in it. Undefined for one that lacks its beginning, or is longer than any queue.
   */
  add({ text }) {
    const lines = text.split('\n');
    lines[0] = this.#line?.length <= QUEUE_MAX ? this.#line + lines[0] : undefined;
    this.#line = lines.pop();
    return lines;
  }
}
