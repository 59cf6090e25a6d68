// docs/operating/backups.md and restore.md with tokens, node keys and a balancer: what a backup contains, and each way to restore it. The tests build on each other.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { cp, readdir, stat } from 'node:fs/promises';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import WebSocket from 'ws';
import { Editor } from '../../../web/packages/client/editor.js';
import { InkmeshClient } from '../../../web/packages/client/inkmesh_client.js';
import { request } from '../../compat/scene.mjs';
import { SHORT_RETRIES, copiedBy, countsIn, destroyDisks, exits, restore, startAll } from '../support/backups.mjs';
import { startHaproxy } from '../support/balancer.mjs';
import { byPaintingOrder, drawn } from '../support/checker.mjs';
import { Cluster, inkmesh } from '../support/cluster.mjs';
import { run, until } from '../support/process.mjs';
import { removesOf } from '../support/removes.mjs';
import { inSeconds, takes } from '../support/revocations.mjs';
import { filesWith } from '../support/store_files.mjs';
import { Issuer, makeCertificate } from '../support/tokens.mjs';
import { eventually } from '../support/waits.mjs';
import { docOf, docWith, updateOf } from '../support/yjs_documents.mjs';

const ROOM = '../team 7/notes';
/** It takes more than one page. */
const IMAGE = randomBytes(700_000);
const UNNAMED_FILE = Buffer.from('no stroke names this file');
const SECRETS = {
  stroke: 'secret-51c0',
  erased: 'secret-62d1',
  drawing: 'secret-73e2',
  file: 'secret-84f3',
  document: 'secret-95a4',
};

let cluster;
let issuer;
let balancer;
let url;
let env;
let folder;
/** A client with the user ann. */
let ann;
const acks = {};
const files = {};
/** What readers saw at the time of the last backup. */
let expected;

/** All clusters of this file have the same token secret. */
function createCluster(options) {
  const prepare = async (created) => {
    issuer ??= await Issuer.create(created.folder);
    created.settings.auth = { keys: `[${issuer.yaml}]` };
    created.adminToken = issuer.token({ '*': 'admin' }, { sub: 'operator', rooms: { '*': 'admin' } });
  };
  const settings = { storage: { compact_after_minutes: 0, map_size: '64MiB' }, limits: { publish_per_s: 100_000 } };
  return Cluster.create({ timerScale: 10, settings, prepare, ...options });
}

/** The manual's command, which restores NAME as NAME2. */
async function restoreOne(backup, name) {
  const pipe = `set -o pipefail; "$0" export "$1" ${name} | "$0" import ${url} ${name}2`;
  const { code, stderr } = await run('bash', ['-c', pipe, inkmesh, backup], { env });
  assert.equal(code, 0, stderr);
}

const connect = (node, sub) =>
  new InkmeshClient({ urls: [node.ws], WebSocket, token: issuer.token({ '*': 'admin' }, { sub }) });
const draw = (channel, data) => ann.publish(channel, data).acked;
const backUp = (code = 0, more = {}) => exits(code, ['backup', url, folder], { ...env, ...more });
const documentAt = (room) => `/documents/${encodeURIComponent(room)}`;
const dataOf = (strokes) => strokes.map(({ data }) => data);

const remove = (ack, options) => ann.publish(ack.channel, undefined, { removes: removesOf(ack, options) }).acked;

async function call(node, method, target, status, body) {
  const answer = await request(node.http + target, method, { body, token: node.cluster.adminToken });
  assert.equal(answer.status, status, `${node.id} ${method} ${target}: ${answer.text.slice(0, 200)}`);
  return answer;
}
const post = async (target, body) => JSON.parse((await call(cluster.nodes[1], 'POST', target, 201, body)).text);
const revoke = (jti) => post('/revocations', JSON.stringify({ jti, until: inSeconds(7_200) }));

function completePage(node, target) {
  return until(`${target} is complete at ${node.id}`, async () => {
    const page = JSON.parse((await node.get(target)).text);
    return page.complete && !page.more && page;
  });
}
const pictureAt = async (node, channel) => drawn((await completePage(node, `/channels/${channel}/strokes`)).strokes);
const historyAt = async (node) =>
  (await completePage(node, '/channels/plan/strokes?removed=1')).strokes
    .filter((stroke) => 'data' in stroke)
    .sort(byPaintingOrder);

