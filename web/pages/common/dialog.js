// The questions and menus of the pages. All are modal dialogs, which keep the focus, close with Escape and give the focus back.
import { element, isRepeated } from './dom.js';
import { KEYBOARD_EVENTS } from './keys.js';
import { direction, language } from './texts.js';
import { TITLE_LENGTH_MAX, cleanTitle } from './title.js';

const MARGIN_PX = 8;

/**
 * @typedef {import('./texts.js').Texts} Texts
 *
 * @typedef {object} Question
 * @property {string} action The text of the button that confirms.
 * @property {string} [heading] By default the same.
 * @property {string} [subject] Follows the heading.
 * @property {string} [text]
 * @property {string[]} warnings
 * @property {'primary' | 'danger'} tone
 *
 * @typedef {{label: string, icon: Element, isDanger?: boolean, choose: () => void}} MenuItem
 */

/** @param {HTMLDialogElement} dialog @returns {Promise<boolean>} Whether the person has confirmed. */
function show(dialog) {
  Object.assign(dialog, { lang: language, dir: direction });
  for (const type of KEYBOARD_EVENTS) dialog.addEventListener(type, (event) => event.stopPropagation());
  document.body.append(dialog);
  dialog.showModal();
  return new Promise((resolve) => {
    dialog.addEventListener('close', () => {
      dialog.remove();
      resolve(dialog.returnValue === 'yes');
    });
  });
}

/** Cancels them, because they may show titles of somebody who is no longer signed in. */
export function closeDialogs() {
  for (const dialog of document.querySelectorAll('dialog')) dialog.close();
}

/** @param {Texts} texts @param {Question} question @param {HTMLElement} [field] */
function ask(texts, { action, heading = action, subject, text, warnings, tone }, field) {
  // Enter in the field presses the first button that submits.
  const cancel = { type: /** @type {const} */ ('button'), className: 'control', autofocus: !field };
  const onclick = (/** @type {MouseEvent} */ event) => void (isRepeated(event) && event.preventDefault());
  // Not `method="dialog"`, which Firefox 115 refuses under the page's policy for forms.
  const onsubmit = (/** @type {Event} */ event) => {
    event.preventDefault();
    dialog.close('yes');
  };
  const buttons = element(
    'div',
    { className: 'choices' },
    element('button', { ...cancel, onclick: () => dialog.close() }, texts.cancel),
    element('button', { className: `control ${tone}`, onclick }, action),
  );
  const dialog = element(
    'dialog',
    { className: 'panel', ariaLabel: heading },
    element('h2', {}, heading, ...(subject ? [': ', element('bdi', {}, subject)] : [])),
    ...(text ? [element('p', {}, text)] : []),
    ...warnings.map((warning) => element('p', { className: 'warning', role: 'alert' }, warning)),
    element('form', { onsubmit }, field ?? '', buttons),
  );
  return show(dialog);
}

/**
 * @param {Texts} texts
 * @param {Question} question
 * @param {HTMLElement} [field] Stands above the buttons.
 * @returns {Promise<boolean>} Whether the person has confirmed.
 */
export const confirmAction = (texts, question, field) => ask(texts, question, field);

/**
 * @param {Texts} texts
 * @param {Omit<Question, 'tone'>} question
 * @param {string} value
 * @returns {Promise<string | undefined>} Undefined if the person has cancelled.
 */
export async function askTitle(texts, question, value) {
  const input = element('input', { type: 'text', dir: 'auto', value, maxLength: TITLE_LENGTH_MAX, autofocus: true });
  const answer = ask(texts, { ...question, tone: 'primary' }, element('label', {}, texts.title, input));
  input.select();
  return (await answer) ? cleanTitle(input.value) : undefined;
}

/**
 * Lets the person choose between actions. The focus is on "Close", because the question may appear while she types.
 *
 * @template {string} Value
 * @param {Texts} texts
 * @param {{heading: string, text: string}} question
 * @param {{value: Value, label: string, tone: 'primary' | 'outlined'}[]} choices
 * @param {HTMLElement | string} field Stands above the buttons.
 * @returns {Promise<Value | undefined>} Undefined if the person has closed the question.
 */
