// Who is signed in at this browser. The personal token is stored only here: no address, link or entry of the start page has it.
// docs/reference/protocol.md has the routes.
import { InkmeshError } from '../../packages/client/errors.js';
import { belongsTo, homeAddress, pageAddress, showAddress } from './address.js';
import { atMost } from './at_most.js';
import { callNodes } from './calls.js';
import { recall, remember } from './memory.js';
import { hasExpired, readClaims } from './token.js';

const SESSION = 'session';
const RETURN = 'inkmesh.return';
const DAY_MS = 86_400_000;
/** How long a token is used before it is renewed. A proxy's token lasts an hour. */
const RENEW_MS = { invitation: DAY_MS / 2, proxy: 15 * 60_000 };
const ANSWER_MS = 12_000;
const RENEW_WAIT_MS = 2_000; // while the old token is valid

/**
 * @typedef {object} Person
 * @property {string} id The `sub` of her tokens.
 * @property {string} name For people.
 * @property {string} prefix The names of her boards, pads and texts begin with it.
 * @property {string} list The channel with her list.
 * @property {'invitation' | 'proxy'} via How she has signed in.
 * @property {string} token It may be due for renewal, see personalToken().
 *
 * @typedef {{token?: string, renewedAt?: number, isSignedOut?: boolean}} Session
 */

/** What the browser could not store, and what it has instead. @type {{session: Session, stored: string} | undefined} */
let unkept;
/** @type {Promise<void> | undefined} */
let renewing;
/** Each with the person that it knows of. @type {{id: string | undefined, listener: () => void}[]} */
const watchers = [];

/** @returns {Session} */
function readSession() {
  const stored = recall(SESSION);
  return unkept?.stored === JSON.stringify(stored) ? unkept.session : stored;
}

/** @param {Session} session @param {boolean} isNews False if the page has asked for this change. */
function keepSession(session, isNews) {
  remember(SESSION, session);
  const stored = JSON.stringify(recall(SESSION));
  unkept = stored === JSON.stringify(session) ? undefined : { session, stored };
  noteChange(isNews);
}

/** @param {boolean} isNews */
function noteChange(isNews) {
  const id = currentPerson()?.id;
  for (const watcher of watchers.filter((one) => one.id !== id)) {
    watcher.id = id;
    if (isNews) watcher.listener();
  }
}

/** @param {string | undefined} token @returns {Person | undefined} Undefined unless it is a personal token. */
export function personIn(token) {
  const { sub, name, rooms, inkmesh_sign_in: via } = /** @type {Record<string, any>} */ (readClaims(token));
  const prefix = Object.keys({ ...rooms })[0]?.slice(0, -1);
  if (!token || !sub || !prefix || !Object.hasOwn(RENEW_MS, via)) return undefined;
  return { id: sub, name: name || sub, prefix, list: `boards:${prefix.slice(0, -1)}`, via, token };
}

/** Undefined if nobody is signed in. */
export const currentPerson = () => personIn(readSession().token);

/** Whether the last person has chosen "Sign out". Then a proxy's cookie must not sign her in again without a click. */
export const isSignedOut = () => readSession().isSignedOut === true;

/** The prefix in the name of a board, pad or text that a person has created; undefined for other names. @param {string} name */
export const ownerOf = (name) => /^[0-9a-v]{16}-/.exec(name)?.[0];

/** The `user` that others get for a token's `sub`: with single sign-on, nodes hide mail addresses. @param {string | undefined} sub */
export function publicIdOf(sub) {
  const person = currentPerson();
  return person?.via === 'proxy' && person.id === sub && sub.includes('@') ? person.prefix.slice(0, -1) : sub;
}

/** @param {{kind: string, name: string}} place */
export const isOwn = (place) => belongsTo(place, currentPerson()?.prefix);

/** Takes personal tokens out of the address, wherever somebody has put them. @returns {Person | undefined} Of one of them. */
export function takePersonalTokens() {
  /** Some mail programs encode the `=`, which makes the token a part of the name. @param {string[]} parameter */
  const personOf = (parameter) =>
    parameter
      .join()
      .split(/[^\w.-]/)
      .map(personIn)
      .find(Boolean);
  const url = pageAddress();
  let found;
  for (const part of /** @type {const} */ (['search', 'hash'])) {
    const all = [...new URLSearchParams(url[part].slice(1))];
    const others = all.filter((parameter) => !personOf(parameter));
    found ??= all.map(personOf).find(Boolean);
    if (others.length < all.length) url[part] = `${new URLSearchParams(others)}`;
  }
  if (found) showAddress(url.href);
  return found;
}

/** @param {string} token @returns {Promise<string>} */
async function renewed(token) {
  const answer = await callNodes('POST', 'sign-in/renew', { token, patienceMs: 0 });
  const fresh = (await answer.json().catch(() => undefined))?.token;
  if (!personIn(fresh)) throw new InkmeshError('unavailable', 'the answer has no token');
  return fresh;
}

