// What the tests of revocations share.
import { PATIENCE_MS, until } from './process.mjs';

/** @typedef {import('./cluster.mjs').Node} Node */

/**
 * The time in so many seconds, as in RFC 3339.
 * @param {number} seconds
 */
export const inSeconds = (seconds) => new Date(Date.now() + seconds * 1000).toISOString();

/**
 * Sends one request with a token. With a body it is a POST.
 * @param {Node} node
 * @param {string} target
 * @param {string} token
 * @param {object} [body]
 */
export async function send(node, target, token, body) {
  const answer = await fetch(`${node.http}${target}`, {
    method: body ? 'POST' : 'GET',
    body: JSON.stringify(body),
    headers: { connection: 'close', authorization: `Bearer ${token}` },
    signal: AbortSignal.timeout(PATIENCE_MS),
  });
  return { status: answer.status, text: await answer.text() };
}

/**
 * The same, and again while the node answers 503 or does not listen yet.
 * @param {Node} node
 * @param {string} target
 * @param {string} token
 * @param {object} [body]
 * @returns {ReturnType<typeof send>}
 */
export function ask(node, target, token, body) {
  return until(`${node.id} answers ${target}`, async () => {
    const answer = await send(node, target, token, body);
    return answer.status !== 503 && answer;
  });
}

/**
 * Whether the node takes a token.
 * @param {Node} node
 * @param {string} token
 */
export async function takes(node, token) {
  const { status, text } = await ask(node, '/no-such-address', token);
  if (status !== 404 && !text.includes('the token was revoked')) throw new Error(`${status} ${text}`);
  return status === 404;
}

/**
 * Waits until the node refuses a token as revoked.
 * @param {Node} node
 * @param {string} token
 */
export const refuses = (node, token) => until(`${node.id} refuses the token`, async () => !(await takes(node, token)));
