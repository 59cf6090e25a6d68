// node tests/lint/bundles.mjs FILE...: prints what built scripts and single-file pages use and a supported browser lacks. Unlike
// scripts/lint, it sees exempt files and npm packages. Exits with 1 after a finding.
//
// A use that has a fallback, or only shares its name with a new feature, belongs in harmless_uses.json.
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { OLDEST } from '../../web/browsers.mjs';
import { OLDEST_FOR_PDF } from '../../web/pages/common/pdf/oldest_browsers.js';
import { unsupportedScripts } from './unsupported_scripts.mjs';
import { unsupportedStyles } from './unsupported_styles.mjs';

/** By file and feature: the number of uses, and why they are harmless. */
const HARMLESS = JSON.parse(await readFile(new URL('harmless_uses.json', import.meta.url), 'utf8'));

async function* usesIn(file) {
  const content = await readFile(file, 'utf8');
  const browsers = path.basename(path.dirname(file)).startsWith('pdfjs-') ? OLDEST_FOR_PDF : OLDEST;
  const parts = file.endsWith('.js')
    ? [['', 'script', content]]
    : content.matchAll(/<(script|style)\b[^>]*>(.*?)<\/\1>/gs);
  for (const [, kind, code] of parts) {
    if (kind === 'script') {
      for (const { name, at } of unsupportedScripts(code, browsers))
        yield { name, near: code.slice(Math.max(at - 90, 0), at + 50) };
    } else {
      for (const { text, line, column } of await unsupportedStyles(code, { isBuilt: true })) {
        yield {
          name: /"(.+?)"/.exec(text)?.[1] ?? text,
          near: code.split('\n')[line - 1].slice(column - 1, column + 140),
        };
      }
    }
  }
}

for (const file of process.argv.slice(2)) {
  const places = new Map();
  for await (const { name, near } of usesIn(file)) places.set(name, [...(places.get(name) ?? []), near]);
  for (const [name, all] of places) {
    const [known = 0] = HARMLESS[path.basename(file)]?.[name] ?? [];
    if (all.length <= known) continue;
    console.log(`${file}: a supported browser lacks ${name} (uses: ${all.length}, known to be harmless: ${known})`);
    for (const near of all) console.log(`    ${near.replace(/\s+/g, ' ')}`);
    process.exitCode = 1;
  }
}
