// An app keeps versions of its text with `gc: false` and snapshots. With the rule `keep_deleted`, old versions keep their deleted words.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import * as Y from 'yjs';
import { Cluster, inkmesh } from '../support/cluster.mjs';
import { run, until } from '../support/process.mjs';
import { docOf, fetchUpdate, postUpdate } from '../support/yjs_documents.mjs';
import { ALL_CLIENTS, leave, openPage } from '../support/yjs_pages.mjs';
import { mostOf } from '../support/yjs_scenes.mjs';

const ROOM = 'notes/plan';
/** At this rate, a node stores 400 edits of a connection at once, and joins those that follow. */
const PUBLISH_PER_S = 40;
const LETTERS = 450;

let cluster;
/** The content of each version, as its author saw it. */
const versions = [];

const withHistory = () => new Y.Doc({ gc: false });
const contentOf = (doc) => ({ text: doc.getText('text').toString(), card: doc.getMap('values').get('card')?.toJSON() });

/** Each version as a page shows it that has this document. */
const versionsIn = (doc) => doc.getArray('versions').map((bytes) => contentOf(Y.createDocFromSnapshot(doc, Y.decodeSnapshot(bytes))));

/** Replaces the text and a nested type, and keeps that as a version in the document. */
function writeVersion({ doc, text, values }, words) {
  text.delete(0, text.length);
  text.insert(0, words);
  values.set('card', new Y.Map([['title', new Y.Text(`card of ${words}`)]]));
  doc.getArray('versions').push([Y.encodeSnapshot(Y.snapshot(doc))]);
  return contentOf(doc);
}

/** Newcomers with these clients, and a back end, get all versions at each node. */
async function assertVersions(room, clients = ['y-websocket-3.1']) {
  for (const node of cluster.nodes) {
    for (const client of clients) {
      const page = await openPage(client, node, room, { doc: withHistory() }).synced();
      await until('all versions', () => page.doc.getArray('versions').length === versions.length);
      assert.deepEqual(versionsIn(page.doc), versions, `${client} at ${node.id}`);
      page.leave();
    }
    assert.deepEqual(versionsIn(docOf(await fetchUpdate(node, room), withHistory())), versions, `GET at ${node.id}`);
  }
}

/** The merges of all nodes. */
async function merges() {
  const statuses = await Promise.all(cluster.nodes.map((node) => node.status()));
  return statuses.reduce((sum, status) => sum + status.documents.merges, 0);
}

/** Runs a command until it succeeds, and returns its messages. */
const succeeds = (...args) => until(args.join(' '), async () => {
  const { code, stderr } = await run(inkmesh, args, { cwd: cluster.folder });
  assert.equal(code, 0, stderr);
  return { stderr };
});

describe('old versions keep their deleted words', () => {
  before(async () => {
    const settings = { documents: '[{rooms: "notes/*", keep_deleted: true}]', limits: { publish_per_s: PUBLISH_PER_S } };
    cluster = await Cluster.start({ nodes: 2, timerScale: 10, settings });
  });
  after(() => cluster?.stop());

  it('when they were written with each client, in joined edits, and without a connection', async () => {
    const authors = await Promise.all(ALL_CLIENTS.map((client, i) => openPage(client, cluster.nodes[i % 2], ROOM, { doc: withHistory() }).saved()));
    const haveAll = () => until('all have the version', () => authors.every(({ doc }) => doc.getArray('versions').length === versions.length));
    for (const [i, author] of authors.entries()) {
      versions.push(writeVersion(author, `draft ${i}`));
      await haveAll();
    }
    const author = authors.at(-1);
    for (let i = 0; i < LETTERS; ++i) author.write('x');
    for (const words of ['joined', 'joined again']) versions.push(writeVersion(author, words));
    await haveAll();
    author.provider.disconnect();
    for (const words of ['offline', 'offline again']) versions.push(writeVersion(author, words));
    author.provider.connect();
    await haveAll();
    await assertVersions(ROOM, ALL_CLIENTS);
    leave(...authors);
  });

  it('after a merge', async () => {
    await until('a merge', async () => (await merges()) > 0, undefined, 100);
    await until('the merged strokes leave the disks', async () => (await mostOf(cluster, (status) => status.store.strokes)) < 20, undefined, 100);
    await assertVersions(ROOM);
  });

  it('after a back end without history has posted its copy, and a page without history has edited', async () => {
    const copy = docOf(await fetchUpdate(cluster.nodes[0], ROOM));
    copy.getText('text').insert(0, 'posted ');
    assert.equal((await postUpdate(cluster.nodes[1], ROOM, Y.encodeStateAsUpdate(copy))).status, 201);
    const earlier = await merges();
    const page = await openPage('provider-4.8', cluster.nodes[0], ROOM, { doc: copy }).saved();
    for (let i = 0; i < 20; ++i) {
      page.text.delete(0, 1);
      page.write('y');
      await page.saved();
    }
    page.leave();
    await until('another merge', async () => (await merges()) > earlier, undefined, 100);
    await assertVersions(ROOM);
  });

  it('after a restart of all nodes', async () => {
    await Promise.all(cluster.nodes.map((node) => node.kill()));
    for (const node of cluster.nodes) node.start();
    await cluster.ready();
    await assertVersions(ROOM);
  });

  it('after export and import', async () => {
    await succeeds('export', cluster.nodes[0].http, `yjs/${ROOM}`, '--output', 'plan.yjs');
    const { stderr } = await succeeds('import', cluster.nodes[1].http, 'yjs/notes/copy', 'plan.yjs');
    assert.doesNotMatch(stderr, /did NOT keep/);
    await assertVersions('notes/copy');
  });

  it('and the advice to restore a file in a new room names the rule', async () => {
    const doc = docOf(await fetchUpdate(cluster.nodes[1], 'notes/copy'), withHistory());
    doc.getText('text').delete(0, 1);
    assert.equal((await postUpdate(cluster.nodes[1], 'notes/copy', Y.encodeStateAsUpdate(doc))).status, 201);
    const { stderr } = await succeeds('import', cluster.nodes[1].http, 'yjs/notes/copy', 'plan.yjs', '--stay');
    assert.match(stderr, /a new room that has the rule keep_deleted:/);
    assert.doesNotMatch(stderr, /did NOT keep/);
  });

  it('but not in a room without the rule, and the import warns of that', async () => {
    for (const options of [[], ['--quiet']]) {
      const { stderr } = await succeeds('import', cluster.nodes[1].http, 'yjs/plain', 'plan.yjs', ...options);
      assert.match(stderr, /old versions.*keep_deleted/);
    }
    const update = await fetchUpdate(cluster.nodes[0], 'plain');
    assert.deepEqual(contentOf(docOf(update)), contentOf(docOf(await fetchUpdate(cluster.nodes[0], ROOM))));
    assert.ok(!update.includes('draft'));
    await succeeds('export', cluster.nodes[0].http, 'yjs/plain', '--output', 'plain.yjs');
    const { stderr } = await succeeds('import', cluster.nodes[0].http, 'yjs/plain copy', 'plain.yjs');
    assert.doesNotMatch(stderr, /old versions/, 'this file has none');
  });
});
