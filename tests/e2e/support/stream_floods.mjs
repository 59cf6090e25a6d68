// The event streams in the floods of flooder.mjs. Each function runs beside the flood of the same name, and aims at the same limit.
import { HEADERS, usable } from './flood_link.mjs';
import { sleep } from './process.mjs';
import { resetSocket } from './reset.mjs';

/** @typedef {import('./attack.mjs').Raw} Raw */

/**
 * @typedef {object} Tools of flooder.mjs
 * @property {number} count The number of connections in the flood.
 * @property {() => Promise<Raw | undefined>} tcp
 * @property {(open: (i: number) => Promise<Raw | undefined>, count?: number) => Promise<Raw[]>} openAll
 * @property {(rounds: number, step: (round: number) => Promise<unknown>) => Promise<unknown>} repeat
 * @property {(all: Raw[], next: (i: number, round: number) => Buffer, options?: {rounds?: number, pauseMs?: number}) => Promise<unknown>} pour
 * @property {(length: number) => Record<string, number>} longCursor
 * @property {(all: Raw[], bytes: (i: number) => Buffer) => Promise<unknown>} tell
 * @property {(channel: string, op: number, data: unknown) => Buffer} publish
 * @property {() => Promise<Raw | undefined>} client
 */

/** The last chunk of a response. */
const END = '\r\n0\r\n\r\n';
/** Nearly the 512 KiB that a Last-Event-ID may have. */
const ORIGINS_MAX = 30_000;

/** @param {string} channel @param {string} [query] @param {string} [lastId] */
export function eventsRequest(channel, query = '', lastId = undefined) {
  // In place of an empty drawing, the large one must not be replayed.
  const skips = usable(channel) !== channel && !lastId && !query.includes('live=');
  const start = `GET /channels/${usable(channel)}/events?${skips ? 'live=1&' : ''}${query} HTTP/1.1`;
  return `${start}\r\n${HEADERS}${lastId ? `Last-Event-ID: ${lastId}\r\n` : ''}\r\n`;
}

/**
 * Sends a request, and keeps only the first and last bytes of the answer. Resolves with its status once `mark` has arrived, or at once
 * for an error. The status is 0 if the connection ends first.
 * @param {Raw} raw @param {string} request @param {string} mark
 * @returns {Promise<number>}
 */
function ask(raw, request, mark) {
  return new Promise((resolve) => {
    let [head, tail] = ['', ''];
    const done = (/** @type {number} */ status) => {
      raw.socket.off('data', look).off('close', closed);
      resolve(status);
    };
    const closed = () => done(0);
    const look = (/** @type {Buffer} */ bytes) => {
      const last = tail + bytes.toString('latin1');
      if (head.length < 12) head = (head + bytes.toString('latin1', 0, 12)).slice(0, 12);
      tail = last.slice(-mark.length);
      const status = Number(head.slice(9));
      if (head.length === 12 && (status !== 200 || last.includes(mark))) done(status);
    };
    raw.socket.on('data', look).on('close', closed);
    if (raw.socket.destroyed) closed();
    else raw.socket.write(request);
  });
}

