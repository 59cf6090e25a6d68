// What takes room in a drawing, and what a permanent removal would free. remover.js carries it out.
import { elementOf } from '../../packages/excalidraw/elements.js';
import { peopleOf } from '../common/steps.js';

/** How many people are offered: those with the largest additions. */
const PEOPLE_MAX = 3;
/** What nodes count for a stroke besides its data and `removes`, roughly. */
const STROKE_BYTES = 150;
/** For each stroke that a deletion removes. The deletions of the pages are smaller. */
const DELETION_BYTES_MAX = 512;
/** For this long, the stroke of an image that no shape has shown may still be waiting for its shape. */
const SHAPE_DUE_US = 86_400e6;

/**
 * @typedef {import('../../packages/history/timeline.js').Stroke} Stroke
 * @typedef {import('../../packages/history/timeline.js').Timeline} Timeline
 * @typedef {import('../../packages/history/timeline.js').Change} Change
 *
 * @typedef {object} Plan
 * @property {'unused' | 'erased' | 'person' | 'guests'} kind What is removed besides the files that nothing names: nothing, the history,
 *     one person's additions, or those of all people without a user.
 * @property {string} [name] Of the person.
 * @property {string} [user] Of the person.
 * @property {(stroke: Stroke) => boolean} isMeant Also true for the duplicates of a stroke.
 * @property {string[]} files The names of the files that no other stroke names.
 * @property {number} bytes About how much it frees.
 */

/** The names of the files in a stroke's data, whichever application has written it. @param {unknown} data @returns {string[]} */
export const filesIn = (data) => JSON.stringify(data)?.match(/[0-9a-f]{64}/g) ?? [];

/** All strokes with data, also erased ones. @param {Timeline} timeline */
export const strokesIn = (timeline) => timeline.changes.flatMap(({ drawn }) => drawn ?? []);

/**
 * A timeline has only strokes with data, but others take room too: removals, and what an encrypted board cannot read. Each gets a stand-in
 * with data, so that it can be removed permanently. Permanent removals and those of nodes get none.
 *
 * @param {Stroke & {_unread?: unknown}} stroke As the history has it.
 * @returns {(Stroke & {isRemoval?: boolean})[]} What to add to the timeline.
 */
export function withStandIn(stroke) {
  const { client, removes } = stroke;
  if ('_unread' in stroke) return [{ ...stroke, data: [stroke._unread] }];
  const isPermanent = Object.keys(removes ?? {}).some((name) => name.endsWith('~expunged'));
  if ('data' in stroke || !client || client.includes('~') || isPermanent) return [stroke];
  return [stroke, { ...stroke, removes: undefined, data: [removes], isRemoval: true }];
}

/** @param {Stroke & {isRemoval?: boolean}} stroke */
const isRemoval = (stroke) => stroke.isRemoval === true;
/** @param {Stroke} stroke */
const sizeOf = ({ data, removes }) => STROKE_BYTES + JSON.stringify([data, removes]).length;
/** @param {Stroke} stroke */
const keyOf = ({ client, op }) => `${client} ${op}`;
/** The id of the image whose file a stroke names. @param {Stroke} stroke @returns {string | undefined} */
const imageOf = ({ data }) => data?.f?.id;
/** The ids of the images that shapes show. @param {{data?: any}[]} strokes */
const shownBy = (strokes) => new Set(strokes.flatMap((stroke) => elementOf(stroke)?.fileId ?? []));

/**
 * Spares the strokes of images that a remaining shape shows, and that would have no other stroke.
 *
 * @param {(stroke: Stroke) => boolean} isWanted
 * @param {Timeline} timeline
 * @param {unknown[]} unsaved The data of strokes that no node has.
 * @returns {(stroke: Stroke) => boolean} Whether to remove a stroke.
 */
export function sparingImages(isWanted, timeline, unsaved) {
  const kept = strokesIn(timeline).filter((one) => !isWanted(one));
  const lacking = shownBy([...kept, ...unsaved.map((data) => ({ data }))]);
  for (const one of kept) lacking.delete(imageOf(one));
  return (stroke) => isWanted(stroke) && !lacking.has(imageOf(stroke));
}

