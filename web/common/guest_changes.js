// Changes that were made with a link before somebody signed in at this browser are still saved, but never under that person's name.
import { sendLeftovers } from '../client/closed_tabs.js';
import { IndexedDbStorage } from '../client/storage.js';
import { homeAddress, readAddress } from './address.js';

/** @param {import('./credential.js').Credential} credential */
export function sendGuestChanges({ link, guestStorageUser }) {
  const connect = { discover: homeAddress(), stay: readAddress(location.search).stay, token: link };
  return sendLeftovers({ storage: new IndexedDbStorage(guestStorageUser), connect });
}
