// node unpack.mjs FOLDER
//
// Unpacks the package of the latest release into FOLDER, and those of earlier releases into FOLDER/VERSION.
import path from 'node:path';
import { run } from '../e2e/support/process.mjs';
import { latest, unpackProgram, withPrograms, withoutReleased } from './released.mjs';

const [folder] = process.argv.slice(2);
if (!folder) {
  console.error('usage: node unpack.mjs FOLDER');
  process.exit(2);
}
if (withoutReleased) {
  console.log(`Tests with old nodes are ${withoutReleased}.`);
  process.exit(0);
}
// The latest release is first, because the others go into its folder.
for (const release of [...withPrograms].reverse()) {
  const script = await unpackProgram(release === latest ? folder : path.join(folder, release.version), release);
  const { code, stdout, stderr } = await run(script, ['--version']);
  console.log(`${release.name}: ${stdout}${stderr}`);
  process.exitCode ||= code;
}
