/** @param {string | Uint8Array} secret @returns {Uint8Array} Without the white space around it. */
export function keyOfSecret(secret: string | Uint8Array): Uint8Array;
/** @param {unknown} token @returns {string} For the Authorization header. Empty: the call is anonymous. */
export function bearerOf(token: unknown): string;
/**
 * @param {Record<string, any>} wanted The claims, and `ttlS`.
 * @param {{key: Uint8Array, keyId?: string, audience: string}} signer
 * @returns {string}
 */
export function signToken(wanted: Record<string, any>, { key, keyId, audience }: {
    key: Uint8Array;
    keyId?: string;
    audience: string;
}): string;
export type Kind = import("./arguments.js").Kind;
