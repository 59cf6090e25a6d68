// Keeps pages for times without a network. offline_worker.js returns them then. Browsers allow this only over HTTPS and on localhost.
import { homeAddress } from './address.js';
import { DOOR, PAGES, cacheNameOf } from './offline_cache.js';

const START = 'boards';

/** The paths of the files that a page names. @param {string} html */
const filesOf = (html) => [...html.matchAll(/"(assets\/[\w.-]+)"/g)].map(([, path]) => path);

/** @param {string} what @param {unknown} error */
const warn = (what, error) => console.warn(`inkmesh: ${what} is not kept for offline use:`, error); // the next page tries again

/**
 * @param {string} path
 * @param {(answer: Response) => boolean | Promise<boolean>} isOurs A proxy may send its login page instead, even with status 200.
 * @throws {Error} The answer must not be kept.
 */
async function download(path, isOurs) {
  const answer = await fetch(homeAddress() + path, { redirect: 'manual' });
  if (answer.ok && (await isOurs(answer))) return answer;
  throw new Error(`the answer for "${path}" is an error, a redirect or a page of somebody else`);
}

/** @param {Response} answer */
const isPage = async (answer) => /"assets\/main-\w+\.js"/.test(await answer.clone().text());
/** @param {Response} answer */
const isFile = (answer) => !answer.headers.get('content-type')?.includes('html');

/** @param {Cache} cache */
const keptPaths = async (cache) => (await cache.keys()).map(({ url }) => url.slice(homeAddress().length));

/** Empty if the page is not kept. @param {Cache} cache @param {string} page */
const keptHtml = async (cache, page) => (await cache.match(homeAddress() + page, { ignoreVary: true }))?.text() ?? '';

/**
 * Keeps the current version of a page, once all files that it names are kept.
 *
 * @param {Cache} cache
 * @param {string} page
 * @param {boolean} withLaterParts
 */
async function keepPage(cache, page, withLaterParts) {
  const answer = await download(page || '?board=demo', isPage); // the bare address may redirect
  const html = await answer.clone().text();
  const kept = await keptPaths(cache);
  const files = new Set(filesOf(withLaterParts ? html : html.replace(/<link rel="later"[^>]*>/g, '')));
  const missing = [...files].filter((file) => !kept.includes(file));
  await Promise.all(missing.map(async (file) => cache.put(homeAddress() + file, await download(file, isFile))));
  // A browser that is closed while it replaces a page has neither version, so an unchanged page stays. Proxies may remove ETags.
  if (html !== (await keptHtml(cache, page))) await cache.put(homeAddress() + page, answer);
}

/** @param {Cache} cache */
async function noteDoor(cache) {
  const { ok, type } = await fetch(homeAddress(), { method: 'HEAD', redirect: 'manual' });
  if (type === 'opaqueredirect') await cache.put(homeAddress() + DOOR, new Response());
  else if (ok) await cache.delete(homeAddress() + DOOR);
}

/**
 * Removes the files of earlier releases, and pages that release 0.4.0 has kept at the end of a redirect.
 *
 * @param {Cache} cache
 * @param {string[]} kept Only these may be removed. Newer files may belong to a page that another tab is about to keep.
 */
async function removeUnused(cache, kept) {
  const pages = await Promise.all(PAGES.map((page) => keptHtml(cache, page)));
  const used = new Set([...PAGES, DOOR, ...filesOf(pages.join())]);
  for (const path of kept) if (!used.has(path)) await cache.delete(homeAddress() + path, { ignoreVary: true });
}

/**
 * Keeps this page and the start page, with the files that they name, and updates the pages that were kept before. Fonts and
 * translations stay in the HTTP cache. Never rejects.
 */
export async function keepForOffline() {
  const home = homeAddress();
  const own = (location.origin + location.pathname).slice(home.length);
  try {
    if (!(await navigator.serviceWorker?.register(`${home}offline.js`))) return;
    const cache = await caches.open(cacheNameOf(home));
    const kept = await keptPaths(cache);
    await keepPage(cache, START, own === START);
    await noteDoor(cache); // the start page has arrived, so a redirect is not that of a proxy to its login page
    for (const page of PAGES.filter((one) => one !== START && (one === own || kept.includes(one))))
      await keepPage(cache, page, true).catch((error) => warn(`/${page}`, error));
    await removeUnused(cache, kept);
  } catch (error) {
    warn('this page', error);
  }
}
