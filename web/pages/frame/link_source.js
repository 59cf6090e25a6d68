// Which links a page can give to others, and what they allow.
import { callNodes, learnOtherNodes } from '../common/calls.js';
import { isRefused } from '../list/list_sync.js';
import { rightsInWords } from './link_words.js';
import { askAccess } from '../common/session.js';
import { language } from '../common/texts.js';
import { isPersonal, readClaims } from '../common/token.js';

const PATIENCE_MS = 5_000; // somebody is waiting, maybe in front of a class

export class LinkSource {
  /** Undefined until a node has answered. @type {import('../common/session.js').Access | undefined} */
  access;
  /** Whether a connection has shown that the cluster has no `auth`. Then a token neither limits a link nor grants anything. */
  areTokensIgnored = false;
  /** Undefined until a node has accepted the page's token. @type {boolean | undefined} */
  mayWrite;
  /** Is called when `access` has arrived. */
  changed = () => {};
  /** Returns the address of the page with a token. */
  linkWith;
  #texts;
  #credential;
  #place;

  /**
   * @param {import('../common/texts.js').Texts} texts
   * @param {import('../common/credential.js').Credential} credential
   * @param {{linkWith: (token?: string) => string, place: import('../common/entries.js').Place}} page
   */
  constructor(texts, credential, { linkWith, place }) {
    this.#texts = texts;
    this.#credential = credential;
    this.#place = place;
    this.linkWith = linkWith;
    if (credential.owner || credential.allows(['admin'])) void learnOtherNodes();
  }

  /** Asks what the cluster allows. Never rejects. */
  async learn() {
    this.access = (await askAccess(this.#credential.drawing)) ?? this.access;
    this.changed();
  }

  get hasNoAuth() {
    return this.access ? !this.access.auth : this.areTokensIgnored;
  }

  /** Whether this person can make links for editing and for viewing. */
  get makesLinks() {
    const { owner } = this.#credential;
    if (!this.access) return owner !== undefined && !this.hasNoAuth;
    return this.access.sign_in !== 'off' && (owner !== undefined || this.#credential.allows(['admin']));
  }

  get isEverybodyAdmin() {
    return this.hasNoAuth || this.#anonymous === 'admin';
  }

  /** Whether this person has the right `admin` on the drawing, and may remove things permanently. */
  get mayAdminister() {
    const credential = this.#credential;
    return Boolean(credential.owner) || credential.allows(['admin']) || this.isEverybodyAdmin;
  }

  /** Whether to offer "Remove for good". A page without a token that may write more than strangers has it from a proxy, and cannot read it. */
  get mayRemove() {
    return this.mayAdminister || (!this.#credential.token && this.#anonymous !== 'write');
  }

  /** The token of the page's own link, if others may have it. */
  get passedOn() {
    const { link, claims } = this.#credential;
    return isPersonal(claims) ? undefined : link;
  }

  /** Whether nodes are known to refuse people without a token. */
  get isClosed() {
    return !this.hasNoAuth && this.access?.anonymous === 'none';
  }

  /** What showCode() needs besides the link. */
  get forCodes() {
    const credential = this.#credential;
    return { drawing: credential.drawing, token: () => credential.strongest(), isEncrypted: this.#isEncrypted };
  }

  get #isEncrypted() {
    return this.#place.kind === 'encrypted';
  }

  get #anonymous() {
    return this.access?.anonymous ?? 'none';
  }

  /**
   * @param {'read' | 'write'} right
   * @param {boolean} reset End all earlier links with this right.
   * @returns {Promise<string>} The token.
   * @throws {import('../common/calls.js').CallError}
   */
  async make(right, reset) {
    const credential = this.#credential;
    const token = await credential.strongest();
    const fields = { right, ...(reset && { reset }) };
    const body = JSON.stringify({ ...credential.drawing, ...fields });
    return (await (await callNodes('POST', 'links', { token, body, patienceMs: PATIENCE_MS })).json()).token;
  }

  /** Whether nodes refuse a link's token. While none answers, the header says so. @param {string} token */
  hasEnded(token) {
    return isRefused(this.#place, token, 'unauthorized').catch(() => false);
  }

  /** @param {'read' | 'write'} right @param {string} [token] */
  explainMade(right, token) {
    return rightsInWords({ claims: readClaims(token), right, anonymous: this.#anonymous }, this.#texts, language);
  }

  explainPassedOn() {
    const [texts, token] = [this.#texts, this.passedOn];
    if (this.hasNoAuth) return texts.shareEdit;
    const isLeftOut = !token && this.#credential.token !== undefined;
    if (isLeftOut && !this.access) return texts.sharePersonal;
    const own = this.mayWrite ? 'write' : 'read';
    const accepted = this.mayWrite === undefined ? undefined : own;
    const right = !token && this.access ? 'none' : accepted;
    return rightsInWords({ claims: readClaims(token), right, anonymous: this.#anonymous }, texts, language);
  }

  /** What holds for every link. */
  notes() {
    const texts = this.#texts;
    const isOpen = this.makesLinks && this.#anonymous !== 'none';
    return [
      { text: isOpen && texts[this.#anonymous === 'read' ? 'openView' : 'openEdit'], isWarning: true },
      { text: this.makesLinks && this.isClosed && !this.#credential.link && texts.ownAddress, isWarning: false },
      { text: this.makesLinks && texts.shareHistory, isWarning: false },
      { text: this.#isEncrypted && texts.onlyKey, isWarning: false },
    ].filter(({ text }) => text);
  }
}
