import { Emitter } from '../../packages/client/emitter.js';
import { element, icon as iconOf, iconButton } from '../common/dom.js';
import { count } from '../common/mark.js';
import { personInWords, personLabel } from '../common/person_label.js';
import { boutsOf, hasBegunBefore } from '../common/steps.js';
import { TimeLine } from './time_line.js';

const PLAY_MS = 30_000; // all steps at normal speed; fewer steps take less
const STEP_MS = 600;
const NAMED_MAX = 4; // people whose changes going back would erase
const SPEEDS = [0.5, 1, 2, 4];

/** @typedef {import('../common/texts.js').Texts} Texts */

/**
 * The bar below an old drawing: time line, playing, and buttons. It knows nothing of what a drawing consists of.
 *
 * Events:
 *   - `step`(i): another step is chosen.
 *   - `select`(isSelecting): dragging selects, or moves the drawing.
 *   - `back`(): "Bring this back".
 *   - `restore`(): "Back to how it was".
 *   - `remove`(): "Remove for good".
 *   - `close`().
 */
export class Panel extends Emitter {
  /** @type {import('../common/steps.js').Step[]} */
  #steps = [];
  #texts;
  #format;
  #parts;
  #line;
  #playing;
  #note = '';
  #describe;
  #title = element('bdi');

