/**
 * Deletes the IndexedDB databases of an open page, as a person does in the browser's settings.
 * @param {import('playwright-core').Page} page
 */
export async function clearSiteData(page) {
  const session = await page.context().newCDPSession(page);
  await session.send('Storage.clearDataForOrigin', { origin: new URL(page.url()).origin, storageTypes: 'indexeddb' });
  await session.detach();
}
