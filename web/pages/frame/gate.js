// The page for somebody without access, in place of the drawing: why, what to do, and what becomes of unsaved changes.
import { element, icon } from '../common/dom.js';
import { saveFile } from '../common/files.js';
import { KEYBOARD_EVENTS } from '../common/keys.js';
import { openSignIn } from '../common/session.js';
import { direction, language } from '../common/texts.js';

/**
 * @typedef {object} Refusal
 * @property {'shutNoLink' | 'shutExpired' | 'shutReset' | 'shutBadLink' | 'shutSignedOut' | 'shutDeleted'} why The name of a text.
 * @property {string} [reason] In the node's words. It is shown only where `why` has many causes.
 * @property {import('../common/session.js').Access['sign_in']} signIn `off` if signing in cannot help.
 * @property {'kept' | 'lost'} [unsaved] What becomes of this person's unsaved changes, if there are any.
 *
 * @typedef {{blob: Blob, extension: string}} Rescued
 */

export class Gate {
  /**
   * Returns this person's unsaved work, or the given changes, as a file, if they make one. The page sets it.
   *
   * @type {(changes?: {data: unknown[], files: object}) => Rescued | undefined}
   */
  rescue = () => undefined;
  #element = element('main', { id: 'gate', lang: language, dir: direction, tabIndex: -1 });
  #texts;
  #home;
  #shown = '';

  /** @param {import('../common/texts.js').Texts} texts @param {string} home The address of the start page. */
  constructor(texts, home) {
    this.#texts = texts;
    this.#home = home;
    for (const type of KEYBOARD_EVENTS) this.#element.addEventListener(type, (event) => event.stopPropagation());
  }

  get isShown() {
    return this.#element.isConnected;
  }

  /** @param {Refusal | undefined} refusal Undefined shows the drawing again. */
  show(refusal) {
    const shown = refusal ? JSON.stringify([refusal, refusal.unsaved && Boolean(this.rescue())]) : '';
    if (shown === this.#shown) return;
    this.#shown = shown;
    document.body.classList.toggle('shut', refusal !== undefined);
    if (!refusal) return this.#element.remove();
    // A hidden modal dialog would block the page.
    for (const dialog of document.querySelectorAll('dialog')) dialog.close();
    this.#element.replaceChildren(element('div', { role: 'alert' }, ...this.#contentOf(refusal)));
    if (!this.isShown) document.body.append(this.#element);
    this.#element.focus();
  }

  /** @param {Refusal} refusal */
  #contentOf({ why, reason, signIn, unsaved }) {
    const texts = this.#texts;
    const needsLink = why !== 'shutDeleted' && why !== 'shutSignedOut';
    const hasCodes = needsLink && signIn !== 'off'; // the start page has the field
    const advice = [
      needsLink && (why === 'shutNoLink' ? texts.askForShare : texts.askForLink),
      hasCodes && texts.doorLink,
      { off: '', proxy: texts.signInIfYours, invitation: texts.inviteIfYours }[signIn],
    ].filter(Boolean);
    const home = element('a', { className: 'control outlined', href: this.#home }, texts.boards);
    const join = element('a', { className: 'control primary', href: this.#home }, texts.doorJoin);
    const enter = element(
      'button',
      { className: `control ${hasCodes ? 'outlined' : 'primary'}`, onclick: openSignIn },
      texts.signIn,
    );
    return [
      icon(why === 'shutDeleted' ? 'close' : 'encrypted'),
      element('h2', {}, texts[why]),
      ...advice.map((sentence) => element('p', {}, sentence)),
      unsaved ? this.#aboutUnsaved(unsaved) : '',
      element('div', { className: 'buttons' }, hasCodes ? join : '', signIn === 'proxy' ? enter : '', home),
      reason && why === 'shutBadLink' ? element('small', { lang: 'en', dir: 'ltr' }, reason) : '',
    ];
  }

  /** @param {'kept' | 'lost'} fate */
  #aboutUnsaved(fate) {
    const texts = this.#texts;
    const onclick = () => {
      const { blob, extension } = this.rescue();
      saveFile(blob, `inkmesh.${extension}`);
    };
    return element(
      'div',
      { className: 'unsaved' },
      element('p', {}, fate === 'kept' ? texts.unsavedKept : texts.unsavedLost),
      this.rescue() ? element('button', { className: 'control outlined', onclick }, icon('save'), texts.download) : '',
    );
  }
}
