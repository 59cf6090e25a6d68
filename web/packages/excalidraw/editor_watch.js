const CHECK_MS = 250;
const SILENT_CHECKS = 2; // React may be about to tell the change that a single check has seen

/**
 * Listens to an Excalidraw editor.
 *
 * React can unmount an editor and mount the same one again: in StrictMode at once, in an <Activity> when it is shown again. Unmounted,
 * Excalidraw forgets its elements, its images and the listeners of `onChange`, and its API does not say so. Mounted again, it begins
 * with `initialData`. The same state object without a call of the listener shows that the listener is gone.
 */
export class EditorWatch {
  /** @type {import('@excalidraw/excalidraw/types').ExcalidrawImperativeAPI} */
  api;
  #on;
  #ends;
  #endChanges = () => {};
  #isOpen = false;
  /** The editor's state when its listener was called last. */
  #seen;
  #silentChecks = 0;
  #isMounting = false;

  /**
   * @param {import('@excalidraw/excalidraw/types').ExcalidrawImperativeAPI} api
   * @param {object} on Called only later, not by the constructor.
   * @param {(before?: object) => void} on.began The editor is loaded, for the first time or again. `before`: its last state of the time
   *     before.
   * @param {(elements: readonly object[], appState: object, files: object) => void} on.changed
   * @param {() => void} on.pressed A pointer is down, and its element exists.
   * @param {() => void} on.scrolled
   */
  constructor(api, on) {
    this.api = api;
    this.#on = on;
    const timer = setInterval(() => this.check(), CHECK_MS);
    const first = setTimeout(() => this.check());
    this.#ends = [
      () => clearInterval(timer),
      () => clearTimeout(first),
      api.onPointerDown(() => on.pressed()),
      api.onScrollChange(() => on.scrolled()),
    ];
    this.#listen();
  }

  /** React has mounted an editor, maybe this one, which loads now. Without this call, check() notices it later. */
  mounted() {
    this.#isMounting = true;
    this.#listen();
  }

  /** Whether the listener knows the editor's state. If not, the editor may have begun anew, with the values of its application. */
  get isHeard() {
    return this.api.getAppState() === this.#seen;
  }

  /** Looks for what the listeners have missed. */
  check() {
    const appState = this.api.getAppState();
    if (appState.isLoading) return;
    if (!this.#isOpen) this.#begin(appState);
    else if (appState === this.#seen) this.#silentChecks = 0;
    else if (++this.#silentChecks >= SILENT_CHECKS) {
      this.#listen();
      this.#begin(appState);
    }
  }

  close() {
    this.#endChanges();
    for (const end of this.#ends) end();
  }

  #listen() {
    this.#endChanges();
    this.#endChanges = this.api.onChange((elements, appState, files) => {
      if (appState.isLoading) return;
      if (!this.#isOpen || this.#isMounting) {
        this.#begin(appState);
        return;
      }
      this.#seen = appState;
      this.#silentChecks = 0;
      this.#on.changed(elements, appState, files);
    });
  }

  #begin(appState) {
    const before = this.#seen;
    this.#isOpen = true;
    this.#isMounting = false;
    this.#seen = appState;
    this.#silentChecks = 0;
    this.#on.began(before);
  }
}
