// Who is signed in at this browser. The personal token is stored only here: no address, link or entry of the start page has it.
// docs/reference/protocol.md has the routes.
import { InkmeshError } from '../client/errors.js';
import { homeAddress } from './address.js';
import { callNodes } from './calls.js';
import { recall, remember } from './memory.js';
import { hasExpired, readClaims } from './token.js';

const SESSION = 'session';
const DAY_MS = 86_400_000;
/** How long a token is used before it is renewed. A proxy's token lasts an hour. */
const RENEW_MS = { invitation: DAY_MS / 2, proxy: 15 * 60_000 };
const ANSWER_MS = 12_000;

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

/** For a browser that stores nothing. @type {Session} */
let unkept = {};
/** @type {Promise<string | undefined> | undefined} */
let renewing;

/** @returns {Session} */
function readSession() {
  const stored = recall(SESSION);
  return Object.keys(stored).length > 0 ? stored : unkept;
}

/** @param {Session} session */
function keepSession(session) {
  remember(SESSION, session);
  unkept = recall(SESSION).token === session.token ? {} : session;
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

/** @param {{name: string}} place */
export function isOwn({ name }) {
  const person = currentPerson();
  return person !== undefined && name.startsWith(person.prefix);
}

/** @param {string} token @returns {Promise<string>} */
async function renewed(token) {
  return (await (await callNodes('POST', 'sign-in/renew', { token, patienceMs: 0 })).json()).token;
}

/** Only the page's own address has the proxy's cookie. @returns {Promise<string>} */
async function askProxy() {
  const options = /** @type {const} */ ({ method: 'POST', redirect: 'manual' });
  const answer = await fetch(`${homeAddress()}sign-in`, { ...options, signal: AbortSignal.timeout(ANSWER_MS) }).catch(
    (error) => Promise.reject(new InkmeshError('unavailable', error.message)),
  );
  const { token, message = `HTTP ${answer.status}` } = await answer.json().catch(() => ({})); // a proxy sends HTML
  if (answer.ok && token) return token;
  throw new InkmeshError(answer.status >= 500 ? 'unavailable' : 'unauthorized', message);
}

/** @param {string} token @returns {Person} */
function begin(token) {
  keepSession({ token, renewedAt: Date.now() });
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

export function signOut() {
  keepSession({ isSignedOut: true });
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
  if (!wasRefused && age < RENEW_MS[person.via] && !hasExpired(person.token)) return person.token;
  return (renewing ??= renew(person).finally(() => (renewing = undefined)));
}

/** @param {Person} person */
async function renew({ token, via }) {
  // Another tab may sign out meanwhile.
  const replace = (/** @type {Session} */ session) => readSession().token === token && keepSession(session);
  try {
    replace({ token: via === 'proxy' ? await askProxy() : await renewed(token), renewedAt: Date.now() });
  } catch (error) {
    console.warn('inkmesh: the sign-in was not renewed:', error);
    if (['unauthorized', 'forbidden'].includes(/** @type {InkmeshError} */ (error).code)) replace({});
  }
  return readSession().token;
}

/** @param {() => void} listener Is called when another tab has signed in as somebody else, or has signed out. */
export function watchPerson(listener) {
  let id = currentPerson()?.id;
  addEventListener('storage', () => {
    const before = id;
    id = currentPerson()?.id;
    if (id !== before) listener();
  });
}

/**
 * @typedef {object} Access What GET /access says.
 * @property {boolean} auth False if the cluster ignores tokens.
 * @property {'off' | 'invitation' | 'proxy'} sign_in With `proxy`, invitations work too.
 * @property {'none' | 'read' | 'write' | 'admin'} [anonymous] The right of people without a token to the channel or room.
 */

/**
 * @param {{channel: string} | {room: string} | {}} [drawing]
 * @returns {Promise<Access | undefined>} Undefined if no node answers, or only one of release 0.4.0.
 */
export async function askAccess(drawing = {}) {
  const query = new URLSearchParams(drawing).toString();
  const answer = callNodes('GET', query ? `access?${query}` : 'access', { patienceMs: 0 });
  return answer.then((found) => found.json()).catch(() => undefined);
}
