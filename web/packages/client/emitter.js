/**
 * The values of an event for a listener that has types of its own for objects, such as only the members that it reads.
 *
 * @template {any[]} Values
 * @typedef {{[I in keyof Values]: Values[I] extends readonly any[] ? any[] : Values[I] extends object ? any : Values[I]}} Roughly
 */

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
   * @overload
   * @param {Name} name
   * @param {(...values: Events[Name]) => void} listener
   * @returns {() => void}
   */
  /**
   * @template {keyof Events & string} Name
   * @overload
   * @param {Name} name
   * @param {(...values: [...Roughly<Events[Name]>, ...any[]]) => void} listener
   * @returns {() => void}
   */
  /**
   * @deprecated As far as TypeScript knows, no event has this name.
   * @template {string} Other
   * @overload
   * @param {Other extends keyof Events ? never : Other} name
   * @param {(...values: any[]) => void} listener
   * @returns {() => void}
   */
  /**
   * @param {string} name
   * @param {(...values: any[]) => void} listener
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
   * @param {string} name
   * @returns {Promise<any>} The first value of the next event with this name.
   */
  once(name) {
    return new Promise((resolve) => {
      const off = /** @type {Emitter<any>} */ (this).on(name, (value) => {
        off();
        resolve(value);
      });
    });
  }

  /**
   * @param {string} name
   * @param {...any} values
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
