import { TICK_MS } from './connection.js';
import { CLAIM_WEIGHT, retentionOf, weightOf } from './expiry.js';
import { postedPart } from './posted.js';
import { Reader, isPart } from './reader.js';
import { WINDOW_MS } from './writer.js';

/** A server reads from this long before its start: the sender of a request may count on it, and a part may lack a pending predecessor. */
export const RECENT_MS = 10_000;
const CLAIMS = 20; // within the retention, while a process with a shorter one sends
const INCOMPLETE_MS = 5_000; // while a node is down, the history can stay incomplete for hours
const PENDING_US = 1_000 * (WINDOW_MS + 1_000);

/** Reads the channel for a server: passes the strokes of other processes to a reader, and notices what is missing. */
export class Intake {
  /** The strokes from before the start have arrived, or count as lost. */
  isComplete = false;
  #incompleteMs = 0; // at a node that reaches the cluster
  #hasForeignStrokes = false;
  #hasShorterRetention = false;
  #unclaimed = 0; // the weight of the strokes with a shorter retention since the last claim
  #claimedAt = -Infinity;
  #exchange;
  #settings;
  #listener;

  /**
   * @param {import('./exchange.js').Exchange} exchange
   * @param {import('./settings.js').Settings} settings
   * @param {object} listener
   * @param {(from: string, line: string, ts: number) => void} listener.line
   * @param {(text: string | undefined, beforeMs?: number) => void} listener.lost Events before this time, or before now, may be missing.
   * @param {(isWhole: boolean) => void} listener.complete Unless it is whole, earlier strokes may still come.
   */
  constructor(exchange, settings, listener) {
    const { retentionMs, disconnectionMs } = settings;
    this.#exchange = exchange;
    this.#settings = settings;
    this.#listener = listener;
    this.reader = new Reader(retentionMs, {
      line: listener.line,
      lost: (from) =>
        listener.lost(`this server has missed events of the process ${from}: no node that it reaches has them`),
    });
    const now = Date.now();
    this.reader.wholeSince = 1_000 * (now - RECENT_MS) + PENDING_US;
    this.reader.since = 1_000 * (now - (disconnectionMs === undefined ? RECENT_MS : retentionMs));
    const subscription = exchange.subscribe({ since: this.reader.since });
    subscription.on('strokes', (strokes) => this.#read(strokes, subscription._cursor));
    subscription.on('live', ({ complete }) => {
      this.isComplete ||= complete;
      if (complete) listener.complete(true);
    });
    exchange.connection.on('tick', () => {
      if (subscription.state === 'live') this.reader.tick(TICK_MS, subscription._cursor);
      this.#claim();
      if (this.isComplete || !exchange.presence.isCurrent || (this.#incompleteMs += TICK_MS) < INCOMPLETE_MS) return;
      this.isComplete = true;
      listener.lost(undefined);
      listener.complete(false);
    });
  }

  /** Puts a stroke with this server's retention among those of processes that would remove them too early: see Expiry. */
  #claim() {
    const isDue = performance.now() > this.#claimedAt + this.#settings.retentionMs / CLAIMS;
    if (this.#unclaimed <= (isDue ? 0 : CLAIM_WEIGHT)) return;
    this.#unclaimed = 0;
    this.#claimedAt = performance.now();
    this.#exchange.probe();
  }

  /** @param {import('../client/drawing.js').Stroke[]} strokes @param {Record<string, number>} cursor */
  #read(strokes, cursor) {
    const { connection, expiry } = this.#exchange;
    const parts = [];
    let newest = 0;
    let hasGap = false;
    for (const stroke of strokes) {
      const { data, ts, removes } = stroke;
      hasGap ||= ts === undefined || 'first' in stroke;
      if (removes && ts) this.#compareRetention(retentionOf(removes), ts);
      if (data === undefined) continue;
      const part = isPart(data) ? data : this.#foreign(stroke);
      if (!part) continue;
      newest = Math.max(newest, ts);
      if (!(part.retention >= this.#settings.retentionMs)) this.#unclaimed += weightOf(data);
      if (part.from !== connection.id) parts.push(Object.assign(part, { ts }));
    }
    if (hasGap) {
      this.reader.wholeSince = 1_000 * Date.now() + PENDING_US;
      // The reader alone would miss the loss of a sender's last events.
      if (this.isComplete)
        this.#listener.lost('this server was cut off for longer than `retention`, and may have missed events');
    }
    this.reader.take(parts, cursor);
    if (newest > 0) expiry.note(newest);
    this.#claim();
  }

  /** @param {import('../client/drawing.js').Stroke} stroke Not of this library. */
  #foreign(stroke) {
    const { channel, report } = this.#settings;
    if (Object(stroke.data).event !== undefined) {
      try {
        return postedPart(stroke);
      } catch (error) {
        report(`the event that ${stroke.client} has posted with op ${stroke.op} is not delivered`, error);
      }
    } else if (!this.#hasForeignStrokes) {
      this.#hasForeignStrokes = true;
      report(`another program writes to ${channel}. Its strokes have no \`event\`, and this adapter removes them`);
    }
    return undefined;
  }

  /** @param {number | undefined} otherMs The retention of a process that has removed events. @param {number} ts When. */
  #compareRetention(otherMs, ts) {
    const { retentionMs, disconnectionMs } = this.#settings;
    if (this.isComplete || disconnectionMs === undefined || !(otherMs < retentionMs)) return;
    const text = `another process has a \`retention\` of only ${otherMs} ms, so clients that have been away for longer do not recover here`;
    this.#listener.lost(this.#hasShorterRetention ? undefined : text, ts / 1_000 - otherMs);
    this.#hasShorterRetention = true;
  }
}
