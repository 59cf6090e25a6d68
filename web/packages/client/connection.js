import { Alarm } from './clock.js';
import { SUBPROTOCOL, discard } from './fallback.js';
import { parseReason } from './errors.js';
import { CLOSE_PROXY_FORBIDDEN, CLOSE_PROXY_UNAUTHORIZED, CLOSE_UNAUTHORIZED } from './http_socket.js';
import { SENT_AWAY_MS } from './node_list.js';

const TOKEN_MS = 30_000; // time limit for the application's function
const FIRST_WELCOME_MS = 3_000; // from opening a socket to the node's first `welcome`
const WELCOME_MS = 700; // ... later. Both are doubled after each round in which no node answered
const WELCOME_MS_MAX = 15_000;
const QUICK_MS = 80; // longest wait before an attempt while some node has not been tried yet; three times as long after each round
const WAIT_MS_MAX = 4_000;
const SILENCE_MS = 750; // without a message for this long, send a ping; doubled after each pong ...
const SILENCE_MS_MAX = 24_000; // ... so that idle phones may sleep. Nodes ping after 30 s
const PONG_MS = 750; // time limit for the answer to a ping, if nothing else is on its way. Then the client pings once more: if the page
// has slept or was busy, the answer waits behind its timer
const LOADING_MS = 16_000; // more time for the answer if large messages may arrive before it
const GOOD_MS = 1_000; // a connection that lasted this long resets the count of failures
const LATER_MS = 5_000; // the shortest wait if there is no token, or after `CLOSE_TRY_LATER`
const NEW_TOKEN_MS = 2_000; // after a refusal. A revocation covers all tokens of its second, also new ones
const REFUSED_MS = 10 * 60_000; // the shortest wait in the phase `refused`
const CLOSE_TRY_LATER = 1013; // from a node that got too many requests, or from a load balancer

/**
 * Keeps one connection to the cluster. When its node fails, it connects to another one.
 *
 * Phases: `connecting` (until the node's `welcome`), `connected`, `waiting` (for the next attempt), and again
 * `connecting`. `refused`: nodes refuse the client's token, and the next attempt is far away. `stopped` before connect() and
 * after stop().
 *
 * @typedef {'stopped' | 'connecting' | 'connected' | 'waiting' | 'refused'} Phase
 */
export class Connection {
  /** @type {Phase} */
  phase = 'stopped';
  /** The address of the last attempt. @type {string | undefined} */
  url;
  /** The node's `welcome` message, while connected. @type {Record<string, any> | undefined} */
  welcome;
  /** The number of failed attempts since the last good connection. */
  failures = 0;
  /** Why a node refused the last token. */
  reason;
  #entry;
  #inkmesh;
  #pings = 0; // since the last message
  #watch;
  #wasRefused = false; // since the last good connection
  #next; // opens a socket, or ends an attempt that takes too long
  #socket;
  #silenceMs = SILENCE_MS;
  #pingedAt = 0;
  #isSlow = false; // no answer came in time since the last silent connection
  #connectedAt = -1;
  /** At the last `welcome`. @type {boolean | undefined} */
  #hadToken;

  /** @param {import('./inkmesh_client.js').InkmeshClient} inkmesh */
  constructor(inkmesh) {
    const { _clock: clock } = inkmesh;
    this.#inkmesh = inkmesh;
    this.#next = new Alarm(clock, () => (this.phase === 'connecting' ? this.#lost() : this.#open()));
    this.#watch = new Alarm(clock, () => this.#silent());
  }

  /** Connects now, with a new socket, also after a refusal. */
  connect() {
    this.#wasRefused = false;
    this.#inkmesh._fallback.restart();
    this.#end('connecting');
    this.#open();
  }

  stop() {
    this.#end('stopped');
  }

