// Histories, documents and lists. An incomplete answer counts as a failure of its node.
import { Drawing } from '../client/drawing.js';
import { NAME, refuse } from './arguments.js';
import { channelPath, withQuery } from './names.js';
import { CallError, objectOf } from './nodes.js';

/** @typedef {import('./nodes.js').Nodes} Nodes */
/** @typedef {{origin: string, seq: number, ts: number, client: string, op: number, user?: string, data: any}} Stroke */
/** @typedef {{cursor?: Record<string, number>, last?: number, before?: string | null, removed?: boolean, partial?: boolean, retryMs: number}} HistoryOptions */
/** @typedef {AsyncGenerator<Record<string, any>[], Omit<History, 'strokes' | 'visible'>>} Pages */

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

const withoutVersion = () => new CallError('bad_answer', 'the answer has no version');

/** @param {any} page @param {unknown} [mayLack] */
export function checkComplete(page, mayLack) {
  if (!(page.complete || mayLack)) throw new CallError('incomplete', 'nodes that may have more do not answer');
  return page;
}

/**
 * @param {Nodes} nodes
 * @param {string} channel
 * @param {HistoryOptions} options
 * @returns {Pages}
 */
export async function* readPages(nodes, channel, { cursor, last, before, removed, partial, retryMs }) {
  if (cursor) last = undefined;
  const isPlain = last !== undefined && !removed;
  if (before && !isPlain) refuse('before', 'passed with last, and without a cursor or removed');
  /** @param {Record<string, any>} query */
  const ask = (query) =>
    nodes.call(withQuery(`${channelPath(channel)}/strokes`, query), {
      retryMs,
      read(answer) {
        const page = objectOf(answer);
        if (!page.version && !query.before) throw withoutVersion();
        return checkComplete(page, page.more || partial);
      },
    });
  const mode = isPlain ? { plain: 1 } : removed && { removed: 1 };
  let page = before
    ? { strokes: [], cursor: {}, version: '', complete: true, before }
    : await ask({ cursor, last: last && Math.min(last, LAST_MAX), ...mode });
  while (isPlain && page.strokes.length < last && page.before) {
    const earlier = await ask({ last: Math.min(last - page.strokes.length, LAST_MAX), before: page.before });
    const strokes = [...earlier.strokes, ...page.strokes];
    page = { ...page, strokes, before: earlier.before, complete: page.complete && earlier.complete };
  }
  for (; page.more; page = await ask({ cursor: page.cursor, ...mode })) yield page.strokes;
  yield page.strokes;
  return {
    cursor: page.cursor,
    version: page.version,
    complete: page.complete,
    ...(isPlain && { before: page.before }),
  };
}

/** @param {Pages} pages @returns {Promise<History>} */
export async function historyOf(pages) {
  const strokes = [];
  const visible = () => {
    const drawing = new Drawing();
    drawing.add(strokes);
    return [...drawing.strokes];
  };
  for (let next = await pages.next(); ; next = await pages.next()) {
    if (next.done === true) return { strokes, visible, ...next.value };
    for (const stroke of next.value) strokes.push(stroke);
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
    return checkComplete({ update: answer.status === 200 ? answer.body : null, version: tag[1], complete }, partial);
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
  const read = (answer) => checkComplete(objectOf(answer));
  for (let page = { more: true, after: null, entries: [] }; page.more; yield* page.entries)
    page = await nodes.call(withQuery(path, { prefix, after: page.after }), { retryMs, read });
}
