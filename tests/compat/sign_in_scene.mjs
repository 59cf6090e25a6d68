// What people have from a release with sign-in: tokens, links, and a list of boards on the node and in a file.
import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import { Cluster } from '../e2e/support/cluster.mjs';
import { run } from '../e2e/support/process.mjs';
import { ask } from '../e2e/support/revocations.mjs';
import { PROXY_PROOF, makeLink, post, prefixOf, writeProxySecret } from '../e2e/support/sign_in.mjs';
import { preloadShim, setClock } from '../faults/host.mjs';
import { STORAGE } from './scene.mjs';

/** @typedef {import('../e2e/support/cluster.mjs').Node} Node */

/** It signs the kept tokens, and protects nothing. */
const SECRET = 'the kept tokens of tests/compat were signed with this text';

/** The kept tokens expire, so tests run this long after the recording. */
const LATER_MS = 600_000;

/**
 * Sets the clock of the cluster's next processes to ten minutes after a recording. Returns its distance from the real one, in ms.
 * @param {Cluster} cluster
 * @param {number} recordedAt
 */
export async function turnBackClock(cluster, recordedAt) {
  const offsetMs = recordedAt + LATER_MS - Date.now();
  setClock(await preloadShim(cluster), offsetMs);
  return offsetMs;
}

/**
 * One node that signs people in, not yet started. Returns it with the commands that an operator runs there.
 * @param {string} [anonymous] as in cluster.yaml
 */
export async function createSignInCluster(anonymous) {
  const auth = { keys: '[{id: k1, algorithm: HS256, secret_file: token.secret}]', sign_in: '{key: k1, user_header: X-User}', ...(anonymous && { anonymous }) };
  const cluster = await Cluster.create({ nodes: 1, settings: { storage: STORAGE, trusted_proxies: '[127.0.0.1]', auth } });
  await writeFile(path.join(cluster.folder, 'token.secret'), SECRET, { mode: 0o600 });
  await writeProxySecret(cluster.folder);
  /** @param {string} program @param {...string} words */
  const command = async (program, ...words) => {
    const { code, stdout, stderr } = await run(program, words, { cwd: cluster.folder, env: cluster.env });
    assert.equal(code, 0, stderr);
    return stdout.trim();
  };
  /** @param {string} program @param {string} name @param {string[]} more */
  const invite = async (program, name, ...more) => (await command(program, 'invite', name, '--config', cluster.configFile, ...more)).split('#sign-in=')[1];
  return { cluster, command, invite };
}

/**
 * Lets the page's code in `web` merge a device's entries with its owner's list on the node. Returns the entries that the device then has.
 * @param {string} web
 * @param {Node} node
 * @param {string} token
 * @param {{ kind: string, name: string }[]} entries
 */
export async function syncDevice(web, node, token, entries) {
  const { synchronize } = await import(pathToFileURL(path.join(web, 'pages/list/list_merge.js')).href);
  const prefix = prefixOf(token);
  const list = `/channels/boards:${prefix.slice(0, -1)}/strokes`;
  const kept = new Map(entries.map((entry) => [`${entry.kind} ${entry.name}`, entry]));
  const nodes = {
    read: async () => JSON.parse((await ask(node, list, token)).text).strokes,
    isDeleted: async () => false,
    publish: async (stroke) => assert.equal((await ask(node, list, token, { client: `page${process.hrtime.bigint()}`, op: 1, ...stroke })).status, 201),
  };
  const change = async (places, changed) => {
    for (const place of places) {
      const id = `${place.kind} ${place.name}`;
      const entry = changed(kept.get(id), place);
      if (entry) kept.set(id, entry);
    }
  };
  await synchronize(prefix, nodes, { read: async () => [...kept.values()], change });
  return JSON.parse(JSON.stringify([...kept.keys()].sort().map((id) => kept.get(id))));
}

/**
 * Ms Lee has two devices and shares her boards, and Bob was revoked. Returns the cluster, whose node has stopped, and what they have.
 * @param {string} program
 * @param {string} web the folder with that release's pages
 */
export async function writeSignIn(program, web) {
  const { cluster, command, invite } = await createSignInCluster();
  const [node] = cluster.nodes;
  try {
    node.program = program;
    node.start();
    await node.ready();
    const renew = async (token) => (await post(`${node.http}/sign-in/renew`, token)).token;
    const admin = await command(program, 'token', '--key', 'token.secret', '--channel', '*=admin', '--ttl', '30d');

    const invitation = await invite(program, 'Ms Lee');
    const device = await renew(invitation);
    const prefix = prefixOf(invitation);
    const [channel, room] = [`drawing_${prefix}maths`, `${prefix}essay`];
    const reset = await makeLink(node, device, { channel, right: 'write' });
    const links = {
      view: await makeLink(node, device, { channel, right: 'read' }),
      edit: await makeLink(node, device, { channel, right: 'write', reset: true }),
      text: await makeLink(node, device, { room, right: 'write' }),
    };
    const byProxy = (await post(`${node.http}/sign-in`, undefined, '', { ...PROXY_PROOF, 'x-user': 'Ms Lee' })).token;

    const bob = await renew(await invite(program, 'Bob'));
    const bobsLink = await makeLink(node, bob, { channel: `drawing_${prefixOf(bob)}plan`, right: 'read' });
    await command(program, 'revoke', node.http, '--user', 'Bob', '--token', admin);

    const at = Date.now();
    const maths = { kind: 'board', name: `${prefix}maths`, addedAt: at, title: 'Maths', titledAt: at };
    const gone = { kind: 'pad', name: `${prefix}gone`, addedAt: at };
    await syncDevice(web, node, device, [maths, gone, { kind: 'text', name: room, addedAt: at, changedAt: at, title: 'Essay 永', titledAt: at }]);
    await syncDevice(web, node, byProxy, [
      { ...maths, title: 'Maths 7b', titledAt: at + 1, isPinned: true, pinnedAt: at + 1 },
      { ...gone, deletedAt: at + 1 },
      { kind: 'encrypted', name: `${prefix}marks`, addedAt: at },
    ]);
    const list = await syncDevice(web, node, device, []);
    assert.equal(list.length, 3);

    const { readList, writeList } = await import(pathToFileURL(path.join(web, 'pages/start/list_file.js')).href);
    const file = writeList([{ ...maths, token: links.edit, mayWrite: true, isPinned: true }, { kind: 'text', name: room, addedAt: at, token: links.text }]);
    const listFile = { text: await file.text(), entries: await readList(file) };

    assert.equal((await node.stop()).code, 0);
    const signedIn = { invitation, device, byProxy };
    return { cluster, seen: { at: Date.now(), prefix, channel, room, admin, signedIn, links, ended: { reset, bob, bobsLink }, list, listFile } };
  } catch (error) {
    await cluster.stop();
    throw error;
  }
}
