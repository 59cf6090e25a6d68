/**
 * Keeps one connection to the cluster. When its node fails, it connects to another one.
 *
 * Phases: `connecting` (until the node's `welcome`), `connected`, `waiting` (for the next attempt), and again
 * `connecting`. `refused`: nodes refuse the client's token, and the next attempt is far away. `stopped` before connect() and
 * after stop().
 *
 * @typedef {'stopped' | 'connecting' | 'connected' | 'waiting' | 'refused'} Phase
 */
export class Connection {
    /** @param {import('./inkmesh_client.js').InkmeshClient} inkmesh */
    constructor(inkmesh: import("./inkmesh_client.js").InkmeshClient);
    /** @type {Phase} */
    phase: Phase;
    /** The address of the last attempt. @type {string | undefined} */
    url: string | undefined;
    /** The node's `welcome` message, while connected. @type {Record<string, any> | undefined} */
    welcome: Record<string, any> | undefined;
    /** The number of failed attempts since the last good connection. */
    failures: number;
    /** Why a node refused the last token. */
    reason: any;
    /** Connects now, with a new socket, also after a refusal. */
    connect(): void;
    stop(): void;
    /** The network or the page is back: connects at once if it was waiting, and checks a connection. */
    hurry(): void;
    /** While connected: connects to another node, if there is one. */
    leave(): void;
    /** Parts of an answer over HTTP arrive: the answer to a ping may wait behind them. */
    busy(): void;
    /** @returns {boolean} False if there is no connection; the message is not sent then. */
    send(message: any): boolean;
    #private;
}
/**
 * Keeps one connection to the cluster. When its node fails, it connects to another one.
 *
 * Phases: `connecting` (until the node's `welcome`), `connected`, `waiting` (for the next attempt), and again
 * `connecting`. `refused`: nodes refuse the client's token, and the next attempt is far away. `stopped` before connect() and
 * after stop().
 */
export type Phase = "stopped" | "connecting" | "connected" | "waiting" | "refused";