/** Only the page's own address has the proxy's cookie. @returns {Promise<string>} */
async function askProxy() {
  const options = /** @type {const} */ ({ method: 'POST', redirect: 'manual' });
  const answer = await fetch(`${homeAddress()}sign-in`, { ...options, signal: AbortSignal.timeout(ANSWER_MS) }).catch(
    (error) => Promise.reject(new InkmeshError('unavailable', error.message)),
  );
  const { token, message = `HTTP ${answer.status}` } = (await answer.json().catch(() => undefined)) ?? {}; // a proxy sends HTML
  if (answer.ok && personIn(token)) return token;
  // Other answers, such as the page of a hotel's network, say nothing about the person.
  const isRefused = answer.type === 'opaqueredirect' || [401, 403].includes(answer.status);
  throw new InkmeshError(isRefused ? 'unauthorized' : 'unavailable', message);
}

/** @param {string} token @returns {Person} */
function begin(token) {
  keepSession({ token, renewedAt: Date.now() }, false);
  return /** @type {Person} */ (personIn(token));
}

/**
 * Signs in with the token of an invitation, once a node has accepted it.
 *
 * @param {string} invitation
 * @throws {InkmeshError} `unavailable` if no node answers. Otherwise the invitation is not valid.
 */
export const acceptInvitation = async (invitation) => begin(await renewed(invitation));

/**
 * Signs in as the user for whom the proxy vouches.
 *
 * @throws {InkmeshError} `unauthorized` if the proxy does not know the person yet. Opening `sign-in` then leads to its login page.
 */
export const signInByProxy = async () => begin(await askProxy());

/** Opens the proxy's login page, which leads to the start page. That one comes back here with takeReturnAddress(). */
export function openSignIn() {
  try {
    sessionStorage.setItem(RETURN, pageAddress().href);
  } catch (error) {
    console.warn('inkmesh: signing in will end at the start page:', error);
  }
  location.assign(`${homeAddress()}sign-in`);
}

/** @returns {string | undefined} The page at which this tab has called openSignIn(), once. */
export function takeReturnAddress() {
  try {
    const address = sessionStorage.getItem(RETURN);
    sessionStorage.removeItem(RETURN);
    return address?.startsWith(homeAddress()) ? address : undefined;
  } catch {
    return undefined; // the browser keeps nothing, because of its settings
  }
}

export function signOut() {
  keepSession({ isSignedOut: true }, false);
}

/**
 * The personal token, which is renewed first if that is due. Offline it is the stored one. A session that nodes or the proxy refuse
 * ends.
 *
 * @param {boolean} [wasRefused] A node has refused the token, so ask for another one at once.
 * @returns {Promise<string | undefined>} Undefined if nobody is signed in. Never rejects.
 */
export async function personalToken(wasRefused = false) {
  const person = currentPerson();
  if (!person) return undefined;
  const age = Math.abs(Date.now() - (readSession().renewedAt ?? 0));
  const isUsable = !wasRefused && !hasExpired(person.token);
  if (isUsable && age < RENEW_MS[person.via]) return person.token;
  renewing ??= renew(person).finally(() => (renewing = undefined));
  await (isUsable ? atMost(RENEW_WAIT_MS, renewing) : renewing);
  return currentPerson()?.token;
}

/** @param {Person} person */
async function renew({ token, via }) {
  /** @type {Session} */
  let next = {};
  try {
    next = { token: via === 'proxy' ? await askProxy() : await renewed(token), renewedAt: Date.now() };
  } catch (error) {
    console.warn('inkmesh: the sign-in was not renewed:', error);
    if (!['unauthorized', 'forbidden'].includes(/** @type {InkmeshError} */ (error).code)) return;
  }
  if (readSession().token === token) keepSession(next, true); // another tab may have signed out meanwhile
}

/**
 * @param {() => void} listener Is called when the person changes, unless this page has asked for that: another tab has signed in or out,
 *     a renewal was refused, or the proxy has named another user.
 */
export function watchPerson(listener) {
  // A page that the Back button restores has missed the events meanwhile.
  if (watchers.length === 0) for (const type of ['storage', 'pageshow']) addEventListener(type, () => noteChange(true));
  watchers.push({ id: currentPerson()?.id, listener });
}

/**
 * @typedef {object} Access What GET /access says.
 * @property {boolean} auth False if the cluster ignores tokens.
 * @property {'off' | 'invitation' | 'proxy'} sign_in With `proxy`, invitations work too.
 * @property {'none' | 'read' | 'write' | 'admin'} [anonymous] The right of people without a token to the channel or room.
 */

/**
 * @param {{channel: string} | {room: string} | {}} [drawing]
 * @returns {Promise<Access | undefined>} Undefined if no node answers.
 */
export async function askAccess(drawing = {}) {
  const query = new URLSearchParams(drawing).toString();
  const answer = callNodes('GET', query ? `access?${query}` : 'access', { patienceMs: 0 });
  return answer.then((found) => found.json()).catch(() => undefined);
}
