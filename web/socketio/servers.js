import { serverNamed } from './connection.js';

// How long a server that has left without closing is awaited. It cannot have lost its node if that is up, so it must have died.
const ALL_UP_MS = 3_000;
const OWN_UP_MS = 10_000; // it may be trying the nodes that are down
const AWAITED_MS_MAX = 60_000; // it may have died together with its node
const CLOSED_MAX = 1_000;

/**
 * @typedef {object} Peer Another server.
 * @property {string} client Its name at the nodes.
 * @property {string} node Where it was last.
 * @property {boolean} isOld It has the adapter of 0.3.0.
 * @property {{ms: number, ownUpMs: number, allUpMs: number}} [absence] While presence does not list it.
 */

/** The other Socket.IO servers of the channel. A server counts until it has closed or died, not only while presence lists it. */
export class Servers {
  /** @type {Map<string, Peer>} By id. */
  #known = new Map();
  /** @type {Set<string>} They have no clients, but connect again if their application still sends. */
  #closed = new Set();
  #ownId;
  #left;

  /** @param {string} ownId @param {(id: string, mayServe: boolean) => void} left Is called when a server stops counting. */
  constructor(ownId, left) {
    this.#ownId = ownId;
    this.#left = left;
  }

  /** Those that may have clients. */
  get ids() {
    return [...this.#known.keys()].filter((id) => !this.#closed.has(id));
  }

  /** @returns {Peer[]} Those that are awaited. */
  get absent() {
    return [...this.#known.values()].filter(({ absence }) => absence);
  }

  /** @param {string} id */
  get(id) {
    return this.#known.get(id);
  }

  /**
   * @param {{client: string, node: string}[]} people The channel's presence.
   * @returns {string[]} The servers that have appeared, returned or changed their node.
   */
  update(people) {
    const present = new Map(people.map((person) => [serverNamed(person.client)?.id, person]));
    const appeared = [];
    for (const [id, { client, node }] of present) {
      const known = this.#known.get(id);
      if (!id || id === this.#ownId || (known?.node === node && !known.absence)) continue;
      this.#known.set(id, { client, node, isOld: serverNamed(client).isOld });
      appeared.push(id);
    }
    for (const [id, peer] of this.#known) {
      if (present.has(id)) continue;
      if (this.#closed.has(id)) this.#remove(id, false);
      else peer.absence ??= { ms: 0, ownUpMs: 0, allUpMs: 0 };
    }
    return appeared;
  }

  /** @param {Peer[]} absent Those that another server awaits. They may have left before this one could see them. */
  learn(absent) {
    for (const { client, node, absence } of absent) {
      const { id, isOld } = serverNamed(client);
      if (id === this.#ownId || this.#known.has(id) || this.#closed.has(id)) continue;
      const [ms, ownUpMs, allUpMs] = [absence.ms, absence.ownUpMs, absence.allUpMs].map((value) => Number(value) || 0);
      this.#known.set(id, { client, node, isOld, absence: { ms, ownUpMs, allUpMs } });
    }
  }

  /** @param {string} id @param {boolean} isClosed */
  setClosed(id, isClosed) {
    this.#closed.delete(id);
    if (!isClosed) return;
    this.#closed.add(id);
    if (this.#closed.size > CLOSED_MAX) this.#closed.delete(this.#closed.values().next().value);
    if (this.#known.get(id)?.absence) this.#remove(id, false);
  }

  /** @param {number} ms For so long presence has been current. @param {string[]} unreachable The nodes whose clients it lacks. */
  tick(ms, unreachable) {
    for (const [id, { node, absence }] of this.#known) {
      if (!absence) continue;
      absence.ms += ms;
      absence.ownUpMs = unreachable.includes(node) ? 0 : absence.ownUpMs + ms;
      absence.allUpMs = unreachable.length > 0 ? 0 : absence.allUpMs + ms;
      const hasDied = absence.allUpMs >= ALL_UP_MS || absence.ownUpMs >= OWN_UP_MS;
      if (hasDied || absence.ms >= AWAITED_MS_MAX) this.#remove(id, !hasDied);
    }
  }

  /** Forgets all servers, because nobody watches presence any more. */
  clear() {
    this.#known.clear();
  }

  /** @param {string} id @param {boolean} mayServe */
  #remove(id, mayServe) {
    this.#known.delete(id);
    this.#left(id, mayServe);
  }
}
