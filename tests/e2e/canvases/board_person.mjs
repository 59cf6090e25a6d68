// A person at an Excalidraw board, with the real binding. The number of a change is its element's `x`, or the nonce of a deleted element.
import { removesOf } from '../../../web/packages/excalidraw/elements.js';
import { Random } from '../../faults/random.mjs';
import { EditorPerson } from './editor_person.mjs';
import { Person } from './person.mjs';

/** The number of a change, by its nonce. Nonces must look random, because the binding compares and adds them. */
const numbers = new Map();
const numberOf = (element) => (element.isDeleted ? numbers.get(element.versionNonce) : element.x);

function nonceOf(n) {
  const nonce = new Random(n).whole(1, 2 ** 31 - 1);
  numbers.set(nonce, n);
  return nonce;
}

/** What the binding uses of Excalidraw's API. */
class FakeExcalidraw {
  elements = [];
  /** The steps of undo are the person's, who forgets them herself. */
  history = { clear() {} };
  #appState = { scrollX: 1, scrollY: 1, selectedElementIds: {}, cursorButton: 'up', viewBackgroundColor: '#ffffff' };
  #listeners = { change: new Set(), pointerDown: new Set() };
  #page;
  #onScene;
  #isRendering = false;

  constructor(page, onScene) {
    this.#page = page;
    this.#onScene = onScene;
  }

  getSceneElementsIncludingDeleted = () => this.elements;
  getSceneElements = () => this.elements.filter(({ isDeleted }) => !isDeleted);
  getAppState = () => this.#appState;
  getFiles = () => ({});
  onChange = (listener) => this.#listen('change', listener);
  onPointerDown = (listener) => this.#listen('pointerDown', listener);
  onScrollChange = () => () => {};
  onUserFollow = () => () => {};

  updateScene({ elements, appState }) {
    this.elements = elements ?? this.elements;
    this.#appState = { ...this.#appState, ...appState };
    if (elements) this.#onScene();
    if (this.#isRendering) return;
    this.#isRendering = true;
    this.#page.globals.queueMicrotask(() => {
      this.#isRendering = false;
      for (const listener of this.#listeners.change) listener(this.elements, this.#appState, {});
    });
  }

  pointerDown() {
    for (const listener of this.#listeners.pointerDown) listener();
  }

  #listen(name, listener) {
    this.#listeners[name].add(listener);
    return () => this.#listeners[name].delete(listener);
  }
}

/** The time that a person needs to open or close the history, or to sign in. The binding stores and shows within it. */
const DIALOG_MS = 300;

export class BoardPerson extends Person {
  /** A deletion is a version, and wins against concurrent ones if its number is higher. */
  static erasesUnseenVersions = true;
  static read = ({ e, gone, n }) => (e ? { id: e.id, n: numberOf(e) } : { id: gone[0], n });
  static purgeOf = (strokes, n) => ({ data: { gone: [this.read(strokes[0].data).id], n }, removes: removesOf(strokes, true) });
  static replacement = ({ data: { e } }, n) => ({ e: { ...e, x: n, version: e.version + 1, versionNonce: nonceOf(n) } });

  static shown(strokes) {
    if (strokes.some(({ data }) => data.gone)) return [];
    // Of back ends' versions, which share a version key, every reader has only the last.
    const [newest] = EditorPerson.shown(strokes).sort(({ data: { e: a } }, { data: { e: b } }) => b.version - a.version || a.versionNonce - b.versionNonce);
    return newest && !newest.data.e.isDeleted ? [newest] : [];
  }

  #api = new FakeExcalidraw(this.page, () => { this.hasNews = true; });
  #binding;
  /** Each step says, by id, whether it deletes an element. */
  #undo = [];
  #redo = [];
  /** The board before each of her changes. */
  #earlier = [];
  /** Changes that she has made in the editor, from where the binding takes them later. */
  #inEditor = [];

  get openOptions() {
    return { presence: true };
  }

  async attach(editor) {
    this.#binding = new this.page.library.ExcalidrawBinding(editor);
    await this.#binding.opened;
    this.#binding.attach(this.#api);
    await new Promise((resolve) => { this.page.after(1, resolve); });
  }

