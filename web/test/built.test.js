// The files that `npm install` of the git address needs beside the sources.
import assert from 'node:assert/strict';
import { readFile, readdir } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { setFlagsFromString } from 'node:v8';
import { builtFiles } from '../pack.mjs';

setFlagsFromString('--no-opt'); // as in the build: it halves the processor time of TypeScript

const BUILT = fileURLToPath(new URL('../client/built', import.meta.url));

test('the committed types and CommonJS modules fit the sources', async () => {
  const files = await readdir(BUILT, { recursive: true, withFileTypes: true });
  const present = files
    .filter((file) => file.isFile())
    .map((file) => path.relative(BUILT, path.join(file.parentPath ?? file.path, file.name)));
  const wanted = await builtFiles();
  const differ = [];
  for (const name of new Set([...present, ...wanted.keys()])) {
    const text = await readFile(path.join(BUILT, name), 'utf8').catch(() => undefined);
    if (text !== wanted.get(name)) differ.push(name);
  }
  assert.deepEqual(differ, [], 'run: node web/pack.mjs built, and commit web/client/built');
});
