// The token with which an editor opens its drawing: that of the link in the address, or else the personal one of the drawing's owner.
import { hasRight } from '../../packages/client/claims.js';
import { belongsTo, channelOf } from './address.js';
import { identityOf } from './identity.js';
import { NamedLink } from './named_link.js';
import { currentPerson, personalToken, takePersonalTokens } from './session.js';
import { readClaims, readToken } from './token.js';

/** @typedef {import('./session.js').Person} Person */

/** Her token opens this page once. It does not sign her in, because anybody can send such an address. */
const visitor = takePersonalTokens();

/** What the name of a board must begin with that this page creates. */
export const prefixOfNewBoard = () => (readToken(location.hash) ? '' : ((visitor ?? currentPerson())?.prefix ?? ''));

export class Credential {
  /** The token in the address. It is never a personal one. */
  link = readToken(location.hash);
  /** As the routes name it. @type {{channel: string} | {room: string}} */
  drawing;
  /** Set if the person at this browser owned the drawing when the page opened. @type {Person | undefined} */
  owner;
  /** Set if somebody who has signed in has come by a link without a user. @type {NamedLink | undefined} */
  named;
  /** For the connection. @type {string | undefined | (() => Promise<string | undefined>)} */
  token;
  /** Of the link or the owner's token. With `named`, they have the person's name and colour. */
  claims;
  /** To whom the page's waiting work belongs. */
  identity;
  #place;

  /** @param {import('./entries.js').Place['kind']} kind @param {string} name */
  constructor(kind, name) {
    this.#place = { kind, name };
    this.drawing = kind === 'text' ? { room: name } : { channel: channelOf(name, kind === 'encrypted') };
    this.owner = this.currentOwner;
    this.token = this.link ?? (this.owner && (() => this.personal()));
    this.claims = readClaims(this.link ?? this.owner?.token);
    const person = currentPerson();
    this.identity = identityOf({ link: this.link, owner: this.owner?.id, person: person?.id });
    if (!person || !this.link || this.claims.sub) return;
    const { color } = readClaims(person.token);
    this.named = new NamedLink(this.link, person);
    this.token = () => this.named.token();
    this.claims = { ...this.claims, name: person.name, color };
  }

  /** Differs from `owner` after somebody has signed in or out. */
  get currentOwner() {
    return [currentPerson(), visitor].find((person) => belongsTo(this.#place, person?.prefix));
  }

  /** The link's token, as the start page may keep it. The owner needs none, and hers would end with a reset. */
  get listed() {
    return this.owner ? undefined : this.link;
  }

  /** Whose changes wait in this browser. The owner's are hers also if she has come by a link. */
  get user() {
    return this.owner?.id ?? this.claims.sub;
  }

  /** The option `user` of open(): waiting changes are sent only with a token of the same person for the same board. */
  get storageUser() {
    return this.#storageUserOf(this.user ?? this.named?.person.id);
  }

  /** The option `_owner` of clients. Without a token, only nodes know the person, because a proxy may add one. */
  get clientOwner() {
    return this.token ? this.identity : undefined;
  }

  /** As `storageUser`, for somebody who has the link and has not signed in. */
  get guestStorageUser() {
    return this.#storageUserOf(undefined);
  }

  /** @param {string | undefined} user */
  #storageUserOf(user) {
    if (!this.token || !('channel' in this.drawing)) return undefined;
    const { sub, jti } = /** @type {{sub?: string, jti?: string}} */ (this.claims);
    // A view link would send what waits for a new edit link, and nodes would refuse that permanently.
    const isViewLink = !sub && jti && !this.allows(['write', 'admin']);
    return `${this.drawing.channel}${isViewLink ? '' : ` ${user ?? ''}`}`;
  }

  /** Whether the token of the connection has one of these rights on the drawing. @param {string[]} rights */
  allows(rights) {
    const { channels = {}, rooms = {} } = this.claims;
    if ('channel' in this.drawing) return hasRight(channels, this.drawing.channel, rights);
    return hasRight(rooms, this.drawing.room, rights) || hasRight(channels, `yjs:${this.drawing.room}`, rights);
  }

  /** The token with the most rights. The owner may have come by a link that she has made. @returns {Promise<string | undefined>} */
  async strongest() {
    return this.owner ? this.personal() : this.link;
  }

  /**
   * The owner's token, renewed if that is due.
   *
   * @param {boolean} [wasRefused] As for personalToken().
   * @returns {Promise<string | undefined>} Undefined once she is signed out, even if somebody else has signed in.
   */
  async personal(wasRefused = false) {
    if (this.owner && this.owner.id === currentPerson()?.id) await personalToken(wasRefused);
    return this.owner && this.currentOwner?.token;
  }
}
