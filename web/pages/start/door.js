// The ways in where the cluster has sign-in: by a code, or by signing in. Somebody who can create boards has only the field for a code,
// among her tools.
import { homeAddress } from '../common/address.js';
import { element, icon } from '../common/dom.js';
import { currentPerson } from '../common/session.js';
import { codeField } from './code_field.js';
import { ownIcon } from '../common/icons.js';

export class Door {
  #place;
  #tools;
  #texts;
  #field;
  #join;
  #signIn = element('div');
  #method = '';

  /** @param {HTMLElement} place @param {HTMLElement} tools @param {import('../common/texts.js').Texts} texts */
  constructor(place, tools, texts) {
    this.#place = place;
    this.#tools = tools;
    this.#texts = texts;
    this.#field = codeField(texts);
    this.#join = element('div', {}, element('h2', {}, icon('board'), texts.doorJoin), element('p', {}, texts.doorLink));
    place.append(this.#join, this.#signIn);
  }

  get isShown() {
    return !this.#place.hidden;
  }

  /** @param {import('../list/rights.js').Rights} rights */
  show(rights) {
    const [texts, field, wasShown] = [this.#texts, this.#field, this.isShown];
    this.#place.hidden = Boolean(currentPerson() || !rights.hasSignIn || rights.newPlace('board').token);
    field.hidden = !rights.hasSignIn;
    const parent = this.isShown ? this.#join : this.#tools;
    if (field.parentElement !== parent) parent.insertBefore(field, parent.querySelector('#by-name'));
    field.querySelector('button').className = `control ${this.isShown ? 'primary' : 'outlined'}`;
    // On a phone, the keyboard would cover the page.
    const isTyping = document.activeElement instanceof HTMLInputElement && document.activeElement.value !== '';
    if (this.isShown && !wasShown && !isTyping && matchMedia('(hover: hover)').matches)
      field.querySelector('input').focus();

    if (this.#method === rights.cluster.sign_in) return;
    this.#method = rights.cluster.sign_in;
    const how =
      this.#method === 'proxy'
        ? element('a', { className: 'control outlined', href: `${homeAddress()}sign-in` }, texts.signIn)
        : element('p', {}, texts.doorInvitation);
    this.#signIn.replaceChildren(element('h2', {}, ownIcon('person'), texts.doorCreate), how);
  }
}
