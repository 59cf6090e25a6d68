// Runs one list of steps in rooms of its own, and returns the first rule that it finds broken.
import { PATIENCE_MS, patience, sleep } from '../support/process.mjs';
import { App } from './app.mjs';
import { CHANGES } from './edits.mjs';
import { Room } from './room.mjs';
import { hasKills } from './steps.mjs';

/** Steps that wait for an event which need not come go on after this time. Nothing is asserted about it. */
const OPTIONAL_WAIT_MS = 500;
/** A longer backlog in a client excuses nothing, so a node that sends without end still fails. */
const BACKLOG_MS_MAX = 300_000;
const KILL_DELAY_MS = 50;
const TRACE_LINES_MAX = 5_000;

let runs = 0;

export class Run {
  /** @type {{ rule: string, text: string, step: number } | null} */
  failure = null;
  /** Steps, messages and events, for a person who reads a failure. */
  trace = [];
  /** How often each check had something to check. */
  counts = {};
  #apps = new Map();
  #rooms = new Map();
  #background = new Set();
  #time = 0;
  #step = 0;
  #beganMs = Date.now();
  #ended = false;

  /**
   * @param {import('./nodes.mjs').Nodes} nodes
   * @param {object[]} steps
   * @param {{ patienceMs?: number, ignore?: string[], kills?: boolean }} options `ignore`: rules. `kills`: other runs kill nodes
   */
  constructor(nodes, steps, { patienceMs = PATIENCE_MS * patience, ignore = [], kills = false } = {}) {
    this.id = ++runs;
    this.nodes = nodes;
    this.steps = steps;
    this.patienceMs = patienceMs;
    this.ignore = ignore;
    this.hasKills = kills || hasKills(steps);
  }

