// A retry has stored a stroke twice. A removal of the second copy also holds for the first, when that returns with a node or a backup.
import assert from 'node:assert/strict';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import { read, readHistory } from '../../compat/scene.mjs';
import { SHORT_RETRIES, destroyDisks, exits, restore, startAll } from '../support/backups.mjs';
import { Cluster, inkmesh } from '../support/cluster.mjs';
import { run, until } from '../support/process.mjs';
import { removesOf } from '../support/removes.mjs';
import { requireTokens } from '../support/tokens.mjs';
import { Wire } from '../support/wire.mjs';

const TEXT = 'the retried text';

/** The strokes that a reader shows if it knows nothing of duplicates. */
const shown = (log) =>
  log.filter(({ data, origin, seq }) => data && !log.some(({ removes }) => removes?.[origin]?.some(([a, b]) => a <= seq && seq <= b)));
const strokesOf = (wire) => wire.received.flatMap((message) => (message.type === 'stroke' ? [message] : (message.strokes ?? [])));

const connect = (node, hello) => Wire.open(node.ws, { hello, token: node.cluster.adminToken });

async function subscriber(node, channel) {
  const wire = await connect(node, 'reader');
  await wire.ask({ type: 'subscribe', id: 1, channel });
  await wire.next(({ complete }) => complete);
  return wire;
}

/** A stroke is stored at the cut-off ws1, retried at ws2, acknowledged and removed. Then ws1 returns with the first copy. */
async function retryAndRemove(test, prepare) {
  const cluster = await Cluster.start({ relayed: true, prepare });
  test.after(() => cluster.stop());
  const [ws1, ws2, ws3] = cluster.nodes;
  const cases = [{ channel: 'erased' }, { channel: 'expunged', permanent: true }];
  for (const one of cases) one.cutOff = await subscriber(ws1, one.channel);
  const links = cluster.between([ws1]);
  for (const relay of links) relay.cut();
  for (const one of cases) {
    const { channel, permanent } = one;
    const publish = { type: 'publish', id: 1, channel, op: 1, data: TEXT };
    const first = await connect(ws1, channel);
    first.send(publish);
    one.origin = (await until('ws1 has stored the stroke', () => strokesOf(one.cutOff)[0])).origin;
    first.terminate();
    const second = await connect(ws2, channel);
    const { origin } = await second.ask({ ...publish, retry: true });
    assert.match(origin, /^ws2~/);
    const removes = { [origin]: [[1, 1]], ...(permanent && { [`${origin.split('~')[1]}~expunged`]: [[1, 1]] }) };
    assert.equal((await second.ask({ type: 'publish', id: 2, channel, op: 2, removes })).type, 'ack');
    one.following = await subscriber(ws3, channel);
  }
  for (const relay of links) relay.heal();

  for (const { channel, permanent, origin, cutOff, following } of cases) {
    const check = (log, reader) => assert.deepEqual(permanent ? log.filter(({ data }) => data) : shown(log), [], `${channel}: ${reader}`);
    for (const node of cluster.nodes) {
      for (const query of ['', '?removed=1']) {
        const { strokes } = await until(`${node.id} has both copies`, async () => {
          const page = await node.page(channel, query);
          return page.complete && page.cursor[origin] && Object.values(page.cursor).filter(Boolean).length > 1 && page;
        });
        check(strokes, `the history${query} at ${node.id}`);
      }
      check(strokesOf(await subscriber(node, channel)), `a replay at ${node.id}`);
    }
    for (const wire of [cutOff, following]) {
      await until('a removal names the first copy', () => strokesOf(wire).some(({ removes }) => removes?.[origin]));
    }
    check(strokesOf(following), 'a live subscriber');
  }
  for (const command of [['export'], ['tail', '--once']]) {
    const { stdout } = await until(`${command[0]} has a complete answer`, async () => {
      const result = await run(inkmesh, [...command, ws1.http, 'expunged', ...(cluster.adminToken ? ['--token', cluster.adminToken] : [])]);
      return result.code === 0 && result;
    });
    assert.ok(!stdout.includes(TEXT), stdout);
  }
}

it('no reader is left with the first copy, and none gets its text after a permanent removal', (test) => retryAndRemove(test));
it('no reader is left with the first copy if clients have tokens', (test) => retryAndRemove(test, requireTokens));

// The cluster has lost the first copy with a disk. So no node has ever had both, but the backup does.
describe('with both copies in a backup', () => {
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
});
