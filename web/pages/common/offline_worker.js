// The service worker, which nodes serve as /offline.js. It asks the network first, so it never shows an outdated page while a node
// answers. Otherwise it returns what offline.js has kept.
import { atMost } from './at_most.js';
import { DOOR, PAGES, cacheNameOf } from './offline_cache.js';

const worker = /** @type {any} */ (globalThis);
/** @type {string} */
const home = worker.registration.scope;
const ANSWER_MS = 3_000; // a bad network often gives no error
const NOT_KEPT = `<!doctype html><html lang="en"><meta name="viewport" content="width=device-width"><title>inkmesh</title>
<p style="margin:2em;font:18px/1.5 sans-serif">The server does not answer, and this browser has no copy of this page.
Check your connection, and reload.`;

const notKept = () => new Response(NOT_KEPT, { status: 503, headers: { 'content-type': 'text/html; charset=utf-8' } });

/** @param {string} path */
const isFile = (path) => path.startsWith('assets/');
/** @param {string} path */
const copyOf = (path) => caches.match(home + path, { cacheName: cacheNameOf(home), ignoreVary: true });

/**
 * What a node would answer, as far as the cache knows.
 *
 * @param {Request} request
 * @param {string} path Below the home address, without the query.
 */
async function offlineAnswer(request, path) {
  const query = new URL(request.url).searchParams;
  if (path !== '' || query.has('board') || !(await copyOf(DOOR))) return copyOf(path);
  return Response.redirect(`${home}boards?door=1${query.has('stay') ? '&stay=1' : ''}`);
}

/** @param {Request} request @param {string} path */
async function answer(request, path) {
  const kept = await offlineAnswer(request, path);
  if (!kept) return request.mode === 'navigate' ? fetch(request).catch(notKept) : fetch(request);
  if (isFile(path)) return kept; // its name has a hash of its content
  const response = await atMost(ANSWER_MS, fetch(request)).catch(() => undefined);
  // 404 comes from a node of another release, and 5xx from a load balancer without nodes.
  return response && response.status !== 404 && response.status < 500 ? response : kept;
}

worker.addEventListener('install', () => worker.skipWaiting());
worker.addEventListener('fetch', (/** @type {{request: Request, respondWith: Function}} */ event) => {
  const { request } = event;
  const { origin, pathname, username, password } = new URL(request.url);
  if (username || password) return; // fetch() refuses such an address
  const address = origin + pathname;
  const path = address.slice(home.length);
  if (request.method === 'GET' && address.startsWith(home) && (PAGES.includes(path) || isFile(path)))
    event.respondWith(answer(request, path));
});
