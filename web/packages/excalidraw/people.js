// The other people on a board: their pointers, selections, names, and the shapes that they are changing.
import { LiveElements, LiveSender } from './live.js';
import { colorOf } from './person_color.js';

const TELL_MS = 50; // between two signals
const BYTES_PER_MS = 20; // large signals are sent less often
const SIGNAL_BYTES_MAX = 40_000;
const REPEAT_MS = 2_000; // unfinished changes are told again although nothing moved
const SELECTED_MAX = 50;
const SWEEP_MS = 1_000;
const CROWD = 50; // with more people, everybody would send something to each newcomer

/**
 * The data of a signal. All fields are optional.
 *
 * @typedef {object} PersonSignal
 * @property {[x: number, y: number]} pointer
 * @property {'pointer' | 'laser'} tool
 * @property {'up' | 'down'} button
 * @property {string[]} selected Ids of elements.
 * @property {[x1: number, y1: number, x2: number, y2: number]} view The visible part of the board, for followers.
 * @property {import('./live.js').LivePart[]} changes
 * @property {string[]} ended Ids of elements whose change was given up.
 */

export class People {
  /** The shapes that others are changing. */
  live = new LiveElements();
  /** How long to wait before the next tell(), in ms. */
  pauseMs = TELL_MS;
  /** This person's pointer on the board. @type {{x: number, y: number, tool: string, button: string} | undefined} */
  pointer;
  #editor;
  #on;
  #sender = new LiveSender();
  #told = { text: '', at: 0, ids: new Map() };
  /** @type {Map<string, Partial<PersonSignal>>} The last signal of each client. */
  #signals = new Map();
  #isStale = true; // the editor does not show the newest pointers
  /** The editors that tell when their person begins to follow somebody. */
  #heard = new WeakSet();
  #ends;
  #name;

  /**
   * @param {import('inkmesh-client').Editor} editor
   * @param {string | undefined} name This person's name, until a node has told it.
   * @param {object} on
   * @param {() => void} on.pointers show() has something new.
   * @param {() => void} on.live `live` has something new.
   * @param {() => void} on.newcomer Somebody does not know this person's last signal: call tell().
   */
  constructor(editor, name, on) {
    this.#editor = editor;
    this.#name = name;
    this.#on = on;
    const timer = setInterval(() => this.#sweep(), SWEEP_MS);
    this.#ends = [
      () => clearInterval(timer),
      editor.subscription.on('signal', ({ client, data }) => this.#take(client, data)),
      editor.subscription.on('presence', (_, { joined, left }) => this.#changed(joined, left)),
    ];
  }

  get #self() {
    return this.#editor.client.client;
  }

  #isPresent(client) {
    return this.#editor.subscription.present.some((person) => person.client === client);
  }

