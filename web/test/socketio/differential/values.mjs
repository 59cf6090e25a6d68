// The values that scripts send, by name, and a custom parser that carries all of them.
import { EventEmitter } from 'node:events';
import { deserialize, serialize } from 'node:v8';

class Point {
  x = 1;
}

/** JSON and Buffers. */
export const PLAIN = {
  null: null,
  false: false,
  number: -1.5e300,
  empty: '',
  text: 'a\n"\\\u0000\u2028é😀\ud800',
  nested: { list: [1, [], {}, null], type: 'Buffer', data: [1], 'a.b': { '': 0 }, constructor: 'c' },
  buffer: Buffer.from([0, 10, 255]),
  buffers: { files: [Buffer.alloc(0), { body: Buffer.from('abc') }] },
  longText: 'é😀"\n-----'.repeat(8_000),
  longBuffer: Buffer.alloc(70_000, 'abcdefg'),
};

/** JSON changes these. */
export const BUILT_IN = {
  undefined: undefined,
  numbers: [NaN, -Infinity, -0, { missing: undefined }],
  date: { at: new Date(1e12) },
  map: new Map([[1, new Set(['a', new Date(0)])]]),
  regExp: /a+/gu,
};

/** What arrives of these is up to the parser. */
export const INSTANCES = {
  view: new Uint16Array([1, 2, 3, 4]).subarray(1, 3),
  arrayBuffer: [new Uint8Array([1, 2]).buffer],
  instance: new Point(),
  error: new RangeError('too far'),
  dictionary: Object.assign(Object.create(null), { key: [1] }),
};

/** The default parser sends what toJSON() returns, also binary data. */
export const TO_JSON = {
  toBuffer: { toJSON: () => Buffer.from('abc') },
  toViews: [
    { toJSON: () => new Uint16Array([1, 2]) },
    { toJSON: () => ({ files: [{ toJSON: () => new ArrayBuffer(2) }] }) },
  ],
};

/** The default parser throws. */
export const BIG_INTS = { bigInt: { id: 2n ** 70n } };

export const VALUES = { ...PLAIN, ...BUILT_IN, ...INSTANCES, ...TO_JSON, ...BIG_INTS };

export const PARSERS = {
  default: {},
  clone: {
    parser: {
      Encoder: class {
        encode({ type, nsp, id, data }) {
          return [serialize({ type, nsp, id, data })];
        }
      },
      Decoder: class extends EventEmitter {
        add(frame) {
          this.emit('decoded', deserialize(Buffer.from(frame)));
        }
        destroy() {} // it keeps nothing between frames
      },
    },
  },
};
