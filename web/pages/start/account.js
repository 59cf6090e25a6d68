// Signing in and out, and what the start page shows of it: the person's name, with the header's menu.
import { homeAddress } from '../common/address.js';
import { atMost } from '../common/at_most.js';
import { element } from '../common/dom.js';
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
import { withName } from '../list/heading.js';
import { confirmAction, openMenu } from '../common/dialog.js';
import { ownIcon } from '../common/icons.js';
import { syncList } from '../list/list_sync.js';
import { removeAllOf } from '../list/local_copies.js';
import { warningsAbout } from '../list/warnings.js';

const SYNC_MS = 3_000; // how long a question waits for her list to reach the nodes

/** @typedef {import('../common/session.js').Person} Person */

export class Account {
  #texts;
  #page;
  #shown = '';

  /**
   * @param {import('../common/texts.js').Texts} texts
   * @param {{say: (text: string) => void, refresh: () => Promise<void>, menuItems: () => import('../common/dialog.js').MenuItem[]}} page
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

  /** Shows the header's menu. */
  show() {
    const texts = this.#texts;
    const person = currentPerson();
    const shown = JSON.stringify([person?.id, person?.name]);
    if (shown === this.#shown) return;
    this.#shown = shown;
    document.body.classList.toggle('has-person', Boolean(person));
    const label = person ? withName(texts.signedInAs, person.name) : texts.menu;
    const leave = { label: texts.signOut, icon: ownIcon('signOut'), choose: () => void this.#signOut(person) };
    const onclick = () => openMenu(button, label)([...this.#page.menuItems(), ...(person ? [leave] : [])]);
    const about = { className: 'control', title: label, ariaLabel: label, ariaHasPopup: 'dialog' };
    const content = person ? [ownIcon('person'), element('bdi', {}, person.name)] : [ownIcon('menu')];
    const button = element('button', { type: 'button', ...about, onclick }, ...content);
    document.getElementById('account').replaceChildren(button);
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
  async #confirmLeaving({ prefix }, question) {
    const texts = this.#texts;
    // The random name of a board that has not reached her list is only in this browser.
    const synced = syncList(prefix).then(
      () => true,
      () => false,
    );
    const isListed = await atMost(SYNC_MS, synced, false);
    const warnings = [...(await warningsAbout(prefix, texts)), ...(isListed ? [] : [texts.listOffline])];
    return confirmAction(texts, { ...question, warnings, tone: warnings.length > 0 ? 'danger' : 'primary' });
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
