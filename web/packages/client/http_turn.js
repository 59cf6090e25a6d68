/** Of a browser's six connections to a host over HTTP/1.1. The others stay free for publishes, images and pages. */
const HELD_MAX = 3;

/**
 * The right of one channel to keep an HTTP request open. All tabs of a site share these rights, and the channels that were opened or
 * looked at last have them. Outside browsers there is no limit.
 *
 * Each turn lists the claims that it has received. It knows all that are newer than its own, which is enough to tell when to give way.
 */
export class Turn {
  #id = Math.random();
  /** The newest last. @type {number[]} */
  #claims = [];
  #others = globalThis.location && globalThis.BroadcastChannel && new BroadcastChannel('inkmesh-turns');
  #wasHidden = true;
  #release = () => this.#tell(false);

  /** @param {() => void} lost Is called when the open request must end. */
  constructor(lost) {
    if (!this.#others) return;
    this.#others.onmessage = ({ data: [id, isClaim] }) => {
      const wasHeld = this.#isHeld;
      this.#note(id, isClaim);
      if (!wasHeld || this.#isHeld) return;
      this.#release(); // claims that have crossed are listed in different orders
      lost();
    };
    globalThis.addEventListener?.('pagehide', this.#release);
  }

  /** @returns {boolean} Whether a request may stay open now. */
  take() {
    const isHidden = globalThis.document?.hidden ?? false;
    const isUrgent = this.#wasHidden && !isHidden;
    this.#wasHidden = isHidden;
    if (!this.#isHeld && (isUrgent || this.#claims.length < HELD_MAX)) this.#tell(true);
    return this.#isHeld;
  }

  close() {
    this.#release();
    this.#others?.close();
    this.#others = undefined;
    globalThis.removeEventListener?.('pagehide', this.#release);
  }

  get #isHeld() {
    return this.#claims.includes(this.#id);
  }

  /** @param {boolean} isClaim */
  #tell(isClaim) {
    this.#note(this.#id, isClaim);
    this.#others?.postMessage([this.#id, isClaim]);
  }

  /** @param {number} id @param {boolean} isClaim */
  #note(id, isClaim) {
    this.#claims = [...this.#claims.filter((other) => other !== id), ...(isClaim ? [id] : [])].slice(-HELD_MAX);
  }
}
