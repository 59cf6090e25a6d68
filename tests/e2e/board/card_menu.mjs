// The menus of the start page's cards.

/** @typedef {import('playwright-core').Page} Page */

/** @param {Page} page @param {string} title */
const open = (page, title) => page.getByRole('button', { name: `Menu: ${title}`, exact: true }).first().click();

/** The items of a card's menu. @param {Page} page @param {string} title */
export async function menuOf(page, title) {
  await open(page, title);
  const items = await page.locator('.menu button').allTextContents();
  await page.keyboard.press('Escape');
  await page.locator('.menu').waitFor({ state: 'detached' });
  return items;
}

/** @param {Page} page @param {string} title @param {string} item */
export async function choose(page, title, item) {
  await open(page, title);
  await page.locator('.menu').getByRole('button', { name: item, exact: true }).click();
}

/** @param {Page} page @param {string} title @param {'Rename' | 'Duplicate'} item @param {string} wanted */
export async function retitle(page, title, item, wanted) {
  await choose(page, title, item);
  await page.getByRole('dialog').getByLabel('Title').fill(wanted);
  await page.keyboard.press('Enter');
}
