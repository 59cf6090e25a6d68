/**
 * @template {Record<string, any[]>} [Events=Record<string, any[]>] By the name of an event, the types of its values.
 *
 * Named events. If a listener throws, the other listeners still run, and the error is reported as an uncaught error.
 */
export class Emitter {
  /** Frameworks such as Vue wrap plain objects into proxies, on which private members do not work. */
  [Symbol.toStringTag] = 'inkmesh';

  #listeners = new Map();

  /**
   * Returns a function that removes the listener.
   *
   * @template {keyof Events & string} Name
   * @param {Name} name
   * @param {(...values: Events[Name]) => void} listener
   * @returns {() => void}
   */
  on(name, listener) {
    const listeners = this.#listeners.get(name) ?? new Set();
    this.#listeners.set(name, listeners.add(listener));
    this._listened(name);
    return () => listeners.delete(listener);
  }

  /** @internal For subclasses: a listener was added. @param {string} _name */
  _listened(_name) {}

  /**
   * @template {keyof Events & string} Name
   * @param {Name} name
   * @returns {Promise<Events[Name][0]>} The first value of the next event with this name.
   */
  once(name) {
    return new Promise((resolve) => {
      const off = this.on(name, (value) => {
        off();
        resolve(value);
      });
    });
  }

  /**
   * @template {keyof Events & string} Name
   * @param {Name} name
   * @param {Events[Name]} values
   */
  emit(name, ...values) {
    for (const listener of [...(this.#listeners.get(name) ?? [])]) {
      try {
        listener(...values);
      } catch (error) {
        queueMicrotask(() => {
          throw error;
        });
      }
    }
  }
}
