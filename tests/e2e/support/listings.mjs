// Reads the change feed and the lists of a cluster.
import { httpGet } from './cluster.mjs';
import { until } from './process.mjs';

/** @typedef {{ http: string }} Address */

/**
 * The JSON of the first answer with status 200.
 * @param {Address} node @param {string} path @param {Record<string, unknown>} [query] objects are sent as JSON
 * @returns {Promise<any>}
 */
export function getJson(node, path, query = {}) {
  const texts = Object.entries(query).map(([name, value]) => [name, typeof value === 'object' ? JSON.stringify(value) : String(value)]);
  return until(`an answer to ${path}`, async () => {
    const { status, text } = await httpGet(`${node.http}${path}?${new URLSearchParams(texts)}`, undefined, node.cluster?.adminToken);
    if (status !== 200) throw new Error(`${status} ${text}`);
    return JSON.parse(text);
  });
}

/**
 * Reads the feed up to a page that is complete and has no more behind it.
 * @param {Address} node @param {object} cursor @param {Record<string, unknown>} [query]
 */
export async function followFeed(node, cursor, query = {}) {
  const read = { changes: /** @type {any[]} */ ([]), cursor, reset: false };
  await until('the end of the feed', async () => {
    const page = await getJson(node, '/changes', { ...query, cursor: read.cursor });
    read.changes.push(...page.changes);
    read.cursor = page.cursor;
    read.reset ||= page.reset === true;
    return page.complete && !page.more;
  }, undefined, 1);
  return read;
}

/**
 * All entries of a list, from complete pages.
 * @param {Address} node @param {string} path @param {Record<string, unknown>} [query]
 */
export async function listAll(node, path, query = {}) {
  const entries = /** @type {any[]} */ ([]);
  for (let after = ''; after !== null;) {
    const page = await until('a complete page', async () => {
      const answer = await getJson(node, path, { ...query, after });
      return answer.complete && answer;
    });
    entries.push(...page.entries);
    after = page.after;
  }
  return entries;
}
