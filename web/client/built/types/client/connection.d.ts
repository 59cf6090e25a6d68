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
    /**
     * Continues on a socket that a node has welcomed. If there is a connection, the phase stays `connected`.
     *
     * @param {import('./node_list.js').NodeEntry} entry
     * @param {any} socket
     * @param {Record<string, any>} welcome
     */
    adopt(entry: import("./node_list.js").NodeEntry, socket: any, welcome: Record<string, any>): void;
    /**
     * Whether a close code means that the client has no access. A proxy's refusal counts only if the proxy may be the source of the token.
     * Other proxies refuse HTTP requests although they let handshakes through, and filters answer everything with 403. So before the
     * first `welcome`, only 401 counts.
     *
     * @param {number | undefined} code
     */
    isRefusal(code: number | undefined): boolean;
    /**
     * One new token is tried. If that is refused too, the next attempt is far away. A client that was welcomed without a token of its own
     * may have had one from a proxy, which adds a new one to the next handshake.
     *
     * @param {string} reason
     * @param {boolean} [isOverHttp]
     */
    refuse(reason: string, isOverHttp?: boolean): void;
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
