// A node with a lost disk gets its strokes back from its peers.
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { Checker } from '../support/checker.mjs';
import { Client } from '../support/client.mjs';
import { Cluster, inkmesh } from '../support/cluster.mjs';
import { PATIENCE_MS, run, until } from '../support/process.mjs';
import { completeHistory, eventually } from '../support/waits.mjs';

const CHANNELS = Array.from({ length: 12 }, (_, i) => `disk_${i}`);
const STROKES = 20;

let cluster;
before(async () => {
  // With three homes, each node stores every channel.
  cluster = await Cluster.start({ settings: { replicas: 3, ack: 2 } });
});
after(() => cluster?.stop());

it('a removed data folder is refilled from the peers, and no seq is used twice', async () => {
  const checker = new Checker();
  const authors = cluster.nodes.map((_, start) => new Client({ urls: cluster.urls, name: `d${start}`, start, watch: checker, silenceMs: PATIENCE_MS }));
  const draw = (authorsNow) => Promise.all(authorsNow.flatMap((author) => CHANNELS.flatMap((channel) =>
    Array.from({ length: STROKES / 4 }, (_, i) => author.publish(channel, { i, text: '画'.repeat(20) })))));
  await draw(authors);
  const lost = cluster.nodes[0];
  const before = (await lost.history(CHANNELS[0])).cursor;
  await lost.kill();
  await lost.removeData();
  await draw(authors.slice(1));
  lost.start();
  await lost.ready();

  const local = async (node) => (await node.status()).store.strokes;
  const expected = CHANNELS.length * (STROKES / 4) * 5;
  for (const node of cluster.nodes) {
    await eventually('the store is filled without subscribers', async () => assert.equal(await local(node), expected, node.id));
  }

  // The old clients have moved to other nodes, so a new client publishes through the restarted one.
  const fresh = new Client({ urls: [lost.ws], name: 'd_fresh', watch: checker });
  await draw([...authors, fresh]);
  const { histories } = await checker.finish(cluster.nodes);
  const after = histories.get(CHANNELS[0])[0].cursor;
  for (const [origin, seq] of Object.entries(before)) assert.ok(after[origin] >= seq, `${origin} kept`);
  const originsOfLost = Object.keys(after).filter((origin) => origin.startsWith(`${lost.id}~`));
  assert.equal(originsOfLost.length, 2, 'a restarted process has a new epoch');
  for (const author of [...authors, fresh]) await author.close();
});

it('the refilled node answers from its own store', async () => {
  const [lost, ...others] = cluster.nodes;
  const full = await completeHistory(others[0], CHANNELS[3]);
  for (const node of others) await node.kill();
  const page = await lost.history(CHANNELS[3]);
  assert.deepEqual(page.strokes.map((s) => [s.origin, s.seq, s.ts, s.data]), full.strokes.map((s) => [s.origin, s.seq, s.ts, s.data]));
  for (const node of others) node.start();
  await cluster.ready();
});

it('a node that was emptied says for whom it waits, until all are there', async () => {
  const [lost, witness, away] = cluster.nodes;
  await away.kill();
  await lost.kill();
  await lost.removeData();
  lost.start();
  await lost.ready();
  await eventually('it names the absent node', async () => {
    const { resync_reason: because, resync_waits_for: awaited } = await lost.status();
    assert.match(because, /^(new_or_lost|lost_epoch)$/, 'a peer may have told it already');
    assert.ok(awaited.includes(away.id), `${awaited}`);
    const samples = (await lost.metrics()).filter(({ name, value }) => name === 'inkmesh_peer_resync_pending' && value === 1);
    assert.deepEqual(samples.map(({ labels }) => labels.peer), awaited);
    // `inkmesh status` asks each node for its own problems.
    const { stdout } = await run(inkmesh, ['status', witness.http]);
    assert.match(stdout, new RegExp(`- ${lost.id} is resyncing its store \\((new or lost|lost epoch)\\).* compare its store with .*${away.id} \\((down|unknown)\\)`));
  });
  away.start();
  await cluster.ready();
  await until('it is whole', async () => !(await lost.status()).needs_resync);
  const whole = await lost.status();
  assert.deepEqual(whole.resync_waits_for, []);
  assert.ok(!('resync_reason' in whole));
  await eventually('inkmesh status says so', async () => assert.doesNotMatch((await run(inkmesh, ['status', witness.http])).stdout, /resyncing/));
});
