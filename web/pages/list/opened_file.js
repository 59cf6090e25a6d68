// "Open a file": the start page leaves the file in IndexedDB, where it stays until the page of the new board has stored all of it.
import { createStore, del, get, set } from 'idb-keyval';
import { channelOf } from '../common/address.js';
import { identityOf } from '../common/identity.js';
import { proxyScope } from '../common/proxy_user.js';
import { currentPerson } from '../common/session.js';
import { cleanTitle } from '../common/title.js';
import { changeEntry } from '../common/entries.js';

/** By channel. local_copies.js counts them as unsaved changes. */
const FILES = createStore('inkmesh-opened', 'files');

/**
 * @typedef {object} OpenedFile
 * @property {File} file
 * @property {import('../common/pdf/convert.js').Conversion} [conversion] The pages of a PDF.
 * @property {string} [owner] Files of 1.0.0 have neither of these two.
 */

/** @param {File} file */
export const titleOf = ({ name }) => cleanTitle(name.replace(/(\.(excalidraw|json|pdf|txt|png|svg))+$/i, ''));

/**
 * Also adds the board's card, so that the file can be found if its page is left before it has loaded.
 *
 * @param {OpenedFile} opened
 * @param {import('../common/entries.js').Place} board
 */
export async function leaveFile({ file, conversion }, { kind, name, token, stay }) {
  const bytes = await file.arrayBuffer(); // private windows of Safari cannot store a File
  const owner = identityOf({ link: token, owner: currentPerson()?.id });
  await set(channelOf(name, false), { name: file.name, bytes, conversion, owner, scope: await proxyScope() }, FILES);
  await changeEntry({ kind, name }, () => ({ kind, name, token, stay, title: titleOf(file), addedAt: Date.now() }));
}

/** @param {string} channel @returns {Promise<OpenedFile | undefined>} Never rejects. */
export async function waitingFile(channel) {
  const left = await (async () => get(channel, FILES))().catch(() => undefined); // without storage, no file can wait
  if (!left || (left.scope ?? '') !== (await proxyScope())) return undefined;
  return { file: new File([left.bytes], left.name), conversion: left.conversion, owner: left.owner };
}

/** @param {string} channel */
export const dropFile = (channel) => del(channel, FILES);
