// Turns a seed into a list of steps. Steps are plain data, and a step whose app or editor does not exist does nothing. So every
// sublist can run, too. README.md describes the steps.
import { Random } from '../../faults/random.mjs';
import { LIMITS } from './nodes.mjs';

const CLIENTS = ['hocuspocus2', 'hocuspocus3', 'hocuspocus4', 'hocuspocus4', 'y-websocket2', 'y-websocket3'];
const NAMES = ['ann', 'bob', 'cat', 'dan', 'eve', 'fay', 'gus', 'hal'];
const APPS_AT_ONCE = 4;

/** Seeds that kill nodes run apart from the others, because a kill hits all seeds on the cluster. */
export const killsNodes = (seed) => seed % 10 === 0;

export const hasKills = (steps) => steps.some((step) => step.do === 'kill' || step.how === 'kill');

/** @param {number} seed */
export function stepsOf(seed) {
  return new Script(seed).write();
}

class Script {
  constructor(seed) {
    this.random = new Random(Math.imul(seed, 0x9e3779b1));
    this.kills = killsNodes(seed);
    this.steps = [];
    this.apps = [];
    this.started = 0;
    this.room = this.random.pick(['notes', 'board']);
  }

  /** Leaves out the members that are false, so that printed steps are short. */
  add(step) {
    this.steps.push(Object.fromEntries(Object.entries(step).filter(([, value]) => value !== false)));
  }

  write() {
    // Each seed leaves out some kinds of steps, so that the others meet more often.
    const sometimes = (weight, share = 0.6) => (this.random.chance(share) ? weight : 0);
    const actions = [
      [10, this.edit],
      [2, this.join],
      [1.5, () => this.add({ do: 'rest' })],
      [sometimes(2), this.leave],
      [sometimes(4), this.recreate],
      [sometimes(2, 0.4), this.openAnother],
      [sometimes(3), this.goOffline],
      [sometimes(2, 0.4), (app) => this.add({ do: 'forceSync', ...this.editorOf(app) })],
      [sometimes(2, 0.3), this.detach],
      [sometimes(4), this.changeToken],
      [sometimes(3), this.disturb],
      [sometimes(3), this.moveCursor],
      [sometimes(2, 0.3), (app) => this.add({ do: 'stateless', ...this.editorOf(app), bytes: this.random.size(1, 40_000) })],
      [sometimes(2, 0.15), this.nest],
      [sometimes(2, 0.08), this.paste],
      [sometimes(1.5, 0.08), this.burst],
      [sometimes(1.5, 0.12), this.runProgram],
      [this.kills ? 2 : 0, this.kill],
    ];
    this.join();
    for (let left = this.random.whole(6, 24); left > 0; --left) {
      if (this.apps.length === 0) this.join();
      if (this.apps.length === 0) break;
      this.random.weighted(actions).call(this, this.random.pick(this.apps));
      this.maybePause();
    }
    if (this.kills) this.saveAndKill();
    return this.steps;
  }

  /** Without a pause, the next step runs before the clients handle any event. */
  maybePause() {
    if (this.random.chance(0.6)) this.add({ do: 'pause', ms: this.random.size(1, 80) });
  }

  editorOf(app) {
    return { app: app.name, room: this.random.pick(app.rooms) };
  }

  start(options) {
    const app = { name: NAMES[this.started++], client: this.random.pick(CLIENTS), rooms: [this.room] };
    const isLatest = app.client === 'hocuspocus4';
    app.sessionAwareness = isLatest && this.random.chance(0.4);
    this.add({
      do: 'start',
      app: app.name,
      client: app.client,
      node: this.random.whole(0, 2),
      sessionAwareness: app.sessionAwareness,
      flushDelay: isLatest && this.random.chance(0.3) && this.random.size(2, 60),
      deflate: this.random.chance(0.1),
      audited: this.random.chance(0.5),
      ...options,
    });
    return app;
  }

  join() {
    if (this.apps.length >= APPS_AT_ONCE || this.started === NAMES.length) return;
    const token = this.random.chance(0.3) && this.tokenKind();
    const app = this.start({ token, lateMs: this.lateMs(), renews: this.random.chance(0.3), relayed: this.random.chance(0.4) });
    this.apps.push(app);
    const editor = this.editorOf(app);
    this.add({ do: 'open', ...editor });
    // React's StrictMode runs each effect twice.
    if (this.random.chance(0.2)) this.add({ do: 'open', ...editor, fresh: this.random.chance(0.5) });
    if (this.random.chance(0.5)) this.add({ do: 'await', ...editor });
  }

  leave(app, how = this.random.pick(['destroy', 'exit', 'reset', 'crash', 'saved'])) {
    if (this.random.chance(0.7)) this.edit(app);
    this.add({ do: 'leave', app: app.name, how });
    this.apps = this.apps.filter((other) => other !== app);
  }

  /** A program that writes rows and ends without waiting for an answer. */
  runProgram() {
    if (this.started === NAMES.length) return;
    const app = this.start({});
    const editor = this.editorOf(app);
    this.add({ do: 'open', ...editor });
    this.add({ do: 'await', ...editor });
    this.add({ do: 'burst', ...editor, of: 'rows', count: this.random.size(100, 3_000) });
    this.add({ do: 'leave', app: app.name, how: this.random.pick(['destroy', 'exit', 'reset']) });
  }

