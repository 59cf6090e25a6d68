import { repairColor } from './properties.js';
import { componentOf, keepBackground } from './undo.js';

/** The colour behind the elements, as an editor shows it. The last person who has chosen one decides. */
export class Background {
  /** Of the editor, while nobody has chosen one. */
  #plain;
  #shown;
  /** The colours that the editor was given, and that React has not rendered yet. Until then it reports the one before. */
  #unrendered = 0;

  /**
   * Shows the chosen colour, unless this person has chosen another one since.
   *
   * @param {import('@excalidraw/excalidraw/types').ExcalidrawImperativeAPI} api
   * @param {string} [chosen]
   */
  show(api, chosen) {
    const appState = api.getAppState();
    this.#plain ??= this.#shown = appState.viewBackgroundColor;
    const color = repairColor(chosen) ?? this.#plain;
    if (this.isChosen(appState) || color === this.#shown) return;
    keepBackground(componentOf(api));
    this.#set(api, color);
  }

  /** Whether this person has chosen a colour that take() has not returned yet. */
  isChosen({ viewBackgroundColor }) {
    return this.#shown !== undefined && this.#unrendered === 0 && viewBackgroundColor !== this.#shown;
  }

  /** @returns {string} The chosen colour. */
  take({ viewBackgroundColor }) {
    this.#shown = viewBackgroundColor;
    return viewBackgroundColor;
  }

  /** Another board follows in this editor. */
  leave(api) {
    if (this.#plain !== undefined) this.#set(api, this.#plain);
  }

  #set(api, color) {
    this.#shown = color;
    api.updateScene({ appState: { viewBackgroundColor: color }, captureUpdate: 'NEVER' });
    const component = componentOf(api);
    if (!component) return;
    ++this.#unrendered;
    component.setState({}, () => --this.#unrendered);
  }
}
