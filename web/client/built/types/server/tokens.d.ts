/** @param {string | Uint8Array} secret @returns {Uint8Array} Without the white space around it. */
export function keyOfSecret(secret: string | Uint8Array): Uint8Array;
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
export function bearerOf(token: unknown): string;
