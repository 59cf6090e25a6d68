import { Alarm, systemClock } from './clock.js';
import { partOf, sendLeftovers } from './closed_tabs.js';
import { Drawing } from './drawing.js';
import { Editor } from './editor.js';
import { openIdentity } from './identity.js';
import { InkmeshClient } from './inkmesh_client.js';
import { CLIENT_OPTIONS, checkOptions } from './options.js';

// After a change, the copy is renewed; earlier when the page is hidden, or the connection begins or ends.
const COPY_MS = 2_000;
const COPY_MS_EACH = 5; // for each stroke, because long copies cost more
const COPY_LENGTH_MAX = 10_000_000; // characters. Larger drawings have no copy

/**
 * What a client exchanges strokes with. `storage` is undefined where the browser has none.
 *
 * @typedef {object} Outside
 * @property {typeof globalThis.WebSocket} WebSocket
 * @property {typeof globalThis.fetch} fetch
 * @property {import('./storage.js').BrowserStorage} [storage]
 *
 * All options of InkmeshClient and of Editor, and:
 *   - `user`: who uses the browser, if several people do. Each has their own copies of drawings.
 *   - `layer`: returns the same three, changed. So strokes can have another form on their way and in the browser than in the
 *     application, for example an encrypted one. What the storage keeps is later sent without the layer, if the tab was closed.
 * Without `urls`, `discover` is the page's own address.
 *
 * @typedef {Partial<ConstructorParameters<typeof InkmeshClient>[0]> & ConstructorParameters<typeof Editor>[2] &
 *     {user?: string, layer?: (outside: Outside) => Outside | Promise<Outside>}} OpenOptions
 */

/**
 * Opens a drawing with what most applications want: waiting strokes survive a reload of the page, those of tabs that are
 * closed now are sent, too, and a drawing that was open before is here at once, also when no node answers.
 *
 * @template [T=any] The type of the strokes' `data`.
 * @param {string} channel
 * @param {OpenOptions} [given]
 * @returns {Promise<Editor<T>>} Its `client` is a new InkmeshClient, for further channels. Close that to end the connection.
 */
export async function open(channel, given = {}) {
  checkOptions(given, `${CLIENT_OPTIONS} user layer presence prepare restore`);
  const { user, layer, presence, prepare, restore, ...options } = given;
  const { storage: kept, client, release } = await openIdentity(user, channel);
  const connect = options.urls ? options : { discover: globalThis.location?.origin, ...options };
  const outside = {
    WebSocket: globalThis.WebSocket,
    fetch: globalThis.fetch?.bind(globalThis),
    storage: kept,
    ...connect,
  };
  const settings = { client, _memory: outside.storage, ...outside, ...(await layer?.(outside)) };
  const { storage } = settings;
  const inkmesh = new InkmeshClient(settings);
  // A first application seldom listens for this, and would only show an empty drawing.
  const warn = ({ message }) => console.warn('inkmesh:', message);
  inkmesh.on('unauthorized', warn);
  // With a token, another person may be next at this browser, or even in this page.
  let isFirstPerson = true;
  inkmesh.on('_switched', (isOther) => (isFirstPerson &&= !isOther));
  const isOwn = () => isFirstPerson && (user || !inkmesh._token._given);
  const mayKeepCopy = storage && isOwn();
  let copy = mayKeepCopy && (await storage.copy(channel).catch(() => {}));
  // A proxy may add a token, and then only nodes know the person.
  if (!user && copy?.owner) {
    await inkmesh._owner.suppose(copy.owner);
    if (copy.owner !== inkmesh._owner.id) copy = undefined;
  }
  await inkmesh.ready;
  // The copy listens before the editor: what that emits may make the application close the client.
  const _listenFirst = (subscription) => mayKeepCopy && keepCopy(subscription, inkmesh, storage, isOwn, copy);
  const editor = new Editor(inkmesh, channel, { presence, prepare, restore, copy, _listenFirst });
  editor.subscription.on('refused', warn);
  inkmesh.on('state', ({ phase }) => phase === 'stopped' && release?.());
  setTimeout(() => editor.emit('changed', 0)); // for listeners that the application adds now: there may be strokes already
  if (kept) {
    const sendFrom = (storage) =>
      sendLeftovers({ storage, connect: { ...connect, token: inkmesh._token._given }, page: inkmesh });
    const sendAll = async () => {
      await sendFrom(kept);
      // After setToken(), this person may have worked in a page that was opened for another `user`.
      const { id } = inkmesh._owner;
      for (const other of id?.startsWith('user ') && !('_owner' in options) ? await kept._others() : [])
        await sendFrom(partOf(other, ({ owner }) => owner === id));
    };
    const send = () => sendAll().catch((error) => inkmesh.emit('storage_failed', error));
    let sending = send();
    inkmesh.on('offline', () => inkmesh.state.node && (sending = Promise.all([sending, send()])));
    inkmesh.on('_token', () => (sending = sending.then(send))); // the senders end first, and release their names
  }
  return editor;
}

/**
 * Keeps a copy of a drawing in the browser until the drawing is deleted or the person may not see it any more.
 *
 * @param {import('./subscription.js').Subscription} subscription
 * @param {InkmeshClient} client
 * @param {import('./storage.js').BrowserStorage} storage
 * @param {() => any} isOwn Whether only this person can read the copy, or everybody can read the drawing.
 * @param {import('./editor.js').DrawingCopy} [copy] The copy that the editor began with.
 */
function keepCopy(subscription, client, storage, isOwn, copy) {
  const drawing = new Drawing(); // unlike the editor's, it has only what nodes have confirmed
  const save = (isOver) => {
    renewal.clear();
    const text = JSON.stringify({ cursor: subscription.cursor, strokes: drawing.content, owner: client._owner.id });
    const kept = !isOver && isOwn() && text.length <= COPY_LENGTH_MAX ? text : undefined;
    storage.keepCopy(subscription.channel, kept).catch((error) => client.emit('copy_failed', error));
  };
  const renewal = new Alarm(systemClock, save);
  const take = (strokes) => {
    drawing.add(strokes.map((stroke) => ({ ...stroke }))); // the editor adds properties to its own
    renewal.setAtMost(COPY_MS + COPY_MS_EACH * drawing.strokes.length);
  };
  if (copy?.strokes) take(copy.strokes); // a copy that is unread or encrypted must not be replaced by an empty one
  subscription.on('strokes', take);
  subscription.on('reset', () => {
    drawing.clear();
    take([]);
  });
  subscription.on('deleted', () => save(true));
  subscription.on('refused', () => save(true));
  const renew = () => {
    if (renewal.dueAt < Infinity) save();
  };
  subscription.on('closed', client.on('hidden', renew)); // browsers often drop what a page writes at its end ...
  subscription.on('state', renew); // ... and a page that is reloaded without a connection has nothing but the copy
}
