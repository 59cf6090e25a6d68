// Keeps pages for times without a network. offline_worker.js returns them then. Browsers allow this only over HTTPS and on localhost.
import { homeAddress } from './address.js';
import { recall, remember } from './memory.js';
import { DOOR, PAGES, cacheNameOf } from './offline_cache.js';

const START = 'boards';
/** The setting that has `true` for each page that was opened in this browser. */
const OPENED = 'opened';
const PAUSES_MS = [2_000, 10_000, 60_000, 300_000]; // between attempts. After the last one, the next page tries again

/** The paths of the files that a page names. @param {string} html */
const filesOf = (html) => [...html.matchAll(/"(assets\/[\w.-]+)"/g)].map(([, path]) => path);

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
 * Removes all that is neither a page nor one of its files, such as the files from before an upgrade.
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
 * Keeps the start page and all pages that were opened, and updates those that were kept before.
 *
 * @param {string} own The path of this page.
 * @returns {Promise<boolean>} False if something has failed. Never rejects.
 */
async function keepPages(own) {
  const home = homeAddress();
  const opened = { ...recall(OPENED), [own]: true };
  if (PAGES.includes(own)) remember(OPENED, opened);
  let isDone = true;
  /** @param {string} what @param {unknown} error */
  const fail = (what, error) => {
    isDone = false;
    console.warn(`inkmesh: ${what} is not kept for offline use:`, error);
  };
  try {
    if (!(await navigator.serviceWorker?.register(`${home}offline.js`))) return true;
    const cache = await caches.open(cacheNameOf(home));
    const kept = await keptPaths(cache);
    await keepPage(cache, START, START in opened);
    await noteDoor(cache); // the start page has arrived, so a redirect is not that of a proxy to its login page
    const editors = PAGES.filter((page) => page !== START && (page in opened || kept.includes(page)));
    editors.sort((a, b) => Number(b === own) - Number(a === own)); // this one first, because its tab may close soon
    for (const page of editors) await keepPage(cache, page, true).catch((error) => fail(`/${page}`, error));
    await removeUnused(cache, kept);
  } catch (error) {
    fail('this page', error);
  }
  return isDone;
}

/**
 * Keeps this page and the start page, with the files that they name. Fonts and translations stay in the HTTP cache. Never rejects.
 *
 * Downloads end when the person leaves the page. So it is noted before the first one, and whichever page opens next finishes the work.
 */
export async function keepForOffline() {
  const own = (location.origin + location.pathname).slice(homeAddress().length);
  for (const pauseMs of PAUSES_MS) {
    if (await keepPages(own)) return;
    await new Promise((resolve) => setTimeout(resolve, pauseMs));
  }
  await keepPages(own);
}
