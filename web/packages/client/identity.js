import { IndexedDbStorage } from './storage.js';
import { isName } from './errors.js';
import { pseudonymOf } from './pseudonym.js';

const SESSION_KEY = 'inkmesh.client';
const CLAIM_MS = 100; // after a reload, the old page may hold its lock for a moment: then it is tried again

/** @returns {string} A new client name of 100 random bits. It is a guest's secret, because nodes show only its hash. */
export function randomClient() {
  const bytes = globalThis.crypto?.getRandomValues(new Uint8Array(20)) ?? Array(20); // Node.js 18 has no global `crypto`
  return [...bytes].map((byte = 32 * Math.random()) => (byte & 31).toString(32)).join('');
}

/** The names that this page uses. Only Web Locks know those of other pages. */
const used = new Set();

/**
 * Reserves a client name until the page is closed, unless it is in use.
 *
 * @param {string} client
 * @param {LockManager} [locks]
 * @param {number} [tries] How often to ask again.
 * @returns {Promise<(() => void) | undefined>} Releases the name. Undefined if it is in use.
 */
export async function claimName(client, locks = globalThis.navigator?.locks, tries = 5) {
  if (used.has(client)) return undefined;
  used.add(client);
  const unlock = locks ? await lock(locks, `inkmesh.client.${client}`, tries) : () => {};
  const release = () => {
    used.delete(client);
    unlock?.();
  };
  return unlock ? release : release();
}

/** @returns {Promise<(() => void) | undefined>} Releases the lock. Undefined if another page has it. */
function lock(locks, name, tries) {
  return new Promise((resolve, reject) => {
    const answered = (isFree) => {
      if (isFree) return new Promise(resolve);
      return tries ? void setTimeout(() => resolve(lock(locks, name, tries - 1)), CLAIM_MS) : resolve();
    };
    // Without a time limit: a busy machine may answer late, and that says nothing about other pages.
    locks.request(name, { ifAvailable: true }, answered).catch(reject);
  });
}

/**
 * The client name of this tab. It survives a reload. Two clients never share a name: a browser that duplicates a tab copies
 * its sessionStorage, but not its lock. Without Web Locks (the page is not a secure context), each load gets a new name.
 *
 * @param {LockManager} [locks]
 * @param {globalThis.Storage} [session]
 * @param {string} [user] Each has a name of her own, so that other tabs can send her publishes while this one has the next user.
 * @param {string[]} [waiting] Names under which work waits. Unless the tab's own is one, it takes that of a closed tab. Then it shows
 *     that work as after a reload, and its own changes come after it.
 * @returns {Promise<{client: string, release?: () => void}>} Rejects if the browser does not allow it.
 */
export async function claimIdentity(
  locks = globalThis.navigator?.locks,
  session = globalThis.sessionStorage,
  user = '',
  waiting = [],
) {
  const key = SESSION_KEY + pseudonymOf(user);
  // In the storage of release 1.0.0, the work of all users of a tab waits under one name.
  let client = locks && (session?.getItem(key) ?? session?.getItem(SESSION_KEY));
  let release;
  for (const other of locks && !waiting.includes(client) ? waiting : []) {
    release = await claimName(other, locks, 0);
    if (!release) continue;
    client = other;
    break;
  }
  release ??= client && isName(client, 52) && (await claimName(client, locks));
  if (!release) {
    client = randomClient();
    release = await claimName(client, locks);
  }
  session?.setItem(key, client);
  return { client, release };
}

/**
 * The client name of this tab, and the storage for its waiting publishes. Without a database, as in private windows and in Node,
 * they last as long as the page.
 *
 * @param {string} [user] The person at the browser, if several people use it.
 * @param {string} [channel] The drawing that the page shows.
 * @returns {Promise<{client: string, release?: () => void, storage: IndexedDbStorage | undefined}>} `release` lets other clients
 *     use the name. Call it when the client is closed.
 */
export async function openIdentity(user, channel) {
  let storage = new IndexedDbStorage(user);
  const waiting = [];
  try {
    for (const client of await storage.clients())
      if ((await storage.load(client)).some((entry) => !channel || entry.channel === channel)) waiting.push(client);
  } catch (error) {
    // Some private windows refuse the database. A busy browser is only late: the client tries again until it answers.
    if (error.message !== 'timeout') storage = undefined;
  }
  // A browser may forbid its sessionStorage, or have no space.
  const identity = await claimIdentity(undefined, undefined, user, waiting).catch(() => ({ client: randomClient() }));
  return { ...identity, storage };
}
