// Unfinished changes: shapes that somebody drags, draws or types at this moment. They travel as signals, and are shown to
// others until the finished change is stored.
import { changesOf, isElement } from './elements.js';

const OVERLAP = 5; // signals whose points the next one repeats, because signals can be lost
const WHOLE_MS = 500; // between two signals with a whole new element; doubled each time
const WHOLE_MS_MAX = 8_000;
const EXPIRE_MS = 5_000; // without a signal
const ELEMENTS_MAX = 2_000;

/**
 * A part of a signal: an element with `type`, or only `id`, `version` and what differs from the stored element, or from the
 * last one with `type`. With `from`, `points` and `pressures` replace those from this index on.
 *
 * @typedef {{id: string, version: number, from?: number, [property: string]: any}} LivePart
 */

/** Describes this person's unfinished changes. */
export class LiveSender {
  /** @type {Map<string, {whole: object, next: number, pause: number, lengths: number[]}>} New elements, by id. */
  #sent = new Map();

  /**
   * @param {object} element
   * @param {object | undefined} before The stored version that is being changed. None for a new element.
   * @param {number} version The version that this change will get.
   * @param {number} now In ms.
   * @returns {LivePart}
   */
  describe(element, before, version, now) {
    const { id } = element;
    if (before) return { ...changesOf(before, element), id, version };
    const sent = this.#sent.get(id);
    const length = element.points?.length ?? 0;
    if (!sent || now >= sent.next) {
      const pause = sent ? Math.min(2 * sent.pause, WHOLE_MS_MAX) : WHOLE_MS;
      this.#sent.set(id, { whole: { ...element }, next: now + pause, pause, lengths: [length] });
      return { ...element, version };
    }
    const part = { ...changesOf(sent.whole, element), id, version };
    if (element.type !== 'freedraw') return part;
    const [from] = sent.lengths;
    sent.lengths.push(length);
    if (sent.lengths.length > OVERLAP) sent.lengths.shift();
    const { points, pressures } = element;
    return { ...part, from, points: points.slice(from), pressures: pressures.slice(from) };
  }

  /** Forgets all elements but these. */
  keep(ids) {
    for (const id of this.#sent.keys()) if (!ids.has(id)) this.#sent.delete(id);
  }
}

/** The unfinished changes of others. */
export class LiveElements {
  /** @type {Map<string, {client: string, at: number, whole?: object, change: LivePart}>} By element id. */
  #elements = new Map();
  #count = 0;

  get ids() {
    return this.#elements.keys();
  }

  /**
   * @param {string} client
   * @param {LivePart} part
   * @param {number} now In ms.
   */
  take(client, part, now) {
    if (typeof part?.id !== 'string' || !Number.isSafeInteger(part.version)) return;
    let last = this.#elements.get(part.id);
    if (!last && this.#elements.size >= ELEMENTS_MAX) return;
    // Two people drag one element: show one of them.
    if (last && last.client !== client) {
      if (now - last.at < EXPIRE_MS) return;
      last = undefined;
    }
    const { from, ...change } = part;
    if (from !== undefined) {
      if (!Array.isArray(part.points) || !Array.isArray(part.pressures)) return;
      const before = last && { ...last.whole, ...last.change };
      if (!(before?.points?.length >= from)) return; // a signal was lost: wait for the next whole element
      change.points = [...before.points.slice(0, from), ...part.points];
      change.pressures = [...(before.pressures?.slice(0, from) ?? []), ...part.pressures];
    }
    change.versionNonce = --this.#count; // each change is another version for the editor
    const whole = 'type' in part ? part : last?.whole;
    this.#elements.set(part.id, { client, at: now, whole, change });
  }

  /**
   * The unfinished version of an element, unless the stored one is as new. Then the change has ended, so it does not come back if the
   * stored version is erased.
   *
   * @param {string} id
   * @param {import('./elements.js').Element | undefined} stored
   * @returns {import('./elements.js').Element | undefined}
   */
  get(id, stored) {
    const live = this.#elements.get(id);
    if (!live) return undefined;
    if (live.change.version <= (stored?.version ?? 0)) {
      this.end(id);
      return undefined;
    }
    const before = live.whole && live.whole.version > (stored?.version ?? 0) ? live.whole : stored;
    const element = { ...before, ...live.change };
    return isElement(element) ? element : undefined;
  }

  end(id) {
    this.#elements.delete(id);
  }

  /**
   * Forgets changes whose authors are gone or silent.
   *
   * @param {(client: string) => boolean} isPresent
   * @param {number} now In ms.
   * @returns {boolean} Whether there were any.
   */
  sweep(isPresent, now) {
    const before = this.#elements.size;
    for (const [id, { client, at }] of this.#elements) {
      if (now - at >= EXPIRE_MS || !isPresent(client)) this.#elements.delete(id);
    }
    return this.#elements.size < before;
  }
}
