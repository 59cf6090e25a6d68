/**
 * Throws an InkmeshError unless nodes accept a name.
 *
 * @param {string} name
 * @param {number} most Characters.
 * @param {string} [code]
 * @returns {string} The name.
 */
export function checkName(name: string, most: number, code?: string): string;
/**
 * Throws an InkmeshError if a value is too large for nodes.
 *
 * @param {string} name For the error.
 * @param {unknown} value
 * @param {number} most Bytes as JSON.
 * @returns {string} The JSON.
 */
export function checkSize(name: string, value: unknown, most: number): string;
/** A request that a node, or this library, refused. `code` is an error code of the protocol. */
export class InkmeshError extends Error {
    /**
     * @param {string} code
     * @param {string} message
     * @param {{trouble?: string, limit?: number}} [cause]
     */
    constructor(code: string, message: string, cause?: {
        trouble?: string;
        limit?: number;
    });
    code: string;
    /** With `unavailable`: the temporary error of the last node that answered, such as `storage_full`. */
    trouble: string;
    /** The drawing's size limit in bytes, if that was reached. */
    limit: number;
}
export function isTemporary(code: any): boolean;
export function isName(name: any, most: any): boolean;
export function checkChannel(channel: any): string;
