// Runs scripts that have the same fault side by side, each on its own channel of one cluster.
import { Cluster } from '../../../../tests/e2e/support/cluster.mjs';
import { PATIENCE_MS, sleep } from '../../../../tests/e2e/support/process.mjs';
import { Run } from './run.mjs';

const kill = { begin: (node) => node.kill(), end: (node) => node.start() };
const freeze = { begin: (node) => node.pause(), end: (node) => node.resume() };
const onLinks = (call) => (node) => node.cluster.between([node]).forEach((relay) => relay[call]());
export const FAULTS = {
  kill,
  freeze,
  stop: { ...kill, begin: (node) => node.stop() },
  cut: { begin: onLinks('cut'), end: onLinks('heal'), relayed: true },
  stall: { begin: onLinks('stall'), end: onLinks('heal'), relayed: true },
  killTwo: { ...kill, nodes: 2 },
  killAll: { ...kill, nodes: 3 },
  freezeAll: { ...freeze, nodes: 3 },
};

/** Returns the failure of each script, or undefined. `lostAfterMs`: how long an event may take. `failed` is told at once. */
export async function play(scripts, { lostAfterMs = PATIENCE_MS, failed } = {}) {
  const [{ fault }] = scripts;
  const { begin, end, relayed, nodes = 1 } = fault ? FAULTS[fault.kind] : { nodes: 0 };
  const cluster = await Cluster.start({ relayed });
  let down = [];
  const stage = {
    cluster,
    lostAfterMs,
    failed,
    nodeFor: (i) => cluster.nodes[down.includes(cluster.nodes[i]) ? (i + 1) % 3 : i],
    canServe: (servers) => down.length < 2 && !servers.some(({ options, node }) => options.stay && down.includes(node)),
  };
  const runs = scripts.map((script) => new Run(script, stage));
  const phase = (name, which = runs.filter(({ failure }) => !failure)) =>
    Promise.all(which.map((run) => run[name]().catch((error) => run.fail(error))));
  try {
    await phase('before');
    await sleep(fault?.quietMs ?? 0);
    await phase('onset');
    await sleep(2); // the bursts are half sent
    down = Array.from({ length: nodes }, (_, i) => cluster.nodes[(fault.node + i) % 3]);
    await Promise.all(down.map((node) => begin(node)));
    await phase('fault');
    for (const node of down.splice(0)) end(node);
    await Promise.all([phase('healing'), cluster.ready()]);
    await phase('after');
    cluster.assertAllRunning();
  } finally {
    await phase('end', runs);
    await cluster.stop();
  }
  return runs.map(({ failure }) => failure);
}
