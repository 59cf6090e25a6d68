// Decides when a writer's page records a version of a text. Pages need no coordination: each records its own person's edits, and
// records changes that nobody has recorded after a random wait, which the first such version ends for all others.

/** From a person's first unrecorded edit to its version. */
const STEP_MS = 5_000;
/** By then, a page that records its own edits has done so. */
const QUIET_MS = 8_000;
/** The random wait, for each person in the text. */
const SPREAD_MS = 500;
const PEOPLE_MAX = 40;
/** A deletion and the versions around it travel separately, and arrive within this time. */
const RACE_MS = 2_000;
const BACKOFF_MAX = 2 ** 8;
/** In characters. The text is recorded just before such a deletion, and just after it. */
const LARGE_DELETION = 20;

/**
 * @typedef {import('./text_versions.js').Edits} Edits
 * @typedef {Parameters<import('./text_log.js').VersionLog['write']>[2]} WriteOptions
 *
 * @typedef {object} Text
 * @property {() => string} content
 * @property {() => boolean} isSynced Whether it has what the nodes have.
 * @property {() => number} people How many write in it, with this person.
 * @property {() => string} name This person's.
 * @property {() => void} recorded Is called when a version has all that this person has written.
 */

export class Recorder {
  #log;
  #text;
  #now;
  #random;
  /** This person's unrecorded edits. @type {Edits | undefined} */
  #edits;
  #stepAt = Infinity;
  /** When to compare the text with the last version. */
  #checkAt = Infinity;
  /** False until the text that this page has opened is known to be recorded. */
  #isCovered = false;
  #isStarted = false;
  /** When another page's version has last arrived. */
  #heardAt = -Infinity;
  /** The content before a large deletion by somebody who seems to record nothing. @type {(() => string) | undefined} */
  #endangered;
  /** Grows while the text stays the same and its record does not, so that pages which disagree do not fill the channel. */
  #backoff = 1;

  /**
   * @param {import('./text_log.js').VersionLog} log
   * @param {Text} text
   * @param {{now: () => number, random: () => number}} [clock]
   */
  constructor(log, text, { now, random } = { now: Date.now, random: Math.random }) {
    this.#log = log;
    this.#text = text;
    this.#now = now;
    this.#random = random;
    log.erased = () => void (this.#endangered = undefined);
    log.changed = (isNews, isOthers) => {
      if (isOthers) [this.#heardAt, this.#isCovered, this.#endangered] = [now(), true, undefined];
      if (isNews) this.#checkAt = Infinity;
      this.#checkIn(QUIET_MS * this.#backoff);
    };
  }

  /**
   * Call it after each edit of this person.
   *
   * @param {Edits} edit
   * @param {() => string} before The content before it.
   */
  edited(edit, before) {
    const isLarge = edit.deleted >= LARGE_DELETION;
    if (isLarge || (!this.#isCovered && (edit.deleted > 0 || edit.renamed))) this.#record(before());
    this.#edits = this.#edits ? joined(this.#edits, edit) : edit;
    this.#stepAt = Math.min(this.#stepAt, this.#now() + STEP_MS);
    this.#backoff = 1;
    if (isLarge || edit.renamed) this.flush();
  }

  /**
   * Call it after each change that has arrived from elsewhere.
   *
   * @param {Edits & {shift: number}} edit `shift`: the number of top-level blocks that it has added.
   * @param {() => string} before
   */
  received({ deleted, first, shift }, before) {
    const own = this.#edits;
    if (own && first < own.first) this.#edits = { ...own, first: own.first + shift, last: own.last + shift };
    this.#backoff = 1;
    this.#checkIn(QUIET_MS);
    // What the first sync deletes is from an old copy, and may have been erased from the history since.
    if (deleted < LARGE_DELETION || !this.#text.isSynced() || this.#endangered) return;
    if (this.#now() - this.#heardAt < RACE_MS) return;
    this.#endangered = before;
    this.#stepAt = Math.max(this.#stepAt, this.#now() + RACE_MS);
  }

  /**
   * Call it just before a change from elsewhere deletes words of this person that no version has. It needs no connection.
   *
   * @returns {boolean} Whether they are in the history now, or on their way.
   */
  rescue() {
    return this.#recordToday({ isUrgent: true });
  }

  /** Call it about twice a second. */
  tick() {
    if (this.#log.isPaused || !this.#log.isIdle || !this.#text.isSynced()) return;
    if (!this.#isStarted) {
      this.#isStarted = true;
      const { head } = this.#log;
      this.#isCovered ||= head?.content === this.#text.content();
      this.#checkIn(head ? QUIET_MS : 0);
    }
    if (this.#now() >= (this.#edits ? this.#stepAt : this.#checkAt)) this.catchUp();
  }

  /** Records this person's edits now. Without a connection they wait. */
  flush() {
    if (this.#edits && this.#log.isLive) this.#recordToday();
  }

  /** Records the text now, no matter who has changed it. */
  catchUp() {
    if (!this.#log.isLive || !this.#text.isSynced()) return;
    this.#recordToday({ compacts: this.#log.isIdle && this.#now() >= this.#log.compactAt });
    this.#checkAt = Infinity;
    this.#checkIn(Math.max(this.#log.compactAt - this.#now(), QUIET_MS * this.#backoff));
  }

  /** The page closes. The last person writes a keyframe, because deleted text would otherwise stay live until the next visit. */
  leave() {
    if (this.#text.people() > 1 || !this.#log.isLive || !this.#text.isSynced()) this.flush();
    else this.#recordToday({ compacts: this.#edits !== undefined || this.#log.compactAt < Infinity });
  }

  /** @param {number} ms */
  #checkIn(ms) {
    const spread = SPREAD_MS * Math.min(this.#text.people(), PEOPLE_MAX);
    // The earlier time counts, but drawing again and again would leave no spread.
    if (this.#checkAt > this.#now() + ms + spread) this.#checkAt = this.#now() + ms + spread * this.#random();
  }

  /** @param {WriteOptions} [options] */
  #recordToday(options) {
    const isRecorded = this.#record(this.#text.content(), options);
    if (isRecorded) this.#text.recorded();
    return isRecorded;
  }

  /** @param {string} content @param {WriteOptions} [options] @returns {boolean} Whether a version has it. */
  #record(content, options = {}) {
    if (this.#log.isPaused && !options.isUrgent) return false;
    const endangered = this.#endangered;
    this.#endangered = undefined;
    if (endangered) this.#record(endangered());
    const edits = this.#edits;
    [this.#edits, this.#stepAt, this.#isCovered] = [undefined, Infinity, true];
    // Another person's version may have this content already, but not who wrote it.
    const hasWritten = edits && edits.added + edits.deleted > 0;
    if (!options.compacts && !hasWritten && content === this.#log.head?.content) return true;
    if (!edits) this.#backoff = Math.min(2 * this.#backoff, BACKOFF_MAX);
    return this.#log.write(content, { edits, by: this.#text.name() }, options);
  }
}

/** @param {Edits} a @param {Edits} b @returns {Edits} */
function joined(a, b) {
  return {
    added: a.added + b.added,
    deleted: a.deleted + b.deleted,
    first: a.first < 0 || b.first < 0 ? Math.max(a.first, b.first) : Math.min(a.first, b.first),
    last: Math.max(a.last, b.last),
    renamed: a.renamed || b.renamed,
  };
}
