// node tests/lint/styles.mjs FILE...: prints what style sheets use and a supported browser lacks, one finding a line. Exits with 1
// after a finding.
import { readFile } from 'node:fs/promises';
import { unsupportedStyles } from './unsupported_styles.mjs';

for (const file of process.argv.slice(2)) {
  for (const { line, text, rule } of await unsupportedStyles(await readFile(file, 'utf8'))) {
    console.log(`${file}:${line}: ${text} [${rule}]`);
    process.exitCode = 1;
  }
}
