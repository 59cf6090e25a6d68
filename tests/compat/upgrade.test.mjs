// A cluster of the last release is upgraded one node after the other while people draw. Old and new nodes are one cluster. Then each node
// returns to the last release with the same store.
import assert from 'node:assert/strict';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import { BackgroundLoad } from '../e2e/support/background_load.mjs';
import { Checker } from '../e2e/support/checker.mjs';
import { Client } from '../e2e/support/client.mjs';
import { Cluster, inkmesh } from '../e2e/support/cluster.mjs';
import { followFeed } from '../e2e/support/listings.mjs';
import { run, until } from '../e2e/support/process.mjs';
import { removesOf } from '../e2e/support/removes.mjs';
import { ask, inSeconds, refuses, takes } from '../e2e/support/revocations.mjs';
import { requireTokens } from '../e2e/support/tokens.mjs';
import { docOf, fetchUpdate, nested, noise } from '../e2e/support/yjs_documents.mjs';
import { HocuspocusPerson, sameText } from '../e2e/support/yjs_people.mjs';
import { change, healthy, inkmeshReleased, latest } from './released.mjs';
import { call, fileName, read, readHistory } from './scene.mjs';

const CHANNELS = Array.from({ length: 6 }, (_, i) => `rolling_${i}`);
const PICTURES = { prefix: 'picture_' };

/** All running nodes see each other, with one version of the mesh protocol. */
async function assertOneCluster(nodes) {
  for (const node of nodes) {
    await until(`${node.id} sees all others`, async () => {
      const { peers } = await node.status();
      return peers.filter(({ state, other_mesh_version: other }) => state === 'up' && other === 0).length === nodes.length - 1;
    });
    const { mesh_version: version, cluster_files_differ: differ, forks } = await node.status();
    assert.deepEqual([version, differ, forks], [7, false, 0], node.id);
  }
}

const complete = (nodes, channels) => until('histories are complete everywhere', async () => {
  for (const node of nodes) {
    if ((await node.status()).needs_resync) return false;
    for (const channel of channels) if (!(await node.page(channel)).complete) return false;
  }
  return true;
});

/**
 * The history has both removals of a picture, and no other stroke was removed. A node may repeat the permanent removal under its own
 * origin, and origins come in any order.
 */
function assertRemovals(history, { first, removal, third, permanent }) {
  const removals = history.filter((entry) => entry.removes && !('first' in entry));
  const entryOf = ({ origin, seq }) => removals.find((entry) => entry.origin === origin && entry.seq === seq);
  assert.deepEqual(entryOf(removal)?.removes, removesOf(first));
  assert.ok(entryOf(permanent), 'the history has the permanent removal');
  for (const { removes } of removals.filter((entry) => entry !== entryOf(removal))) {
    const listed = Object.entries(removes).filter(([key]) => !/~(outdated|finished|resolved|original)$/.test(key));
    assert.deepEqual(Object.fromEntries(listed), removesOf(third, { permanently: true }));
  }
}