/** @param {Tools} tools @returns {Record<string, () => Promise<unknown>>} */
export function streamFloods({ count, tcp, client, openAll, repeat, pour, tell, publish, longCursor }) {
  const unique = `${process.pid}`;
  const longId = (/** @type {number} */ origins) => JSON.stringify(longCursor(origins));

  /**
   * Opens streams, and stops reading each one when `mark` has arrived.
   * @param {number} wanted @param {(i: number) => string} request
   */
  async function openDeaf(wanted, request, mark = '"live"') {
    const streams = await openAll(async (i) => {
      const raw = await tcp();
      if (!raw || await ask(raw, request(i), mark) !== 200) return undefined;
      raw.stopReading();
      return raw;
    }, wanted);
    if (streams.length < wanted / 2) throw new Error(`the node has accepted only ${streams.length} of ${wanted} streams`);
    return streams;
  }

  /**
   * Each connection polls without a pause. After an error, a new one takes its place.
   * @param {number} rounds @param {(i: number, round: number) => string} request
   */
  async function poll(rounds, request) {
    let answered = 0;
    await Promise.all(Array.from({ length: count }, async (_, i) => {
      let raw = await tcp();
      await repeat(rounds, async (round) => {
        if (raw && await ask(raw, request(i, round), END) === 200) {
          ++answered;
        } else {
          raw?.destroy();
          raw = await tcp();
        }
      });
    }));
    if (answered < count * rounds / 2) throw new Error(`the node has answered only ${answered} of ${count * rounds} polls`);
  }

  return {
    /** Last-Event-ID headers that arrive byte by byte. */
    async half_open() {
      const all = await openAll(tcp, Math.min(count / 10, 100));
      await Promise.all(all.map((raw) => raw.write(eventsRequest('small', '', '{"').trimEnd())));
      await pour(all, () => Buffer.from('a'), { rounds: 3, pauseMs: 20 });
    },
    /** Bytes are sent into open streams and waiting polls: further requests, and nonsense. */
    async pipelined_history() {
      const bytes = [Buffer.from(eventsRequest('heavy').repeat(1_000)), Buffer.alloc(1 << 20, 'x')];
      await pour(await openDeaf(count, (i) => eventsRequest('small', `live=1&once=${i % 2}`)), (i) => bytes[(i >> 1) % 2]);
    },
    /** Streams and polls are dropped before their answer, during a replay, and when they are live. */
    churn: () => Promise.all(Array.from({ length: count }, (_, i) => repeat(12, async (round) => {
      const raw = await tcp();
      if (!raw) return;
      const request = eventsRequest(round % 3 === 1 ? 'heavy' : 'small', i % 2 ? 'once=1' : '');
      await (round % 3 === 0 ? raw.write(request) : ask(raw, request, round % 3 === 1 ? '"origin"' : '"live"'));
      if (round % 2) resetSocket(raw.socket);
      else raw.destroy();
    }))),
    /** Polls that do not wait, each on a new drawing. */
    open_and_close: () => poll(25, (i, round) => eventsRequest(`polled_${unique}_${i}_${round}`, 'once=1&wait=0')),
    /** Polls with the longest ids. */
    repeated_cursors() {
      const request = eventsRequest('small', 'once=1&wait=0', longId(ORIGINS_MAX));
      return poll(2, () => request);
    },
    /**
     * Streams with a cursor of thousands of origins, so that each id is 100 KB beside a stroke of one byte. Most do not read: their ids would
     * take 240 MB.
     */
    async ahead() {
      const channel = `long_ids_${unique}`;
      const request = eventsRequest(channel, '', longId(6_000));
      // A link's drawing has the strokes of earlier floods, whose ids alone would take gigabytes before `live`.
      const [first] = await openDeaf(40, () => request, usable(channel) === channel ? '"live"' : '"subscribed"');
      first.readOn();
      const author = await client();
      if (!author) throw new Error('the author cannot connect');
      await repeat(60, (round) => tell([author], () => publish(channel, round + 1, 1)).then(() => sleep(5)));
    },
    /** All but the end of the longest id. */
    async unfinished_messages() {
      const part = Buffer.from(eventsRequest('small', '', longId(ORIGINS_MAX)).slice(0, -10));
      await openAll(async () => {
        const raw = await tcp();
        await raw?.write(part);
        return raw;
      }, count / 5);
    },
    /** Streams that stop reading during the replay of the largest drawing. */
    never_read: () => openDeaf(count / 2, (i) => eventsRequest('heavy', i % 4 ? '' : 'once=1'), '"origin"'),
    /** Streams that do not read the drawings to which large strokes are added. */
    large_strokes: () => openDeaf(20 * count, (i) => eventsRequest(`large_${i % count}`, 'live=1')),
  };
}
