// Whole documents of Yjs: over HTTP, and with the commands. The package yjs from npm makes and reads them.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, it } from 'node:test';
import * as Y from 'yjs';
import { Cluster, inkmesh } from '../support/cluster.mjs';
import { run, sleep } from '../support/process.mjs';
import { Person, sameText } from '../support/yjs_people.mjs';

let cluster;
before(async () => {
  cluster = await Cluster.start({ relayed: true });
});
after(() => cluster?.stop());

const ROOM = 'team 7/план';
const tool = (...args) => run(inkmesh, args, { cwd: cluster.folder, timeoutMs: 60_000 });
const address = (node, room) => `${cluster.nodes[node].http}/documents/${encodeURIComponent(room)}`;
const send = (node, room, body) => fetch(address(node, room), { method: 'POST', body });

/** The document that an update makes. */
function docOf(update) {
  const doc = new Y.Doc();
  Y.applyUpdate(doc, new Uint8Array(update));
  return doc;
}
async function load(node, room) {
  const answer = await fetch(address(node, room));
  assert.equal(answer.status, 200);
  assert.equal(answer.headers.get('inkmesh-complete'), 'true');
  return answer.arrayBuffer();
}
/** What any server that runs Yjs has stored: formats, an emoji, deleted text, a map with bytes. */
function storedState() {
  const doc = new Y.Doc();
  const text = doc.getText('text');
  text.insert(0, 'A plan 🖊 for a garden');
  text.format(2, 4, { bold: true });
  text.delete(0, 2);
  doc.getMap('files').set('cat', new Uint8Array(randomBytes(200_000)));
  doc.getArray('list').push([1, { deep: [true, null, 'x'] }]);
  return doc;
}

it('the stored state of another server moves in over HTTP, and out again as it was', async () => {
  const before = storedState();
  const saved = await send(0, ROOM, Y.encodeStateAsUpdate(before));
  assert.equal(saved.status, 201);
  assert.equal((await saved.json()).saved, true);
  const after = docOf(await load(1, ROOM));
  assert.deepEqual(after.getMap('files').toJSON(), before.getMap('files').toJSON());
  assert.deepEqual(after.getArray('list').toJSON(), before.getArray('list').toJSON());
  assert.deepEqual(after.getText('text').toDelta(), before.getText('text').toDelta());
});

it('an update reaches people who have the document open, and is stored once', async () => {
  const ann = await new Person(cluster, 2, 'open').synced();
  const doc = new Y.Doc();
  doc.getText('text').insert(0, 'from a back end');
  for (let i = 0; i < 3; ++i) assert.equal((await send(i, 'open', Y.encodeStateAsUpdate(doc))).status, 201);
  await sameText([ann], (text) => text === 'from a back end');
  const bob = await new Person(cluster, 2, 'open').synced();
  const { channel, subscriptions } = await (await fetch(`${cluster.nodes[2].http}/status?channel=yjs:open`)).json();
  assert.equal(channel.subscribers, 2, 'operators see people');
  assert.equal(subscriptions, 2);
  assert.ok(channel.interested.includes('ws3'));
  ann.leave();
  bob.leave();
});

it('the commands copy a document from room to room', async () => {
  const exported = await tool('export', cluster.nodes[1].http, `yjs/${ROOM}`, '--output', 'plan.yjs');
  assert.equal(exported.code, 0, exported.stderr);
  assert.match(exported.stderr, /wrote .* of the room team 7\/план to plan.yjs/);
  const file = await readFile(path.join(cluster.folder, 'plan.yjs'));
  assert.match(docOf(file).getText('text').toString(), /^plan 🖊 for/);
  for (let i = 0; i < 2; ++i) {
    const imported = await tool('import', cluster.nodes[2].http, 'yjs/copy', 'plan.yjs');
    assert.equal(imported.code, 0, imported.stderr);
  }
  assert.deepEqual(docOf(await load(0, 'copy')).getText('text').toDelta(), docOf(file).getText('text').toDelta());
  const piped = await tool('export', cluster.nodes[1].http, 'yjs/copy', '--quiet');
  assert.equal(piped.code, 0, piped.stderr);
});

it('a document of 40 MB is imported in pieces, and exported as one', async () => {
  const doc = new Y.Doc();
  for (let i = 0; i < 10; ++i) doc.getMap('files').set(`image ${i}`, new Uint8Array(randomBytes(4_000_000)));
  await writeFile(path.join(cluster.folder, 'large.yjs'), Y.encodeStateAsUpdate(doc));
  // The node answers before it has read everything. A client that goes on to write may see only that the connection ends.
  const refused = await send(0, 'large', Y.encodeStateAsUpdate(doc)).catch(() => ({ status: 413 }));
  assert.equal(refused.status, 413);
  const imported = await tool('import', cluster.nodes[0].http, 'yjs/large', 'large.yjs');
  assert.equal(imported.code, 0, imported.stderr);
  const exported = await tool('export', cluster.nodes[1].http, 'yjs/large', '--output', 'large_again.yjs');
  assert.equal(exported.code, 0, exported.stderr);
  const again = docOf(await readFile(path.join(cluster.folder, 'large_again.yjs')));
  for (const [name, bytes] of doc.getMap('files')) {
    assert.ok(Buffer.from(bytes).equals(Buffer.from(again.getMap('files').get(name))), name);
  }
});

