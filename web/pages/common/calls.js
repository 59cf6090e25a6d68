// The pages' own HTTP calls. They go to the page's address, and to the other nodes while that one is down.
import { InkmeshError } from '../../packages/client/errors.js';
import { backOff, failOver } from '../../packages/client/failover.js';
import { NodeList, httpUrl, webSocketUrl } from '../../packages/client/node_list.js';
import { homeAddress, stays } from './address.js';
import { atMost } from './at_most.js';

const ANSWER_MS = 12_000; // a node answers within 10 s, if only with 503
const PATIENCE_MS = 15_000; // a load balancer needs some seconds to notice a dead node
const HOME_MS = 3_000; // until other nodes are asked for the list of nodes
const PAUSE_MS_MAX = 500;

/** @typedef {InkmeshError & {status?: number, problem?: string}} CallError Both are those of the answer, if there was one. */

/** @type {Promise<NodeList | undefined> | undefined} */
let learning;
/** Where the last call went. A dead server often gives no error, so each call would wait for it. @type {string | undefined} */
let answering;

/** Asks the page's own node for the others, or those that the browser remembers if it does not answer soon. */
async function learnNodes() {
  const home = homeAddress();
  const list = new NodeList([webSocketUrl(home)], Math.random, true);
  const askHome = async () => {
    const answer = await fetch(`${home}status`, { signal: AbortSignal.timeout(ANSWER_MS) });
    const { nodes, cluster_id: id } = await answer.json();
    list.learn(nodes, home, id);
    return true;
  };
  const asked = askHome().catch(() => false);
  if (await atMost(HOME_MS, asked)) return list;
  if (!(await list.search(fetch))) return (await asked) ? list : undefined;
  answering ??= httpUrl(list.ranked[0].url, '');
  return list;
}

/**
 * The addresses of the other nodes. Call it when the page starts, so that they are known when its own node fails.
 *
 * @returns {Promise<string[]>} Each ends with a slash. Never rejects.
 */
export async function learnOtherNodes() {
  if (stays(location.search)) return [];
  const list = await (learning ??= learnNodes());
  if (!list) learning = undefined; // the next call asks again
  return (list?.ranked ?? []).map(({ url }) => httpUrl(url, '')).filter((address) => address !== homeAddress());
}

/** The address that has answered last, and only then the others, which may have to be learned. */
async function* addressesInTurn() {
  const first = answering ?? homeAddress();
  yield first;
  yield* [homeAddress(), ...(await learnOtherNodes())].filter((address) => address !== first);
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
  let reason = 'no node answers';
  const attempt = async (/** @type {string} */ address) => {
    const signal = AbortSignal.timeout(ANSWER_MS);
    const answer = await fetch(address + path, { method, headers, body, signal }).catch(() => undefined);
    if (!answer) throw new InkmeshError('unavailable', reason);
    const isDown = [502, 503, 504].includes(answer.status);
    if (!isDown) answering = address;
    if (answer.ok) return answer;
    const refusal = await answer.json().catch(() => undefined); // a proxy sends HTML
    const { code = 'refused', problem, message = `HTTP ${answer.status}` } = refusal ?? {};
    if (!isDown) throw Object.assign(new InkmeshError(code, message), { status: answer.status, problem });
    reason = message;
    throw new InkmeshError('unavailable', reason);
  };
  const pause = backOff(patienceMs, PAUSE_MS_MAX);
  const isRefusal = (/** @type {CallError} */ error) => error.status;
  return failOver(addressesInTurn, attempt, isRefusal, async () => navigator.onLine && pause());
}
