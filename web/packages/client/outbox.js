import { Alarm } from './clock.js';
import { FROZEN, InkmeshError, checkChannel, checkSize, isTemporary, troubleOf } from './errors.js';
import { REMOVES_BYTES_MAX } from './number_ranges.js';
import { isUnwanted, recordOf, viewOf } from './outbox_entry.js';
import { OutboxKeeper } from './outbox_keeper.js';
import { OutboxParking } from './outbox_parking.js';
import { OutboxVersions, isSpare, joinRemoves, link, numberOf } from './outbox_versions.js';
import { isWithdrawal, withdrawal } from './whole_steps.js';

const OUTSTANDING_MAX = 64;
const TRANSIT_MS_MAX = 16_000; // on the slowest line. More publishes would delay everything else there
export const DATA_BYTES_MAX = 64 * 1024;
const MORE_BYTES_MAX = 30_464; // what a publish may have besides the largest data. More does not fit into a frame of 96 KiB
const ACK_MS = 4_000; // without an acknowledgement for this long, send again
const ACK_MS_MAX = 30_000;
const RETRY_MS = 500;
export const SLOWEST = 4; // bytes per millisecond of a line that counts as healthy
const MOVING_MS = 150; // a shape whose last version is younger than this is still being moved
const HTTP_DRAG_MS = 100; // between the requests of a drag
const LEAVE_AFTER_MS = 4_000; // without a successful publish, change the node; doubled each time
const LEAVE_AFTER_MS_MAX = 60_000;

/**
 * The publishes without an acknowledgement. Each gets an op, is stored, and is sent until a node acknowledges it.
 *
 * The first op is the time in microseconds. So an op never stands for two strokes, although pages with the same client name
 * follow each other. Should a clock be set back, nodes refuse a repeated op, and the Editor publishes with another one.
 *
 * The line can end after any message, and a node can delay one publish and store the next. These rules leave a right drawing all the same:
 *   - The successor of a waiting version is held until the node has stored that version. Then it removes the version by its number.
 *   - A removal without data is held until the node has stored the channel's earlier additions, unless those wait for room.
 *   - Additions are held until the node has stored earlier cancelled ones. An undo would otherwise be painted below what it brings back.
 *   - What replaces or erases a dropped version is held until the storage has forgotten that version, which the next page would send.
 *   - The versions of a step are skipped together, and only if none was sent and one later step replaces them all.
 *   - If some of them are taken back or not stored, a withdrawal tells readers how many, so that they do not wait for those.
 *     It is held until earlier removals have ended, and also those that were added when a stroke's number became known.
 * The node has stored a publish when it has acknowledged it, or has sent its stroke back. A node without peers can only do the latter.
 *
 * @typedef {import('./outbox_entry.js').Entry} Entry
 * @typedef {import('./outbox_entry.js').Waiting} Waiting
 */
