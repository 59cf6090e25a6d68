/** @typedef {{status: number, headers: Record<string, string | string[] | undefined>, body: Uint8Array}} Answer */
/**
 * The JSON of a successful answer. Throws a CallError for every other answer.
 *
 * @param {Answer} answer
 * @returns {any}
 */
export function objectOf({ status, body }: Answer): any;
/** A call failed. */
export class CallError extends Error {
    /**
     * @param {string} code An error code of the protocol, or `unreachable`, `bad_answer`, `incomplete` or `unknown_room`.
     * @param {string} message
     * @param {number} [status] That of HTTP, or 0.
     */
    constructor(code: string, message: string, status?: number);
    code: string;
    status: number;
}
export function isRefusal(error: unknown): error is CallError;
export class Nodes {
    /**
     * @param {string[]} urls
     * @param {{token: () => Promise<string | undefined>, timeoutMs: number, ca?: string}} options
     */
    constructor(urls: string[], { token, timeoutMs, ca }: {
        token: () => Promise<string | undefined>;
        timeoutMs: number;
        ca?: string;
    });
    next(): void;
    close(): void;
    /**
     * @param {string} target
     * @param {Call} call
     * @returns {Promise<any>}
     */
    call(target: string, call: Call): Promise<any>;
    #private;
}
export type Answer = {
    status: number;
    headers: Record<string, string | string[] | undefined>;
    body: Uint8Array;
};
export type Call = {
    /**
     * Each node is asked once. No further round begins after this time.
     */
    retryMs: number;
    method?: string;
    /**
     * Makes the result. After a CallError the next node is asked.
     */
    read?: (answer: Answer) => any;
    /**
     * It is told whether an earlier attempt may have arrived.
     */
    body?: (isRepeat: boolean) => string;
    headers?: Record<string, string>;
};
