// The calls of a chat over plain HTTP: publishing, plain streams and scrolling back.
import assert from 'node:assert/strict';
import { EventStream } from './events.mjs';
import { PATIENCE_MS, until } from './process.mjs';

/** @typedef {import('./cluster.mjs').Node} Node */

/** What a plain stream has for this data, if it has no other line breaks than line feeds. @param {{data: unknown}} stroke */
export const textOf = ({ data }) => (typeof data === 'string' ? data : JSON.stringify(data));

/**
 * One request, on a connection of its own.
 * @param {Node} node
 * @param {string} target Below /channels/.
 * @param {{body?: unknown, headers?: Record<string, string>, method?: string, signal?: AbortSignal}} [options] A string as `body` is sent as it is.
 */
export async function request(node, target, { body, headers, method = body === undefined ? 'GET' : 'POST', signal } = {}) {
  const answer = await fetch(`${node.http}/channels/${target}`, {
    method,
    body: typeof body === 'string' ? body : JSON.stringify(body),
    headers: { connection: 'close', ...headers },
    signal: signal ?? AbortSignal.timeout(PATIENCE_MS),
  });
  const text = await answer.text();
  return { status: answer.status, headers: answer.headers, text, json: text.startsWith('{') ? JSON.parse(text) : undefined };
}

/** The first answer that is neither a 503 nor incomplete. A busy machine causes both. @type {typeof request} */
export function answerOf(node, target, options) {
  return until(`${node.id} answers ${target.slice(0, 200)}`, async () => {
    const answer = await request(node, target, options);
    return answer.status === 503 || answer.json?.complete === false ? assert.fail(answer.text.slice(-300)) : answer;
  });
}

let keys = 0;

/** Publishes with an Idempotency-Key, and returns the acknowledgement. @param {Node} node @param {string} channel @param {unknown} body */
export async function publish(node, channel, body, headers = {}) {
  const { status, text, json } = await answerOf(node, `${channel}/strokes`, { body, headers: { 'idempotency-key': `key ${++keys}`, ...headers } });
  assert.equal(status, 201, text);
  return json;
}

/** A page of a history, which must be complete. @param {Node} node @param {string} channel @param {string} query */
export async function pageOf(node, channel, query) {
  const { status, text, json } = await answerOf(node, `${channel}/strokes?${query}`);
  assert.equal(status, 200, text);
  return json;
}

/**
 * All strokes before a token, oldest first.
 * @param {string} channel
 * @param {string | null} token
 * @param {() => [Node, number]} choose The node and the size of each page.
 */
export async function readBack(channel, token, choose) {
  const strokes = [];
  const tokens = new Set();
  for (let before = token; before !== null;) {
    assert.match(before, /^[\w.~-]+$/, 'a token is safe in a URL');
    assert.ok(!tokens.has(before), `the token ${before} came twice`);
    tokens.add(before);
    const [node, last] = choose();
    const page = await pageOf(node, channel, `last=${last}&before=${before}`);
    assert.deepEqual([Object.keys(page).sort(), page.more], [['before', 'complete', 'more', 'strokes'], false]);
    assert.ok(page.strokes.length <= Math.min(last, 1000));
    strokes.unshift(...page.strokes);
    ({ before } = page);
  }
  return strokes;
}

/** Opens a plain stream. @param {Node} node @param {string} channel @param {Parameters<typeof EventStream.open>[1]} [options] */
export function follow(node, channel, query = '', options = {}) {
  return EventStream.open(`${node.http}/channels/${channel}/events?plain=1${query && `&${query}`}`, { plain: true, ...options });
}

/** A plain stream that has reached a complete `live`, and is closed. @type {typeof follow} */
export async function stored(node, channel, query, options) {
  const stream = await until(`${node.id} opens a stream`, async () => {
    const opened = await follow(node, channel, query, options);
    if (opened.status === 503) opened.close();
    return opened.status !== 503 && opened;
  });
  await stream.next(({ type, complete }) => type === 'live' && complete).finally(() => stream.close());
  return stream;
}
