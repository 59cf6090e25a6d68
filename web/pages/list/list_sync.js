// Reads and writes a person's list over HTTP. list_merge.js has the rules.
import { InkmeshError } from '../../packages/client/errors.js';
import { randomClient } from '../../packages/client/identity.js';
import { callNodes } from '../common/calls.js';
import { personalToken } from '../common/session.js';
import { allRecords, changeEntries, currentUser } from '../common/entries.js';
import { pathOf } from './links.js';
import { synchronize } from './list_merge.js';
import { findUnsaved } from './local_copies.js';

/** Of 1,000 strokes each. */
const LIST_PAGES_MAX = 50;
/** In microseconds. A history from this time on is empty. */
const FAR_FUTURE = 9e15;

/** @typedef {import('../common/entries.js').Entry} Entry */

/**
 * @param {string} path Of a channel.
 * @param {string | undefined} token
 * @param {number} pagesMax
 * @param {boolean} [withRemoved]
 * @returns {Promise<{strokes: import('../../packages/client/drawing.js').Stroke[], more: boolean}>}
 */
export async function readHistory(path, token, pagesMax, withRemoved = false) {
  const strokes = [];
  let page = { strokes: [], cursor: {}, more: true };
  for (let pages = 0; page.more && pages < pagesMax; ++pages) {
    const query = new URLSearchParams({ cursor: JSON.stringify(page.cursor), ...(withRemoved && { removed: '1' }) });
    page = await (await callNodes('GET', `${path}/strokes?${query}`, { token, patienceMs: 0 })).json();
    strokes.push(...page.strokes);
  }
  return { strokes, more: page.more };
}

/** @param {string} prefix */
const listPath = (prefix) => `channels/boards:${prefix.slice(0, -1)}`;

/** @param {string} prefix Of the list's owner. @param {string} token @param {boolean} [withRemoved] */
export async function readList(prefix, token, withRemoved) {
  const { strokes, more } = await readHistory(listPath(prefix), token, LIST_PAGES_MAX, withRemoved);
  if (more) throw new InkmeshError('too_large', `the list has more than ${LIST_PAGES_MAX} pages`);
  return strokes;
}

/**
 * Whether nodes refuse to read a drawing for a certain reason. Rejects on other errors.
 *
 * @param {import('../common/entries.js').Place} place
 * @param {string} token
 * @param {'deleted' | 'unauthorized'} code
 */
export async function isRefused(place, token, code) {
  try {
    const path = place.kind === 'text' ? pathOf(place) : `${pathOf(place)}/strokes?since=${FAR_FUTURE}`;
    await (await callNodes('GET', path, { token })).body?.cancel();
    return false;
  } catch (error) {
    if (error.code === code) return true;
    throw error;
  }
}

/** @param {string} user @param {boolean} [wasRefused] @returns {Promise<Entry[]>} */
async function syncNow(user, wasRefused = false) {
  const token = await personalToken(wasRefused);
  if (currentUser() !== user) return [];
  /** @type {Parameters<typeof synchronize>[1]} */
  const nodes = {
    read: (withRemoved) => readList(user, token, withRemoved),
    isDeleted: (place) => isRefused(place, token, 'deleted'),
    publish(stroke) {
      const body = JSON.stringify({ client: randomClient(), op: 1, ...stroke });
      return callNodes('POST', `${listPath(user)}/strokes`, { token, body });
    },
  };
  /** @type {Parameters<typeof synchronize>[2]} */
  const device = {
    read: () => allRecords(user),
    findUnsaved,
    // An answer that arrives after "Sign out" must not fill her database again.
    change: (places, change) =>
      changeEntries(places, (entry, place) => (currentUser() === user ? change(entry, place) : undefined), user),
  };
  try {
    return await synchronize(user, nodes, device);
  } catch (error) {
    if (error.code === 'unauthorized' && !wasRefused) return syncNow(user, true);
    throw error;
  }
}

/** @type {Promise<unknown>} */
let running = Promise.resolve();
/** By user: the run that has not begun yet. @type {Map<string, Promise<Entry[]>>} */
const queued = new Map();

/**
 * Merges this browser's entries with the list of the person who is signed in. Calls that come during a run share the next one.
 * A sign-in that the nodes refuse ends here.
 *
 * @param {string} user
 * @returns {Promise<Entry[]>} As synchronize().
 */
export function syncList(user) {
  const run = () => {
    queued.delete(user);
    return syncNow(user);
  };
  if (!queued.has(user)) queued.set(user, (running = running.then(run, run)));
  return queued.get(user);
}