describe(`a rolling upgrade from ${latest.name}, and the way back`, () => {
  let cluster;
  let drawing;
  let clusterId;
  let text = '';
  const photo = noise(200_000); // several strokes
  const readers = [];
  const checker = new Checker();
  const pictures = []; // of each step: a removal, a permanent removal, a deletion and an image

  before(async () => {
    cluster = await Cluster.create({ settings: { replicas: 2, ack: 2, storage: { compact_after_minutes: 0 } } });
    for (const node of cluster.nodes) {
      node.program = inkmeshReleased;
      node.start();
    }
    await cluster.ready();
    clusterId = await until('the cluster has an id', async () => (await cluster.nodes[0].status()).cluster_id);
    drawing = new BackgroundLoad({ urls: cluster.urls, channels: CHANNELS, watch: checker });
    for (const start of [0, 1, 2]) {
      const reader = new Client({ urls: cluster.urls, name: `reader${start}`, start, watch: checker, keepStrokes: false });
      readers.push(reader);
      await Promise.all(CHANNELS.map((channel) => reader.subscribe(channel)));
    }
  });
  after(async () => {
    await drawing?.close();
    for (const reader of readers) await reader.close();
    await cluster?.stop();
  });

  /** Old and new nodes must agree on all that is stored, not only on strokes. */
  async function drawPicture(at) {
    const name = `picture_${pictures.length}`;
    const gone = `gone_${pictures.length}`;
    const bytes = Buffer.from(`image ${name}`.repeat(1_000));
    const [here, there] = [cluster.nodes[at], cluster.nodes[(at + 1) % 3]];
    const author = new Client({ urls: [here.ws], name });
    const first = await author.publish(name, { n: 1 });
    await author.publish(name, { n: 2 });
    const removal = await author.publish(name, undefined, removesOf(first));
    const third = await author.publish(name, { n: 3 });
    const permanent = await author.publish(name, undefined, removesOf(third, { permanently: true }));
    await author.publish(gone, { n: 1 });
    await author.close();
    assert.equal((await call(here, 'POST', `${name}/files`, { body: bytes })).status, 201);
    assert.equal((await call(there, 'DELETE', gone)).status, 200);
    pictures.push({ name, gone, bytes, acks: { first, removal, third, permanent } });
  }

  async function assertPictures() {
    for (const node of cluster.nodes) {
      for (const { name, gone, bytes, acks } of pictures) {
        const where = `${node.id} ${name}`;
        await until(`${where} has its drawing and its history`, async () => {
          const [{ strokes }, history] = [await read(node, name), await readHistory(node, name)];
          const dataOf = (entries) => entries.flatMap(({ data }) => data ?? []);
          assert.deepEqual([dataOf(strokes), dataOf(history.strokes)], [['{"n":2}'], ['{"n":1}', '{"n":2}']]);
          assertRemovals(history.strokes, acks);
          return true;
        }, 150_000, 250);
        assert.equal(fileName((await call(node, 'GET', `${name}/files/${fileName(bytes)}`)).bytes), fileName(bytes), where);
        await until(`${node.id} has deleted ${gone}`, async () => (await call(node, 'GET', `${gone}/strokes`)).status === 410);
      }
    }
  }

  /** People at this node and the next one, which may run another release, edit one document. */
  async function editDocument(at) {
    const people = await Promise.all([at, (at + 1) % 3].map((place) => new HocuspocusPerson(cluster, place, 'plan').synced()));
    people[0].doc.getMap('values').set('photo', photo);
    people[1].doc.getMap('values').set('tree', nested(65));
    // Enough edits for a merge.
    for (let i = 0; i < 12; ++i) {
      text += `${i} `;
      people[i % 2].write(`${i} `);
      await sameText(people, (found) => found === text);
    }
    for (const person of people) await person.saved();
    for (const person of people) person.leave();
  }

  async function assertDocument(node) {
    await until(`${node.id} has the document`, async () => {
      const doc = docOf(await fetchUpdate(node, 'plan'));
      assert.equal(doc.getText('text').toString(), text);
      assert.equal(Buffer.compare(doc.getMap('values').get('photo'), photo), 0);
      assert.deepEqual(doc.getMap('values').get('tree'), nested(65));
      return true;
    }, undefined, 250);
  }

  for (const [title, program] of [['upgraded', inkmesh], ['downgraded', inkmeshReleased]]) {
    it(`each node is ${title} while people draw`, async () => {
      const { cursor } = await followFeed(cluster.nodes[0], {}, PICTURES);
      for (const [at, node] of cluster.nodes.entries()) {
        await change(node, program);
        await assertOneCluster(cluster.nodes);
        await drawPicture(at);
        await editDocument(at);
        await healthy(node);
      }
      await complete(cluster.nodes, CHANNELS);
      await assertPictures();
      for (const node of cluster.nodes) await assertDocument(node);
      for (const node of cluster.nodes) assert.equal((await node.status()).cluster_id, clusterId, node.id);
      const { changes, reset } = await followFeed(cluster.nodes[0], cursor, PICTURES);
      assert.deepEqual(pictures.slice(-3).filter(({ name }) => !changes.some(({ channel }) => channel === name)), []);
      assert.equal(reset, false);
    });
  }

  it('every acknowledged stroke is everywhere, and no reader got one twice', async (t) => {
    await until('people have drawn enough', () => drawing.acks.length > 100);
    const published = await drawing.stop();
    const { deliveries } = await checker.finish(cluster.nodes);
    t.diagnostic(`${published} strokes, ${deliveries} deliveries`);
  });
});