  async play() {
    try {
      for (; this.#step < this.steps.length && !this.failure; ++this.#step) {
        const step = this.steps[this.#step];
        this.log(JSON.stringify(step));
        // An `await` would let the providers continue between two steps.
        const waiting = this.#take(step);
        if (waiting) await waiting;
        for (const editor of this.editors) editor.afterStep();
        for (const room of this.#rooms.values()) room.renewCursors();
      }
      if (!this.failure) await this.#finish();
    } finally {
      this.#ended = true;
      for (const app of this.#apps.values()) app.crash();
      await Promise.all([...this.#apps.values()].map((app) => app.relay?.close()));
    }
    return this;
  }

  // ---- for apps, editors and rooms ----

  /** A logical clock: each call returns a larger number. */
  now() {
    return ++this.#time;
  }

  get editors() {
    return [...this.#apps.values()].flatMap((app) => [...app.editors.values()]);
  }

  /** `notes#2` is a second editor in the room `notes`. */
  room(key) {
    const [name] = key.split('#');
    if (!this.#rooms.has(name)) this.#rooms.set(name, new Room(this, name));
    return this.#rooms.get(name);
  }

  fail(rule, text) {
    if (this.failure || this.#ended || this.ignore.includes(rule)) return;
    this.log(`FAILED ${rule}: ${text}`);
    this.failure = { rule, text, step: this.#step };
  }

  count(what) {
    this.counts[what] = (this.counts[what] ?? 0) + 1;
  }

  /** A line replaces one of the last two if it has the same `kind`, so that a burst takes two lines. */
  log(text, kind = text) {
    if (this.failure || this.#ended) return;
    const line = { ms: Date.now() - this.#beganMs, text, kind, times: 1 };
    const same = this.trace.slice(-2).find((earlier) => earlier.kind === kind);
    if (same) Object.assign(same, { text, times: same.times + 1 });
    else if (this.trace.length < TRACE_LINES_MAX) this.trace.push(line);
  }

  /** The next rest waits for it. */
  inBackground(promise) {
    this.#background.add(promise);
    void promise.finally(() => this.#background.delete(promise));
  }

  /** A node has received these edits from a writer. A killed node may lose them. */
  handOver(edits) {
    if (this.hasKills || edits.length === 0) return;
    this.count('writers that left');
    for (const edit of edits) edit.handedOver = true;
  }

  /**
   * Waits until `findProblem` returns nothing, or fails with its last problem. It learns whether the call is the last one.
   * The patience begins again with each kill, also of another seed, because a node that misses a peer makes no refusal final.
   * It also begins again while a client of this seed has a backlog, because the node is then waiting for the test.
   */
  async until(findProblem) {
    const beganMs = Date.now();
    let backlogMs = beganMs;
    while (!this.failure) {
      const connections = [...this.#apps.values()].flatMap((app) => app.connections);
      if (connections.some(({ hasBacklog }) => hasBacklog)) backlogMs = Math.min(Date.now(), beganMs + BACKLOG_MS_MAX);
      const isLast = Date.now() > Math.max(backlogMs, this.nodes.killedMs) + this.patienceMs;
      const problem = await findProblem(isLast);
      if (!problem) return;
      if (isLast) return this.fail(problem.rule, problem.text);
      await sleep(Math.min(10 + (Date.now() - beganMs) / 4, 500));
    }
  }

  // ---- steps ----

  /** Returns a promise if the step waits. */
  #take(step) {
    if (step.do === 'start') return App.start(this, step).then((app) => this.#apps.set(step.app, app));
    if (step.do === 'pause') return sleep(step.ms ?? 1);
    if (step.do === 'rest') return this.#rest();
    if (step.do === 'kill') return this.#kill(step.node ?? 0);
    const app = this.#apps.get(step.app);
    if (!app || app.ended) return null;
    if (step.do === 'leave') return this.#leave(app, step.how);
    const editor = app.editors.get(step.room);
    if (step.do === 'await') return this.#waitAWhile(() => !editor || editor.refusal || (editor.provider.synced && editor.hasCountedDown));
    const actions = {
      open: () => app.open(step.room, step.fresh),
      close: () => app.close(step.room),
      connect: () => app.setOnline(true),
      disconnect: () => app.setOnline(false),
      token: () => app.changeToken(step),
      network: () => app.disturb(step),
      forceSync: () => editor?.forceSync(),
      detach: () => editor?.detach(),
      attach: () => editor?.attach(),
      cursor: () => editor?.moveCursor(step.hidden),
      stateless: () => editor?.sendStateless(step.bytes ?? 1),
    };
    if (step.do in CHANGES) app.edit(step, CHANGES[step.do]);
    else actions[step.do]();
    return null;
  }

  async #waitAWhile(hasHappened) {
    const endMs = Date.now() + OPTIONAL_WAIT_MS;
    while (!hasHappened() && Date.now() < endMs) await sleep(10);
  }

  async #kill(node) {
    await this.nodes.whole();
    // Seeds that wait for "saved" before their kill come first. Their kill hits this seed, too.
    await sleep(KILL_DELAY_MS);
    if (this.nodes.down === null) this.count('kills');
    this.inBackground(this.nodes.kill(node));
  }

  #leave(app, how) {
    if (how === 'exit' || how === 'reset') return app.exit(how === 'reset');
    if (how === 'saved' || how === 'kill') return this.#leaveWhenSaved(app, how === 'kill');
    return how === 'crash' ? app.crash() : app.destroy();
  }

  /** The app crashes inside the next event that reports "saved", so it cannot send anything again. `kill`: its node dies, too. */
  async #leaveWhenSaved(app, kill) {
    if (kill) await this.nodes.whole();
    for (const [key, editor] of app.editors) {
      if (kill) app.edit({ do: 'insert', app: app.name, room: key }, CHANGES.insert);
      editor.onSaved = () => {
        if (app.ended) return;
        const verify = () => {
          this.count('kills when saved');
          return this.until(() => editor.room.problemOfSurvivors(editor.copy.edits));
        };
        if (kill) this.inBackground(this.nodes.kill(editor.connection.node, verify));
        app.crash();
      };
    }
    if (app.isHocuspocus) await this.#waitAWhile(() => app.ended);
    app.crash();
  }

  /** Repairs the network, and waits until all rules hold at the same time. */
  async #rest() {
    const apps = [...this.#apps.values()].filter((app) => !app.ended);
    for (const app of apps) app.disturb({ how: 'heal' });
    await this.until(async (isLast) => {
      for (const app of apps) app.insist();
      const rooms = [...this.#rooms.values()];
      for (const room of rooms) room.renewCursors();
      const first = (problems) => problems.find(({ rule }) => !this.ignore.includes(rule));
      const ofClients = () => first([
        ...rooms.flatMap((room) => [...room.problemsOfEditors()]),
        ...rooms.flatMap((room) => [...room.problemsOfPresence()]),
        ...(this.#background.size > 0 ? [{ rule: 'nodes', text: 'a node does not answer a ping, a close frame or a GET' }] : []),
      ]);
      // Asking the nodes costs more, but their problems say more.
      const problem = ofClients();
      if (problem && !isLast) return problem;
      const ofNodes = await Promise.all(rooms.map((room) => room.problemsOfNodes()));
      return first(ofNodes.flat()) ?? problem ?? ofClients();
    });
    for (const editor of this.editors) editor.exchange?.noteAllAnswered();
    this.count('rests');
  }

  /** Apps that are offline return, so that their edits are checked. */
  async #finish() {
    this.log('the end: all apps connect');
    for (const app of this.#apps.values()) if (!app.ended && !app.online) app.setOnline(true);
    for (const editor of this.editors) editor.attach();
    await this.#rest();
  }
}
