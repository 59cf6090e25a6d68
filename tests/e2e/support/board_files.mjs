// Files that people drop on a board, and the images that a board shows.
import { randomBytes } from 'node:crypto';
import { deflateSync } from 'node:zlib';
import { PATIENCE_MS, until } from './process.mjs';

const POLL_MS = 100;

/** A PNG with 3 bytes for each pixel. Without `rowAt(y)` they are random, and cannot be compressed. */
export function png(width, height, rowAt = () => randomBytes(width * 3)) {
  const table = Array.from({ length: 256 }, (_, n) => {
    let value = n;
    for (let k = 0; k < 8; ++k) value = value & 1 ? 0xedb88320 ^ (value >>> 1) : value >>> 1;
    return value;
  });
  const crc = (bytes) => ~bytes.reduce((sum, byte) => table[(sum ^ byte) & 255] ^ (sum >>> 8), ~0) >>> 0;
  const chunk = (type, data) => {
    const content = Buffer.concat([Buffer.from(type), data]);
    const [length, sum] = [data.length, crc(content)].map((number) => {
      const bytes = Buffer.alloc(4);
      bytes.writeUInt32BE(number);
      return bytes;
    });
    return Buffer.concat([length, content, sum]);
  };
  const header = Buffer.from([0, 0, 0, 0, 0, 0, 0, 0, 8, 2, 0, 0, 0]);
  header.writeUInt32BE(width, 0);
  header.writeUInt32BE(height, 4);
  const pixels = Buffer.concat(Array.from({ length: height }, (_, y) => Buffer.concat([Buffer.from([0]), rowAt(y)])));
  const start = Buffer.from([0x89, 0x50, 0x4e, 0x47, 0x0d, 0x0a, 0x1a, 0x0a]);
  return Buffer.concat([start, chunk('IHDR', header), chunk('IDAT', deflateSync(pixels, { level: 0 })), chunk('IEND', Buffer.alloc(0))]);
}

/** Drops a file on the board, as from a folder of the computer. */
export async function drop(window, name, bytes) {
  const transfer = await window.page.evaluateHandle(([file, base64]) => {
    const data = Uint8Array.fromBase64?.(base64) ?? Uint8Array.from(atob(base64), (character) => character.charCodeAt(0));
    const given = new DataTransfer();
    given.items.add(new File([data], file, { type: file.endsWith('.png') ? 'image/png' : '' }));
    return given;
  }, [name, bytes.toString('base64')]);
  await window.page.dispatchEvent('.excalidraw-container', 'drop', { dataTransfer: transfer, clientX: 600, clientY: 400 });
}

/** Pastes a text on the canvas. */
export async function paste({ page }, text) {
  await page.mouse.move(600, 600);
  await page.locator('.excalidraw-container').focus();
  await page.evaluate((given) => {
    const clipboardData = new DataTransfer();
    clipboardData.setData('text/plain', given);
    document.dispatchEvent(new ClipboardEvent('paste', { clipboardData }));
  }, text);
}

/** The SHA-256 of each image that the editor can show. */
export const images = (window) => window.page.evaluate(async () => {
  const { excalidraw } = globalThis.inkmesh;
  const files = excalidraw.getFiles();
  const shown = excalidraw.getSceneElements().filter(({ fileId }) => files[fileId]);
  return Promise.all(shown.map(async ({ fileId }) => {
    const base64 = files[fileId].dataURL.split(',')[1];
    const bytes = Uint8Array.fromBase64?.(base64) ?? Uint8Array.from(atob(base64), (character) => character.charCodeAt(0));
    const digest = new Uint8Array(await crypto.subtle.digest('SHA-256', bytes));
    return [...digest].map((byte) => byte.toString(16).padStart(2, '0')).join('');
  }));
});

/** The hash of the only image, when the editor has prepared it. */
export const inserted = (window) => until('the image is inserted', async () => (await images(window))[0], PATIENCE_MS, POLL_MS);

/** Waits until the editor can show an image. The page may try again after pauses that double. */
export const showsImage = (window, hash) =>
  until('the image is shown', async () => (await images(window)).includes(hash), 2 * PATIENCE_MS, POLL_MS);
