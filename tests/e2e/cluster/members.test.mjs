// The ordinary mistakes of operators lose no stroke: a copied cluster file, a shorter file with a restart, a retired server that boots, a reused
// address, a replaced machine, and the store of another cluster. The simulator has many more of their kinds (tests/sim/members_test.cpp).
import assert from 'node:assert/strict';
import { cp, rename } from 'node:fs/promises';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import { preloadShim, setFlushes } from '../../faults/host.mjs';
import { BackgroundLoad } from '../support/background_load.mjs';
import { Checker } from '../support/checker.mjs';
import { Client } from '../support/client.mjs';
import { Cluster, httpGet, inkmesh, Node } from '../support/cluster.mjs';
import * as merges from '../support/merges.mjs';
import { freePorts, run, until } from '../support/process.mjs';
import { ask, send } from '../support/revocations.mjs';
import { Issuer } from '../support/tokens.mjs';
import { completeHistory, deleteChannel, eventually, logged, reloadAll, withoutProblems } from '../support/waits.mjs';

const CHANNELS = Array.from({ length: 40 }, (_, i) => `drawing_${i}`);

async function draw(node, channels = CHANNELS) {
  const author = new Client({ urls: [node.ws] });
  await Promise.all(channels.map((channel) => author.publish(channel, { at: node.id })));
  await author.close();
}

async function assertStrokes(node, count) {
  for (const channel of CHANNELS) assert.equal((await completeHistory(node, channel)).strokes.length, count, `${node.id} ${channel}`);
}

/** Waits until `inkmesh status` is content, and returns what it prints. */
async function healthy(node, ...options) {
  const { code, stdout } = await run(inkmesh, ['status', node.http, '--wait', '55', ...options]);
  assert.equal(code, 0, stdout);
  return stdout;
}

const reports = (node, pattern) => eventually(`${node.id} reports ${pattern}`, async () => assert.match((await node.status()).problems.join('\n'), pattern));

async function restart(nodes) {
  await Promise.all(nodes.map((node) => node.child.stop()));
  for (const node of nodes) node.start();
}

describe('a test cluster beside the live one', () => {
  let live;
  let test;
  before(async () => {
    live = await Cluster.start();
    test = await Cluster.create();
    // The keys were copied together with the file, so they do not keep the clusters apart.
    test.settings.key_file = live.settings.key_file;
    test.keyOf = (id) => live.keyOf(id);
    await draw(live.nodes[0]);
  });
  after(() => Promise.all([live?.stop(), test?.stop()]));

  it('deletes nothing through a live address in its file, while a live node is off', async () => {
    await live.nodes[0].kill();
    await live.nodes[1].kill();
    await test.writeList([test.nodes[0], test.nodes[1], live.nodes[2]]);
    for (const node of test.nodes.slice(0, 2)) node.start();
    await reports(live.nodes[2], /ws3 refuses a process that connects as ws1/);
    await reports(test.nodes[0], /exchanges nothing with the process at the mesh address of ws3/);
    assert.equal((await httpGet(`${test.nodes[0].http}/readyz`)).status, 503);
    await test.writeConfig();
    await reloadAll(test.nodes.slice(0, 2));
    for (const node of [live.nodes[0], live.nodes[1], test.nodes[2]]) node.start();
    await Promise.all([healthy(live.nodes[2]), healthy(test.nodes[0])]);
    await draw(test.nodes[0]);
    for (const channel of CHANNELS.slice(0, 6)) await deleteChannel(test.nodes[0], channel);
    await assertStrokes(live.nodes[2], 1);
  });

  it('deletes nothing through its store on a live server', async () => {
    const [node, peer] = live.nodes;
    await Promise.all([node, ...test.nodes].map((each) => each.stop()));
    await rename(node.dataFolder, `${node.dataFolder}.right`);
    await cp(test.nodes[0].dataFolder, node.dataFolder, { recursive: true });
    node.start();
    await reports(peer, /refuses a process that runs as ws1.*belongs to another cluster/);
    await reports(node, /accepts no clients: other cluster/);
    await assertStrokes(peer, 1);
    await node.stop();
    await node.removeData();
    await rename(`${node.dataFolder}.right`, node.dataFolder);
  });

  it('may begin as a copy of one live store', async () => {
    const [copy] = test.nodes;
    await copy.removeData();
    await cp(live.nodes[0].dataFolder, copy.dataFolder, { recursive: true });
    await test.writeList([copy]);
    copy.start();
    assert.match(await healthy(copy), /Strokes may be missing.*ws2, ws3/);
    await assertStrokes(copy, 1);
    assert.notEqual((await copy.status()).cluster_id, (await live.nodes[1].status()).cluster_id);
  });
});

