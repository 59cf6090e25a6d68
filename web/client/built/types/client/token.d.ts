/**
 * Provides the token for connections and HTTP requests. A function of the application is called when there is no valid token, and
 * again before the token of the open connection expires.
 *
 * @typedef {string | undefined} Token
 */
export class TokenSource {
    /**
     * @param {Token | (() => Token | Promise<Token>)} given
     * @param {import('./inkmesh_client.js').InkmeshClient} inkmesh
     */
    constructor(given: Token | (() => Token | Promise<Token>), inkmesh: import("./inkmesh_client.js").InkmeshClient);
    _given: string | (() => Token | Promise<Token>);
    /** Uses another token or function. */
    replace(given: any): void;
    /** @returns {Promise<Token>} Rejects if the function fails. */
    get(): Promise<Token>;
    /** A node accepted the token, which expires in `seconds`. */
    accepted(seconds: any): void;
    /** A node refused the token. Returns true if the function may provide another one. */
    refused(): boolean;
    /** The connection is lost or closed. */
    stop(): void;
    /**
     * Offers a new token on the open connection. The last one stays in use until a node has accepted it.
     *
     * @param {(error: Error) => void} [refused]
     */
    renew(refused?: (error: Error) => void): Promise<void>;
    #private;
}
/**
 * Provides the token for connections and HTTP requests. A function of the application is called when there is no valid token, and
 * again before the token of the open connection expires.
 */
export type Token = string | undefined;
