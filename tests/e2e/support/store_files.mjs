// Searches and damages the files of stores. Strokes are compressed, so a search of the raw bytes alone would miss them. These functions know
// nothing of LMDB: they unpack whatever looks like a zstd frame, in used and free pages alike. A partly overwritten frame cannot be unpacked.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { open, readFile, readdir, rm } from 'node:fs/promises';
import path from 'node:path';
import { temporaryFolder } from './cluster.mjs';
import { run } from './process.mjs';

const FRAME_MAGIC = Buffer.from([0x28, 0xb5, 0x2f, 0xfd]);

/** A text that still takes `bytes` after compression. It is a third longer than that. */
export const textOfStoredSize = (bytes) => randomBytes(bytes).toString('base64');

function offsetsOf(bytes, wanted) {
  const offsets = [];
  for (let at = bytes.indexOf(wanted); at >= 0; at = bytes.indexOf(wanted, at + 1)) offsets.push(at);
  return offsets;
}

/** Where a frame ends, according to its header and those of its blocks. */
function frameEnd(bytes, start) {
  const RLE_BLOCK = 1;
  const descriptor = bytes[start + FRAME_MAGIC.length];
  const windowBytes = descriptor & 0x20 ? 0 : 1;
  const dictionaryBytes = [0, 1, 2, 4][descriptor & 3];
  const sizeBytes = [1 - windowBytes, 2, 4, 8][descriptor >> 6];
  const checksumBytes = descriptor & 4;
  let at = start + FRAME_MAGIC.length + 1 + windowBytes + dictionaryBytes + sizeBytes;
  for (let isLast = false; !isLast && at + 3 <= bytes.length;) {
    const block = bytes.readUIntLE(at, 3);
    isLast = (block & 1) === 1;
    at += 3 + (((block >> 1) & 3) === RLE_BLOCK ? 1 : block >> 3);
  }
  return at + checksumBytes;
}

/** All intact frames, as {start, end, plain}. */
async function framesIn(bytes) {
  const frames = offsetsOf(bytes, FRAME_MAGIC).map((start) => ({ start, end: frameEnd(bytes, start) }));
  if (frames.length === 0) return [];
  const folder = await temporaryFolder();
  try {
    for (const { start, end } of frames) writeFileSync(`${folder}/${start}.zst`, bytes.subarray(start, end));
    const { stderr } = await run('zstd', ['--decompress', '--quiet', '-r', '.'], { cwd: folder });
    return frames.flatMap((frame) => {
      const unpacked = `${folder}/${frame.start}`;
      if (existsSync(unpacked)) return { ...frame, plain: readFileSync(unpacked) };
      assert.ok(stderr.includes(`/${frame.start}.zst`), `zstd has neither unpacked nor refused a frame: ${stderr}`);
      return [];
    });
  } finally {
    await rm(folder, { recursive: true });
  }
}

/** For each text, the offsets of its plain copies and of the middle of each frame that contains it. */
async function placesOf(bytes, texts) {
  const frames = await framesIn(bytes);
  return texts.map((text) => [
    ...offsetsOf(bytes, text),
    ...frames.filter(({ plain }) => plain.includes(text)).map(({ start, end }) => (start + end) >> 1),
  ]);
}

/** The files below a folder that contain one of the texts, plain or compressed, as "relative path: text". */
export async function filesWith(folder, texts) {
  const found = [];
  for (const name of await readdir(folder, { recursive: true })) {
    // A running node may have renamed the file meanwhile.
    const bytes = await readFile(path.join(folder, name))
      .catch((error) => (['ENOENT', 'EISDIR'].includes(error.code) ? Buffer.alloc(0) : Promise.reject(error)));
    const places = await placesOf(bytes, texts);
    found.push(...texts.filter((_, at) => places[at].length > 0).map((text) => `${name}: ${text}`));
  }
  return found;
}

/** True if the node's data.mdb contains the text, plain or compressed. */
export async function dataFileHas(node, text) {
  const [places] = await placesOf(await readFile(path.join(node.dataFolder, 'data.mdb')), [text]);
  return places.length > 0;
}

/** Flips a bit in each copy of these texts. That damages the whole run or log entry around it. */
export async function damage(node, texts, files = ['data.mdb', 'journal.0', 'journal.1']) {
  let missing = texts;
  for (const name of files) {
    const file = await open(path.join(node.dataFolder, name), 'r+');
    const bytes = await file.readFile();
    const places = await placesOf(bytes, texts);
    for (const at of places.flat()) await file.write(Buffer.of(bytes[at] ^ 1), 0, 1, at);
    await file.sync();
    await file.close();
    missing = missing.filter((text) => places[texts.indexOf(text)].length === 0);
  }
  assert.deepEqual(missing, [], `the files of ${node.id} lack texts that should be damaged`);
}
