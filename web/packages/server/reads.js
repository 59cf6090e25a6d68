// Histories, documents and lists. An incomplete answer counts as a failure of its node.
import { Drawing } from '../client/drawing.js';
import { NAME, refuse } from './arguments.js';
import { channelPath, withQuery } from './names.js';
import { CallError, objectOf } from './nodes.js';

/** @typedef {import('./nodes.js').Nodes} Nodes */
/** @typedef {{origin: string, seq: number, ts: number, client: string, op: number, user?: string, data: any}} Stroke */
/** @typedef {{cursor?: Record<string, number>, last?: number, before?: string, partial?: boolean, retryMs: number}} HistoryOptions */

/**
 * @typedef {object} History
 * @property {Record<string, any>[]} strokes The log of the drawing, with removals and gaps. With `last`, only the newest visible strokes.
 * @property {() => Stroke[]} visible The strokes that people see, in painting order. Needs a history that was read without a cursor.
 * @property {Record<string, number>} cursor
 * @property {string} version
 * @property {boolean} complete
 * @property {string | null} [before] With `last`: pass it as `before` to read the earlier strokes. Null: there are none.
 */

/**
 * @typedef {object} Document
 * @property {Uint8Array | null} update The whole document for `Y.applyUpdate()`. Null: it has the version that the caller named.
 * @property {string} version
 * @property {boolean} complete
 */

/**
 * @typedef {object} Entry
 * @property {string} id
 * @property {string} channel
 * @property {string | null} [room] Only documents have it. Null: the name is too long, or not UTF-8.
 * @property {string} version
 * @property {number} ts Of the last stroke, in microseconds since 1970.
 */

/** Nodes refuse a higher `last`. */
const LAST_MAX = 10_000;

const incomplete = () => new CallError('incomplete', 'nodes that may have more do not answer');
const withoutVersion = () => new CallError('bad_answer', 'the answer has no version');

/**
 * @param {Nodes} nodes
 * @param {string} channel
 * @param {HistoryOptions} options
 * @returns {Promise<History>}
 */
export async function readHistory(nodes, channel, { last, before, ...options }) {
  if (last === undefined || options.cursor) {
    if (before) refuse('before', 'passed with last, and without a cursor');
    return readLog(nodes, channel, options);
  }
  const history = before
    ? { strokes: [], cursor: {}, version: '', complete: true, before }
    : await readLog(nodes, channel, { ...options, last: Math.min(last, LAST_MAX) });
  while (history.strokes.length < last && history.before) {
    const rest = { last: Math.min(last - history.strokes.length, LAST_MAX), before: history.before };
    const page = await readEarlierPage(nodes, channel, { ...options, ...rest });
    history.strokes = [...page.strokes, ...history.strokes];
    history.before = page.before;
    history.complete &&= page.complete;
  }
  return { ...history, visible: () => visibleOf(history.strokes) };
}

/**
 * @param {Nodes} nodes
 * @param {string} channel
 * @param {HistoryOptions} options
 * @returns {Promise<{strokes: Stroke[], before: string | null, complete: boolean}>}
 */
function readEarlierPage(nodes, channel, { last, before, partial, retryMs }) {
  /** @param {import('./nodes.js').Answer} answer */
  const read = (answer) => {
    const page = objectOf(answer);
    if (!(page.complete || partial)) throw incomplete();
    return page;
  };
  return nodes.call(withQuery(`${channelPath(channel)}/strokes`, { last, before }), { retryMs, read });
}

/** @param {any[]} strokes @returns {Stroke[]} */
function visibleOf(strokes) {
  const drawing = new Drawing();
  drawing.add(strokes);
  return [...drawing.strokes];
}

/**
 * All pages that the nodes send.
 *
 * @param {Nodes} nodes
 * @param {string} channel
 * @param {HistoryOptions} options
 * @returns {Promise<History>}
 */
async function readLog(nodes, channel, { cursor, last, partial, retryMs }) {
  /** @param {import('./nodes.js').Answer} answer */
  const read = (answer) => {
    const page = objectOf(answer);
    if (!page.version) throw withoutVersion();
    if (!(page.more || page.complete || partial)) throw incomplete();
    return page;
  };
  const strokes = [];
  const visible = () => visibleOf(strokes);
  for (;;) {
    const query = last === undefined ? { cursor } : { last, plain: 1 };
    const page = await nodes.call(withQuery(`${channelPath(channel)}/strokes`, query), { retryMs, read });
    strokes.push(...page.strokes);
    [cursor, last] = [page.cursor, undefined];
    const { version, complete, before } = page;
    if (!page.more) return { strokes, visible, cursor, version, complete, ...(before !== undefined && { before }) };
  }
}

/**
 * @param {Nodes} nodes
 * @param {string} path
 * @param {{version?: string | null, partial?: boolean, retryMs: number}} options
 * @returns {Promise<Document>}
 */
export function readDocument(nodes, path, { version, partial, retryMs }) {
  /** @param {import('./nodes.js').Answer} answer */
  const read = (answer) => {
    if (answer.status !== 200 && answer.status !== 304) objectOf(answer);
    const tag = /^(?:W\/)?"(\w+)"$/.exec(String(answer.headers.etag));
    if (!tag || !answer.headers['inkmesh-complete']) throw withoutVersion();
    const complete = answer.headers['inkmesh-complete'] === 'true';
    if (!(complete || partial)) throw incomplete();
    return { update: answer.status === 200 ? answer.body : null, version: tag[1], complete };
  };
  return nodes.call(path, { retryMs, read, headers: version ? { 'if-none-match': `W/"${version}"` } : {} });
}

/**
 * @param {Nodes} nodes
 * @param {string} path
 * @param {{prefix: string, retryMs: number}} options
 * @returns {AsyncGenerator<Entry, void>}
 */
export async function* readList(nodes, path, { prefix, retryMs }) {
  prefix = NAME(prefix ?? '', 'prefix');
  /** @param {import('./nodes.js').Answer} answer */
  const read = (answer) => {
    const page = objectOf(answer);
    if (!page.complete) throw incomplete();
    return page;
  };
  for (let page = { more: true, after: null, entries: [] }; page.more; yield* page.entries)
    page = await nodes.call(withQuery(path, { prefix, after: page.after }), { retryMs, read });
}