function valuesAt(node, room) {
  return until(`${room} is complete at ${node.id}`, async () => {
    const { headers, bytes } = await call(node, 'GET', documentAt(room), 200);
    return headers.get('inkmesh-complete') === 'true' && docOf(bytes).getMap('values').toJSON();
  });
}

async function assertFile(node, channel, name, bytes) {
  assert.ok(
    (await call(node, 'GET', `/channels/${channel}/files/${name}`, 200)).bytes.equals(bytes),
    `${node.id} ${name}`,
  );
}

/** Strokes are compared with all their fields. */
async function assertRestored(nodes) {
  for (const node of nodes) {
    assert.deepEqual(await pictureAt(node, 'plan'), expected.picture, node.id);
    assert.deepEqual(await historyAt(node), expected.history, node.id);
    assert.deepEqual(await valuesAt(node, ROOM), { first: 1, second: 2 }, node.id);
    await assertFile(node, 'plan', files.image, IMAGE);
    await assertFile(node, 'only_a_file', files.unnamed, UNNAMED_FILE);
    for (const target of [
      '/channels/early/strokes',
      '/channels/mistake/strokes',
      `/channels/mistake/files/${files.secret}`,
      documentAt('minutes'),
    ])
      await call(node, 'GET', target, 410);
    const accepted = await Promise.all(
      ['early', 'late', 'other'].map((jti) => takes(node, issuer.token({ '*': 'read' }, { jti }))),
    );
    assert.deepEqual(accepted, [false, false, true], node.id);
  }
}

before(async () => {
  cluster = await createCluster();
  cluster.certificate = await makeCertificate(cluster.folder);
  await startAll(cluster);
  balancer = await startHaproxy(cluster);
  url = `https://${balancer.address}`;
  env = { INKMESH_TOKEN: cluster.adminToken, SSL_CERT_FILE: cluster.certificate.certificate };
  folder = path.join(cluster.folder, 'backup');
  ann = connect(cluster.nodes[0], 'ann');
});
after(async () => {
  ann?.close();
  await balancer?.child.stop();
  await cluster?.stop();
});

