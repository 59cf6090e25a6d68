// The libraries for browsers, Node.js and Python at a usual size and at ten times it: CPU time, memory and the longest stall of the loop.
import path from 'node:path';
import { projectRoot } from '../../tests/e2e/support/cluster.mjs';
import { call, command, forEachOf, measureGrowth, postStroke, program, writeStrokes } from './support/growth.mjs';
import { JOBS } from './support/library_jobs.mjs';

const USUAL = { strokes: 10_000, drawings: 300, shapes: 1_000 };
const PYTHON_JOBS = ['publish', 'history', 'events', 'set shapes', 'read shapes', 'list', 'follow'];

await measureGrowth(async (node, folder, times) => {
  const sizes = { strokes: USUAL.strokes * times, drawings: USUAL.drawings * times, shapes: USUAL.shapes * times };
  const strokes = path.join(folder, 'strokes.jsonl');
  await writeStrokes(strokes, sizes.strokes);
  await command('draw', node.http, 'drawn', strokes)(() => {});
  await forEachOf(sizes.drawings, (number) => call(node, `/channels/small_${number}/strokes`, postStroke()));
  /** @param {string} file @param {string} job */
  const words = (file, job) => [path.join(projectRoot, 'bench/goals/support', file), job, node.http, JSON.stringify(sizes)];
  return Object.fromEntries([
    ...Object.keys(JOBS).map((job) => [job, program(process.execPath, ...words('library_jobs.mjs', job))]),
    ...PYTHON_JOBS.map((job) => [`Python: ${job}`, program('python3', '-B', ...words('library_jobs.py', job))]),
  ]);
});