it('a revocation holds at each step of an upgrade and a downgrade, whichever release took it', async (test) => {
  const prepare = async (created) => {
    await requireTokens(created);
    for (const node of created.nodes) node.program = inkmeshReleased;
  };
  const cluster = await Cluster.start({ nodes: 2, settings: { ack: 2 }, prepare });
  test.after(() => cluster.stop());
  const { issuer, adminToken, nodes } = cluster;
  const revoked = [];
  for (const program of [inkmesh, inkmeshReleased]) {
    for (const changed of nodes) {
      await change(changed, program);
      await healthy(changed, adminToken);
      for (const node of nodes) {
        const sub = `user_${revoked.length}`;
        revoked.push(issuer.token({ '*': 'write' }, { sub }));
        const answer = await ask(node, '/revocations', adminToken, { sub, before: inSeconds(1), until: inSeconds(3600) });
        assert.equal(JSON.parse(answer.text).copies, 2, answer.text);
      }
      for (const node of nodes) {
        for (const token of revoked) await refuses(node, token);
        assert.equal(await takes(node, adminToken), true);
      }
    }
  }
});

it('a freeze deletes nothing at the last release, and holds at a node that has stored it with that release', async (test) => {
  const prepare = async (created) => {
    await requireTokens(created);
    created.nodes[1].program = inkmeshReleased;
  };
  const cluster = await Cluster.start({ nodes: 2, settings: { ack: 2 }, prepare });
  test.after(() => cluster.stop());
  const { issuer, adminToken, nodes } = cluster;
  const writer = issuer.token({ '*': 'write' });
  const draw = (node) => until(`${node.id} answers`, async () => {
    const { status } = await ask(node, '/channels/plan/strokes', writer, { data: 1 });
    return status !== 503 && status;
  });
  assert.equal(await draw(nodes[0]), 201);
  for (const action of ['freeze', 'unfreeze', 'freeze']) assert.equal((await ask(nodes[0], `/channels/plan/${action}`, adminToken, {})).status, 200);
  assert.deepEqual([await draw(nodes[0]), await draw(nodes[1])], [429, 201]);

  const headers = { authorization: `Bearer ${adminToken}` };
  const folder = path.join(cluster.folder, 'backup');
  const backup = await run(inkmeshReleased, ['backup', nodes[1].http, folder], { env: { INKMESH_TOKEN: adminToken } });
  assert.equal(backup.code, 0, backup.stderr);
  const exported = await run(inkmeshReleased, ['export', folder, 'plan']);
  assert.equal(exported.stdout.match(/"data":1/g)?.length, 2, exported.stderr);

  for (const [node, program, status] of [[nodes[1], inkmesh, 429], [nodes[0], inkmeshReleased, 201]]) {
    await change(node, program);
    await healthy(node, adminToken);
    assert.equal(await draw(node), status);
  }
  for (const node of nodes) assert.equal((await (await fetch(`${node.http}/channels/plan/strokes`, { headers })).json()).strokes.length, 3);
});

describe(`a shorter file together with the upgrade from ${latest.name}`, () => {
  let cluster;
  after(() => cluster?.stop());

  it('lets the removed nodes hand off their strokes, because the stores remember the former list', async () => {
    cluster = await Cluster.create({ nodes: 4 });
    for (const node of cluster.nodes) {
      node.program = inkmeshReleased;
      node.start();
    }
    await cluster.ready();
    await complete(cluster.nodes, []);
    const channels = Array.from({ length: 30 }, (_, i) => `drawing_${i}`);
    const author = new Client({ urls: [cluster.nodes[3].ws] });
    await Promise.all(channels.map((channel) => author.publish(channel, 1)));
    await author.close();
    await Promise.all(cluster.nodes.map((node) => node.stop()));
    await cluster.writeList(cluster.nodes.slice(0, 2));
    for (const node of cluster.nodes) {
      node.program = inkmesh;
      node.start();
    }
    const [first] = cluster.nodes;
    await healthy(first);
    await Promise.all(cluster.nodes.slice(2).map((node) => node.kill()));
    for (const channel of channels) assert.equal((await read(first, channel)).strokes.length, 1, channel);
  });
});
