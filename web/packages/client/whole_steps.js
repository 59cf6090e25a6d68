import { Alarm } from './clock.js';
import { nameWithId } from './shapes.js';

const HOLD_MS = 5_000; // after this time without a stroke of a step, its author has probably lost her connection

/**
 * @typedef {import('./drawing.js').Stroke} Stroke
 *
 * @typedef {object} Held What has arrived from a client since one of its steps became incomplete.
 * @property {Stroke[]} strokes
 * @property {Map<number, {count: number, ops: Set<number>, dueAt: number}>} steps The incomplete ones, by their first ops.
 */

/** Passes on a subscription's strokes, so that all strokes of a step come in one call. */
export class WholeSteps {
  /** By client. @type {Map<string, Held>} */
  #held = new Map();
  /** By client: the op after its last step that was passed on. Late copies of its strokes wait for nothing. @type {Map<string, number>} */
  #passed = new Map();
  /** The strokes of a replay, from its first shape on. @type {Stroke[]} */
  #replay = [];
  #hasDrawing;
  #alarm;
  #inkmesh;
  #subscription;
  #pass;

  /**
   * @param {import('./inkmesh_client.js').InkmeshClient} inkmesh
   * @param {import('./subscription.js').Subscription} subscription
   * @param {boolean} hasDrawing The reader begins with a copy.
   * @param {(strokes: Stroke[]) => void} pass
   */
  constructor(inkmesh, subscription, hasDrawing, pass) {
    this.#inkmesh = inkmesh;
    this.#subscription = subscription;
    this.#hasDrawing = hasDrawing;
    this.#pass = pass;
    this.#alarm = new Alarm(inkmesh._clock, () => this.#take([]));
    subscription.on('strokes', (strokes) => this.#arrived(strokes));
    subscription.on('state', () => this.#stateChanged());
    for (const name of /** @type {const} */ (['reset', 'deleted'])) {
      subscription.on(name, () => {
        this.#held.clear();
        this.#replay = [];
        this.#hasDrawing = false;
      });
    }
  }

  /** Whether the subscription's cursor is ahead of what was passed on, even of this client's own strokes. */
  get isLoading() {
    return this.#replay.length > 0;
  }

  /** The same for the strokes of anybody. */
  get isHolding() {
    return this.isLoading || this.#held.size > 0;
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
    for (const { steps } of this.#held.values()) for (const step of steps.values()) step.dueAt = this.#dueAt;
    // Gaps hide parts of old steps, and the versions that a held step replaces. A first replay has nothing else to show.
    this.#take(strokes, !this.#hasDrawing || strokes.some(({ first }) => first));
    this.#hasDrawing = true;
  }

  get #dueAt() {
    return this.#inkmesh._clock.now() + HOLD_MS;
  }

  /** @param {Stroke[]} strokes @param {boolean} [isFinal] Nothing is held back. */
  #take(strokes, isFinal) {
    /** @type {Stroke[]} */
    const ready = [];
    const release = (/** @type {string} */ client, /** @type {number} */ first) => {
      const { steps, strokes: held } = this.#held.get(client);
      this.#passed.set(client, Math.max(first + steps.get(first).count, this.#passed.get(client) ?? 0));
      steps.delete(first);
      if (steps.size === 0 && this.#held.delete(client)) for (const stroke of held) ready.push(stroke);
    };
    for (const stroke of strokes) {
      const { client, op } = stroke;
      const held = this.#hold(stroke);
      (held?.strokes ?? ready).push(stroke);
      for (const [first, step] of held?.steps ?? []) {
        if (op < first || op >= first + step.count) continue;
        step.dueAt = this.#dueAt;
        if (step.ops.add(op).size === step.count) release(client, first);
      }
    }
    const now = this.#inkmesh._clock.now();
    for (const [client, { steps }] of this.#held) {
      for (const [first, { dueAt }] of steps) {
        if (isFinal || dueAt <= now) release(client, first);
        else this.#alarm.setAtMost(dueAt - now);
      }
    }
    if (ready.length > 0) this.#pass(ready);
  }

  /** @param {Stroke} stroke @returns {Held | undefined} Where it has to wait. */
  #hold(stroke) {
    const { client, op, data } = stroke;
    const [first, count] = nameWithId(stroke) && Array.isArray(data.step) ? data.step : [];
    const isPart = Number.isInteger(first) && Number.isInteger(count) && first <= op && op < first + count;
    if (!isPart || client === this.#inkmesh.client || op < this.#passed.get(client)) return this.#held.get(client);
    const held = this.#held.get(client) ?? { strokes: [], steps: new Map() };
    if (!held.steps.has(first)) held.steps.set(first, { count, ops: new Set(), dueAt: 0 });
    this.#held.set(client, held);
    return held;
  }
}