  edit(app) {
    const at = this.random.whole(0, 100);
    const key = this.random.pick(['a', 'b', 'c']);
    const bytes = this.random.chance(0.9) ? this.random.size(1, 100) : this.random.size(100, 40_000);
    const [what, members] = this.random.weighted([
      [4, ['insert', { at, bytes }]],
      [2, ['delete', { at, length: this.random.size(1, 200) }]],
      [3, ['set', { key, bytes }]],
      [1, ['unset', { key }]],
    ]);
    this.add({ do: what, ...this.editorOf(app), ...members });
  }

  nest(app) {
    const editor = this.editorOf(app);
    this.add({ do: 'set', ...editor, key: 'deep', depth: this.random.pick([20, 65, 65, 300, LIMITS.depth - 5, LIMITS.depth + 50]) });
    this.maybePause();
    if (this.random.chance(0.6)) this.add({ do: 'unset', ...editor, key: 'deep' });
    this.edit(app);
  }

  /** One value near the limit of a message or beyond it, or enough values to come near the limit of a document or beyond it. */
  paste(app) {
    const editor = this.editorOf(app);
    const [count, share] = this.random.pick([[1, 0.9], [1, 1.2], [6, 0.7], [12, 0.8]]);
    for (let i = 0; i < count; ++i) this.add({ do: 'set', ...editor, key: `photo${i}`, bytes: Math.round(share * LIMITS.messageBytes) });
    this.maybePause();
    if (this.random.chance(0.5)) this.add({ do: 'unset', ...editor, key: 'photo0' });
  }

  burst(app) {
    this.add({ do: 'burst', ...this.editorOf(app), of: this.random.pick(['rows', 'letters', 'moves']), count: this.random.size(50, 3_000) });
  }

  recreate(app) {
    const editor = this.editorOf(app);
    if (this.random.chance(0.5)) {
      this.add({ do: 'close', ...editor });
      this.maybePause();
      if (this.random.chance(0.3)) this.edit(app);
      if (this.random.chance(0.15)) return;
    }
    this.add({ do: 'open', ...editor, fresh: this.random.chance(0.4) });
  }

  openAnother(app) {
    const rooms = [`${this.room}.1`, `${this.room}.2`, this.room === 'notes' ? 'board' : 'notes'];
    if (app.sessionAwareness) rooms.push(`${this.room}#2`, `${this.room}#2`);
    const room = this.random.pick(rooms);
    app.rooms.push(room);
    this.add({ do: 'open', app: app.name, room });
  }

  /** Adds some steps between two others. The second one may be missing. */
  between(first, app, second) {
    this.add(first);
    for (let left = this.random.whole(0, 3); left > 0; --left) {
      this.maybePause();
      this.random.weighted([[5, this.edit], [1, this.recreate], [1, this.moveCursor]]).call(this, app);
    }
    if (this.random.chance(0.2)) return;
    this.maybePause();
    this.add(second);
    this.maybePause();
    if (this.random.chance(0.5)) this.edit(app);
  }

  goOffline(app) {
    this.between({ do: 'disconnect', app: app.name }, app, { do: 'connect', app: app.name });
  }

  detach(app) {
    const editor = this.editorOf(app);
    this.between({ do: 'detach', ...editor }, app, { do: 'attach', ...editor });
  }

  tokenKind() {
    return this.random.weighted([[4, 'read'], [2, 'expired'], [1, 'expiring'], [1, 'wrong'], [1, 'foreign'], [0.5, 'missing']]);
  }
  lateMs() {
    return this.random.chance(0.2) && this.random.size(2, 300);
  }

  changeToken(app) {
    const step = (token) => ({ do: 'token', app: app.name, token, lateMs: this.lateMs() });
    if (this.random.chance(0.4)) return this.add(step('write'));
    const token = this.tokenKind();
    if (token !== 'expiring') return this.between(step(token), app, step('write'));
    this.add(step(token));
    for (let left = 6; left > 0; --left) {
      this.add({ do: 'pause', ms: 400 });
      this.edit(app);
    }
  }

  disturb(app) {
    const how = this.random.pick(['reset', 'reset', 'silent', 'stall', 'slow']);
    const step = { do: 'network', app: app.name, how, node: how === 'reset' && this.random.whole(0, 2) };
    if (how === 'reset') this.add(step);
    else this.between(step, app, { do: 'network', app: app.name, how: this.random.pick(['heal', 'reset']) });
  }

  moveCursor(app) {
    this.add({ do: 'cursor', ...this.editorOf(app), hidden: this.random.chance(0.15) });
  }

  saveAndKill() {
    const editor = { app: 'max', room: this.room };
    this.add({ do: 'start', app: editor.app, client: this.random.pick(CLIENTS.slice(0, 3)), node: this.random.whole(0, 2) });
    this.add({ do: 'open', ...editor });
    this.add({ do: 'await', ...editor });
    this.add({ do: 'leave', app: editor.app, how: 'kill' });
  }

  kill(app) {
    if (app.client.startsWith('hocuspocus') && this.random.chance(0.7)) this.leave(app, 'kill');
    else this.add({ do: 'kill', node: this.random.whole(0, 2) });
  }
}
