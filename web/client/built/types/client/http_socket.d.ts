/**
 * The class that does over HTTP what a class of WebSockets does. A wrapper or subclass may change messages, for example encrypt them,
 * so HTTP must not go around it. It has an equivalent only if it makes one, in its static function `overHttp`.
 *
 * @param {any} WebSocket
 * @param {import('./http_call.js').Network} network
 * @param {boolean} [isPlain] The class is known to leave messages as they are.
 * @returns {any} Undefined if there is none.
 */
export function socketOverHttp(WebSocket: any, network: import("./http_call.js").Network, isPlain?: boolean): any;
export const CLOSE_UNAUTHORIZED: 4401;
/** Not of the protocol: something else than a node has answered with 401, or with 403. */
export const CLOSE_PROXY_UNAUTHORIZED: 4491;
export const CLOSE_PROXY_FORBIDDEN: 4493;
