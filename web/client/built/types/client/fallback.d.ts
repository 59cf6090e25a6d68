/** Closes a socket without hearing of it again. @param {any} socket @param {boolean} [isGentle] It waits for the node's close frame. */
export function discard(socket: any, isGentle?: boolean): void;
export const SUBPROTOCOL: "inkmesh.v1";
/**
 * @typedef {import('./node_list.js').NodeEntry} NodeEntry
 * @typedef {{socket?: any, message?: Record<string, any>, code?: number, reason?: string}} Greeting The first message of a new socket, or
 *     how it was closed. None of them if the time was up.
 */
/**
 * Decides between WebSockets and HTTP. Its checks run beside the connection's own attempts, so they delay no failover.
 *
 * A failed handshake proves nothing, because the node may be dead or restarting. WebSockets count as blocked if that node then answers
 * over HTTP, a further handshake fails after that answer, and no other node has been reached meanwhile.
 */
export class Fallback {
    /** @param {import('./inkmesh_client.js').InkmeshClient} inkmesh @param {any} Socket */
    constructor(inkmesh: import("./inkmesh_client.js").InkmeshClient, Socket: any);
    /** Whether the connection uses HTTP. */
    isOn: boolean;
    /** The class of sockets over HTTP. Undefined if the client must not use any. */
    Socket: any;
    /** Checks now, if the client waits for WebSockets or for a proxy's consent. */
    hurry(): void;
    /** Discards the checks that are under way, because the client has a new connection, name or token. */
    restart(): void;
    /** The client is closed or refused. @param {boolean} [isByProxy] It was refused over HTTP, and has no token of its own. */
    stop(isByProxy?: boolean): void;
    /** Finds out what works at an address, and gives the connection a better socket if there is one. @param {NodeEntry} entry */
    check(entry: NodeEntry): Promise<void>;
    #private;
}
export type NodeEntry = import("./node_list.js").NodeEntry;
/**
 * The first message of a new socket, or
 *    how it was closed. None of them if the time was up.
 */
export type Greeting = {
    socket?: any;
    message?: Record<string, any>;
    code?: number;
    reason?: string;
};
