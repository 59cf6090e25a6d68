// A message as one line of JSON: `[message]`, or `[message, [[path, base64], ...], [[shared, path, packed], ...]]` with binary data and with values
// that JSON would change. The paths are outside of the message, so no value of an application can be mistaken for one of these.
// In the second list, a path continues the first `shared` keys of the one before.
import { base64Of, pack, unpack } from './values.js';

export const RESERVED_EVENTS = new Set([
  'connect',
  'connect_error',
  'disconnect',
  'disconnecting',
  'newListener',
  'removeListener',
]);

/** `/admin` for `admin`, as in io.of(). @param {string} name */
export const namespaceNamed = (name) => name.replace(/^\/?/, '/');

/**
 * @typedef {object} Targets The sockets that a message is for.
 * @property {string[]} [rooms] Without rooms: all sockets of the namespace.
 * @property {string[]} [except]
 *
 * @typedef {object} Fields
 * @property {'event' | 'join' | 'leave' | 'disconnect' | 'emit' | 'fetch' | 'sync' | 'answer' | 'session' | 'checkpoint' |
 *     'hello' | 'closed' | 'probe' | 'mute' | 'unmute'} type
 * @property {string} [nsp] The namespace.
 * @property {any} [data] The arguments of an event, the rooms to join or leave, a session, or the content of an answer.
 * @property {{volatile?: boolean, compress?: boolean, brief?: boolean}} [flags] Of an event. `brief`: `fetch` needs only ids and rooms.
 * @property {number} [count] The sender's number of an event that recovery can repeat: 1, 2, 3 and so on.
 * @property {number} [request] The sender's number of a message that wants answers, and the same number in these.
 * @property {number} [timeoutMs] How long the sender of a request waits.
 * @property {string} [to] The process that an answer is for.
 * @property {'done' | 'absent' | 'failed' | 'client'} [result] Of an answer. `client`: an acknowledgement, which follows `done`.
 *
 * @typedef {Fields & Targets} Message
 */

/**
 * @typedef {import('./values.js').Parser} Parser
 * @typedef {{path: (string | number)[], binary: unknown[], packed: unknown[], last?: (string | number)[]}} Walk
 */

/**
 * @param {Message} message
 * @param {Parser | boolean} [values] Keeps the values of `data` that JSON would change: see pack().
 * @returns {string} It has no line break.
 */
export function encode(message, values) {
  /** @type {Walk} */
  const walk = { path: ['data'], binary: [], packed: [] };
  const data = message.data === undefined ? undefined : detach(message.data, walk, values);
  const rest = data === message.data ? message : { ...message, data };
  return JSON.stringify(walk.binary.length + walk.packed.length > 0 ? [rest, walk.binary, walk.packed] : [rest]);
}

/**
 * Returns what JSON carries of a value, and adds the rest to the lists. Copies only the objects that change.
 *
 * @param {any} given
 * @param {Walk} walk
 * @param {Parser | boolean | undefined} values
 */
function detach(given, walk, values) {
  const { path } = walk;
  const packed = values && pack(given, values);
  if (packed) {
    const shared = path.findIndex((key, i) => key !== walk.last?.[i]);
    walk.packed.push([shared, path.slice(shared), packed]);
    walk.last = [...path];
    return jsonFormOf(given, walk);
  }
  if (given === null || typeof given !== 'object') return given;
  const value = typeof given.toJSON === 'function' && !isBinary(given) ? given.toJSON(`${path.at(-1)}`) : given;
  if (isBinary(value)) {
    walk.binary.push([[...path], base64Of(value)]);
    return null;
  }
  if (value === null || typeof value !== 'object') return value;
  const keys = Array.isArray(value) ? undefined : Object.keys(value);
  let copy;
  for (let i = 0; i < (keys ?? value).length; ++i) {
    const key = keys ? keys[i] : i;
    const inner = value[key];
    if (!values && typeof inner !== 'object') continue;
    path.push(key);
    const rest = detach(inner, walk, values);
    path.pop();
    if (Object.is(rest, inner)) continue;
    copy ??= keys ? { ...value } : [...value];
    copy[key] = rest;
  }
  if (typeof value.toJSON !== 'function') return copy ?? value;
  // JSON does not call toJSON() on the result of another.
  return keys ? { ...(copy ?? value), toJSON: undefined } : [...(copy ?? value)];
}

const isBinary = (/** @type {unknown} */ value) => value instanceof ArrayBuffer || ArrayBuffer.isView(value);

/** What stands in the place of a packed value, for servers that cannot unpack it. @param {unknown} value @param {Walk} walk */
function jsonFormOf(value, { path, binary }) {
  /** @type {Walk} */
  const walk = { path: [...path], binary: [], packed: [] };
  try {
    const form = detach(value, walk, false);
    JSON.stringify(form);
    binary.push(...walk.binary);
    return form;
  } catch {
    return String(value); // it is or contains a BigInt, or refers to itself
  }
}

/**
 * @param {string} line
 * @param {Parser} [parser]
 * @returns {Message} Binary data is in Buffers.
 * @throws {Error} If the line is no message.
 */
export function decode(line, parser) {
  const [message, binary = [], packed = []] = JSON.parse(line);
  if (typeof message?.type !== 'string' || !isList(message.rooms) || !isList(message.except)) {
    throw new TypeError('the line is no message');
  }
  for (const [path, base64] of binary) {
    replace(message, path, (old) => {
      if (old !== null || typeof base64 !== 'string') throw new TypeError('binary data is malformed');
      return Buffer.from(base64, 'base64');
    });
  }
  let path = [];
  for (const [shared, rest, value] of packed) {
    path = [...path.slice(0, shared), ...rest];
    replace(message, path, (old) => unpack(value, parser, old));
  }
  return message;
}

const isList = (/** @type {unknown} */ rooms) => rooms === undefined || Array.isArray(rooms);

/** Never reaches a prototype. @param {any} message @param {string[]} path @param {(old: unknown) => unknown} change */
function replace(message, path, change) {
  let parent = path[0] === 'data' ? message : undefined;
  for (const key of path.slice(0, -1)) parent = Object.hasOwn(parent ?? {}, key) ? parent[key] : undefined;
  if (Object(parent) !== parent) throw new TypeError('a value has no place in the message');
  const value = change(parent[path.at(-1)]);
  Object.defineProperty(parent, path.at(-1), { value, writable: true, enumerable: true, configurable: true });
}
