// scripts/faults --false-peer: short runs of two ordinary nodes and inkmesh_false_peer. No node may crash or hang, and each store must open
// again afterwards.
import { cp, rm } from 'node:fs/promises';
import path from 'node:path';
import { Cluster, httpGet, inkmesh } from '../../e2e/support/cluster.mjs';
import { until } from '../../e2e/support/process.mjs';
import { damage, dataFileHas } from '../../e2e/support/store_files.mjs';
import { Access } from '../access.mjs';
import { Random } from '../random.mjs';
import { Traffic } from './traffic.mjs';

/** @typedef {import('../../e2e/support/cluster.mjs').Node} Node */

const STEPS = 250;
const MARK = 'a stroke to be damaged';
/** A node stops on purpose when a peer says so, because it cannot tell these claims from true ones. */
const DELIBERATE_END = /was rolled back or cloned while it ran|another process already runs as|has left the cluster/;
/** Fewer false messages may miss a kind by chance. */
const MESSAGES_FOR_ALL_KINDS = 20_000;

class FalsePeerRun {
  deliberateEnds = [];

  /** @param {number} seed */
  async start(seed) {
    this.random = new Random(seed);
    const storage = {
      durability: this.random.pick(['sync', 'sync', 'async']),
      compact_after_minutes: 0,
      extra_copies_minutes: 1,
    };
    const keep = '[{channels: short_history, strokes: 5, history_days: 0}]';
    const settings = { replicas: this.random.whole(2, 3), storage, keep };
    this.cluster = await Cluster.start({
      settings,
      timerScale: 50,
      env: { INKMESH_FALSE_SEED: String(seed) },
    });
    this.traffic = new Traffic(this.cluster, this.random);
    this.falsePeer = this.cluster.nodes[2];
  }

  async play() {
    const { cluster, traffic, falsePeer } = this;
    await new Access().call(`${cluster.nodes[0].http}/channels/a/strokes`, {
      method: 'POST',
      body: { data: MARK },
    });
    falsePeer.program = path.join(path.dirname(inkmesh), 'inkmesh_false_peer');
    await this.#restart(falsePeer);
    await traffic.run(STEPS);
    for (const node of cluster.nodes) if (!node.running) await this.#restart(node);
    await this.#disturb(cluster.nodes[0]);
    await traffic.run(STEPS);
    await this.#stop(falsePeer);
    falsePeer.program = inkmesh;
    falsePeer.start(); // a node that starts waits for its peers
    const others = cluster.others(falsePeer);
    await Promise.all(others.map((node) => this.#restart(node)));
    await Promise.all(others.map((node) => traffic.readAll(node)));
    await Promise.all(others.map((node) => this.#stop(node)));
  }

  /**
   * Starts the exchanges of a catch-up, a resync, a repair or a change of the node list.
   * @param {Node} node
   */
  #disturb(node) {
    const { cluster, random } = this;
    const shrink = async () => {
      await cluster.writeList(cluster.others(this.falsePeer));
      for (const { child } of cluster.nodes) child.process.kill('SIGHUP');
    };
    return random.pick([
      () => this.#restart(node),
      () => this.#restart(node, () => node.removeData()),
      () => this.#restart(node, async () => (await dataFileHas(node, MARK)) && damage(node, [MARK], ['data.mdb'])),
      shrink,
    ])();
  }

  /**
   * @param {Node} node
   * @param {() => Promise<unknown>} [meanwhile]
   */
  async #restart(node, meanwhile) {
    await this.#stop(node);
    await meanwhile?.();
    node.start();
    await until(`${node.id} has started`, () => !node.running || httpGet(`${node.http}/status`));
  }

  /**
   * A node that hangs gets SIGKILL, and so fails too.
   * @param {Node} node
   */
  async #stop(node) {
    const { code, signal } = await node.stop();
    if (code === 0) return;
    const lastLines = node.child.stderr.trimEnd().split('\n').slice(-2).join('\n');
    if (signal || !DELIBERATE_END.test(lastLines))
      throw new Error(`${node.id} ended with ${signal ?? code}: ${lastLines}`);
    this.deliberateEnds.push(`${node.id} stopped on purpose: ${DELIBERATE_END.exec(lastLines)[0]}`);
  }
}

/**
 * Adds the false messages in the peer's log to `kinds`, and returns their number.
 * @param {string} log
 * @param {Map<string, number>} kinds
 */
function countMessages(log, kinds) {
  let count = 0;
  for (const [word, ...names] of log
    .replaceAll('inkmesh::', '')
    .split('\n')
    .map((line) => line.split(' '))) {
    if (word === 'kind') for (const name of names) kinds.set(name, kinds.get(name) ?? 0);
    if (word !== 'sent') continue;
    ++count;
    for (const name of names) if (kinds.has(name)) kinds.set(name, kinds.get(name) + 1);
  }
  return count;
}

/**
 * Returns the exit code.
 * @param {{ seed: number, minutes?: number, out: string }} options
 * @param {(line: string) => void} print
 */
export async function search({ seed: first, minutes = 0, out }, print) {
  const endMs = Date.now() + minutes * 60_000;
  const kinds = new Map();
  const totals = { runs: 0, messages: 0, deliberateEnds: 0, failed: [] };
  do {
    const seed = first + totals.runs++;
    const run = new FalsePeerRun();
    await run.start(seed);
    const error = await run.play().catch((failure) => failure);
    await Promise.all(run.cluster.nodes.map((node) => node.kill()));
    const messages = countMessages(await run.falsePeer.log(), kinds);
    totals.messages += messages;
    totals.deliberateEnds += run.deliberateEnds.length;
    print(
      `seed ${seed}: ${messages} false messages, ${run.traffic.acks} acknowledgements, ${run.traffic.finalReads} reads afterwards`,
    );
    for (const line of run.deliberateEnds) print(`  ${line}`);
    if (error) {
      const folder = path.join(out, `false-peer-${seed}`);
      await rm(folder, { recursive: true, force: true });
      await cp(run.cluster.folder, folder, {
        recursive: true,
        filter: (file) => path.basename(file) !== 'data',
      });
      totals.failed.push(seed);
      print(`  BROKEN  ${error.message}\n  logs: ${folder}`);
    }
    await run.cluster.stop();
  } while (Date.now() < endMs);

  const unsent = [...kinds.keys()].filter((kind) => kinds.get(kind) === 0);
  print(`\n${[...kinds].map(([kind, count]) => `${kind} ${count}`).join(', ')}`);
  if (unsent.length > 0) print(`never sent: ${unsent.join(', ')}`);
  if (totals.failed.length > 0) print(`failed seeds: ${totals.failed.join(', ')}`);
  print(
    `${totals.runs} runs, ${totals.failed.length} failed: ${totals.messages} false messages of ${kinds.size - unsent.length} kinds, ${totals.deliberateEnds} deliberate stops`,
  );
  if (totals.failed.length > 0) return 1;
  return totals.messages === 0 || (totals.messages >= MESSAGES_FOR_ALL_KINDS && unsent.length > 0) ? 3 : 0;
}
