// node unpack.mjs FOLDER
//
// Unpacks the package of the latest release into FOLDER, for tests that run old and new nodes side by side. FOLDER/usr/bin/inkmesh
// is a script that starts the program with the libraries that were kept with it.
import { mkdir, rename, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { run } from '../e2e/support/process.mjs';
import { latest, releasedDebs, unpack, withoutReleased } from './released.mjs';

const [folder] = process.argv.slice(2);
if (!folder) {
  console.error('usage: node unpack.mjs FOLDER');
  process.exit(2);
}
if (withoutReleased) {
  console.log(`Tests with old nodes are ${withoutReleased}.`);
  process.exit(0);
}
await rm(folder, { recursive: true, force: true });
for (const deb of releasedDebs) await unpack(deb, folder);
const usr = path.resolve(folder, 'usr');
const script = path.join(usr, 'bin/inkmesh');
await mkdir(path.join(usr, 'libexec'));
await rename(script, path.join(usr, 'libexec/inkmesh'));
await writeFile(script, `#!/bin/sh
usr=\${0%/*}/..
LD_LIBRARY_PATH=$usr/lib/x86_64-linux-gnu exec "$usr/libexec/inkmesh" "$@"
`, { mode: 0o755 });
const { code, stdout, stderr } = await run(script, ['--version']);
console.log(`${latest.name}: ${stdout}${stderr}`);
process.exitCode = code;
