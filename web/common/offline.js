// Keeps pages for times without a network. offline_worker.js returns them then. Browsers allow this only over HTTPS and on localhost.
import { homeAddress } from './address.js';

/**
 * The addresses of the files that pages name.
 *
 * @param {Response[]} pages
 */
async function filesOf(pages, { withLaterParts = true } = {}) {
  const texts = await Promise.all(pages.map((page) => page.clone().text()));
  const html = withLaterParts ? texts.join() : texts.join().replace(/<link rel="later"[^>]*>/g, '');
  const names = html.matchAll(/"(assets\/[\w.-]+)"/g);
  return [...names].map(([, name]) => homeAddress() + name);
}

/** Keeps this page and the start page, with the files that they name. Fonts and translations stay in the HTTP cache. */
export async function keepForOffline() {
  const home = homeAddress();
  try {
    if (!(await navigator.serviceWorker?.register(`${home}offline.js`))) return;
    const cache = await caches.open(`inkmesh ${home}`);
    const [start, own] = await Promise.all(
      [`${home}boards`, location.origin + location.pathname].map((page) => fetch(page)),
    );
    if (!start.ok || !own.ok) return; // an error page must not replace a kept page
    const files = [...new Set([...(await filesOf([start], { withLaterParts: false })), ...(await filesOf([own]))])];
    const kept = (await cache.keys()).map(({ url }) => url);
    await cache.addAll(files.filter((file) => !kept.includes(file)));
    for (const page of [start, own]) {
      // A browser that is closed while it replaces a page has neither. So only a new release does that.
      const before = await cache.match(page.url, { ignoreVary: true });
      if (before?.headers.get('etag') !== page.headers.get('etag')) await cache.put(page.url, page);
    }
    const isFile = (/** @type {string} */ url) => url.startsWith(`${home}assets/`);
    const pages = (await cache.keys()).filter(({ url }) => !isFile(url));
    const needed = await filesOf(await Promise.all(pages.map((page) => cache.match(page, { ignoreVary: true }))));
    for (const url of kept) if (isFile(url) && !needed.includes(url)) await cache.delete(url);
  } catch (error) {
    console.warn('inkmesh: the pages are not kept for offline use:', error.message); // the next page tries again
  }
}