describe('a backup', () => {
  before(async () => {
    files.image = (await post('/channels/plan/files', IMAGE)).file;
    files.unnamed = (await post('/channels/only_a_file/files', UNNAMED_FILE)).file;
    files.secret = (await post('/channels/mistake/files', Buffer.from(SECRETS.file))).file;
    for (const data of ['kept', 'erased early', 'erased late', SECRETS.stroke, SECRETS.erased])
      acks[data] = await draw('plan', data);
    await post('/channels/plan/strokes', JSON.stringify({ client: 'back_end', op: 1, data: { image: files.image } }));
    await remove(acks['erased early']);
    await remove(acks[SECRETS.erased]);
    await draw('mistake', { text: SECRETS.drawing, image: files.secret });
    await remove(await draw('mistake', 'erased'));
    await post(documentAt(ROOM), updateOf(docWith('first', 1)));
    await post(documentAt('minutes'), updateOf(docWith('text', SECRETS.document)));
    await draw('early', 1);
    await call(cluster.nodes[0], 'DELETE', '/channels/early', 200);
    await revoke('early');
    for (const node of cluster.nodes) {
      await until(
        `${node.id} has the erased strokes only in its history`,
        async () => dataOf((await completePage(node, '/channels/plan/strokes')).strokes).filter(Boolean).length === 4,
      );
    }
  });

  it('needs a token with admin on *, and creates no folder without one', async () => {
    for (const token of ['', issuer.token({ '*': 'write' }), issuer.token({ plan: 'admin' })])
      assert.match((await backUp(1, { INKMESH_TOKEN: token })).stderr, /token/);
    assert.ok(!existsSync(folder));
  });

  it('has everything once, in files that only its owner can read', async () => {
    await backUp();
    const { 'in history': inHistory, ...counts } = await countsIn(folder);
    assert.deepEqual(counts, { drawings: 2, strokes: 5, documents: 2, files: 3, deletions: 1, revocations: 1 });
    assert.ok(inHistory >= 3);
    assert.equal((await stat(folder)).mode & 0o777, 0o700);
    assert.equal((await stat(path.join(folder, 'data.mdb'))).mode & 0o777, 0o600);
    for (const name of await readdir(folder)) assert.match(name, /^(data\.(mdb|hint)|lock\.mdb|inkmesh\.lock)$/);
  });

  it('copies only what has changed', async () => {
    assert.equal(copiedBy(await backUp()), 0);
    await draw('plan', 'added');
    await post(documentAt(ROOM), updateOf(docWith('second', 2)));
    await remove(acks['erased late']);
    await revoke('late');
    assert.equal(copiedBy(await backUp()), 4);
    await cp(path.join(folder, 'data.mdb'), `${folder}.old/data.mdb`);
  });

  it('loses the bytes of permanently removed strokes, also from its history', async () => {
    const secrets = [SECRETS.stroke, SECRETS.erased];
    assert.equal((await filesWith(folder, secrets)).length, secrets.length);
    for (const secret of secrets) await remove(acks[secret], { permanently: true });
    await backUp();
    assert.deepEqual(await filesWith(folder, secrets), []);
  });

  it('loses the bytes of deleted drawings, their files, and documents', async () => {
    // Files and documents are stored as Base64, whose characters depend on the position of the text.
    const inBase64 = (text) => [0, 1, 2].map((skipped) => btoa(text.slice(skipped, skipped + 9)));
    const forms = [SECRETS.drawing, SECRETS.file, SECRETS.document].map((text) => [text, ...inBase64(text)]);
    for (const texts of forms) assert.notDeepEqual(await filesWith(folder, texts), [], texts[0]);
    await call(cluster.nodes[0], 'DELETE', '/channels/mistake', 200);
    await call(cluster.nodes[0], 'DELETE', documentAt('minutes'), 200);
    await backUp();
    assert.deepEqual(await filesWith(folder, forms.flat()), []);
    assert.match((await exits(1, ['export', folder, 'mistake'])).stderr, /was deleted.*older generation/);
  });

  it('brings back a deleted drawing with its image, and a document, under new names', async () => {
    for (const name of ['mistake', 'yjs/minutes']) await restoreOne(`${folder}.old`, name);
    const node = cluster.nodes[2];
    assert.deepEqual(dataOf(await pictureAt(node, 'mistake2')), [{ text: SECRETS.drawing, image: files.secret }]);
    await assertFile(node, 'mistake2', files.secret, Buffer.from(SECRETS.file));
    assert.deepEqual(await valuesAt(node, 'minutes2'), { text: SECRETS.document });
    await exits(3, ['export', folder, 'misspelled']);
  });

  it('adds nothing when a restore is repeated later, also from a newer backup', async () => {
    await restoreOne(folder, 'plan');
    const node = cluster.nodes[2];
    const read = () => Promise.all([pictureAt(node, 'plan2'), pictureAt(node, 'mistake2'), valuesAt(node, 'minutes2')]);
    const restored = await read();
    const second = new Date().getSeconds();
    await until('the clock shows another second', () => new Date().getSeconds() !== second);
    for (const name of ['mistake', 'yjs/minutes']) await restoreOne(`${folder}.old`, name);
    await backUp();
    await restoreOne(folder, 'plan');
    assert.deepEqual(await read(), restored);
  });

  it('is complete while one node is down, but not while two are', async () => {
    const [ws1, ws2, ws3] = cluster.nodes;
    await ws3.kill();
    await draw('plan', 'while ws3 was down');
    await backUp();
    assert.match((await exits(0, ['export', folder, 'plan'])).stdout, /while ws3 was down/);
    await ws2.kill();
    await until('ws1 has noticed', async () => (await ws1.status()).peers.every(({ state }) => state !== 'up'));
    const { stderr } = await exits(5, ['backup', ws1.http, folder], { ...env, ...SHORT_RETRIES });
    assert.match(stderr, /MAY BE MISSING[^]*ws2 does not answer[^]*ws3 does not answer/);
    assert.match((await exits(0, ['backup', '--check', folder])).stdout, /^last run .*incomplete/m);
    assert.match((await exits(1, ['export', folder, 'unknown'])).stderr, /may also have missed unknown/);
  });
});

