// The live strokes of a text's history: the last keyframe, and the versions since. A keyframe removes the strokes before it, which nodes
// then keep for `history_days`.
import { Drawing } from '../../../packages/client/drawing.js';
import { NumberRanges, splitRemoves } from '../../../packages/client/number_ranges.js';
import { removesOf } from '../../../packages/excalidraw/elements.js';
import { Versions, encodeVersion, isOfHistory } from './text_versions.js';

/** Then a keyframe is due, because each page that opens the text loads the live strokes. */
const LIVE_MAX = 500;
/** How long text that was deleted may stay in live strokes while a writer's page is open. */
const COMPACT_MS = 3_600_000;
const WAITING_MAX = 200;
/** More room for versions that have the only copy of somebody's words. */
const RESERVE = 50;

/** @typedef {import('./text_versions.js').Base} Base */

export class VersionLog {
  /**
   * Is called when strokes have arrived. `isNews`: the last version is another one. `isOthers`: another page has just written it.
   *
   * @type {(isNews: boolean, isOthers: boolean) => void}
   */
  changed = () => {};
  /** Is called when strokes were removed permanently. */
  erased = () => {};
  /** Larger versions are not written. */
  bytesMax = Infinity;
  /** When a keyframe is due, in milliseconds since 1970. Infinity while a keyframe is all that is live. */
  compactAt = Infinity;
  #client;
  #subscription;
  #now;
  #drawing = new Drawing();
  #versions = new Versions();
  /** The strokes that were removed permanently, by their marks. */
  #expunged = new NumberRanges();
  #liveCount = 0;
  /** This page's last version, until a node has sent it back. @type {(Base & {op: number, ack?: any}) | undefined} */
  #own;
  #isPaused = false;
  /**
   * The urgent versions that no node has stored. One without `op` waits for the end of a pause.
   *
   * @type {{content: string, about: Parameters<VersionLog['write']>[1], op?: number}[]}
   */
  #urgent = [];

