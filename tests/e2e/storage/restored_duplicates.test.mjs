// A retry has stored a stroke twice, and the cluster has lost the first copy with a disk. So no node has ever had both, but the backup does.
import assert from 'node:assert/strict';
import path from 'node:path';
import { after, before, it } from 'node:test';
import { read, readHistory } from '../../compat/scene.mjs';
import { SHORT_RETRIES, destroyDisks, exits, restore, startAll } from '../support/backups.mjs';
import { Cluster } from '../support/cluster.mjs';
import { removesOf } from '../support/removes.mjs';
import { Wire } from '../support/wire.mjs';

const CHANNELS = ['removed_before', 'expunged_before', 'removed_after', 'kept'];

let cluster;
let restored;
let folder;
/** The acknowledgements of the second copies, by channel. */
let retried;

async function publishAs(client, node, publishes) {
  const wire = await Wire.open(node.ws, { hello: client });
  const acks = {};
  for (const [id, fields] of publishes.entries()) {
    const ack = await wire.ask({ type: 'publish', id, op: 1, ...fields });
    assert.equal(ack.type, 'ack', ack.text);
    acks[fields.channel] = ack;
  }
  await wire.close();
  return acks;
}

const drawAt = (node) =>
  publishAs(
    'ann',
    node,
    CHANNELS.map((channel) => ({ channel, data: 'shape' })),
  );

const removeAt = (node, channel, options) =>
  publishAs('bob', node, [{ channel, removes: removesOf(retried[channel], options) }]);

/** The origins of the strokes that a reader gets with their data, and that no removal names. */
function originsIn({ strokes }) {
  const removed = new Set(strokes.flatMap(({ removes }) => Object.keys(removes ?? {})));
  return strokes.filter(({ data, origin }) => data !== undefined && !removed.has(origin)).map(({ origin }) => origin);
}

before(async () => {
  cluster = await Cluster.create({ nodes: 2, timerScale: 10, settings: { replicas: 2, ack: 1 } });
  folder = path.join(cluster.folder, 'backup');
  const [lost, survivor] = cluster.nodes;
  await startAll(cluster);
  await survivor.stop();
  await drawAt(lost);
  await exits(5, ['backup', lost.http, folder], SHORT_RETRIES);
  await destroyDisks([lost]);

  await startAll(cluster);
  retried = await drawAt(survivor);
  await removeAt(survivor, 'removed_before');
  await removeAt(survivor, 'expunged_before', { permanently: true });
  await exits(5, ['backup', survivor.http, folder]);

  restored = await Cluster.create({ nodes: 1, prefix: 'new', timerScale: 10 });
  await restore(folder, restored.nodes[0]);
  await startAll(restored);
});
after(() => Promise.all([cluster?.stop(), restored?.stop()]));

it('a restored node has both copies of a stroke that nobody has removed', async () => {
  assert.equal(originsIn(await read(restored.nodes[0], 'kept')).length, 2);
});

it('a removal from before the backup hides the first copy, too', async () => {
  assert.deepEqual(originsIn(await read(restored.nodes[0], 'removed_before')), []);
});

it('so does a removal after the restore', async () => {
  await removeAt(restored.nodes[0], 'removed_after');
  assert.deepEqual(originsIn(await read(restored.nodes[0], 'removed_after')), []);
});

it('after a permanent removal, neither the history nor an export has a copy', async () => {
  const { strokes } = await readHistory(restored.nodes[0], 'expunged_before');
  assert.equal(strokes.filter(({ data }) => data !== undefined).length, 0);
  assert.doesNotMatch((await exits(0, ['export', folder, 'expunged_before'])).stdout, /shape/);
  assert.match((await exits(0, ['export', folder, 'kept'])).stdout, /shape/);
});
