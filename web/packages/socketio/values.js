// Values that JSON would change, such as a Date, a Map or NaN.
import { deserialize, serialize } from 'node:v8';

export const EVENT = 2; // the type of a packet in socket.io-parser
/** @type {Set<unknown>} */
const CLONED = new Set([Map, Set, RegExp]);

/**
 * @typedef {{Encoder: new () => any, Decoder: new () => any}} Parser A server's option `parser`.
 * @typedef {{odd: string} | {bigint: string} | {date: string} | {clone: string} | (string | [base64: string])[]} Packed A list has the
 *     frames of a parser.
 */

/** @param {ArrayBuffer | ArrayBufferView} binary */
export function base64Of(binary) {
  const bytes = ArrayBuffer.isView(binary)
    ? Buffer.from(binary.buffer, binary.byteOffset, binary.byteLength)
    : Buffer.from(binary);
  return bytes.toString('base64');
}

/**
 * @param {any} value
 * @param {Parser | true} how True: the types of JavaScript itself. With a parser also the application's classes, as the parser carries them.
 * @returns {Packed | undefined} Undefined if JSON is enough, apart from what the value contains.
 */
export function pack(value, how) {
  const type = typeof value;
  if (type !== 'object') {
    const isOdd =
      type === 'number' ? !Number.isFinite(value) || Object.is(value, -0) : type === 'bigint' || type === 'undefined';
    if (!isOdd) return undefined;
    if (type === 'bigint' && how !== true) framesOf(value, how); // throws at the sender unless the parser carries it
    return type === 'bigint' ? { bigint: `${value}` } : { odd: value === 0 ? '-0' : `${value}` };
  }
  const kind = value && Object.getPrototypeOf(value)?.constructor;
  if (!kind || kind === Object || kind === Array || kind === Buffer) return undefined;
  if (how !== true) return framesOf(value, how);
  if (kind === Date) return { date: `${value.getTime()}` };
  try {
    return CLONED.has(kind) ? { clone: base64Of(serialize(value)) } : undefined;
  } catch {
    return undefined; // it has functions or timers, which mean nothing at another server. JSON leaves them out
  }
}

/** @param {unknown} value @param {Parser} parser @returns {Packed} */
function framesOf(value, { Encoder }) {
  const frames = new Encoder().encode({ type: EVENT, nsp: '/', data: ['', value] });
  return frames.map((/** @type {any} */ frame) => (typeof frame === 'string' ? frame : [base64Of(frame)]));
}

/**
 * @param {Packed} packed
 * @param {Parser | undefined} parser
 * @param {unknown} json What JSON has made of the value, which is right for a server with the default parser.
 */
export function unpack(packed, parser, json) {
  if ('odd' in packed) return packed.odd === 'undefined' ? undefined : Number(packed.odd);
  if ('bigint' in packed) return BigInt(packed.bigint);
  if ('date' in packed) return new Date(Number(packed.date));
  if ('clone' in packed) return deserialize(Buffer.from(packed.clone, 'base64'));
  if (!parser) return json;
  let value = json;
  const decoder = new parser.Decoder();
  decoder.on('decoded', (/** @type {{data: unknown[]}} */ { data }) => (value = data[1]));
  for (const frame of packed) decoder.add(typeof frame === 'string' ? frame : Buffer.from(frame[0], 'base64'));
  decoder.destroy?.();
  return value;
}
