import { hasRight, readClaims } from './claims.js';
import { Alarm } from './clock.js';
import { InkmeshError } from './errors.js';

const RENEW_AT = 0.8; // of a token's time
const RENEW_MS_MIN = 5_000;
const RENEW_MS_MAX = 24 * 60 * 60 * 1_000; // timers cannot wait for more than 24 days
const UNUSED_MS = 30_000; // how long a token is used, or waited for, that no node has accepted yet
const RETRY_MS = 30_000;
const DENIED_MS = 1_000; // after a new token has not helped, the next refusal waits this long for another one
const CHANNELS_MAX = 100; // about as many fit into a token. Open channels are named all the same

/**
 * @typedef {string | undefined} Token
 * @typedef {(needed: {channels: string[]}) => Token | Promise<Token>} TokenFunction `channels`: those that the token will be used for.
 *
 * @typedef {object} Grant One answer of the application.
 * @property {Token} text
 * @property {number} number It was the answer to this call, counted from 1.
 * @property {string[]} channels What the call has named.
 */

/**
 * Provides the token for connections and HTTP requests. A function of the application is called when there is no valid token, before the
 * token of the open connection expires, and when a right is missing.
 *
 * Rights change while a page is open. So `forbidden` is final only under a token that was requested for that channel, and after the
 * refused request was made.
 */
export class TokenSource {
  /** @type {Token | TokenFunction} */
  _given;
  /** How many tokens were requested. Requests note it when they are made. */
  _calls = 0;
  /** That of the open connection. @type {Grant | undefined} */
  _grant;
  #renewal;
  #inkmesh;
  #replaced = 0; // how often
  /** Of the connection's token, if it can be read and nodes check it. @type {Record<string, string> | undefined} */
  #rights;
  /** @type {Promise<Grant>} */
  #latest;
  /** Of the last `hello` or renewal. @type {Grant} */
  #offered;
  #usableUntil = 0;
  /** The channels whose requests wait for the next token. @type {Set<string>} */
  #wanted;
  /** @type {'asking' | 'offering' | undefined} */
  #renewing;
  #pausedUntil = 0;
  /** By channel: the call that its refused HTTP requests wait for. @type {Map<string, {number: number, grant: Promise<Grant>}>} */
  #forHttp = new Map();

  /**
   * @param {Token | TokenFunction} given
   * @param {import('./inkmesh_client.js').InkmeshClient} inkmesh
   * @param {string} [first] A channel that is about to be opened.
   */
  constructor(given, inkmesh, first) {
    this._given = given;
    this.#inkmesh = inkmesh;
    this.#wanted = new Set(first && [first]);
    this.#renewal = new Alarm(inkmesh._clock, () => this.renew());
  }

  /** Uses another token or function. */
  replace(given) {
    this.#inkmesh._owner.doubt();
    this._given = given;
    this.#usableUntil = 0;
    ++this.#replaced;
  }

