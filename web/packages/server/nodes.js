// HTTP with failover. It does not use fetch(), which cannot name the rooms `.` and `..`.
import http from 'node:http';
import https from 'node:https';
import { TextDecoder } from 'node:util'; // jsdom has no such global
import { backOff, failOver } from '../client/failover.js';

/** For a node that let a request time out, while others are left. */
const AVOID_MS = 60_000;
const PAUSE_MS_MAX = 2_000;
/** After these errors, no request has left. */
const UNCONNECTED = ['ECONNREFUSED', 'ENOTFOUND', 'EAI_AGAIN'];

/** A call failed. */
export class CallError extends Error {
  /**
   * @param {string} code An error code of the protocol, or `unreachable`, `bad_answer`, `incomplete` or `unknown_room`.
   * @param {string} message
   * @param {number} [status] That of HTTP, or 0.
   * @param {string} [shape] The id of the shape that is missing or too large.
   */
  constructor(code, message, status = 0, shape) {
    super(`${code}: ${message}`);
    this.name = 'CallError';
    this.code = code;
    this.status = status;
    this.shape = shape;
  }
}

/**
 * True if a node has refused the call, and all others would do the same.
 *
 * @param {unknown} error
 * @returns {error is CallError}
 */
export const isRefusal = (error) =>
  error instanceof CallError &&
  error.code !== 'bad_answer' &&
  error.status >= 400 &&
  error.status < 500 &&
  ![408, 429].includes(error.status);

/** @typedef {{status: number, headers: Record<string, string | string[] | undefined>, body: Uint8Array}} Answer */

/**
 * The JSON of a successful answer. Throws a CallError for every other answer.
 *
 * @param {Answer} answer
 * @returns {any}
 */
export function objectOf({ status, body }) {
  const foreign = () =>
    new CallError('bad_answer', `the answer with status ${status} is not from an inkmesh node`, status);
  let value;
  try {
    value = JSON.parse(new TextDecoder().decode(body));
  } catch {
    throw foreign();
  }
  if (value && typeof value === 'object' && status >= 200 && status < 300) return value;
  throw value?.code ? new CallError(value.code, value.message, status, value.shape) : foreign();
}

/**
 * @typedef {object} Call
 * @property {number} retryMs Each node is asked once. No further round begins after this time.
 * @property {string} [method]
 * @property {(answer: Answer) => any} [read] Makes the result. After a CallError the next node is asked.
 * @property {(isRepeat: boolean) => string | Uint8Array} [body] It is told whether an earlier attempt may have arrived.
 * @property {Record<string, string>} [headers]
 */

const badNodes = () =>
  new TypeError(
    'nodes must be an address such as http://127.0.0.1:8081 or a list of them, without password, query or fragment',
  );

/** @param {string} address */
function urlOf(address) {
  const text = String(address).trim();
  const isSeveral = /[,\s]https?:/i.test(text);
  if (isSeveral || !/^https?:\/\/[^?#@]+$/i.test(text)) throw badNodes();
  try {
    return new URL(address);
  } catch {
    throw badNodes(); // the original error contains the address
  }
}

export class Nodes {
  /** @type {{url: URL, agent: http.Agent, avoidUntil: number}[]} */
  #nodes;
  #current = 0;
  #token;
  #timeoutMs;

  /**
   * @param {string[]} urls
   * @param {{token: () => Promise<string | undefined>, timeoutMs: number, ca?: string}} options
   */
  constructor(urls, { token, timeoutMs, ca }) {
    if (urls.length === 0) throw badNodes();
    this.#nodes = urls.map(urlOf).map((url) => ({
      url,
      agent: new (url.protocol === 'https:' ? https : http).Agent({ keepAlive: true, ...(ca && { ca }) }),
      avoidUntil: 0,
    }));
    this.#token = token;
    this.#timeoutMs = timeoutMs;
  }

  next() {
    this.#current = (this.#current + 1) % this.#nodes.length;
  }

  close() {
    for (const { agent } of this.#nodes) agent.destroy();
  }

  /**
   * @param {string} target
   * @param {Call} call
   * @returns {Promise<any>}
   */
  call(target, call) {
    const { retryMs, read = objectOf } = call;
    const inTurn = (/** @type {boolean} */ isRepeat) => {
      const nodes = this.#nodes.map((_, step) => (this.#current + step) % this.#nodes.length);
      const responsive = nodes.filter((node) => this.#nodes[node].avoidUntil <= performance.now());
      return isRepeat || responsive.length === 0 ? nodes : responsive;
    };
    const reached = new Set();
    const attempt = async (/** @type {number} */ node) => {
      const result = read(await this.#send(node, target, call, reached));
      this.#current = node;
      return result;
    };
    const isFinal = (/** @type {unknown} */ error) => !(error instanceof CallError) || isRefusal(error);
    return failOver(inTurn, attempt, isFinal, backOff(retryMs, PAUSE_MS_MAX));
  }

  /**
   * @param {number} index
   * @param {string} target
   * @param {Call} call
   * @param {Set<number>} reached The nodes at which an attempt of this call may have arrived.
   * @returns {Promise<Answer>}
   */
  async #send(index, target, call, reached) {
    const node = this.#nodes[index];
    const token = await this.#token();
    const body = call.body?.(reached.size > 0);
    const request = (node.url.protocol === 'https:' ? https : http).request(node.url, {
      agent: node.agent,
      method: call.method,
      path: node.url.pathname.replace(/\/+$/, '') + target,
      timeout: this.#timeoutMs,
      headers: {
        ...(token && { authorization: `Bearer ${token}` }),
        ...(body && { 'content-type': 'application/json', 'content-length': Buffer.byteLength(body) }),
        ...call.headers,
      },
    });
    request.on('timeout', () => {
      node.avoidUntil = performance.now() + AVOID_MS;
      request.destroy(new Error(`no answer for ${this.#timeoutMs} ms`));
    });
    try {
      /** @type {http.IncomingMessage} */
      const response = await new Promise((resolve, reject) => {
        request.on('response', resolve).on('error', reject).end(body);
      });
      reached.add(index);
      const chunks = [];
      for await (const chunk of response) chunks.push(chunk);
      return { status: response.statusCode, headers: response.headers, body: Buffer.concat(chunks) };
    } catch (error) {
      if (!UNCONNECTED.includes(error.code)) reached.add(index);
      // Nodes close idle connections.
      if (request.reusedSocket && ['ECONNRESET', 'EPIPE'].includes(error.code))
        return this.#send(index, target, call, reached);
      throw new CallError('unreachable', `${node.url.host}: ${error.message || error.code}`);
    }
  }
}
