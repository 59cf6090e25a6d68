// The user of a page that has no token, because a proxy adds one. Only nodes know who that is: see client/owner.js.
import { httpUrl, webSocketUrl } from '../../packages/client/node_list.js';
import { IndexedDbStorage } from '../../packages/client/storage.js';
import { homeAddress } from './address.js';
import { atMost } from './at_most.js';
import { recall, remember } from './memory.js';

const OPEN_MS = 3_000; // after that, the page opens the last user's copy
const ANSWER_MS = 12_000;
const NAME = 'text';
/** All clients without a user have this suffix. */
const ANONYMOUS = 'suffix 3g42rwwmtvm8';

/** Boards and pads note their user here, too. */
const memory = new IndexedDbStorage();

/** @param {string | undefined} owner As the library names it. @returns {string | undefined} */
const userIn = (owner) => (owner?.startsWith('suffix ') && owner !== ANONYMOUS ? owner : undefined);

/** @returns {string | undefined} The first user of this browser, who keeps what it had stored before it knew any. */
function firstUser() {
  const { first } = recall('proxy');
  const last = userIn(memory.lastOwner);
  if (!first && last) remember('proxy', { first: last });
  return first ?? last;
}

/** @param {string} url Of a node's WebSocket. @returns {Promise<string | undefined>} Undefined if there is no user. */
async function askUser(url) {
  const address = httpUrl(url.replace(/\/yjs$/, '/ws'), `welcome?client=${NAME}`);
  const answer = await fetch(address, { cache: 'no-store', signal: AbortSignal.timeout(ANSWER_MS) });
  if (!answer.ok) throw new Error(`HTTP ${answer.status}`, { cause: answer.status });
  const { client } = await answer.json();
  const owner = client === NAME ? undefined : `suffix ${client.slice(-12)}`;
  memory.lastOwner = owner;
  firstUser();
  return userIn(owner);
}

/** @param {Error} error */
const warn = (error) => console.warn('inkmesh: the user is unknown:', error);

/**
 * The user whose copy the page opens. It asks only if this browser has had one, so other pages do not wait.
 *
 * @param {string} url Of a node's WebSocket.
 * @returns {Promise<string | undefined>} The last user if no node answers.
 */
export async function findUser(url) {
  const last = userIn(memory.lastOwner) ?? history.state?.user;
  if (!last) return undefined;
  const asked = askUser(url).catch((error) => {
    warn(error);
    return last;
  });
  return atMost(OPEN_MS, asked, last);
}

/** @type {Promise<string> | undefined} */
let scope;

/** @param {string} first */
async function askScope(first) {
  const last = userIn(memory.lastOwner);
  const asked = askUser(webSocketUrl(homeAddress())).catch((error) => {
    warn(error);
    return [401, 403].includes(error.cause) ? undefined : last;
  });
  const user = await atMost(OPEN_MS, asked, last);
  return user === first ? '' : (user ?? 'nobody');
}

/**
 * Keeps apart the cards and opened files of a proxy's users. It stays the same while the page is open, and only a browser that has had
 * such a user asks a node.
 *
 * @returns {Promise<string>} Empty for the first user, and without a proxy.
 */
export function proxyScope() {
  const first = firstUser();
  return (scope ??= first ? askScope(first) : Promise.resolve(''));
}

/**
 * Asks a node for the user, and reloads the page if that is somebody else.
 *
 * @param {string} url Of the node's WebSocket.
 * @param {string | undefined} user The page's.
 * @returns {Promise<boolean>} Whether the node has confirmed her.
 */
export async function confirmUser(url, user) {
  try {
    const present = await askUser(url);
    if (present === user) return true;
    history.replaceState({ user: present }, ''); // without storage, the next page would reload again
    location.reload();
  } catch (error) {
    warn(error);
  }
  return false;
}

/**
 * A WebSocket that opens only for this user. It asks after the handshake, because the cookie may change until then.
 *
 * @param {string} user
 * @returns {typeof WebSocket}
 */
export const socketOf = (user) =>
  class extends WebSocket {
    #isConfirmed = false;

    /** @param {string | URL} url @param {string | string[]} [protocols] */
    constructor(url, protocols) {
      super(url, protocols);
      const hold = async (/** @type {Event} */ event) => {
        event.stopImmediatePropagation();
        this.#isConfirmed = await confirmUser(this.url, user);
        if (this.#isConfirmed && this.readyState === WebSocket.OPEN) this.dispatchEvent(new Event('open'));
        else this.close();
      };
      this.addEventListener('open', hold, { once: true });
    }

    /** The provider sends edits without waiting for `open`. Its sync repeats them. @param {Parameters<WebSocket['send']>[0]} data */
    send(data) {
      if (this.#isConfirmed) super.send(data);
    }
  };
