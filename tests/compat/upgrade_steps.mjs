// Controls the background upgrade of old stores, so that tests see each of its states whatever the machine's speed.
import { until } from '../e2e/support/process.mjs';
import { buildLibrary } from './in_place.mjs';

export const PACKING = /compresses the strokes of an earlier release/;
export const COMPLETE = /the store's upgrade is complete/;

/** Starts a node that is killed just before this flush of its upgrade, counted from 1. */
export async function startUntilFlush(node, flush) {
  const { cluster } = node;
  const library = await buildLibrary(cluster, 'upgrade_steps');
  const { env } = cluster;
  cluster.env = { ...env, LD_PRELOAD: `${library} ${env.LD_PRELOAD ?? ''}`, INKMESH_UPGRADE_FLUSH: String(flush) };
  node.start();
  cluster.env = env;
}

/** Starts a node that does not continue its upgrade. Only a kill ends it. */
export const startWithoutUpgrade = (node) => startUntilFlush(node, 0);

/** Waits until the node has packed its records and rewritten its file. A rewrite for deleted strokes can take the place of the last step. */
export function upgraded(node) {
  return until(`${node.id} has upgraded its store`, async () => {
    const log = await node.log();
    return COMPLETE.test(log) || log.split(PACKING).slice(1).at(-1)?.includes('the bytes of deleted strokes were removed');
  });
}
