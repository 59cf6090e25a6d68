// "Leave", for guests at a shared computer: the browser forgets the guest's name and all his drawings, and shows the front door.
import { endGuest, readBelongings, removeBelongings } from '../list/belongings.js';
import { confirmAction } from '../common/dialog.js';
import { forgetDrawing } from '../list/forget.js';
import { titlesOf } from '../list/warnings.js';
import { atMost } from '../common/at_most.js';
import { element, icon } from '../common/dom.js';
import { noteOpened, wasGivenUp, wasLeft } from '../common/left.js';
import { currentPerson, watchPerson } from '../common/session.js';
import { stopKeepingViews } from '../common/views.js';

const FORGET_MS = 10_000;

/**
 * @typedef {object} Page
 * @property {import('../common/entries.js').Place} place
 * @property {import('../common/credential.js').Credential} credential
 * @property {string} door The address of the start page.
 * @property {() => boolean} hasUnsaved
 * @property {() => (() => void) | undefined} download Returns what saves the unsaved work as a file, if it makes one.
 * @property {() => Promise<boolean>} close Ends the connection and all writing. Returns false if the browser stores nothing.
 */

/** Keeps the page from showing or storing anything more, and from asking about changes that the person has given up. */
function silencePage() {
  document.documentElement.style.display = 'none';
  stopKeepingViews();
  for (const type of ['beforeunload', 'pagehide', 'visibilitychange'])
    addEventListener(type, (event) => event.stopImmediatePropagation(), true);
}

export class Leave {
  button;
  #texts;
  #page;
  #isLeaving = false;

  /**
   * @param {import('../common/texts.js').Texts} texts
   * @param {Page} page
   * @throws {Error} The Back button or a restored tab has led to a drawing that was left. The page must not start.
   */
  constructor(texts, page) {
    this.#texts = texts;
    this.#page = page;
    const { drawing, owner } = page.credential;
    const [arrival] = /** @type {PerformanceNavigationTiming[]} */ (performance.getEntriesByType('navigation'));
    const isRestored = ['back_forward', 'reload'].includes(arrival?.type); // browsers reload a tab that they have discarded
    if (!owner && isRestored && wasLeft(drawing)) {
      silencePage();
      location.replace(page.door);
      throw new Error('This drawing was left. Open its link again.');
    }
    noteOpened(drawing, !owner && !currentPerson());

    this.button = element(
      'button',
      { id: 'leave', type: 'button', className: 'control labelled', onclick: () => this.#leave() },
      icon('leave'),
      element('span', {}, texts.leave),
    );
    // People who have signed in have "Sign out".
    const showButton = () => (this.button.hidden = Boolean(owner ?? currentPerson()));
    watchPerson(showButton);
    showButton();
    if (owner) return;
    for (const type of ['storage', 'pageshow']) addEventListener(type, () => wasLeft(drawing) && void this.#follow());
  }

  async #leave() {
    if (this.#isLeaving) return;
    this.#isLeaving = true;
    const belongings = await readBelongings(this.#texts);
    this.#isLeaving = await this.#ask(belongings);
    if (!this.#isLeaving) return;
    noteOpened(this.#page.credential.drawing, true); // he may have been signed in when he opened it
    endGuest(belongings);
    await this.#forget(removeBelongings);
  }

  /** The guest has left in another tab. This one asks only about unsaved changes of which that one did not know. */
  async #follow() {
    if (this.#isLeaving) return;
    this.#isLeaving = true;
    const { credential, hasUnsaved } = this.#page;
    if (hasUnsaved() && !wasGivenUp(credential.drawing))
      this.#isLeaving = await this.#ask({ entries: [], warnings: [] });
    if (this.#isLeaving) await this.#forget();
    else noteOpened(credential.drawing, true);
  }

  /** @param {Omit<import('../list/belongings.js').Belongings, 'unsaved'>} belongings */
  #ask({ entries, warnings: stored }) {
    const texts = this.#texts;
    const isUnsaved = this.#page.hasUnsaved();
    const isNews = isUnsaved && !stored.some((warning) => warning.startsWith(texts.forgetUnsaved));
    const warnings = isNews ? [texts.forgetUnsaved, ...stored] : stored;
    const text = entries.length > 0 ? `${texts.leaveAllQuestion} (${titlesOf(entries, texts)})` : texts.leaveQuestion;
    const onclick = isUnsaved ? this.#page.download() : undefined;
    const save = { type: /** @type {const} */ ('button'), className: 'control outlined', onclick };
    return confirmAction(
      texts,
      { action: texts.leave, text, warnings, tone: warnings.length > 0 ? 'danger' : 'primary' },
      onclick && element('p', {}, element('button', save, icon('save'), texts.download)),
    );
  }

  /** @param {() => Promise<void>} [removeOthers] */
  async #forget(removeOthers) {
    const { place, door, close } = this.#page;
    silencePage();
    let isStoring = true;
    const remove = async () => {
      isStoring = await close();
      await Promise.all([forgetDrawing(place), removeOthers?.()]);
      return true;
    };
    const warn = (/** @type {Error} */ error) => console.warn('inkmesh: the drawing is not forgotten:', error);
    if (!(await atMost(FORGET_MS, remove().catch(warn))) && isStoring) alert(this.#texts.signOutFailed);
    location.replace(door);
  }
}
