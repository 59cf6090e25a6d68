// A person's list on the nodes, and how it is merged with the entries of one of her devices.
//
// The list is a channel. Each stroke has the whole state of one board, pad or text, and removes the strokes that it was merged from.
// The merge is commutative and idempotent, so devices converge whatever they have missed: the later title and the later pin win, the
// time of change only grows, and a tombstone beats everything, because the name of a deleted drawing is never used again.
//
// Somebody else's drawing is listed with the token of the link that she has opened, and the link that was opened last wins. Its tombstone
// may only mean that she has forgotten it, so it does not beat a link that she opens later.
import { NumberRanges, splitRemoves } from '../../packages/client/number_ranges.js';
import { belongsTo } from '../common/address.js';
import { TITLE_LENGTH_MAX, cleanTitle } from '../common/title.js';
import { Timeline } from '../../packages/history/timeline.js';
import { idOf, placesOfDrawing } from '../common/entries.js';
import { isPlace, isSharedLink, tokenFor } from './links.js';

/** A device that has missed an older tombstone learns of the deletion from the drawing itself. */
export const TOMBSTONES_MAX = 100;
/** A smaller difference in the time of change is not worth a stroke. */
export const CHANGED_MS_MIN = 60_000;
const TIME_MAX = 8.64e15; // of a Date

/**
 * @typedef {import('../common/entries.js').Entry} Entry
 * @typedef {import('../common/entries.js').Place} Place
 * @typedef {import('../../packages/client/drawing.js').Stroke} Stroke
 * @typedef {Pick<Entry, 'kind' | 'name' | 'addedAt' | 'changedAt' | 'title' | 'titledAt' | 'isPinned' | 'pinnedAt' | 'deletedAt' | 'token' | 'linkedAt'>} Listed
 *     The data of a stroke.
 */

/** @param {unknown} value */
const timeIn = (value) => (typeof value === 'number' && value > 0 && value <= TIME_MAX ? value : 0);

/**
 * What the list may say of an entry, or validly says in a stroke. No other field reaches a node.
 *
 * @param {any} given
 * @param {string} prefix Of the list's owner.
 * @returns {Listed | undefined} Undefined unless it is one of her drawings, or one that a link has opened.
 */
function listedOf(given, prefix) {
  if (!isPlace({ kind: given?.kind, name: given?.name })) return undefined;
  const { kind, name } = given;
  if (timeIn(given.deletedAt)) return { ...placesOfDrawing(given)[0], addedAt: 0, deletedAt: given.deletedAt };
  const isOwn = belongsTo(given, prefix);
  if (!isOwn && !(timeIn(given.linkedAt) && isSharedLink(given.token))) return undefined;
  const title = typeof given.title === 'string' ? cleanTitle(given.title.slice(0, TITLE_LENGTH_MAX)) : '';
  return {
    kind,
    name,
    addedAt: timeIn(given.addedAt),
    changedAt: timeIn(given.changedAt) || undefined,
    isPinned: given.isPinned === true,
    pinnedAt: timeIn(given.pinnedAt),
    ...(kind !== 'encrypted' && { title, titledAt: timeIn(given.titledAt) }),
    ...(!isOwn && { token: given.token, linkedAt: given.linkedAt }),
  };
}

/**
 * @param {Listed[]} all
 * @returns {(one: Listed | Entry) => number | undefined} Gives the time of the tombstone among them that beats a version, if there is one.
 */
function endsIn(all) {
  /** @type {Map<string, number>} */
  const ends = new Map();
  for (const one of all.filter(({ deletedAt }) => deletedAt))
    ends.set(idOf(one), Math.max(one.deletedAt, ends.get(idOf(one)) ?? 0));
  return (one) => {
    const end = ends.get(idOf(placesOfDrawing(one)[0]));
    return !one.deletedAt && one.linkedAt > end ? undefined : end;
  };
}

