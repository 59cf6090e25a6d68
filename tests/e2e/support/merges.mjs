// What the tests of `inkmesh restore FOLDER URL` and `inkmesh retire` share. Their clusters have tokens.
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { readFile, readdir } from 'node:fs/promises';
import path from 'node:path';
import { exits, startAll } from './backups.mjs';
import { Cluster } from './cluster.mjs';
import { ask } from './revocations.mjs';
import { requireTokens } from './tokens.mjs';
import { completeHistory } from './waits.mjs';

let ops = 0;

/** A healthy cluster that stops with the test. */
export async function startCluster(test, options = {}) {
  const cluster = await Cluster.create({ timerScale: 10, prepare: requireTokens, ...options });
  test.after(() => cluster.stop());
  await startAll(cluster);
  return cluster;
}

/** Runs a command with the cluster's admin token. */
export const asAdmin = (cluster, code, ...args) => exits(code, args, { INKMESH_TOKEN: cluster.adminToken });

/** Publishes a stroke over HTTP, and returns the acknowledgement. */
export async function draw(node, channel, data, removes) {
  const stroke = { client: 'author', op: ++ops, data, removes, retry: true };
  const { status, text } = await ask(node, `/channels/${channel}/strokes`, node.cluster.adminToken, stroke);
  assert.equal(status, 201, text);
  return JSON.parse(text);
}

/** The data of the strokes that a complete history has, in the order in which they were drawn. */
export async function dataIn(node, channel) {
  const { strokes } = await completeHistory(node, channel);
  return strokes.filter(({ data }) => data !== undefined).sort((a, b) => a.ts - b.ts).map(({ data }) => data);
}

/** The names and contents of a folder's files. */
export async function contentsOf(folder) {
  const hashOf = async (name) => createHash('sha256').update(await readFile(path.join(folder, name))).digest('hex');
  return Promise.all((await readdir(folder)).filter((name) => name !== 'lock.mdb').map(async (name) => [name, await hashOf(name)]));
}
