import { Background } from './background.js';
import { changedNames, isSameVersion, shortenLine } from './elements.js';
import { showAll } from './references.js';
import { StandIns } from './notices.js';
import { differs, placeOf, repair, showsNothing } from './repair.js';
import { componentOf, keepElements } from './undo.js';

const [PHONE_PX, PHONE_MARGIN_PX, PHONE_BARS_PX] = [730, 16, 140]; // below this width, the editor has bars above and below
const ZOOM_MIN = 0.1; // the editor's
const LINE_BYTES_LEFT = 5_000; // for all that a stroke has beside a handwritten line

/**
 * What a scene needs of its binding.
 *
 * @typedef {object} Board
 * @property {import('inkmesh-client').InkmeshClient} client
 * @property {import('./versions.js').Versions} versions
 * @property {import('./people.js').People} people
 * @property {import('./hand.js').Hand} hand
 * @property {typeof import('./editor_functions.js')} excalidraw
 * @property {import('./notices.js').Texts} [texts]
 */

/**
 * What an editor shows of a board, from when it has loaded until it loads again. Each of its elements is a version that show() gave it, or
 * it was changed here since.
 */
export class Scene {
  #api;
  #board;
  /**
   * The elements that the editor shows, by id: the version, the newest stored one at that time, and the nonce and a copy of the editor's
   * element. `isStale`: readers show the stored version differently, so this editor gets it back.
   *
   * @type {Map<string, {source?: import('./elements.js').Element, basis?: object, nonce: number, before: object, isStale?: boolean}>}
   */
  #shown = new Map();
  /** The editor's elements that were changed here and are not stored. @type {readonly any[]} */
  changed = [];
  /** Of those, the ids of the ones that this person was drawing or typing at the last change. */
  #isMade = new Set();
  #background = new Background();
  #standIns;
  /** Why elements that the editor shows cannot be stored, by id. @type {Map<string, string>} */
  refusals = new Map();

  /**
   * The editor has what Excalidraw's `initialData` gave it. That becomes part of the board, unless the board has it.
   *
   * @param {import('@excalidraw/excalidraw/types').ExcalidrawImperativeAPI} api
   * @param {Board} board
   * @param {boolean} [hasScrolled] Whether the editor has been moved to what people have drawn.
   */
  constructor(api, board, hasScrolled = false) {
    this.#api = api;
    this.#board = board;
    this.hasScrolled = hasScrolled;
    this.#standIns = new StandIns(api, board.texts);
    for (const { id, versionNonce: nonce } of api.getSceneElementsIncludingDeleted()) {
      if (board.versions.newest(id)) this.#shown.set(id, { ...REFUSED, nonce });
    }
  }

  // ---- from the editor --------------------------------------------------------------------------------------------------