it('a document of more parts than a message may have is copied, too', async () => {
  const doc = new Y.Doc();
  const keys = doc.getMap('keys');
  doc.transact(() => {
    for (let i = 0; i < 450_000; ++i) keys.set(`${i}`, i);
  });
  await writeFile(path.join(cluster.folder, 'parts_0.yjs'), Y.encodeStateAsUpdate(doc));
  for (const copied of [0, 1]) {
    const imported = await tool('import', cluster.nodes[0].http, `yjs/parts ${copied}`, `parts_${copied}.yjs`);
    assert.equal(imported.code, 0, imported.stderr);
    const exported = await tool('export', cluster.nodes[1].http, `yjs/parts ${copied}`, '--output', `parts_${copied + 1}.yjs`);
    assert.equal(exported.code, 0, exported.stderr);
  }
  const copy = docOf(await readFile(path.join(cluster.folder, 'parts_2.yjs')));
  assert.equal(copy.getMap('keys').size, keys.size);
});

it('mistakes get an answer that says what to do', async () => {
  const url = cluster.nodes[0].http;
  await writeFile(path.join(cluster.folder, 'strokes.jsonl'), '{"x":1}\n');
  /** @type {[string[], number, RegExp][]} */
  const mistakes = [
    [['export', url, 'yjs/nobody', '--output', 'none.yjs'], 3, /nobody has ever written in the room "nobody"/],
    [['export', url, 'yjs:copy'], 3, /yjs\/ROOM/],
    [['clear', url, 'yjs:copy', '--yes'], 3, /yjs\/ROOM/],
    [['import', url, 'yjs/copy', 'strokes.jsonl'], 2, /expected an update of Yjs/],
    [['import', url, 'drawing_plan', 'plan.yjs'], 2, /Write yjs\/ROOM/],
    [['clear', url, 'yjs/copy', '--yes'], 2, /inkmesh delete/],
    [['tail', url, 'yjs/copy', '--once'], 2, /inkmesh export/],
    [['draw', url, 'yjs/copy', 'strokes.jsonl'], 2, /inkmesh import/],
    [['delete', url, 'yjs/nobody', '--yes'], 1, /nothing was deleted/],
    [['export', url, 'yjs/'], 2, /1 to 1000 bytes/],
  ];
  const removal = await fetch(`${url}/channels/yjs:copy/strokes/ann/1`, { method: 'DELETE' });
  assert.equal(removal.status, 404);
  assert.match(await removal.text(), /delete the text in an editor, or the whole document with DELETE \/documents\/ROOM/);
  const inRoom = await fetch(`${url}/documents/copy/strokes/ann/1`, { method: 'DELETE' });
  assert.equal(inRoom.status, 400);
  assert.match(await inRoom.text(), /delete the text in an editor/);
  for (const [args, code, text] of mistakes) {
    const answer = await tool(...args);
    assert.equal(answer.code, code, `${args.join(' ')}: ${answer.stderr}`);
    assert.match(answer.stderr, text);
  }
  // A drawing with the same name: its copy would lack the text.
  await fetch(`${url}/channels/yjs:copy/strokes`, { method: 'POST', body: '{"client":"ann","op":2,"data":1}' });
  const both = await tool('delete', url, 'yjs:copy', '--yes', '--export', 'both.jsonl');
  assert.equal(both.code, 1);
  assert.match(both.stderr, /nothing was deleted: .* yjs\/copy/);
  const refused = await send(0, 'copy', 'no update');
  assert.equal(refused.status, 400);
  assert.match((await refused.json()).message, /Y.encodeStateAsUpdate/);
});

it('a document that is deleted with a copy is gone for good', async () => {
  const deleted = await tool('delete', cluster.nodes[0].http, `yjs/${ROOM}`, '--yes', '--export', 'last.yjs');
  assert.equal(deleted.code, 0, deleted.stderr);
  assert.match(docOf(await readFile(path.join(cluster.folder, 'last.yjs'))).getText('text').toString(), /garden$/);
  assert.equal((await fetch(address(1, ROOM))).status, 410);
  assert.equal((await send(2, ROOM, Y.encodeStateAsUpdate(storedState()))).status, 410);
});

it('a node that is cut off says that a copy may lack edits', async () => {
  const links = cluster.between([cluster.nodes[0]]);
  for (const relay of links) relay.cut();
  await sleep(2_500);
  const part = await tool('export', cluster.nodes[0].http, 'yjs/copy', '--stay', '--output', 'part.yjs');
  assert.equal(part.code, 1, part.stderr);
  assert.match(part.stderr, /EDITS MAY BE MISSING/);
  assert.equal((await fetch(address(0, 'empty here'))).status, 503);
  for (const relay of links) relay.heal();
});
