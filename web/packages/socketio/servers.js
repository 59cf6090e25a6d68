import { serverNamed } from './connection.js';

const AWAITED_MS = 500; // a server needs less to reconnect after a node has sent it away
const NOTICED_MS = 3_000; // servers need less to notice that a node has failed
const TOLD_MAX = 20; // every server greets a new one, so the traffic would grow with the square of their number
const KNOWN_MS = 60_000; // what waits for a server is kept for so long
const CLOSED_MAX = 1_000;

/**
 * @typedef {object} Peer Another server.
 * @property {string} client Its name at the nodes.
 * @property {string} node Where it was last.
 * @property {number} [absentMs] While presence does not list it.
 * @property {boolean} [isGivenUp] Requests no longer wait for it.
 * @property {boolean} [isReported] Until it appears again.
 * @property {string[]} [namespaces] If it has named them.
 */

/** The other Socket.IO servers of the channel: those that presence lists, and those that may be on their way to another node. */
export class Servers {
  /** @type {Map<string, Peer>} By id. */
  #known = new Map();
  /** @type {Set<string>} They have no clients, but connect again if their application still sends. */
  #closed = new Set();
  #ownId;
  #listener;

  /**
   * @param {string} ownId
   * @param {object} listener
   * @param {(id: string) => void} listener.forgotten
   * @param {(text: string) => void} listener.report
   */
  constructor(ownId, listener) {
    this.#ownId = ownId;
    this.#listener = listener;
  }

  /** Those that requests wait for. */
  get ids() {
    return [...this.#known.keys()].filter((id) => !this.#closed.has(id) && !this.#known.get(id).isGivenUp);
  }

  /** Those that can be reached now. */
  get listed() {
    return this.ids.filter((id) => !this.isAbsent(id));
  }

  /** For learn() at a new server. */
  get told() {
    return this.ids.slice(0, TOLD_MAX).map((id) => ({ ...this.#known.get(id), namespaces: undefined }));
  }

  /** @param {string} id */
  get(id) {
    return this.#known.get(id);
  }

  /** Whether it is known, but not connected. @param {string} id */
  isAbsent(id) {
    return this.#known.get(id)?.absentMs !== undefined;
  }

  /** Whether it has named its namespaces, without this one. @param {string} id @param {string | undefined} nsp */
  lacks(id, nsp) {
    return nsp !== undefined && this.#known.get(id)?.namespaces?.includes(nsp) === false;
  }

  /** @param {string} id @param {string[] | undefined} namespaces */
  setNamespaces(id, namespaces) {
    if (this.#known.has(id)) this.#known.get(id).namespaces = Array.isArray(namespaces) ? namespaces : undefined;
  }

  /**
   * @param {{client: string, node: string}[]} people The channel's presence.
   * @returns {string[]} The servers that have appeared, returned or changed their node.
   */
  update(people) {
    const present = new Map(people.map((person) => [serverNamed(person.client), person]));
    const appeared = [];
    for (const [id, { client, node }] of present) {
      const known = this.#known.get(id);
      if (!id || id === this.#ownId || (known?.node === node && known.absentMs === undefined)) continue;
      this.#known.set(id, { client, node, namespaces: known?.namespaces });
      appeared.push(id);
    }
    for (const [id, peer] of this.#known) {
      if (present.has(id)) continue;
      if (this.#closed.has(id)) this.#forget(id);
      else peer.absentMs ??= 0;
    }
    return appeared;
  }

  /** @param {Peer[]} told Those of another server. Presence here may lack some, because their node has just failed. */
  learn(told) {
    for (const { client, node, absentMs = -NOTICED_MS } of told) {
      const id = serverNamed(client);
      if (!id || id === this.#ownId || this.#known.has(id) || this.#closed.has(id)) continue;
      this.#known.set(id, { client, node, absentMs });
    }
  }

  /** @param {string} id @param {boolean} isClosed */
  setClosed(id, isClosed) {
    this.#closed.delete(id);
    if (!isClosed) return;
    if (this.#closed.add(id).size > CLOSED_MAX) this.#closed.delete(this.#closed.values().next().value);
    if (this.isAbsent(id)) this.#forget(id);
  }

  /** @param {number} ms For so long presence has been current. @param {boolean} isSettled See Presence. */
  tick(ms, isSettled) {
    for (const [id, peer] of this.#known) {
      if (peer.absentMs === undefined) continue;
      peer.absentMs += ms;
      peer.isGivenUp ||= (isSettled && peer.absentMs > AWAITED_MS) || peer.absentMs > KNOWN_MS;
      if (peer.isGivenUp) this.leftOut(id);
      if (peer.absentMs > KNOWN_MS) this.#forget(id);
    }
  }

  /** Reports a server that is not connected, once for each failure. @param {string} id */
  leftOut(id) {
    const peer = this.#known.get(id);
    if (!this.isAbsent(id) || peer.isReported) return;
    peer.isReported = true;
    this.#listener.report(
      `the server ${id}, last seen at the node ${peer.node}, is not connected. Requests leave out its clients until it returns`,
    );
  }

  /** Forgets all servers, because nobody watches presence any more. */
  clear() {
    this.#known.clear();
  }

  /** @param {string} id */
  #forget(id) {
    this.#known.delete(id);
    this.#listener.forgotten(id);
  }
}
