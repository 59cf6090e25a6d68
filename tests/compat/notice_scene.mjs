// Stores with a notice of a permanent removal, which one node with an extra copy has yet to read.
import assert from 'node:assert/strict';
import { Client } from '../e2e/support/client.mjs';
import { Cluster } from '../e2e/support/cluster.mjs';
import { until } from '../e2e/support/process.mjs';
import { removesOf } from '../e2e/support/removes.mjs';
import { completeHistory } from '../e2e/support/waits.mjs';
import { fileIdOf } from './in_place.mjs';
import { STORAGE } from './scene.mjs';

/** @typedef {import('../e2e/support/cluster.mjs').Node} Node */

/** Each drawing has one home, so any other copy is an extra one. */
export const ONE_HOME = { replicas: 1, ack: 1, storage: STORAGE };

/**
 * Draws in new drawings, until `home` is the home of one.
 * @param {Client} author
 * @param {Node} home
 */
export async function drawAtHome(author, home) {
  for (let number = 0; ; number += 1) {
    const channel = `drawing_${home.id}_${number}`;
    const ack = await author.publish(channel, { n: 1 });
    const { homes } = await until('the node names the homes', async () => JSON.parse((await home.get(`/status?channel=${channel}`)).text).channel);
    if (homes[0] === home.id) return { channel, ack };
  }
}

/**
 * ws1 removes a stroke permanently while ws3 is down. Returns the cluster, whose nodes have stopped, and the identity of each data.mdb.
 * @param {string} program
 */
export async function writeNotice(program) {
  const prepare = ({ nodes }) => nodes.forEach((node) => Object.assign(node, { program }));
  const cluster = await Cluster.start({ timerScale: 10, settings: ONE_HOME, prepare });
  const [home, witness, away] = cluster.nodes;
  const author = new Client({ urls: [home.ws] });
  try {
    const { channel, ack } = await drawAtHome(author, home);
    for (const node of [witness, away]) assert.equal((await completeHistory(node, channel)).strokes.length, 1);
    assert.equal((await away.stop()).code, 0);
    await author.publish(channel, undefined, removesOf(ack, { permanently: true }));
    await until('the notice has reached another extra copy', async () => (await witness.status()).deletions.strokes > 0);
    for (const node of [home, witness]) assert.equal((await node.stop()).code, 0);
    return { cluster, seen: { fileIds: await Promise.all(cluster.nodes.map(fileIdOf)) } };
  } catch (error) {
    await cluster.stop();
    throw error;
  } finally {
    await author.close();
  }
}
