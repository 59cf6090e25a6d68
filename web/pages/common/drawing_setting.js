// A setting of a board or pad, such as its title. It is one shape, whose changes are not part of undo.

export class DrawingSetting {
  #drawing;
  #name;

  /**
   * @param {import('../../packages/client/editor.js').Editor} drawing
   * @param {string} name
   * @param {(stroke: {data?: any}) => boolean} isSetting
   */
  constructor(drawing, name, isSetting) {
    this.#drawing = drawing;
    this.#name = name;
    drawing._group((stroke) => (isSetting(stroke) ? name : undefined));
  }

  /** The last one counts. It may be this client's, and still wait. @returns {readonly {data?: any, user?: string, origin?: string}[]} */
  get versions() {
    return this.#drawing._versions(this.#name);
  }

  /** @param {object} data */
  publish(data) {
    this.#drawing._write([{ name: this.#name, data }]);
  }

  /** @param {() => void} listener Is called now, and whenever the setting may have changed. */
  watch(listener) {
    this.#drawing.on('changed', listener);
    this.#drawing.subscription.on('live', listener);
    listener();
  }
}
