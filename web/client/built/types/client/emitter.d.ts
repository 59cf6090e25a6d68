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
export class Emitter<Events extends Record<string, any[]> = Record<string, any[]>> {
    /**
     * Returns a function that removes the listener.
     *
     * @template {keyof Events & string} Name
     * @overload
     * @param {Name} name
     * @param {(...values: Events[Name]) => void} listener
     * @returns {() => void}
     */
    on<Name extends keyof Events & string>(name: Name, listener: (...values: Events[Name]) => void): () => void;
    /**
     * @template {keyof Events & string} Name
     * @overload
     * @param {Name} name
     * @param {(...values: [...Roughly<Events[Name]>, ...any[]]) => void} listener
     * @returns {() => void}
     */
    on<Name extends keyof Events & string>(name: Name, listener: (...values: [...Roughly<Events[Name]>, ...any[]]) => void): () => void;
    /**
     * @deprecated As far as TypeScript knows, no event has this name.
     * @template {string} Other
     * @overload
     * @param {Other extends keyof Events ? never : Other} name
     * @param {(...values: any[]) => void} listener
     * @returns {() => void}
     */
    on<Other extends string>(name: Other extends keyof Events ? never : Other, listener: (...values: any[]) => void): () => void;
    /** @internal For subclasses: a listener was added. @param {string} _name */
    _listened(_name: string): void;
    /**
     * @param {string} name
     * @returns {Promise<any>} The first value of the next event with this name.
     */
    once(name: string): Promise<any>;
    /**
     * @param {string} name
     * @param {...any} values
     */
    emit(name: string, ...values: any[]): void;
    /** Frameworks such as Vue wrap plain objects into proxies, on which private members do not work. */
    [Symbol.toStringTag]: string;
    #private;
}
/**
 * The values of an event for a listener that has types of its own for objects, such as only the members that it reads.
 */
export type Roughly<Values extends any[]> = { [I in keyof Values]: Values[I] extends readonly any[] ? any[] : Values[I] extends object ? any : Values[I]; };
