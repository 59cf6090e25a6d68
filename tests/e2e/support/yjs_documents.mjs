// Content for documents of Yjs, and whole documents over HTTP.
import { randomBytes } from 'node:crypto';
import * as Y from 'yjs';
import { until } from './process.mjs';

/** @typedef {{ http: string }} Address of a node */

/** Bytes that cannot be compressed. @param {number} length */
export const noise = (length) => new Uint8Array(randomBytes(length));

/** A photo of so many bytes, as editors paste it. @param {number} bytes */
export const dataAddress = (bytes) => `data:image/jpeg;base64,${randomBytes(bytes).toString('base64')}`;

/** Objects and arrays inside each other. @param {number} levels */
export function nested(levels) {
  /** @type {unknown} */
  let value = 'core';
  for (let level = 0; level < levels; ++level) value = level % 2 === 0 ? { in: value } : [value];
  return value;
}

/** Text that can be compressed about as well as prose. The same each time. @param {number} length */
export function prose(length) {
  let seed = 1;
  /** @param {number} below */
  const random = (below) => (seed = (seed * 48271) % 2147483647) % below;
  const words = Array.from({ length: 2_000 }, () => random(36 ** (2 + random(5))).toString(36));
  return Array.from({ length: Math.ceil(length / 3) }, () => words[random(1 + random(words.length))]).join(' ').slice(0, length);
}

/** A document with one entry in the map `values`. @param {string} key @param {unknown} value */
export function docWith(key, value) {
  const doc = new Y.Doc();
  doc.getMap('values').set(key, value);
  return doc;
}

/**
 * A manuscript as Tiptap keeps it: paragraphs of 1,000 letters in the fragment `body`.
 * @param {number} letters
 */
export function manuscript(letters) {
  const doc = new Y.Doc();
  // Deflate looks back 32 KiB, so it gains nothing from chapters that are repeated.
  const chapters = prose(100_000).repeat(Math.ceil(letters / 100_000)).slice(0, letters);
  const paragraphs = (chapters.match(/.{1,1000}/g) ?? []).map((words) => {
    const paragraph = new Y.XmlElement('paragraph');
    paragraph.insert(0, [new Y.XmlText(words)]);
    return paragraph;
  });
  doc.getXmlFragment('body').insert(0, paragraphs);
  return doc;
}

/**
 * One frame of dragging 100 shapes. It overwrites 200 values.
 * @param {Y.Doc} doc @param {number} frame
 */
export function dragShapes(doc, frame) {
  /** @type {Y.Map<Y.Map<number>>} */
  const shapes = doc.getMap('shapes');
  doc.transact(() => {
    for (let i = 0; i < 100; ++i) {
      const shape = shapes.get(`${i}`) ?? shapes.set(`${i}`, new Y.Map());
      shape.set('x', i + frame / 3);
      shape.set('y', i - frame / 7);
    }
  });
}

/** @param {Address} node @param {string} room */
const addressOf = (node, room) => `${node.http}/documents/${encodeURIComponent(room)}`;

/**
 * Posts an update. Resolves with the first answer that does not ask to try again.
 * @param {Address} node @param {string} room @param {Uint8Array} update
 * @returns {Promise<{ status: number, text: string }>}
 */
export function postUpdate(node, room, update) {
  return until(`an answer to the POST to ${room}`, async () => {
    const answer = await fetch(addressOf(node, room), { method: 'POST', body: Buffer.from(update) });
    const text = await answer.text();
    if (answer.status === 503) throw new Error(text);
    return { status: answer.status, text };
  });
}

/**
 * The whole document as an update, once the node calls it complete.
 * @param {Address} node @param {string} room
 * @returns {Promise<Buffer>}
 */
export function fetchUpdate(node, room) {
  return until(`a complete copy of ${room}`, async () => {
    const answer = await fetch(addressOf(node, room));
    const update = Buffer.from(await answer.arrayBuffer());
    if (answer.status !== 200) throw new Error(`${answer.status} ${update}`);
    return answer.headers.get('inkmesh-complete') === 'true' && update;
  });
}

/** @param {Uint8Array} update @param {Y.Doc} [doc] */
export function docOf(update, doc = new Y.Doc()) {
  Y.applyUpdate(doc, new Uint8Array(update));
  return doc;
}

/** @param {Y.Doc} doc */
export const updateOf = (doc) => Y.encodeStateAsUpdate(doc);

/**
 * A call on a document's history. Resolves with the first answer that is complete and does not ask to try again.
 * @param {Address} node @param {string} room
 * @param {{ query?: string, method?: string, token?: string }} [options] `query` begins with `?`
 * @returns {Promise<{ status: number, bytes: Buffer, json: any }>}
 */
export function callHistory(node, room, { query = '', method = 'GET', token } = {}) {
  return until(`an answer about the history of ${room}`, async () => {
    const headers = token ? { authorization: `Bearer ${token}` } : undefined;
    const answer = await fetch(`${node.http}/document-history/${encodeURIComponent(room)}${query}`, { method, headers });
    const bytes = Buffer.from(await answer.arrayBuffer());
    const json = answer.headers.get('content-type')?.includes('json') ? JSON.parse(String(bytes)) : undefined;
    if (answer.status === 503 || json?.complete === false || answer.headers.get('inkmesh-complete') === 'false') throw new Error(`${bytes}`);
    return { status: answer.status, bytes, json };
  });
}

/** The update of an editor's document, with about 200 bytes and a bold word in each paragraph. */
export function richText(paragraphs) {
  const doc = new Y.Doc();
  const words = (count) => Array.from({ length: count }, () => Math.random().toString(36).slice(2, 8)).join(' ');
  doc.getXmlFragment('default').insert(0, Array.from({ length: paragraphs }, () => {
    const [paragraph, text] = [new Y.XmlElement('paragraph'), new Y.XmlText()];
    text.applyDelta([{ insert: words(12) }, { insert: words(1), attributes: { bold: {} } }, { insert: words(4) }]);
    paragraph.insert(0, [text]);
    return paragraph;
  }));
  return Y.encodeStateAsUpdate(doc);
}
