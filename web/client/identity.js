import { IndexedDbStorage } from './storage.js';
import { isName } from './errors.js';

const SESSION_KEY = 'inkmesh.client';
const CLAIM_MS = 100; // after a reload, the old page may hold its lock for a moment: then it is tried again

/** @returns {string} A new client name of 100 random bits. It must be unique, not secret. */
export function randomClient() {
  return [...Array(20)].map(() => Math.floor(32 * Math.random()).toString(32)).join('');
}

/** The names that this page uses. Only Web Locks know those of other pages. */
const used = new Set();

/**
 * Reserves a client name until the page is closed, unless it is in use.
 *
 * @param {string} client
 * @param {LockManager} [locks]
 * @returns {Promise<(() => void) | undefined>} Releases the name. Undefined if it is in use.
 */
export async function claimName(client, locks = globalThis.navigator?.locks) {
  if (used.has(client)) return undefined;
  used.add(client);
  const unlock = locks ? await lock(locks, `inkmesh.client.${client}`) : () => {};
  const release = () => {
    used.delete(client);
    unlock?.();
  };
  return unlock ? release : release();
}

/** @returns {Promise<(() => void) | undefined>} Releases the lock. Undefined if another page has it. */
function lock(locks, name, tries = 5) {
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
 * @returns {Promise<{client: string, release?: () => void}>} Rejects if the browser does not allow it.
 */
export async function claimIdentity(locks = globalThis.navigator?.locks, session = globalThis.sessionStorage) {
  let client = locks && session?.getItem(SESSION_KEY);
  let release = client && isName(client, 52) && (await claimName(client, locks));
  if (!release) {
    client = randomClient();
    release = await claimName(client, locks);
    session?.setItem(SESSION_KEY, client);
  }
  return { client, release };
}

/**
 * The client name of this tab, and the storage for its waiting publishes. Without a database, as in private windows and in Node,
 * they last as long as the page.
 *
 * @param {string} [user] The person at the browser, if several people use it.
 * @returns {Promise<{client: string, release?: () => void, storage: IndexedDbStorage | undefined}>} `release` lets other clients
 *     use the name. Call it when the client is closed.
 */
export async function openIdentity(user) {
  const database = new IndexedDbStorage(user);
  // Some private windows refuse the database. A busy browser is only late: the client tries again until it answers.
  const storage = database.clients().then(
    () => database,
    (error) => (error.message === 'timeout' ? database : undefined),
  );
  // A browser may forbid its sessionStorage, or have no space.
  const identity = await claimIdentity().catch(() => ({ client: randomClient() }));
  return { ...identity, storage: await storage };
}