  /** @returns {Promise<Token>} Rejects if the function fails. */
  async get() {
    return (await this.#current()).text;
  }

  /** As get(), for `hello`. */
  async offer() {
    return (this.#offered = await this.#current()).text;
  }

  /** A node accepted the token, which expires in `seconds`. @param {number} [seconds] */
  accepted(seconds) {
    this.stop();
    this.#wanted.clear();
    this._grant = this.#offered;
    const isRenewable = this.#canAsk && seconds !== undefined;
    this.#rights = isRenewable ? readClaims(this._grant.text).channels : undefined;
    if (isRenewable) this.#renewBefore(seconds * 1_000);
    this.#inkmesh._owner.accepted(this._grant?.text); // last, because it sends publishes
  }

  /** @param {number} ms Until the token expires. */
  #renewBefore(ms) {
    this.#usableUntil = this.#inkmesh._clock.now() + ms;
    // Clients that connected at the same moment do not all ask at the same moment.
    const early = RENEW_AT * ms * (0.9 + 0.1 * this.#inkmesh._clock.random());
    this.#renewal.set(Math.min(Math.max(early, RENEW_MS_MIN), RENEW_MS_MAX));
  }

  /** A node refused the token. Returns true if the function may provide another one. */
  refused() {
    this.#usableUntil = 0;
    return this.#canAsk;
  }

  /** The connection is lost or closed. */
  stop() {
    this.#renewal.clear();
    this.#renewing = undefined;
  }

  /**
   * A request on the connection was `forbidden`. Gets another token, unless that is final.
   *
   * @param {string} channel
   * @param {number} calls `_calls` when the request was made. Negative if it needs no further token.
   * @param {Grant} [grant] `_grant` when it was sent.
   * @returns {boolean} True if it must be repeated when the client has another token.
   */
  widen(channel, calls, grant = this._grant) {
    const now = this.#inkmesh._clock.now();
    if (!this.#canAsk || calls < 0 || (grant.number > calls && grant.channels.includes(channel))) {
      this.#pausedUntil = now + DENIED_MS;
      return false;
    }
    this.#wanted.add(channel);
    if (!this.#renewing) this.#renewal.setAtMost(Math.max(this.#pausedUntil - now, 0));
    return true;
  }

  /**
   * As widen(), before a request is sent, if the token itself says that it lacks the right. Nodes close a connection after 100 refusals.
   *
   * @param {string} channel
   * @param {number} calls
   * @param {string[]} rights Each of them is enough.
   */
  widenFor(channel, calls, rights) {
    const isKnown = this.#rights && this.#inkmesh._connection.welcome;
    return isKnown && !hasRight(this.#rights, channel, rights) && this.widen(channel, calls);
  }

  /** Whether a channel's publishes must wait. Under the next token they would overtake those that this one has refused. */
  holds(/** @type {string} */ channel) {
    return this.#renewing === 'offering' || this.#wanted.has(channel);
  }

  /**
   * Another token for a refused HTTP request. The connection keeps its own, because requests can name more channels than fit into one.
   *
   * @param {string} channel
   * @param {number} calls `_calls` when the request was made.
   * @returns {Promise<Token>} Undefined if there is none for the same person.
   */
  async another(channel, calls) {
    if (!this.#canAsk) return undefined;
    const { id } = this.#inkmesh._owner;
    let call = this.#forHttp.get(channel);
    if (!(call?.number > calls)) {
      call = { grant: this.#ask([channel]), number: this._calls };
      this.#forHttp.set(channel, call);
    }
    const { text } = await call.grant.finally(() => this.#forHttp.delete(channel));
    return id === undefined || id === this.#inkmesh._owner.id ? text : undefined;
  }

  /**
   * Offers a new token on the open connection. The last one stays in use until a node has accepted it.
   *
   * @param {() => void} [refused] By default, the application is told, and the function is called again later.
   */
  async renew(refused) {
    const inkmesh = this.#inkmesh;
    this.#renewal.set(RETRY_MS);
    this.#renewing = 'asking';
    const replaced = this.#replaced;
    try {
      const grant = await this.#ask();
      // An older function or call has answered late.
      if (replaced !== this.#replaced || grant.number < this._grant?.number || !inkmesh._connection.welcome) return;
      const take = (/** @type {number} */ seconds) => {
        this.#latest = Promise.resolve((this.#offered = grant));
        this.accepted(seconds);
        inkmesh._askRefused();
      };
      if (!refused && !grant.text && !this._grant.text) return take(undefined); // the client stays anonymous
      this.#renewing = 'offering';
      inkmesh._request({ type: 'token', token: grant.text }, ({ type, code, message, token_expires_in_s: seconds }) => {
        if (type !== 'error') take(seconds);
        else if (refused) refused();
        else this.#renewalFailed(new InkmeshError(code, message));
      });
    } catch (error) {
      this.#renewalFailed(error);
    }
  }

  get #canAsk() {
    return typeof this._given === 'function';
  }

  /** @param {Error} error */
  #renewalFailed(error) {
    this.#pausedUntil = this.#inkmesh._clock.now() + RENEW_MS_MIN;
    if (this.#renewing && this.#wanted.size) this.#renewal.set(RENEW_MS_MIN);
    this.#renewing = undefined;
    this.#inkmesh._outbox.pump();
    this.#inkmesh.emit('token_failed', error);
  }

  #current() {
    const now = this.#inkmesh._clock.now();
    if (now >= this.#usableUntil) {
      this.#usableUntil = now + UNUSED_MS;
      this.#latest = this.#ask();
      this.#latest.catch((error) => {
        this.#usableUntil = 0;
        this.#inkmesh.emit('token_failed', error);
      });
    }
    return this.#latest;
  }

  /** The open channels, and as many of those with waiting publishes as fit. */
  get #channels() {
    const open = this.#inkmesh._channelNames;
    const all = new Set([...open, ...this.#wanted, ...this.#inkmesh.waiting.map(({ channel }) => channel)]);
    return [...all].slice(0, Math.max(CHANNELS_MAX, open.length + 1));
  }

  /** @returns {Promise<Grant>} */
  async #ask(channels = this.#channels) {
    const { _given: given } = this;
    const replaced = this.#replaced;
    const number = ++this._calls;
    const text = typeof given === 'function' ? await given({ channels: [...channels] }) : given;
    const grant = { text, number, channels };
    const reconnect = () => {
      this.#latest = Promise.resolve(grant);
      this.#usableUntil = this.#inkmesh._clock.now() + UNUSED_MS;
      this.#inkmesh._connection.connect();
    };
    if (replaced === this.#replaced) this.#inkmesh._owner.read(text, reconnect);
    return grant;
  }
}
