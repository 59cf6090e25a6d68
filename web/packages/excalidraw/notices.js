// Tells people what a board cannot show as it was given, in the editor's toast.
import { isStandIn } from './repair.js';

/** @typedef {import('@excalidraw/excalidraw/types').ExcalidrawImperativeAPI} Api */

const TOAST_MS = 15_000;

/** `{n}` is a number. */
export const TEXTS = {
  standIns: 'Dashed boxes stand in for shapes that this board cannot show ({n}). Saved files keep the originals.',
  emptyLeftOut: 'Empty shapes were left out ({n}).',
  removedLeftOut: 'Permanently removed shapes were left out ({n}).',
  imagesMissing: 'The file lacks some of its images ({n}).',
  notADrawing: 'This file is not an Excalidraw drawing, or it is damaged.',
  noAccess: 'You have no access to this board.',
  deletedDetail: 'This board was deleted for everybody.',
};

/** @typedef {Partial<typeof TEXTS>} Texts Translations. */

/** The notices in each editor's toast. React shows a toast later, so the editor's state cannot tell. */
const recent = /** @type {WeakMap<Api, {until: number, lines: Map<string, string>}>} */ (new WeakMap());

/**
 * Shows a notice beside those of the last seconds, unless `count` is 0.
 *
 * @param {Api} api
 * @param {Texts | undefined} texts
 * @param {keyof typeof TEXTS} name
 * @param {number} count
 */
export function notify(api, texts, name, count) {
  if (count === 0) return;
  const last = recent.get(api);
  const lines = last?.until > Date.now() ? last.lines : new Map();
  lines.set(name, (texts?.[name] ?? TEXTS[name]).replace('{n}', String(count)));
  recent.set(api, { until: Date.now() + TOAST_MS, lines });
  api.setToast({ message: [...lines.values()].join('\n'), closable: true, duration: TOAST_MS });
}

/** The stand-ins of an editor. */
export class StandIns {
  #api;
  #texts;
  /** @type {Set<string>} The ids of those that the person has been told about. */
  #told = new Set();

  /** @param {Api} api @param {Texts} [texts] */
  constructor(api, texts) {
    this.#api = api;
    this.#texts = texts;
  }

  /** Announces new ones. @param {readonly any[]} elements All that the editor has. */
  watch(elements) {
    const shown = elements.filter((element) => !element.isDeleted && isStandIn(element));
    if (shown.every(({ id }) => this.#told.has(id))) return;
    this.#told = new Set(shown.map(({ id }) => id));
    notify(this.#api, this.#texts, 'standIns', shown.length);
  }
}
