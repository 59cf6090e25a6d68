// The deliberate bugs of mutants.txt.
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { projectRoot } from '../support/cluster.mjs';

/** A snippet as a regular expression that ignores spaces and line breaks. */
const patternOf = (snippet) => new RegExp(snippet.match(/\w+|[^\w\s]/g).map((token) => token.replace(/\W/, '\\$&')).join('\\s*'), 'g');

/** @returns {{name: string, file: string, source: string}[]} `source`: the file with the bug. Throws if an entry no longer matches. */
export function readMutants() {
  const entries = readFileSync(new URL('mutants.txt', import.meta.url), 'utf8').replace(/^#.*\n/gm, '').trim().split('\n\n');
  return entries.map((entry) => {
    const [name, , indentedFile, ...edit] = entry.split('\n');
    const file = indentedFile.trim();
    const without = (sign) => edit.filter((line) => line[2] !== sign).map((line) => line.slice(4)).join('\n');
    const original = readFileSync(path.join(projectRoot, file), 'utf8');
    const pattern = patternOf(without('+'));
    const found = original.match(pattern)?.length ?? 0;
    if (found !== 1) throw new Error(`tests/e2e/canvases/mutants.txt: ${name} is found ${found} times instead of once in ${file}`);
    return { name, file, source: original.replace(pattern, () => without('-')) };
  });
}
