/** @typedef {'rate_limited' | 'unavailable' | 'storage_full' | 'drawing_frozen'} Trouble Why a node delays a request. */

/** A request that a node, or this library, refused. `code` is an error code of the protocol. */
export class InkmeshError extends Error {
  /**
   * @param {string} code
   * @param {string} message
   * @param {{trouble?: Trouble, limit?: number}} [cause]
   */
  constructor(code, message, cause) {
    super(`${code}: ${message}`);
    this.name = 'InkmeshError';
    this.code = code;
    /** With `unavailable`: the temporary error of the last node that answered, such as `storage_full` or `drawing_frozen`. */
    this.trouble = cause?.trouble;
    /** The drawing's size limit in bytes, if that was reached. */
    this.limit = cause?.limit;
  }
}

/**
 * Reads the reason of a close frame or of a Yjs denial, such as `the drawing is full [drawing_full 1024]`.
 *
 * @param {string} [reason]
 * @returns {{text: string, problem?: string, limit?: number}} `problem`: its code. `limit`: in bytes.
 */
export function parseReason(reason = '') {
  const [, text = reason, problem, limit] = /^(.*) \[(\w+)(?: (\d+))?\]$/s.exec(reason) ?? [];
  return { text, problem, limit: limit && +limit };
}

/** The `problem` of a change that waits because its drawing is frozen. */
export const FROZEN = 'drawing_frozen';

/** True if the same request may succeed later. */
export const isTemporary = (code) => ['rate_limited', 'unavailable', 'storage_full'].includes(code);

/** What a temporary error says to the application. @param {{code?: string, problem?: string}} error */
export const troubleOf = ({ code, problem }) => (problem === FROZEN ? problem : code);

/** Whether nodes accept a name of at most so many characters. */
export const isName = (name, most) => /^[\w.:-]+$/.test(name) && !(name.length > most);

/**
 * Throws an InkmeshError unless nodes accept a name.
 *
 * @param {string} name
 * @param {number} most Characters.
 * @param {string} [code]
 * @returns {string} The name.
 */
export function checkName(name, most, code = 'bad_message') {
  if (!isName(name, most)) throw new InkmeshError(code, `"${name}" is not 1 to ${most} of A-Z a-z 0-9 _ . : -`);
  return name;
}

export const checkChannel = (channel) => checkName(channel, 128, 'bad_channel');

/**
 * Throws an InkmeshError if a value is too large for nodes.
 *
 * @param {string} name For the error.
 * @param {unknown} value
 * @param {number} most Bytes as JSON.
 * @returns {string} The JSON.
 */
export function checkSize(name, value, most) {
  const json = JSON.stringify(value);
  if (!(3 * json?.length > most)) return json; // a character has at most 3 bytes
  const bytes = encodeURI(json).replace(/%../g, '%').length; // jsdom has no TextEncoder
  if (bytes > most) throw new InkmeshError('too_large', `${name} has ${bytes} bytes of ${most}`);
  return json;
}
