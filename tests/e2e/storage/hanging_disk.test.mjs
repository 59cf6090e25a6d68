// Real nodes whose flushes hang or are slow. tests/sim/hanging_disks_test.cpp has the rules.
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { preloadShim, setFlushes } from '../../faults/host.mjs';
import { Client } from '../support/client.mjs';
import { Cluster, inkmesh } from '../support/cluster.mjs';
import { run, until } from '../support/process.mjs';

const CHANNEL = 'drawing_on_a_bad_disk';

let cluster;
let bad;
let control;
let client;

const metric = async (node, name) => (await node.metrics()).find((one) => one.name === `inkmesh_${name}`).value;
const verdict = async () => JSON.parse((await run(inkmesh, ['status', cluster.nodes[1].http, '--check', '--json'])).stdout);

before(async () => {
  cluster = await Cluster.create({ nodes: 3 });
  [bad] = cluster.nodes;
  for (const node of cluster.others(bad)) node.start();
  control = await preloadShim(cluster);
  // With threads of its own, the server stops reading while the core is behind.
  bad.start(['--threads', '2']);
  await cluster.ready();
  // It does not leave a silent node by itself.
  client = new Client({ urls: cluster.urls, ackMs: 600_000, silenceMs: 600_000 });
  await client.subscribe(CHANNEL);
  await client.publish(CHANNEL, { x: 0 });
});
after(async () => {
  client?.end();
  await cluster?.stop();
});

it('a node whose disk hangs sends its clients away, names the disk, and takes clients again', async () => {
  setFlushes(control, 'hanging');
  // More than the core lets wait for its store before it stops reading.
  await Promise.all(Array.from({ length: 50 }, () => client.publish(CHANNEL, 'x'.repeat(30_000))));
  assert.notEqual(client.welcome.node, bad.id);

  const ready = await bad.get('/readyz');
  assert.equal(ready.status, 503);
  assert.deepEqual(JSON.parse(ready.text).reason_codes, ['disk_hangs']);
  assert.ok(!ready.text.includes(bad.dataFolder), 'strangers can read it');
  assert.equal((await bad.get('/healthz')).status, 200, 'a restart would not help');
  const posted = await fetch(`${bad.http}/channels/${CHANNEL}/strokes`, {
    method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify({ client: 'script', op: 1, data: 1 }),
  });
  assert.equal(posted.status, 503);
  assert.match(await posted.text(), /disk/);
  assert.equal(await metric(bad, 'disk_hangs'), 1);
  assert.ok((await metric(bad, 'disk_wait_seconds')) >= 2);
  assert.ok((await bad.log()).includes(`the disk with the store ${bad.dataFolder} hangs`));
  await until('the status names only the disk', async () => {
    const { problems } = await verdict();
    assert.equal(problems.length, 1, problems.join('\n'));
    return problems[0].startsWith(`The disk of ws1 (${bad.dataFolder}) hangs`);
  }, undefined, 500);

  setFlushes(control, 'good');
  await bad.ready();
  assert.equal((await bad.history(CHANNEL)).complete, true);
});

it('a slow disk is named, and no other node is blamed', async () => {
  setFlushes(control, 'slow', 700);
  await until('the status names only the disk', async () => {
    await Promise.all(Array.from({ length: 8 }, (_, i) => client.publish(`${CHANNEL}_${i}`, { i })));
    const { problems } = await verdict();
    assert.equal(problems.length, 1, problems.join('\n'));
    return problems[0].startsWith(`The disk of ws1 (${bad.dataFolder}) is slow`);
  }, undefined, 500);
  assert.ok((await bad.log()).includes(`the disk with the store ${bad.dataFolder} is slow`));
  const served = cluster.node(client.welcome.node);
  for (const name of ['ack', 'commit', 'loop_turn']) assert.ok((await metric(served, `${name}_duration_seconds_count`)) > 0, name);
});

it('a stop does not wait for a hanging disk', async () => {
  setFlushes(control, 'hanging');
  await until('the disk hangs', async () => (await metric(bad, 'disk_hangs')) === 1, undefined, 250);
  assert.equal((await bad.stop()).code, 70);
  assert.match(bad.child.stderr, /hangs, so the node ends without closing its store/);
});
