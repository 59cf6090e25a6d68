// Renames and duplicates texts without an editor, as edit_drawing.js does for boards. The start page loads this on demand.
import { Doc, XmlText, applyUpdate, encodeStateAsUpdate, encodeStateVector } from 'yjs';
import { InkmeshError } from '../../packages/client/errors.js';
import { callNodes } from '../common/calls.js';
import { cleanTitle } from '../common/title.js';
import { pathOf } from './links.js';

/**
 * @typedef {import('../common/entries.js').Place} Place With the token to use.
 * @typedef {import('./edit_drawing.js').Progress} Progress
 */

/** @param {Place} place */
const request = (place) => callNodes('GET', pathOf(place), { token: place.token });

/** The document drops the content of what was deleted. @param {Response} answer */
async function documentIn(answer) {
  const doc = new Doc();
  applyUpdate(doc, new Uint8Array(await answer.arrayBuffer()));
  return doc;
}

/** @param {Place} place @param {Uint8Array} update @param {AbortSignal} signal */
async function write(place, update, signal) {
  signal.throwIfAborted();
  await callNodes('POST', pathOf(place), { token: place.token, body: /** @type {BodyInit} */ (update) });
}

/** @param {Place} place @param {number} bytesMax @returns {Promise<Doc>} Empty if the text is larger. */
async function readSmall(place, bytesMax) {
  const answer = await request(place);
  if (Number(answer.headers.get('content-length')) <= bytesMax) return documentIn(answer);
  await answer.body.cancel();
  return new Doc();
}

/** @param {Place} place @param {number} bytesMax @returns {Promise<string>} Empty if it has none, or is larger. */
export const readTitle = async (place, bytesMax) =>
  cleanTitle((await readSmall(place, bytesMax)).getMap('inkmesh').get('title'));

/** The beginning of a text, on one line. @param {Place} place @param {number} bytesMax @param {number} length */
export async function readWords(place, bytesMax, length) {
  const content = (await readSmall(place, bytesMax)).getXmlFragment('default');
  let words = '';
  for (const text of content.createTreeWalker((node) => node instanceof XmlText)) {
    const runs = /** @type {{insert: unknown}[]} */ (/** @type {XmlText} */ (text).toDelta());
    words += `${runs.map(({ insert }) => (typeof insert === 'string' ? insert : '')).join('')} `;
    if (words.length >= length) break;
  }
  return words.replace(/\s+/g, ' ').trim().slice(0, length);
}

/** @param {Place} place @param {string} title @param {Progress} progress */
export async function rename(place, title, { signal }) {
  const doc = await documentIn(await request(place));
  const before = encodeStateVector(doc);
  doc.getMap('inkmesh').set('title', title);
  await write(place, encodeStateAsUpdate(doc, before), signal);
}

/** @param {Place} from @param {Place} to @param {string} title @param {Progress} progress @returns {Promise<undefined>} */
export async function duplicate(from, to, title, { signal, report }) {
  const answer = await request(from);
  if (answer.headers.get('inkmesh-complete') === 'false')
    throw new InkmeshError('unavailable', 'parts of the text are on nodes that do not answer');
  const doc = await documentIn(answer);
  doc.getMap('inkmesh').clear(); // the original's settings
  doc.getMap('inkmesh').set('title', title);
  doc.getMap('inkmesh').set('changedAt', Date.now());
  report(0.5);
  await write(to, encodeStateAsUpdate(doc), signal);
}
