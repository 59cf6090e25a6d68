// Titles of boards and pads. web/README.md describes their strokes.
import { removesOf } from '../excalidraw/elements.js';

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
 * The data of a title's stroke. Apps built with release 0.2.0 skip one with `gone`. Any other unknown stroke would make them show a notice.
 *
 * @param {string} title
 */
export const titleData = (title) => ({ title: cleanTitle(title), gone: [] });

/** @param {{data?: any}} stroke */
const isTitle = ({ data }) => typeof data?.title === 'string' && Array.isArray(data.gone);

/** The title of one drawing. The last one counts, and this client's own counts at once. Renaming is not part of undo. */
export class DrawingTitle {
  #drawing;
  /** This client's last title, until a node has sent it back. @type {{op: number, data?: any, ack?: any} | undefined} */
  #own;

  /** @param {import('../client/editor.js').Editor} drawing */
  constructor(drawing) {
    this.#drawing = drawing;
    const { client, channel } = drawing;
    this.#own = client.waiting.findLast((one) => one.channel === channel && !one.cancelled && isTitle(one));
    client.on('ack', ({ op }, ack) => {
      if (this.#own?.op === op) this.#own = { ...this.#own, ack };
    });
    client.on('refused', ({ op }) => {
      if (this.#own?.op === op) this.#own = undefined;
    });
  }

  /** Empty if there is none. It may have changed after the drawing's `changed`, and the client's `ack` and `refused`. */
  get value() {
    const { strokes, subscription } = this.#drawing;
    const ack = this.#own?.ack;
    if (ack && (ack.removed || subscription.cursor[ack.origin] >= ack.seq)) this.#own = undefined;
    return cleanTitle((this.#own ?? strokes.findLast(isTitle))?.data.title);
  }

  /** @param {string} title */
  rename(title) {
    const { client, channel, strokes } = this.#drawing;
    const data = titleData(title);
    const earlier = [...strokes.filter(isTitle), this.#own?.ack ?? {}];
    if (this.#own) client.cancel(this.#own.op);
    this.#own = { op: client.publish(channel, data, { removes: removesOf(earlier) }).op, data };
  }
}
