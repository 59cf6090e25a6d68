import { Alarm } from './clock.js';
import { VERSION, shapeIn } from './drawing.js';
import { nameWithId } from './shapes.js';

// After these times without a stroke of a step, its stored part is shown.
const AWAY_MS = 30_000; // its author has left presence, and may be changing her node
const SILENT_MS = 15_000; // her line or her page may be slow
const SKIPPED_MS = 5_000; // she has sent later strokes, so a node has probably refused the missing ones

// For each author. Otherwise a writer whose steps never end would take any amount of a reader's memory and time.
const HELD_STROKES_MAX = 100_000;
const OPEN_STEPS_MAX = 128; // twice the publishes that an outbox has on their way

const WITHDRAWAL = /^step-(\d+)-(\d+)~replaced$/;

/**
 * A removal that removes nothing, and says that some strokes of a step will never arrive.
 *
 * @param {number} first The step's first op.
 * @param {number} count
 * @returns {import('./number_ranges.js').Removes}
 */
export const withdrawal = (first, count) => ({ [`step-${first}-${count}${VERSION}`]: [[1, 1]] });

/** @param {{removes?: import('./number_ranges.js').Removes}} publish */
export const isWithdrawal = ({ removes }) => WITHDRAWAL.test(shapeIn(removes));

/**
 * @typedef {import('./drawing.js').Stroke} Stroke
 *
 * @typedef {object} Step
 * @property {number} first
 * @property {number} count
 * @property {Set<number>} ops Of the strokes that have arrived.
 * @property {Set<number>} withdrawals Their ops.
 * @property {number} withdrawn The sum of their counts, and of the gaps that may stand for its strokes.
 * @property {number} at When its last stroke arrived.
 *
 * @typedef {object} Author
 * @property {Stroke[]} held What has arrived since one of her steps became incomplete.
 * @property {Map<number, Step>} steps The incomplete ones, by their first ops.
 * @property {Step} [passed] The last step that was passed on, maybe in part. Late copies of its strokes wait for nothing.
 * @property {number} op The highest one that is held.
 */

/** The first op and the size of the step that a stroke is part of, or nothing. @param {Stroke} stroke @returns {number[]} */
function stepOf(stroke) {
  const { op, data } = stroke;
  const [first, count] = nameWithId(stroke) && Array.isArray(data.step) ? data.step : [];
  return Number.isInteger(first) && Number.isInteger(count) && first <= op && op < first + count ? [first, count] : [];
}

/**
 * Follows which steps have arrived only in part. Others may replace that part, and a copy's strokes then do not show the step.
 *
 * @param {Map<string, number[]>} unfinished By client: the first op and the size of her last step. The latest author comes last.
 * @param {Stroke[]} strokes
 */
export function noteUnfinished(unfinished, strokes) {
  for (const stroke of strokes) {
    const { client, op } = stroke;
    const [first, count] = [...stepOf(stroke), ...(unfinished.get(client) ?? [])];
    unfinished.delete(client);
    if (op < first + count - 1) unfinished.set(client, [first, count]);
  }
}

/** Passes on a subscription's strokes, so that all strokes of a step come in one call. */
export class WholeSteps {
  /** By client. @type {Map<string, Author>} */
  #authors = new Map();
  /** Those with incomplete steps. @type {Map<string, Author>} */
  #waiting = new Map();
  /**
   * By client: the first op of her last step that the reader may show in part, because its copy has it, or because this client has made it
   * under an earlier name.
   *
   * @type {Map<string, number>}
   */
  #shown = new Map();
  /** The strokes of a replay, from its first shape on. @type {Stroke[]} */
  #replay = [];
  /** The versions that have arrived as gaps while no step was waiting for them. */
  #gapped = 0;
  #hasDrawing;
  #alarm;
  #inkmesh;
  #subscription;
  #pass;

