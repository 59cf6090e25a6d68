import { componentOf } from './undo.js';

const EDITORS_MAX = 8; // with more, those that have left the page are forgotten. React also makes some that it never shows
const RECENT = 4;

/** The editors of a component and the binding that they have at the moment. Either can come first, and either can be replaced. */
export class EditorSlot {
  /** @type {import('./binding.js').ExcalidrawBinding | undefined} */
  binding;
  #apis = [];
  #isOpen = false;
  /** Editors that show that they are loading, until a board is open. */
  #waiting = [];

  /** False until Excalidraw has called `excalidrawAPI`. */
  get hasEditor() {
    return this.#apis.length > 0;
  }

  /** For Excalidraw's property `excalidrawAPI`. */
  attach(api) {
    this.#apis.push(api);
    if (this.#apis.length > EDITORS_MAX) {
      const isRecent = (i) => i >= this.#apis.length - RECENT; // it may get into the page
      this.#apis = this.#apis.filter((other, i) => isRecent(i) || componentOf(other));
    }
    this.binding?.attach(api);
  }

  /** For Excalidraw's property `initialData`, which it calls whenever it is mounted. */
  begin() {
    this.binding?.mounted();
    if (this.#isOpen) return null;
    return new Promise((resolve) => this.#waiting.push(resolve));
  }

  /** @param {import('./binding.js').ExcalidrawBinding} binding */
  async join(binding) {
    this.binding = binding;
    for (const api of this.#apis) binding.attach(api);
    await binding.opened;
    if (this.binding !== binding) return;
    this.#isOpen = true;
    for (const resolve of this.#waiting.splice(0)) resolve(null);
  }

  /** Shows a message in the open editors. @param {string} message @returns {() => void} Removes it. */
  announce(message) {
    const show = (toast) => this.#apis.filter(componentOf).forEach((api) => api.setToast(toast));
    show({ message, duration: Infinity });
    return () => show(null);
  }

  /** Another channel follows, or the component is hidden. */
  leave() {
    for (const api of this.binding ? this.#apis : []) {
      if (api.getAppState().isLoading) continue; // it is empty. In StrictMode, React also makes editors that it never mounts
      const appState = { scrollX: 0, scrollY: 0 };
      api.updateScene({ elements: [], appState, captureUpdate: 'NEVER' });
      api.history.clear();
    }
    this.binding = undefined;
    this.#isOpen = false;
  }
}
