import { Timeline } from './timeline.js';

/**
 * Reads the history of a channel with its removed strokes.
 *
 * @param {import('../client/inkmesh_client.js').InkmeshClient} client
 * @param {string} channel
 * @param {object} [options]
 * @param {Timeline} [options.timeline] Gets the strokes. A new one by default.
 * @param {Record<string, number>} [options.cursor] That of the channel's subscription, for `onProgress`.
 * @param {(part: number) => void} [options.onProgress] Gets the part of the history that has been read, from 0 to 1.
 * @param {AbortSignal} [options.signal] Ends the reading.
 * @returns {Promise<{timeline: Timeline, complete: boolean}>} `complete` is false if strokes may be missing, because nodes cannot reach
 *     each other.
 */
export async function readHistory(client, channel, options = {}) {
  const { timeline = new Timeline(), cursor = {}, onProgress = () => {}, signal } = options;
  const total = sumOf(cursor);
  const read = {};
  const pages = client.history(channel, { removed: true });
  for (;;) {
    /** @type {IteratorResult<any, any>} */
    const { done, value } = await pages.next();
    signal?.throwIfAborted();
    if (done) return { timeline, complete: value?.complete ?? true };
    timeline.add(value);
    for (const { origin, seq } of value) read[origin] = seq;
    if (total > 0) onProgress(Math.min(sumOf(read) / total, 1));
  }
}

const sumOf = (cursor) => Object.values(cursor).reduce((sum, seq) => sum + seq, 0);
