import { systemClock } from '../../packages/client/clock.js';
import { Emitter } from '../../packages/client/emitter.js';
import { readInk } from '../common/ink.js';

const EVERY_MS = 33; // 30 signals a second are enough for a screen; a node accepts 200
const POINTS_MAX = 200; // of one signal
const PEOPLE_MAX = 500;
const LINES_MAX = 20; // per person
const LINE_POINTS_MAX = 10_000;
const LINE_IDLE_MS = 4_000;
const POINTER_IDLE_MS = 20_000;
const SWEEP_MS = 1_000;

/**
 * @typedef {{ink?: import('../common/ink.js').Ink, ended?: boolean, seenMs: number}} Line `ended`: its stroke has arrived.
 */

/**
 * The pointers and unfinished lines of other people, and those of this tab for them. They travel as signals:
 *   - `{at: [x, y]}`: the place of a pointer. Without `at`, it has left.
 *   - `{from, c, w, p}`: more points `p` of the line that began at the point `from`; colour and width as in a stroke. Without
 *     points, the line was cancelled. A finished line needs no signal: its stroke begins at `from`.
 *
 * Signals may be lost, late or invalid. Event: `changed`(): `lines` or `pointers` changed.
 */
export class Live extends Emitter {
  /** @type {Map<string, {at?: number[], seenMs: number, lines: Map<string, Line>}>} */
  #people = new Map();
  #drawing;
  #hand;
  #clock;
  #sending;
  #sweeping;
  /** The place of this tab's pointer. */
  #place;
  /** The points of the line that the last signal had, and how many of them were sent. */
  #points;
  #sent = 0;

  /**
   * @param {import('../../packages/client/inkmesh.js').Editor} drawing
   * @param {import('./hand.js').Hand} hand
   * @param {import('../../packages/client/clock.js').Clock} [clock]
   */
  constructor(drawing, hand, clock = systemClock) {
    super();
    this.#drawing = drawing;
    this.#hand = hand;
    this.#clock = clock;
    hand.on('changed', () => this.#sendSoon());
    hand.on('cancelled', ({ points: [from] }) => this.#send({ from, p: [] }));
    drawing.subscription.on('signal', (signal) => this.#take(signal));
    drawing.subscription.on('presence', (_, { left }) => left.forEach(({ client }) => this.#forget(client)));
    drawing.on('arrived', (strokes) => this.#arrived(strokes));
  }

  /** @returns {import('../common/ink.js').Ink[]} */
  get lines() {
    return [...this.#people.values()].flatMap(({ lines }) => [...lines.values()].flatMap(({ ink }) => ink ?? []));
  }

  /** The places on the board, by client name. @returns {Map<string, [number, number]>} */
  get pointers() {
    return new Map([...this.#people].filter(([, { at }]) => at).map(([client, { at }]) => [client, at]));
  }

  // ---- this tab ---------------------------------------------------------------------------------------------------------

  /** @param {[number, number] | undefined} place The place of this tab's pointer on the board. Undefined if it has left. */
  pointAt(place) {
    this.#place = place;
    this.#sendSoon();
  }

  #sendSoon() {
    this.#sending ??= this.#clock.setTimeout(() => this.#sendNews(), EVERY_MS);
  }

  #sendNews() {
    this.#sending = undefined;
    const { ink } = this.#hand;
    if (!ink) return this.#send({ at: this.#place?.map(Math.round) }, 'pointer');
    const { color, width, points } = ink;
    if (points !== this.#points) [this.#points, this.#sent] = [points, 0];
    const more = points.slice(this.#sent, this.#sent + POINTS_MAX);
    if (more.length === 0) return undefined;
    this.#sent += more.length;
    if (this.#sent < points.length) this.#sendSoon();
    return this.#send({ from: points[0], c: color, w: width, p: more });
  }

  #send(data, key) {
    this.#drawing.client.signal(this.#drawing.channel, data, key);
  }

  // ---- other people -----------------------------------------------------------------------------------------------------

  /** @param {{client: string, data: unknown}} signal */
  #take({ client, data }) {
    if (data === null || typeof data !== 'object') return;
    if (!this.#people.has(client) && this.#people.size >= PEOPLE_MAX) return;
    const person = this.#people.get(client) ?? { seenMs: 0, lines: new Map() };
    this.#people.set(client, person);
    if (data.from === undefined) this.#point(person, data.at);
    else if (data.p?.length === 0) this.#end(person, data.from);
    else this.#draw(person, data);
    this.#sweeping ??= this.#clock.setTimeout(() => this.#sweep(), SWEEP_MS);
    this.emit('changed');
  }

  /** @param {{client: string, ink?: import('../common/ink.js').Ink}[]} strokes They take the place of unfinished lines. */
  #arrived(strokes) {
    for (const { client, ink } of strokes) {
      const person = ink && this.#people.get(client);
      if (person) this.#end(person, ink.points[0]);
    }
  }

  /** The person has left. */
  #forget(client) {
    if (this.#people.delete(client)) this.emit('changed');
  }

  /** Forgets lines and pointers without recent signals. */
  #sweep() {
    const now = this.#clock.now();
    this.#sweeping = undefined;
    for (const [client, person] of this.#people) {
      for (const [from, { seenMs }] of person.lines) if (now - seenMs > LINE_IDLE_MS) person.lines.delete(from);
      if (now - person.seenMs > POINTER_IDLE_MS) this.#people.delete(client);
    }
    if (this.#people.size > 0) this.#sweeping = this.#clock.setTimeout(() => this.#sweep(), SWEEP_MS);
    this.emit('changed');
  }

  #point(person, at) {
    person.at = Array.isArray(at) && at.length === 2 && at.every(Number.isFinite) ? at : undefined;
    person.seenMs = this.#clock.now();
  }

  #draw(person, { from, c, w, p }) {
    const more = readInk({ t: 'pen', c, w, p });
    if (!more) return;
    const { ink, ended } = person.lines.get(nameOf(from)) ?? { ink: { ...more, points: [] } };
    // A signal can be later than the stroke. Either all points of a line have a pressure, or none.
    if (ended || (ink.points[0] ?? more.points[0]).length !== more.points[0].length) return;
    if (ink.points.length + more.points.length > LINE_POINTS_MAX) return;
    const points = [...ink.points, ...more.points];
    this.#keep(person, from, { ink: { ...more, points } });
    this.#point(person, points[points.length - 1].slice(0, 2));
  }

  #end(person, from) {
    this.#keep(person, from, { ended: true });
  }

  #keep({ lines }, from, line) {
    lines.set(nameOf(from), { ...line, seenMs: this.#clock.now() });
    if (lines.size > LINES_MAX) lines.delete(lines.keys().next().value);
  }
}

/** Equal points have equal names. Nonsense stays short. */
function nameOf(point) {
  return JSON.stringify(point).slice(0, 60);
}