  /**
   * Finds what was changed here, and what the editor does not have any more.
   *
   * @param {readonly any[]} [told] The elements that the editor has just reported. An editor that is unmounted loses them without a report.
   * @returns {boolean} Whether show() has something to give back.
   */
  read(told) {
    const elements = told ?? this.#api.getSceneElementsIncludingDeleted();
    this.#standIns.watch(elements);
    const wasChanged = this.changed;
    this.changed = elements.filter((element) => this.isChanged(element));
    const fresh = this.changed.filter(({ id }) => !this.#shown.has(id));
    if (wasChanged.length === 0 && elements.length === this.#shown.size + fresh.length) return false;
    const present = new Set(elements.map(({ id }) => id));
    // If the editor reports it, an unfinished line was given up: a second finger begins to zoom.
    const isWanted = told ? this.isComplete : () => true;
    this.#rescue(wasChanged.filter((element) => !present.has(element.id) && isWanted(element)));
    const gone = [...this.#shown.keys()].filter((id) => !present.has(id));
    for (const id of gone) this.#shown.delete(id);
    return gone.length > 0;
  }

  /** Remembers what this person is drawing or typing. */
  watchHand(appState) {
    this.#isMade = new Set(this.changed.filter((element) => isBeingMade(element, appState)).map(({ id }) => id));
  }

  isChanged = ({ id, versionNonce }) => this.#shown.get(id)?.nonce !== versionNonce;

  /** Whether this person has finished a change. An image gets its content later. */
  isFinished = (element) => !isIncomplete(element) && !this.#isInHand(element, this.#api.getAppState(), true);

  /** Changes that should be stored soon. */
  get due() {
    const elements = this.#api.getSceneElementsIncludingDeleted();
    return elements.filter((element) => this.isChanged(element) && this.isFinished(element));
  }

  /** Whether an element is worth keeping if the page ends now. */
  isComplete = (element) => !this.#isMade.has(element.id) || element.type === 'text';

  isBackgroundChosen(appState) {
    return this.#background.isChosen(appState);
  }

  /**
   * Publishes the changed elements for which `isFinished` is true.
   *
   * @param {(element: any) => boolean} isFinished
   * @param {number} [ms] After this time, it stops.
   * @returns {boolean} Whether to go on soon. Not if it has published nothing.
   */
  store(isFinished, ms = Infinity) {
    this.read();
    const before = this.changed.length;
    const end = performance.now() + ms;
    let isOver = false;
    const published = this.#publish(this.changed, (element) => {
      if (isOver || !isFinished(element)) return false;
      isOver = performance.now() >= end;
      return true;
    });
    this.changed = this.changed.filter((element) => !published.has(element));
    return isOver && this.changed.length < before;
  }

  /** Publishes the colour behind the elements, if this person has chosen another one. */
  storeBackground() {
    const appState = this.#api.getAppState();
    if (!this.#background.isChosen(appState)) return;
    this.#board.versions.publishBackground(this.#background.take(appState), this.#board.people.name);
  }

  /** Takes back what is not stored, with the next show(). */
  takeBack() {
    for (const { id, versionNonce: nonce } of this.changed) this.#shown.set(id, { ...REFUSED, nonce });
    this.changed = [];
    this.#background.take(this.#api.getAppState());
  }

  /** The editor has loaded again, or another one takes its place. */
  end() {
    this.#rescue(this.changed);
  }

  /** Another board follows in this editor. */
  leave() {
    this.#background.leave(this.#api);
  }

  /** The stored version that was the last before a change. */
  before = (id) => this.#shown.get(id)?.before;

  /**
   * Stores changed elements that have vanished from the editor: it was unmounted, or an application or a file has replaced the scene. If
   * they were resized to nothing, they are deleted.
   */
  #rescue(elements) {
    const kept = elements.flatMap((element) => {
      if (!showsNothing(repair(element))) return [element];
      return this.#shown.has(element.id) ? [{ ...element, isDeleted: true }] : [];
    });
    this.#publish(kept, () => true);
  }

  /** Whether this person is changing an element, or is about to. It must not change under their hand. */
  #isInHand(element, appState, isChanged) {
    if (isBeingMade(element, appState)) return true;
    // For the editor, the button stays down after a right click.
    if (!this.#board.hand.isDown || appState.cursorButton !== 'down') return false;
    return isChanged || Boolean(appState.selectedElementIds[element.id]);
  }

  /** @returns {Set<object>} The wanted elements that are complete. None if the page has a fault. */
  #publish(elements, isWanted) {
    const changes = [];
    const shown = new Map();
    try {
      for (const element of elements)
        if (!isIncomplete(element) && isWanted(element)) shown.set(element, this.#describe(element, changes));
      this.#board.versions.write(changes);
    } catch (error) {
      console.warn('inkmesh: changes are handed over again later:', error);
      return new Set();
    }
    for (const [{ id }, entry] of shown) this.#shown.set(id, entry);
    return new Set(shown.keys());
  }

  /** Adds an element's next version to `changes`, and returns what the editor then shows of it. */
  #describe(element, changes) {
    const { client, versions, people, excalidraw } = this.#board;
    const { id, versionNonce: nonce } = element;
    const bytesMax = client.dataBytesMax - LINE_BYTES_LEFT;
    if (element.type === 'freedraw' && repair(element).type === 'freedraw') shortenLine(element, bytesMax);
    const repaired = repair(element);
    if (repaired.points && JSON.stringify(repaired).length > bytesMax) shortenLine(repaired, bytesMax);
    const newest = versions.newest(id);
    const { source, basis, before } = this.#shown.get(id) ?? {};
    const shown = { source: newest, basis, nonce, before: { ...element }, isStale: false };
    this.refusals.delete(id);
    if ((!newest || newest.isDeleted) && showsNothing(repaired)) return shown;
    // The editor gives new indices to elements with equal ones. They count when a person changes the order.
    const index = source?.index && element.index === before['index'] ? placeOf(source) : repaired.index;
    const known = (people.live.get(id, newest) ?? newest)?.version ?? 0;
    const old = source && { ...before, index: source.index };
    try {
      const { own, ...change } = versions.next({ ...repaired, index }, { before: old, basis }, known, people.name);
      const read = own.isDeleted ? undefined : excalidraw.restore(own);
      shown.isStale = change.data.e !== own || (read && (differs(element, read) || repaired.index !== element.index));
      changes.push(change);
      return { ...shown, source: own, basis: { ...own, versionNonce: change.data.e === own ? nonce : NaN } };
    } catch (error) {
      if (!error.code) throw error;
      this.refusals.set(id, error.message); // too large: only this editor shows it
      return shown;
    }
  }

  // ---- to the editor ----------------------------------------------------------------------------------------------------

