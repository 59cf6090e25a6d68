// The pages' own HTTP calls. They go to the page's address, and to the other nodes while that one is down.
import { InkmeshError } from '../client/errors.js';
import { NodeList, httpUrl, webSocketUrl } from '../client/node_list.js';
import { homeAddress, readAddress } from './address.js';

const ANSWER_MS = 12_000; // a node answers within 10 s, if only with 503
const PATIENCE_MS = 15_000; // a load balancer needs some seconds to notice a dead node
const PAUSE_MS = 500;

/** @typedef {InkmeshError & {status?: number}} CallError `status`: of the answer, if there was one. */

/** @type {Promise<string[]> | undefined} */
let others;
/** Where the last call went. A dead server often gives no error, so each call would wait for it. @type {string | undefined} */
let answering;

/**
 * Asks for the addresses of the other nodes while the page's own still answers. Call it when the page starts.
 *
 * @returns {Promise<string[]>} Each ends with a slash. Never rejects.
 */
export function learnOtherNodes() {
  const home = homeAddress();
  const ask = async () => {
    if (readAddress(location.search).stay) return [];
    const { nodes } = await (await fetch(`${home}status`, { signal: AbortSignal.timeout(ANSWER_MS) })).json();
    const list = new NodeList([webSocketUrl(home)]);
    list.learn(nodes, home);
    return list.ranked.map(({ url }) => httpUrl(url, '')).filter((address) => address !== home);
  };
  return (others ??= ask().catch(() => {
    others = undefined; // the next call asks again
    return [];
  }));
}

/**
 * Calls a route, and repeats the call while nodes are down or busy. So the call must be idempotent.
 *
 * @param {string} method
 * @param {string} path With its query, and without a slash in front.
 * @param {object} [options]
 * @param {string} [options.token]
 * @param {BodyInit} [options.body]
 * @param {number} [options.patienceMs] 0 asks each address once.
 * @returns {Promise<Response>} It has a status of 200 to 299.
 * @throws {CallError} With the node's `code` and `message`, or with `unavailable` if no node answers.
 */
export async function callNodes(method, path, { token, body, patienceMs = PATIENCE_MS } = {}) {
  const headers = token ? { authorization: `Bearer ${token}` } : undefined;
  const deadline = Date.now() + patienceMs;
  let reason = 'no node answers';
  /** @param {string} address @returns {Promise<Response | undefined>} Undefined if another attempt may succeed. */
  const attempt = async (address) => {
    const signal = AbortSignal.timeout(ANSWER_MS);
    const answer = await fetch(address + path, { method, headers, body, signal }).catch(() => undefined);
    if (!answer) return undefined;
    const isDown = [502, 503, 504].includes(answer.status);
    if (!isDown) answering = address;
    if (answer.ok) return answer;
    const refusal = await answer.json().catch(() => undefined); // a proxy sends HTML
    const { code = 'refused', message = `HTTP ${answer.status}` } = refusal ?? {};
    if (!isDown) throw Object.assign(new InkmeshError(code, message), { status: answer.status });
    reason = message;
    return undefined;
  };
  for (;;) {
    const first = answering ?? homeAddress();
    let answer = await attempt(first);
    for (const address of answer ? [] : [homeAddress(), ...(await learnOtherNodes())])
      if (address !== first) answer ??= await attempt(address);
    if (answer) return answer;
    if (Date.now() >= deadline || !navigator.onLine) throw new InkmeshError('unavailable', reason);
    await new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
  }
}
