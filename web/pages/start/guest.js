// Tells somebody who has not signed in under which name he appears, and lets him leave a shared computer with nothing of his on it.
import { element, icon } from '../common/dom.js';
import { watchForgotten } from '../common/left.js';
import { ownLook } from '../common/look.js';
import { recall } from '../common/memory.js';
import { readClaims } from '../common/token.js';
import { endGuest, readBelongings, removeBelongings } from '../list/belongings.js';
import { closeDialogs, confirmAction } from '../common/dialog.js';

/** The way here may have put a token into this page's address. */
function startAfresh() {
  history.replaceState(null, '', `./boards${location.search}`);
  location.reload();
}

export class Guest {
  #place;
  #texts;
  #say;
  #name = element('bdi');

  /**
   * @param {HTMLElement} place
   * @param {import('../common/texts.js').Texts} texts
   * @param {{say: (text: string) => void, refresh: () => Promise<void>}} page
   */
  constructor(place, texts, { say, refresh }) {
    this.#place = place;
    this.#texts = texts;
    this.#say = say;
    const [before, after] = texts.appearAs.split('{n}');
    const onclick = () => this.#leave().catch((error) => say(`${texts.signOutFailed} (${error.message})`));
    place.append(
      element('p', {}, before, this.#name, after, ' ', texts.notYou),
      element('button', { type: 'button', className: 'control outlined', onclick }, icon('leave'), texts.leave),
    );
    watchForgotten(() => {
      closeDialogs();
      if (location.hash) startAfresh();
      else void refresh();
    });
  }

  /** @param {boolean} isGuest @param {boolean} hasCards @param {string} [token] The page's. It may have a name. */
  show(isGuest, hasCards, token) {
    this.#place.hidden = !isGuest || !(hasCards || recall('look').name);
    if (!this.#place.hidden) this.#name.textContent = ownLook(readClaims(token)).name;
  }

  async #leave() {
    const texts = this.#texts;
    const belongings = await readBelongings(texts);
    const { warnings } = belongings;
    const question = { action: texts.leave, text: texts.leaveAllQuestion, warnings };
    if (!(await confirmAction(texts, { ...question, tone: warnings.length > 0 ? 'danger' : 'primary' }))) return;
    this.#say('');
    endGuest(belongings);
    await removeBelongings();
    startAfresh();
  }
}
