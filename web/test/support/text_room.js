// A text with its history, without nodes or a browser: one log of strokes, one Yjs document, and pages whose messages are delayed.
import * as Y from 'yjs';
import { Emitter } from '../../packages/client/emitter.js';
import { VersionLog } from '../../pages/text/versions/text_log.js';
import { Recorder } from '../../pages/text/versions/text_recorder.js';
import { contentOf, readTextSteps } from '../../pages/text/versions/text_steps.js';
import { UnrecordedWords } from '../../pages/text/versions/text_unrecorded.js';
import { Versions } from '../../pages/text/versions/text_versions.js';
import { Timeline } from '../../packages/history/timeline.js';

const ORIGIN = 'ws1~a';
const TICK_MS = 500;
const STEP_MS = 50;

/** @typedef {import('../../packages/history/timeline.js').Stroke} Stroke */

/** Mulberry32. @param {number} seed */
export function seeded(seed) {
  return () => {
    seed = (seed + 0x6d2b79f5) | 0;
    let t = Math.imul(seed ^ (seed >>> 15), 1 | seed);
    t = (t + Math.imul(t ^ (t >>> 7), 61 | t)) ^ t;
    return ((t ^ (t >>> 14)) >>> 0) / 2 ** 32;
  };
}

/** @param {Y.Doc} doc */
const textOf = (doc) => doc.getText().toString() + doc.getArray('blocks').toJSON().join('');

export class TextRoom {
  now = 1_700_000_000_000;
  doc = new Y.Doc();
  /** @type {Stroke[]} */
  strokes = [];
  /** @type {Set<TextPage>} */
  pages = new Set();
  /** What each version's page has shown when it wrote it. @type {Map<Stroke, string>} */
  truth = new Map();
  /** @type {{at: number, run: () => void}[]} */
  #due = [];
  #delayMs;

  /** @param {number} [seed] @param {number} [delayMs] The longest time that a message takes. */
  constructor(seed = 1, delayMs = 50) {
    this.random = seeded(seed);
    this.#delayMs = delayMs;
    this.doc.on('update', (update) => {
      for (const page of this.pages) page.textDown(() => page.receive(update));
    });
  }

  get text() {
    return textOf(this.doc);
  }

  /** One direction of a connection, which keeps the order. @returns {(run: () => void) => void} */
  line() {
    let at = 0;
    return (run) => {
      at = Math.max(at, this.now + this.random() * this.#delayMs);
      this.#due.push({ at, run });
    };
  }

  /** @param {number} ms */
  pass(ms) {
    for (const end = this.now + ms; this.now < end; this.now += STEP_MS) {
      const due = this.#due.filter(({ at }) => at <= this.now);
      this.#due = this.#due.filter(({ at }) => at > this.now);
      for (const { run } of due) run();
      for (const page of this.pages) if ((this.now - page.openedAt) % TICK_MS === 0) page.recorder.tick();
    }
  }

  /** @param {Partial<Stroke>} fields @returns {Stroke} */
  store(fields) {
    const seq = this.strokes.length + 1;
    const all = { origin: ORIGIN, seq, ts: 1_000 * this.now, client: 'script', op: seq, ...fields };
    const stroke = JSON.parse(JSON.stringify(all));
    this.strokes.push(stroke);
    for (const page of this.pages) page.strokesDown(() => page.take([stroke]));
    return stroke;
  }

  /** The strokes that nothing has removed. */
  get live() {
    return timelineOf(this.strokes).at(Infinity);
  }

  /** What the history view shows. @param {Stroke[]} [strokes] */
  steps(strokes = this.strokes) {
    const versions = new Versions();
    const { steps } = readTextSteps(versions, timelineOf(strokes).changes);
    return steps.map((step) => ({ ...step, content: contentOf(step, versions) }));
  }

  /** The names that the history view lists. */
  get names() {
    return readTextSteps(new Versions(), timelineOf(this.strokes).changes).people.map(({ name }) => name);
  }

  /** @param {string} name */
  open(name) {
    return new TextPage(this, name);
  }
}

/** @param {Stroke[]} strokes */
function timelineOf(strokes) {
  const timeline = new Timeline();
  timeline.add(strokes);
  return timeline;
}

class TextPage {
  doc = new Y.Doc();
  subscription = Object.assign(new Emitter(), { channel: 'yjs:room', state: 'waiting', cursor: {} });
  #room;
  #isSynced = false;
  #shown = '';
  /** What waits for a connection. @type {(() => void)[] | undefined} */
  #held;

