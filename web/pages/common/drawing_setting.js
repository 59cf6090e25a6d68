// A setting of a board or pad, such as its title. It is one stroke, which replaces the earlier ones and is not part of undo.
import { removesOf } from '../../packages/excalidraw/elements.js';

/** @typedef {{data?: any, user?: string}} Stroke */

export class DrawingSetting {
  #drawing;
  #isSetting;
  /** This client's last stroke, until a node has sent it back. @type {{op: number, data?: any, ack?: any} | undefined} */
  #own;

  /** @param {import('../../packages/client/editor.js').Editor} drawing @param {(stroke: Stroke) => boolean} isSetting */
  constructor(drawing, isSetting) {
    this.#drawing = drawing;
    this.#isSetting = isSetting;
    const { client, channel } = drawing;
    this.#own = client.waiting.findLast((one) => one.channel === channel && !one.cancelled && isSetting(one));
    client.on('ack', ({ op }, ack) => {
      if (this.#own?.op === op) this.#own = { ...this.#own, ack };
    });
    client.on('refused', ({ op }) => {
      if (this.#own?.op === op) this.#own = undefined;
    });
  }

  /** This client's stroke, while the drawing lacks it. @returns {Stroke | undefined} */
  get pending() {
    const ack = this.#own?.ack;
    if (ack && (ack.removed || this.#drawing.subscription.cursor[ack.origin] >= ack.seq)) this.#own = undefined;
    return this.#own ?? this.#drawing.waiting.findLast(this.#isSetting);
  }

  /** In painting order. */
  get stored() {
    return this.#drawing.strokes.filter(this.#isSetting);
  }

  /** @param {object} data */
  publish(data) {
    const { client, channel } = this.#drawing;
    const earlier = [...this.stored, this.#own?.ack ?? {}];
    this.#own = { op: client._publish(channel, { data, removes: removesOf(earlier) }, this.#own?.op).op, data };
  }

  /** @param {() => void} listener Is called now, and whenever the setting may have changed. */
  watch(listener) {
    const { client, subscription } = this.#drawing;
    this.#drawing.on('changed', listener);
    subscription.on('live', listener);
    client.on('ack', listener);
    client.on('refused', listener);
    listener();
  }
}
