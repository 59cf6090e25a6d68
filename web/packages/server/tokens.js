// Signs tokens. One that nodes would refuse is reported here, because otherwise only a user's page would see the error.
import { createHmac } from 'node:crypto';
import { TABLE, YEAR_10000_MS, isBytes, jsonOf, refuse, warnOnce } from './arguments.js';

const TOKEN_BYTES_MAX = 8192;
const DEFAULT_TTL_S = 3600;
const YEAR_S = 366 * 86_400;

/** For these, null is the same as absent. */
const OURS = ['sub', 'name', 'color', 'jti', 'channels', 'rooms', 'aud', 'iat', 'nbf', 'exp', 'ttlS'];
/** Nodes ignore these claims. Without ours, the token would be valid at other times than the caller asks for. */
const REFUSED = { ttl: 'ttlS', ttlS: 'ttlS', ttlMs: 'ttlS', ttlSeconds: 'ttlS', expiresIn: 'ttlS', notBefore: 'nbf' };
/** These may be the application's own. If not, the token expires at another time, or cannot be revoked. */
const DOUBTFUL = { expiresAt: 'ttlS', maxAge: 'ttlS', subject: 'sub', userId: 'sub', jwtid: 'jti' };

/** @param {string | Uint8Array} secret @returns {Uint8Array} Without the white space around it. */
export function keyOfSecret(secret) {
  const bytes = Buffer.from(isBytes(secret) ? secret : (secret.trim?.() ?? refuse('secret', 'a string or a Buffer')));
  const key = Buffer.from(bytes.toString('latin1').replace(/^[\t-\r ]+|[\t-\r ]+$/g, ''), 'latin1');
  if (key.length < 32)
    throw new TypeError('the secret must have at least 32 bytes: pass the text of the file, not its name');
  return key;
}

/** @param {unknown} token @returns {string} For the Authorization header. Empty: the call is anonymous. */
export const bearerOf = (token) => String(isBytes(token) ? Buffer.from(token) : token || '').trim();

/** Nodes take an empty list too, which is how PHP writes an empty map. @param {unknown} value */
const isRights = (value) =>
  typeof value === 'object' &&
  Object.values(value).every((right) => !Array.isArray(value) && ['none', 'read', 'write', 'admin'].includes(right));

/** The highest right counts, so `none` cannot make an exception to a prefix. @param {Record<string, string>} rights */
function hasException(rights) {
  const prefixes = Object.keys(rights).filter((pattern) => pattern.endsWith('*') && rights[pattern] !== 'none');
  const isCovered = (/** @type {string} */ pattern) =>
    prefixes.some((prefix) => pattern.startsWith(prefix.slice(0, -1)));
  return Object.keys(rights).some((pattern) => rights[pattern] === 'none' && isCovered(pattern));
}

/** @param {Record<string, any>} claims As nodes will read them. */
function checkClaims(claims) {
  const isSet = (/** @type {string} */ name) => name === 'exp' || (claims[name] ?? null) !== null;
  for (const name of ['sub', 'name', 'color', 'jti'].filter(isSet)) {
    if (typeof claims[name] !== 'string') refuse(name, 'a string');
  }
  if (claims.sub && Buffer.byteLength(claims.sub) > 128) refuse('sub', 'a string of up to 128 bytes');
  if (claims.sub && Buffer.byteLength(claims.color ?? '') > 32) refuse('color', 'a string of up to 32 bytes');
  for (const name of ['exp', 'iat', 'nbf'].filter(isSet)) {
    if (typeof claims[name] !== 'number' || claims[name] < 0 || 1000 * claims[name] > YEAR_10000_MS)
      refuse(name, 'seconds since 1970 (not milliseconds)');
  }
  for (const name of ['channels', 'rooms'].filter(isSet)) {
    if (!isRights(claims[name])) refuse(name, "rights such as { drawing_7: 'write' }, with read, write or admin");
    if (hasException(claims[name]))
      refuse(name, 'without none for a name that a prefix grants, because the highest right counts');
  }
  if (!claims.channels && !claims.rooms)
    throw new TypeError("a token needs channels or rooms, as in token({ sub: 'u42', channels: { a: 'write' } })");
}

/** @param {string} name */
const camelCase = (name) => name.replace(/(?<=[a-z])_([a-z])/g, (_, letter) => letter.toUpperCase());

/** @param {Record<string, unknown>} given */
function checkNames(given) {
  const has = (/** @type {string} */ ours) => ours in given || (ours === 'ttlS' && 'exp' in given);
  for (const [name, value] of Object.entries(given)) {
    const list = [REFUSED, DOUBTFUL].find((one) => Object.hasOwn(one, camelCase(name)));
    const ours = list?.[camelCase(name)];
    if (!ours || has(ours) || value === null) continue;
    const text = `nodes would ignore the claim ${name}: use ${ours}`;
    if (list === REFUSED) throw new TypeError(text);
    warnOnce(text);
  }
  if ('exp' in given && 'ttlS' in given) throw new TypeError('token() takes either exp or ttlS');
}

/** @param {unknown} ttlS @param {number} now */
function expiryOf(ttlS, now) {
  const seconds = ttlS === undefined || ttlS === '' ? DEFAULT_TTL_S : Number(ttlS);
  if (!Number.isFinite(seconds) || Math.abs(seconds - now) < YEAR_S || 1000 * (now + seconds) > YEAR_10000_MS)
    refuse('ttlS', 'a number of seconds from now, not a point in time');
  return now + seconds;
}

/**
 * @param {Record<string, any>} wanted The claims, and `ttlS`.
 * @param {{key: Uint8Array, keyId?: string, audience: string}} signer
 * @returns {string}
 */
export function signToken(wanted, { key, keyId, audience }) {
  const fields = Object.entries({ ...wanted, ttlS: wanted?.ttlS });
  const given = Object.fromEntries(
    fields.filter(([name, value]) => (OURS.includes(name) ? (value ?? undefined) : value) !== undefined),
  );
  checkNames(given);
  for (const name of ['channels', 'rooms']) TABLE(given[name], name);
  const { ttlS, ...own } = given;
  const now = Math.floor(Date.now() / 1000);
  const claims = { aud: audience, iat: now, exp: own.exp ?? expiryOf(ttlS, now), ...own };
  checkClaims(JSON.parse(JSON.stringify(claims)));
  const signed = [{ alg: 'HS256', typ: 'JWT', kid: keyId }, claims]
    .map((part) => Buffer.from(jsonOf(part)).toString('base64url'))
    .join('.');
  const token = `${signed}.${createHmac('sha256', key).update(signed).digest('base64url')}`;
  if (token.length > TOKEN_BYTES_MAX)
    throw new TypeError(
      `the token has ${token.length} bytes, but nodes accept ${TOKEN_BYTES_MAX}: grant a prefix such as team7:*`,
    );
  return token;
}
