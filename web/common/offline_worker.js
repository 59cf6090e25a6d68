// The service worker, which nodes serve as /offline.js. It asks the network first, so it never shows an outdated page while a node
// answers. Otherwise it returns what offline.js has kept.

const worker = /** @type {any} */ (globalThis);
/** @type {string} */
const home = worker.registration.scope;
const OURS = /^(|pad|text|encrypted|boards|assets\/.+)$/;

/**
 * @param {Request} request
 * @param {string} address Without its query.
 */
async function answer(request, address) {
  const kept = () => caches.match(address, { cacheName: `inkmesh ${home}`, ignoreVary: true });
  try {
    const response = await fetch(request);
    // A load balancer without nodes, or a node of another release.
    return response.status >= 500 || response.status === 404 ? ((await kept()) ?? response) : response;
  } catch {
    return (await kept()) ?? Response.error();
  }
}

worker.addEventListener('install', () => worker.skipWaiting());
worker.addEventListener('fetch', (/** @type {{request: Request, respondWith: Function}} */ event) => {
  const { request } = event;
  const { origin, pathname, username, password } = new URL(request.url);
  if (username || password) return; // fetch() refuses such an address
  const address = origin + pathname;
  if (request.method === 'GET' && address.startsWith(home) && OURS.test(address.slice(home.length)))
    event.respondWith(answer(request, address));
});
