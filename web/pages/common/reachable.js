// Where the links of a page lead. The browser keeps a separate list of boards for each address, so they lead to the page's own address
// while that answers, and otherwise to the node to which the page has failed over.
import { atNode, homeAddress } from './address.js';

const CHECK_MS = 3_000;

export class Reachable {
  /** Is called when the page's own address stops or starts answering. */
  changed = () => {};
  #home = homeAddress();
  #connected;
  #answers = false;

  /** @param {() => string | undefined} connected Returns the WebSocket address of the connected node. */
  constructor(connected) {
    this.#connected = connected;
    setInterval(() => document.hidden || this.#check(), CHECK_MS);
    document.addEventListener('visibilitychange', () => document.hidden || this.#check());
  }

  /** @param {string} href Below the page's own address. */
  link(href) {
    return this.#answers ? href : atNode(href, this.#home, this.#connected());
  }

  async #check() {
    const home = this.#home;
    const isElsewhere = atNode(home, home, this.#connected()) !== home;
    const ask = () =>
      fetch(`${home}healthz`, { cache: 'no-store', signal: AbortSignal.timeout(CHECK_MS) }).then(
        ({ status }) => status < 500, // a proxy may hide the route
        () => false,
      );
    const answers = isElsewhere && (await ask());
    if (answers === this.#answers) return;
    this.#answers = answers;
    this.changed();
  }
}
