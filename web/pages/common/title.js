// Titles of boards and pads. web/README.md describes their strokes.
import { DrawingSetting } from './drawing_setting.js';

/** The Editor's name for the title's shape. */
export const TITLE = 'title';

/** In UTF-16 code units, as the attribute `maxlength` counts. */
export const TITLE_LENGTH_MAX = 200;

/**
 * A title as pages show it: one short line that cannot reorder the text around it. Anybody can store anything as a title.
 *
 * @param {unknown} title
 * @returns {string} Empty for none.
 */
export function cleanTitle(title) {
  if (typeof title !== 'string') return '';
  const line = title.replace(/\s+/g, ' ').trim().slice(0, TITLE_LENGTH_MAX);
  return line.replace(/[\p{Cc}\p{Cs}\u202a-\u202e\u2066-\u2069]/gu, '').trim();
}

/**
 * The data of a title's stroke. The binding for Excalidraw skips a stroke with `gone`, and shows a notice for any other unknown one.
 *
 * @param {string} title
 */
export const titleData = (title) => ({ title: cleanTitle(title), gone: [] });

/** @param {{data?: any}} stroke */
export const isTitle = ({ data }) => typeof data?.title === 'string' && Array.isArray(data.gone);

/** The title of one drawing. The last one counts, and this client's own counts at once. Renaming is not part of undo. */
export class DrawingTitle extends DrawingSetting {
  /** @param {import('../../packages/client/editor.js').Editor} drawing */
  constructor(drawing) {
    super(drawing, TITLE, isTitle);
  }

  /** Empty if there is none. */
  get value() {
    return cleanTitle(this.versions.at(-1)?.data.title);
  }

  /** @param {string} title @param {string} [by] The person's name, for the history. */
  rename(title, by) {
    this.publish({ ...titleData(title), by });
  }
}
