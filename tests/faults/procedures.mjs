// The procedures of docs/operating, step by step. When the manual changes, change them too.
import { rename, rm } from 'node:fs/promises';
import path from 'node:path';
import { inkmesh, keygen } from '../e2e/support/cluster.mjs';
import { Issuer } from '../e2e/support/tokens.mjs';
import { sh } from './lab.mjs';
import { restoreFolder, retire } from './merges.mjs';
import { eventually } from './operator.mjs';
import { zoneOf } from './setup.mjs';
import { Archive } from './workloads/archive.mjs';
import { ownStrokes } from './workloads/workload.mjs';

/** Long enough for the other nodes to finish a change without the node. */
const CUT_OFF_MS = 4_000;

/** The calls that a former member has not refused. */
export async function stillServed(host, channel) {
  const calls = [
    ['GET', '/readyz'],
    ['GET', `/channels/${channel}/strokes`],
    ['GET', '/documents/posted'],
    ['POST', '/channels/former_member/strokes', { client: 'late', op: 1, data: 1 }],
  ];
  const served = [];
  for (const [method, route, body] of calls) {
    const { status } = await host.call(route, { method, body });
    if (status >= 200 && status < 300) served.push(`${method} ${route}`);
  }
  return served;
}

/** Removed machines boot together, with the old or the new cluster file. Each must learn of its removal, and then serve nobody. */
async function bootFormerMembers(operator, hosts) {
  const { world, random } = operator;
  // A node that reaches no member cannot know (docs/reference/reliability.md).
  await operator.calm;
  await operator.status();
  for (const host of hosts) {
    const file = random.pick(['old', 'new']);
    await operator.step(`${host.id}: boots with the ${file} cluster file`);
    if (file === 'new') await world.configure(host);
    host.start();
  }
  for (const host of hosts) {
    await eventually(`${host.id} learns that it was removed`, async () => (await host.status()).removed_by.length > 0);
    const served = await stillServed(host, world.checker.channels[0]);
    if (served.length > 0) world.checker.violation(`${host.id} was removed, but answers ${served.join(', ')}`);
  }
}

/** Dead servers turn up after their removal, and `inkmesh retire` finds their nodes running or stopped. */
async function retireDead(operator, hosts) {
  if (operator.random.next() < 0.6) await bootFormerMembers(operator, hosts);
  for (const host of hosts) await retire(operator, host);
}

async function add(operator, [host]) {
  const { world } = operator;
  world.members.push(host);
  await operator.distribute();
  await operator.start(host);
  await operator.status();
  await world.directClients();
}

async function remove(operator, [host], { losesDisk, isCutOff }) {
  const { world, random } = operator;
  const before = world.members;
  world.unlist([host]);
  // The change begins when the last node has the file.
  const last = random.pick(isCutOff ? world.members : before);
  await operator.distribute(before.filter((other) => other !== last));
  await operator.step(`${last.id}: new cluster file, reload`);
  if (isCutOff) await operator.strike(operator.injector.cutOff(host, CUT_OFF_MS));
  await operator.reload(last);
  if (losesDisk) {
    // "If a node starts from an empty disk or a backup during a removal", the change may stop, and the operator starts over.
    await operator.calm;
    if ((await operator.inkmesh(['status', operator.url, '--wait', '30'])).code !== 0) {
      // A node that has crashed after it left stays down until it is listed again.
      const isDown = world.hasLeft(host);
      if (isDown) await operator.stop(host);
      world.members = before;
      await operator.distribute();
      if (isDown) await operator.start(host);
      else if (['left', 'dropped'].includes((await host.status()).list_change.stage)) await operator.restart(host);
      await operator.status();
      return remove(operator, [host], { losesDisk: false, isCutOff });
    }
  }
  // "You can skip step 3, because `retire` waits for the change."
  const skipsStatus = random.pick([true, false]);
  if (!skipsStatus) {
    await operator.status();
    await world.directClients();
  }
  await retire(operator, host);
  if (skipsStatus) await world.directClients();
}

async function removeDead(operator, [host]) {
  await operator.powerOff(host);
  operator.world.unlist([host]);
  await operator.distribute();
  await operator.status();
  await operator.world.directClients();
  await retireDead(operator, [host]);
}

