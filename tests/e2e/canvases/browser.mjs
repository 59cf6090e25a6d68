// A simulated browser with its storage and its line, and the globals of its pages.
import { FakeBrowser, webStorageOf } from '../../../web/test/support/fake_indexed_db.mjs';
import { Random } from '../../faults/random.mjs';
import { Line } from './line.mjs';

/** Fixed, because the first op of a page is its time. */
const EPOCH_MS = Date.UTC(2026, 0, 1);
const MATH = Object.fromEntries(Object.getOwnPropertyNames(Math).map((name) => [name, Math[name]]));

/** A store of IndexedDB that notes how to undo each write. */
class JournaledStore extends Map {
  constructor(note) {
    super();
    this.note = note;
  }

  set(key, value) {
    this.#note(key, value);
    return super.set(key, value);
  }

  delete(key) {
    this.#note(key);
    return super.delete(key);
  }

  #note(key, value) {
    const old = this.get(key);
    this.note({ value, undo: () => (old === undefined ? super.delete(key) : super.set(key, old)) });
  }
}

export class Browser {
  database = new FakeBrowser();
  localStorage = webStorageOf(new Map());
  /** By number: the sessionStorage of each open tab, and the person in front of it. */
  tabs = new Map();
  /** All who have used it. */
  users = new Set();
  /** The transactions that are not on the disk yet, all of one page. @type {{page: Page, at: number, writes: object[]}[]} */
  #unwritten = [];

  /** @param {import('./run.mjs').Run} run @param {object} step `start` */
  constructor(run, step) {
    this.run = run;
    this.options = step;
    this.random = new Random(step.seed ?? step.app.charCodeAt(0));
    this.line = new Line(run, new Random(this.random.whole(0, 2 ** 30)), step);
    const { stores } = this.database;
    for (const name in stores) stores[name] = new JournaledStore((write) => this.#unwritten.at(-1).writes.push(write));
  }

  /** A transaction begins. It waits for those of other pages. */
  begin(page, done) {
    if (this.#unwritten[0]?.page !== page) this.flush();
    const transaction = { page, at: this.run.clock.now, writes: [] };
    this.#unwritten.push(transaction);
    page.after(this.options.diskMs ?? 1, () => {
      this.flush(this.#unwritten.indexOf(transaction) + 1);
      done();
    });
  }

  flush(count = this.#unwritten.length) {
    for (const { page, writes } of this.#unwritten.splice(0, count)) for (const { value } of writes) if (value?.data) page.written.push(value.data);
  }

  /** Undoes a page's unfinished transactions. Returns when the first began. */
  loseWrites(page) {
    const lost = this.#unwritten[0]?.page === page ? this.#unwritten.splice(0) : [];
    for (const { undo } of lost.flatMap(({ writes }) => writes).reverse()) undo();
    if (lost.length > 0) this.run.count('losses of writes');
    return lost[0]?.at ?? Infinity;
  }
}

export class Page {
  hasEnded = false;
  /** The `data` of the publishes that have reached the disk. */
  written = [];
  #listeners = new Map();
  #storage;

  /** @param {Browser} browser @param {string} name @param {Map<string, string>} session */
  constructor(browser, name, session) {
    this.browser = browser;
    this.name = name;
    this.clock = browser.run.clock;
    this.#storage = {
      session,
      commit: (done) => browser.begin(this, done),
      answer: (done) => {
        browser.flush(); // a read waits for earlier writes
        this.after(1, done);
      },
    };
    this.globals = this.#makeGlobals();
    this.library = browser.run.library(this.globals);
  }

  after(ms, run) {
    return this.clock.after(ms, () => void (this.hasEnded || run()));
  }

  /** An event of the window or the document. */
  dispatch(type, event = {}) {
    for (const listener of [...this.#listeners.get(type) ?? []]) listener(event);
  }

  /** Tells the page that it is about to end. */
  hide() {
    this.dispatch('beforeunload');
    Object.assign(this.globals.document, { hidden: true, visibilityState: 'hidden' });
    this.dispatch('visibilitychange');
    this.dispatch('pagehide');
  }

  end() {
    this.hasEnded = true;
    this.browser.flush();
    this.browser.line.closeAllOf(this);
    this.browser.database.releaseLocks(this.#storage);
  }

  #makeGlobals() {
    const page = this;
    const { browser, clock } = this;
    const random = new Random(browser.random.whole(0, 2 ** 30));
    const events = {
      addEventListener: (type, listener, options) => {
        this.#listeners.set(type, (this.#listeners.get(type) ?? new Set()).add(listener));
        options?.signal?.addEventListener('abort', () => events.removeEventListener(type, listener));
      },
      removeEventListener: (type, listener) => this.#listeners.get(type)?.delete(listener),
    };
    const complain = (...values) => browser.run.fail('errors', `${this.name}: ${values.map((value) => value?.stack ?? value).join(' ')}`);
    const globals = {
      ...browser.database.globalsOf(this.#storage),
      ...events,
      localStorage: browser.localStorage,
      document: { ...events, hidden: false, visibilityState: 'visible', querySelectorAll: () => [] },
      location: { href: 'http://app.test/', origin: 'http://app.test' },
      console: { warn: complain, error: complain },
      setTimeout: (run, ms = 0) => this.after(ms, run),
      clearTimeout: (timer) => clock.cancel(timer),
      setInterval: (run, ms) => {
        const interval = {};
        const repeat = () => {
          interval.timer = this.after(ms, () => {
            repeat();
            run();
          });
        };
        repeat();
        return interval;
      },
      clearInterval: (interval) => clock.cancel(interval?.timer),
      queueMicrotask: (run) => void Promise.resolve().then(run).catch(complain),
      performance: { timeOrigin: EPOCH_MS, now: () => clock.now },
      Date: { now: () => EPOCH_MS + clock.now, [Symbol.hasInstance]: () => false },
      Math: Object.assign(Object.create(MATH), { random: () => random.next() }),
      TextDecoder,
      fetch: (url, options) => browser.line.fetch(this, url, options),
      WebSocket: function (url) {
        browser.line.openSocket(page, this, url);
      },
    };
    return Object.assign(globals, { globalThis: globals });
  }
}
