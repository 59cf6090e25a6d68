import { _mayAdminister as mayAdminister, _readClaims as readClaims } from 'inkmesh-client';
import { EditorWatch } from './editor_watch.js';
import { removesOf, storedSinceGone, withoutGone } from './elements.js';
import { Hand } from './hand.js';
import { Images } from './images.js';
import { Overdue } from './overdue.js';
import { People } from './people.js';
import { Scene, isBeingMade } from './scene.js';
import { componentOf, isPartOf, keepElements } from './undo.js';
import { Versions } from './versions.js';

const SHOW_MS = 30; // others' changes are shown together at most this often
const SHOW_MS_MAX = 500;
const SHOW_SHARE = 4; // showing thousands of elements takes long: the next time is so many times later
const SLICE_MS = 30; // storing thousands of elements takes long: meanwhile the page answers after this time
const STORE_MS = 120; // after a change: sliders and arrow keys make many versions
const STORE_TEXT_MS = 2_000; // while somebody types
const CHECK_MS = 1_000;
const OPEN_MS = 1_000; // without an answer from a node, drawing begins without the stored elements
const UNUSED_MAX = 4;
const PLACE_AND_TOOLS = /^(scroll[XY]|zoom|currentItem.*)$/;

/**
 * `connection`: `opening`, `live`, `offline`, `refused` (by the token) or `deleted` (the channel, for ever).
 *
 * @typedef {object} BoardState
 * @property {'opening' | 'live' | 'offline' | 'refused' | 'deleted'} connection
 * @property {string} [reason] Why the board is `offline` or `refused`, in English.
 * @property {string} [problem] The code of the refusal.
 * @property {string} [node] The id of the node to which the client is connected.
 * @property {number} waiting Changes, images and dropped files that are not stored on enough nodes yet.
 * @property {number} [overdue] Those of them that are finished, and are only in this page since 5 s or longer: a reload would lose them.
 *     The binding tries again to hand them to the client.
 * @property {{limit?: number}} [full] Changes or images wait for room. `limit`: the drawing's size limit in bytes. Without it, the node's
 *     store is full.
 * @property {number} [copies] On how many nodes the last change is stored. Undefined before the first one.
 * @property {boolean} readOnly
 * @property {boolean} handwritten The channel has strokes of another application, and no elements.
 * @property {string} [error] Why a node refused the last change, or why something that the editor shows cannot be stored.
 * @property {{client: string, id: string, name: string, color?: string, isSelf: boolean}[]} people With this board open. One person can have
 *     several clients; `id` is the user of their tokens, or the client.
 */

/**
 * Connects Excalidraw editors with a channel. A finished change is a stroke, which replaces the element's other
 * versions. README.md describes the format.
 */
export class ExcalidrawBinding {
  #drawing;
  #client;
  /** Resolves when Excalidraw's functions are there. */
  #loaded;
  /** @type {import('./scene.js').Board} */
  #board;
  /** The open editors, and the last others: React also makes some that it never shows. @type {EditorWatch[]} */
  #watches = [];
  /** What the open ones show. An application may have several. @type {Map<EditorWatch, Scene>} */
  #scenes = new Map();
  /** The one that the person has used last. @type {EditorWatch | undefined} */
  #active;
  #onState;
  #readOnly = false;
  #versions;
  #images;
  #people;
  #overdue = new Overdue();
  #ends = [];
  #isClosed = false;
  /** The number of files that are being added. */
  #receiving = 0;
  #timers = new Map();
  #showMs = SHOW_MS;
  #copies;
  /** How many elements that were removed for good the editors' undo does not know any more. */
  #forgotten = 0;
  /** Strokes of such elements that this page has deleted. */
  #expunged = new WeakSet();
  #reported = '';
  #wasLive = false;
  #isOffline = false;
  /** Why a node refused the last change. */
  #error;
  /** Why a node refused to open the channel. */
  #refusal;

