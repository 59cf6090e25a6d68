export function isPermanent({ body: { type, code, message } }: Outcome): boolean;
/** One HTTP request with a time limit for silence. It never rejects. */
export class HttpCall {
    /** @param {Network} network @param {number} silenceMs */
    constructor(network: Network, silenceMs: number);
    /** The longest wait for the answer, and for each next part of it. It may be changed while events arrive. */
    silenceMs: number;
    /** The longest wait for the rest of an event that has begun. */
    restMs: number;
    /** No more events are passed on, and run() resolves soon. */
    abort(): void;
    /**
     * @param {string} url Without `body`, it has a query.
     * @param {{token?: string, body?: string}} request With `body`, it is a POST.
     * @param {(message: any) => void} [onEvent] The answer has server-sent events. Gets the JSON of each.
     * @returns {Promise<Outcome>}
     */
    run(url: string, { token, body }: {
        token?: string;
        body?: string;
    }, onEvent?: (message: any) => void): Promise<Outcome>;
    #private;
}
export type Network = {
    fetch: typeof globalThis.fetch;
    clock: import("./clock.js").Clock;
};
export type Outcome = {
    /**
     * Undefined if no answer has come.
     */
    status?: number;
    /**
     * The JSON of the answer. Empty for events, and for errors that are a proxy's doing.
     */
    body: Record<string, any>;
    /**
     * The call has ended because nothing arrived in time.
     */
    isSilent?: boolean;
};
