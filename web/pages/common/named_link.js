// Lets somebody who has signed in keep his name on another person's drawing. Nodes exchange the link for a token that has the link's
// rights and his name. That token is only in memory: the address, Share and the start page keep the link.
import { atMost } from './at_most.js';
import { callNodes, learnOtherNodes } from './calls.js';
import { currentPerson, personalToken } from './session.js';
import { hasExpired, readClaims } from './token.js';

const WAIT_MS = 3_000;

export class NamedLink {
  /** Who was signed in when the page opened. */
  person;
  /** Whether token() last returned a token with his name. */
  isNamed = false;
  #link;
  /** The last token, unless nodes have refused an exchange since. @type {string | undefined} */
  #token;
  /** The first exchange, which runs while the editor loads. @type {Promise<void> | undefined} */
  #first;

  /** @param {string} link Its token. @param {import('./session.js').Person} person */
  constructor(link, person) {
    this.#link = link;
    this.person = person;
    this.#first = this.#exchange();
    void learnOtherNodes();
  }

  get isSignedIn() {
    return currentPerson()?.id === this.person.id;
  }

  /**
   * Each call asks for a new token, because a connection calls it when its last one is about to expire or was refused.
   *
   * @returns {Promise<string>} The link itself if there is no such token. Never rejects.
   */
  async token() {
    const exchange = this.#first ?? this.#exchange();
    this.#first = undefined;
    await atMost(WAIT_MS, exchange);
    this.isNamed = this.#token !== undefined && this.isSignedIn && !hasExpired(this.#token);
    return this.isNamed ? this.#token : this.#link;
  }

  async #exchange() {
    try {
      const personal = await personalToken();
      if (!this.isSignedIn) return;
      const body = JSON.stringify({ link: this.#link });
      const { token } = await (await callNodes('POST', 'links', { token: personal, body, patienceMs: 0 })).json();
      if (readClaims(token).sub === this.person.id) this.#token = token;
    } catch (error) {
      console.warn('inkmesh: the link was not exchanged for a token with your name:', error);
      if (error.code !== 'unavailable') this.#token = undefined;
    }
  }
}