  /**
   * @param {import('inkmesh-client').Editor} editor Of the channel, with the option `presence`.
   * @param {(state: BoardState) => void} [onState] Called after each change of `state`.
   * @param {object} [options]
   * @param {string} [options.name] This person's name, until a node has told it.
   * @param {Partial<import('./images.js').Seal>} [options.layer] The same as for `open()` of inkmesh-client.
   * @param {import('./notices.js').Texts} [options.texts] Translations of the notices.
   */
  constructor(editor, onState = () => {}, { name, layer, texts } = {}) {
    this.#drawing = editor;
    this.#client = editor.client;
    this.#onState = onState;
    this.#versions = new Versions(editor);
    this.#images = new Images(editor, () => this.#later('show', SHOW_MS), layer);
    this.#people = new People(editor, name, {
      pointers: () => this.#later('point', SHOW_MS),
      live: () => this.#later('show', SHOW_MS),
      newcomer: () => this.#later('tell', SHOW_MS),
    });
    const hand = new Hand();
    this.#loaded = import('./editor_functions.js').then((excalidraw) => {
      this.#board = { client: this.#client, versions: this.#versions, people: this.#people, hand, excalidraw, texts };
    });
    /** Resolves when the editor may begin: the stored elements are here, or no node answers. @type {Promise<void>} */
    this.opened = Promise.all([this.#loaded, this.#firstElements()]).then(() => {});
    const check = setInterval(() => this.#check(), CHECK_MS);
    this.#ends.push(
      () => clearInterval(check),
      () => hand.close(),
    );
    this.#listenToClient();
    this.#listenToPage();
  }

  #firstElements() {
    const { subscription } = this.#drawing;
    return new Promise((resolve) => {
      const isHere = () =>
        this.#drawing.strokes.length > 0 || ['live', 'refused', 'deleted'].includes(subscription.state);
      const check = () => isHere() && resolve(undefined);
      const timer = setTimeout(resolve, OPEN_MS);
      this.#ends.push(subscription.on('state', check), () => clearTimeout(timer));
      check();
    });
  }

  #listenToClient() {
    const report = () => this.#later('report', SHOW_MS);
    const { channel, subscription } = this.#drawing;
    this.#ends.push(
      this.#versions.close,
      this.#drawing.on('changed', () => this.#later('show', SHOW_MS)),
      this.#drawing.on('deleted', report),
      subscription.on('state', () => {
        // An empty board that opens after its editor has no other news. Without this, the view would jump to the first shape.
        this.#later('show', SHOW_MS);
        report();
      }),
      subscription.on('refused', (refusal) => (this.#refusal = refusal)),
      this.#client.on('state', () => {
        if (this.#full) {
          this.#images.delayed();
          this.#later('delete', 0);
        }
        report();
      }),
      this.#client.on('offline', (isOffline) => {
        this.#isOffline = isOffline;
        report();
      }),
      this.#client.on('_leaving', () => this.#store(() => true)),
      this.#client.on('_switched', (isOther) => this.#switched(isOther)),
      this.#client.on('ack', (publish, ack) => publish.channel === channel && this.#acknowledged(ack)),
      this.#client.on('refused', (publish, error) => publish.channel === channel && this.#refused(publish, error)),
    );
  }

  #listenToPage() {
    const listen = (target, type, listener) => {
      target.addEventListener(type, listener, true);
      this.#ends.push(() => target.removeEventListener(type, listener, true));
    };
    listen(globalThis, 'pagehide', () => this.#store(() => true));
    // Earlier than `pagehide`: encrypting takes a moment.
    const storeComplete = () => this.#store((element, scene) => scene.isComplete(element));
    listen(globalThis, 'beforeunload', storeComplete);
    listen(document, 'visibilitychange', () => document.hidden && storeComplete());
    listen(globalThis, 'drop', (event) => this.#dropped(event));
  }

  /** The editor takes a file also in its view mode. */
  #dropped(event) {
    if (!this.#readOnly || ![...this.#scenes.keys()].some(({ api }) => isPartOf(api, event.target))) return;
    event.preventDefault();
    event.stopPropagation();
  }

  /**
   * Elements that the editor has already become part of the board, unless the board has them.
   *
   * @param {import('@excalidraw/excalidraw/types').ExcalidrawImperativeAPI} api The value that the property `excalidrawAPI` gets.
   */
  attach(api) {
    this.#loaded.then(
      () => this.#isClosed || this.#listenTo(api),
      () => {}, // `opened` says why
    );
  }

  #listenTo(api) {
    if (this.#watches.some((watch) => watch.api === api)) return;
    this.#guard(api);
    const watch = new EditorWatch(api, {
      began: (before) => this.#begin(watch, before),
      changed: (...values) => this.#edited(watch, ...values),
      pressed: () => {
        this.#active = watch;
        // A quick next shape begins: the last one is finished.
        this.#store((element) => !isBeingMade(element, api.getAppState()), SLICE_MS);
      },
      scrolled: () => this.#later('tell', this.#people.pauseMs),
    });
    const unused = this.#watches.filter((other) => !this.#scenes.has(other));
    if (unused.length >= UNUSED_MAX) this.#forget(unused[0]);
    this.#watches.push(watch);
  }

  #guard(api) {
    const { excalidraw, texts } = this.#board;
    excalidraw.guardInputs(api, {
      texts,
      stored: () => this.#versions.stored,
      receive: (read) => this.#receive(api, read),
    });
  }

  /** Counts a file as a waiting change from before `read` gives it to an editor until a reload would lose none of it. */
  async #receive(api, read) {
    const until = async (isDone) => {
      while (!this.#isClosed && componentOf(api) && !isDone())
        await new Promise((resolve) => setTimeout(resolve, SHOW_MS));
    };
    ++this.#receiving;
    this.#report();
    try {
      // A scene takes the background that it finds for the application's, and does not store it.
      await until(() => [...this.#scenes.keys()].some((watch) => watch.api === api));
      await read();
      let isReported = false; // the editor reports its background and its images when React has rendered it
      componentOf(api)?.setState({}, () => (isReported = true));
      await until(() => isReported && this.#isKept);
    } finally {
      --this.#receiving;
      this.#later('report', SHOW_MS);
    }
  }

  /** Whether a node or the browser's storage has every finished change. */
  get #isKept() {
    if (this.#backgroundsChosen > 0 || this.#images.unkept.length > 0 || this.#client.state.unkept > 0) return false;
    return [...this.#scenes.values()].every((scene) => !scene.changed.some(scene.isFinished));
  }

  /** The number of editors with a background that is not published yet. */
  get #backgroundsChosen() {
    return [...this.#scenes].filter(
      ([{ api, isHeard }, scene]) => isHeard && scene.isBackgroundChosen(api.getAppState()),
    ).length;
  }

  #forget(watch) {
    watch.close();
    this.#watches = this.#watches.filter((other) => other !== watch);
    this.#scenes.delete(watch);
  }

  /** React has mounted an editor. Call it from Excalidraw's property `initialData`, if that is a function. */
  mounted() {
    for (const watch of this.#watches) watch.mounted();
  }

  /** While it is true, nothing is published. Changes that are not stored are taken back. Give the editor `viewModeEnabled`. */
  set readOnly(readOnly) {
    this.#readOnly = readOnly;
    if (readOnly) for (const scene of this.#scenes.values()) scene.takeBack();
    this.#later('show', SHOW_MS);
  }

  /** @internal This person's name for the history, unless presence tells it. @param {string | undefined} name */
  set _author(name) {
    this.#people.name = name;
  }

  /** For Excalidraw's property `onPointerUpdate`. */
  pointerMoved({ pointer, button }) {
    if (this.#readOnly) return;
    this.#people.pointer = { ...pointer, button };
    this.#later('tell', this.#people.pauseMs);
  }

  /** @returns {import('inkmesh-client').InkmeshClient} */
  get client() {
    return this.#client;
  }

  /** @returns {import('inkmesh-client').Editor} */
  get drawing() {
    return this.#drawing;
  }

  /** Stores what was changed here, and leaves the editor. The client stays open. */
  close() {
    this.#store(() => true);
    this.#isClosed = true;
    for (const timer of this.#timers.values()) clearTimeout(timer);
    for (const end of this.#ends) end();
    for (const scene of this.#scenes.values()) scene.leave();
    this.#scenes.clear();
    for (const watch of this.#watches) watch.close();
    this.#images.close();
    this.#people.close();
  }

  /** @returns {BoardState} */
  get state() {
    const { elements, others } = this.#versions.stored;
    const scenes = [...this.#scenes.values()];
    const changed = scenes.reduce((sum, scene) => sum + scene.changed.length, 0);
    const [refusal] = scenes.flatMap(({ refusals }) => [...refusals.values()]);
    const connection = this.#connection;
    const full = this.#full ?? this.#images.full;
    return {
      connection,
      reason: this.#reasonFor(connection),
      problem: connection === 'refused' ? this.#problem : undefined,
      node: this.#client.state.node,
      waiting: this.#unconfirmed + changed + this.#backgroundsChosen + this.#images.waiting + this.#receiving,
      overdue: this.#overdue.count,
      full: full && { limit: full.limit },
      copies: this.#copies,
      readOnly: this.#readOnly,
      handwritten: others > 0 && elements.size === 0,
      error: this.#error ?? refusal ?? this.#images.error,
      people: this.#people.list,
    };
  }

  /** Set while publishes wait for room. */
  get #full() {
    return this.#client.state.full.find(({ channel }) => channel === this.#drawing.channel);
  }

  get #connection() {
    const { state } = this.#drawing.subscription;
    if (state === 'refused' || state === 'deleted') return state;
    const { phase } = this.#client.state;
    if (phase === 'refused') return 'refused';
    if (this.#isOffline || phase === 'stopped') return 'offline';
    this.#wasLive ||= state === 'live';
    return this.#wasLive ? 'live' : 'opening'; // another node takes over within a second: that is no news
  }

  /**
   * Publishes without an acknowledgement, also those of a closed tab. A version that a newer one replaces counts only while it is the
   * last that waits.
   */
  get #unconfirmed() {
    const { waiting, state } = this.#client;
    const own = waiting.filter(({ cancelled }) => !cancelled).length || waiting.length;
    return own + state.waiting - waiting.length;
  }

  get #problem() {
    return this.#client.state.problem ?? (this.#refusal?.code === 'forbidden' ? 'right_missing' : undefined);
  }

  #reasonFor(connection) {
    if (connection !== 'offline' && connection !== 'refused') return undefined;
    return this.#client.state.reason ?? (connection === 'refused' ? this.#refusal?.message : undefined);
  }

  /** Calls a method soon. Calls until then are one. */
  #later(task, ms) {
    if (this.#isClosed || this.#timers.has(task)) return;
    const run = () => {
      this.#timers.delete(task);
      if (task === 'show') this.#show();
      else if (task === 'store') this.#store((element, scene) => scene.isFinished(element), SLICE_MS);
      else if (task === 'storeText') this.#store((element) => element.type === 'text', SLICE_MS);
      else if (task === 'delete') this.#versions.deleteWithoutData();
      else if (task === 'tell') this.#tell();
      else if (task === 'point') this.#showPeople();
      else this.#report();
    };
    this.#timers.set(task, setTimeout(run, task === 'show' ? this.#showMs : ms));
  }

  #report() {
    const { state } = this;
    const text = JSON.stringify(state);
    if (text === this.#reported) return;
    this.#reported = text;
    this.#onState(state);
  }

  // ---- the editor -------------------------------------------------------------------------------------------------------

  /** An editor is loaded, maybe not for the first time. */
  #begin(watch, before = this.#active?.api.getAppState()) {
    const last = this.#scenes.get(watch) ?? this.#scenes.get(this.#active);
    for (const [other, scene] of this.#scenes) {
      const isGone = other !== watch && !componentOf(other.api); // it has left the page
      if (isGone || other === watch) scene.end();
      if (isGone) this.#forget(other);
    }
    this.#guard(watch.api);
    this.#scenes.set(watch, new Scene(watch.api, this.#board, last?.hasScrolled));
    this.#active = watch;
    this.#people.refresh();
    if (before) {
      const kept = Object.entries(before).filter(([name]) => PLACE_AND_TOOLS.test(name));
      watch.api.updateScene({ appState: /** @type {any} */ (Object.fromEntries(kept)) });
    }
    this.#show();
    this.#showPeople();
  }

  #edited(watch, elements, appState, files) {
    const scene = this.#scenes.get(watch);
    if (!scene) return;
    const wasChanged = scene.changed.length;
    const isChosen = scene.isBackgroundChosen(appState);
    if (scene.read(elements)) this.#later('show', SHOW_MS);
    const { changed } = scene;
    if (this.#readOnly) {
      if (changed.length > 0 || isChosen) this.#later('show', SHOW_MS);
      scene.takeBack();
      return;
    }
    scene.watchHand(appState);
    // Until the next show(), the editor still has elements that others have removed permanently. Their images must not be sent again.
    const isCurrent = (element) => {
      const newest = this.#versions.newest(element.id);
      return scene.isChanged(element) || (newest !== undefined && !newest.isDeleted);
    };
    this.#images.keep(elements, files, this.#versions.stored.files, isCurrent);
    if (isChosen || wasChanged !== changed.length) this.#later('report', SHOW_MS);
    if (appState.editingTextElement) this.#later('storeText', STORE_TEXT_MS);
    if (isChosen || changed.some(scene.isFinished)) this.#later('store', STORE_MS);
    if (changed.length > 0) this.#later('tell', this.#people.pauseMs);
  }

  /**
   * Publishes changed elements.
   *
   * @param {(element: any, scene: Scene) => boolean} isFinished Whether to publish one.
   * @param {number} [ms] After this time, the rest of each editor is left for later.
   */
  #store(isFinished, ms = Infinity) {
    if (this.#readOnly) return;
    this.#keepAway();
    for (const [{ isHeard }, scene] of this.#scenes) {
      if (scene.store((element) => isFinished(element, scene), ms)) this.#later('store', 0);
      if (isHeard) scene.storeBackground();
    }
    this.#later('show', SHOW_MS); // what was held back meanwhile
    this.#later('report', SHOW_MS);
  }

  /** Hands over again what should be stored long since. */
  #check() {
    if (this.#readOnly) return;
    // An editor that was unmounted does not say so. What its person was drawing is stored as it is.
    for (const scene of this.#scenes.values())
      if (scene.changed.length > 0 && scene.read()) this.#later('show', SHOW_MS);
    const due = [...this.#scenes.values()].flatMap((scene) => scene.due);
    const { waiting, state } = this.#client;
    const unkept = waiting.slice(waiting.length - state.unkept); // the storage keeps them in their order
    this.#overdue.look(due, [...unkept.map(({ op }) => op), ...this.#images.unkept], Date.now());
    if (this.#overdue.count > 0) this.#store((element, scene) => scene.isFinished(element), SLICE_MS);
    this.#later('report', SHOW_MS);
  }

  /** Gives the editors what they do not show yet. */
  #show() {
    const begin = performance.now();
    this.#keepAway();
    for (const [{ api }, scene] of this.#scenes) {
      const isVisible = scene.show();
      this.#images.load(api, this.#versions.stored.files);
      if (!scene.hasScrolled && isVisible) scene.scroll();
      scene.hasScrolled ||= isVisible || this.#connection === 'live';
    }
    this.#showMs = Math.min(Math.max(SHOW_MS, SHOW_SHARE * (performance.now() - begin)), SHOW_MS_MAX);
    this.#later('report', SHOW_MS);
  }

  /** What somebody has removed for good does not come back with an undo, nor from a page that was offline. */
  #keepAway() {
    const { gone, returned } = this.#versions.stored;
    const undone = gone.size === this.#forgotten ? [] : [...gone].map((id) => ({ element: { id }, names: [] }));
    this.#forgotten = gone.size;
    for (const { api } of this.#scenes.keys()) {
      if (undone.length > 0) keepElements(componentOf(api), undone);
      const elements = withoutGone(api.getSceneElementsIncludingDeleted(), gone);
      if (elements) api.updateScene(/** @type {any} */ ({ elements, captureUpdate: 'NEVER', isRepaired: true }));
    }
    if (this.#readOnly) return;
    const fresh = returned.filter((stroke) => !this.#expunged.has(stroke));
    for (const stroke of fresh) this.#expunged.add(stroke);
    const removes = removesOf(storedSinceGone(fresh, this.#drawing.strokes), true);
    if (removes) void this.#expunge(removes);
  }

  /** Without the right `admin`, the strokes stay hidden in the drawing until the page of somebody else finds them. */
  async #expunge(removes) {
    const token = await this.#client['_token']?.get().catch(() => undefined);
    const { channel } = this.#drawing;
    if (mayAdminister(readClaims(token), channel)) this.#client.publish(channel, undefined, { removes });
  }

  #showPeople() {
    const editors = [...this.#scenes.keys()].map(({ api }) => api);
    if (editors.length > 0) this.#people.show(editors, this.#board.excalidraw.zoomToFitBounds);
    this.#report();
  }

  #tell() {
    const scene = this.#scenes.get(this.#active);
    if (!scene || this.#readOnly) return;
    this.#people.tell(this.#active.api.getAppState(), scene.changed, (id) => {
      const newest = this.#versions.newest(id);
      return { before: newest && scene.before(id), version: (newest?.version ?? 0) + 1 };
    });
    if (scene.changed.length > 0) this.#later('tell', this.#people.pauseMs);
  }

  // ---- the client -------------------------------------------------------------------------------------------------------

  /** Other changes wait in the client. @param {boolean} isOther It has another person, who must not undo the last one's steps. */
  #switched(isOther) {
    if (isOther) for (const { api } of this.#scenes.keys()) api.history.clear();
    if (isOther) this.#show();
    else this.#later('show', SHOW_MS);
  }

  #acknowledged(ack) {
    this.#copies = ack.copies ?? this.#copies;
    this.#error = undefined;
    this.#later('report', SHOW_MS);
  }

  #refused(publish, error) {
    // Without a token, only nodes know whether #expunge() is allowed. The person can still draw.
    if (error.code === 'forbidden' && Object.keys(publish.removes ?? {}).some((name) => name.endsWith('~expunged')))
      return;
    this.#error = error.message;
    if (error.code === 'forbidden') this.readOnly = true;
    this.#later('show', SHOW_MS);
    this.#later('report', SHOW_MS);
  }
}