  /**
   * @param {object} options
   * @param {string} options.title Of the drawing. Empty if it has none.
   * @param {Texts} options.texts
   * @param {string} options.language Such as "de-DE".
   * @param {(person: import('../common/steps.js').Person) => string} options.colorOf A CSS colour.
   * @param {boolean} options.readOnly The person may only look.
   * @param {boolean} [options.mayRemove] Whether to offer "Remove for good".
   * @param {() => unknown} [options.makeRoom] What "Make room" does. Without it, there is no such button.
   * @param {boolean} [options.hasParts] Whether parts can be selected, brought back and removed.
   * @param {(step: import('../common/steps.js').Step) => string} [options.describe] What a step has changed. By default, it counts shapes.
   */
  constructor({ title, texts, language, colorOf, readOnly, mayRemove = true, makeRoom, hasParts = true, describe }) {
    super();
    this.title = title;
    this.#describe = describe ?? ((step) => countsInWords(step, texts));
    this.#texts = texts;
    this.#format = formatsOf(language);
    const button = (name, text, event, icon) => {
      const made = element('button', { type: 'button', className: `history-${name}`, onclick: () => this.emit(event) });
      if (icon) made.append(iconOf(icon));
      else made.textContent = text;
      if (icon) made.title = text;
      made.setAttribute('aria-label', text);
      return made;
    };
    const play = button('play', texts.play, 'play', 'play');
    const speed = element('select', { className: 'history-speed', title: texts.speed });
    speed.setAttribute('aria-label', texts.speed);
    speed.append(...SPEEDS.map((factor) => element('option', { value: factor, textContent: `${factor}×` })));
    speed.value = '1';
    const slider = element('input', { type: 'range', min: 0, max: 0, value: 0 });
    slider.setAttribute('aria-label', texts.history);
    const select = button('select', texts.select, 'toggle');
    select.setAttribute('aria-pressed', 'false');
    this.#parts = {
      play,
      speed,
      slider,
      select,
      back: button('back', texts.bringBack, 'back'),
      restore: button('restore', texts.backToThen, 'restore'),
      remove: button('remove', texts.removeForGood, 'remove'),
      when: element('strong'),
      what: element('span', { className: 'history-what' }),
      note: element('p', { className: 'history-note', role: 'status', hidden: true }),
      erased: element('p', { className: 'history-erased', hidden: true }),
      tools: element('span', { className: 'history-tools' }),
      people: element('ul', { className: 'history-people' }),
      question: element('div', { className: 'history-question', hidden: true }),
      progress: element('progress', { max: 1 }),
    };
    const { back, restore, remove, when, what, note, erased, tools, people, question, progress } = this.#parts;
    this.#line = new TimeLine(colorOf, this.#format);
    const ofParts = hasParts ? [select, ...(mayRemove ? [remove] : []), back] : [];
    const changes = readOnly ? [] : [...ofParts, restore];
    const heading = element('h2', {}, texts.history, ' ', this.#title);
    /** The bar above the drawing. */
    this.heading = element('div', { className: 'history-heading' }, iconOf('history'), heading);
    if (makeRoom) this.offer(texts.makeRoom, makeRoom);
    this.heading.append(iconButton('close', texts.close, { onclick: () => this.emit('close') }));
    this.element = element('section', { className: 'history-panel' });
    this.element.append(
      element('div', { className: 'history-top' }, element('p', { className: 'history-when' }, when, what), people),
      element('div', { className: 'history-line' }, this.#line.canvas, slider, progress),
      element(
        'div',
        { className: 'history-buttons' },
        element('div', {}, play, speed, tools, note),
        element('div', {}, ...changes),
      ),
      readOnly ? '' : erased,
      question,
    );
    remove.hidden = true;
    progress.setAttribute('aria-label', texts.opening);
    this.on('play', () => (this.#playing ? this.pause() : this.#play()));
    this.on('toggle', () => this.setSelecting(select.getAttribute('aria-pressed') !== 'true'));
    slider.addEventListener('input', () => {
      this.pause();
      this.#choose(slider.valueAsNumber);
    });
    this.#showStep();
  }

  /**
   * Adds a button for the history as a whole. In the heading, a second click on the button that opens the history could hit it.
   *
   * @param {string} text
   * @param {() => unknown} onclick
   */
  offer(text, onclick) {
    this.#parts.tools.append(element('button', { type: 'button', onclick }, text));
  }

  /** The number of the chosen step. */
  get chosen() {
    return this.#parts.slider.valueAsNumber;
  }

  /** @param {string} title That of the time that is shown. */
  set title(title) {
    this.#title.textContent = title;
  }

  /** Describes the chosen step again. */
  refresh() {
    this.#showStep();
  }

  /** Arrow keys move the slider. */
  focus() {
    this.#parts.slider.focus();
  }

  /** @param {number | undefined} part From 0 to 1. Undefined for work whose end is not known. */
  set progress(part) {
    const { progress } = this.#parts;
    progress.hidden = part === 1;
    if (part === undefined) progress.removeAttribute('value');
    else if (part > 0) progress.value = part;
  }

  /** @param {string} text For the reader: what is missing. */
  set note(text) {
    this.#note = text;
    this.hint = '';
  }

  /** @param {string} text Shown instead of the note, until the person does something. */
  set hint(text) {
    const { note } = this.#parts;
    note.textContent = text || this.#note;
    note.hidden = !note.textContent;
  }

  /**
   * @param {import('../common/steps.js').Step[]} steps The last step stays chosen if it was. Otherwise the same time does.
   * @param {import('../common/steps.js').Person[]} people
   */
  show(steps, people) {
    const { slider } = this.#parts;
    const wasLast = this.chosen >= this.#steps.length - 1;
    const before = this.#steps[this.chosen]?.ts;
    this.#steps = steps;
    if (steps.length > 1 && !this.#note) this.note = this.#texts.historyHint;
    slider.max = Math.max(steps.length - 1, 0);
    slider.value = wasLast
      ? slider.max
      : Math.max(
          steps.findLastIndex(({ ts }) => ts <= before),
          0,
        );
    this.#line.show(steps);
    this.#parts.people.replaceChildren(...people.map((person) => this.#chipOf(person)));
    this.#showStep();
  }

  /** @param {number} shapes How many are selected. */
  set selected(shapes) {
    const { remove, back, restore } = this.#parts;
    restore.hidden = shapes > 0; // it would seem to apply to the selection
    remove.hidden = shapes === 0;
    back.textContent = shapes > 0 ? `${this.#texts.bringBack} (${shapes})` : this.#texts.bringBack;
    back.setAttribute('aria-label', back.textContent);
    if (shapes > 0) this.hint = '';
    this.#showErased();
  }

  setSelecting(isSelecting) {
    this.#parts.select.setAttribute('aria-pressed', String(isSelecting));
    this.hint = isSelecting ? this.#texts.selectHint : '';
    this.emit('select', isSelecting);
  }

  /**
   * Asks the person something.
   *
   * @param {string} text
   * @param {Record<string, string>} answers The texts of the buttons, by what ask() returns.
   * @param {string[]} [destroyed] What a yes would destroy. Without it, the first answer has the focus, and otherwise "Cancel".
   * @returns {Promise<string | undefined>} Undefined if the person cancels.
   */
  async ask(text, answers, destroyed = []) {
    this.pause();
    const { question } = this.#parts;
    const before = /** @type {HTMLElement | null} */ (document.activeElement);
    this.element.classList.add('asks');
    const answer = await new Promise((resolve) => {
      const choices = { ...answers, '': this.#texts.cancel };
      const buttons = Object.entries(choices).map(([value, label]) =>
        element('button', { type: 'button', textContent: label, onclick: () => resolve(value || undefined) }),
      );
      const names = element('p', {}, ...destroyed.map((name) => element('strong', { dir: 'auto' }, `${name} `)));
      question.replaceChildren(destroyed.length > 0 ? names : '', element('p', { textContent: text }), ...buttons);
      question.setAttribute('role', 'alertdialog');
      question.setAttribute('aria-label', [...destroyed, text].join(' '));
      question.hidden = false;
      question.onkeydown = (event) => {
        if (event.key !== 'Escape') return;
        event.stopPropagation();
        resolve(undefined);
      };
      buttons.at(destroyed.length > 0 ? -1 : 0).focus();
    });
    question.hidden = true;
    this.element.classList.remove('asks');
    before?.focus();
    return answer;
  }

  #choose(i) {
    this.hint = '';
    this.#parts.slider.value = i;
    this.#showStep();
    this.emit('step', this.chosen);
  }

  #play() {
    const { slider, speed, play } = this.#parts;
    const steps = this.#steps.length;
    if (steps < 2) return;
    let at = this.chosen < steps - 1 ? this.chosen : 0;
    let last = performance.now();
    const go = (now) => {
      const perStep = Math.min(STEP_MS, PLAY_MS / steps) / Number(speed.value);
      at = Math.min(at + (now - last) / perStep, steps - 1);
      last = now;
      if (Math.floor(at) !== slider.valueAsNumber) this.#choose(Math.floor(at));
      if (at >= steps - 1) this.pause();
      else this.#playing = requestAnimationFrame(go);
    };
    this.#playing = requestAnimationFrame(go);
    play.replaceChildren(iconOf('pause'));
    play.title = this.#texts.pause;
    play.setAttribute('aria-label', this.#texts.pause);
    this.#choose(Math.floor(at));
  }

  pause() {
    if (!this.#playing) return;
    cancelAnimationFrame(this.#playing);
    this.#playing = undefined;
    const { play } = this.#parts;
    play.replaceChildren(iconOf('play'));
    play.title = this.#texts.play;
    play.setAttribute('aria-label', this.#texts.play);
  }

  #showStep() {
    const { slider, when, what, back, restore } = this.#parts;
    const step = this.#steps[this.chosen];
    // Today, only what the last step has deleted can come back.
    back.classList.toggle('offered', this.chosen < this.#steps.length - 1 || step?.counts.removed > 0);
    restore.disabled = this.chosen >= this.#steps.length - 1;
    this.#showErased();
    slider.disabled = this.#steps.length < 2;
    this.#line.mark(this.chosen);
    when.textContent = step ? this.#format.time(step.ts) : '';
    const described = step && this.#describe(step);
    const changes = described ? `: ${described}` : '';
    what.replaceChildren(step ? personLabel(step.person, this.#texts) : '', changes);
    const ago = step ? this.#format.ago(step.ts) : '';
    if (ago) when.append(element('small', { textContent: ` ${ago}` }));
    slider.setAttribute(
      'aria-valuetext',
      `${when.textContent}, ${step ? personInWords(step.person, this.#texts) : ''}${changes}`,
    );
  }

  /** Says whose changes "Back to how it was" would erase. */
  #showErased() {
    const { erased, restore } = this.#parts;
    const people = [...new Set(this.#steps.slice(this.chosen + 1).map(({ person }) => person))];
    const names = people.slice(0, NAMED_MAX).flatMap((person) => [', ', personLabel(person, this.#texts)]);
    const [before, after] = this.#texts.backErases.split('{n}');
    erased.replaceChildren(
      before,
      ...names.slice(1),
      people.length > NAMED_MAX ? ` +${people.length - NAMED_MAX}` : '',
      after,
    );
    erased.classList.toggle('of-several', people.length > 1);
    erased.hidden = restore.hidden || people.length === 0;
  }

  /**
   * A person's name. Pressed, it shows only his changes on the time line, and goes to the time before his last bout. Each further click
   * goes back one bout, and the last one releases it.
   */
  #chipOf(person) {
    const chip = element('button', { type: 'button' }, element('i'), personLabel(person, this.#texts));
    chip.style.setProperty('--person', this.#line.colorOf(person));
    chip.setAttribute('aria-pressed', String(this.#line.only === person.key));
    chip.addEventListener('click', () => {
      const wasPressed = this.#line.only === person.key;
      const isLeft = (/** @type {number} */ start) => start > 0 && (!wasPressed || start <= this.chosen);
      const starts = boutsOf(this.#steps, person.key).filter(isLeft);
      const start = starts.pop();
      const isPressed = !wasPressed || start !== undefined;
      for (const other of this.#parts.people.querySelectorAll('button')) other.setAttribute('aria-pressed', 'false');
      chip.setAttribute('aria-pressed', String(isPressed));
      this.#line.only = isPressed ? person.key : undefined;
      if (start !== undefined) this.#goBefore(person, start, starts.length > 0);
    });
    return element('li', {}, chip);
  }

  /**
   * @param {import('../common/steps.js').Person} person
   * @param {number} first The position of a step of his.
   * @param {boolean} hasMore Another click goes further back.
   */
  #goBefore(person, first, hasMore) {
    this.pause();
    this.#choose(first - 1);
    const { beforePerson, earlierToo, clickAgain } = this.#texts;
    const text = hasBegunBefore(this.#steps, first) ? `${earlierToo} ${hasMore ? clickAgain : ''}` : beforePerson;
    const [before, after] = text.split('{n}');
    this.hint = text;
    this.#parts.note.replaceChildren(before, personLabel(person, this.#texts), after);
  }
}

/** "3 shapes added, 1 shape deleted" */
function countsInWords({ counts, isRenamed }, { countNew, countChanged, countDeleted, titleChanged }) {
  const texts = Object.entries({ drawn: countNew, changed: countChanged, removed: countDeleted });
  const parts = texts.flatMap(([kind, text]) => (counts[kind] > 0 ? count(text, counts[kind]) : []));
  return [...parts, ...(isRenamed ? [titleChanged] : [])].join(', ');
}

const US_PER = { day: 86_400e6, hour: 3_600e6, minute: 60e6 };

/** Times in words, in a language. */
function formatsOf(language) {
  const full = new Intl.DateTimeFormat(language, {
    weekday: 'short',
    day: 'numeric',
    month: 'short',
    hour: 'numeric',
    minute: '2-digit',
    second: '2-digit',
  });
  const short = new Intl.DateTimeFormat(language, { hour: 'numeric', minute: '2-digit' });
  const day = new Intl.DateTimeFormat(language, { weekday: 'short', day: 'numeric', month: 'short' });
  const relative = new Intl.RelativeTimeFormat(language, { numeric: 'auto' });
  return {
    time: (ts) => full.format(ts / 1_000),
    hour: (ts) => short.format(ts / 1_000),
    day: (ts) => day.format(ts / 1_000),
    ago(ts) {
      const us = Date.now() * 1_000 - ts;
      const unit = Object.keys(US_PER).find((name) => us >= US_PER[name]);
      return unit ? relative.format(-Math.floor(us / US_PER[unit]), /** @type {any} */ (unit)) : '';
    },
  };
}
