import { partOf, sendLeftovers } from './closed_tabs.js';
import { warn } from './copies.js';
import { InkmeshError, checkChannel } from './errors.js';
import { openIdentity } from './identity.js';
import { InkmeshClient } from './inkmesh_client.js';
import { CLIENT_OPTIONS, EDITOR_OPTIONS, checkOptions } from './options.js';

/**
 * What a client exchanges strokes with. `storage` is undefined where the browser has none.
 *
 * @typedef {object} Outside
 * @property {typeof globalThis.WebSocket} WebSocket
 * @property {typeof globalThis.fetch} fetch
 * @property {import('./storage.js').BrowserStorage} [storage]
 *
 * All options of InkmeshClient, and:
 *   - `user`: who uses the browser, if several people do. Each has their own copies of drawings.
 *   - `layer`: returns the same three, changed. So strokes can have another form on their way and in the browser than in the
 *     application, for example an encrypted one. What the storage keeps is later sent without the layer, if the tab was closed.
 * Without `urls`, `discover` is the page's own address.
 *
 * @typedef {Partial<ConstructorParameters<typeof InkmeshClient>[0]> &
 *     {user?: string, layer?: (outside: Outside) => Outside | Promise<Outside>}} ConnectOptions
 *
 * @typedef {ConnectOptions & Parameters<InkmeshClient['open']>[1]} OpenOptions
 */

/**
 * Makes a client with what most applications want: waiting strokes survive a reload of the page, those of tabs that are closed now are
 * sent, too, and its open() shows a drawing that was open before at once. It resolves without waiting for a node.
 *
 * @param {ConnectOptions} [options]
 * @returns {Promise<InkmeshClient>}
 */
export async function connect(options = {}) {
  checkOptions(options, `${CLIENT_OPTIONS} user layer`);
  const client = await start(options);
  await client.ready;
  return client;
}

/**
 * connect() and client.open() in one call.
 *
 * @template [T=any] The type of the strokes' `data`.
 * @param {string} channel
 * @param {OpenOptions} [given]
 * @returns {Promise<import('./editor.js').Editor<T>>} Its `client` is new, and can open further drawings. Close that to end the connection.
 */
export async function open(channel, given = {}) {
  checkOptions(given, `${CLIENT_OPTIONS} user layer ${EDITOR_OPTIONS}`);
  const { presence, prepare, restore, ...options } = given;
  return (await start(options, checkChannel(channel))).open(channel, { presence, prepare, restore });
}

/**
 * @param {ConnectOptions} given
 * @param {string} [channel] The first drawing, if it is known.
 */
async function start({ user, layer, ...options }, channel) {
  const { storage: kept, client, release } = await openIdentity(user, channel);
  const connection = options.urls ? options : { discover: globalThis.location?.origin, ...options };
  const outside = {
    WebSocket: globalThis.WebSocket,
    fetch: globalThis.fetch?.bind(globalThis),
    storage: kept,
    ...connection,
  };
  const internal = { _memory: outside.storage, _user: user, _first: channel };
  const inkmesh = new InkmeshClient({ client, ...internal, ...outside, ...(await layer?.(outside)) });
  inkmesh.on('unauthorized', warn);
  inkmesh.on('token_failed', (error) => error instanceof InkmeshError && warn(error));
  inkmesh.on('state', ({ phase }) => phase === 'stopped' && release?.());
  if (kept) sendClosedTabs(inkmesh, kept, connection);
  return inkmesh;
}

/**
 * Sends what closed tabs have left: now, after a time offline, and for each new token.
 *
 * @param {InkmeshClient} page
 * @param {import('./storage.js').IndexedDbStorage} kept
 * @param {object} connection The page's options.
 */
function sendClosedTabs(page, kept, connection) {
  const sendFrom = (storage) => sendLeftovers({ storage, connect: { ...connection, token: page._token._given }, page });
  const sendAll = async () => {
    await sendFrom(kept);
    // After setToken(), this person may have worked in a page that was opened for another `user`.
    const { id } = page._owner;
    for (const other of id?.startsWith('user ') && !('_owner' in connection) ? await kept._others() : [])
      await sendFrom(partOf(other, ({ owner }) => owner === id));
  };
  const send = () => sendAll().catch((error) => page.emit('storage_failed', error));
  let sending = page.ready.then(send);
  page.on('offline', () => page.state.node && (sending = Promise.all([sending, send()]).then(() => {})));
  page.on('_token', () => (sending = sending.then(send))); // the senders end first, and release their names
}
