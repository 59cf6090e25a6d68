// Signs tokens, and checks those that the caller supplies. A mistake is reported here, because otherwise only a user's page would see it.
import { createHmac } from 'node:crypto';
import { OBJECT, TEXT, YEAR_10000_MS, check, isObject, jsonOf, warnOnce } from './arguments.js';

/** @typedef {import('./arguments.js').Kind} Kind */

const TOKEN_BYTES_MAX = 8192;
const YEAR_S = 366 * 86_400;

/** @type {Kind} */
const RIGHTS = [
  "rights such as { drawing_7: 'write' }, with read, write or admin",
  (value) =>
    isObject(value) && Object.values(value).every((right) => ['read', 'write', 'admin', undefined].includes(right)),
];
/** @type {Kind} */
const SECONDS = [
  'seconds since 1970 (not milliseconds)',
  (value) => typeof value === 'number' && value >= 0 && 1000 * value <= YEAR_10000_MS,
];
/** @type {Record<string, Kind>} */
const CLAIMS = {
  sub: ['a string of up to 128 bytes', (value) => typeof value === 'string' && Buffer.byteLength(value) <= 128],
  color: ['a string of up to 32 bytes', (value) => typeof value === 'string' && Buffer.byteLength(value) <= 32],
  name: TEXT,
  jti: TEXT,
  channels: RIGHTS,
  rooms: RIGHTS,
  exp: SECONDS,
  iat: SECONDS,
  nbf: SECONDS,
};

/** Applications may add their own claims, but these names are mistakes if they stand in place of ours. */
const LOOKALIKES = {
  ttlS: /^(ttl|expir(es|y|ation)|lifetime|max_?age|valid_?(for|until)|until$)/i,
  sub: /^(subject|user(_?id)?)$/i,
  jti: /^(jwt|token)_?id$/i,
  nbf: /^not_?before$/i,
  channels: /^channel$/,
  rooms: /^room$/,
  color: /^colour$/,
};

/** @param {string | Uint8Array} secret @returns {Uint8Array} Without the white space around it. */
export function keyOfSecret(secret) {
  const bytes = typeof secret === 'string' ? Buffer.from(secret.trim()) : Buffer.from(secret);
  const key = Buffer.from(bytes.toString('latin1').replace(/^[\t-\r ]+|[\t-\r ]+$/g, ''), 'latin1');
  if (key.length < 32)
    throw new TypeError('the secret must have at least 32 bytes: pass the text of the file, not its name');
  return key;
}

/** @param {unknown} token @returns {string} For the Authorization header. Empty: the call is anonymous. */
export function bearerOf(token) {
  const text = token instanceof Uint8Array ? Buffer.from(token).toString() : (token ?? '');
  if (typeof text !== 'string' || !/^[!-~]*$/.test(text.trim()))
    throw new TypeError('token must be one line of ASCII, without spaces and without "Bearer"');
  return text.trim();
}

/** @param {Record<string, unknown>} claims */
function checkClaims(claims) {
  for (const [name, value] of Object.entries(claims)) {
    if (Object.hasOwn(CLAIMS, name)) check(name, value, CLAIMS[name]);
    const meant = Object.keys(LOOKALIKES).find((ours) => !(ours in claims) && LOOKALIKES[ours].test(name));
    const isOwn = meant === 'ttlS' ? 'exp' in claims : ['channels', 'rooms'].includes(meant) && !isObject(value);
    if (!meant || isOwn) continue;
    const text = `nodes would ignore the claim ${name}: use ${meant}`;
    // The application may read its own user claim from a token that is anonymous for the nodes.
    if (meant !== 'sub') throw new TypeError(text);
    warnOnce(text);
  }
  if (!claims.channels && !claims.rooms)
    throw new TypeError("a token needs channels or rooms, as in token({ sub: 'u42', channels: { a: 'write' } })");
  if ('exp' in claims && 'ttlS' in claims) throw new TypeError('a token takes either exp or ttlS');
}

/**
 * @param {Record<string, any>} wanted The claims, and `ttlS`.
 * @param {{key: Uint8Array, keyId?: string, audience: string}} signer
 * @returns {string}
 */
export function signToken(wanted, { key, keyId, audience }) {
  check('the argument of token()', wanted, OBJECT);
  const given = Object.fromEntries(Object.entries(wanted).filter(([, value]) => value !== undefined && value !== null));
  checkClaims(given);
  const { ttlS = 3600, ...claims } = given;
  const now = Math.floor(Date.now() / 1000);
  if (!Number.isFinite(ttlS) || Math.abs(ttlS - now) < YEAR_S || 1000 * (now + ttlS) > YEAR_10000_MS)
    throw new TypeError('ttlS must be a number of seconds from now, not a point in time or a string');
  const signed = [
    { alg: 'HS256', typ: 'JWT', kid: keyId },
    { aud: audience, iat: now, exp: now + ttlS, ...claims },
  ]
    .map((part) => Buffer.from(jsonOf(part)).toString('base64url'))
    .join('.');
  const token = `${signed}.${createHmac('sha256', key).update(signed).digest('base64url')}`;
  if (token.length > TOKEN_BYTES_MAX)
    throw new TypeError(
      `the token has ${token.length} bytes, but nodes accept ${TOKEN_BYTES_MAX}: grant a prefix such as team7:*`,
    );
  return token;
}
