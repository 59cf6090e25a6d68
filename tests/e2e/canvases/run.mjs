// Plays one list of steps in a channel of its own, until a rule is broken.
import { removesOf } from '../../../web/packages/excalidraw/elements.js';
import { BoardPerson } from './board_person.mjs';
import { Browser, Page } from './browser.mjs';
import { Clock, microtasks } from './clock.mjs';
import { EditorPerson } from './editor_person.mjs';
import { Gateway } from './gateway.mjs';
import { NODES } from './line.mjs';
import { Broken, Model } from './model.mjs';
import { ShapePerson } from './shape_person.mjs';

/** Simulated times. A person waits this long for a page to load. */
const LOAD_MS = 2_000;
/** At the end, the session is over when all pages are idle and nothing has been stored for this long. */
const QUIET_MS = 1_500;
/** Readers show the stored part of a step whose rest was lost in a crash within this time. */
const LOST_STEP_MS = 30_000;
const REST_MS_MAX = 600_000;

export class Run {
  clock = new Clock();
  counts = {};
  /** @type {{rule: string, text: string, step: number} | undefined} */
  failure;
  /** @type {Map<string, Browser>} */
  #browsers = new Map();
  /** Those at open pages. @type {Set<import('./person.mjs').Person>} */
  #people = new Set();
  #Person;
  #step = 0;
  #shapes = 0;
  #storedAt = 0;

  /**
   * @param {import('./nodes.mjs').Nodes} nodes
   * @param {(globals: object) => any} library
   * @param {object[]} steps
   * @param {string[]} [trace] Gets each step and message.
   */
  constructor(nodes, library, steps, trace) {
    Object.assign(this, { nodes, library, steps, trace });
    this.#Person = steps.map((step) => ({ board: BoardPerson, shapes: ShapePerson })[step.do]).find(Boolean) ?? EditorPerson;
    this.model = new Model(this.#Person, this.clock);
  }

  async play() {
    this.gateway = new Gateway(this.nodes, (stroke) => this.#stored(stroke));
    try {
      await this.gateway.ready();
      for (const step of this.steps) {
        this.log(() => JSON.stringify(step));
        await this.#take(step);
        await this.wait(step.thenMs ?? 0);
        ++this.#step;
      }
      await this.#finish();
    } catch (error) {
      this.fail(error.rule ?? 'errors', error.rule ? error.message : error.stack);
    }
    this.gateway.close();
    return this;
  }

  fail(rule, text) {
    this.failure ??= { rule, text, step: this.#step };
  }

  count(what) {
    this.counts[what] = (this.counts[what] ?? 0) + 1;
  }

  /** @param {() => string} text */
  log(text) {
    this.trace?.push(`${String(this.clock.now).padStart(6)} ${text().trim()}`);
  }

  /** Lets simulated time pass. Each screen is checked whenever it could be painted. */
  wait(ms) {
    return this.clock.advance(ms, () => {
      if (this.failure) throw new Broken(this.failure.rule, this.failure.text);
      for (const person of this.#people) if (person.editor && person.hasNews) person.look();
      return this.gateway.settle();
    });
  }

  #stored(stroke) {
    this.log(() => `stored: ${JSON.stringify(stroke)}`);
    this.count('strokes');
    this.#storedAt = Math.max(this.#storedAt, this.clock.now);
    this.model.store(stroke);
  }

  // ---- steps ----

  async #take(step) {
    if (step.do === 'start') this.#browsers.set(step.app, new Browser(this, step));
    if (step.do === 'backEnd') return this.#replaceAsBackEnd(step);
    const browser = this.#browsers.get(step.app);
    if (!browser) return undefined;
    const { line } = browser;
    const { tab = 0 } = step;
    switch (step.do) {
      case 'start': return this.#load(browser, tab, step.user ?? step.app);
      case 'load': return this.#load(browser, tab, step.user, step.crash);
      case 'close': return this.#leave(browser, tab, step.crash).then(() => browser.tabs.delete(tab));
      case 'cut': return line.cut(step);
      case 'stall': return line.stall(step.ms);
      case 'failOver': return line.failOver();
      case 'limit': return line.limit(step.pattern);
      case 'heal': return this.#heal(browser);
      case 'proxy':
        line.blocksWebSockets = !line.blocksWebSockets;
        return line.cut({});
      default: return this.#act(browser.tabs.get(tab)?.person, step);
    }
  }

  async #act(person, step) {
    if (!person?.editor) return;
    person.endDrag();
    await microtasks();
    if (step.do === 'draw') person.draw(Array.from({ length: step.count ?? 1 }, () => `s${++this.#shapes}`));
    else await person[step.do]?.(step);
  }

  /** Opens a tab, or reloads it. */
  async #load(browser, tab, user, crash) {
    const { session = new Map(), person: last } = browser.tabs.get(tab) ?? {};
    await this.#leave(browser, tab, crash);
    const person = new this.#Person(new Page(browser, `${browser.options.app}/${tab}`, session), user ?? last?.user ?? browser.options.app);
    browser.tabs.set(tab, { session, person });
    this.#people.add(person);
    this.count('pages');
    for (const end = this.clock.now + LOAD_MS; !person.editor && this.clock.now < end;) await this.wait(10);
  }