  /** The network or the page is back: connects at once if it was waiting, and checks a connection. */
  hurry() {
    this.#inkmesh._fallback.hurry();
    if (this.phase === 'waiting') this.#open();
    else if (this.phase === 'connected' && !this.#pings) this.#ping();
  }

  /** While connected: connects to another node, if there is one. */
  leave() {
    if (this.#inkmesh._nodes.entries.length > 1) this.#lost(0, SENT_AWAY_MS);
  }

  /** Parts of an answer over HTTP arrive: the answer to a ping may wait behind them. */
  busy() {
    const now = this.#inkmesh._clock.now();
    const isLate = this.#watch.dueAt < now + PONG_MS && now < this.#pingedAt + LOADING_MS;
    if (this.#pings && isLate) this.#watch.set(PONG_MS);
  }

  /** @returns {boolean} False if there is no connection; the message is not sent then. */
  send(message) {
    if (this.phase !== 'connected' || this.#socket.readyState !== 1) return false;
    this.#socket.send(JSON.stringify(message));
    // Somebody draws or waits for an answer: a dead connection must be detected soon.
    this.#silenceMs = SILENCE_MS;
    if (!this.#pings) this.#watch.setAtMost(SILENCE_MS);
    return true;
  }

  /**
   * Continues on a socket that a node has welcomed. If there is a connection, the phase stays `connected`.
   *
   * @param {import('./node_list.js').NodeEntry} entry
   * @param {any} socket
   * @param {Record<string, any>} welcome
   */
  adopt(entry, socket, welcome) {
    this.#drop();
    this.failures = 0;
    this.#entry = entry;
    this.url = entry.url;
    this.#listen(socket);
    this.#received(welcome);
  }

  /**
   * Whether a close code means that the client has no access. A proxy's refusal counts only if the proxy may be the source of the token.
   * Other proxies refuse HTTP requests although they let handshakes through, and filters answer everything with 403. So before the
   * first `welcome`, only 401 counts.
   *
   * @param {number | undefined} code
   */
  isRefusal(code) {
    if (code === CLOSE_UNAUTHORIZED) return true;
    if (this.#inkmesh._token._given) return false;
    if (code === CLOSE_PROXY_UNAUTHORIZED) return this.#hadToken !== false;
    return code === CLOSE_PROXY_FORBIDDEN && this.#hadToken === true;
  }

  // ---- an attempt ---------------------------------------------------------------------------------------------------

  async #open() {
    this.#setPhase('connecting');
    this.#next.set(TOKEN_MS);
    const attempt = (this.#socket = {}); // in place of the socket: the end of an attempt forgets it
    const hello = await this.#inkmesh._hello().catch(() => undefined);
    if (attempt !== this.#socket) return;
    if (!hello) return this.#lost(LATER_MS);
    [this.#entry] = this.#inkmesh._nodes.ranked;
    this.url = this.#entry.url;
    const { _fallback: fallback, _WebSocket: WebSocket } = this.#inkmesh;
    let socket;
    try {
      socket = new (fallback.isOn ? fallback.Socket : WebSocket)(this.url, [SUBPROTOCOL]);
    } catch {
      return this.#lost(); // this address is wrong, or not allowed on a page with https:. Another one may work
    }
    const ms = this.#connectedAt < 0 ? FIRST_WELCOME_MS : WELCOME_MS;
    this.#next.set(Math.min(ms * 2 ** this.#rounds, WELCOME_MS_MAX));
    socket.onopen = () => socket.send(JSON.stringify(hello));
    this.#listen(socket);
  }

  #listen(socket) {
    this.#socket = socket;
    socket.onmessage = ({ data }) => this.#received(JSON.parse(data));
    socket.onerror = () => {};
    socket.onclose = ({ code, reason, problem }) => {
      if (this.isRefusal(code)) this.refuse(reason, this.#inkmesh._fallback.isOn, problem);
      else this.#lost(code === CLOSE_TRY_LATER ? LATER_MS : 0);
    };
  }

  /** How often all nodes have been tried without success. */
  get #rounds() {
    return Math.floor(this.failures / this.#inkmesh._nodes.entries.length);
  }

  #received(message) {
    const { type, code, id } = message;
    const isPong = type === 'pong';
    this.#silenceMs = isPong ? Math.min(2 * this.#silenceMs, SILENCE_MS_MAX) : SILENCE_MS;
    this.#pings = 0;
    this.#watch.set(this.#silenceMs);
    if (isPong) this.#isSlow &&= this.#inkmesh._clock.now() >= this.#pingedAt + PONG_MS;
    else if (type === 'welcome') this.#welcomed(message);
    else if (type === 'goaway') this.#lost(0, SENT_AWAY_MS);
    else if (code === 'unauthorized' && !id) this.refuse(message.message, false, message.problem);
    else this.#inkmesh._received(message);
  }

  #welcomed(welcome) {
    this.#next.clear();
    this.#connectedAt = this.#inkmesh._clock.now();
    this.welcome = welcome;
    this.#entry.id = welcome.node;
    this.#hadToken = welcome.token_expires_in_s !== undefined;
    this.phase = 'connected';
    this.#inkmesh._fallback.restart();
    this.#inkmesh._phaseChanged();
  }

  /** Ends the connection or the attempt, and schedules the next attempt. */
  #lost(leastMs = 0, awayMs = 0) {
    const hasNoAnswer = this.phase === 'connecting' && this.#entry && !leastMs && !awayMs;
    if (hasNoAnswer) this.#inkmesh._fallback.check(this.#entry);
    if (this.#entry)
      this.#inkmesh._nodes.failed(this.#entry, this.#inkmesh._clock.now() + awayMs, this.phase === 'connecting');
    if (this.#wasGood) this.#wasRefused = false;
    this.failures = this.#wasGood ? 0 : this.failures + !awayMs; // a node that restarts is no failure
    const longest = Math.min(QUICK_MS * 3 ** this.#rounds, WAIT_MS_MAX);
    const waitMs = longest * (0.5 + 0.5 * this.#inkmesh._clock.random()); // the clients of a dead node do not come all at once
    this.#end('waiting', leastMs + waitMs);
  }

  /**
   * One new token is tried. If that is refused too, the next attempt is far away. A client that was welcomed without a token of its own
   * may have had one from a proxy, which adds a new one to the next handshake.
   *
   * @param {string} reason
   * @param {boolean} [isOverHttp]
   * @param {string} [problem] The refusal's code, unless `reason` ends with it.
   */
  refuse(reason, isOverHttp, problem) {
    const parsed = parseReason(reason);
    this.reason = parsed.text;
    this.problem = problem ?? parsed.problem;
    const { _token: token, _clock: clock } = this.#inkmesh;
    const isFromProxy = this.welcome && !token._given;
    const isLast = !(token.refused() || isFromProxy) || (this.#wasRefused && !this.#wasGood);
    const hasExpired = isFromProxy && clock.now() > this.#connectedAt + 1_000 * this.welcome.token_expires_in_s;
    this.#wasRefused = true;
    if (isLast) this.#end('refused', REFUSED_MS * (1 + clock.random()), isOverHttp && !token._given);
    else this.#end('waiting', hasExpired ? QUICK_MS * clock.random() : NEW_TOKEN_MS);
  }

  get #wasGood() {
    return this.phase === 'connected' && this.#inkmesh._clock.now() >= this.#connectedAt + GOOD_MS;
  }

  #end(phase, nextMs, isByProxy) {
    this.#drop(phase === 'stopped');
    if (nextMs !== undefined) this.#next.set(nextMs);
    if (phase === 'stopped' || phase === 'refused') this.#inkmesh._fallback.stop(isByProxy);
    this.#setPhase(phase);
  }

  #drop(isGentle) {
    const socket = this.#socket;
    this.#socket = this.welcome = undefined;
    this.#watch.clear();
    this.#next.clear();
    this.#silenceMs = SILENCE_MS;
    this.#pings = 0;
    discard(socket, isGentle);
  }

  // ---- detecting a dead connection ----------------------------------------------------------------------------------

  #silent() {
    if (this.#pings < 2) this.#ping();
    else {
      this.#isSlow = true;
      this.#lost();
    }
  }

  /** The answer comes after everything that is on its way in either direction. */
  #ping() {
    ++this.#pings;
    this.#pingedAt = this.#inkmesh._clock.now();
    this.#socket.send('{"type":"ping"}');
    const ms = PONG_MS + this.#inkmesh._outbox.transitMs;
    this.#watch.set(ms + (this.#isSlow || this.#inkmesh._isLoading ? LOADING_MS : 0));
  }

  #setPhase(phase) {
    if (this.phase === phase) return;
    this.phase = phase;
    this.#inkmesh._phaseChanged();
  }
}
