// Waits for states that a cluster reaches by itself. On a busy machine a node may first answer with a part of a history, or take
// a peer for down.
import { readFile, readdir } from 'node:fs/promises';
import { until } from './process.mjs';

/** @typedef {import('./cluster.mjs').Node} Node */

/**
 * Repeats `check` until it does not throw.
 * @param {string} what
 * @param {() => unknown} check
 */
export async function eventually(what, check) {
  await until(what, async () => {
    await check();
    return true;
  });
}

/**
 * A channel's history, once the node calls it complete. Its strokes are in that node's store then.
 * @param {Node} node
 * @param {string} channel
 * @returns {ReturnType<Node['history']>}
 */
export function completeHistory(node, channel) {
  return until(`${node.id} has the complete history of ${channel}`, async () => {
    const history = await node.history(channel);
    return history.complete && history;
  });
}

/**
 * Deletes a channel, and asks again while the node cannot.
 * @param {Node} node
 * @param {string} channel
 */
export function deleteChannel(node, channel) {
  return eventually(`${channel} is deleted`, async () => {
    const answer = await fetch(`${node.http}/channels/${channel}`, { method: 'DELETE', headers: { connection: 'close' } });
    const text = await answer.text();
    if (answer.status !== 200) throw new Error(`${answer.status} ${text}`);
  });
}

/**
 * Waits until the node's log matches.
 * @param {Node} node
 * @param {RegExp} pattern
 */
export const logged = (node, pattern) => until(`${node.id} logs ${pattern}`, async () => pattern.test(await node.log()));

/**
 * Waits until these nodes have only each other as peers, and report no problem.
 * @param {Node[]} nodes
 */
export function withoutProblems(nodes) {
  return until('no node reports a problem', async () => {
    const statuses = await Promise.all(nodes.map((node) => node.status()));
    const problems = statuses.flatMap((status) => status.problems);
    if (problems.length > 0) throw new Error(problems.join('\n'));
    return statuses.every((status) => status.peers.length === nodes.length - 1);
  });
}

/**
 * Pauses a node, and waits until all its threads stand still: its files do not change any more.
 * @param {Node} node
 */
export async function freeze(node) {
  node.pause();
  const tasks = `/proc/${node.pid}/task`;
  await until(`${node.id} stands still`, async () => {
    const states = await Promise.all((await readdir(tasks)).map((task) => readFile(`${tasks}/${task}/status`, 'utf8')));
    return states.every((state) => /^State:\s+T/m.test(state));
  });
}

/**
 * Reloads one node after the other. Afterwards the cluster file may be written again.
 * @param {Node[]} nodes
 */
export async function reloadAll(nodes) {
  for (const node of nodes) {
    const reloads = async () => (await node.log()).split('were read again and are in use').length;
    const before = await reloads();
    node.reload();
    await until(`${node.id} has read the file`, async () => await reloads() > before);
  }
}