  /**
   * @param {import('./inkmesh_client.js').InkmeshClient} inkmesh
   * @param {import('./subscription.js').Subscription} subscription
   * @param {import('./editor.js').DrawingCopy | undefined} copy With which the reader begins.
   * @param {(strokes: Stroke[]) => void} pass
   */
  constructor(inkmesh, subscription, copy, pass) {
    this.#inkmesh = inkmesh;
    this.#subscription = subscription;
    this.#hasDrawing = Boolean(copy);
    for (const [client, [first]] of copy?.unfinished ?? []) this.#shown.set(client, first);
    for (const stroke of copy?.strokes ?? []) this.#noteShown(stroke);
    this.#pass = pass;
    this.#alarm = new Alarm(inkmesh._clock, () => this.#take([]));
    subscription.on('strokes', (strokes) => this.#arrived(strokes));
    subscription.on('state', () => this.#stateChanged());
    subscription.on('presence', (_, { joined }) =>
      joined.forEach(({ client }) => this.#extend(this.#waiting.get(client))),
    );
    for (const name of /** @type {const} */ (['reset', 'deleted'])) {
      subscription.on(name, () => {
        this.#authors.clear();
        this.#waiting.clear();
        this.#replay = [];
        this.#gapped = 0;
        this.#hasDrawing = false;
      });
    }
  }

  /** Whether the subscription's cursor is ahead of what was passed on, even of this client's own strokes. */
  get isLoading() {
    return this.#replay.length > 0 || this.#waiting.has(this.#inkmesh.client);
  }

  /** The same for the strokes of anybody. */
  get isHolding() {
    return this.isLoading || this.#waiting.size > 0;
  }

  /** @param {Stroke[]} strokes */
  #arrived(strokes) {
    if (this.#subscription.state === 'live') this.#take(strokes);
    else if (this.isHolding || strokes.some(nameWithId)) for (const stroke of strokes) this.#replay.push(stroke);
    else this.#pass(strokes);
  }

  #stateChanged() {
    this.#alarm.clear();
    if (this.#subscription.state !== 'live') return;
    const strokes = this.#replay.splice(0);
    const hadDrawing = this.#hasDrawing;
    this.#hasDrawing = true;
    this.#waiting.forEach((author) => this.#extend(author));
    // Gaps hide parts of old steps, and the versions that a held step replaces.
    const gaps = strokes.filter(({ first }) => first);
    if (hadDrawing && gaps.length === 0) return this.#take(strokes);
    const numbers = new Set(strokes.map((one) => nameWithId(one) && `${one.origin} ${one.seq}`));
    const recently = 1_000 * (this.#inkmesh._clock.now() - SKIPPED_MS);
    /** @param {Stroke} stroke */
    const canWait = ({ origin, seq, removes = {} }) =>
      !gaps.some((gap) => gap.origin === origin && gap.seq > seq) &&
      Object.entries(removes).every(
        ([from, [range]]) => from.endsWith(VERSION) || numbers.has(`${from} ${range?.[0]}`),
      );
    // Only the end of a step can still be on its way. Its author has taken back any other missing stroke.
    const hasHole = (/** @type {Author} */ { op, steps }) =>
      [...steps.values()].some(({ first, ops }) => first + ops.size <= op);
    this.#take(strokes, (one) => one.held.at(-1).ts < recently || hasHole(one) || !one.held.every(canWait));
  }

  /** Begins the wait for her steps again. @param {Author | undefined} author */
  #extend(author) {
    for (const step of author?.steps.values() ?? []) step.at = this.#inkmesh._clock.now();
  }

  /** @param {Stroke[]} strokes @param {(author: Author) => boolean} [isOver] Whether her incomplete steps are shown now. */
  #take(strokes, isOver) {
    const now = this.#inkmesh._clock.now();
    /** @type {Stroke[]} */
    const ready = [];
    const release = (/** @type {string} */ client, /** @type {Step} */ step) => {
      const author = this.#waiting.get(client);
      if (!(author.passed?.first > step.first)) author.passed = step;
      author.steps.delete(step.first);
      if (author.steps.size === 0 && this.#waiting.delete(client))
        for (const one of author.held.splice(0)) ready.push(one);
    };
    for (const stroke of strokes) {
      const { client, op } = stroke;
      if (stroke.first && !isOver && shapeIn(stroke.removes)) this.#countGap(stroke, release);
      this.#open(stroke);
      const author = this.#waiting.get(client);
      (author?.held ?? ready).push(stroke);
      if (!author) continue;
      author.op = Math.max(author.op, op);
      if (author.steps.size > OPEN_STEPS_MAX) release(client, author.steps.values().next().value);
      const [, first, count] = WITHDRAWAL.exec(shapeIn(stroke.removes)) ?? [];
      for (const step of author.steps.values()) {
        if (Number(first) === step.first) {
          if (!step.withdrawals.has(op)) step.withdrawn += Number(count);
          step.withdrawals.add(op);
        } else if (op >= step.first && op < step.first + step.count) step.ops.add(op);
        else continue;
        step.at = now;
        if (step.ops.size + step.withdrawn >= step.count) release(client, step);
      }
    }
    for (const [client, author] of this.#waiting) {
      const isOwn = client === this.#inkmesh.client; // she has logged in again
      if (isOwn) for (const stroke of author.held) this.#noteShown(stroke);
      const isShown = isOwn || author.held.length > HELD_STROKES_MAX || isOver?.(author);
      for (const step of author.steps.values()) {
        const hereMs = author.op >= step.first + step.count - 1 ? SKIPPED_MS : SILENT_MS;
        const restMs = step.at + (this.#isAway(client) ? AWAY_MS : hereMs) - now;
        if (isShown || restMs <= 0) release(client, step);
        else this.#alarm.setAtMost(Math.min(restMs, SKIPPED_MS));
      }
    }
    if (ready.length > 0) this.#pass(ready);
  }

  /**
   * A version whose shape was just removed permanently arrives as a gap, which does not name its step.
   *
   * @param {Stroke} gap
   * @param {(client: string, step: Step) => void} release
   */
  #countGap({ origin, first, seq }, release) {
    const count = seq - first + 1;
    const authors = [...this.#waiting].filter(([, { held }]) => held.at(-1).origin === origin);
    if (authors.length === 0) this.#gapped += count;
    for (const [client, { steps }] of authors) {
      const step = [...steps.values()].at(-1);
      step.withdrawn += count;
      if (step.ops.size + step.withdrawn >= step.count) release(client, step);
    }
  }

  /** False if presence cannot tell. @param {string} client */
  #isAway(client) {
    const { present, total } = this.#subscription;
    return total > 0 && total === present.length && !present.some((person) => person.client === client);
  }

  /** @param {Stroke} stroke */
  #noteShown(stroke) {
    const [first] = stepOf(stroke);
    if (first > (this.#shown.get(stroke.client) ?? -Infinity)) this.#shown.set(stroke.client, first);
  }

  /** Begins to wait for the step of which a stroke is a part. @param {Stroke} stroke */
  #open(stroke) {
    const { client, op } = stroke;
    const [first, count] = stepOf(stroke);
    if (client === this.#inkmesh.client) this.#noteShown(stroke);
    if (!count || first <= this.#shown.get(client)) return;
    /** @type {Author} */
    const author = this.#authors.get(client) ?? { held: [], steps: new Map(), op };
    const { passed, steps } = author;
    if (first < passed?.first || passed?.ops.has(op)) return;
    if (!steps.has(first)) {
      const withdrawn = Math.min(op - first, this.#gapped);
      this.#gapped -= withdrawn;
      const step = { first, count, ops: new Set(), withdrawals: new Set(), withdrawn, at: 0 };
      steps.set(first, first === passed?.first ? passed : step);
    }
    this.#authors.set(client, author);
    this.#waiting.set(client, author);
  }
}
