// For each call: its options, and the fields that it refuses. An option that is also listed as ambiguous is refused in snake case.
import { ANY, COUNT, DURATION, FLAG, FUNCTION, NAME, TABLE, TIME, TIMER, isBytes, refuse } from './arguments.js';

/** @typedef {import('./arguments.js').Kind} Kind */
/** @typedef {import('./arguments.js').Rules} Rules */

/** Nodes evaluate no condition of a write. */
const CONDITIONS = [
  'ifMatch',
  'ifNoneMatch',
  'ifUnmodifiedSince',
  'ifVersion',
  'ifEmpty',
  'ifNotExists',
  'expectedVersion',
  'expectedSeq',
  'dryRun',
  'validateOnly',
];
const RANGE = ['since', 'until', 'before', 'after'];
/** These select a version or a part of what is deleted. */
const PARTS = ['version', 'etag', 'since', 'until', 'after', 'strokes', 'ids', 'seq', 'prefix', 'filter', 'where'];
/** The client's settings decide how long a call takes. */
const DEADLINES = ['signal', 'timeout', 'timeoutMs'];

/** @type {Kind} */
function CERTIFICATES(value, name) {
  const textOf = (/** @type {any} */ one) => String(isBytes(one) ? Buffer.from(one) : one);
  if (value && ![value].flat().some((one) => textOf(one).includes('-----BEGIN')))
    refuse(name, 'a certificate in PEM: pass the text of the file, not its name');
  return value;
}

/** @type {Kind} Also as an ETag. Any other version, such as that of the caller's own record, differs from the document's. */
const VERSION = (value) => /^(?:W\/)?"?(\w+)"?$/.exec(String(value))?.[1];

/** @type {Kind} A time or a stroke in its place would name no page. */
const POSITION = (value, name) =>
  typeof value === 'string' || value === false ? value || undefined : refuse(name, 'the `before` of an earlier result');

/** @type {Kind} An empty filter would list everybody. */
const FILTER = (value, name) => (value === '' ? refuse(name, 'a string that is not empty') : NAME(value, name));

/** @type {Kind} */
function SIGNAL(value, name) {
  if (!value) return undefined;
  return [value, value.signal].find((one) => one?.aborted !== undefined) ?? refuse(name, 'an AbortSignal');
}

/** @type {Kind} */
const PERMANENT = (value, name) => FLAG(value, name) || refuse(name, 'true, because a deletion cannot be undone');

/** @type {Rules} */
export const CLIENT = {
  call: 'new Client()',
  options: {
    secret: ANY,
    keyId: ANY,
    audience: ANY,
    token: ANY,
    timeoutMs: TIMER,
    retryMs: DURATION,
    ca: CERTIFICATES,
  },
  ambiguous: ['timeout', 'timeoutMs', 'retryMs', 'keyId'],
};

/** @type {Rules} For an argument after the claims. */
export const TOKEN = {
  call: 'token()',
  refused: ['ttlS', 'ttl', 'ttlMs', 'ttlSeconds', 'expiresIn', 'notBefore'],
  ambiguous: ['expiresAt', 'maxAge', 'subject', 'jwtid', 'algorithm', 'audience', 'issuer', 'keyid'],
};

/** @type {Rules} */
export const PUBLISH = {
  call: 'publish()',
  options: { removes: TABLE, replace: FLAG, client: ANY, op: ANY },
  refused: CONDITIONS,
  ambiguous: ['ttl', 'expiresIn', 'expiresAt', 'ephemeral', ...DEADLINES, 'idempotencyKey'],
};

/** @type {Rules} */
export const HISTORY = {
  call: 'history()',
  options: { cursor: TABLE, partial: FLAG },
  ambiguousOptions: { last: COUNT, before: POSITION },
  ambiguous: ['since', 'until', 'after', 'removed', ...DEADLINES, 'limit'],
};

/** @type {Rules} */
export const DOCUMENT = {
  call: 'document()',
  options: { version: VERSION, partial: FLAG },
  ambiguous: [...DEADLINES, 'ifNoneMatch'],
};

/** @type {Rules} For an argument after the prefix. */
export const LIST = { call: 'a list', ambiguous: [...RANGE, ...DEADLINES, 'limit'] };

/** @type {Rules} */
export const CONNECTIONS = {
  call: 'connections()',
  options: { channel: FILTER, room: FILTER, user: FILTER },
  ambiguous: ['sub', 'userId', 'client', 'node', 'prefix', ...DEADLINES, 'limit'],
};

/** @type {Rules} */
export const REVOKE = {
  call: 'revoke()',
  options: { sub: ANY, jti: ANY, until: TIME, before: TIME },
  refused: [...CONDITIONS, 'issuedBefore', 'issuedAfter'],
  ambiguous: ['channel', 'room', 'since', 'after', 'except', ...DEADLINES],
};

/** @type {Rules} For an argument after the tokens. */
export const AFTER_REVOKE = { ...REVOKE, options: {}, ambiguous: [...REVOKE.ambiguous, 'before'] };

/** @type {Rules} */
export const DELETE = {
  call: 'delete()',
  options: { room: ANY },
  refused: [...CONDITIONS, 'olderThan', 'before', 'soft'],
  ambiguous: [...PARTS, 'user', 'client', ...DEADLINES],
};

/** @type {Rules} For an argument after the name that does not contain the name, and so is not the record of what is deleted. */
export const DELETE_OPTIONS = {
  ...DELETE,
  options: { permanent: PERMANENT },
  refused: [...DELETE.refused, ...PARTS, 'removes', 'cursor', 'keep'],
  ambiguous: ['user', 'client', 'op', 'origin', 'room', 'from', 'to', 'limit', ...DEADLINES],
};

/** The keys of a cursor or of `removes` are origins, such as `ws1~5k2m9x1q`. @param {unknown} value */
export const hasOrigins = (value) => Object.keys(value ?? {}).some((name) => name.includes('~'));

/** True for the values by which the library names strokes: a stroke, its ack, origins, or a list. @param {any} value */
export const namesStrokes = (value) =>
  Array.isArray(value)
    ? value.length > 0
    : typeof value === 'object' &&
      (hasOrigins(value) || /~/.test(value?.origin) || (Number.isInteger(value?.op) && Boolean(value.client)));

/** @type {Rules} */
export const FOLLOW = {
  call: 'follow()',
  options: {
    prefix: NAME,
    feed: FLAG,
    fromNow: FLAG,
    untilIdle: FLAG,
    everyMs: TIMER,
    signal: SIGNAL,
    roomOf: FUNCTION,
    onError: FUNCTION,
  },
  ambiguous: ['cursor', 'since', 'fromNow', 'untilIdle', 'everyMs', 'roomOf', 'onError'],
};

/** @type {Rules} */
export const ADD_CHANGES = { call: 'addChanges()', options: { reset: FLAG } };