/**
 * The ways to make room. None takes an image from a shape that stays, also in the history.
 *
 * @param {Timeline} timeline Complete, and with the stand-ins of withStandIn().
 * @param {Map<string, number>} sizes Of all the drawing's files, by name.
 * @param {object} self
 * @param {unknown[]} self.unsaved The data of this person's strokes that no node has.
 * @param {string} [self.user] Her own additions are not offered.
 * @param {number} self.now In microseconds since 1970.
 * @returns {Plan[]} The first removes only files. Each of the others removes strokes, too.
 */
export function planRoom(timeline, sizes, { unsaved, user, now }) {
  const all = strokesIn(timeline);
  const today = new Set(timeline.at(Infinity));
  const facts = new Map(all.map((one) => [one, { bytes: sizeOf(one), files: filesIn(one.data) }]));
  const own = unsaved.map((data) => ({ data }));
  /** @param {Stroke[]} strokes @param {string[]} files */
  const bytesOf = (strokes, files) =>
    strokes.reduce((sum, one) => sum + facts.get(one).bytes, 0) +
    files.reduce((sum, name) => sum + (sizes.get(name) ?? 0), 0);

  /** @param {Plan['kind']} kind @param {Stroke[]} wanted @param {{name?: string, user?: string}} [person] @returns {Plan[]} Empty if it removes no stroke. */
  const plan = (kind, wanted, person) => {
    const keys = new Set(wanted.map(keyOf));
    const isMeant = sparingImages((one) => keys.has(keyOf(one)), timeline, unsaved);
    const [meant, kept] = [all.filter(isMeant), all.filter((one) => !isMeant(one))];
    const named = new Set([...kept.flatMap((one) => facts.get(one).files), ...filesIn(unsaved)]);
    const files = [...sizes.keys()].filter((file) => !named.has(file));
    return kind === 'unused' || meant.length > 0
      ? [{ kind, ...person, isMeant, files, bytes: bytesOf(meant, files) }]
      : [];
  };

  // The stroke of an image stays in the drawing when its shape is erased.
  const [shownToday, shownEver] = [shownBy([...today, ...own]), shownBy(all)];
  /** @param {Stroke} stroke */
  const isErased = (stroke) => {
    const image = imageOf(stroke);
    if (image === undefined) return !today.has(stroke) || isRemoval(stroke);
    return !shownToday.has(image) && (shownEver.has(image) || !today.has(stroke) || stroke.ts < now - SHAPE_DUE_US);
  };

  // A person's deletions stay, so the history still shows when and by whom each shape was erased.
  const erasing = timeline.changes.filter(({ removed }) => removed.length > 0);
  const erased = new Map(erasing.map(({ client, ts, removed }) => [`${client} ${ts}`, removed.length]));
  /** @param {Change} change */
  const isAddition = ({ client, ts, drawn }) => {
    const isDeletion = drawn && (isRemoval(drawn) || elementOf(drawn)?.isDeleted);
    return (
      drawn && !(isDeletion && facts.get(drawn).bytes <= DELETION_BYTES_MAX * (erased.get(`${client} ${ts}`) ?? 0))
    );
  };
  const additions = timeline.changes.filter((one) => isAddition(one) && (user === undefined || one.user !== user));
  const personOf = peopleOf(timeline.changes, new Map());
  /** @type {Map<import('../common/steps.js').Person, Stroke[]>} */
  const byPerson = new Map();
  for (const change of additions) {
    const person = personOf(change);
    if (!byPerson.has(person)) byPerson.set(person, []);
    byPerson.get(person).push(change.drawn);
  }
  const largest = [...byPerson]
    .map(([person, strokes]) => {
      const files = new Set(strokes.flatMap((one) => facts.get(one).files));
      return { person: { name: person.name, user: person.user }, strokes, bytes: bytesOf(strokes, [...files]) };
    })
    .sort((a, b) => b.bytes - a.bytes)
    .slice(0, PEOPLE_MAX);
  // Guests choose their own names, so one of them can appear as any number of people.
  const hasManyGuests = user !== undefined && [...byPerson.keys()].filter((one) => !one.user).length > 1;
  const ofGuests = hasManyGuests ? additions.flatMap((one) => (one.user ? [] : [one.drawn])) : [];

  return [
    ...plan('unused', []),
    ...plan('erased', all.filter(isErased)),
    ...largest.flatMap(({ person, strokes }) => plan('person', strokes, person)),
    ...plan('guests', ofGuests),
  ];
}
