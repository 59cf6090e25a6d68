const EARLY_MS = 3_000; // after the page has begun
const PAUSES_MS = [50, 100, 200, 400, 400]; // the editor opens only after its language

/** The last request for each part that was needed, by its address. @type {Map<string, Promise<any>>} */
const requests = new Map();
let retries = 0;

/**
 * Firefox and older Chromium remember that an import has failed, and never request its address again. So each retry adds a new query.
 * All callers get the module of the request that succeeded.
 *
 * @param {string} address Relative to this script.
 */
function request(address) {
  const answer = requests.get(address)?.catch(() => import(address + '?retry=' + ++retries)) ?? import(address);
  requests.set(address, answer);
  return answer;
}

/**
 * Loads a part of the page that is needed only now. build.mjs puts each `import()` of the page into this function.
 *
 * Behind a load balancer, a node of another release may be asked for it: the next request may reach another node. If the page has been
 * open for longer than a release, no node has its parts any more. Then the event `part_missing` of the window says that the page must
 * be loaded again.
 *
 * @template T
 * @param {() => Promise<T>} load
 * @returns {Promise<T>}
 */
export async function laterPart(load) {
  const [, address] = /"(\.\/[^"]+\.js)"/.exec(String(load)) ?? []; // only the bundler knows the name with its hash
  if (!address) return load(); // the page is one file
  for (const pauseMs of PAUSES_MS) {
    try {
      return await request(address);
    } catch {
      await new Promise((resolve) => setTimeout(resolve, pauseMs));
    }
  }
  dispatchEvent(new Event('part_missing'));
  return request(address);
}

/**
 * Loads the small parts that build.mjs has listed in the page, before somebody needs them. So people can still save a picture or look at the
 * history when the page's node is gone.
 */
async function loadEarly() {
  for (const { href } of document.querySelectorAll('link[rel=later]')) {
    await import(href).catch(() => {}); // the page asks again when it needs the part
  }
}
setTimeout(loadEarly, EARLY_MS);
