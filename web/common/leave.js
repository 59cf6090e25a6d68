// "Leave", for guests at a shared computer: the browser forgets the drawing and the guest's name, and shows the front door.
import { del, get } from 'idb-keyval';
import { confirmAction } from '../boards/dialog.js';
import { allEntries, idOf, placesOfDrawing } from '../boards/entries.js';
import { forgetDrawing } from '../boards/forget.js';
import { findUnsaved } from '../boards/local_copies.js';
import { atMost } from './at_most.js';
import { element, icon } from './dom.js';
import { noteLeft, wasLeft } from './left.js';
import { forgetName } from './look.js';
import { currentPerson, watchPerson } from './session.js';
import { stopKeepingViews } from './views.js';

/** As in board/library.js. */
const LIBRARY = 'excalidraw library';
const READ_MS = 3_000; // some browsers never answer
const FORGET_MS = 10_000;

/**
 * @typedef {object} Page
 * @property {import('../boards/entries.js').Place} place
 * @property {import('./credential.js').Credential} credential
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
   * @param {import('./texts.js').Texts} texts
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
    noteLeft(drawing, false);

    this.button = element(
      'button',
      { id: 'leave', type: 'button', className: 'control labelled', onclick: () => this.#leave(true) },
      icon('leave'),
      element('span', {}, texts.leave),
    );
    // People who have signed in have "Sign out".
    const showButton = () => (this.button.hidden = Boolean(owner ?? currentPerson()));
    watchPerson(showButton);
    showButton();
    if (owner) return;
    for (const type of ['storage', 'pageshow'])
      addEventListener(type, () => wasLeft(drawing) && void this.#leave(false));
  }

  /** @param {boolean} isHere False if the guest has left in another tab. Then this one asks only about its unsaved changes. */
  async #leave(isHere) {
    if (this.#isLeaving) return;
    this.#isLeaving = true;
    const { credential, hasUnsaved } = this.#page;
    const stored = isHere ? await atMost(READ_MS, this.#readStored(), {}) : {};
    const isUnsaved = hasUnsaved() || stored.isUnsaved;
    const isSure = (!isHere && !isUnsaved) || (await this.#ask({ ...stored, isUnsaved }));
    noteLeft(credential.drawing, isSure);
    if (isSure) await this.#forget(stored.hasLibrary);
    else this.#isLeaving = false;
  }

  /** @returns {Promise<{isUnsaved?: boolean, hasLibrary?: boolean}>} The library counts as his if this browser lists no other drawing. */
  async #readStored() {
    try {
      const ids = placesOfDrawing(this.#page.place).map(idOf);
      const [entries, isUnsaved, library] = await Promise.all([allEntries(''), findUnsaved(), get(LIBRARY)]);
      const here = entries.filter((entry) => ids.includes(idOf(entry)));
      return { isUnsaved: here.some(isUnsaved), hasLibrary: library?.length > 0 && here.length === entries.length };
    } catch (error) {
      console.warn("inkmesh: this browser's storage cannot be read:", error);
      return {};
    }
  }

  /** @param {{isUnsaved?: boolean, hasLibrary?: boolean}} facts */
  #ask({ isUnsaved, hasLibrary }) {
    const texts = this.#texts;
    const warnings = [
      isUnsaved && texts.forgetUnsaved,
      this.#page.place.key && texts.forgetKey,
      hasLibrary && texts.leaveLibrary,
    ].filter(Boolean);
    const onclick = isUnsaved ? this.#page.download() : undefined;
    const save = { type: /** @type {const} */ ('button'), className: 'control outlined', onclick };
    return confirmAction(
      texts,
      { action: texts.leave, text: texts.leaveQuestion, warnings, tone: isUnsaved ? 'danger' : 'primary' },
      onclick && element('p', {}, element('button', save, icon('save'), texts.download)),
    );
  }

  /** @param {boolean} [withLibrary] */
  async #forget(withLibrary) {
    const { place, door, close } = this.#page;
    silencePage();
    forgetName();
    let isStoring = true;
    const remove = async () => {
      isStoring = await close();
      await Promise.all([forgetDrawing(place), withLibrary && del(LIBRARY)]);
      return true;
    };
    const warn = (/** @type {Error} */ error) => console.warn('inkmesh: the drawing is not forgotten:', error);
    if (!(await atMost(FORGET_MS, remove().catch(warn))) && isStoring) alert(this.#texts.signOutFailed);
    location.replace(door);
  }
}
