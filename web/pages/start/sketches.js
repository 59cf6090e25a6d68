// Previews for the cards of a person's list that this device has never opened. They are made from what nodes have, for one card at
// a time as it comes into view or is searched, and are kept only in this browser.
import { belongsTo } from '../common/address.js';
import { personalToken } from '../common/session.js';
import { WORDS_LENGTH_MAX, keepSketch, sketchOf } from '../common/entries.js';
import { pathOf } from '../list/links.js';
import { readHistory } from '../list/list_sync.js';

/** Of 1,000 strokes or 512 KiB each. A part of a drawing could show what a later stroke removes, so a longer one gets no preview. */
const PAGES_MAX = 4;
const TEXT_BYTES_MAX = 2 * 2 ** 20;
/** The list does not learn of changes that guests make. */
const LIFETIME_MS = 86_400_000;

/**
 * @typedef {import('../common/entries.js').Entry} Entry
 * @typedef {import('../common/entries.js').Sketch} Sketch
 */

/** @type {Promise<unknown>} */
let reading = Promise.resolve();

/** @param {Entry} entry @param {string} user @returns {Promise<Pick<Sketch, 'src' | 'words'>>} */
async function make(entry, user) {
  const token = belongsTo(entry, user) ? await personalToken() : entry.token;
  if (entry.kind === 'text') {
    const { readWords } = await import('../list/edit_text.js');
    return { words: await readWords({ ...entry, token }, TEXT_BYTES_MAX, WORDS_LENGTH_MAX) };
  }
  const { strokes, more } = await readHistory(pathOf(entry), token, PAGES_MAX);
  return more || strokes.length === 0 ? {} : (await import('./sketch.js')).sketch(strokes, entry.kind);
}

/**
 * @param {Entry} entry Not of an encrypted board.
 * @param {string} user
 * @param {() => boolean} isWanted Is asked when its turn has come.
 * @returns {Promise<Sketch | undefined>}
 */
export async function currentSketch(entry, user, isWanted) {
  const kept = await sketchOf(entry, user);
  if (kept && kept.changedAt === entry.changedAt && Math.abs(Date.now() - kept.madeAt) < LIFETIME_MS) return kept;
  const renew = async () => {
    if (!isWanted()) return undefined;
    // If nodes refuse it, the card shows no content.
    const made = await make(entry, user).catch((error) => (error.status ? {} : Promise.reject(error)));
    const sketch = { ...made, changedAt: entry.changedAt, madeAt: Date.now() };
    await keepSketch(entry, sketch, user);
    return sketch;
  };
  return (reading = reading.then(renew).catch((error) => {
    console.warn('inkmesh: no preview:', error);
    return kept;
  }));
}

/**
 * @param {Element} card
 * @param {Entry} entry Not of an encrypted board.
 * @param {string} user
 * @returns {Promise<Sketch | undefined>} Resolves only after the card has come into view.
 */
export async function sketchWhenSeen(card, entry, user) {
  await new Promise((resolve) => {
    const watch = new IntersectionObserver((changes) => {
      if (changes.some(({ isIntersecting }) => isIntersecting)) resolve(watch.disconnect());
    });
    watch.observe(card);
  });
  return currentSketch(entry, user, () => card.isConnected);
}