export async function choose(texts, { heading, text }, choices, field) {
  const buttons = element(
    'div',
    { className: 'choices' },
    element('button', { className: 'control', autofocus: true, onclick: () => dialog.close() }, texts.close),
    ...choices.map(({ value, label, tone }) =>
      element('button', { className: `control ${tone}`, onclick: () => dialog.close(value) }, label),
    ),
  );
  const about = [element('h2', {}, heading), element('p', {}, text)];
  const dialog = element('dialog', { className: 'panel', ariaLabel: heading }, ...about, field, buttons);
  await show(dialog);
  return choices.find(({ value }) => value === dialog.returnValue)?.value;
}

/**
 * Shows the progress of some work, which the person can cancel.
 *
 * @template T
 * @param {Texts} texts
 * @param {string} action
 * @param {(progress: {signal: AbortSignal, report: (fraction: number) => void}) => Promise<T>} work
 * @returns {Promise<T>}
 */
export async function withProgress(texts, action, work) {
  const bar = element('progress', { ariaLabel: action });
  const cancel = element(
    'div',
    { className: 'choices' },
    element('button', { className: 'control', onclick: () => dialog.close() }, texts.cancel),
  );
  const dialog = element('dialog', { className: 'panel', ariaLabel: action }, element('h2', {}, action), bar, cancel);
  const closing = new AbortController();
  const { signal } = closing;
  addEventListener('beforeunload', (event) => event.preventDefault(), { signal });
  const closed = show(dialog).then(() => closing.abort());
  try {
    return await work({ signal, report: (fraction) => (bar.value = fraction) });
  } finally {
    dialog.close();
    await closed;
  }
}

/**
 * Does some work, and offers to try again after each failure. Work that the person has cancelled is no failure.
 *
 * @template T
 * @param {Texts} texts
 * @param {string} heading
 * @param {() => Promise<T>} work
 * @returns {Promise<T | undefined>} Undefined if the person has given up.
 */
export async function withRetries(texts, heading, work) {
  for (;;) {
    try {
      return await work();
    } catch (error) {
      const question = { action: texts.tryAgain, heading, text: texts.actionFailed, warnings: [error.message] };
      if (error.name === 'AbortError' || !(await ask(texts, { ...question, tone: 'primary' }))) return undefined;
    }
  }
}

/**
 * Opens a menu at its button, or at the bottom of a phone's screen.
 *
 * @param {HTMLElement} button
 * @param {string} heading
 * @param {string} [note]
 * @returns {(items: MenuItem[]) => void} Sets its items. It may be called again with more.
 */
export function openMenu(button, heading, note) {
  const list = element('div');
  const about = [element('h2', {}, element('bdi', {}, heading)), ...(note ? [element('p', {}, note)] : [])];
  const dialog = element('dialog', { className: 'panel menu', ariaLabel: heading }, element('div', {}, ...about, list));
  dialog.addEventListener('click', ({ target }) => target === dialog && dialog.close()); // its backdrop
  dialog.addEventListener('keydown', (event) => {
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (!step) return;
    event.preventDefault();
    const buttons = [...list.querySelectorAll('button')];
    buttons.at((buttons.findIndex((one) => one === document.activeElement) + step) % buttons.length)?.focus();
  });
  const closed = show(dialog);
  /** @param {MenuItem} item */
  const buttonOf = ({ label, icon, isDanger, choose }) => {
    const onclick = () => {
      dialog.close();
      void closed.then(choose);
    };
    return element(
      'button',
      { type: 'button', className: `control${isDanger ? ' warning' : ''}`, onclick },
      icon,
      label,
    );
  };
  return (items) => {
    if (!dialog.open) return;
    const focused = items.findIndex(({ label }) => label === document.activeElement?.textContent);
    list.replaceChildren(...items.map(buttonOf));
    list.querySelectorAll('button')[Math.max(focused, 0)]?.focus();
    const { top, bottom, left, right } = button.getBoundingClientRect();
    const { offsetWidth: width, offsetHeight: height } = dialog;
    const x = Math.min(direction === 'rtl' ? left : right - width, innerWidth - width - MARGIN_PX);
    const y = bottom + height + MARGIN_PX > innerHeight ? top - height : bottom;
    dialog.style.setProperty('--x', `${Math.max(x, MARGIN_PX)}px`);
    dialog.style.setProperty('--y', `${Math.max(y, MARGIN_PX)}px`);
  };
}
