// Keeps pages for times without a network. offline_worker.js returns them then. Browsers allow this only over HTTPS and on localhost.
import { homeAddress } from './address.js';

/** Keeps this page, and the start page with its files. The files of the other pages stay in the browser's HTTP cache. */
export async function keepForOffline() {
  const home = homeAddress();
  try {
    if (!(await navigator.serviceWorker?.register(`${home}offline.js`))) return;
    const cache = await caches.open(`inkmesh ${home}`);
    const [start, own] = await Promise.all(
      [`${home}boards`, location.origin + location.pathname].map((page) => fetch(page)),
    );
    if (!start.ok || !own.ok) return; // an error page must not replace a kept page
    const names = (await start.clone().text()).matchAll(/"(assets\/[\w.-]+)"/g);
    const files = [...new Set([...names].map(([, name]) => home + name))];
    const kept = (await cache.keys()).map(({ url }) => url);
    await cache.addAll(files.filter((file) => !kept.includes(file)));
    for (const page of [start, own]) {
      // A browser that is closed while it replaces a page has neither. So only a new release does that.
      const before = await cache.match(page.url, { ignoreVary: true });
      if (before?.headers.get('etag') !== page.headers.get('etag')) await cache.put(page.url, page);
    }
    for (const url of kept) if (url.startsWith(`${home}assets/`) && !files.includes(url)) await cache.delete(url);
  } catch (error) {
    console.warn('inkmesh: the pages are not kept for offline use:', error.message); // the next page tries again
  }
}
