import { withRetries } from '../common/dialog.js';
import { atMost } from '../common/at_most.js';
import { element } from '../common/dom.js';
import { distinctColors } from '../../packages/excalidraw/person_color.js';
import { watchTheme } from '../common/theme.js';
import { publishGone } from '../removal/gone.js';
import { readHistory } from '../../packages/history/load.js';
import { Panel } from './panel.js';
import { Remover, removalOf } from '../removal/remover.js';
import { reveal } from './reveal.js';
import { readSteps, writerOf } from '../common/steps.js';
import { Timeline } from '../../packages/history/timeline.js';

const NEWS_MS = 1_000; // how often changes of others reach an open history
const GONE_MS = 3_000; // how long a removal waits for its announcement, for which a full drawing may have no room yet

/**
 * @typedef {object} PageOptions
 * @property {import('../../packages/client/inkmesh_client.js').InkmeshClient} client
 * @property {string} channel
 * @property {import('../../packages/client/subscription.js').Subscription} subscription That of today's drawing, with presence.
 * @property {string} title Empty if the drawing has none.
 * @property {import('./panel.js').Texts} texts
 * @property {string} language Such as "de-DE".
 * @property {boolean} readOnly The person may only look.
 * @property {import('../common/credential.js').Credential} credential With which the page has opened the drawing.
 * @property {() => unknown[]} unsaved The data of this person's strokes that no node has.
 * @property {import('../frame/frame.js').Frame} [frame] The history closes when the person may only watch.
 * @property {() => unknown} [makeRoom] Opens the dialog "Make room", if this person may use it.
 *
 * What a kind of drawing needs besides.
 *
 * @typedef {object} KindOptions
 * @property {Iterable<HTMLElement>} today The page's own elements. Nobody can reach them while the history is open.
 * @property {Parameters<typeof readSteps>[1]} [kindOf]
 * @property {(stroke: import('../../packages/history/timeline.js').Stroke) => void} [prepare] As for Timeline.
 * @property {(changes: readonly import('../../packages/history/timeline.js').Change[], names: Map<string, string>) => ReturnType<typeof readSteps>} [stepsOf]
 *     In place of readSteps() with `kindOf`.
 * @property {boolean} [hasParts] False leaves out "Select", "Bring this back" and "Remove for good".
 * @property {(step: import('../common/steps.js').Step) => string} [describe] What a step has changed. By default, it counts shapes.
 */

/** The history of a drawing over the page: an old picture, and the bar with the time line below it. Today's drawing stays as it is. */
export class HistoryPage {
  picture = element('div', { className: 'history-picture' });
  /** @type {PageOptions} */
  options;
  panel;
  timeline;
  /** What close() calls. @type {(() => void)[]} */
  ends = [];
  /** @type {import('../common/steps.js').Step[]} */
  #steps = [];
  #stepsOf;
  /** By the keys of people. @type {Map<string, string>} */
  #colors = new Map();
  /** The time of the step that reveal() has shown last. */
  #revealed;
  #page;
  #isRead = false;
  #isPainting = false;
  #isStale = false;
  #isComplete = false;
  #isWorking = false;
  #news;
  #end = new AbortController();

