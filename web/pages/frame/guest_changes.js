// Changes that were made with a link before somebody signed in at this browser are still saved, but never under that person's name.
import { identityOf } from '../common/identity.js';
import { KeptChanges } from './kept_changes.js';

/**
 * @param {import('../common/credential.js').Credential} credential
 * @param {import('../../packages/client/editor.js').Editor} drawing
 * @param {import('./kept_changes.js').Wanted['layer']} layer
 */
export async function sendGuestChanges({ link, guestStorageUser }, { client, channel }, layer) {
  const guest = identityOf({ link });
  const isWanted = (/** @type {string | undefined} */ owner) => owner === guest;
  const kept = await KeptChanges.find({ channel, user: guestStorageUser, isWanted, heir: guest, layer });
  await kept.skipOpenTabs(client);
  await kept.send(link, client);
}