/** @param {Listed} a @param {Listed} b @returns {Listed} */
function join(a, b) {
  if (a.deletedAt || b.deletedAt) return (a.deletedAt ?? 0) > (b.deletedAt ?? 0) ? a : b;
  /** @param {'title' | 'isPinned' | 'token'} field @param {'titledAt' | 'pinnedAt' | 'linkedAt'} time */
  const later = (field, time) => {
    const winner = (a[time] === b[time] ? a[field] > b[field] : a[time] > b[time]) ? a : b;
    return field in winner && { [field]: winner[field], [time]: winner[time] };
  };
  return {
    ...a,
    addedAt: Math.min(a.addedAt, b.addedAt),
    changedAt: Math.max(a.changedAt ?? 0, b.changedAt ?? 0) || undefined,
    ...later('isPinned', 'pinnedAt'),
    ...later('title', 'titledAt'),
    ...later('token', 'linkedAt'),
  };
}

/** @param {Listed} merged @param {Listed} listed */
function isNews(merged, listed) {
  const fields = /** @type {const} */ (['title', 'titledAt', 'isPinned', 'pinnedAt', 'deletedAt', 'token']);
  const hasGrown = (/** @type {'changedAt' | 'linkedAt'} */ time) =>
    (merged[time] ?? 0) - (listed[time] ?? 0) >= CHANGED_MS_MIN;
  return hasGrown('changedAt') || hasGrown('linkedAt') || fields.some((field) => merged[field] !== listed[field]);
}

/**
 * Merges a list with entries. Strokes that are not valid are ignored and stay, because a later release may have written them.
 *
 * @param {Stroke[]} strokes The list's history.
 * @param {Entry[]} entries
 * @param {string} prefix
 * @returns {{merged: Listed, stored: (Stroke & {data: Listed})[]}[]} For each drawing, with the strokes that describe it.
 */
export function mergeList(strokes, entries, prefix) {
  /** @type {import('../../packages/client/number_ranges.js').Removes} */
  const named = Object.create(null);
  for (const { removes } of strokes) for (const origin in removes) (named[origin] ??= []).push(...removes[origin]);
  const removed = new NumberRanges(named);
  const versions = [
    ...strokes.filter((one) => !removed.has(one)).map((one) => ({ ...one, data: listedOf(one.data, prefix) })),
    ...entries.map((entry) => ({ origin: '', seq: 0, data: listedOf(entry, prefix) })),
  ].filter(({ data }) => data);
  const endOf = endsIn(versions.map(({ data }) => data));
  /** @type {Map<string, ReturnType<typeof mergeList>[0]>} */
  const groups = new Map();
  for (const version of versions) {
    const id = endOf(version.data) ? `ended ${idOf(placesOfDrawing(version.data)[0])}` : idOf(version.data);
    const group = groups.get(id) ?? { merged: version.data, stored: [] };
    group.merged = join(group.merged, version.data);
    if (version.origin) group.stored.push(version);
    groups.set(id, group);
  }
  return [...groups.values()];
}

/** @param {Stroke[]} strokes Those that do not fit into one publish are left for the next merge. */
function removesOf(strokes) {
  /** @type {import('../../packages/client/number_ranges.js').Removes} */
  const removes = {};
  for (const { origin, seq } of strokes) (removes[origin] ??= []).push([seq, seq]);
  return splitRemoves(removes)[0];
}

/**
 * Removes all that the list and its history say about deleted and forgotten drawings, except the tombstones: earlier strokes have
 * their titles and tokens.
 *
 * @param {Stroke[]} history With removed strokes.
 * @param {Listed[]} tombstones
 * @param {string} prefix
 */
function permanentRemovals(history, tombstones, prefix) {
  const endOf = endsIn(tombstones);
  const timeline = new Timeline();
  timeline.add(history);
  const isMeant = (/** @type {Stroke} */ { data }) => {
    const listed = listedOf(data, prefix);
    return listed !== undefined && !listed.deletedAt && endOf(listed) !== undefined;
  };
  return splitRemoves(timeline.removesForGood(isMeant));
}

/** @param {Entry | undefined} entry @param {Listed} listed @param {string} prefix @returns {Entry} */
function updated(entry, listed, prefix) {
  const own = entry && listedOf(entry, prefix);
  const next = { ...entry, ...(own ? join(own, listed) : listed) };
  if (next.token === entry?.token || !listed.token) return next;
  // A token that no list may have, such as one with a user, stays on its device.
  if (entry?.token && !isSharedLink(entry.token)) return entry;
  return { ...next, mayWrite: tokenFor(next, [next.token]) !== undefined };
}

