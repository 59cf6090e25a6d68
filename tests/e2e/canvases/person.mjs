// A person at one page: what she does there, and the rules for what she sees. Subclasses work the canvas itself.
import { NODES, urlOf } from './line.mjs';
import { Basis, Broken } from './model.mjs';

export class Person {
  /** The Editor, once the page has loaded. */
  editor;
  /** Whether the screen has changed since the last look(). */
  hasNews = false;
  /** The changes that were made in this page. @type {import('./model.mjs').Change[]} */
  made = [];
  /** By shape: the change that she has seen or made last. */
  #latest = new Map();
  /** By shape: her own last change. */
  #own = new Map();
  #drag;

  /** @param {import('./browser.mjs').Page} page @param {string} user */
  constructor(page, user) {
    this.page = page;
    this.user = user;
    this.run = page.browser.run;
    this.model = this.run.model;
    page.browser.users.add(user);
    this.#open().catch((error) => this.run.fail('errors', `${page.name}: ${error.stack}`));
  }

  async #open() {
    const { page, run } = this;
    const user = page.browser.options.named ? this.user : undefined;
    const editor = await page.library.open(run.gateway.channel, { urls: NODES.map(urlOf), user, token: this.#token(), ...this.openOptions });
    for (const name of ['refused', 'violation', 'error', 'storage_failed', 'copy_failed', 'unauthorized']) {
      editor.client.on(name, (...values) => run.fail('errors', `${page.name}: ${name} ${values.at(-1).message ?? JSON.stringify(values)}`));
    }
    await this.attach(editor);
    this.editor = editor;
    this.hasNews = true;
  }

  #token() {
    const token = this.run.nodes.token(this.user);
    return this.page.browser.options.asks ? async () => token : token;
  }

  /** Whether the page has all strokes, and nothing to send. */
  get isIdle() {
    if (this.page.browser.line.hasDeadConnection) return false;
    return this.editor?.subscription.state === 'live' && this.editor.client.state.waiting === 0 && !this.#drag;
  }

  // ---- what she sees ----

  /** Checks the screen. @returns {Map<string, import('./model.mjs').Change>} By shape. */
  look() {
    const where = `${this.user}'s screen in ${this.page.name}`;
    const view = new Map();
    this.hasNews = false;
    for (const content of this.screen()) {
      const change = this.model.changeOf(content, where);
      if (view.has(content.id)) throw new Broken('twice', `${where}: ${content.id} is there twice`);
      if (change.user !== this.user && !change.isStored) throw new Broken('private', `${where} has ${change.user}'s unsent version ${change.n}`);
      view.set(content.id, change);
    }
    for (const [id, latest] of this.#latest) {
      const shown = view.get(id);
      // While one origin lags, a reader can lack the stroke that removes an old version.
      const mayBeOld = shown && this.page.browser.line.lagMs > 0 && latest.user !== this.user;
      if (shown !== latest && !mayBeOld) this.model.check(latest.shape, shown, new Basis().add(latest), where);
    }
    for (const [id, change] of view) this.#latest.set(id, change);
    return view;
  }

  /** Notes a change. `seen`: the numbers of the versions that it is made from. */
  record(id, kind, seen, n) {
    const change = this.model.record(id, kind, this.user, [this.#own.get(id), ...seen.map((one) => this.model.changes.get(one))], n);
    this.made.push(change);
    this.#own.set(id, change);
    this.#latest.set(id, change);
    this.run.count(`${kind}s`);
    return change;
  }

  hasChanged(id) {
    return this.#own.has(id);
  }

  /** The ids of some shapes on the screen. */
  select({ at = 0, count = 1 }) {
    const ids = this.screen().map(({ id }) => id).sort();
    return [...ids.slice(at % ids.length), ...ids.slice(0, at % ids.length)].slice(0, count);
  }

  // ---- what she does ----

  /** Moves shapes in each of several frames, while the next steps run. */
  drag({ frames = 1, frameMs = 16, hand, ...selection }) {
    const ids = this.select(selection);
    const frame = (left) => {
      this.move(ids, left < frames);
      this.#drag = this.page.after(frameMs, () => (left > 1 ? frame(left - 1) : this.endDrag()));
    };
    if (hand) this.press?.(ids);
    frame(frames);
  }

  endDrag() {
    if (!this.#drag) return;
    this.run.clock.cancel(this.#drag);
    this.#drag = undefined;
    this.release?.();
  }

  /** Removes a shape permanently, with the strokes of it that the page shows. */
  purge({ at }) {
    const { read, purgeOf } = this.constructor;
    const [id] = this.select({ at });
    const strokes = this.editor.strokes.filter(({ data }) => read(data).id === id);
    if (strokes.length === 0) return;
    // Her screen keeps the shape until the removal comes back.
    const change = this.model.record(id, 'purge', this.user, []);
    this.made.push(change);
    this.run.count('purges');
    const { data, removes } = purgeOf(strokes, change.n);
    this.editor.client.publish(this.editor.channel, data, { removes });
  }

  /** Another person takes over the page. */
  login({ user }) {
    if (user !== this.user) {
      this.#latest.clear();
      this.#own.clear();
      this.forgetSteps?.();
    }
    this.user = user;
    this.page.browser.users.add(user);
    this.editor.client.setToken(this.#token());
  }

  /** The tab has died, with the writes that began at `lostSince` or later. */
  died(lostSince) {
    for (const change of this.made) change.mayBeLost ||= change.at >= lostSince;
  }
}
