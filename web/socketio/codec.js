// A message as one line of JSON: `[message]`, or `[message, [[path, base64], ...]]` if it has binary data. The paths are outside of
// the message, so no value of an application can be mistaken for binary data.

/**
 * @typedef {object} Targets The sockets that a message is for.
 * @property {string[]} [rooms] Without rooms: all sockets of the namespace.
 * @property {string[]} [except]
 *
 * @typedef {object} Fields
 * @property {'event' | 'join' | 'leave' | 'disconnect' | 'emit' | 'fetch' | 'sync' | 'answer' | 'session' | 'closed'} type
 * @property {string} [nsp] The namespace.
 * @property {any} [data] The arguments of an event, the rooms to join or leave, a session, or the content of an answer.
 * @property {{volatile?: boolean, compress?: boolean}} [flags] Of an event.
 * @property {number} [count] The sender's number of an event that recovery can repeat: 1, 2, 3 and so on.
 * @property {number} [request] The sender's number of a message that wants answers, and the same number in these.
 * @property {string} [to] The process that an answer is for.
 * @property {'done' | 'absent' | 'failed' | 'client'} [result] Of an answer. `client`: an acknowledgement, which follows `done`.
 *
 * @typedef {Fields & Targets} Message
 */

/** @typedef {[path: string[], base64: string]} Attachment */

/**
 * @param {Message} message
 * @returns {string} It has no line break.
 */
export function encode(message) {
  /** @type {Attachment[]} */
  const attachments = [];
  const rest = detach(message, [], attachments);
  return JSON.stringify(attachments.length > 0 ? [rest, attachments] : [rest]);
}

/**
 * Moves binary data to `attachments`. Copies only the objects that have some.
 *
 * @param {any} given
 * @param {string[]} path
 * @param {Attachment[]} attachments
 */
function detach(given, path, attachments) {
  if (given === null || typeof given !== 'object') return given;
  if (given instanceof ArrayBuffer || ArrayBuffer.isView(given)) {
    const bytes = ArrayBuffer.isView(given)
      ? Buffer.from(given.buffer, given.byteOffset, given.byteLength)
      : Buffer.from(given);
    attachments.push([[...path], bytes.toString('base64')]);
    return null;
  }
  const value = typeof given.toJSON === 'function' ? given.toJSON() : given;
  if (value === null || typeof value !== 'object') return given;
  let copy;
  for (const key of Object.keys(value)) {
    const inner = value[key];
    if (inner === null || typeof inner !== 'object') continue;
    path.push(key);
    const rest = detach(inner, path, attachments);
    path.pop();
    if (rest === inner) continue;
    copy ??= Array.isArray(value) ? [...value] : { ...value, toJSON: value === given ? value.toJSON : undefined };
    copy[key] = rest;
  }
  return copy ?? given;
}

/**
 * @param {string} line
 * @returns {Message} Binary data is in Buffers.
 * @throws {Error} If the line is no message.
 */
export function decode(line) {
  const [message, attachments = []] = JSON.parse(line);
  const isList = (/** @type {unknown} */ rooms) => rooms === undefined || Array.isArray(rooms);
  if (typeof message?.type !== 'string' || !isList(message.rooms) || !isList(message.except)) {
    throw new TypeError('the line is no message');
  }
  for (const [path, base64] of attachments) {
    let parent;
    let value = message;
    for (const key of path) {
      if (!Object.hasOwn(value, key)) throw new TypeError('binary data has no place in the message');
      [parent, value] = [value, value[key]];
    }
    if (value !== null || typeof base64 !== 'string') throw new TypeError('binary data is malformed');
    parent[path.at(-1)] = Buffer.from(base64, 'base64');
  }
  return message;
}
