// The cache that offline.js fills and offline_worker.js reads. Its keys are addresses without a query.

/** The pages that it may have, by their paths below the home address. The first is the board. */
export const PAGES = ['', 'boards', 'encrypted', 'mesh', 'pad', 'text'];
/** An empty entry with this path says that the bare address leads to the start page, as it does in a cluster with sign-in. */
export const DOOR = 'door';

/** @param {string} home The address below which a node has its pages. */
export const cacheNameOf = (home) => `inkmesh ${home}`;
