// An acknowledgement is for this data: ops, keys and names that are used twice. tests/sim/clashes_test.cpp has partitions.
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { Drawing } from '../../../web/packages/client/inkmesh.js';
import { Cluster } from '../support/cluster.mjs';
import { answerOf, pageOf } from '../support/plain.mjs';
import { until } from '../support/process.mjs';
import { removesOf } from '../support/removes.mjs';
import { Issuer } from '../support/tokens.mjs';
import { Wire } from '../support/wire.mjs';

/** @type {Cluster} */
let cluster;

before(async () => {
  const prepare = async (/** @type {Cluster} */ made) => {
    const issuer = await Issuer.create(made.folder);
    made.settings.auth = { keys: `[${issuer.yaml}]`, anonymous: '{"*": write}' };
    made.adminToken = issuer.token({ '*': 'admin' });
  };
  cluster = await Cluster.start({ prepare, timerScale: 10, settings: { storage: { compact_after_minutes: 0 } } });
});
after(() => cluster?.stop());

it('each message with 201 is shown, although two nodes get its key at once', async () => {
  const wanted = [];
  for (let key = 0; key < 10; ++key) {
    await Promise.all(cluster.nodes.slice(0, 2).map(async (node) => {
      const data = `${key} at ${node.id}`;
      const { status, json } = await answerOf(node, 'chat/strokes', { body: { data }, headers: { 'idempotency-key': `${key}` } });
      if (status === 201) wanted.push(data);
      else assert.deepEqual([status, json.code, json.problem], [422, 'op_reused', 'key_reused']);
    }));
  }
  for (const node of cluster.nodes) {
    const drawing = new Drawing();
    drawing.add((await pageOf(node, 'chat', '')).strokes);
    for (const { strokes } of [drawing, await pageOf(node, 'chat', 'last=99&plain=1')]) {
      assert.deepEqual(strokes.map(({ data }) => data).sort(), wanted.sort(), node.id);
    }
  }
});

it('a compacted op is acknowledged only to a retry, also at a node without the drawing', async () => {
  const [first] = cluster.nodes;
  const post = (/** @type {typeof first} */ node, /** @type {string} */ channel, /** @type {object} */ body) =>
    answerOf(node, `${channel}/strokes`, { body: { client: 'script', op: 1, ...body } });
  const channels = ['a', 'b', 'c', 'd'];
  for (const channel of channels) await post(first, channel, { op: 2, removes: removesOf((await post(first, channel, { data: 1 })).json) });
  for (const channel of channels) {
    for (const node of cluster.nodes) {
      await until('it is compacted', async () => {
        const { status, json } = await post(node, channel, { data: 2 });
        assert.deepEqual([status, json.code], [409, 'op_reused']);
        return /was removed/.test(json.message);
      });
      assert.deepEqual((await post(node, channel, { data: 1, retry: true })).json, { channel, removed: true });
    }
  }
});

it("nobody can take a guest's name", async (test) => {
  const connect = async (/** @type {string} */ client) => {
    const wire = await Wire.open(cluster.urls[0]);
    test.after(() => wire.close());
    wire.send({ type: 'hello', client });
    return { wire, name: (await wire.next('welcome')).client };
  };
  const secret = 'abcdefghij0123456789';
  const guest = await connect(secret);
  assert.doesNotMatch(guest.name, /abcdefghij/);
  assert.equal((await connect(secret)).name, guest.name);
  assert.match((await connect('socketio:a.1')).name, /^socketio:a\.1/, 'its servers find each other by name');
  const publish = { type: 'publish', id: 1, channel: 'board', op: 1 };
  for (const client of [guest.name, guest.name.slice(0, -12)]) {
    assert.equal((await (await connect(client)).wire.ask({ ...publish, data: client, retry: true })).type, 'ack');
    assert.equal((await answerOf(cluster.nodes[1], 'board/strokes', { body: { client, op: 2, data: 0 } })).status, 201);
  }
  for (const op of [1, 2]) assert.equal((await guest.wire.ask({ ...publish, op, data: 'own' })).duplicate, undefined);
  const again = await answerOf(cluster.nodes[2], 'board/strokes', { body: { client: secret, op: 2, data: 'own', retry: true } });
  assert.equal(again.json.duplicate, true);
  const { strokes } = await pageOf(cluster.nodes[0], 'board', '');
  assert.deepEqual(strokes.filter(({ client }) => client === guest.name).map(({ data }) => data), ['own', 'own']);
});
