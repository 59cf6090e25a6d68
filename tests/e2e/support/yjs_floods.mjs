// The floods of flooder.mjs for documents of Yjs. The clients from npm are too slow for them, so their messages are made here.
import { randomBytes } from 'node:crypto';
import { frame, opcode } from './attack.mjs';
import { usable } from './flood_link.mjs';

/** @typedef {import('./attack.mjs').Raw} Raw */

/** A number as Yjs writes it. @param {number} number @returns {number[]} */
const varint = (number) => (number < 128 ? [number] : [(number % 128) + 128, ...varint(Math.floor(number / 128))]);

/** Bytes behind their length. @param {string | Buffer} bytes */
const sized = (bytes) => Buffer.concat([Buffer.from(varint(Buffer.byteLength(bytes))), Buffer.from(bytes)]);

/** @param {(number[] | Buffer)[]} parts */
const joined = (...parts) => Buffer.concat(parts.map((part) => Buffer.from(part)));

/**
 * An update that appends letters to what this Yjs client has written into the text `text`.
 * @param {number} client @param {number} clock the letters that it has written @param {string} letters
 */
export function insertion(client, clock, letters) {
  const place = clock === 0 ? joined([4, 1], sized('text')) : joined([0x84], varint(client), varint(clock - 1));
  return joined([1, 1], varint(client), varint(clock), place, sized(letters), [0]);
}

/** An update that puts bytes into the map `map`. @param {number} client @param {string} key @param {Buffer} bytes */
const image = (client, key, bytes) => joined([1, 1], varint(client), [0, 0x23, 1], sized('map'), sized(key), sized(bytes), [0]);

/** The frames of a client. @param {Buffer} payload */
const message = (payload) => frame(opcode.binary, payload, { zeroKey: true });
/** @param {[number, number][]} clocks of each client that it knows */
const syncStep1 = (clocks) => {
  const known = clocks.flatMap(([client, clock]) => [...varint(client), ...varint(clock)]);
  return message(joined([0, 0], sized(joined(varint(clocks.length), known))));
};
/** @param {Buffer} update */
const edit = (update) => message(joined([0, 2], sized(update)));
/** @param {number} client @param {number} clock @param {object} state */
const cursor = (client, clock, state) =>
  message(joined([1], sized(joined([1], varint(client), varint(clock), sized(JSON.stringify(state))))));
/** For a client of y-websocket. @param {string} room */
const pathOf = (room) => `/yjs/${usable(room)}`;
/** Opens a room, for a client of Hocuspocus. @param {string} room */
const openRoom = (room) => message(joined(sized(usable(room)), [2, 0, 0]));
/** @param {string} room */
const closeRoom = (room) => message(joined(sized(usable(room)), [7, 0]));

/** Reads the frames that a node sends, and sends the cursors of others back, as clients of Yjs do. @param {Raw} raw */
function sendCursorsBack(raw) {
  raw.keep = true;
  raw.onBytes = () => {
    for (let next = raw.takeFrame(); next; next = raw.takeFrame()) {
      if (next.op === opcode.binary && next.fin && next.payload[0] === 1) void raw.write(message(next.payload));
    }
  };
}

/** @param {number} length @param {(i: number) => Buffer} make */
const times = (length, make) => Buffer.concat(Array.from({ length }, (_, i) => make(i)));

/** @param {Raw[]} all */
function deaf(all) {
  for (const raw of all) raw.stopReading();
  return all;
}

/** The Yjs client of a connection. Floods in the same room have different ones. @param {number} connection */
const clientOf = (connection) => (process.pid % 100_000) * 10_000 + connection + 1e9;

/**
 * @typedef {object} Tools of flooder.mjs
 * @property {(path: (i: number) => string) => Promise<Raw[]>} open
 * @property {(all: Raw[], next: (i: number, round: number) => Buffer, options?: {rounds?: number, pauseMs?: number}) => Promise<unknown>} pour
 * @property {(all: Raw[], bytes: (i: number) => Buffer) => Promise<unknown>} tell
 * @property {(all: Raw[], question: Buffer) => Promise<unknown>} askAndStopReading
 */

/** @param {Tools} tools @returns {Record<string, () => Promise<unknown>>} */
export function yjsFloods({ open, pour, tell, askAndStopReading }) {
  /** @type {number[]} */
  const clocks = [];
  /** The next edit of a client. @param {number} i @param {string} letters */
  const type = (i, letters) => {
    const clock = clocks[i] ?? 0;
    clocks[i] = clock + letters.length;
    return edit(insertion(clientOf(i), clock, letters));
  };
  let serial = 0;

  return {
    /** Edits far above the limit, by clients that read nothing. */
    yjs_edits: async () => pour(deaf(await open(() => pathOf('flooded'))), (i) => times(100, () => type(i, 'x'.repeat(100))), { rounds: 22 }),
    /** Cursors without a pause, in the text in which others type. */
    yjs_cursors: async () => pour(await open(() => pathOf('typed')), (i) => times(50, () => cursor(clientOf(i), ++serial, { at: 'x'.repeat(1_000) }))),
    /** Each of these clients invents people, with cursors as large as they may be. */
    yjs_strangers: async () => pour(await open(() => pathOf('typed')), () => times(10, () => cursor(++serial, 1, { at: 'x'.repeat(16_000) }))),
    /** Clients ask again and again what they lack of a large document, and read nothing. */
    async yjs_questions() {
      const all = deaf(await open(() => '/yjs/heavy'));
      const questions = all.map((_, i) => times(50, () => syncStep1([[i + 1, 1]])));
      await pour(all, (i) => questions[i]);
    },
    /** Questions of 1 MB, by clients that read nothing. */
    async yjs_long_questions() {
      const questions = Buffer.concat([syncStep1([]), syncStep1(Array.from({ length: 120_000 }, (_, i) => [1e9 + i, 1]))]);
      await askAndStopReading(await open(() => '/yjs/heavy'), questions);
    },
    /** A crowd opens a large document, and does not read it. */
    yjs_never_read: async () => askAndStopReading(await open(() => '/yjs/heavy'), syncStep1([])),
    /** Images of 2 MB, at the allowed rate. */
    async yjs_images() {
      const bytes = randomBytes(2_000_000);
      await pour(await open((i) => pathOf(`images_${i % 4}`)), (i) => edit(image(++serial, `${i}`, bytes)), { rounds: 1, pauseMs: 150 });
    },
    /** Each connection opens 256 new documents, as after a mass reconnect. */
    yjs_documents: async () => tell(await open(() => '/yjs'), (i) => times(256, (j) => openRoom(`${process.pid} ${i} ${j}`))),
    /** Opens and closes new documents without a pause. */
    yjs_open_and_close: async () =>
      pour(await open(() => '/yjs'), () =>
        times(50, () => {
          const room = `brief ${process.pid} ${++serial}`;
          return Buffer.concat([openRoom(room), closeRoom(room)]);
        }),
      ),
    /** A crowd in one text: everybody moves a cursor ten times a second, and every tenth person types. */
    async yjs_crowd() {
      const all = await open(() => pathOf('typed'));
      for (const raw of all) sendCursorsBack(raw);
      await tell(all, () => syncStep1([]));
      /** @param {number} i @param {number} round */
      const act = (i, round) => {
        const moved = cursor(clientOf(i), round + 1, { user: { name: `person ${i}`, color: '#336699' }, cursor: { anchor: round, head: round } });
        return i % 10 === 0 ? Buffer.concat([type(i, 'x'), moved]) : moved;
      };
      await pour(all, act, { rounds: 3, pauseMs: 100 });
    },
  };
}