  /** Everybody with this board open. */
  get list() {
    return this.#editor.subscription.present.map(({ client, user, name, color }) => ({
      client,
      id: user ?? client,
      name: name || 'Guest',
      color,
      isSelf: client === this.#self,
    }));
  }

  /**
   * Sends a signal, unless nothing has changed.
   *
   * @param {import('@excalidraw/excalidraw/types').AppState} appState
   * @param {readonly object[]} changed The elements with unfinished changes.
   * @param {(id: string) => {before?: object, version: number}} versionOf The values that LiveSender.describe() needs.
   */
  tell(appState, changed, versionOf) {
    if (this.#editor.subscription.total < 2) return; // nobody else is here
    const now = Date.now();
    const changes = [];
    const ids = new Map();
    let bytes = 0;
    for (const element of changed) {
      const { before, version } = versionOf(element.id);
      const part = this.#sender.describe(element, before, version, now);
      bytes += JSON.stringify(part).length;
      if (bytes > SIGNAL_BYTES_MAX) break; // others see the rest when it is finished
      changes.push(part);
      ids.set(element.id, version);
    }
    this.#sender.keep(ids);
    const isGivenUp = ([id, version]) => !ids.has(id) && versionOf(id).version <= version;
    const ended = [...this.#told.ids].filter(isGivenUp).map(([id]) => id);
    const data = { ...this.#describeSelf(appState), changes, ended };
    const text = JSON.stringify(data);
    if (text === this.#told.text && (changes.length === 0 || now - this.#told.at < REPEAT_MS)) return;
    // Of signals with a key, a slow reader gets only the last one.
    this.#editor.client.signal(this.#editor.channel, data, changes.length || ended.length ? undefined : 'pointer');
    this.#told = { text, at: now, ids };
    this.pauseMs = Math.max(TELL_MS, bytes / BYTES_PER_MS);
  }

  #describeSelf({ selectedElementIds, scrollX, scrollY, width, height, zoom }) {
    const { x, y, tool, button } = this.pointer ?? {};
    const view = [-scrollX, -scrollY, width / zoom.value - scrollX, height / zoom.value - scrollY];
    return {
      pointer: this.pointer && [Math.round(x), Math.round(y)],
      tool: tool === 'laser' ? tool : undefined,
      button,
      selected: Object.keys(selectedElementIds).slice(0, SELECTED_MAX),
      view: view.map(Math.round),
    };
  }

  #take(client, data) {
    if (client === this.#self || !this.#isPresent(client) || typeof data !== 'object' || data === null) return;
    const { changes, ended, ...signal } = data;
    this.#signals.set(client, signal);
    this.#isStale = true;
    this.#on.pointers();
    if (!Array.isArray(changes) || !Array.isArray(ended) || changes.length + ended.length === 0) return;
    for (const part of changes) this.live.take(client, part, Date.now());
    for (const id of ended) this.live.end(id);
    this.#on.live();
  }

  #changed(joined, left) {
    for (const { client } of left) if (!this.#isPresent(client)) this.#signals.delete(client);
    if (joined.some(({ client }) => client !== this.#self) && this.#editor.subscription.total <= CROWD) {
      this.#told.text = '';
      this.#on.newcomer();
    }
    this.#isStale = true;
    this.#on.pointers();
  }

  /** This person's name as others see it. Undefined if nobody has told one. @returns {string | undefined} */
  get name() {
    const self = this.#editor.subscription.present.find(({ client }) => client === this.#self);
    if (self) this.#name = self.name;
    return this.#name || undefined;
  }

  /** Counts while presence does not list this person, as over HTTP. */
  set name(name) {
    this.#name = name;
  }

  /** The editor has forgotten what show() gave it. */
  refresh() {
    this.#isStale = true;
  }

  /**
   * Gives editors the pointers and selections of others.
   *
   * @param {import('@excalidraw/excalidraw/types').ExcalidrawImperativeAPI[]} editors
   * @param {typeof import('@excalidraw/excalidraw').zoomToFitBounds} zoomToFitBounds
   */
  show(editors, zoomToFitBounds) {
    if (!this.#isStale) return;
    this.#isStale = false;
    const collaborators = new Map();
    const { list } = this;
    const users = new Map(this.#editor.subscription.present.map(({ client, user }) => [client, user]));
    for (const { client, id, name, color, isSelf } of list.length > 1 ? list : []) {
      const { pointer, tool = 'pointer', button = 'up', selected, view } = this.#signals.get(client) ?? {};
      const shown = colorOf({ name, color, user: users.get(client) });
      collaborators.set(client, {
        id,
        user: users.get(client), // for pointer_marks.js
        socketId: client,
        username: name,
        color: { background: shown, stroke: shown },
        isCurrentUser: isSelf,
        button,
        view: isView(view) ? view : undefined, // without it, nobody can follow this person
        pointer: isPlace(pointer) ? { x: pointer[0], y: pointer[1], tool } : undefined,
        selectedElementIds: Object.fromEntries(
          (Array.isArray(selected) ? selected : []).filter(isText).map((key) => [key, true]),
        ),
      });
    }
    for (const api of editors) {
      api.updateScene({ collaborators });
      this.#follow(api, zoomToFitBounds);
      if (this.#heard.has(api)) continue;
      this.#heard.add(api);
      // Somebody who does not move sends no signal.
      this.#ends.push(api.onUserFollow(() => this.#follow(api, zoomToFitBounds)));
    }
  }

  /** Shows the part of the board that the followed person sees. */
  #follow(api, zoomToFitBounds) {
    const appState = api.getAppState();
    const view = this.#signals.get(appState.userToFollow?.socketId)?.view;
    if (!isView(view)) return;
    const { scrollX, scrollY, zoom } = zoomToFitBounds({ bounds: view, appState, fitToViewport: true }).appState;
    const isThere = scrollX === appState.scrollX && scrollY === appState.scrollY && zoom.value === appState.zoom.value;
    if (!isThere) api.updateScene({ appState: { scrollX, scrollY, zoom } });
  }

  #sweep() {
    if (this.live.sweep((client) => this.#isPresent(client), Date.now())) this.#on.live();
  }

  close() {
    for (const end of this.#ends) end();
  }
}

const isText = (value) => typeof value === 'string';
const isPlace = (value) => Array.isArray(value) && value.length === 2 && value.every(Number.isFinite);
const isView = (value) => Array.isArray(value) && value.length === 4 && value.every(Number.isFinite);