  /**
   * @param {PageOptions} options
   * @param {KindOptions} kind
   */
  constructor(options, { today, kindOf, stepsOf, prepare, hasParts, describe }) {
    const { title, texts, language, makeRoom, frame } = options;
    const readOnly = options.readOnly || frame?.isWatching === true;
    const mayRemove = frame?.links.mayRemove === true;
    this.options = { ...options, readOnly };
    this.timeline = new Timeline({ prepare });
    this.#stepsOf = stepsOf ?? ((changes, names) => readSteps(changes, kindOf, names));
    const personColor = (person) => this.colorOf(person);
    const buttons = { readOnly, mayRemove, makeRoom, hasParts };
    this.panel = new Panel({ title, texts, language, colorOf: personColor, describe, ...buttons });
    this.#page = element('div', { className: 'history' }, this.panel.heading, this.picture, this.panel.element);
    this.#page.setAttribute('role', 'dialog');
    this.#page.setAttribute('aria-modal', 'true');
    this.#page.setAttribute('aria-label', texts.history);
    this.panel.on('step', () => this.paint());
    this.panel.on('select', (isSelecting) => this.select(isSelecting));
    this.panel.on('back', () => this.#work(() => this.bringBack()));
    this.panel.on('restore', () => this.#work(() => this.#restore()));
    this.panel.on('remove', () => this.removeForGood());
    this.panel.on('close', () => this.close());
    this.ends.push(watchTheme(() => this.#update())); // canvases do not follow the styles
    if (frame && !readOnly) this.ends.push(frame.on('watching', () => this.close()));
    this.#leaveToday([...today]);
    document.body.append(this.#page);
  }

  // ---- for each kind of drawing ---------------------------------------------------------------------------------------------

  /**
   * Shows the drawing as it was.
   *
   * @param {number} _ts In microseconds since 1970. Infinity for today.
   * @param {import('../common/steps.js').Step | undefined} _step The last one until then.
   */
  show(_ts, _step) {}

  /** @param {boolean} _isSelecting Dragging selects, or moves the drawing. */
  select(_isSelecting) {}

  /** Brings the selected parts back, or everything. @returns {void | Promise<void>} */
  bringBack() {}

  /**
   * "Back to how it was": makes today's drawing equal to the one that is shown, and closes the history. It is called only while the page is
   * connected and the history is complete.
   *
   * @param {number} _ts As for show().
   * @returns {void | Promise<void>}
   */
  restore(_ts) {}

  /** Deletes the selected parts, also from the history. */
  removeForGood() {}

  // ---------------------------------------------------------------------------------------------------------------------------

  get isClosed() {
    return this.#end.signal.aborted;
  }

  /**
   * Asks whether to remove the selection permanently.
   *
   * @param {string[]} parts Names all that would be destroyed.
   * @param {boolean} [hasCopies] Other shapes show one of its images.
   * @returns {Promise<string | undefined>} `remove`, or `all` with those shapes. Undefined if the person cancels.
   */
  async askToRemove(parts, hasCopies) {
    const { texts } = this.options;
    const answers = { remove: texts.removeForGood, ...(hasCopies && { all: texts.removeCopies }) };
    const named = hasCopies ? [...parts, texts.imageStays] : parts;
    this.picture.inert = true; // the selection stays the one that the question names
    const answer = await this.panel.ask(`${texts.removeQuestion} ${texts.copiesStay}`, answers, named);
    this.picture.inert = false;
    return answer;
  }

  /**
   * Removes shapes or lines permanently.
   *
   * @param {Set<string>} names What pages know them by.
   * @param {Parameters<typeof removalOf>[2]} strokesOf
   * @param {{more?: object, remark?: string}} [options] `more`: as for publishGone(). `remark` follows the message of success.
   */
  async remove(names, strokesOf, { more, remark = '' } = {}) {
    const { client, channel, credential, unsaved, texts } = this.options;
    const remover = new Remover({ client, channel, unsaved, token: () => credential.strongest() });
    const announce = () => atMost(GONE_MS, publishGone(client, channel, names, more));
    const run = removalOf(remover, this.timeline, strokesOf, announce);
    const end = new AbortController();
    addEventListener('beforeunload', (event) => event.preventDefault(), { signal: end.signal });
    // A failure is not shown in the panel, because the person may have closed the history meanwhile.
    await withRetries(texts, texts.removeForGood, async () => {
      this.panel.progress = undefined;
      await run().finally(() => (this.panel.progress = 1));
      this.panel.hint = `${texts.removed} ${remark}`;
    });
    end.abort();
  }

  /** Reads the history, and shows it. */
  async read() {
    const { subscription } = this.options;
    const take = (strokes) => {
      this.timeline.add(strokes);
      this.#news ??= setTimeout(() => this.#update(), NEWS_MS);
    };
    this.ends.push(subscription.on('strokes', take));
    await this.load();
  }

  /** Asks the nodes. A text has its own way. @returns {Promise<{complete: boolean}>} */
  fetch() {
    const { client, channel, subscription } = this.options;
    return readHistory(client, channel, {
      timeline: this.timeline,
      cursor: subscription.cursor,
      onProgress: (part) => (this.panel.progress = 0.95 * part), // what follows takes a moment, too
      signal: this.#end.signal,
    });
  }

  /** Fetches the history, and shows it. */
  async load() {
    const { texts } = this.options;
    try {
      const { complete } = await this.fetch();
      const isFirst = !this.#isRead;
      [this.#isRead, this.#isComplete] = [true, complete];
      this.panel.note = !complete ? texts.historyIncomplete : this.timeline.forgotten > 0 ? texts.historyForgotten : '';
      this.#update();
      if (isFirst) this.panel.focus();
    } catch (error) {
      if (!this.isClosed) this.panel.note = `${texts.cannotOpen}: ${error.message}`;
    }
    this.panel.progress = 1;
  }

  close() {
    if (this.isClosed) return;
    this.#end.abort();
    this.panel.pause();
    clearTimeout(this.#news);
    for (const end of this.ends) end();
    this.#page.remove();
  }

  /** @param {import('../common/steps.js').Person} person */
  colorOf({ key }) {
    return this.#colors.get(key);
  }

  /**
   * The view that shows what a step has changed. Undefined if the view can stay, also if the person has moved it since this step was
   * chosen.
   *
   * @param {import('../common/steps.js').Step} step
   * @param {import('./reveal.js').Box} box Around the changes.
   * @param {Parameters<typeof reveal>[1]} view
   * @param {number} scaleMin
   */
  viewFor(step, box, view, scaleMin) {
    if (step.ts === this.#revealed) return undefined;
    this.#revealed = step.ts;
    const top = this.panel.heading.getBoundingClientRect().bottom;
    const bottom = this.panel.element.getBoundingClientRect().top;
    return reveal(box, view, { left: 0, top, right: innerWidth, bottom }, scaleMin);
  }

  /** The time that is shown. The last step is today, also if something invisible followed. */
  get ts() {
    const { chosen } = this.panel;
    return chosen < this.#steps.length - 1 ? this.#steps[chosen].ts : Infinity;
  }

  /** Thousands of shapes need seconds in which the page cannot paint. So it says first that it works. @param {() => unknown} action */
  async #work(action) {
    if (this.#isWorking) return;
    this.#isWorking = true;
    this.panel.pause();
    this.panel.progress = undefined;
    await new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve)));
    try {
      if (!this.isClosed) await action();
    } catch (error) {
      console.error('inkmesh:', error);
      this.panel.hint = `${this.options.texts.notSaved}: ${error.message}`;
    } finally {
      this.panel.progress = 1;
      this.#isWorking = false;
    }
  }

  /** Without all strokes, some would be missing afterwards, and others would stay although they are later. */
  async #restore() {
    const { subscription, texts } = this.options;
    const { ts } = this;
    const shown = this.timeline.at(ts);
    if (subscription.state === 'live' && !this.#isComplete) await this.load();
    if (this.isClosed) return;
    const loaded = this.timeline.at(ts);
    // If loading has changed the picture, the person must see it first.
    const isAsShown = loaded.length === shown.length && loaded.every((stroke, i) => stroke === shown[i]);
    if (subscription.state !== 'live') this.panel.hint = texts.linkOffline;
    else if (!this.#isComplete || !subscription.complete) this.panel.hint = texts.historyIncomplete;
    else if (isAsShown) await this.restore(ts);
  }

  #update() {
    clearTimeout(this.#news);
    this.#news = undefined;
    if (!this.#isRead || this.isClosed) return;
    const { present } = this.options.subscription;
    const names = new Map(present.map((person) => [writerOf(person), person.name]));
    const { steps, people } = this.#stepsOf(this.timeline.changes, names);
    this.#steps = steps;
    /** A token may choose a colour, which only presence has. @param {import('../common/steps.js').Person} person */
    const lookOf = ({ client, user, name }) =>
      present.find(
        (other) => other.user === user && (user || (name ? other.name === name : other.client === client)),
      ) ?? { name, user };
    const inOrder = [...new Set(steps.map(({ person }) => person))]; // a newcomer changes nobody's colour
    this.#colors = new Map(distinctColors(inOrder.map(lookOf)).map((color, i) => [inOrder[i].key, color]));
    this.panel.show(steps, people);
    this.paint();
  }

  /** Calls show(). While a picture is being painted, further steps wait, and only the last one is painted. */
  paint() {
    this.#isStale = this.#isPainting;
    if (this.#isPainting || this.isClosed) return;
    this.#isPainting = true;
    this.show(this.ts, this.#steps[this.panel.chosen]);
    requestAnimationFrame(() =>
      setTimeout(() => {
        this.#isPainting = false;
        if (this.#isStale) this.paint();
      }),
    );
  }

  /** Keys and screen readers do not reach today's drawing while the history is open. */
  #leaveToday(parts) {
    const focused = document.activeElement;
    for (const part of parts) part.inert = true;
    const key = (event, isInside) => {
      if (event.key === 'Escape') this.close();
      if (isInside) event.stopPropagation();
      else event.stopImmediatePropagation();
    };
    const keyOutside = (event) =>
      this.#page.contains(event.target) || event.target.closest?.('dialog') || key(event, false);
    addEventListener('keydown', keyOutside, true);
    this.#page.addEventListener('keydown', (event) => key(event, true));
    this.ends.push(() => {
      for (const part of parts) part.inert = false;
      removeEventListener('keydown', keyOutside, true);
      if (focused instanceof HTMLElement) focused.focus();
    });
  }
}
