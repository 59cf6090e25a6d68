// Runs scripts that have the same outage side by side, on one cluster and one Redis. That Redis is on a fourth machine, which never fails.
import { Cluster } from '../../../../../tests/e2e/support/cluster.mjs';
import { Child, freePort, until } from '../../../../../tests/e2e/support/process.mjs';
import { FAULTS } from '../stage.mjs';
import { Run } from './run.mjs';

/** `servers`: what happens to the connections of the machine's servers. */
const OUTAGES = {
  killMachine: { ...FAULTS.kill, servers: 'cut' },
  freezeMachine: { ...FAULTS.freeze, servers: 'stall' },
  killNode: FAULTS.kill,
  freezeNode: FAULTS.freeze,
  stopNode: FAULTS.stop,
  cutNode: FAULTS.cut,
};

/** `better`: succeeded only on inkmesh. `partial`: left out a living server, and reported it. `late`, `unknown`: see Run. */
export const newTally = () => ({ calls: 0, better: 0, partial: 0, late: 0, unknown: 0 });

/** `ready()` resolves when it listens at `port`. */
export async function startRedis() {
  const port = await freePort();
  const child = new Child('redis-server', ['--bind', '127.0.0.1', '--port', `${port}`, '--save', '']);
  const ready = () => until('Redis listens', () => child.stdout.includes('Ready to accept connections'));
  return { port, ready, stop: () => child.stop() };
}

/**
 * Returns the failure of each script, or undefined. `failed` is told at once. With `isStrict`, a call with the usual time limit must
 * find all that it finds with Redis, which a machine that stalls for seconds cannot promise.
 */
export async function play(scripts, { failed, isStrict, tally = newTally() } = {}) {
  const [{ fault }] = scripts;
  const { begin, end, relayed, servers } = OUTAGES[fault.kind];
  const cluster = await Cluster.start({ relayed });
  const redis = await startRedis();
  const runs = scripts.map((script) => new Run(script, { cluster, redisPort: redis.port, failed, isStrict, tally }));
  const phase = (name, which = runs.filter(({ failure }) => !failure)) =>
    Promise.all(which.map((run) => run[name]().catch((error) => run.fail(error))));
  try {
    await redis.ready();
    await phase('before');
    await phase('onset');
    const node = cluster.nodes[fault.machine];
    if (servers) for (const run of runs) run.killMachine(fault.machine, servers);
    await begin(node);
    await phase('fault');
    end(node);
    await Promise.all([phase('healing'), cluster.ready()]);
    cluster.assertAllRunning();
  } finally {
    await phase('end', runs);
    await Promise.all([cluster.stop(), redis.stop()]);
  }
  return runs.map(({ failure }) => failure);
}