describe('a restore', () => {
  let clusterId;
  before(async () => {
    await startAll(cluster);
    const [node] = cluster.nodes;
    expected = { picture: await pictureAt(node, 'plan'), history: await historyAt(node) };
    assert.deepEqual(expected.picture.map(({ user }) => user).sort(), ['ann', 'ann', 'ann', 'operator']);
    assert.equal(expected.history.length, 6);
    clusterId = (await node.status()).cluster_id;
  });

  it('fills a smaller cluster with other names and keys', async (test) => {
    const other = await createCluster({ nodes: 2, prefix: 'new' });
    test.after(() => other.stop());
    for (const node of other.nodes) await restore(folder, node);
    await startAll(other);
    await assertRestored(other.nodes);
    assert.match((await exits(2, ['backup', other.nodes[0].http, folder], env)).stderr, /another cluster/);
    await exits(0, ['backup', other.nodes[0].http, `${folder}.new`], env);
    assert.deepEqual(await countsIn(`${folder}.new`), await countsIn(folder));
  });

  it('on one node fills a larger cluster, which then no longer needs that node', async (test) => {
    const other = await createCluster({ nodes: 4 });
    test.after(() => other.stop());
    const [first, ...rest] = other.nodes;
    await restore(folder, first);
    first.start();
    await until('the restored node runs', () => first.status());
    await startAll(other);
    assert.notEqual((await first.status()).cluster_id, clusterId);
    await destroyDisks([first]);
    await assertRestored(rest);
  });

  it('beside a surviving disk keeps what is newer, the cluster id and the backup folder', async () => {
    const [survivor, ...lost] = cluster.nodes;
    await draw('newer', 'after the backup');
    await call(survivor, 'DELETE', '/channels/mistake2', 200);
    await destroyDisks(lost);
    for (const node of lost) await restore(folder, node);
    await startAll(cluster);
    await assertRestored(cluster.nodes);
    for (const node of cluster.nodes) {
      assert.deepEqual(dataOf(await pictureAt(node, 'newer')), ['after the backup']);
      await call(node, 'GET', '/channels/mistake2/strokes', 410);
      assert.equal((await node.status()).cluster_id, clusterId);
    }
    // One replaced store at a time must not hide that both were replaced.
    await lost[1].stop();
    assert.match((await backUp(5)).stderr, /ws2 was replaced[^]*if only ws2.*ws3 had them/);
    await startAll(cluster);
    assert.match((await backUp(5)).stderr, /ws2.*ws3 was replaced/);
    await backUp();
  });

  describe('of all nodes, with their names and addresses,', () => {
    /** By how many strokes an open drawing is ahead of the backup. A removal may normally name strokes up to 1,000 ahead. */
    const AHEAD = [0, 2, 1_010];
    const editors = new Map();
    const problems = [];
    let feedCursor;

    before(async () => {
      for (const event of ['violation', 'refused', 'error'])
        ann.on(event, (...details) => problems.push([event, ...details]));
      for (const ahead of AHEAD) await draw(`ahead_${ahead}`, 'backed up');
      await backUp();
      for (const ahead of AHEAD) {
        const editor = new Editor(ann, `ahead_${ahead}`);
        editors.set(ahead, editor);
        await Promise.all(Array.from({ length: ahead }, (_, i) => draw(editor.channel, i)));
        await until('the client has all strokes', () => editor.strokes.length === 1 + ahead);
      }
      feedCursor = (await completePage(cluster.nodes[0], '/changes')).cursor;
      await destroyDisks(cluster.nodes);
      for (const node of cluster.nodes) await restore(folder, node);
      await startAll(cluster);
      ann.hurry();
    });

    it('has everything, under a new cluster id', async () => {
      await assertRestored(cluster.nodes);
      assert.match((await backUp(2)).stderr, /another cluster/);
    });

    it('resets the readers of the change feed', async () => {
      const { reset, changes } = await completePage(
        cluster.nodes[0],
        `/changes?cursor=${encodeURIComponent(JSON.stringify(feedCursor))}`,
      );
      assert.equal(reset, true);
      assert.ok(changes.some(({ channel }) => channel === 'plan'));
    });

    for (const ahead of AHEAD) {
      it(`lets a client continue that is ${ahead} strokes ahead, and erase its last stroke`, async () => {
        const editor = editors.get(ahead);
        const seen = [...editor.strokes];
        await post(`/channels/${editor.channel}/strokes`, JSON.stringify({ client: 'bob', op: 1, data: 'theirs' }));
        await until(
          'the client has resumed',
          () => editor.subscription.complete && editor.strokes.at(-1)?.data === 'theirs',
        );
        editor.erase([seen.pop()]);
        editor.draw('mine');
        await until('all publishes are answered', () => ann.state.waiting === 0);
        assert.deepEqual(problems.splice(0), []);
        await eventually('the client shows its edits', () =>
          assert.deepEqual(dataOf(editor.strokes), [...dataOf(seen), 'theirs', 'mine']),
        );
        assert.deepEqual(dataOf(await pictureAt(cluster.nodes[2], editor.channel)), [
          ...dataOf(seen.slice(0, 1)),
          'theirs',
          'mine',
        ]);
      });
    }
  });
});