  get isIdle() {
    return super.isIdle && this.#binding.state.waiting === 0;
  }

  screen() {
    return this.#api.getSceneElements().map(({ id, x }) => ({ id, n: x }));
  }

  /** Changes elements, and returns the step that undoes it. @param {Map<string, boolean>} step */
  #edit(step) {
    const elements = new Map(this.#api.elements.map((element) => [element.id, element]));
    const inverse = new Map();
    for (const [id, isDeleted] of step) {
      const old = elements.get(id);
      if (old ? old.isDeleted && isDeleted : this.model.shapes.has(id)) continue;
      const change = this.record(id, isDeleted ? 'erasure' : 'version', old ? [numberOf(old)] : []);
      this.#inEditor.push(change);
      const { n } = change;
      const base = old ?? { id, type: 'rectangle', y: 0, width: 10, height: 10, index: `a0${String(n).padStart(6, '0')}1`, version: 0 };
      elements.set(id, { ...base, x: n, isDeleted, version: base.version + 1, versionNonce: nonceOf(n) });
      inverse.set(id, old?.isDeleted ?? true);
    }
    this.#api.updateScene({ elements: [...elements.values()] });
    return inverse;
  }

  #do(ids, isDeleted, isSameStep) {
    if (!isSameStep) this.#earlier.push(this.#api.getSceneElements());
    const inverse = this.#edit(new Map(ids.map((id) => [id, isDeleted])));
    if (!isSameStep) this.#undo.push(inverse);
    this.#redo = [];
  }

  draw(ids) {
    this.#do(ids, false);
  }

  move(ids, isLaterFrame) {
    const shown = new Set(this.screen().map(({ id }) => id));
    this.#do(ids.filter((id) => shown.has(id)), false, isLaterFrame);
  }

  press(ids) {
    this.page.dispatch('pointerdown', { button: 0, pointerId: 1 });
    this.#api.pointerDown();
    this.#api.updateScene({ appState: { cursorButton: 'down', selectedElementIds: Object.fromEntries(ids.map((id) => [id, true])) } });
  }

  release() {
    this.page.dispatch('pointerup');
    this.#api.updateScene({ appState: { cursorButton: 'up' } });
  }

  erase(selection) {
    this.#do(this.select(selection), true);
  }

  clear() {
    this.erase({ count: Infinity });
  }

  undo() {
    if (this.#undo.length > 0) this.#redo.push(this.#edit(this.#undo.pop()));
  }

  redo() {
    if (this.#redo.length > 0) this.#undo.push(this.#edit(this.#redo.pop()));
  }

  forgetSteps() {
    [this.#undo, this.#redo, this.#earlier] = [[], [], []];
  }

  /** Goes back to the board before one of her last changes, as the history does. */
  async restore({ at = 0 }) {
    if (this.#earlier.length === 0) return;
    await this.run.wait(DIALOG_MS);
    const versions = this.page.library.versionsOf(this.editor);
    const then = new Map(this.#earlier.at(-1 - (at % this.#earlier.length)).map((element) => [element.id, element]));
    const wanted = new Map();
    for (const id of new Set([...then.keys(), ...versions.ids])) {
      const now = versions.newest(id);
      const isShown = now && !now.isDeleted;
      if (versions.stored.gone.has(id) || (isShown ? now.x : undefined) === then.get(id)?.x) continue;
      const { n } = this.record(id, then.has(id) ? 'version' : 'erasure', now ? [numberOf(now)] : []);
      wanted.set(id, then.has(id) ? { ...then.get(id), x: n } : undefined);
    }
    versions.overwrite(wanted, undefined);
    await this.run.wait(DIALOG_MS);
  }

  async login(step) {
    super.login(step);
    await this.run.wait(DIALOG_MS);
    this.hasNews = true;
  }

  died(lostSince) {
    super.died(lostSince);
    const written = new Set(this.page.written.map((data) => BoardPerson.read(data)?.n));
    for (const change of this.#inEditor) change.mayBeLost = !written.has(change.n);
  }
}