it('a node that was tried out alone joins the cluster, and one with drawings only on purpose', async (t) => {
  const cluster = await Cluster.create();
  t.after(() => cluster.stop());
  for (const node of cluster.nodes) {
    await cluster.writeList([node]);
    node.start();
    await node.ready();
    if (node.id !== 'ws3') await draw(node);
    await node.stop();
  }
  await cluster.writeConfig();
  const [first, second, third] = cluster.nodes;
  for (const node of [first, second]) node.start();
  await reports(second, /belongs to another cluster.*inkmesh restore/);
  await second.stop();
  const kept = `${second.dataFolder}.kept`;
  await rename(second.dataFolder, kept);
  for (const node of [second, third]) node.start();
  await healthy(first);
  await merges.asAdmin(cluster, 0, 'restore', kept, first.http, '--yes');
  await assertStrokes(third, 2);
});

it('a node that starts before it is listed is refused, and gets all strokes when the others restart with it and more replicas', async (t) => {
  const cluster = await Cluster.create({ settings: { replicas: 2, ack: 2 } });
  t.after(() => cluster.stop());
  const [first, second, added] = cluster.nodes;
  await cluster.writeList([first, second]);
  for (const node of [first, second]) node.start();
  await draw(first);
  const checker = new Checker();
  const load = new BackgroundLoad({ urls: [first.ws, second.ws], channels: ['meanwhile'], watch: checker });
  try {
    cluster.settings.replicas = 3;
    await cluster.writeConfig();
    added.start();
    await logged(added, /refuses this node's key/);
    await restart([first]);
    await reports(first, /The node list changes once ws2/);
    await restart([second]);
    await withoutProblems(cluster.nodes);
    await load.acknowledged(1);
    await load.stop();
    await checker.finish(cluster.nodes);
  } finally {
    await load.close();
  }
  await until('every node stores every stroke', async () => {
    const stored = await Promise.all(cluster.nodes.map(async (node) => (await node.status()).store.strokes));
    return stored.every((count) => count > CHANNELS.length && count === stored[0]);
  });
});

it('new nodes that cannot reach the only member acknowledge nothing until they have joined', async (t) => {
  const cluster = await Cluster.create();
  t.after(() => cluster.stop());
  const [first, second, old] = cluster.nodes;
  await cluster.writeList([old]);
  old.start();
  await old.ready();
  await draw(old);
  await old.stop();
  await cluster.writeConfig();
  for (const node of [first, second]) node.start();
  await until('the new nodes have met', async () => (await first.status()).peers[0].state === 'up');
  const drawn = draw(first, ['early']);
  await until('both have stored the stroke', async () => (await second.page('early')).strokes.length === 1);
  await until('the node says what it waits for', async () => /store is empty.*ws3/.test((await httpGet(`${first.http}/readyz`)).text));
  assert.equal((await first.status()).strokes.acks_waiting, 1);
  old.start();
  await drawn;
  await healthy(old);
  await assertStrokes(first, 1);
  assert.equal((await completeHistory(old, 'early')).strokes.length, 1);
});

it('no history is complete while an unlisted node connects', async (t) => {
  const cluster = await Cluster.create({ withoutKeys: 'an unlisted key is refused before the node can say who it is' });
  t.after(() => cluster.stop());
  const [first, second, unlisted] = cluster.nodes;
  unlisted.configFile = await cluster.writeList(cluster.nodes, path.join(cluster.folder, 'all.yaml'));
  await cluster.writeList([first, second]);
  for (const node of [first, second]) node.start();
  await completeHistory(first, CHANNELS[0]);
  unlisted.start();
  await logged(first, /is not on its node list/);
  await until('the unknown node may have further strokes', async () =>
    (await first.status()).cluster_files_differ && !(await first.page(CHANNELS[0])).complete);
});

describe('a file with three of five nodes, applied by restarts', () => {
  let cluster;
  let staying;
  let removed;
  let control;
  let oldFile;
  before(async () => {
    cluster = await Cluster.start({ nodes: 5 });
    [staying, removed] = [cluster.nodes.slice(0, 3), cluster.nodes.slice(3)];
    oldFile = await cluster.writeList(cluster.nodes, path.join(cluster.folder, 'old.yaml'));
    await draw(removed[0]);
    await healthy(staying[0]);
    await Promise.all(removed.map((node) => node.kill()));
    await cluster.writeList(staying);
    control = await preloadShim(cluster);
    await restart(staying);
  });
  after(() => cluster?.stop());

  const delayFlushes = (ms) => setFlushes(control, 'slow', ms);

  it('waits for the removed nodes, and calls nothing complete', async () => {
    await reports(staying[0], /waits for removed nodes that are down: ws4, ws5.*inkmesh give-up URL ws4 ws5/);
    await staying[0].ready();
    assert.equal((await run(inkmesh, ['status', staying[0].http, '--check'])).code, 4);
    const pages = await Promise.all(CHANNELS.map((channel) => staying[0].page(channel)));
    assert.deepEqual(pages.filter(({ complete }) => complete), []);
  });

  it('gives nodes up only when asked for exactly these, and says what may be missing', async () => {
    const giveUp = (...words) => run(inkmesh, ['give-up', staying[1].http, ...words]);
    await reports(staying[1], /waits for removed nodes/);
    assert.match((await giveUp('ws3', 'ws4', 'ws5', '--yes')).stderr, /ws2 does not wait for ws3/);
    assert.match((await giveUp('ws4', '--yes')).stderr, /ws5 is down too/);
    assert.equal((await giveUp('ws4', 'ws5')).code, 2, 'there is no terminal to ask at');
    assert.equal((await fetch(`${staying[1].http}/give-up?nodes=ws1`, { method: 'POST' })).status, 409);
    delayFlushes(500);
    assert.match((await giveUp('ws4', 'ws5', '--yes')).stdout, /about \d+ % of all drawings[^]*Given up: ws4, ws5/);
    // A crash of all nodes cannot undo what the command has reported.
    await Promise.all(staying.map((node) => node.kill()));
    delayFlushes(0);
    for (const node of staying) node.start();
    await Promise.all(staying.map((node) => node.ready()));
    assert.match((await giveUp('ws4', 'ws5')).stdout, /Given up before: ws4, ws5/);
    assert.match(await healthy(staying[0]), /Strokes may be missing, because these nodes were given up: ws4, ws5/);
  });

  it('tells these nodes when they boot with the old file, and is not disturbed', async () => {
    for (const node of removed) {
      node.configFile = oldFile;
      node.start();
    }
    for (const node of removed) {
      await reports(node, /was removed from the cluster/);
      await until(`${node.id} serves no reader`, async () => (await httpGet(`${node.http}/channels/${CHANNELS[0]}/strokes`)).status === 503);
    }
    await reports(staying[0], /ws4 was given up and is running again/);
    await completeHistory(staying[0], CHANNELS[0]);
  });

  it('gets their strokes back when they are listed again', async () => {
    await cluster.writeConfig();
    await reloadAll(staying);
    assert.doesNotMatch(await healthy(staying[0]), /given up/);
    await assertStrokes(staying[0], 1);
  });

  it('lets removed nodes hand over when all restart with the shorter file', async () => {
    await cluster.writeList(staying);
    for (const node of removed) node.configFile = undefined;
    await restart(cluster.nodes);
    for (const node of removed) {
      await until(`${node.id} has left, or the other one had all its strokes`, async () => (await node.status()).removed_by.length > 0);
      await node.kill();
    }
    await healthy(staying[0]);
    await assertStrokes(staying[2], 1);
  });

  it('takes a new node at the addresses of a dead one', async () => {
    const [first, second, dead] = staying;
    await dead.kill();
    dead.id = 'ws6';
    await cluster.writeList(staying);
    await reloadAll([first, second]);
    dead.start();
    await healthy(first);
    await assertStrokes(dead, 1);
  });
});

it('lets a removed node return although the node that told it is lost, and no other remembers that one', async (test) => {
  const cluster = await merges.startCluster(test);
  const becomesHealthy = (node) => merges.asAdmin(cluster, 0, 'status', node.http, '--wait', '55');
  const [returning, lost, emptied] = cluster.nodes;
  await merges.draw(returning, CHANNELS[0], 'kept');
  await becomesHealthy(returning);
  returning.configFile = await cluster.writeList(cluster.nodes, path.join(cluster.folder, 'old.yaml'));
  await returning.kill();
  await cluster.writeList([lost, emptied]);
  await reloadAll([lost, emptied]);
  await becomesHealthy(lost);
  returning.start();
  await reports(returning, /not in the cluster file of ws2, ws3.*add it to the cluster file on all servers/);

  await Promise.all(cluster.nodes.map((node) => node.kill()));
  await emptied.removeData();
  await cluster.writeList([returning, emptied]);
  returning.configFile = undefined;
  for (const node of [returning, emptied]) node.start();
  await reports(returning, /no longer lists ws2[^]*inkmesh give-up URL ws2/);
  await merges.asAdmin(cluster, 0, 'give-up', returning.http, 'ws2', '--yes');
  await becomesHealthy(returning);
  assert.deepEqual(await merges.dataIn(emptied, CHANNELS[0]), ['kept']);
});

describe('a node that was down while it was removed, in a cluster with node keys and tokens', () => {
  const HISTORY = '/channels/drawing_old/strokes';
  let cluster, admin, staying, retired, oldFile, oldDisk;

  before(async () => {
    cluster = await Cluster.create();
    [staying, retired] = [cluster.nodes.slice(0, 2), cluster.nodes[2]];
    const issuer = await Issuer.create(cluster.folder);
    admin = issuer.token({ '*': 'admin' });
    cluster.settings.auth = { keys: `[${issuer.yaml}]`, anonymous: '{"drawing_*": read}' };
    await cluster.writeConfig();
    oldFile = await cluster.writeList(cluster.nodes, path.join(cluster.folder, 'old.yaml'));
    for (const node of cluster.nodes) node.start();
    await healthy(staying[0], '--token', admin);
    assert.equal((await ask(retired, HISTORY, admin, { client: 'ann', op: 1, data: 'x' })).status, 201);
    await retired.stop();
    oldDisk = `${retired.dataFolder}.old`;
    await cp(retired.dataFolder, oldDisk, { recursive: true });
    await cluster.writeList(staying);
    await reloadAll(staying);
    await healthy(staying[0], '--token', admin);
  });
  after(() => cluster?.stop());

  async function assertServesNobody(file, reason) {
    retired.configFile = file;
    retired.start();
    await until(`its status says ${reason}`, async () => {
      const { code, stdout } = await run(inkmesh, ['status', retired.http, '--token', admin, '--one', '--check']);
      return code === 4 && reason.test(stdout);
    });
    await until('it is not ready', async () => (await httpGet(`${retired.http}/readyz`)).status === 503);
    assert.equal((await httpGet(`${retired.http}${HISTORY}`)).status, 503);
    assert.equal((await send(retired, HISTORY, admin, { client: 'ann', op: 2, data: 'x' })).status, 503);
    assert.equal((await send(retired, '/changes', admin)).status, 503);
    await healthy(staying[0], '--token', admin);
    // The next case begins without the notice.
    await retired.kill();
    await retired.removeData();
    await cp(oldDisk, retired.dataFolder, { recursive: true });
  }

  it('is told so with the old file', () => assertServesNobody(oldFile, /ws3 was removed from the cluster/));

  it('is told so with the new file, after the others have restarted', async () => {
    await restart(staying);
    await assertServesNobody(cluster.configFile, /ws3 was removed from the cluster/);
  });

  it('serves nobody although the others have new disks, and never knew its key', async () => {
    for (const node of staying) {
      await node.stop();
      await node.removeData();
      node.start();
      await healthy(staying[0], '--token', admin);
    }
    await assertServesNobody(oldFile, /do not list this node's key/);
  });
});

it('a machine with other addresses and an empty disk gets the strokes of the one it replaces, while people draw', async (t) => {
  const cluster = await Cluster.start({ settings: { replicas: 2, ack: 2 } });
  t.after(() => cluster.stop());
  const [first, old, third] = cluster.nodes;
  await draw(old);
  await old.stop();
  await old.removeData();
  await draw(first);

  const [client, gossip, mesh] = await freePorts(3);
  const replacement = new Node(cluster, old.id, client);
  replacement.gossipPort = gossip;
  replacement.meshPort = mesh;
  cluster.nodes[1] = replacement;
  cluster.configFile = path.join(cluster.folder, 'next.yaml');
  await cluster.writeConfig();
  replacement.start();
  for (const node of [first, third]) {
    await node.stop();
    // The third node does not know the new address yet: acknowledgements wait until the first one is back.
    const drawing = draw(node === first ? third : first);
    node.start();
    await node.ready();
    await drawing;
    await draw(replacement);
  }

  await until('the new machine has everything', async () => {
    const statuses = await Promise.all(cluster.nodes.map((node) => node.status()));
    return statuses.every((status) => !status.needs_resync && !status.cluster_files_differ && status.ready
      && status.peers.every((peer) => peer.state === 'up' && peer.lag_strokes === 0));
  });
  for (const node of cluster.nodes) await assertStrokes(node, 6);
  assert.ok((await replacement.status()).store.strokes > 0);
});
