// Each route with a large body or answer under 100 slow and 100 vanishing clients, in a cgroup of 1 GiB.
// INKMESH_FLOOD_SECONDS sets the time for each route, and INKMESH_ROUTES is a regular expression that chooses some, such as 'GET .*files'.
import { Cluster } from '../../tests/e2e/support/cluster.mjs';
import { largeRoutes, requestOf, storeLargeContents } from '../../tests/e2e/support/large_routes.mjs';
import { sleep, watchMemory } from '../../tests/e2e/support/process.mjs';
import { figure } from './figure.mjs';
import { ordinaryClient, slowClient, vanishingClient } from './support/bad_clients.mjs';
import { memoryCgroup } from './support/cgroup.mjs';

const ROUTE_MS = Number(process.env.INKMESH_FLOOD_SECONDS || 10) * 1_000;
const CHOSEN = new RegExp(process.env.INKMESH_ROUTES ?? '');
/** The default of `limits.memory` in such a cgroup. */
const LIMIT_MIB = 512;
const CLIENTS = 100;
const ADDRESSES = 10;
const CLASS = { people: 32, images: 4 };

/** @typedef {import('../../tests/e2e/support/cluster.mjs').Node} Node */

/**
 * Runs `scene` at a new process, and reports its peak memory. Returns false if the node has ended, as it does at the cgroup's limit.
 * @param {Node} node @param {(pid: number) => void} confine @param {string} name @param {() => Promise<void>} scene
 */
async function measure(node, confine, name, scene) {
  if (node.running) await node.stop();
  node.start();
  confine(node.pid);
  await node.ready();
  const watch = await watchMemory(node.pid, 20);
  await scene();
  figure(`${name}: peak memory`, (await watch.stop()).peak, 'MiB', { atMost: LIMIT_MIB });
  return node.running;
}

/** @param {(pid: number) => void} confine @param {Node} node */
async function measureAll(confine, node) {
  const contents = await storeLargeContents(node);
  /** @type {Map<string, () => Promise<void>>} */
  const scenes = new Map();
  scenes.set('a class opens a board', async () => {
    const paths = contents.files.slice(0, CLASS.images).map(({ name }) => `/channels/images/files/${name}`);
    const statuses = await Promise.all(Array.from({ length: CLASS.people }, () => paths).flat()
      .map((path) => ordinaryClient({ port: node.port, from: '127.0.0.1', method: 'GET', path })));
    figure('a class opens a board: failed downloads', statuses.filter((status) => status !== 200).length, 'requests', { atMost: 0 });
  });
  for (const [name, route] of largeRoutes()) {
    /** @param {number} client @param {string} from */
    const call = (client, from = `127.0.0.${2 + (client % ADDRESSES)}`) => ({ port: node.port, from, method: name.split(' ')[0], ...requestOf(route, contents, client) });
    scenes.set(name, async () => {
      const end = new AbortController();
      const clients = Array.from({ length: CLIENTS }, (_, n) => [slowClient(call(n), end.signal), vanishingClient(call(n), end.signal)]);
      await sleep(ROUTE_MS / 2);
      const begin = performance.now();
      const [[status, ms]] = await Promise.all([
        ordinaryClient(call(0, '127.0.1.1'), route.isEndless).then((got) => [got, performance.now() - begin]), sleep(ROUTE_MS / 2)]);
      end.abort();
      await Promise.all(clients.flat());
      if (status !== (route.status ?? 200)) console.log(`${name}: another address got status ${status}`);
      figure(`${name}: failed for another address`, Number(status !== (route.status ?? 200)), 'requests', { atMost: 0 });
      figure(`${name}: time for another address`, ms, 'ms', { atMost: 10_000 });
    });
  }
  const ended = [];
  for (const [name, scene] of scenes) {
    if (CHOSEN.test(name) && !(await measure(node, confine, name, scene))) ended.push(name);
  }
  if (ended.length > 0) throw new Error(`the node has ended under: ${ended.join(', ')}`);
}

const cgroup = memoryCgroup(2 ** 30);
if (cgroup) {
  let cluster;
  try {
    cluster = await Cluster.start({ nodes: 1, settings: { limits: { memory: `${LIMIT_MIB}MiB` } } });
    await measureAll(cgroup.add, cluster.nodes[0]);
  } finally {
    await cluster?.stop().finally(cgroup.remove);
    if (!cluster) cgroup.remove();
  }
} else {
  console.log('This user cannot make a cgroup with a memory limit. Run the workload as root.');
}
