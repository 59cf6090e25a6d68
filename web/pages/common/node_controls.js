// Buttons for nodes that `inkmesh dev` has started. Other nodes have none.
import { homeAddress } from './address.js';
import { callNodes } from './calls.js';
import { recall, remember } from './memory.js';

/**
 * A node as `inkmesh dev` sees it.
 *
 * @typedef {object} ControlledNode
 * @property {string} id
 * @property {number} pid
 * @property {boolean} running
 * @property {boolean} cut_off From the other nodes. Clients still reach it.
 * @property {string} [ended] How its process ended, such as "was killed by signal 9 (Killed)". Missing while it runs.
 */

export class NodeControls {
  #address;
  #key;
  /** As of the last call. @type {ControlledNode[]} */
  nodes = [];

  /**
   * Rejects if `inkmesh dev` does not answer, or not for pages at this address.
   *
   * @param {string} address `dev_controls` of a node's /status.
   * @returns {Promise<NodeControls | undefined>} Undefined in a frame: the page around it could make people press a button that
   *     they do not see.
   */
  static async open(address) {
    if (window.top !== window) return undefined;
    const controls = new NodeControls();
    controls.#address = address;
    await controls.refresh();
    return controls;
  }

  /** Asks for `nodes` again. */
  async refresh() {
    await this.#ask('/', {});
  }

  /**
   * `stop` ends the node as an operator does, `kill` like a power cut. `start` starts it again. `cut` separates it from the
   * other nodes, `heal` ends that. Resolves when the action has begun. Rejects with the reason if it is impossible.
   *
   * @param {string} id The node.
   * @param {'stop' | 'kill' | 'start' | 'cut' | 'heal'} action
   */
  async act(id, action) {
    await this.#ask(`/${id}/${action}`, { method: 'POST', headers: { Authorization: `Bearer ${this.#key}` } });
  }

  async #ask(path, request) {
    const answer = await fetch(this.#address + path, { ...request, signal: AbortSignal.timeout(5_000) });
    const content = await answer.json();
    if (!answer.ok) throw new Error(content.message);
    this.#key = content.key;
    this.nodes = content.nodes;
  }
}

/**
 * The controls of the cluster that serves this page; undefined if it was not started by `inkmesh dev`. The browser remembers their
 * address, because no node can tell it after all were killed.
 *
 * @returns {Promise<NodeControls | undefined>}
 */
export async function findControls() {
  const name = `controls ${homeAddress()}`;
  const answer = await callNodes('GET', 'status', { patienceMs: 0 }).catch(() => undefined);
  const { address: kept } = recall(name);
  const address = answer ? (await answer.json()).dev_controls : kept;
  if (address !== kept) remember(name, { address });
  return address && NodeControls.open(address);
}