  /** Gives the editor the versions that it does not show yet. @returns {boolean} Whether it shows anything. */
  show() {
    const api = this.#api;
    const { versions, people } = this.#board;
    const appState = api.getAppState();
    this.#background.show(api, versions.background);
    const { live } = people;
    const scene = new Map(api.getSceneElementsIncludingDeleted().map((element) => [element.id, element]));
    const next = [];
    const others = []; // changes of other people
    let isChanged = false;
    const held = new Set();
    const current = new Map();
    for (const id of new Set([...scene.keys(), ...versions.ids, ...live.ids])) {
      const element = scene.get(id);
      if (element && (this.isChanged(element) || this.#isInHand(element, appState, false))) held.add(id);
      const finished = versions.newest(id);
      current.set(id, held.has(id) ? element : (live.get(id, finished) ?? finished));
    }
    const derived = showAll(current);
    for (const [id, version] of current) {
      const element = scene.get(id);
      const shown = this.#shown.get(id);
      const isHeld = held.has(id);
      const wanted = derived.get(id) ?? version;
      // The editor's undo needs a deleted element, also if a full drawing has no stroke of it.
      const isKept = () => (!shown.isStale && isSameVersion(wanted, shown.source)) || (!wanted && element.isDeleted);
      if (isHeld || (element && isKept())) {
        next.push({ element, index: isHeld || !wanted || wanted.isDeleted ? element.index : placeOf(wanted), isHeld });
        if (!isHeld) shown.basis = versions.newest(id);
        continue;
      }
      const fresh = wanted && this.#restored(wanted, element);
      if (fresh) next.push({ element: fresh, index: fresh.index, source: wanted });
      if (element) {
        const names = changedNames(shown.source ?? {}, wanted ?? { isDeleted: true });
        if (names.length > 0) others.push({ element: fresh ?? element, names });
      }
      if (fresh || element) isChanged = true;
      if (!fresh) this.#shown.delete(id);
    }
    next.sort(compareEntries);
    isChanged ||= next.some(({ element }, i) => i > 0 && element.index <= next[i - 1].element.index);
    if (others.length > 0) keepElements(componentOf(api), others);
    if (isChanged) this.#update(next);
    return next.length > 0;
  }

  /** Moves the editor to the element that the page's address names, or to where the application or the last elements are. */
  scroll() {
    const api = this.#api;
    const { scrollX, scrollY, width, height } = api.getAppState();
    if (this.#board.excalidraw.isElementLink(location.href)) {
      api.setToast(null); // the editor has looked for the element too early
      api.scrollToContent(location.href, { animate: false });
    } else if (scrollX === 0 && scrollY === 0) {
      const [left, top, right, bottom] = this.#board.excalidraw.getCommonBounds(api.getSceneElements());
      const free = width < PHONE_PX ? [width - 2 * PHONE_MARGIN_PX, height - 2 * PHONE_BARS_PX] : [width, height];
      const value = Math.min(free[0] / (right - left), free[1] / (bottom - top));
      // What is too large for the smallest zoom may be empty in its middle. Then the editor goes to the nearest element.
      if (value >= 1 || !(value >= ZOOM_MIN)) api.scrollToContent(undefined, { animate: false });
      else {
        const centred = { scrollX: (width / value - left - right) / 2, scrollY: (height / value - top - bottom) / 2 };
        api.updateScene({ appState: { ...centred, zoom: /** @type {any} */ ({ value }) } });
      }
    }
  }

  #update(next) {
    // The editor changes elements with equal indices in place. It must not do so with those that it shows: it would take that
    // for a change of this person.
    for (const [i, entry] of next.entries()) {
      const before = next[i - 1];
      if (!before || entry.element.index > before.element.index) continue;
      for (const one of [before, entry]) if (!one.isHeld) one.element = { ...one.element };
    }
    const elements = next.map(({ element }) => element);
    this.#api.updateScene(/** @type {any} */ ({ elements, captureUpdate: 'NEVER', isRepaired: true }));
    for (const { element, source, isHeld } of next) {
      const shown = this.#shown.get(element.id);
      if (isHeld || (!source && shown.nonce === element.versionNonce)) continue;
      this.#shown.set(element.id, {
        source: source ?? shown.source,
        basis: source ? this.#board.versions.newest(element.id) : shown.basis,
        nonce: element.versionNonce,
        before: { ...element },
      });
    }
  }

  /**
   * A stored element as the editor needs it. Undefined if it shows nothing.
   *
   * @param {import('./elements.js').Element} stored
   * @param {object | undefined} present The element that the editor has. Its undo history needs deleted elements, too.
   */
  #restored(stored, present) {
    const version = Math.max(stored.version, (present?.version ?? 0) + 1);
    const stamps = { version, versionNonce: stored.versionNonce };
    if (stored.isDeleted) return present && { ...present, ...stamps, isDeleted: true };
    const element = this.#board.excalidraw.restore(stored);
    return element && { ...element, ...stamps };
  }
}

const REFUSED = { source: { id: '', version: 0, versionNonce: 0 }, before: {} };

function compareEntries(a, b) {
  if (a.index !== b.index) return (a.index ?? '') < (b.index ?? '') ? -1 : 1;
  return a.element.id < b.element.id ? -1 : 1;
}

const isIncomplete = ({ type, fileId, isDeleted }) => type === 'image' && !fileId && !isDeleted;

/** Whether this person draws or types an element at this moment. */
export function isBeingMade({ id }, { editingTextElement, newElement, multiElement }) {
  return [editingTextElement, newElement, multiElement].some((element) => element?.id === id);
}
