// The globals of a page, for the modules of common/ that keep a sign-in and call nodes.

export const HOME = 'https://school.test/draw/';

/** A token that nobody has signed. */
export const tokenWith = (claims) => `head.${Buffer.from(JSON.stringify(claims)).toString('base64url')}.signature`;

export const prefixOf = (sub) => `${sub.padEnd(16, '0')}-`;

let issued = 0;
/** Each call gives another text. */
export function personalTokenOf(sub, { via = 'invitation', ttl = 3_600 } = {}) {
  const names = `${prefixOf(sub)}*`;
  const rights = {
    channels: { [`drawing_${names}`]: 'admin', [`yjs:${names}`]: 'admin' },
    rooms: { [names]: 'admin' },
  };
  return tokenWith({ sub, inkmesh_sign_in: via, exp: Date.now() / 1_000 + ttl, iat: ++issued, ...rights });
}

export const json = (status, body) => new Response(JSON.stringify(body), { status });

class FakeStorage extends Map {
  isFull = false;
  getItem = (name) => this.get(name) ?? null;
  removeItem = (name) => this.delete(name);
  setItem(name, value) {
    if (this.isFull) throw new Error('the quota is exceeded');
    this.set(name, value);
  }
}

let pages = 0;

/**
 * Replaces the globals with those of a new page. Set its `answer(address, options)` for fetch().
 *
 * @param {string} [address] Below HOME.
 */
export function openPage(address = 'boards') {
  const events = new EventTarget();
  const number = ++pages;
  const page = {
    requests: [],
    answer: () => Promise.reject(new TypeError('no network')),
    /** A module, by its path from pages/common/, with a new state. What it imports keeps its state. */
    load: (name) => import(`../../pages/common/${name}?page=${number}`),
    /** As another tab does. */
    store(session) {
      globalThis.localStorage.set('inkmesh.session', JSON.stringify(session));
      events.dispatchEvent(new Event('storage'));
    },
  };
  const location = Object.assign(new URL(address, HOME), { assign: (next) => (location.href = next) });
  const globals = {
    location,
    history: { replaceState: (_, __, next) => next && location.assign(new URL(next, location.href).href) },
    navigator: { onLine: true },
    localStorage: new FakeStorage(),
    sessionStorage: new FakeStorage(),
    addEventListener: events.addEventListener.bind(events),
    fetch: async (url, options) => {
      page.requests.push(url);
      return page.answer(url, options);
    },
  };
  for (const [name, value] of Object.entries(globals))
    Object.defineProperty(globalThis, name, { value, configurable: true });
  return page;
}
