// Opens and closes subscriptions and Editors of one client and channel at random. Each has a reference with a client of its own.
import assert from 'node:assert/strict';
import { Drawing, Editor } from '../../packages/client/inkmesh.js';

const USERS_MAX = 5;
/** The `data` objects that any user has got. Applications may change them. */
const delivered = new WeakSet();

export const dataOf = ({ strokes, waiting = [] }) => [...strokes, ...waiting].map(({ data }) => data.n);

/** A component: a subscription with a Drawing, or an Editor. It notes in `faults` what no subscription may see. */
class User {
  /** A node has chosen where it starts. */
  isPlaced = false;
  isClosed = false;
  /** Runs in its next listener. @type {(() => void) | undefined} */
  next;
  #drawing = new Drawing();
  #seen = {};

  constructor(client, channel, { isEditor, copy, ...options }, faults) {
    this.client = client;
    if (isEditor) this.editor = new Editor(client, channel, { ...options, copy: structuredClone(copy) });
    this.subscription = this.editor?.subscription ?? client.subscribe(channel, options);
    const { subscription } = this;
    let isComplete = false;
    const listeners = {
      strokes: (strokes) => {
        for (const { origin, seq, first = seq } of strokes) {
          const due = (this.#seen[origin] ?? first - 1) + 1;
          if (due < first || due > seq) faults.push(`${origin} ${seq} in place of ${due}`);
          this.#seen[origin] = seq;
        }
        if (strokes.some(({ data }) => delivered.has(data))) faults.push('it shares an object with another user');
        for (const { data } of strokes) if (data) delivered.add(data);
        this.#drawing.add(strokes);
      },
      reset: () => {
        this.#seen = {};
        this.#drawing.clear();
      },
      state: () => {
        this.isPlaced ||= subscription.state === 'replaying';
        isComplete &&= subscription.state === 'live';
      },
      live: ({ complete }) => {
        if (isComplete) faults.push('live again');
        isComplete = complete;
      },
      presence: () => {},
    };
    for (const [name, listener] of Object.entries(listeners)) {
      subscription.on(name, (value) => {
        if (this.isClosed && name !== 'state') faults.push(`${name} after close()`);
        listener(value);
        const { next } = this;
        this.next = undefined;
        next?.();
      });
    }
  }

  get view() {
    const { state, complete, cursor } = this.subscription;
    return { state, complete, cursor, shown: dataOf(this.editor ?? this.#drawing) };
  }

  get copy() {
    return structuredClone({ cursor: this.subscription.cursor, strokes: this.#drawing.content });
  }

  restart() {
    this.isPlaced = false;
    this.subscription.restart();
  }

  close() {
    this.isClosed = true;
    (this.editor ?? this.subscription).close();
  }
}

/**
 * @typedef {object} World
 * @property {(isShared?: boolean) => any} connect Makes a client.
 * @property {(client: any) => unknown} failOver Ends the connection of a client.
 * @property {() => Promise<void>} pass Lets a moment pass.
 * @property {(what: string, isTrue: () => boolean) => Promise<unknown>} until
 */
export class Sharing {
  /** How many users were compared with their references. */
  compared = 0;
  #world;
  #random;
  #channel;
  #hasTimedStarts;
  #shared;
  #author;
  /** Sees everything. */
  #witness;
  /** @type {{user: User, reference: User, isTimed: boolean, presence: boolean}[]} */
  #pairs = [];
  #copies = [];
  #faults = [];
  #drawn = 0;

  /**
   * @param {World} world
   * @param {import('../../../tests/faults/random.mjs').Random} random
   * @param {object} options
   * @param {string} options.channel
   * @param {boolean} [options.hasTimedStarts] Also `since`, `last` and `live`. References start at the same place only if nodes share one log.
   */
  constructor(world, random, { channel, hasTimedStarts }) {
    this.#world = world;
    this.#random = random;
    this.#channel = channel;
    this.#hasTimedStarts = hasTimedStarts;
    this.#shared = world.connect(true);
    this.#author = world.connect();
    this.#witness = new User(this.#author, channel, { isEditor: true, presence: true }, this.#faults);
    this.#shared.on('violation', (violation) => this.#faults.push(violation));
  }

  async run(steps) {
    const actions = [
      [5, () => this.#open()],
      [3, () => this.#close()],
      [1, () => this.#remount()],
      [2, () => this.#inListener()],
      [1, () => this.#restart()],
      [3, () => this.#edit(this.#witness.editor)],
      [4, () => this.#edit(this.#random.pick(this.#editors))],
      [1, () => this.#world.failOver(this.#shared)],
      [1, () => this.#compare()],
    ].flatMap(([weight, action]) => Array(weight).fill(action));
    try {
      for (let step = 0; step < steps; ++step) {
        await this.#random.pick(actions)();
        if (this.#random.next() < 0.7) await this.#world.pass();
      }
      await this.#compare();
      while (this.#pairs.length) this.#close();
      const isListed = ({ client }) => client === this.#shared.client;
      await this.#world.until(
        'the last close() leaves the channel',
        () => !this.#witness.subscription.present.some(isListed),
      );
    } finally {
      for (const client of [this.#shared, this.#author, ...this.#pairs.map(({ reference }) => reference.client)])
        client.close();
    }
  }

  get #editors() {
    return this.#pairs.flatMap(({ user }) => user.editor ?? []);
  }

  get #isWriting() {
    return this.#shared.state.waiting + this.#author.state.waiting > 0;
  }

  /** Nobody may write, or a reference would start at another place. */
  get #isStarting() {
    return this.#pairs.some(({ user, reference, isTimed }) => isTimed && !(user.isPlaced && reference.isPlaced));
  }

  #someOptions() {
    const random = this.#random;
    const copy = random.pick(this.#copies);
    const starts = [{}, { cursor: copy?.cursor }, { isEditor: true }, { isEditor: true, copy }];
    if (this.#hasTimedStarts && !this.#isWriting)
      starts.push({ live: true }, { last: random.whole(0, 5) }, { since: random.whole(1, this.#drawn) });
    return { ...random.pick(starts), presence: random.next() < 0.3 };
  }

  #open(options = this.#someOptions()) {
    if (this.#pairs.length >= USERS_MAX) return undefined;
    const { live, since, last, presence } = options;
    const clients = [this.#shared, this.#world.connect()];
    const [user, reference] = clients.map((client) => new User(client, this.#channel, options, this.#faults));
    const pair = { user, reference, isTimed: live || since > 0 || last >= 0, presence };
    this.#pairs.push(pair);
    return pair;
  }

  #close(pair = this.#random.pick(this.#pairs)) {
    if (!pair) return;
    this.#pairs = this.#pairs.filter((other) => other !== pair);
    pair.user.close();
    if (this.#random.next() < 0.3) pair.user.close();
    pair.reference.client.close();
    if (pair.user.subscription.state !== 'closed') this.#faults.push('it is not closed');
  }

  /** As React's StrictMode does. */
  #remount() {
    const options = this.#someOptions();
    this.#close(this.#open(options));
    this.#open(options);
  }

  #inListener() {
    const pair = this.#random.pick(this.#pairs);
    const actions = [() => this.#open(), () => this.#close(), () => this.#close(pair), () => this.#restart()];
    if (pair) pair.user.next = this.#random.pick(actions);
  }

  #restart() {
    const pair = this.#random.pick(this.#pairs);
    if (!pair || (pair.isTimed && this.#isWriting)) return;
    pair.user.restart();
    pair.reference.restart();
  }

  /** @param {Editor | undefined} editor */
  #edit(editor) {
    if (!editor || this.#isStarting) return;
    const stroke = this.#random.pick([...editor.strokes, ...editor.waiting]);
    const data = { n: ++this.#drawn };
    const kind = this.#random.whole(stroke ? 0 : 2, 7);
    if (kind === 0) editor.erase([stroke]);
    else if (kind === 1) editor.replace(stroke, data);
    else if (kind === 2) editor.undo();
    else if (kind === 3) editor.redo();
    else {
      editor.draw(data);
      for (const other of editor.client === this.#shared ? this.#editors : [])
        assert.ok(dataOf(other).includes(data.n), 'all Editors of the client show a new stroke at once');
    }
    this.#copies = [...this.#copies.slice(-3), this.#witness.copy];
  }

  async #compare() {
    for (const { user } of this.#pairs) user.next = undefined;
    const present = ({ subscription }) => subscription.present.map(({ client }) => client).sort();
    // Over HTTP, nobody is listed.
    const isListed = ({ user, presence }) =>
      presence && user.view.state === 'live' && this.#shared.state.transport !== 'http';
    const views = (side) =>
      this.#pairs.map((pair) => ({ ...pair[side].view, present: isListed(pair) && present(pair[side]) }));
    const isDone = ({ state, complete }) => state === 'refused' || (state === 'live' && complete);
    const check = () => {
      assert.deepEqual(this.#faults, []);
      assert.ok(!this.#isWriting && views('reference').every(isDone));
      assert.deepEqual(views('user'), views('reference'));
    };
    const passes = () => {
      try {
        check();
        return true;
      } catch {
        return false; // if it lasts, the check below says why
      }
    };
    await this.#world.until('each user shows what its reference shows', passes).catch((error) => {
      check();
      throw error;
    });
    this.compared += this.#pairs.length;
  }
}
