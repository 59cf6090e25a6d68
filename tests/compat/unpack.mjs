// node unpack.mjs FOLDER
//
// Unpacks the package of the latest release into FOLDER, for tests that run old and new nodes side by side.
import { run } from '../e2e/support/process.mjs';
import { latest, unpackProgram, withoutReleased } from './released.mjs';

const [folder] = process.argv.slice(2);
if (!folder) {
  console.error('usage: node unpack.mjs FOLDER');
  process.exit(2);
}
if (withoutReleased) {
  console.log(`Tests with old nodes are ${withoutReleased}.`);
  process.exit(0);
}
const script = await unpackProgram(folder);
const { code, stdout, stderr } = await run(script, ['--version']);
console.log(`${latest.name}: ${stdout}${stderr}`);
process.exitCode = code;
