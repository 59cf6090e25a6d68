// Removes what this browser keeps of drawings. Nothing is deleted for others.
import { currentUser, entryOf, forgetEntries, placesOfDrawing } from '../common/entries.js';
import { removeCopies } from './local_copies.js';

/**
 * Removes a drawing's entries, tokens, key, copies and views, also with unsaved changes. If it is in the list of the person who is signed
 * in because she has opened a link, the next syncList() removes it from her other devices.
 *
 * @param {import('../common/entries.js').Place} place
 */
export async function forgetDrawing(place) {
  const places = placesOfDrawing(place);
  for (const user of new Set([currentUser(), ''])) {
    const entries = await Promise.all(places.map(async (one) => (await entryOf(one, user)) ?? { ...one, addedAt: 0 }));
    await removeCopies(entries);
    await forgetEntries(place, user);
  }
}
