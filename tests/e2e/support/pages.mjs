// What the tests of board, pad, text and start page share.
import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { readFile } from 'node:fs/promises';
import { storeCardBeforeLeaving } from './browser.mjs';

/** @typedef {import('playwright-core').Page} Page */

/**
 * Waits until the mark of a board, pad or text says that all is saved.
 * @param {Page} page
 */
export const saved = (page) => page.locator('.mark', { hasText: /^saved$/ }).waitFor();

/**
 * @param {Page} page
 * @param {string} title
 */
export async function rename(page, title) {
  await page.getByLabel('Title').fill(title);
  await page.keyboard.press('Enter');
}

/**
 * Goes to the start page by the link in the header. Its cards may appear later.
 * @param {Page} page
 */
export async function goHome(page) {
  const link = page.getByRole('link', { name: 'Your boards' }).first(); // the page without access has two
  await link.waitFor();
  await storeCardBeforeLeaving(page);
  await link.click();
  await page.locator('#new a[href]').first().waitFor();
}

/**
 * The titles of the start page's cards.
 * @param {Page} page
 */
export const titles = (page, list = '#own') => page.locator(`${list} .heading`).allTextContents();

/**
 * Fails if axe-core finds something in the page, outside of Excalidraw's own controls.
 * @param {Page} page
 */
export async function assertAccessible(page) {
  await page.evaluate(await readFile(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8'));
  const found = await page.evaluate(async () => {
    const exclude = ['.layer-ui__wrapper', '.excalidraw > :not(.notice)'];
    const { violations } = await globalThis.axe.run({ exclude }, { resultTypes: ['violations'], preload: false });
    return violations.flatMap(({ id, nodes }) => nodes.map(({ html, failureSummary }) => `${id}: ${html} ${failureSummary}`));
  });
  assert.deepEqual(found, [], page.url());
}
