// What nodes say about a text besides its content, in the shape of a drawing's subscription, which the frame and the history view expect.
import { digest } from 'lib0/hash/sha256';
import { Emitter } from '../../packages/client/emitter.js';

const USUAL = { frozen: false, complete: true, erased: 0 };
const CHANNEL_LENGTH_MAX = 128;

/** @param {number} byte */
const hex = (byte) => byte.toString(16).padStart(2, '0');

/** As drawing_of_room() in src/services/yjs/room_name.h. @param {string} room */
export function channelOfRoom(room) {
  const bytes = new TextEncoder().encode(room);
  const escape = (/** @type {number} */ byte) => String.fromCharCode(byte).replace(/[^\w.-]/, `:${hex(byte)}`);
  const channel = `yjs:${[...bytes].map(escape).join('')}`;
  return channel.length <= CHANNEL_LENGTH_MAX ? channel : `yjs:::${[...digest(bytes)].map(hex).join('')}`;
}

/** @param {string} payload @returns {typeof USUAL | undefined} */
function stateIn(payload) {
  try {
    const { type, frozen, complete, erased = 0 } = JSON.parse(payload);
    return type === 'inkmesh.state' ? { frozen: frozen === true, complete: complete !== false, erased } : undefined;
  } catch {
    return undefined; // an application's own message
  }
}

export class Room {
  frozen = USUAL.frozen;
  complete = USUAL.complete;
  /** showPeople() sets it. @type {import('../frame/people_panel.js').Person[]} */
  present = [];
  #erased = USUAL.erased;
  #provider;
  #events = new Emitter();

  /** @param {import('@hocuspocus/provider').HocuspocusProvider} provider */
  constructor(provider) {
    this.#provider = provider;
    this.channel = channelOfRoom(provider.configuration.name);
    // Before a sync, a node tells only a state that is not the usual one.
    let told = USUAL;
    provider.on('close', () => (told = USUAL));
    provider.on('synced', () => this.#set(told));
    provider.on('stateless', (/** @type {{payload: string}} */ { payload }) => {
      const state = stateIn(payload);
      if (state) this.#set((told = state));
    });
  }

  /** @param {'frozen' | 'state' | 'erased'} event `state` is for `complete`. @param {() => void} listener Is called after each change. */
  on(event, listener) {
    return this.#events.on(event, listener);
  }

  get state() {
    return this.#provider.synced ? 'live' : 'waiting';
  }

  /** @param {typeof USUAL} state */
  #set({ frozen, complete, erased }) {
    const before = { ...this };
    Object.assign(this, { frozen, complete });
    if (frozen !== before.frozen) this.#events.emit('frozen', frozen);
    if (complete !== before.complete) this.#events.emit('state');
    if (!(erased > this.#erased)) return;
    this.#erased = erased;
    this.#events.emit('erased');
  }
}