async function giveUp(operator, hosts, { archive }) {
  const { world } = operator;
  await Promise.all(hosts.map((host) => operator.powerOff(host)));
  world.unlist(hosts);
  await operator.distribute();
  world.checker.excuseEarlierWrites();
  await operator.repeat(() => ['give-up', operator.url, ...hosts.map(({ id }) => id), '--yes']);
  await operator.status();
  await world.directClients();
  await archive.edit();
  await retireDead(operator, hosts);
  world.checker.requireAllWrites();
}

/** Makes a new key for a node. Returns its public key, and a function that installs the private key. */
async function newKey({ lab }, { id }) {
  const folder = path.join(lab.folder, 'new');
  return {
    publicKey: await keygen(id, folder),
    install: () => rename(path.join(folder, `${id}.key`), path.join(lab.folder, `${id}.key`)),
  };
}

async function replace(operator, [host]) {
  const { world, random } = operator;
  await random.pick([operator.stop, operator.powerOff]).call(operator, host);
  world.checker.mayLoseUnacknowledged(host.id);
  await host.replaceDisk();
  await host.changeAddress();
  if (random.pick([true, false])) {
    const { publicKey, install } = await newKey(world, host);
    host.publicKeys = [publicKey];
    await install();
  }
  await world.directClients();
  await operator.distribute();
  await operator.start(host);
  await operator.status();
}

/** A backup into a new folder, as the timer makes it. Returns the folder, and the tick at which the complete run began. */
async function backUp(operator) {
  const { world, random } = operator;
  const folder = path.join(world.lab.folder, 'backup');
  let backupBegan;
  await operator.step('back up');
  await operator.repeat(() => {
    backupBegan = world.checker.tick();
    return ['backup', '--config', random.pick(world.members).configFile, folder];
  });
  return { folder, backupBegan };
}

/** "Copy one node's store" */
async function copyStore(operator, host) {
  const folder = path.join(operator.world.lab.folder, 'backup');
  await operator.stop(host);
  await sh('cp', ['-r', host.dataFolder, folder]);
  await operator.start(host);
  return { folder };
}

/** The folder is older than some removals, deletions and revocations. In half of the rounds a node resyncs meanwhile. */
async function restore(operator, [host]) {
  const { random } = operator;
  const { folder } = await random.pick([backUp, copyStore])(operator, host);
  if (random.pick([true, false])) {
    await operator.powerOff(host);
    await host.replaceDisk();
    await operator.start(host);
  }
  await restoreFolder(operator, folder);
  await rm(folder, { recursive: true });
}

async function putBack(operator, [host]) {
  const { folder } = await copyStore(operator, host);
  const before = `${host.dataFolder}.before`;
  await operator.stop(host);
  operator.world.checker.mayLoseUnacknowledged(host.id);
  await rename(host.dataFolder, before);
  await sh('cp', ['-r', folder, host.dataFolder]);
  await sh('sync', ['-f', host.dataFolder]);
  host.wentBack = true;
  await operator.start(host, ['--restored']);
  await operator.status();
  await operator.at(host, 'delete the former store', () => sh('rm', ['-r', before, folder]));
}

/** No fault is active yet, so the other nodes can tell what their disks have. */
async function loseDisks(operator, hosts) {
  const { world } = operator;
  const { checker } = world;
  const archive = await Archive.create(operator, hosts);
  const { folder, backupBegan } = await backUp(operator);
  await archive.edit();
  await Promise.all(hosts.map((host) => operator.powerOff(host)));
  const at = checker.excuseEarlierWrites();
  const findSurvivors = (host) => [
    ...checker.channels.map(async (channel) => checker.strokesSurvive(channel, await ownStrokes(host, channel))),
    ...world.workloads.map((workload) => workload.findSurvivors?.(host)),
  ];
  const survivors = world.members.filter((host) => !hosts.includes(host));
  await Promise.all([...survivors.flatMap(findSurvivors), ...hosts.map((host) => host.replaceDisk())]);
  checker.recordLoss({ at, backupBegan });
  for (const host of hosts) Object.assign(host, { lostAt: at, wentBack: true });
  return { folder, archive };
}

async function restoreLostDisks(operator, hosts, { folder, archive }) {
  const { world } = operator;
  await Promise.all(hosts.map((host) => operator.start(host)));
  await archive.edit();
  // Otherwise the restore may begin before the nodes have noticed the loss. One zone alone acknowledges nothing with `ack_zones: 2`.
  const zones = new Set(hosts.map(({ id }) => zoneOf(id)));
  if (operator.random.pick([true, false]) && zones.size >= world.settings.ackZones) {
    await eventually('the status warns of the lost disks, and names the restore', async () => {
      const { stdout } = await operator.inkmesh(['status', operator.url]);
      return /STROKES MAY BE MISSING, because .* lost their disks.* inkmesh restore /.test(stdout);
    });
  }
  await restoreFolder(operator, folder);
  world.checker.requireAllWrites();
  for (const host of hosts) host.lostAt = 0;
  await rm(folder, { recursive: true });
}