/**
 * Brings a device's entries and the list up to date with each other. It may be interrupted anywhere, and run on several devices at once.
 *
 * @param {string} prefix
 * @param {object} nodes
 * @param {(withRemoved?: boolean) => Promise<Stroke[]>} nodes.read
 * @param {(stroke: {data?: Listed, removes?: Stroke['removes']}) => Promise<unknown>} nodes.publish
 * @param {(place: Place) => Promise<boolean>} nodes.isDeleted
 * @param {object} device
 * @param {() => Promise<Entry[]>} device.read
 * @param {(places: Listed[], change: (entry: Entry | undefined, place: Listed) => Entry | undefined) => Promise<void>} device.change
 * @param {() => Promise<(entry: Entry) => boolean>} device.findUnsaved
 * @returns {Promise<Entry[]>} The device's entries of drawings whose tombstone is in the list now.
 */
export async function synchronize(prefix, nodes, device) {
  const strokes = await nodes.read();
  const entries = await device.read();
  const groups = mergeList(strokes, entries, prefix);
  for (const group of groups) {
    const isUnlisted = group.stored.length === 0 && !group.merged.deletedAt && belongsTo(group.merged, prefix);
    if (isUnlisted && (await nodes.isDeleted(group.merged)))
      group.merged = listedOf({ ...group.merged, deletedAt: Date.now() }, prefix);
  }

  const tombstones = groups.filter(({ merged }) => merged.deletedAt);
  const tombstoneOf = endsIn(tombstones.map(({ merged }) => merged));
  /** @param {Entry} entry Hers may have a `linkedAt`, which does not count. */
  const endOf = (entry) => {
    const listed = listedOf(entry, prefix);
    return listed && tombstoneOf(listed);
  };
  const ended = entries.filter(endOf);
  // A forgotten drawing still exists, so it stays on a device until its changes are saved.
  const isForgotten = (/** @type {Entry} */ entry) => !belongsTo(entry, prefix);
  const isUnsaved = ended.some(isForgotten) ? await device.findUnsaved() : undefined;
  const gone = ended.filter((entry) => !(isForgotten(entry) && isUnsaved(entry)));
  const kept = new Map(entries.map((entry) => [idOf(entry), JSON.stringify(listedOf(entry, prefix))]));
  const news = groups
    .map(({ merged }) => merged)
    .filter((one) => !one.deletedAt && kept.get(idOf(one)) !== JSON.stringify(one));
  // Another tab may have changed an entry since it was read.
  await device.change(news, (entry, place) => {
    if (entry?.deletedAt) return place.linkedAt > entry.deletedAt ? updated(undefined, place, prefix) : undefined;
    return updated(entry, place, prefix);
  });
  /** @type {Entry[]} */
  const removable = [];
  await device.change(gone, (entry) => {
    const deletedAt = entry && endOf(entry);
    if (deletedAt) removable.push(entry);
    return deletedAt ? { ...entry, deletedAt } : undefined;
  });

  const expired = new Set(tombstones.sort((a, b) => b.merged.deletedAt - a.merged.deletedAt).slice(TOMBSTONES_MAX));
  // A new tombstone is stored first, so that no device finds the drawing unlisted. It replaces no stroke, so that the next run repeats
  // the permanent removal if this one is interrupted.
  const fresh = tombstones.filter(({ stored }) => stored.some(({ data }) => !data.deletedAt));
  for (const group of fresh) {
    const isStored = group.stored.some(({ data }) => data.deletedAt);
    if (!isStored && !expired.has(group)) await nodes.publish({ data: group.merged });
  }
  if (fresh.length > 0) {
    const deleted = fresh.map(({ merged }) => merged);
    for (const removes of permanentRemovals(await nodes.read(true), deleted, prefix)) await nodes.publish({ removes });
  }
  for (const group of groups.filter((one) => !fresh.includes(one))) {
    const { merged, stored } = group;
    if (expired.has(group) || (stored.length === 1 && !isNews(merged, stored[0].data))) continue;
    await nodes.publish({ data: merged, removes: removesOf(stored) });
  }
  const removes = removesOf([...expired].flatMap(({ stored }) => stored));
  if (removes) await nodes.publish({ removes });
  return removable;
}
