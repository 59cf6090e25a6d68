// What the start page may offer: by the person's session, by the tokens that it knows, and by what the cluster allows without a token.
import { newName } from '../common/address.js';
import { recall, remember } from '../common/memory.js';
import { askAccess, currentPerson, isOwn, personalToken } from '../common/session.js';
import { drawingOf, tokenFor } from './links.js';

/**
 * @typedef {import('../common/entries.js').Place} Place
 * @typedef {'read' | 'write' | 'admin'} Right
 */

/** @type {Right[]} Each includes those before it. */
const RIGHTS = ['read', 'write', 'admin'];
/** @type {Place['kind'][]} */
export const KINDS = ['board', 'pad', 'text', 'encrypted'];

/** @param {Right} right @returns {string[]} */
const atLeast = (right) => RIGHTS.slice(RIGHTS.indexOf(right));

export class Rights {
  /**
   * The cluster's last answer, so that the page looks the same at once and offline. `open` has the kinds that anybody may create.
   *
   * @type {Partial<import('../common/session.js').Access> & {open?: Place['kind'][]}}
   */
  cluster = recall('cluster');
  /** The page's token, then those of the entries, newest first. @type {string[]} */
  tokens = [];
  /** The page's own. */
  token;
  stay;

  /** @param {string | undefined} token @param {boolean} stay */
  constructor(token, stay) {
    this.token = token;
    this.stay = stay;
  }

  get hasSignIn() {
    return this.cluster.sign_in === 'invitation' || this.cluster.sign_in === 'proxy';
  }

  /** Keeps what it knows if no node answers. */
  async askCluster() {
    const access = await askAccess();
    if (!access) return;
    const isOpen = async (/** @type {Place['kind']} */ kind) =>
      atLeast('write').includes((await askAccess(drawingOf({ kind, name: newName() })))?.anonymous);
    const answers = access.auth ? await Promise.all(KINDS.map(isOpen)) : [];
    this.cluster = { auth: access.auth, sign_in: access.sign_in, open: KINDS.filter((_, i) => answers[i]) };
    remember('cluster', this.cluster);
  }

  /**
   * A place for something new, with the first token that allows writing there. Her own drawings need none.
   *
   * @param {Place['kind']} kind
   * @returns {Place & {isAllowed: boolean}} `isAllowed` is false if nodes would refuse it, as far as the page knows.
   */
  newPlace(kind) {
    const person = currentPerson();
    const place = { kind, name: (person?.prefix ?? '') + newName(), stay: this.stay };
    const token = person ? undefined : tokenFor(place, this.tokens);
    return {
      ...place,
      token,
      isAllowed: Boolean(person || token || !this.cluster.auth || this.cluster.open?.includes(kind)),
    };
  }

  /** @param {Place} place @param {Right} right */
  #listedToken(place, right) {
    return tokenFor(place, [place.token, this.token].filter(Boolean), atLeast(right));
  }

  /** The token for a call that needs a right, if there is one. @param {Place} place @param {Right} right */
  async tokenFor(place, right) {
    return isOwn(place) ? personalToken() : this.#listedToken(place, right);
  }

  /**
   * @param {Place} place
   * @param {Right} right
   * @param {string} [anonymous] The right of people without a token, see askAnonymous().
   */
  allows(place, right, anonymous) {
    const isOpen = this.cluster.auth === false || atLeast(right).includes(anonymous);
    return isOpen || isOwn(place) || this.#listedToken(place, right) !== undefined;
  }

  /** @param {Place} place @returns {Promise<string | undefined>} Undefined if it is unknown. */
  async askAnonymous(place) {
    const access = await askAccess(drawingOf(place));
    return access?.auth === false ? 'admin' : access?.anonymous;
  }
}
