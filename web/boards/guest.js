// Tells somebody who has not signed in under which name he appears, and lets him leave a shared computer with nothing of his on it.
import { del, get } from 'idb-keyval';
import { atMost } from '../common/at_most.js';
import { element, icon } from '../common/dom.js';
import { noteLeft } from '../common/left.js';
import { forgetName, ownLook } from '../common/look.js';
import { recall } from '../common/memory.js';
import { readClaims } from '../common/token.js';
import { confirmAction } from './dialog.js';
import { allEntries } from './entries.js';
import { drawingOf } from './links.js';
import { removeAllOf } from './local_copies.js';
import { warningsAbout } from './warnings.js';

/** As in board/library.js. */
const LIBRARY = 'excalidraw library';
const READ_MS = 3_000; // some browsers never answer

export class Guest {
  #place;
  #texts;
  #say;
  #name = element('bdi');

  /**
   * @param {HTMLElement} place
   * @param {import('../common/texts.js').Texts} texts
   * @param {(text: string) => void} say
   */
  constructor(place, texts, say) {
    this.#place = place;
    this.#texts = texts;
    this.#say = say;
    const [before, after] = texts.appearAs.split('{n}');
    const onclick = () => this.#leave().catch((error) => say(`${texts.signOutFailed} (${error.message})`));
    place.append(
      element('p', {}, before, this.#name, after, ' ', texts.notYou),
      element('button', { type: 'button', className: 'control outlined', onclick }, icon('leave'), texts.leave),
    );
  }

  /** @param {boolean} isGuest @param {boolean} hasCards @param {string} [token] The page's. It may have a name. */
  show(isGuest, hasCards, token) {
    this.#place.hidden = !isGuest || !(hasCards || recall('look').name);
    if (!this.#place.hidden) this.#name.textContent = ownLook(readClaims(token)).name;
  }

  async #leave() {
    const texts = this.#texts;
    const library = await atMost(READ_MS, get(LIBRARY));
    const warnings = [...(await warningsAbout('', texts)), ...(library?.length > 0 ? [texts.leaveLibrary] : [])];
    const question = { action: texts.leave, text: texts.leaveAllQuestion, warnings };
    if (!(await confirmAction(texts, { ...question, tone: warnings.length > 0 ? 'danger' : 'primary' }))) return;
    this.#say('');
    forgetName();
    // Other tabs close these drawings, and the Back button does not open them again.
    for (const entry of await allEntries('')) noteLeft(drawingOf(entry), true);
    await Promise.all([removeAllOf(''), del(LIBRARY)]);
    // The way here may have put a token into this page's address.
    history.replaceState(null, '', `./boards${location.search}`);
    location.reload();
  }
}
