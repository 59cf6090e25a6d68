// The ordinary channel of a text's room. It has the history, and a presence whose users the nodes vouch for.
import { promisifyRequest } from 'idb-keyval';
import { digest } from 'lib0/hash/sha256';
import { InkmeshClient } from '../../packages/client/inkmesh_client.js';

const CHANNEL_LENGTH_MAX = 128;
/** The store of y-indexeddb for other things than updates. */
const STORE = 'custom';

/** @param {number} byte */
const hex = (byte) => byte.toString(16).padStart(2, '0');

/** As drawing_of_room() in src/services/yjs/room_name.h. @param {string} room */
export function channelOfRoom(room) {
  const bytes = new TextEncoder().encode(room);
  const escape = (/** @type {number} */ byte) => String.fromCharCode(byte).replace(/[^\w.-]/, `:${hex(byte)}`);
  const channel = `yjs:${[...bytes].map(escape).join('')}`;
  return channel.length <= CHANNEL_LENGTH_MAX ? channel : `yjs:::${[...digest(bytes)].map(hex).join('')}`;
}

/**
 * Keeps the versions that were recorded without a connection in the browser's copy of the text, so they are deleted with it. Any later
 * page sends them under its own name. Versions that were sent are not kept, because nodes would not recognize them then.
 *
 * @param {{db: IDBDatabase | null, isKept: boolean} | undefined} copy
 * @param {() => boolean} isConnected
 * @returns {import('../../packages/client/storage.js').Storage}
 */
function storageIn(copy, isConnected) {
  /** @param {(store: IDBObjectStore) => IDBRequest} use */
  const request = async (use) =>
    copy?.isKept ? promisifyRequest(use(copy.db.transaction(STORE, 'readwrite').objectStore(STORE))) : undefined;
  return {
    load: async () => (await request((store) => store.getAll(IDBKeyRange.bound(['version'], ['version', []])))) ?? [],
    put: async (_, { op, channel, data }) => {
      if (!isConnected() && data) await request((store) => store.put({ op, channel, data }, ['version', op]));
    },
    remove: (_, op) => request((store) => store.delete(['version', op])),
    clients: async () => [],
  };
}

/**
 * Connects to the channel. If the token has no right on it, the client closes, and the text is edited without it.
 *
 * @param {string} room
 * @param {import('../frame/frame.js').Frame} frame
 * @param {{discover: string, stay: boolean, copy: Parameters<typeof storageIn>[0], WebSocket: typeof WebSocket}} options
 */
export function openChannel(room, frame, { copy, ...connect }) {
  const { credential } = frame;
  // The owner may have come by a link from before texts had a history.
  const token = credential.owner ? () => credential.personal() : credential.token;
  const storage = storageIn(copy, () => client.state.phase === 'connected');
  /** @type {InkmeshClient} */
  const client = new InkmeshClient({ ...connect, token, storage, _owner: credential.clientOwner, ...frame.look });
  const subscription = client.subscribe(channelOfRoom(room), { presence: true });
  subscription.on('refused', () => client.close());
  subscription.on('deleted', () => client.close());
  client.on('storage_failed', (error) => console.warn('inkmesh: unsent versions of the text are not kept:', error));
  frame.on('look', (look) => client.rename(look));
  frame.on('reconnect', () => client.connect());
  frame.on('disconnect', () => client.close());
  return { client, subscription };
}
