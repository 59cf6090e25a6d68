// The options of each call. Any other one is a TypeError.
import { ANY, COUNT, DURATION, FLAG, FUNCTION, NAME, TABLE, TIME, TIMER, isBytes, refuse } from './arguments.js';

/** @typedef {import('./arguments.js').Kind} Kind */

/** @type {Kind} */
function CERTIFICATES(value, name) {
  const textOf = (/** @type {any} */ one) => String(isBytes(one) ? Buffer.from(one) : one);
  if (value && ![value].flat().some((one) => textOf(one).includes('-----BEGIN')))
    refuse(name, 'a certificate in PEM: pass the text of the file, not its name');
  return value;
}

/** @type {Kind} Also as an ETag. Any other version differs from the document's. */
const VERSION = (value) => /^(?:W\/)?"?(\w+)"?$/.exec(String(value))?.[1];

/** @type {Kind} A time or a stroke in its place would name no page. */
const POSITION = (value, name) =>
  typeof value === 'string' || value === false ? value || undefined : refuse(name, 'the `before` of an earlier result');

/** @type {Kind} An empty filter would list everybody. */
const FILTER = (value, name) => (value === '' ? refuse(name, 'a string that is not empty') : NAME(value, name));

/** @type {Kind} */
const SIGNAL = (value, name) => (value.aborted === undefined ? refuse(name, 'an AbortSignal') : value);

export const CLIENT = {
  secret: ANY,
  keyId: ANY,
  audience: ANY,
  token: ANY,
  timeoutMs: TIMER,
  retryMs: DURATION,
  ca: CERTIFICATES,
};
export const PUBLISH = { removes: TABLE, replace: FLAG, client: ANY, op: ANY, retry: FLAG };
/** A received stroke may be passed to publish() as its options. These fields of it have no effect. */
export const RECEIVED = ['type', 'channel', 'origin', 'first', 'seq', 'ts', 'user', 'duplicate', 'data'];
export const HISTORY = { cursor: TABLE, last: COUNT, before: POSITION, removed: FLAG, partial: FLAG };
export const PAGE = { last: COUNT, before: POSITION, partial: FLAG };
export const SHAPES = { partial: FLAG };
export const DOCUMENT = { version: VERSION, partial: FLAG };
export const CONNECTIONS = { channel: FILTER, room: FILTER, user: FILTER };
export const REVOKE = { sub: ANY, jti: ANY, until: TIME, before: TIME };
export const ROOM = { room: ANY };
export const ADD_CHANGES = { reset: FLAG };
export const FOLLOW = {
  prefix: NAME,
  feed: FLAG,
  fromNow: FLAG,
  untilIdle: FLAG,
  everyMs: TIMER,
  signal: SIGNAL,
  roomOf: FUNCTION,
  onError: FUNCTION,
};