export class Outbox {
  /** The error code for which a node delayed a publish. Undefined after the next acknowledgement. @type {string | undefined} */
  trouble;
  /** How long the slowest line needs for the publishes that no node has answered. */
  transitMs = 0;
  nextOp;
  #alarm;
  #inkmesh;
  #keeper;
  #parking;
  #store = (/** @type {Waiting} */ entry) => void this.#keeper.store(recordOf(entry));
  #versions = new OutboxVersions(this.#store, (channel, removal) => {
    this.#late.set(channel, (this.#late.get(channel) ?? new Set()).add(this.nextOp));
    this.add(channel, [removal]);
  });
  /** By channel: the ops of the removals that were added when a stroke's number became known. @type {Map<string, Set<number>>} */
  #late = new Map();
  /**
   * By channel: the first publish for which there was no room. It alone is repeated, and the channel's other additions wait for it.
   * The same for a frozen drawing, in which removals wait too.
   *
   * @type {Map<string, Waiting>}
   */
  #full = new Map();
  #leaving;
  /** The steps that need a new withdrawal. @type {Set<import('./outbox_entry.js').SentStep>} */
  #shortened = new Set();
  /** The id of the connection's node, once it is known whose connection it is. @type {string | undefined} */
  #node;
  #unauthorized; // the error, while nodes refuse the client's token
  #leaveAfterMs = LEAVE_AFTER_MS;
  #pausedUntil = 0;

  /** @param {import('./inkmesh_client.js').InkmeshClient} inkmesh */
  constructor(inkmesh) {
    const { _clock: clock } = inkmesh;
    this.#inkmesh = inkmesh;
    this.#alarm = new Alarm(clock, () => this.pump());
    this.#leaving = new Alarm(clock, () => {
      this.#leaveAfterMs = Math.min(2 * this.#leaveAfterMs, LEAVE_AFTER_MS_MAX);
      inkmesh._connection.leave();
    });
    this.#parking = new OutboxParking(inkmesh, this.#store);
    this.#keeper = new OutboxKeeper(inkmesh, () => this.load());
    inkmesh._storage?.onLost?.(() => this.#keeper.restore(this.#parking.all.map(recordOf)));
    this.nextOp = Math.floor(1_000 * clock.now()) + 1;
  }

  get size() {
    return this.#entries.size;
  }

  /** How many publishes would be lost if the page ended now. */
  get unkept() {
    return this.#keeper.unkept.size;
  }

  /** The publishes without an acknowledgement, in the order in which they are sent. @returns {Entry[]} */
  get waiting() {
    return [...this.#entries.values()].map(viewOf);
  }

  /** The channels whose additions wait for room. @returns {{channel: string, limit?: number}[]} */
  get full() {
    return [...this.#full.values()]
      .filter(({ isFrozen }) => !isFrozen)
      .map(({ channel, limit }) => ({ channel, limit }));
  }

  get #entries() {
    return this.#parking.present;
  }

  /** Whether a publish of this channel waits. @param {string} channel */
  has(channel) {
    for (const entry of this.#entries.values()) if (entry.channel === channel) return true;
    return false;
  }

  /** Why the channel's publishes wait, if it is not for the connection. @param {string} channel @returns {'frozen' | 'full' | undefined} */
  obstacleOf(channel) {
    const first = this.#full.get(channel);
    return first && (first.isFrozen ? 'frozen' : 'full');
  }

  /** Loads the publishes that an earlier page with this client name left. @param {Entry[]} [loaded] If the caller has just read them. */
  async load(loaded) {
    const stored = await (loaded ?? this.#keeper.load());
    const lastOwner = stored.at(-1)?.owner;
    if (lastOwner) await this.#inkmesh._owner.suppose(lastOwner);
    const known = new Set(this.#parking.all.map(({ op }) => op));
    /** @type {Map<number, Waiting>} By chain. */
    const last = new Map();
    const steps = new Map();
    for (const record of stored.filter(({ op }) => !known.has(op)).sort((a, b) => a.op - b.op)) {
      const { channel, stepFirst: first } = record;
      const step = first && (steps.get(first) ?? { channel, first, versions: Infinity, withdrawn: 0 });
      steps.set(first, step);
      const entry = this.#waitingOf({ ...record, step, isLoaded: true }, 1); // it may have been sent
      link(last.get(entry.chain), entry);
      last.set(entry.chain ?? entry.op, entry);
      this.#parking.parked.push(entry);
    }
    this.sort();
  }

  /**
   * Takes the present owner's publishes, and parks the others.
   *
   * @param {boolean} [isOther] Another person is there now.
   */
  sort(isOther) {
    const inkmesh = this.#inkmesh;
    const { size } = this;
    const hasParked = this.#parking.sort();
    if (hasParked) for (const byChannel of [this.#full, this.#late]) byChannel.clear();
    if (isOther || hasParked || this.size > size) inkmesh.emit('_switched', isOther, hasParked);
    inkmesh._changed();
    this.pump();
  }

  /**
   * Adds publishes, which get consecutive ops from `nextOp` on. If one is invalid, none is added.
   *
   * @param {string} channel
   * @param {(Pick<Entry, 'data' | 'removes' | 'replace' | 'after'> & {replaced?: number, notBefore?: number})[]} contents With `removes`, `data` may be
   *     undefined. `replaced`: the op of the version that this one replaces. Nothing follows from it if that waits no longer.
   * @param {boolean} [isStep] Readers wait for all of them.
   * @returns {{op: number, acked: Promise<object>}[]}
   */
  add(channel, contents, isStep) {
    checkChannel(channel);
    const { dataBytesMax, _owner: owner } = this.#inkmesh;
    const texts = contents.map(({ data, removes }) => {
      const text = checkSize('a publish', { data, removes }, dataBytesMax + MORE_BYTES_MAX);
      if (text === '{}') throw new InkmeshError('bad_message', 'no JSON');
      if (3 * text.length <= Math.min(dataBytesMax, REMOVES_BYTES_MAX)) return text;
      checkSize('data', data, dataBytesMax);
      checkSize('removes', removes, REMOVES_BYTES_MAX);
      return text;
    });
    const { stamp } = owner;
    const versions = contents.filter(({ data }) => data !== undefined).length;
    const step = isStep ? { channel, first: this.nextOp, size: contents.length, versions, withdrawn: 0 } : undefined;
    /** The versions that are replaced, by their steps. @type {Map<object, Waiting[]>} */
    const earlier = new Map();
    const added = contents.map(({ replace, after, replaced, notBefore }, i) => {
      const { data, removes } = JSON.parse(texts[i]); // a copy: nodes compare the data of repeated publishes
      const content = { op: this.nextOp, channel, data, removes, replace, after, step, notBefore, ...stamp };
      const entry = this.#waitingOf(content, 0, texts[i].length + channel.length);
      this.#entries.set(entry.op, entry);
      if (removes || replaced) entry.drops = this.#keeper.drops.begun;
      const previous = this.#entries.get(replaced);
      if (previous && !isUnwanted(previous)) {
        link(previous, entry);
        const key = previous.step ?? previous;
        earlier
          .set(key, earlier.get(key) ?? [])
          .get(key)
          .push(previous);
      }
      this.#store(entry);
      return entry;
    });
    for (const replaced of earlier.values()) this.#replace(replaced);
    this.#inkmesh._changed();
    this.pump();
    return added.map(({ op, acked }) => ({ op, acked }));
  }

  /** @param {Waiting[]} versions Of one step. They have just got successors. */
  #replace(versions) {
    const [{ step }] = versions;
    if (step) step.isReplaced = versions.length === step.size;
    // The first version in the queue keeps its turn. Otherwise the last shapes of a large selection would not move during a drag.
    // Over HTTP, such outdated versions would delay the last ones.
    const now = this.#inkmesh._clock.now();
    const isFirst = ({ previous, notBefore }) => !previous && !(notBefore > now);
    const keepsTurn = versions.every(isFirst) && this.#node && !this.#inkmesh._fallback.isOn;
    for (const version of versions) {
      if (isSpare(version) && !keepsTurn) this.#drop(version);
      else this.#versions.removeCopies(version);
    }
  }

  /**
   * Takes back a publish that has no acknowledgement. If it was never sent, it is dropped. Otherwise a node may have stored
   * it: then it is repeated until its number is known, and its stroke is removed.
   *
   * @param {number} op
   * @returns {boolean} False if no such publish waits.
   */
  cancel(op) {
    const entry = this.#entries.get(op);
    if (!entry) return false;
    entry.cancelled = true;
    this.#store(entry); // also before it is dropped: a page that ends now may keep it in the storage
    if (entry.sent) this.#versions.removeCopies(entry);
    else this.#withdraw(entry);
    this.addWithdrawals();
    this.pump();
    return true;
  }

  /**
   * Erases a shape whose last version waits. The caller adds its own publishes, and then calls addWithdrawals().
   *
   * @param {number} op
   * @returns {import('./number_ranges.js').Removes} What the caller must remove: the known numbers of the waiting versions, and of those
   *     that they replace.
   */
  erase(op) {
    const removes = [];
    const versions = [];
    for (let entry = this.#entries.get(op); entry; entry = entry.previous) {
      removes.push(entry.removes, ...entry.copies.map(numberOf));
      versions.push(entry);
    }
    for (const entry of versions) {
      entry.cancelled = true;
      for (const copy of entry.copies) copy.isRemoved = true;
      this.#store(entry);
      if (!entry.sent) this.#withdraw(entry);
    }
    return joinRemoves(...removes);
  }

  /** Readers show a step when its withdrawal arrives, so that follows the changes which have made it necessary. */
  addWithdrawals() {
    for (const step of this.#shortened) {
      this.#shortened.delete(step);
      let count = step.withdrawn;
      step.withdrawn = 0;
      const last = this.#entries.get(step.withdrawal?.op);
      if (last && !last.sent) {
        count += step.withdrawal.count;
        this.#drop(last);
      }
      if (!step.versions) continue; // no reader learns of the step
      const [{ op }] = this.add(step.channel, [{ removes: withdrawal(step.first, count), after: this.nextOp - 1 }]);
      step.withdrawal = { op, count };
    }
  }

  /** Whether the publish waits, and its stroke is not wanted any more. */
  isCancelled(op) {
    return isUnwanted(this.#entries.get(op) ?? {});
  }

  /** @param {import('./drawing.js').Stroke[]} strokes What the node has sent of a channel. */
  arrived(channel, strokes) {
    let isAnyOwn = false;
    for (const { client, op, origin, seq } of strokes) {
      const entry = client === this.#inkmesh.client && this.#entries.get(op);
      if (entry?.channel !== channel || !entry.sent) continue;
      this.#versions.numbered(entry, { origin, seq, node: this.#node });
      isAnyOwn = true;
    }
    if (isAnyOwn) this.pump();
  }

  /** The channel was deleted. Nodes refuse all publishes to it. */
  channelDeleted(channel, error) {
    for (const entry of [...this.#entries.values()]) if (entry.channel === channel) this.#refuse(entry, error);
    this.pump();
  }

  /** A new connection: everything is sent again. */
  connected(node) {
    this.#node = node;
    this.#pausedUntil = 0;
    this.#unauthorized = undefined;
    for (const entry of this.#parking.all) entry.dueAt = 0;
    for (const [channel, { previous }] of this.#full) if (previous) this.#full.delete(channel); // this node may lack that version
    this.sort();
  }

  /** @param {boolean} isClosed The client is closed. */
  disconnected(isClosed) {
    this.#node = undefined;
    this.#alarm.clear();
    this.#leaving.clear();
    if (isClosed) this.#keeper.stop();
  }

  /** Nodes refuse the client's token. The publishes stay, but nobody should wait for them. Returns the error. */
  unauthorized(error) {
    this.#unauthorized = error;
    for (const { refuse } of this.#parking.all) refuse(error);
    return error;
  }

  /** Sends the publishes that are due, as far as their order and the limits of outstanding ones allow. */
  pump() {
    const now = this.#inkmesh._clock.now();
    this.transitMs = 0;
    if (!this.#node) return;
    if (now < this.#pausedUntil) return this.#alarm.set(this.#pausedUntil - now);
    const { _token: token } = this.#inkmesh;
    let next = Infinity;
    let outstanding = 0;
    // HTTP requests overtake each other, so only one is on its way. The others stay unsent, and are dropped at no cost.
    const most = this.#inkmesh._fallback.isOn ? 1 : OUTSTANDING_MAX;
    const isStored = ({ copies }) => copies.some((copy) => copy.node === this.#node);
    const unstored = new Set(); // the channels of additions
    const unwanted = new Set(); // ... and of those that are cancelled
    const removing = new Set(); // the channels of removals, without withdrawals
    for (const entry of this.#entries.values()) {
      const { channel, previous } = entry;
      const isAddition = entry.data !== undefined;
      const refused = this.#full.get(channel);
      if (entry.isGuess) break;
      if (isSpare(entry) && now - entry.next.addedAt >= MOVING_MS) {
        this.#drop(entry);
        continue;
      }
      if (token.holds(channel)) continue;
      if (!isAddition && !entry.isWithdrawal) removing.add(channel);
      if (refused !== entry) {
        if ((refused && (isAddition || refused.isFrozen)) || this.#entries.has(entry.after)) continue;
        if (entry.isWithdrawal && (removing.has(channel) || this.#late.has(channel))) continue;
        // Later additions wait, too: they are painted in the order in which they are stored.
        if (previous && !isStored(previous)) break;
        if (entry.notBefore > now) {
          next = Math.min(next, entry.notBefore);
          break;
        }
        if (entry.drops > this.#keeper.drops.done || (isAddition && unwanted.has(channel) && !entry.cancelled)) break;
        if (outstanding >= most || this.transitMs > TRANSIT_MS_MAX) break;
        outstanding += entry.chain ? 2 : 1; // a drag would otherwise fill the history as fast as the line allows
        if (!isAddition && unstored.has(channel)) continue;
        if (isAddition && !isStored(entry)) unstored.add(channel);
        if (isAddition && !isStored(entry) && entry.cancelled) unwanted.add(channel);
        this.transitMs += entry.bytes / SLOWEST;
      }
      const isDue = entry.dueAt <= now;
      if (isDue && token.widenFor(channel, this.#callsOf(entry), ['write', 'admin'])) continue;
      if (isDue && !this.#send(entry, now)) return;
      next = Math.min(next, entry.dueAt);
    }
    if (next < Infinity) this.#alarm.set(next - now);
  }

  #send(entry, now) {
    const { op, channel, data, removes, replace, sent } = entry;
    const publish = { type: 'publish', channel, op, retry: sent > 0 || undefined, data, removes, replace };
    if (!this.#inkmesh._request(publish, (answer, grant) => this.#answered(entry, answer, grant))) return false;
    entry.dueAt = now + Math.min(ACK_MS * 1.5 ** sent, ACK_MS_MAX) + this.transitMs;
    ++entry.sent;
    if (entry.step) entry.step.isBegun = true;
    return true;
  }

  #answered(entry, answer, grant) {
    const { op, channel } = entry;
    const { type, code, origin, seq, removed } = answer;
    if (this.#entries.get(op) !== entry) return; // a repetition was answered before
    if (type === 'ack') {
      this.trouble = undefined;
      this.#leaveAfterMs = LEAVE_AFTER_MS;
      this.#leaving.clear();
      // Before the entry is removed: if the page ends in between, the entry is sent again.
      if (!removed) this.#versions.numbered(entry, { origin, seq, node: this.#node });
      else if (!entry.copies.length) this.#shorten(entry); // its shape is removed permanently
      this.#acknowledge(entry, answer);
    } else if (isTemporary(code)) {
      this.#delay(entry, answer);
    } else if (code === 'op_reused' && entry.lacksNumber) {
      this.#acknowledge(entry, { channel, removed: true }); // an earlier page has sent it with a number that the storage never got
    } else if (code === 'forbidden') {
      this.#forbidden(entry, answer, grant);
    } else {
      const error = new InkmeshError(code, answer.message);
      if (code === 'deleted') this.channelDeleted(channel, error);
      else this.#refuse(entry, error);
    }
    this.addWithdrawals();
    this.pump();
  }

  /** @param {Waiting} entry @param {{code: string, message: string}} error @param {import('./token.js').Grant} grant */
  #forbidden(entry, { code, message }, grant) {
    const { channel } = entry;
    if (this.#inkmesh._token.widen(channel, this.#callsOf(entry), grant)) {
      entry.dueAt = 0;
      if (!--entry.sent && entry.cancelled) this.#withdraw(entry); // this attempt has stored nothing
    } else if (entry.isLoaded && !this.#inkmesh._channelOf(channel)) {
      // An earlier page has left it for another drawing, which this page's token need not allow.
      for (const other of this.#entries.values()) {
        if (other.channel !== channel || !other.isLoaded) continue;
        other.calls = -1;
        this.#parking.park(other);
      }
      this.#inkmesh._changed();
    } else this.#refuse(entry, new InkmeshError(code, message));
  }

  /** For TokenSource.widen(). Opening a drawing is a new request for what waits in it. @param {Waiting} entry */
  #callsOf({ channel, calls }) {
    return Math.max(calls, this.#inkmesh._channelOf(channel)?._calls ?? -1);
  }

  #acknowledge(entry, ack) {
    if (entry.next) entry.next.previous = undefined;
    if (entry.next && this.#inkmesh._fallback.isOn) this.#pausedUntil = this.#inkmesh._clock.now() + HTTP_DRAG_MS;
    this.#remove(entry);
    entry.resolve({ ...ack, op: entry.op });
    this.#inkmesh.emit('ack', viewOf(entry), ack);
  }

  /**
   * All publishes wait for as long as the node asks. If that goes on, another node may accept them. A size limit or a freeze is the same at
   * every node, and concerns no other channel.
   */
  #delay(entry, error) {
    const { code, limit, retry_ms: retryMs = 0 } = error;
    entry.dueAt = this.#inkmesh._clock.now() + Math.max(retryMs, RETRY_MS);
    entry.limit = limit;
    this.trouble = troubleOf(error);
    entry.isFrozen = this.trouble === FROZEN;
    if ((code === 'storage_full' || entry.isFrozen) && !this.#full.has(entry.channel))
      this.#full.set(entry.channel, entry);
    if (!limit && !entry.isFrozen) {
      this.#pausedUntil = entry.dueAt;
      if (code !== 'rate_limited') this.#leaving.setAtMost(this.#leaveAfterMs);
    }
    // This attempt has stored nothing, so a publish that is taken back needs no room to be removed.
    if ((limit || code === 'rate_limited') && !--entry.sent && entry.cancelled) this.#withdraw(entry);
    this.#inkmesh._changed();
  }

  /** Drops a cancelled publish that no node has. @param {Waiting} entry */
  #withdraw(entry) {
    this.#drop(entry);
    this.#shorten(entry);
  }

  /** No reader will get this publish. @param {Waiting} entry */
  #shorten({ step, data }) {
    if (!step) return;
    ++step.withdrawn;
    if (data !== undefined) --step.versions;
    this.#shortened.add(step);
  }

  #drop(entry) {
    this.#versions.skip(entry, () => this.#remove(entry));
    this.#keeper.drop();
    if (entry.next) entry.next.drops = this.#keeper.drops.begun;
    entry.resolve({ channel: entry.channel, op: entry.op, removed: true });
  }

  #refuse(entry, error) {
    this.#versions.skip(entry, () => this.#remove(entry));
    entry.refuse(error);
    this.#inkmesh.emit('refused', viewOf(entry), error);
  }

  // ---- entries ------------------------------------------------------------------------------------------------------

  /** @param {any} kept An Entry, which gets the fields of its progress. @param {number} sent @returns {Waiting} */
  #waitingOf(kept, sent, bytes = JSON.stringify(kept).length) {
    Object.assign(kept, { bytes, sent, addedAt: this.#inkmesh._clock.now(), dueAt: 0, copies: [] });
    kept.isWithdrawal = isWithdrawal(kept);
    kept.calls = this.#inkmesh._token._calls;
    kept.acked = new Promise((resolve, refuse) => Object.assign(kept, { resolve, refuse }));
    kept.acked.catch(() => {}); // also reported as `refused`, so callers may ignore the promise
    this.nextOp = Math.max(this.nextOp, kept.op + 1);
    if (this.#unauthorized) kept.refuse(this.#unauthorized);
    return kept;
  }

  #remove({ op, channel }) {
    if (this.#full.get(channel)?.op === op) this.#full.delete(channel);
    if (this.#late.get(channel)?.delete(op) && !this.#late.get(channel).size) this.#late.delete(channel);
    this.#entries.delete(op);
    this.#keeper.end(op);
    this.#inkmesh._changed();
  }
}