  /**
   * @param {Pick<import('../../../packages/client/inkmesh_client.js').InkmeshClient, 'client' | 'waiting' | 'publish' | 'cancel' | 'on'>} client
   * @param {import('../../../packages/client/subscription.js').Subscription} subscription
   * @param {() => number} [now]
   */
  constructor(client, subscription, now = Date.now) {
    this.#client = client;
    this.#subscription = subscription;
    this.#now = now;
    subscription.on('strokes', (strokes) => this.#take(strokes));
    subscription.on('reset', () => this.#drawing.clear());
    subscription.on('live', () => this.#update(true));
    client.on('ack', ({ op }, ack) => op === this.#own?.op && (this.#own.ack = ack));
    client.on('ack', ({ op }) => (this.#urgent = this.#urgent.filter((one) => one.op !== op)));
    client.on('refused', () => (this.#own = undefined));
  }

  get isPaused() {
    return this.#isPaused;
  }

  /** Takes back the versions that wait, because they would take the room that a writer makes by deleting text. */
  pause() {
    if (this.#isPaused) return;
    this.#isPaused = true;
    const waiting = new Set(this.#client.waiting.map(({ op }) => op));
    this.#urgent = this.#urgent.filter(({ op }) => waiting.has(op)).map(({ content, about }) => ({ content, about }));
    this.#cancelWaiting();
  }

  resume() {
    if (!this.#isPaused) return;
    this.#isPaused = false;
    for (const { content, about } of this.#urgent.splice(0)) this.write(content, about, { isUrgent: true });
    this.changed(false, false);
  }

  #cancelWaiting() {
    for (const { op } of this.#client.waiting) this.#client.cancel(op);
    this.#own = undefined;
  }

  get isLive() {
    return this.#subscription.state === 'live';
  }

  /** Whether nodes have stored all that this page has written. */
  get isIdle() {
    return this.isLive && this.#client.waiting.length === 0;
  }

  /** The last version, if it is valid. Without a connection it is unknown, unless this page has written it. @returns {Base | undefined} */
  get head() {
    const last = this.isLive ? this.#versions.list.at(-1) : undefined;
    return this.#unseen ?? (last && this.#versions.read(last));
  }

  get #unseen() {
    const ack = this.#own?.ack;
    if (ack && (ack.removed || this.#subscription.cursor[ack.origin] >= ack.seq)) this.#own = undefined;
    return this.#own;
  }

  /**
   * @param {string} content
   * @param {{edits?: import('./text_versions.js').Edits, by?: string}} about
   * @param {{compacts?: boolean, isUrgent?: boolean}} [options] `compacts`: write a keyframe even if none is due.
   * @returns {boolean} Whether it was written, or will be after a pause.
   */
  write(content, about, { compacts = false, isUrgent = false } = {}) {
    if (this.#isPaused) {
      if (!isUrgent || this.#urgent.length >= RESERVE) return false;
      this.#urgent.push({ content, about });
      return true;
    }
    if (this.#client.waiting.length >= WAITING_MAX + (isUrgent ? RESERVE : 0)) return false;
    const { head, isLive } = this;
    const isDue = !this.#unseen && (this.#liveCount >= LIVE_MAX || this.#now() >= this.compactAt);
    // After a large deletion a keyframe is cheap, and lets the deleted text expire.
    const isKeyframe = isLive && (compacts || isDue || 2 * content.length < head?.content.length);
    const version = encodeVersion(content, isKeyframe ? undefined : head, about);
    if (!version || version.bytes > this.bytesMax) {
      console.warn('inkmesh: the text is too large for its history');
      return false;
    }
    const { channel } = this.#subscription;
    const outdated = isLive && version.isKeyframe ? this.#drawing.content.filter(isOfHistory) : [];
    const [removes, ...more] = splitRemoves(removesOf(outdated));
    for (const part of version.strokes.slice(0, -1)) this.#client.publish(channel, part);
    const { op } = this.#client.publish(channel, version.strokes.at(-1), { removes, replace: false });
    for (const rest of more) this.#client.publish(channel, undefined, { removes: rest });
    this.#own = { id: version.id, content, cost: version.cost, op };
    if (isUrgent) this.#urgent.push({ content, about, op });
    return true;
  }

  /** @param {import('../../../packages/history/timeline.js').Stroke[]} strokes */
  #take(strokes) {
    this.#drawing.add(strokes);
    const isErasure = this.#noteExpunged(strokes);
    if (!this.isLive) return;
    if (isErasure) {
      // What waits may have the very text that the owner is erasing.
      this.#cancelWaiting();
      this.#urgent = [];
      this.erased();
      this.resume();
    }
    this.#update(false);
  }

  /**
   * Whether they remove further strokes permanently. A retry, a node's repetition or a gap can list the same ones again.
   *
   * @param {import('../../../packages/history/timeline.js').Stroke[]} strokes
   */
  #noteExpunged(strokes) {
    const marks = strokes
      .flatMap(({ removes = {} }) => Object.entries(removes))
      .filter(([name]) => name.endsWith('~expunged'));
    if (marks.length === 0) return false;
    const before = JSON.stringify(this.#expunged.all);
    for (const [name, ranges] of marks) this.#expunged.add({ [name]: ranges });
    return JSON.stringify(this.#expunged.all) !== before;
  }

  /** @param {boolean} isReplay The strokes may be old. */
  #update(isReplay) {
    const before = this.#versions.list.at(-1);
    const strokes = this.#drawing.strokes.filter(isOfHistory);
    this.#versions.set(strokes);
    this.#liveCount = strokes.length;
    const { list } = this.#versions;
    const last = list.at(-1);
    const isNews = last?.id !== before?.id;
    const keyframe = list.findLast(({ base }) => !base);
    if (isNews && last && last === keyframe) this.compactAt = Infinity;
    if (strokes.length > 1 + (keyframe?.parts?.length ?? 0)) {
      // Only old strokes are judged by the nodes' time, so that a wrong clock here does not make each version a keyframe.
      const since = isReplay ? Math.min(strokes[0].ts / 1_000, this.#now()) : this.#now();
      this.compactAt = Math.min(this.compactAt, since + COMPACT_MS);
    } else this.compactAt = Infinity;
    const isOthers = isNews && !isReplay && last !== undefined && last.stroke.client !== this.#client.client;
    this.changed(isNews, isOthers);
  }
}
