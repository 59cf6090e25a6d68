import { Alarm } from './clock.js';

export const SUBPROTOCOL = 'inkmesh.v1';
const ANSWER_MS = 15_000;
const VERDICT_MS = 1_000; // the least time that a WebSocket gets after HTTP has answered
const ROUND_TRIPS = 6; // ... plus this many times what that answer took: TCP, TLS, the upgrade and `hello`
const FIRST_AGAIN_MS = 2_000; // until WebSockets are tried again; doubled each time
const AGAIN_MS_MAX = 60_000;

/**
 * @typedef {import('./node_list.js').NodeEntry} NodeEntry
 * @typedef {{socket?: any, message?: Record<string, any>, code?: number, reason?: string, problem?: string}} Greeting The first
 *     message of a new socket, or how it was closed. None of them if the time was up.
 */

/**
 * Decides between WebSockets and HTTP. Its checks run beside the connection's own attempts, so they delay no failover.
 *
 * A failed handshake proves nothing, because the node may be dead or restarting. WebSockets count as blocked if that node then answers
 * over HTTP, a further handshake fails after that answer, and no other node has been reached meanwhile.
 */
export class Fallback {
  /** Whether the connection uses HTTP. */
  isOn = false;
  /** The class of sockets over HTTP. Undefined if the client must not use any. */
  Socket;
  #inkmesh;
  /** For each address that is being checked, the functions that end the check. @type {Map<NodeEntry, (() => void)[]>} */
  #checks = new Map();
  #again;
  #againMs = FIRST_AGAIN_MS;
  #isRefused = false; // over HTTP, while handshakes fail. A proxy's cookie can change without notice, so checks go on

  /** @param {import('./inkmesh_client.js').InkmeshClient} inkmesh @param {any} Socket */
  constructor(inkmesh, Socket) {
    this.#inkmesh = inkmesh;
    this.Socket = Socket;
    this.#again = new Alarm(inkmesh._clock, () => {
      this.#againMs = Math.min(2 * this.#againMs, AGAIN_MS_MAX);
      this.#checkLater();
      this.hurry();
    });
  }

  /** Checks now, if the client waits for WebSockets or for a proxy's consent. */
  hurry() {
    const { _nodes: nodes, _connection: connection } = this.#inkmesh;
    const connected = connection.welcome && nodes.ranked.find(({ url }) => url === connection.url);
    if (this.#again.dueAt < Infinity) void this.check(connected ?? nodes.ranked[0]);
  }

  /** Discards the checks that are under way, because the client has a new connection, name or token. */
  restart() {
    this.stop();
    if (this.isOn) this.#checkLater();
  }

  /** The client is closed or refused. @param {boolean} [isByProxy] It was refused over HTTP, and has no token of its own. */
  stop(isByProxy = false) {
    for (const ends of this.#checks.values()) for (const end of ends) end();
    this.#checks.clear();
    this.#again.clear();
    this.#isRefused = isByProxy;
    if (isByProxy) this.#checkLater();
  }

  /** Finds out what works at an address, and gives the connection a better socket if there is one. @param {NodeEntry} entry */
  async check(entry) {
    if (!this.Socket || this.#checks.has(entry)) return;
    const { _connection: connection, _clock: clock, _WebSocket: WebSocket } = this.#inkmesh;
    /** @type {(() => void)[]} */
    const ends = [];
    this.#checks.set(entry, ends);
    const began = clock.now();
    const isInDoubt = !this.isOn || this.#isRefused;
    const http = isInDoubt ? await this.#greet(this.Socket, entry, ends, ANSWER_MS) : {};
    const isRefused = connection.isRefusal(http.code);
    const verdictMs = isInDoubt && VERDICT_MS + ROUND_TRIPS * (clock.now() - began);
    const isWorthTrying = (!isInDoubt || http.message || isRefused) && this.#checks.get(entry) === ends;
    const ws = isWorthTrying ? await this.#greet(WebSocket, entry, ends, verdictMs || ANSWER_MS, isInDoubt) : {};
    if (this.#checks.get(entry) !== ends) return;
    this.#checks.delete(entry);
    const better = [ws, http].find(({ message }) => message?.type === 'welcome');
    for (const greeting of [ws, http]) if (greeting !== better) discard(greeting.socket);
    if (better || ws.message) {
      this.isOn = !ws.message;
      this.#againMs = FIRST_AGAIN_MS;
      if (better) connection.adopt(entry, better.socket, better.message);
      else connection.connect(); // WebSockets work, and the node has something to say
    } else if (isRefused && !this.#isRefused) connection.refuse(http.reason, true, http.problem);
  }

  #checkLater() {
    this.#again.set(this.#againMs * (1 + this.#inkmesh._clock.random() / 2));
  }

  /**
   * Opens a socket and sends `hello`.
   *
   * @param {any} Socket
   * @param {NodeEntry} entry
   * @param {(() => void)[]} ends Gets a function that closes the socket.
   * @param {number} ms The time limit.
   * @param {boolean} [isPatient] A failure takes all of that time, so that the connection can reach another node first.
   * @returns {Promise<Greeting>}
   */
  #greet(Socket, { url }, ends, ms, isPatient) {
    return new Promise((resolve) => {
      /** @type {any} */
      let socket;
      const end = (/** @type {Greeting} */ greeting = {}) => {
        limit.clear();
        resolve({ socket, ...greeting });
      };
      const limit = new Alarm(this.#inkmesh._clock, end);
      limit.set(ms);
      ends.push(() => {
        end();
        discard(socket);
      });
      const open = async () => {
        const hello = JSON.stringify(await this.#inkmesh._hello());
        if (limit.dueAt === Infinity) return;
        socket = new Socket(url, [SUBPROTOCOL]);
        socket.onopen = () => socket.send(hello);
        socket.onmessage = (/** @type {MessageEvent} */ { data }) => end({ message: JSON.parse(data) });
        socket.onerror = () => {};
        socket.onclose = (/** @type {Greeting} */ { code, reason, problem }) =>
          isPatient || end({ code, reason, problem });
      };
      open().catch(() => isPatient || end()); // no token, or an address that is not allowed: the connection's own attempts report it
    });
  }
}

/** Closes a socket without hearing of it again. @param {any} socket @param {boolean} [isGentle] It waits for the node's close frame. */
export function discard(socket, isGentle) {
  if (!socket?.close) return;
  socket.onopen = socket.onmessage = socket.onclose = null;
  if (!isGentle) socket.terminate?.(); // Node's `ws` waits long for the other side's close frame
  socket.close();
}
