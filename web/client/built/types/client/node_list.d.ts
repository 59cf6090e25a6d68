/**
 * The WebSocket address of a node.
 *
 * @param {string | URL} given The address of its pages, which may have a path of their own, behind a load balancer. Or that of its
 *     WebSocket, of `/status`, or of a page with a query or a fragment. Without these, `/pad` may be the load balancer's path.
 * @param {boolean} [keepsPath] The address is that of the WebSocket if it ends with `/ws`, or has `ws:` or `wss:` and any path.
 * @param {string} [protocol] Of an address without one, such as "127.0.0.1:8081".
 */
export function webSocketUrl(given: string | URL, keepsPath?: boolean, protocol?: string): string;
/**
 * The addresses of the nodes, and the choice of the next one to try.
 *
 * @typedef {object} NodeEntry
 * @property {string} url The WebSocket address.
 * @property {string} [id] The node's id, if known.
 * @property {boolean} [given] True if the caller gave the address. Others are forgotten when nodes do not report them any more.
 * @property {number} failedAt When it failed last, in the clock's milliseconds. -1 if it never failed. Plus SENT_AWAY_MS if it has
 *     sent this client away.
 * @property {number} order Of nodes with the same `failedAt`, the one with the lowest number is tried first.
 */
/** Until an attempt at another node fails, a node that has sent this client away comes after all that have failed. */
export const SENT_AWAY_MS: 10000000000000;
export class NodeList {
    /**
     * @param {string[]} urls At least one.
     * @param {() => number} [random]
     */
    constructor(urls: string[], random?: () => number);
    /** @type {NodeEntry[]} */
    entries: NodeEntry[];
    /**
     * Takes over the `nodes` of a /status answer.
     *
     * @param {{id: string, client: string}[]} nodes `client` is "host:port", or a URL such as "https://draw.example.org/draw".
     * @param {string} asked The address that answered. It provides the scheme, and the host for nodes that report 0.0.0.0.
     */
    learn(nodes: {
        id: string;
        client: string;
    }[], asked: string): void;
    /**
     * Records a failure of an address, and of all other addresses of the same node.
     *
     * @param {NodeEntry} entry
     * @param {number} time Now, plus SENT_AWAY_MS if the node has sent this client away.
     * @param {boolean} [isAttempt] The node could not be reached. Maybe no other is left than those that have sent this client away.
     */
    failed(entry: NodeEntry, time: number, isAttempt?: boolean): void;
    /**
     * The addresses in the order in which to try them: the oldest failure first, then the caller's own. The rest is random, so that
     * the clients of a dead node spread over the other nodes.
     */
    get ranked(): NodeEntry[];
    #private;
}
export function httpUrl(url: any, path: any): any;
/**
 * The addresses of the nodes, and the choice of the next one to try.
 */
export type NodeEntry = {
    /**
     * The WebSocket address.
     */
    url: string;
    /**
     * The node's id, if known.
     */
    id?: string;
    /**
     * True if the caller gave the address. Others are forgotten when nodes do not report them any more.
     */
    given?: boolean;
    /**
     * When it failed last, in the clock's milliseconds. -1 if it never failed. Plus SENT_AWAY_MS if it has
     * sent this client away.
     */
    failedAt: number;
    /**
     * Of nodes with the same `failedAt`, the one with the lowest number is tried first.
     */
    order: number;
};
