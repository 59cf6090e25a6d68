// Gives each card the best token that the browser has for it. The entries keep their own, so that an administrator who opens the start
// page at somebody's computer does not leave her token there.
import { belongsTo, channelOf } from '../common/address.js';
import { hasExpired, readClaims } from '../common/token.js';
import { hasRight } from '../../packages/client/claims.js';
import { idOf, placesOfDrawing } from '../common/entries.js';

/** Of the tokens that open many drawings, only so many are compared with each entry. */
const WIDE_MAX = 20;
/** How many tokens a page lets nodes check. */
const CHECKS_MAX = 50;

/**
 * @typedef {import('../common/entries.js').Entry} Entry
 * @typedef {ReturnType<typeof readClaims>} Claims
 */

/** @param {Claims} claims @param {Entry} entry @returns {number} 2 for writing, 1 for reading, or 0. */
function rankOf({ channels, rooms }, { kind, name }) {
  const channel = kind === 'text' ? `yjs:${name}` : channelOf(name, kind === 'encrypted');
  const has = (/** @type {string[]} */ rights) =>
    hasRight({ ...channels }, channel, rights) || (kind === 'text' && hasRight({ ...rooms }, name, rights));
  return has(['write', 'admin']) ? 2 : Number(has(['read']));
}

/** @param {Claims} claims */
const isWide = ({ channels, rooms }) => Object.keys({ ...channels, ...rooms }).some((pattern) => pattern.endsWith('*'));

export class BestTokens {
  #pageToken;
  #ask;
  /** Whether nodes refuse a token. Undefined while they are being asked. @type {Map<string, boolean | undefined>} */
  #verdicts = new Map();
  /** The tokens on which a choice depends, each with a drawing that it should open. @type {Map<string, Entry>} */
  #doubtful = new Map();

  /**
   * @param {string | undefined} pageToken
   * @param {(entry: Entry, token: string) => Promise<boolean>} ask Whether nodes refuse a token. A revoked one looks like any other.
   */
  constructor(pageToken, ask) {
    this.#pageToken = pageToken;
    this.#ask = ask;
  }

  /** As far as it is known. @param {string} token */
  isRefused(token) {
    return this.#verdicts.get(token) === true;
  }

  /** @param {Entry[]} entries @param {string} user Whose they are. @returns {Entry[]} By what nodes have answered so far. */
  apply(entries, user) {
    const all = new Set([this.#pageToken, ...entries.map(({ token }) => token)]);
    const usable = [...all].filter((token) => token && !hasExpired(token) && !this.isRefused(token));
    const claims = new Map(usable.map((token) => [token, readClaims(token)]));
    const wide = usable.filter((token) => isWide(claims.get(token))).slice(0, WIDE_MAX);
    const byPlace = new Map(entries.map((entry) => [idOf(entry), entry.token]));
    return entries.map((entry) => {
      if (belongsTo(entry, user)) return entry;
      const near = placesOfDrawing(entry).map((place) => byPlace.get(idOf(place)));
      const others = [...new Set([this.#pageToken, ...near, ...wide])]
        .filter((token) => token !== entry.token && claims.has(token))
        .map((token) => ({ token, sub: claims.get(token).sub, rank: rankOf(claims.get(token), entry) }))
        .filter(({ rank }) => rank > 0);
      const token = others.length > 0 && this.#betterThan(entry, others);
      return token ? { ...entry, token } : entry;
    });
  }

  /**
   * Another user's token is taken only from the page's address, and only in place of one that does not work.
   *
   * @param {Entry} entry
   * @param {{token: string, sub?: string, rank: number}[]} others
   */
  #betterThan(entry, others) {
    const own = readClaims(entry.token);
    const eligible = others.filter(({ token, sub }) => sub === own.sub || token === this.#pageToken);
    if (eligible.length === 0) return undefined;
    const rank = entry.token ? rankOf(own, entry) : [undefined, false, true].indexOf(entry.mayWrite);
    const isDead = rank === 0 || (entry.token && (hasExpired(entry.token) || this.#verdictOn(entry, entry.token)));
    const better = eligible.filter((other) => isDead || (other.sub === own.sub && other.rank > rank));
    return better.sort((a, b) => b.rank - a.rank).find(({ token }) => this.#verdictOn(entry, token) === false)?.token;
  }

  /** @param {Entry} entry @param {string} token */
  #verdictOn(entry, token) {
    if (!this.#verdicts.has(token) && this.#verdicts.size + this.#doubtful.size < CHECKS_MAX)
      this.#doubtful.set(token, entry);
    return this.#verdicts.get(token);
  }

  /** Asks nodes what apply() has lacked. @returns {Promise<boolean>} Whether they have answered. Never rejects. */
  async check() {
    const doubtful = [...this.#doubtful];
    this.#doubtful.clear();
    const answers = doubtful.map(async ([token, entry]) => {
      this.#verdicts.set(token, undefined);
      try {
        this.#verdicts.set(token, await this.#ask(entry, token));
      } catch (error) {
        // Other errors, such as that of a deleted drawing, come after the token was accepted.
        if (error.code === 'unavailable') this.#verdicts.delete(token);
        else this.#verdicts.set(token, false);
      }
      return this.#verdicts.has(token);
    });
    return (await Promise.all(answers)).includes(true);
  }
}
