import { Alarm } from './clock.js';
import { InkmeshError } from './errors.js';

const RENEW_AT = 0.8; // of a token's time
const RENEW_MS_MIN = 5_000;
const RENEW_MS_MAX = 24 * 60 * 60 * 1_000; // timers cannot wait for more than 24 days
const UNUSED_MS = 30_000; // how long a token is used, or waited for, that no node has accepted yet
const RETRY_MS = 30_000;

/**
 * Provides the token for connections and HTTP requests. A function of the application is called when there is no valid token, and
 * again before the token of the open connection expires.
 *
 * @typedef {string | undefined} Token
 */
export class TokenSource {
  _given;
  /** The token of the last `hello` or renewal. @type {Token} */
  _offered;
  #renewal;
  #inkmesh;
  #replaced = 0; // how often
  /** @type {Promise<Token>} */
  #token;
  #usableUntil = 0;

  /**
   * @param {Token | (() => Token | Promise<Token>)} given
   * @param {import('./inkmesh_client.js').InkmeshClient} inkmesh
   */
  constructor(given, inkmesh) {
    this._given = given;
    this.#inkmesh = inkmesh;
    this.#renewal = new Alarm(inkmesh._clock, () => this.renew());
  }

  /** Uses another token or function. */
  replace(given) {
    this.#inkmesh._owner.doubt();
    this._given = given;
    this.#usableUntil = 0;
    ++this.#replaced;
  }

  /** @returns {Token | Promise<Token>} Rejects if the function fails. */
  get() {
    const now = this.#inkmesh._clock.now();
    if (now >= this.#usableUntil) {
      this.#usableUntil = now + UNUSED_MS;
      this.#token = this.#ask();
      this.#token.catch((error) => {
        this.#usableUntil = 0;
        this.#inkmesh.emit('token_failed', error);
      });
    }
    return this.#token;
  }

  /** A node accepted the token, which expires in `seconds`. */
  accepted(seconds) {
    this.stop();
    this.#inkmesh._owner.accepted(this._offered);
    if (typeof this._given !== 'function' || seconds === undefined) return;
    const ms = seconds * 1_000;
    this.#usableUntil = this.#inkmesh._clock.now() + ms;
    // Clients that connected at the same moment do not all ask at the same moment.
    const early = RENEW_AT * ms * (0.9 + 0.1 * this.#inkmesh._clock.random());
    this.#renewal.set(Math.min(Math.max(early, RENEW_MS_MIN), RENEW_MS_MAX));
  }

  /** A node refused the token. Returns true if the function may provide another one. */
  refused() {
    this.#usableUntil = 0;
    return typeof this._given === 'function';
  }

  /** The connection is lost or closed. */
  stop() {
    this.#renewal.clear();
  }

  async #ask() {
    const { _given: given } = this;
    const replaced = this.#replaced;
    const token = typeof given === 'function' ? await given() : given;
    const reconnect = () => {
      this.#token = token;
      this.#usableUntil = this.#inkmesh._clock.now() + UNUSED_MS;
      this.#inkmesh._connection.connect();
    };
    if (replaced === this.#replaced) this.#inkmesh._owner.read(token, reconnect);
    return token;
  }

  /**
   * Offers a new token on the open connection. The last one stays in use until a node has accepted it.
   *
   * @param {(error: Error) => void} [refused]
   */
  async renew(refused = (error) => this.#inkmesh.emit('token_failed', error)) {
    this.#renewal.set(RETRY_MS);
    const replaced = this.#replaced;
    const token = this.#ask();
    try {
      const text = await token;
      if (replaced !== this.#replaced) return; // an older function has answered late
      this.#inkmesh._request({ type: 'token', token: text }, ({ type, code, message, token_expires_in_s: seconds }) => {
        if (type === 'error') return refused(new InkmeshError(code, message));
        this.#token = token;
        this._offered = text;
        this.accepted(seconds);
        return this.#inkmesh._askRefused();
      });
    } catch (error) {
      this.#inkmesh.emit('token_failed', error);
    }
  }
}
