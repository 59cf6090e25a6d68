// Signing in and out, and what the start page shows of it: the person's name, or how to get in.
import { homeAddress } from '../common/address.js';
import { atMost } from '../common/at_most.js';
import { element, icon } from '../common/dom.js';
import {
  acceptInvitation,
  currentPerson,
  isSignedOut,
  personIn,
  signInByProxy,
  signOut,
  takeReturnAddress,
} from '../common/session.js';
import { hasExpired } from '../common/token.js';
import { headingOf, withName } from './cards.js';
import { confirmAction, openMenu } from './dialog.js';
import { allEntries } from './entries.js';
import { ownIcon } from './icons.js';
import { syncList } from './list_sync.js';
import { findUnsaved, removeAllOf } from './local_copies.js';

const READ_MS = 10_000; // a frozen tab can lock the databases
const SYNC_MS = 3_000; // how long a question waits for her list to reach the nodes
const NAMED_MAX = 3; // boards in a warning

/** @typedef {import('../common/session.js').Person} Person */

export class Account {
  #texts;
  #page;
  #shown = '';

  /**
   * @param {import('../common/texts.js').Texts} texts
   * @param {{say: (text: string) => void, refresh: () => Promise<void>}} page
   */
  constructor(texts, page) {
    this.#texts = texts;
    this.#page = page;
  }

  /** @param {string} given What followed `#sign-in=`. Mail programs add brackets and full stops. */
  async accept(given) {
    const texts = this.#texts;
    const { say } = this.#page;
    const token = /^[\w-]+\.[\w-]+\.[\w-]+/.exec(given)?.[0];
    const [before, invited] = [currentPerson(), personIn(token)];
    if (!invited) return say(texts.invitationBad);
    const isSwitch = before && before.id !== invited.id;
    const question = isSwitch && {
      action: texts.signIn,
      subject: invited.name,
      text: withName(texts.switchQuestion, before.name),
    };
    if (isSwitch && !(await this.#confirmLeaving(before, question))) return undefined;
    try {
      await acceptInvitation(token);
    } catch (error) {
      if (error.code === 'unavailable') return say(texts.invitationUnanswered);
      return say(hasExpired(token) ? texts.invitationExpired : texts.invitationBad);
    }
    return isSwitch ? this.#removeDataOf(before) : undefined;
  }

  /** The proxy's login page has sent the person back. If she came from a board, she returns to it. */
  async returnFromProxy() {
    const board = takeReturnAddress();
    try {
      await signInByProxy();
      if (board) location.replace(board);
    } catch (error) {
      this.#page.say(`${this.#texts.signInFailed} (${error.message})`);
    }
  }

  /** Signs in whom the proxy knows already, without showing its login page. */
  async askProxy() {
    if (!currentPerson() && !isSignedOut())
      await signInByProxy().catch((error) => console.info('inkmesh: not signed in:', error.message));
  }

  /** @param {import('./rights.js').Rights} rights */
  show(rights) {
    const texts = this.#texts;
    const person = currentPerson();
    const door = document.getElementById('door');
    door.hidden = Boolean(person || !rights.hasSignIn || rights.newPlace('board').token);
    const shown = JSON.stringify([person?.id, person?.name, rights.cluster.sign_in]);
    if (shown === this.#shown) return;
    this.#shown = shown;
    document.body.classList.toggle('signed-in', Boolean(person));
    document.getElementById('account').replaceChildren(...(person ? [this.#buttonOf(person)] : []));
    /** @param {Element} picture @param {string} heading @param {...Node} parts */
    const way = (picture, heading, ...parts) => element('div', {}, element('h2', {}, picture, heading), ...parts);
    const signIn =
      rights.cluster.sign_in === 'proxy'
        ? element('a', { className: 'control primary', href: `${homeAddress()}sign-in` }, texts.signIn)
        : element('p', {}, texts.doorInvitation);
    door.replaceChildren(
      way(ownIcon('person'), texts.doorCreate, signIn),
      way(icon('board'), texts.doorJoin, element('p', {}, texts.doorLink)),
    );
  }

  /** @param {Person} person */
  #buttonOf(person) {
    const texts = this.#texts;
    const label = withName(texts.signedInAs, person.name);
    const item = { label: texts.signOut, icon: ownIcon('signOut'), choose: () => void this.#signOut(person) };
    const onclick = () => openMenu(button, label)([item]);
    const about = { className: 'control', title: label, ariaLabel: label, ariaHasPopup: 'dialog' };
    const button = element(
      'button',
      { type: 'button', ...about, onclick },
      ownIcon('person'),
      element('bdi', {}, person.name),
    );
    return button;
  }

  /** @param {Person} person */
  async #signOut(person) {
    const texts = this.#texts;
    if (!(await this.#confirmLeaving(person, { action: texts.signOut, text: texts.signOutQuestion }))) return;
    this.#page.say('');
    signOut();
    const [isRemoved] = await Promise.all([this.#removeDataOf(person), this.#page.refresh()]);
    // The proxy may end its own session there.
    if (person.via === 'proxy' && isRemoved) location.assign(`${homeAddress()}sign-out`);
  }

  /**
   * Warns about what exists only in this browser.
   *
   * @param {Person} person
   * @param {{action: string, subject?: string, text: string}} question
   */
  async #confirmLeaving(person, question) {
    const texts = this.#texts;
    const all = [texts.forgetUnsaved, texts.signOutKeys]; // if the entries cannot be read
    const warnings = await atMost(READ_MS, this.#warningsFor(person), all).catch(() => all);
    return confirmAction(texts, { ...question, warnings, tone: warnings.length > 0 ? 'danger' : 'primary' });
  }

  /** @param {Person} person @returns {Promise<string[]>} */
  async #warningsFor({ prefix }) {
    const texts = this.#texts;
    // The random name of a board that has not reached her list is only in this browser.
    const synced = syncList(prefix).then(
      () => true,
      () => false,
    );
    const isListed = await atMost(SYNC_MS, synced, false);
    const unlisted = isListed ? [] : [texts.listOffline];
    const [entries, isUnsaved] = await Promise.all([allEntries(prefix), findUnsaved()]);
    /** @param {string} warning @param {typeof entries} affected */
    const naming = (warning, affected) => {
      const titles = affected.slice(0, NAMED_MAX).map((entry) => `\u2068${headingOf(entry, texts)}\u2069`);
      return titles.length > 0 ? [`${warning} (${titles.join(', ')}${affected.length > NAMED_MAX ? ', …' : ''})`] : [];
    };
    const withKeys = entries.filter(({ key }) => key);
    return [
      ...naming(texts.forgetUnsaved, entries.filter(isUnsaved)),
      ...naming(texts.signOutKeys, withKeys),
      ...unlisted,
    ];
  }

  /** @param {Person} person @returns {Promise<boolean>} Whether it has succeeded. */
  async #removeDataOf({ prefix }) {
    try {
      await removeAllOf(prefix);
      return true;
    } catch (error) {
      this.#page.say(`${this.#texts.signOutFailed} (${error.message})`);
      return false;
    }
  }
}