async function moveStore(operator, [host]) {
  const copy = path.join(operator.world.lab.folder, 'moved');
  await operator.stop(host);
  await sh('cp', ['-a', '--sparse=always', host.dataFolder, copy]);
  await host.replaceDisk();
  await sh('cp', ['-a', '--sparse=always', copy, host.dataFolder]);
  await sh('sync', ['-f', host.dataFolder]);
  await rm(copy, { recursive: true });
  await operator.start(host);
  await operator.status();
  await operator.repeat(() => ['verify', host.admin]);
}

async function rotateNodeKey(operator, [host]) {
  const { publicKey, install } = await newKey(operator.world, host);
  host.publicKeys.push(publicKey);
  await operator.distribute();
  await operator.restart(host, install);
  host.publicKeys = [publicKey];
  await operator.distribute();
  await operator.status();
}

async function rotateTokenKey(operator) {
  const { world } = operator;
  const { access } = world;
  const token = access.token();
  const next = await Issuer.create(world.lab.folder, `k${Number(access.signer.id.slice(1)) + 1}`);
  access.issuers.push(next);
  await operator.distribute();
  await operator.status();
  access.signer = next;
  // This stands for the expiry of the old tokens.
  for (const client of world.clients) client.cut();
  access.issuers = [next];
  await operator.distribute();
  await operator.calm;
  await operator.status();
  for (const host of world.members) {
    await eventually(
      `${host.id} refuses the old key`,
      async () => (await host.call('/channels', { token })).status === 401,
    );
  }
}

async function upgrade(operator, [host]) {
  await operator.step(`${host.id}: install the new release`);
  host.program = inkmesh;
  await operator.restart(host);
  await operator.status();
  if (operator.world.members.some(({ program }) => program !== inkmesh)) return;
  const [version] = /\d+\.\d+\.\d+\S*/.exec(await sh(inkmesh, ['--version']));
  await operator.status({
    jq: ({ verdict, nodes }) => verdict === 'ok' && nodes.every(({ status }) => status.version === version),
  });
}

/**
 * summary: one line for --list. run(operator, hosts, round): the steps. isPossible(settings): whether a run can choose it. removes: its
 * nodes leave the cluster. allowsDiskLoss: the promises still hold if a fault loses a disk meanwhile. They do not if the procedure itself
 * takes a disk away, beside a node that joins (docs/reference/reliability.md), or for all such faults at the previous release.
 * beforeFaults(operator, hosts): first steps, whose result is added to the round.
 */
export const PROCEDURES = {
  none: { summary: 'only faults', run: async () => {}, allowsDiskLoss: true, hasNoSubject: true },
  add: { summary: 'add a node', run: add },
  remove: { summary: 'remove a running node, and retire it', run: remove, removes: true, allowsDiskLoss: true },
  remove_dead: { summary: 'remove a dead node, and retire it when it turns up', run: removeDead, removes: true },
  give_up: {
    summary: 'give up two dead nodes, and retire them when they turn up',
    beforeFaults: async (operator, hosts) => ({ archive: await Archive.create(operator, hosts) }),
    run: giveUp,
    removes: true,
  },
  replace: { summary: 'replace a machine: a new address, an empty disk, and perhaps a new key', run: replace },
  restore: { summary: "restore a backup, or a copy of a node's store, into the running cluster", run: restore },
  lose_disks: {
    summary: 'lose `ack` or more disks at once, let people draw on, and restore a backup',
    beforeFaults: loseDisks,
    run: restoreLostDisks,
  },
  put_back: { summary: "put an earlier copy in place of a node's store", run: putBack },
  move_store: { summary: 'move a store to another disk', run: moveStore },
  node_key: {
    summary: "replace a node's key",
    run: rotateNodeKey,
    isPossible: ({ keys }) => keys,
    allowsDiskLoss: true,
  },
  token_key: {
    summary: 'rotate the key that signs tokens',
    run: rotateTokenKey,
    isPossible: ({ tokens }) => tokens,
    allowsDiskLoss: true,
    hasNoSubject: true,
  },
  upgrade: { summary: 'a rolling upgrade from the previous release', run: upgrade },
};
