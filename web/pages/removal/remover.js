// Removes strokes and files permanently. It uses HTTP, because the page's connection may have the token of a link, which lacks the
// right `admin`, and because the person must learn whether it has worked.
import { InkmeshError } from '../../packages/client/errors.js';
import { randomClient } from '../../packages/client/identity.js';
import { splitRemoves } from '../../packages/client/number_ranges.js';
import { callNodes } from '../common/calls.js';
import { onlyListed } from './gone.js';
import { filesIn, sparingImages, strokesIn, withStandIn } from './room.js';
import { Timeline } from '../../packages/history/timeline.js';

const FILES_AT_ONCE = 4;
const FILES_PER_PAGE = 1_000;
const RATE_PAUSE_MS = 1_000;

/** @typedef {import('../../packages/history/timeline.js').Stroke} Stroke */

const incomplete = () => new InkmeshError('unavailable', 'parts of the drawing are on nodes that do not answer');

export class Remover {
  /** The history, as far as read() has come. */
  timeline = new Timeline();
  /** @type {Record<string, number>} */
  #cursor = {};
  #client;
  #channel;
  #token;
  #unsaved;
  #call;

  /**
   * @param {object} drawing
   * @param {Pick<import('../../packages/client/inkmesh_client.js').InkmeshClient, 'history'>} drawing.client
   * @param {string} drawing.channel
   * @param {() => Promise<string | undefined>} drawing.token
   * @param {() => unknown[]} drawing.unsaved The data of this person's strokes that no node has.
   * @param {typeof callNodes} [call]
   */
  constructor({ client, channel, token, unsaved }, call = callNodes) {
    this.#client = client;
    this.#channel = channel;
    this.#token = token;
    this.#unsaved = unsaved;
    this.#call = call;
  }

  /** Reads what is new in the history. Rejects if strokes may be missing. @param {AbortSignal} [signal] */
  async read(signal) {
    const pages = this.#client.history(this.#channel, { removed: true, cursor: { ...this.#cursor } });
    for (;;) {
      const { done, value } = await pages.next();
      signal?.throwIfAborted();
      if (done && !value.complete) throw incomplete();
      if (done) return;
      this.timeline.add(value.flatMap(withStandIn));
      for (const { origin, seq } of value) this.#cursor[origin] = seq;
    }
  }

  /**
   * Rejects if files may be missing.
   *
   * @param {AbortSignal} [signal]
   * @returns {Promise<Map<string, number>>} The bytes that each file counts, by its name.
   */
  async listFiles(signal) {
    const sizes = new Map();
    for (let page = { files: [], after: '', more: true, complete: true }; page.more; ) {
      const query = new URLSearchParams({ limit: `${FILES_PER_PAGE}`, ...(page.after && { after: page.after }) });
      page = await (await this.#request('GET', `files?${query}`, { signal })).json();
      if (!page.complete) throw incomplete();
      for (const { file, size } of page.files) sizes.set(file, size);
    }
    return sizes;
  }

  /** @param {import('../../packages/client/number_ranges.js').Removes} removes See Timeline.removesForGood(). @param {AbortSignal} [signal] */
  async removeStrokes(removes, signal) {
    for (const part of splitRemoves(removes)) {
      const body = JSON.stringify({ client: randomClient(), op: 1, removes: onlyListed(part) });
      await this.#request('POST', 'strokes', { body, signal });
    }
  }

  /**
   * Carries out a plan. It has only strokes from before the person has chosen it, so what was erased since then stays in the history.
   * So do images that have come into use.
   *
   * @param {import('./room.js').Plan} plan
   * @param {Partial<import('../list/edit_drawing.js').Progress>} [progress]
   */
  async carryOut(plan, progress = {}) {
    await this.read(progress.signal);
    const isMeant = sparingImages(plan.isMeant, this.timeline, this.#unsaved());
    await this.removeStrokes(this.timeline.removesForGood(isMeant), progress.signal);
    await this.deleteFiles(plan.files, isMeant, progress);
  }

  /**
   * Deletes files, except those that a stroke in the history or unsaved work names. Call read() just before.
   *
   * @param {Iterable<string>} files
   * @param {(stroke: Stroke) => boolean} isRemoved The history may still have strokes that were just removed permanently.
   * @param {Partial<import('../list/edit_drawing.js').Progress>} [progress]
   */
  async deleteFiles(files, isRemoved, { signal, report } = {}) {
    const kept = strokesIn(this.timeline).filter((stroke) => !isRemoved(stroke));
    const named = new Set([...kept.map(({ data }) => data), ...this.#unsaved()].flatMap(filesIn));
    const left = [...new Set(files)].filter((name) => !named.has(name));
    const total = left.length;
    const deleteLeft = async () => {
      try {
        while (left.length > 0) {
          await this.#request('DELETE', `files/${left.pop()}`, { signal });
          report?.(1 - left.length / total);
        }
      } finally {
        left.length = 0; // after a failure, the other loops end too
      }
    };
    await Promise.all(Array.from({ length: FILES_AT_ONCE }, deleteLeft));
  }

  /**
   * Repeats a request while it exceeds the node's rate.
   *
   * @param {string} method
   * @param {string} path Below the channel.
   * @param {{body?: string, signal?: AbortSignal}} options
   */
  async #request(method, path, { body, signal }) {
    for (;;) {
      signal?.throwIfAborted();
      try {
        return await this.#call(method, `channels/${this.#channel}/${path}`, { token: await this.#token(), body });
      } catch (error) {
        if (error.status !== 429) throw error;
        await new Promise((resolve) => setTimeout(resolve, RATE_PAUSE_MS));
      }
    }
  }
}

/**
 * "Remove for good": removes all versions of some shapes, and deletes the files that only they have named.
 *
 * @param {Remover} remover
 * @param {Timeline} shown The history in which the person has chosen the shapes. It may be incomplete.
 * @param {(timeline: Timeline) => (stroke: Stroke) => boolean} strokesOf Finds the strokes of the shapes.
 * @param {() => Promise<unknown>} announce Tells other pages that the shapes are gone.
 * @returns {() => Promise<void>} Does it. After a failure it can be called again, and still knows the files.
 */
export function removalOf(remover, shown, strokesOf, announce) {
  /** @type {((stroke: Stroke) => boolean)[]} */
  const tests = [];
  const isMeant = (/** @type {Stroke} */ stroke) => tests.some((test) => test(stroke));
  /** @type {Set<string>} */
  const files = new Set();
  /** @param {Timeline} timeline */
  const removeFrom = (timeline) => {
    tests.push(strokesOf(timeline));
    for (const { data } of strokesIn(timeline).filter(isMeant)) for (const name of filesIn(data)) files.add(name);
    return remover.removeStrokes(timeline.removesForGood(isMeant));
  };
  let isAnnounced = false;
  return async () => {
    await removeFrom(shown);
    if (!isAnnounced) await announce();
    isAnnounced = true;
    // Somebody may have changed a shape meanwhile. Pages remove by themselves only what is stored after the announcement.
    await remover.read();
    await removeFrom(remover.timeline);
    await remover.deleteFiles(files, isMeant);
  };
}
