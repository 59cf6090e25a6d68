// Runs `inkmesh backup` and `inkmesh restore`.
import assert from 'node:assert/strict';
import { inkmesh } from './cluster.mjs';
import { run } from './process.mjs';

/** @typedef {import('./cluster.mjs').Node} Node */

/** The environment of a command that is expected to give up. */
export const SHORT_RETRIES = { INKMESH_TEST_TIMER_SCALE: '100' };

/**
 * Runs inkmesh, which must exit with this code.
 * @param {number} code @param {string[]} args @param {Record<string, string>} [env]
 */
export async function exits(code, args, env) {
  const result = await run(inkmesh, args, { env });
  assert.equal(
    result.code,
    code,
    `inkmesh ${args.join(' ')}: exit code ${result.code}\n${result.stdout.slice(0, 2_000)}${result.stderr}`,
  );
  return result;
}

/**
 * The number of strokes that a run has copied.
 * @param {{ stderr: string }} result
 */
export const copiedBy = ({ stderr }) => Number(/copied ([\d,]+) stroke/.exec(stderr)?.[1].replaceAll(',', ''));

/**
 * The counts of `inkmesh backup --check` by name. It must exit with this code.
 * @param {string} folder
 */
export async function countsIn(folder, code = 0) {
  const { stdout } = await exits(code, ['backup', '--check', folder]);
  return Object.fromEntries(
    [...stdout.matchAll(/^(?!cluster)([a-z ]+?) +(\d+)$/gm)].map(([, name, count]) => [name, Number(count)]),
  );
}

/** @param {Node[]} nodes */
export async function destroyDisks(nodes) {
  await Promise.all(nodes.map((node) => node.kill()));
  await Promise.all(nodes.map((node) => node.removeData()));
}

/** @param {string} folder @param {Node} node */
export const restore = (folder, node, code = 0) =>
  exits(code, ['restore', folder, '--config', node.cluster.configFile, '--node', node.id]);

/**
 * Starts the nodes that do not run, and waits as the manual says.
 * @param {any} cluster
 */
export async function startAll(cluster) {
  for (const node of cluster.nodes) if (!node.running) node.start();
  await cluster.ready();
  await exits(0, ['status', cluster.nodes[0].http, '--wait', '55'], { INKMESH_TOKEN: cluster.adminToken ?? '' });
}
