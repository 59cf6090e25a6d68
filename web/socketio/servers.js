import { serverNamed } from './connection.js';

// How long a server that has left without closing is awaited. It cannot have lost its node if that is up, so it must have died.
const CALM_WAIT_MS = 3_000; // if no node has failed since shortly before it left
const SHORTLY_MS = 10_000;
const WAIT_MS = 10_000; // it may be trying nodes that are down, or that are busy after their return
const AWAITED_MS_MAX = 60_000; // it may have died together with its node
const REMEMBERED_MAX = 1_000; // servers that have closed, or were given up

/**
 * @typedef {object} Peer Another server.
 * @property {string} client Its name at the nodes.
 * @property {string} node Where it was last.
 * @property {boolean} isOld It has the adapter of 0.3.0.
 * @property {{ms: number, ownUpMs: number}} [absence] While presence does not list it.
 */

/** The other Socket.IO servers of the channel. A server counts until it has closed or died, not only while presence lists it. */
export class Servers {
  /** @type {Map<string, Peer>} By id. */
  #known = new Map();
  /** @type {Set<string>} They have no clients, but connect again if their application still sends. */
  #closed = new Set();
  /** @type {Set<string>} */
  #givenUp = new Set();
  #calmMs = Infinity; // since a node was last out of reach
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
      else peer.absence ??= { ms: 0, ownUpMs: 0 };
    }
    return appeared;
  }

  /** @param {Peer[]} absent Those that another server awaits. They may have left before this one could see them. */
  learn(absent) {
    for (const { client, node, absence } of absent) {
      const { id, isOld } = serverNamed(client);
      if (id === this.#ownId || this.#known.has(id) || this.#closed.has(id)) continue;
      this.disturbed(); // this process does not know what happened then
      const [ms, ownUpMs] = [absence.ms, absence.ownUpMs].map((value) => Number(value) || 0);
      this.#known.set(id, { client, node, isOld, absence: { ms, ownUpMs } });
    }
  }

  /** @param {string} id @param {boolean} isClosed */
  setClosed(id, isClosed) {
    this.#closed.delete(id);
    if (!isClosed) return;
    remember(this.#closed, id);
    if (this.#known.get(id)?.absence) this.#remove(id, false);
  }

  /** @param {number} ms For so long presence has been current. @param {string[]} unreachable The nodes whose clients it lacks. */
  tick(ms, unreachable) {
    this.#calmMs = unreachable.length > 0 ? 0 : this.#calmMs + ms;
    for (const [id, { node, absence }] of this.#known) {
      if (!absence) continue;
      absence.ms += ms;
      absence.ownUpMs = unreachable.includes(node) ? 0 : absence.ownUpMs + ms;
      const hasDied = absence.ownUpMs >= (this.#calmMs > absence.ms + SHORTLY_MS ? CALM_WAIT_MS : WAIT_MS);
      if (hasDied) remember(this.#givenUp, id);
      if (hasDied || absence.ms >= AWAITED_MS_MAX) this.#remove(id, !hasDied);
    }
  }

  /** This process has lost its own node, so others may have lost theirs. */
  disturbed() {
    this.#calmMs = 0;
  }

  /** True once for a server that was wrongly taken for dead. @param {string} id */
  wasGivenUp(id) {
    return this.#givenUp.delete(id) && !this.#closed.has(id);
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

/** @param {Set<string>} ids @param {string} id */
function remember(ids, id) {
  if (ids.add(id).size > REMEMBERED_MAX) ids.delete(ids.values().next().value);
}