  /** @param {TextRoom} room @param {string} name */
  constructor(room, name) {
    this.#room = room;
    this.openedAt = room.now;
    const line =
      (send = room.line()) =>
      (/** @type {() => void} */ run) =>
        void (this.#held ? this.#held.push(() => send(run)) : send(run));
    [this.textDown, this.strokesDown] = [line(), line()];
    const [textUp, strokesUp] = [line(), line()];
    let [op, writing] = [0, ''];
    const client = Object.assign(new Emitter(), {
      client: `${name}-${room.random()}`,
      waiting: [],
      cancel: () => false,
      publish(/** @type {string} */ _, /** @type {unknown} */ data, { removes = undefined } = {}) {
        const [entry, content] = [{ op: ++op, data, removes }, writing];
        client.waiting.push(entry);
        strokesUp(() => {
          const stroke = room.store({ client: client.client, ...entry });
          room.truth.set(stroke, content);
          acks(() => client.emit('ack', client.waiting.shift(), stroke));
        });
        return entry;
      },
    });
    const acks = room.line();
    const now = () => room.now;
    const log = new VersionLog(/** @type {any} */ (client), /** @type {any} */ (this.subscription), now);
    this.log = log;
    const write = log.write.bind(log);
    log.write = (content, ...rest) => write((writing = content), ...rest);
    const text = {
      content: () => this.#shown,
      recorded: () => unrecorded.clear(),
      isSynced: () => this.#isSynced && !this.#held,
      people: () => room.pages.size,
      name: () => name,
    };
    this.recorder = new Recorder(log, text, { now, random: room.random });
    const unrecorded = new UnrecordedWords(this.doc, () => this.recorder.rescue());
    this.doc.on('afterTransaction', () => (this.#shown = this.text));
    this.doc.on('update', (update, origin) => origin === room || textUp(() => Y.applyUpdate(room.doc, update)));

    const [state, strokes] = [Y.encodeStateAsUpdate(room.doc), [...room.strokes]];
    this.textDown(() => {
      this.receive(state);
      this.#isSynced = true;
    });
    this.strokesDown(() => {
      this.take(strokes);
      this.subscription.state = 'live';
      this.subscription.emit('live');
    });
    room.pages.add(this);
  }

  get text() {
    return textOf(this.doc);
  }

  /** @param {Stroke[]} strokes */
  take(strokes) {
    for (const { origin, seq } of strokes) this.subscription.cursor[origin] = seq;
    this.subscription.emit('strokes', strokes);
  }

  /** @param {Uint8Array} update */
  receive(update) {
    const before = this.text;
    Y.applyUpdate(this.doc, update, this.#room);
    const growth = this.text.length - before.length;
    const edit = { added: Math.max(growth, 0), deleted: Math.max(-growth, 0), first: 0, last: 0, shift: 0 };
    if (this.text !== before) this.recorder.received(edit, () => before);
  }

  /** @param {number} at @param {number} deleted @param {string} typed */
  edit(at, deleted, typed) {
    const before = this.text;
    this.doc.transact(() => {
      this.doc.getText().delete(at, deleted);
      this.doc.getText().insert(at, typed);
    });
    this.recorder.edited({ added: typed.length, deleted, first: 0, last: 0 }, () => before);
  }

  get isOffline() {
    return this.#held !== undefined;
  }

  disconnect() {
    this.#held = [];
    this.subscription.state = 'waiting';
  }

  reconnect() {
    const held = this.#held;
    this.#held = undefined;
    for (const send of held) send();
    this.strokesDown(() => {
      this.subscription.state = 'live';
      this.subscription.emit('live');
    });
  }

  /** Writes into a block, or deletes it. Blocks are nested types here too. @param {Y.Text} block @param {string} [words] */
  editBlock(block, words) {
    const before = this.text;
    if (words) block.insert(block.length, words);
    else this.blocks.delete(this.blocks.toArray().indexOf(block));
    const growth = this.text.length - before.length;
    this.recorder.edited(
      { added: Math.max(growth, 0), deleted: Math.max(-growth, 0), first: 0, last: 0 },
      () => before,
    );
  }

  /** @returns {Y.Array<Y.Text>} */
  get blocks() {
    return this.doc.getArray('blocks');
  }

  /** Without a last word. What it has sent still arrives. */
  crash() {
    this.#room.pages.delete(this);
  }

  close() {
    this.recorder.leave();
    this.crash();
  }
}
