/** @param {string | Uint8Array} secret @returns {Uint8Array} Without the white space around it. */
export function keyOfSecret(secret: string | Uint8Array): Uint8Array;
/**
 * @param {Record<string, any>} wanted The claims, and `ttlS`.
 * @param {{key: Uint8Array, keyId?: string, audience: string}} signer
 * @param {unknown} options What the caller has passed after the claims, as other libraries take it.
 * @returns {string}
 */
export function signToken(wanted: Record<string, any>, { key, keyId, audience }: {
    key: Uint8Array;
    keyId?: string;
    audience: string;
}, options: unknown): string;
export function bearerOf(token: unknown): string;
