// Handwriting as test data: pen paths of Chinese characters from hanzi-writer-data (`medians`), arranged as pages.
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';

const here = path.dirname(fileURLToPath(import.meta.url));
export const fixtureFolder = path.join(here, '../fixtures/characters');
const packageFolder = path.join(here, '../node_modules/hanzi-writer-data');

/** The first 48 characters of the Thousand Character Classic. */
export const CLASSIC = [...'天地玄黃宇宙洪荒日月盈昃辰宿列張寒來暑往秋收冬藏閏餘成歲律呂調陽雲騰致雨露結為霜金生麗水玉出崑岡'];

const BOX = 1024; // side of a character's square in the data; y points up, and the baseline is 124 above the bottom
const DESCENT = 124;

const cache = new Map();

/** The pen paths of a character: arrays of [x, y] from 0 to 1, with y pointing down. */
export function penPaths(character) {
  if (!cache.has(character)) {
    const { medians } = JSON.parse(readFileSync(path.join(packageFolder, `${character}.json`), 'utf8'));
    cache.set(character, medians.map((points) =>
      points.map(([x, y]) => [x / BOX, (BOX - DESCENT - y) / BOX])));
  }
  return cache.get(character);
}

/** A page of characters as strokes of the whiteboard. `at`: its top left corner. `size`: the side of a character. */
export function page(characters, { at: [left, top], size, columns, colour = '#1d3557', width = 6 }) {
  const tenth = (value) => Math.round(value * 10) / 10;
  return characters.flatMap((character, index) => {
    const x0 = left + (index % columns) * size;
    const y0 = top + Math.floor(index / columns) * size;
    return penPaths(character).map((points) => ({
      t: 'pen',
      c: colour,
      w: width,
      // The pressure rises and falls along the path.
      p: points.map(([x, y], i) => [tenth(x0 + x * size), tenth(y0 + y * size),
        Math.round((0.35 + 0.4 * Math.sin((Math.PI * i) / Math.max(1, points.length - 1))) * 100) / 100]),
    }));
  });
}
