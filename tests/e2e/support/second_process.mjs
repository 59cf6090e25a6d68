// A second process under a node's id, and what the nodes report about it.
import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { httpGet, Node } from './cluster.mjs';
import { freePorts, PATIENCE_MS, sleep, until } from './process.mjs';
import { reloadAll } from './waits.mjs';

const ROLES = ['client', 'gossip', 'mesh'];
/** A starting process ends if another one answers at its address within this time (kOwnAddressMs, and a margin). */
const OWN_ADDRESS_MS = 1_200;

/**
 * A second process for that node, with addresses and a store of its own. Its cluster file advertises the
 * first process's addresses, as on a machine where it was started by mistake.
 */
export async function secondProcessOf(cluster, node) {
  const ports = await freePorts(3);
  const second = new Node(cluster, node.id, ports[0]);
  [second.gossipPort, second.meshPort] = ports.slice(1);
  second.logFile = path.join(cluster.folder, 'second.log');
  second.configFile = path.join(cluster.folder, 'second.yaml');
  second.dataFolder = path.join(cluster.folder, 'second', node.id);
  const first = { client: node.port, gossip: node.gossipPort, mesh: node.meshPort };
  let yaml = await readFile(node.configFile ?? cluster.configFile, 'utf8');
  for (const [i, role] of ROLES.entries()) {
    const listens = new RegExp(`^( +${role}: )127\\.0\\.0\\.1:${first[role]}$`, 'm');
    assert.match(yaml, listens);
    yaml = yaml.replace(listens, `$1{ listen: "127.0.0.1:${ports[i]}", advertise: "127.0.0.1:${first[role]}" }`);
  }
  await writeFile(second.configFile, yaml.replaceAll(path.join(cluster.folder, 'data'), path.join(cluster.folder, 'second')));
  return second;
}

export const peerOf = (status, id) => status.peers.find((peer) => peer.id === id);

/**
 * Starts the second process while the first one is paused, and gives its addresses to the other nodes. Waits until `peer` uses it.
 * Returns a function that resumes the first one, and gives it its addresses back.
 */
export async function takeOver(second, peer) {
  const { cluster } = second;
  const first = cluster.node(second.id);
  const others = cluster.others(first).filter(({ running }) => running);
  const file = await readFile(cluster.configFile, 'utf8');
  second.start();
  await writeFile(cluster.configFile, ['gossip', 'mesh'].reduce((text, role) =>
    text.replace(`${role}: 127.0.0.1:${first[`${role}Port`]}\n`, `${role}: 127.0.0.1:${second[`${role}Port`]}\n`), file));
  await reloadAll(others);
  await until('the others use the second process', async () => {
    if (!second.running) throw new Error(`it ended: ${second.child.stderr.slice(-500)}`);
    return peerOf(await peer.status(), second.id).epoch === (await second.status()).epoch;
  });
  await sleep(OWN_ADDRESS_MS);
  return async () => {
    first.resume();
    await writeFile(cluster.configFile, file);
    await reloadAll(others);
  };
}

/** Each other node reports that two processes run as that one. */
export async function reportedByAll(cluster, node) {
  for (const peer of cluster.others(node)) if (!peerOf(await peer.status(), node.id).duplicate_epoch) return false;
  return true;
}

export const readiness = async (node) => {
  const answer = await httpGet(`${node.http}/readyz`, PATIENCE_MS);
  return { status: answer.status, reasons: JSON.parse(answer.text).reasons };
};

/** It takes no clients because the other nodes use another process. */
export const isSuperseded = async (node) =>
  (await readiness(node)).reasons.some((reason) => reason.startsWith(`superseded: another process runs as ${node.id}`));
