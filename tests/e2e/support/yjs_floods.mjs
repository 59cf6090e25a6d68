// The floods of flooder.mjs for documents of Yjs. The clients from npm are too slow for them, so their messages are made here.
import { randomBytes } from 'node:crypto';
import { Raw, frame, opcode } from './attack.mjs';
import { sleep } from './process.mjs';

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
const message = (payload) => frame(opcode.binary, payload);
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
/** Opens a room, for a client of Hocuspocus. @param {string} room */
const openRoom = (room) => message(joined(sized(room), [2, 0, 0]));
/** @param {string} room */
const closeRoom = (room) => message(joined(sized(room), [7, 0]));

/** Reads the frames that a node sends, and sends the cursors of others back, as clients of Yjs do. @param {Raw} raw */
function sendCursorsBack(raw) {
  raw.keep = true;
  raw.onBytes = () => {
    for (let next = raw.takeFrame(); next; next = raw.takeFrame()) {
      if (next.op === opcode.binary && next.fin && next.payload[0] === 1) void raw.write(message(next.payload));
    }
  };
}

/**
 * @typedef {object} Tools of flooder.mjs
 * @property {(path: string) => Promise<Raw | undefined>} webSocket
 * @property {(raw: Raw | undefined, bytes: Buffer) => Promise<void>} pour
 * @property {number} count
 * @property {() => boolean} timeLeft
 * @property {Record<string, any>} tally
 */

/** @param {Tools} tools @returns {Record<string, () => Promise<void>>} */
export function yjsFloods({ webSocket, pour, count, timeLeft, tally }) {
  /** Opens the connections, some at a time. @param {(i: number) => string} path */
  async function openAll(path) {
    /** @type {Raw[]} */
    const opened = [];
    for (let at = 0; at < count && timeLeft(); at += 50) {
      const some = Array.from({ length: Math.min(50, count - at) }, (_, i) => webSocket(path(at + i)));
      for (const raw of await Promise.all(some)) if (raw) opened.push(raw);
    }
    return opened;
  }
  /** Calls `next(i)` for each connection again and again, and writes what it returns. @param {Raw[]} all @param {(i: number) => Buffer} next */
  const write = (all, next, pauseMs = 0) =>
    Promise.all(
      all.map(async (raw, i) => {
        while (timeLeft() && !raw.isClosed) {
          const bytes = next(i);
          if (!(await Promise.race([raw.write(bytes), sleep(500)]))) break;
          tally.written += bytes.length;
          await sleep(pauseMs);
        }
      }),
    );
  const clients = Array.from({ length: count }, () => randomBytes(4).readUInt32BE());
  /** @type {number[]} */
  const clocks = clients.map(() => 0);
  /** The next edit of a client. @param {number} i @param {string} letters */
  const type = (i, letters) => {
    clocks[i] += letters.length;
    return edit(insertion(clients[i], clocks[i] - letters.length, letters));
  };
  const wait = async () => {
    while (timeLeft()) await sleep(50);
  };

  return {
    /** Edits far above the limit, by clients that read nothing. */
    async yjs_edits() {
      const all = await openAll(() => '/yjs/flooded');
      for (const raw of all) raw.stopReading();
      await write(all, (i) => Buffer.concat(Array.from({ length: 100 }, () => type(i, 'x'.repeat(100)))));
    },
    /** Cursors without a pause, in the text in which others type. */
    async yjs_cursors() {
      const all = await openAll(() => '/yjs/typed');
      let clock = 0;
      await write(all, (i) => Buffer.concat(Array.from({ length: 50 }, () => cursor(clients[i], ++clock, { at: 'x'.repeat(1_000) }))));
    },
    /** Each of these clients invents people, with cursors as large as they may be. */
    async yjs_strangers() {
      const all = await openAll(() => '/yjs/typed');
      let client = 0;
      await write(all, () => Buffer.concat(Array.from({ length: 10 }, () => cursor(++client, 1, { at: 'x'.repeat(16_000) }))));
    },
    /** Clients ask again and again what they lack of a large document, and read nothing. */
    async yjs_questions() {
      const all = await openAll(() => '/yjs/heavy');
      for (const raw of all) raw.stopReading();
      await Promise.all(all.map((raw, i) => pour(raw, Buffer.concat(Array.from({ length: 50 }, () => syncStep1([[i + 1, 1]]))))));
    },
    /** Questions of 1 MB, by clients that read nothing. */
    async yjs_long_questions() {
      const long = syncStep1(Array.from({ length: 120_000 }, (_, i) => [1e9 + i, 1]));
      const all = await openAll(() => '/yjs/heavy');
      for (const raw of all) raw.stopReading();
      await Promise.all(all.map((raw) => raw.write(Buffer.concat([syncStep1([]), long]))));
      await wait();
    },
    /** A crowd opens a large document, and does not read it. */
    async yjs_never_read() {
      const all = await openAll(() => '/yjs/heavy');
      for (const raw of all) raw.stopReading();
      await Promise.all(all.map((raw) => raw.write(syncStep1([]))));
      await wait();
    },
    /** Images of 2 MB, at the allowed rate. */
    async yjs_images() {
      const all = await openAll((i) => `/yjs/images_${i % 4}`);
      const bytes = randomBytes(2_000_000);
      let client = 0;
      await write(all, (i) => edit(image(++client, `${i}`, bytes)));
    },
    /** Each connection opens 256 new documents, as after a mass reconnect. */
    async yjs_documents() {
      const all = await openAll(() => '/yjs');
      await Promise.all(all.map((raw, i) => raw.write(Buffer.concat(Array.from({ length: 256 }, (_, j) => openRoom(`${process.pid} ${i} ${j}`))))));
      await wait();
    },
    /** Opens and closes new documents without a pause. */
    async yjs_open_and_close() {
      tally.documents = 0;
      await write(await openAll(() => '/yjs'), () =>
        Buffer.concat(
          Array.from({ length: 50 }, () => {
            const room = `brief ${process.pid} ${++tally.documents}`;
            return Buffer.concat([openRoom(room), closeRoom(room)]);
          }),
        ), 1);
    },
    /** A crowd in one text: everybody moves a cursor ten times a second, and every tenth person types. */
    async yjs_crowd() {
      const all = await openAll(() => '/yjs/typed');
      for (const raw of all) sendCursorsBack(raw);
      await Promise.all(all.map((raw) => raw.write(syncStep1([]))));
      let clock = 0;
      await write(all, (i) => {
        const moved = cursor(clients[i], ++clock, { user: { name: `person ${i}`, color: '#336699' }, cursor: { anchor: clock, head: clock } });
        return i % 10 === 0 ? Buffer.concat([type(i, 'x'), moved]) : moved;
      }, 100);
      tally.received = all.reduce((sum, raw) => sum + raw.total, 0);
    },
  };
}
