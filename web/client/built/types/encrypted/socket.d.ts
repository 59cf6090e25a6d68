/**
 * What the client uses of a WebSocket: that of browsers has it, and that of the package `ws`.
 *
 * @typedef {new (url: string, protocols?: string[]) => {
 *   onopen: any,
 *   onmessage: any,
 *   onclose: any,
 *   onerror: any,
 *   readonly readyState: number,
 *   readonly bufferedAmount: number,
 *   send(data: string): void,
 *   close(code?: number, reason?: string): void,
 * }} WebSocketClass
 *
 * @param {WebSocketClass} WebSocket
 * @param {import('./strokes.js').Strokes} strokes
 * @param {import('./sealer.js').Sealer} sealer
 * @param {import('./reading.js').Reading} reading
 * @param {typeof globalThis.fetch} [fetch] One that does not encrypt.
 * @returns {WebSocketClass}
 */
export function encryptedSocket(WebSocket: WebSocketClass, strokes: import("./strokes.js").Strokes, sealer: import("./sealer.js").Sealer, reading: import("./reading.js").Reading, fetch?: typeof globalThis.fetch): WebSocketClass;
/**
 * What the client uses of a WebSocket: that of browsers has it, and that of the package `ws`.
 */
export type WebSocketClass = new (url: string, protocols?: string[]) => {
    onopen: any;
    onmessage: any;
    onclose: any;
    onerror: any;
    readonly readyState: number;
    readonly bufferedAmount: number;
    send(data: string): void;
    close(code?: number, reason?: string): void;
};
