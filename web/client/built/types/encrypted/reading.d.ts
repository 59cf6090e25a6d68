/**
 * What a page cannot read, and why.
 *
 * @typedef {object} Unread
 * @property {boolean} wrongKey Nothing on the board can be read: it has another key.
 * @property {boolean} otherKey Only this client's own strokes can be read: others draw with another key, and do not see them.
 * @property {number} sealed Strokes that were encrypted with another key.
 * @property {number} plain Strokes that are not encrypted, for example of a program that does not know that it must.
 */
/** Counts the strokes that cannot be read. */
export class Reading {
    /** @param {(unread: Unread) => void} changed */
    constructor(changed: (unread: Unread) => void);
    wrongKey: boolean;
    /** All that was on the board when it was opened is here. */
    isOpen: boolean;
    /** For restore(), because nodes do not send the strokes again that are in the browser's copy of the board. */
    kept(channel: any): {
        hasRead: boolean;
        sealed: any[];
        plain: any[];
    };
    restore(channel: any, { hasRead, sealed, plain }: {
        hasRead: any;
        sealed: any;
        plain: any;
    }): void;
    /** A stroke was read that others have drawn. */
    succeeded(): void;
    /** @param {boolean} isNew This page has drawn it before the board was open. Others may have begun the board with another key. */
    readOwn(isNew: boolean): void;
    /**
     * A stroke cannot be read.
     *
     * @param {string} channel
     * @param {string} origin
     * @param {number} seq
     * @param {boolean} isSealed
     */
    failed(channel: string, origin: string, seq: number, isSealed: boolean): void;
    /** @param {string} channel @param {Record<string, [number, number][]>} removes Numbers of strokes, by origin. */
    removed(channel: string, removes: Record<string, [number, number][]>): void;
    /** The copy in this browser has another key. That counts until a node has sent the board. */
    copyFailed(): void;
    /**
     * Called when the node has sent what it has of the board.
     *
     * @param {boolean} isComplete False if strokes may follow that other nodes have.
     */
    opened(isComplete: boolean): void;
    #private;
}
/**
 * What a page cannot read, and why.
 */
export type Unread = {
    /**
     * Nothing on the board can be read: it has another key.
     */
    wrongKey: boolean;
    /**
     * Only this client's own strokes can be read: others draw with another key, and do not see them.
     */
    otherKey: boolean;
    /**
     * Strokes that were encrypted with another key.
     */
    sealed: number;
    /**
     * Strokes that are not encrypted, for example of a program that does not know that it must.
     */
    plain: number;
};
