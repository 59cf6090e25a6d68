export function isSealed(value: any): value is Sealed;
export class Sealer {
    /**
     * @param {CryptoKey} key
     * @param {Crypto} crypto
     */
    constructor(key: CryptoKey, crypto: Crypto);
    /** @returns {Uint8Array} For one message. */
    newIv(): Uint8Array;
    /**
     * @param {Purpose} purpose
     * @param {Uint8Array} bytes
     * @param {Uint8Array} [iv] Never use one for two different messages.
     * @returns {Promise<Uint8Array>} 28 bytes more.
     */
    seal(purpose: Purpose, bytes: Uint8Array, iv?: Uint8Array): Promise<Uint8Array>;
    /**
     * @param {Purpose} purpose
     * @param {Uint8Array} sealed
     * @returns {Promise<Uint8Array | undefined>} Undefined if it was not made with this key and for this purpose, or was changed since.
     */
    open(purpose: Purpose, sealed: Uint8Array): Promise<Uint8Array | undefined>;
    /** @param {Purpose} purpose @param {string} text @returns {Promise<string>} Base64. */
    sealText(purpose: Purpose, text: string): Promise<string>;
    /** @param {Purpose} purpose @param {string} sealed @returns {Promise<string | undefined>} */
    openText(purpose: Purpose, sealed: string): Promise<string | undefined>;
    #private;
}
/**
 * The data of a stroke or a signal, as nodes see it. `files`: the hashes of the files that the data names. `inkmesh export` looks
 * for them.
 */
export type Purpose = "stroke" | "signal" | "name" | "file" | "copy" | "kept" | `${string} ${string}`;
/**
 * What a message is for. It is authenticated with the message, so a node cannot store a signal as a stroke. The channel is not part of
 * it: `inkmesh import` may bring a backup back under another name. Boards have keys of their own instead.
 */
export type Sealed = {
    sealed: string;
    files?: string[];
    indexed?: true;
};
