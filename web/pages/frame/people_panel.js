// The part of the header that shows who is present, and lets a person choose a name.
import { element } from '../common/dom.js';
import { colorOf, initials, isLight, isMadeUp, isVisible } from '../common/look.js';
import { count } from '../common/mark.js';
import { Popup } from '../common/popup.js';
import { signedInMark } from '../common/signed_in_mark.js';

const AVATARS_MAX = 3;

/**
 * @typedef {object} Person Other programs choose names and colours, so both may be anything.
 * @property {string} client
 * @property {unknown} [name]
 * @property {unknown} [color]
 * @property {string} [user] Set by a node, for somebody who has signed in.
 * @property {boolean} isSelf
 */

/** @param {string} letters A style shows them: as text they would have to be part of the button's name. */
function avatarWith(letters) {
  const avatar = element('span', { className: 'avatar', ariaHidden: 'true' });
  avatar.dataset.letters = letters;
  return avatar;
}

export class PeoplePanel {
  button = element('button', { id: 'avatars', type: 'button', className: 'control', hidden: true });
  panel = element('section', { id: 'people', className: 'panel' });
  /** Asks for a name until the person has chosen one. It is in the header, so it covers no tool and takes no focus. */
  question = element('button', { id: 'ask-name', type: 'button', className: 'control', hidden: true });
  #popup = new Popup(this.button, this.panel);
  #list = element('ul', { id: 'list' });
  #texts;
  #goTo;

  /**
   * @param {import('../common/texts.js').Texts} texts
   * @param {object} options
   * @param {string} [options.name] This person's, if it can be changed.
   * @param {(name: string) => string} options.rename Returns the name as it was taken.
   * @param {(person: Person) => void} options.goTo
   */
  constructor(texts, { name, rename, goTo }) {
    this.#texts = texts;
    this.#goTo = goTo;
    if (name !== undefined) {
      const input = element('input', { id: 'name', type: 'text', dir: 'auto', maxLength: 33, value: name });
      input.addEventListener('change', () => {
        input.value = rename(input.value);
        this.question.hidden = !isMadeUp(input.value);
      });
      this.question.hidden = !isMadeUp(name);
      this.question.append(texts.askName);
      this.question.addEventListener('click', () => {
        this.#popup.open();
        input.focus();
        input.select();
      });
      this.panel.append(element('label', {}, texts.yourName, input));
    }
    this.panel.append(this.#list);
  }

  /**
   * @param {Person[]} present
   * @param {number} [connected] With those who are not listed.
   */
  show(present, connected = present.length) {
    const rankOf = (/** @type {Person} */ { user, isSelf }) => (user ? 2 : 0) + Number(isSelf);
    // Somebody who has signed in is one person on all her devices. Guests of the same name may be several.
    const people = [...present]
      .sort((a, b) => rankOf(b) - rankOf(a))
      .filter(
        ({ user, name }, i, all) => !user || all.findIndex((one) => one.user === user && one.name === name) === i,
      );
    const total = connected - (present.length - people.length);
    const rest = (/** @type {number} */ shown) => (total > shown ? [avatarWith(`+${total - shown}`)] : []);
    const few = people.slice(0, total > AVATARS_MAX ? AVATARS_MAX - 1 : AVATARS_MAX);
    this.button.replaceChildren(...few.map((person) => this.#avatarOf(person)), ...rest(few.length));
    for (const part of [this.button, this.panel]) part.setAttribute('aria-label', count(this.#texts.people, total));
    const buttons = () => [...this.#list.querySelectorAll('button')];
    const focused = buttons().find((button) => button === document.activeElement)?.value;
    const rows = [...people.map((person) => this.#rowOf(person)), ...rest(people.length)];
    this.#list.replaceChildren(...rows.map((row) => element('li', {}, row)));
    for (const button of buttons()) if (button.value === focused) button.focus();
  }

  /** Others may be present, but the page cannot know. @param {string} why */
  showUnknown(why) {
    this.button.replaceChildren(Object.assign(avatarWith('?'), { title: why }));
    for (const part of [this.button, this.panel]) part.setAttribute('aria-label', why);
    this.#list.replaceChildren(element('li', {}, why));
  }

  /** @param {Person} person */
  #nameOf({ name }) {
    return typeof name === 'string' && isVisible(name.slice(0, 100)) ? name.slice(0, 100) : this.#texts.someone;
  }

  /** @param {Person} person */
  #avatarOf(person) {
    const title = this.#nameOf(person);
    const avatar = Object.assign(avatarWith(initials(title)), { title });
    avatar.style.setProperty('--person', colorOf(person));
    if (isLight(colorOf(person))) avatar.style.color = '#000'; // a token may choose any colour
    avatar.classList.toggle('own', person.isSelf);
    if (person.user) avatar.append(signedInMark(this.#texts));
    return avatar;
  }

  /** @param {Person} person */
  #rowOf(person) {
    const content = [this.#avatarOf(person), element('bdi', {}, this.#nameOf(person))];
    if (person.isSelf) content.push(element('small', {}, this.#texts.you));
    if (person.user) content.push(signedInMark(this.#texts));
    if (person.isSelf) return element('div', { className: 'person' }, ...content);
    const onclick = () => {
      this.#popup.close();
      this.#goTo(person);
    };
    const title = this.#texts.goThere;
    return element('button', { type: 'button', className: 'person', value: person.client, title, onclick }, ...content);
  }
}