  async #leave(browser, tab, crash) {
    const person = browser.tabs.get(tab)?.person;
    if (!person) return;
    if (crash) person.died(browser.loseWrites(person.page));
    else person.page.hide();
    await microtasks();
    person.page.end();
    this.#people.delete(person);
  }

  #heal(browser) {
    const wasOffline = browser.line.isOffline;
    browser.line.heal();
    if (wasOffline) for (const { person } of browser.tabs.values()) person.page.dispatch('online');
  }

  /** A back end reads a shape now. Its replacement, which names no version key, arrives after `ms`. */
  #replaceAsBackEnd({ at = 0, ms = 0 }) {
    const { model, gateway } = this;
    const shapes = [...model.shapes.values()].filter((shape) => model.storedVersion(shape));
    if (shapes.length === 0) return;
    const shape = shapes[at % shapes.length];
    const [stroke] = this.#Person.shown(shape.strokes);
    const { n } = model.record(shape.id, 'version', 'backend', [model.storedVersion(shape)]);
    const data = this.#Person.replacement(stroke, n);
    this.count('replacements by a back end');
    this.#storedAt = Math.max(this.#storedAt, this.clock.now + ms);
    this.clock.after(ms, () => gateway.publishAsBackEnd(at % NODES.length, data, { removes: removesOf([stroke]), op: n }));
  }

  // ---- the end ----

  /** All lines heal, everybody with waiting work returns in a new tab, and a newcomer loads the drawing. Then all must agree. */
  async #finish() {
    const browsers = [...this.#browsers.values()];
    for (const browser of browsers) this.#heal(browser);
    await this.#rest();
    const hasWork = (browser) => browser.database.stores.outbox.size > 0;
    for (const browser of browsers.filter(hasWork)) for (const user of [...browser.users]) await this.#load(browser, `${user} returns`, user);
    await this.#take({ do: 'start', app: 'newcomer', ms: 1, seed: this.steps.length });
    await this.#rest();
    if (this.#Person === ShapePerson && this.counts['losses of writes']) await this.wait(LOST_STEP_MS);
    const stuck = browsers.find(hasWork);
    if (stuck) throw new Broken('stuck', `${stuck.options.app} keeps ${JSON.stringify([...stuck.database.stores.outbox.values()][0])}`);
    const drawing = this.model.checkEnd();
    for (const person of this.#people) {
      const view = person.look();
      const id = [...drawing.keys(), ...view.keys()].find((one) => drawing.get(one) !== view.get(one));
      if (id) throw new Broken('agreement', `${person.page.name} shows ${id} as ${view.get(id)?.n}, and the log as ${drawing.get(id)?.n}`);
    }
    this.#Person.checkEnd?.([...this.#people], this.model);
  }

  async #rest() {
    const began = this.clock.now;
    for (let idleSince = began; this.clock.now < Math.max(idleSince, this.#storedAt) + QUIET_MS;) {
      await this.wait(250);
      const busy = [...this.#people].find((person) => !person.isIdle);
      if (busy) idleSince = this.clock.now;
      if (this.clock.now > began + REST_MS_MAX) {
        throw new Broken('stuck', busy ? `${busy.page.name} stays at ${JSON.stringify(busy.editor?.client.state)}` : 'the log keeps growing');
      }
    }
  }
}
