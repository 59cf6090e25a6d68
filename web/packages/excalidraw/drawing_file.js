// Reads the files that Excalidraw saves. Its own loader drops elements of unknown types, and refuses a file because of one broken element.
import { Unzlib } from 'fflate';
import { isRecord } from './properties.js';

const MEDIA_TYPE = 'application/vnd.excalidraw+json';
const BYTES_MAX = 256 * 2 ** 20; // of a file, and of the unpacked drawing in a picture
const PACKED_STEP = 16_384; // bytes that are unpacked at once. They grow at most a thousandfold
const PNG_START = 0x89504e47;

/** @typedef {{elements: any[], files: Record<string, any>, appState: Record<string, any>}} Drawing Not repaired yet. */

/**
 * @param {Blob} file A `.excalidraw`, or a PNG or SVG that was exported with "Embed scene". Its name and type do not matter.
 * @returns {Promise<Drawing | undefined>} Undefined for other files, and for damaged ones.
 */
export async function readDrawing(file) {
  return drawingOf(await readContent(file));
}

/** @param {any} content Of readContent(). @returns {Drawing | undefined} */
export function drawingOf(content) {
  const { type, elements, files, appState } = content ?? {};
  if (!['excalidraw', 'excalidraw/clipboard'].includes(type) || !Array.isArray(elements)) return undefined;
  return { elements, files: isRecord(files) ? files : {}, appState: isRecord(appState) ? appState : {} };
}

/**
 * @param {any} content Of readContent().
 * @returns {{elements: any[]}[] | undefined} The items of a library (`.excalidrawlib`), not repaired yet.
 */
export function libraryOf(content) {
  const items = content?.type === 'excalidrawlib' ? (content.libraryItems ?? content.library) : undefined;
  if (!Array.isArray(items)) return undefined;
  // In version 1, an item is a list of elements.
  return items
    .map((item) => (Array.isArray(item) ? { elements: item } : item))
    .filter((item) => Array.isArray(item?.elements));
}

/**
 * @param {Blob} file
 * @returns {Promise<unknown>} The JSON in a file or in a picture. Undefined if it has none.
 */
export async function readContent(file) {
  if (file.size > BYTES_MAX) return undefined;
  const bytes = new Uint8Array(await file.arrayBuffer());
  try {
    if (bytes.length > 4 && new DataView(bytes.buffer).getUint32(0) === PNG_START) return unpack(packedInPng(bytes));
    const text = textOf(bytes);
    return text.trimStart().startsWith('<') ? unpack(packedInSvg(text)) : JSON.parse(text);
  } catch {
    return undefined; // another kind of file, or a damaged one
  }
}

/** Editors and shells of Windows also save UTF-16, and their own code page. @param {Uint8Array} bytes */
function textOf(bytes) {
  if (bytes[0] === 0xff || bytes[1] === 0) return new TextDecoder('utf-16le').decode(bytes);
  if (bytes[0] === 0xfe || bytes[0] === 0) return new TextDecoder('utf-16be').decode(bytes);
  try {
    return new TextDecoder('utf-8', { fatal: true }).decode(bytes);
  } catch {
    return new TextDecoder('windows-1252').decode(bytes);
  }
}

/** A character for each byte. TextDecoder has no such encoding. @param {Uint8Array} bytes */
function charactersOf(bytes) {
  return new TextDecoder('utf-16le').decode(Uint16Array.from(bytes));
}

/** @param {string} characters */
const bytesOf = (characters) => Uint8Array.from(characters, (character) => character.charCodeAt(0));

/** A PNG has 8 bytes, then chunks: the size of the content, four letters, the content, a checksum. @param {Uint8Array} bytes */
function packedInPng(bytes) {
  const view = new DataView(bytes.buffer);
  const start = `tEXt${MEDIA_TYPE}\0`;
  for (let at = 8; at + 12 <= bytes.length; at += 12 + view.getUint32(at)) {
    const chunk = bytes.subarray(at + 4, at + 8 + view.getUint32(at));
    if (charactersOf(chunk.subarray(0, start.length)) === start) return charactersOf(chunk.subarray(start.length));
  }
  return undefined;
}

/** Base64 between two comments. Version 1 wrote UTF-8, and later ones write a byte for each character. @param {string} svg */
function packedInSvg(svg) {
  const base64 = svg.split('<!-- payload-start -->')[1]?.split('<!-- payload-end -->')[0];
  if (base64 === undefined) return undefined;
  const version = /<!-- payload-version:(\d+) -->/.exec(svg)?.[1] ?? '1';
  return version === '1' ? new TextDecoder().decode(bytesOf(atob(base64))) : atob(base64);
}

/** @param {string | undefined} json `{"encoded": "…", "compressed": true}`. Old versions wrote the drawing itself. */
function unpack(json) {
  const packed = json && JSON.parse(json);
  if (typeof packed?.encoded !== 'string') return packed;
  const bytes = bytesOf(packed.encoded);
  const decoder = new TextDecoder();
  if (!packed.compressed) return JSON.parse(decoder.decode(bytes));
  let text = '';
  const stream = new Unzlib((part) => (text += decoder.decode(part, { stream: true })));
  for (let at = 0; at < bytes.length; at += PACKED_STEP) {
    stream.push(bytes.subarray(at, at + PACKED_STEP), at + PACKED_STEP >= bytes.length);
    if (text.length > BYTES_MAX) return undefined;
  }
  return JSON.parse(text);
}
