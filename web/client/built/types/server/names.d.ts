/**
 * The `channel` that lists and the feed give a document. For a long name it is all that they have.
 *
 * @param {string} room
 * @returns {string}
 */
export function channelOfRoom(room: string): string;
/**
 * @param {string} path
 * @param {Record<string, string | number | object | null | undefined>} query Empty values are left out, and objects become JSON.
 */
export function withQuery(path: string, query: Record<string, string | number | object | null | undefined>): string;
export function channelPath(channel: string): string;
export function documentPath(room: string): string;
export function documentPathOfChannel(channel: string): string | undefined;
