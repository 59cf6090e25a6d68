/**
 * The right of one channel to keep an HTTP request open. All tabs of a site share these rights, and the channels that were opened or
 * looked at last have them. Outside browsers there is no limit.
 *
 * Each turn lists the claims that it has received. It knows all that are newer than its own, which is enough to tell when to give way.
 */
export class Turn {
    /** @param {() => void} lost Is called when the open request must end. */
    constructor(lost: () => void);
    /** @returns {boolean} Whether a request may stay open now. */
    take(): boolean;
    close(): void;
    #private;
}
