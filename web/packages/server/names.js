// The names of channels and rooms in addresses.
import { createHash } from 'node:crypto';

const ROOM = 'yjs:';
const LONG_ROOM = 'yjs:::';

/**
 * The `channel` that lists and the feed give a document. For a long name it is all that they have.
 *
 * @param {string} room
 * @returns {string}
 */
export function channelOfRoom(room) {
  const escaped = Buffer.from(room)
    .toString('latin1')
    .replace(/[^\w.-]/g, (byte) => `:${byte.charCodeAt(0).toString(16).padStart(2, '0')}`);
  return escaped.length <= 124 ? ROOM + escaped : LONG_ROOM + createHash('sha256').update(room).digest('hex');
}

/** @param {string} name */
export function part(name, kind = 'a channel or room') {
  if (typeof name !== 'string' || !name) throw new TypeError(`${kind} must be a string that is not empty`);
  return encodeURIComponent(name);
}

/** @param {string} channel */
export const channelPath = (channel) => `/channels/${part(channel)}`;

/** @param {string} room */
export const documentPath = (room) => `/documents/${part(room)}`;

/**
 * The address of a document, also if its name is not UTF-8.
 *
 * @param {string} channel
 * @returns {string | undefined} Nothing if the channel has only the digest of a long name.
 */
export const documentPathOfChannel = (channel) =>
  channel.startsWith(LONG_ROOM) ? undefined : `/documents/${channel.slice(ROOM.length).replaceAll(':', '%')}`;

/**
 * @param {string} path
 * @param {Record<string, string | number | object | null | undefined>} query Empty values are left out, and objects become JSON.
 */
export function withQuery(path, query) {
  const given = Object.entries(query)
    .filter(([, value]) => (value ?? '') !== '')
    .map(([name, value]) => `${name}=${encodeURIComponent(typeof value === 'string' ? value : JSON.stringify(value))}`);
  return given.length > 0 ? `${path}?${given.join('&')}` : path;
}
