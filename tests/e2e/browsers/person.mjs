// Somebody at a browser, with a pointer and a keyboard.
import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { Key, Pointer } from 'selenium-webdriver/lib/input.js';
import { PATIENCE_MS, until } from '../support/process.mjs';

const POLL_MS = 100;
const HEIGHT = 780;

/** Runs in a page. The centre of a control, once it stands still and nothing covers it. */
async function centreOf(selector, text) {
  const found = [...document.querySelectorAll(selector)].find((one) => one.textContent.includes(text) && one.getClientRects().length > 0);
  if (!found || found.disabled) return false;
  found.scrollIntoView({ block: 'nearest' });
  const before = JSON.stringify(found.getBoundingClientRect());
  await new Promise((resolve) => requestAnimationFrame(resolve));
  const box = found.getBoundingClientRect();
  const centre = [Math.round(box.x + box.width / 2), Math.round(box.y + box.height / 2)];
  const top = document.elementFromPoint(...centre);
  if (!(found.closest('label') ?? found).contains(top)) throw new Error(`it is covered by ${top?.outerHTML.slice(0, 200)}`);
  return before === JSON.stringify(box) && centre;
}

export class Person {
  /** @param {import('selenium-webdriver').WebDriver} driver */
  constructor(driver) {
    this.driver = driver;
  }

  /** Runs a function in the page. */
  run(script, ...values) {
    return this.driver.executeScript(script, ...values);
  }

  /** Waits until a function in the page returns something. */
  until(what, script, ...values) {
    return until(what, () => this.run(script, ...values), PATIENCE_MS, POLL_MS);
  }

  /** Waits for a visible element with this text or value. */
  sees(selector, text = '') {
    const isShown = (all, part) => [...document.querySelectorAll(all)]
      .some((one) => one.getClientRects().length > 0 && (one.value || one.textContent).includes(part));
    return this.until(`${selector} shows "${text}"`, isShown, selector, text);
  }

  /** Waits for the page that `action` leads to, and collects its errors from then on. Earlier ones cause a start notice. */
  async navigate(action) {
    await this.assertNoErrors();
    await this.run(() => void (window.isLeft = true));
    await action();
    await this.until('the next page', () => !window.isLeft && document.readyState === 'complete' && !document.querySelector('#start-notice'));
    await this.run(() => {
      window.errors = [];
      window.addEventListener('error', ({ message }) => window.errors.push(message));
      window.addEventListener('unhandledrejection', ({ reason }) => window.errors.push(`${reason} ${reason?.stack}`));
      window.addEventListener('securitypolicyviolation', ({ violatedDirective, blockedURI }) => window.errors.push(`${violatedDirective} blocks ${blockedURI}`));
    });
  }

  async assertNoErrors() {
    assert.deepEqual(await this.run(() => window.errors?.splice(0) ?? []), []);
  }

  open(address) {
    return this.navigate(() => this.driver.get(address));
  }

  follow(selector, text) {
    return this.navigate(() => this.click(selector, text));
  }

  /** WebDriver's own command would bypass the service worker. */
  reload() {
    return this.navigate(() => this.run(() => void setTimeout(() => location.reload(), 50)));
  }

  async click(selector, text = '') {
    await this.drag([await this.until(`${selector} "${text}" can be clicked`, centreOf, selector, text)]);
  }

  /** Presses a button with Enter. Firefox's driver makes a double click of any two clicks within 640 ms, and that confirms nothing. */
  async confirm(selector, text) {
    const [x, y] = await this.until(`${selector} "${text}" can be pressed`, centreOf, selector, text);
    await this.run((...place) => document.elementFromPoint(...place).closest('button').focus(), x, y);
    await this.type(Key.RETURN);
  }

  /** @param {number[][]} points @param {'mouse' | 'touch' | 'pen'} [kind] */
  async drag(points, kind = 'mouse') {
    const pointer = new Pointer(kind, kind);
    const force = kind === 'pen' && { pressure: 0.6 };
    const [first, ...rest] = points.map(([x, y]) => ({ type: 'pointerMove', x, y, duration: 0, ...force }));
    const [down, up] = ['pointerDown', 'pointerUp'].map((type) => ({ type, button: 0, ...force }));
    await this.driver.actions({ async: true }).insert(pointer, first, down, ...rest, up).perform();
  }

  type(...keys) {
    return this.driver.actions({ async: true }).sendKeys(...keys).perform();
  }

  /** Replaces the text of a field. */
  async fill(selector, ...keys) {
    await this.click(selector);
    await this.until(`${selector} takes text`, (field) => document.activeElement.matches(`${field}:read-write`), selector);
    await this.run(() => document.activeElement.select());
    await this.type(...keys);
  }

  async closePanel(selector) {
    await this.type(Key.ESCAPE);
    await this.until(`${selector} is closed`, (panel) => document.querySelector(panel).getClientRects().length === 0, selector);
  }

  /** @param {number} width Of the page, without the window's frame. */
  async resize(width) {
    const window = this.driver.manage().window();
    await window.setRect({ width, height: HEIGHT });
    await this.until(`a page of ${width} pixels`, (wanted) => {
      if (innerWidth !== wanted) throw new Error(`it has ${innerWidth}`);
      return true;
    }, width);
  }

  async screenshot(file) {
    await writeFile(file, await this.driver.takeScreenshot(), 'base64');
  }
}
