// Whole documents of Yjs: over HTTP, and with the commands. The package yjs from npm makes and reads them.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { readFile, writeFile } from 'node:fs/promises';
import net from 'node:net';
import path from 'node:path';
import { after, before, it } from 'node:test';
import * as Y from 'yjs';
import { Cluster, inkmesh } from '../support/cluster.mjs';
import { run, until } from '../support/process.mjs';
import { Person, sameText } from '../support/yjs_people.mjs';
import { isAlone } from '../support/yjs_scenes.mjs';

let cluster;
/** For the large documents, which need no copies. */
let single;
before(async () => {
  cluster = await Cluster.start();
  single = await Cluster.start({ nodes: 1 });
});
after(() => Promise.all([cluster?.stop(), single?.stop()]));

const ROOM = 'team 7/план';
const tool = (...args) => run(inkmesh, args, { cwd: cluster.folder });
/**
 * Runs a command until it ends as expected. A node that misses a peer for a moment calls its copies incomplete. A success is final, because
 * a command that should have refused has done its harm by then.
 */
async function ends(code, text, ...args) {
  const check = (answer) => {
    assert.equal(answer.code, code, answer.stderr);
    assert.match(answer.stderr, text);
  };
  check(await until(args.join(' '), async () => {
    const answer = await tool(...args);
    if (answer.code !== 0) check(answer);
    return answer;
  }, undefined, 250));
}
const succeeds = (...args) => ends(0, /^/, ...args);
const address = (node, room) => `${cluster.nodes[node].http}/documents/${encodeURIComponent(room)}`;
/** The first answer that does not ask to try again. */
const ask = (url, request) => until(url, async () => {
  const answer = await fetch(url, request);
  return answer.status !== 503 && answer;
});
const send = (node, room, body) => ask(address(node, room), { method: 'POST', body });

/** The document that an update makes. */
function docOf(update) {
  const doc = new Y.Doc();
  Y.applyUpdate(doc, new Uint8Array(update));
  return doc;
}
const load = (node, room) => until(`a complete copy of ${room}`, async () => {
  const answer = await fetch(address(node, room));
  assert.equal(answer.status, 200);
  assert.equal(answer.headers.get('inkmesh-complete'), 'true');
  return answer.arrayBuffer();
});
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
  await until('operators see people', async () => {
    const { channel, subscriptions } = await (await fetch(`${cluster.nodes[2].http}/status?channel=yjs:open`)).json();
    assert.deepEqual([channel.subscribers, subscriptions], [2, 2]);
    return channel.interested.includes('ws3');
  });
  ann.leave();
  bob.leave();
});

it('the commands copy a document from room to room', async () => {
  await ends(0, /wrote .* of the room team 7\/план to plan.yjs/, 'export', cluster.nodes[1].http, `yjs/${ROOM}`, '--output', 'plan.yjs');
  const file = await readFile(path.join(cluster.folder, 'plan.yjs'));
  assert.match(docOf(file).getText('text').toString(), /^plan 🖊 for/);
  for (let i = 0; i < 2; ++i) await succeeds('import', cluster.nodes[2].http, 'yjs/copy', 'plan.yjs');
  assert.deepEqual(docOf(await load(0, 'copy')).getText('text').toDelta(), docOf(file).getText('text').toDelta());
  await succeeds('export', cluster.nodes[1].http, 'yjs/copy', '--quiet');
});

/** Imports an update into a room, and returns the export of that room. */
async function importAndExport(room, update) {
  await writeFile(path.join(cluster.folder, `${room}.yjs`), update);
  await succeeds('import', single.nodes[0].http, `yjs/${room}`, `${room}.yjs`);
  await succeeds('export', single.nodes[0].http, `yjs/${room}`, '--output', `${room}_again.yjs`);
  return readFile(path.join(cluster.folder, `${room}_again.yjs`));
}

it('values of one client that are too large for one message are imported in pieces, and exported as one', async () => {
  const doc = new Y.Doc();
  for (let i = 0; i < 11; ++i) doc.getArray('list').push([randomBytes(500_000).toString('hex')]);
  const update = Y.encodeStateAsUpdate(doc);
  assert.equal(Y.decodeUpdate(update).structs.length, 1);
  assert.ok((await importAndExport('large', update)).equals(update));
});

/** Writes the document into a file, and imports that into the room of the same name. Returns how the command has ended. */
async function importInto(room, doc, url = single.nodes[0].http) {
  await writeFile(path.join(cluster.folder, `${room}.yjs`), Y.encodeStateAsUpdate(doc));
  return tool('import', url, `yjs/${room}`, `${room}.yjs`, '--stay');
}

it('a value that is too large for a node ends an import at once, with the limit in its message', async () => {
  const doc = new Y.Doc();
  doc.getMap('files').set('film', new Uint8Array(33 << 20));
  const { code, stderr } = await importInto('film', doc);
  assert.equal(code, 1);
  assert.match(stderr, /^inkmesh: the node refuses this: the body .*\d.* single value of 33.*Raise limits.document_message/);
  assert.equal(stderr.trim().split('\n').length, 1, stderr);
});

/**
 * A proxy in front of the single node. It answers a POST with 413 and closes the connection, without reading the body, if
 * `refusal(bytes)` returns a text. A client that is still sending may then see only a reset. Here it always does.
 */
async function refusingProxy(context, refusal) {
  const { hostname, port } = new URL(single.nodes[0].http);
  const proxy = net.createServer((client) => {
    client.on('error', () => {});
    client.once('data', (first) => {
      const head = first.toString('latin1');
      const length = /^POST .*?content-length: (\d+)/is.exec(head);
      const text = length && refusal(Number(length[1]));
      if (text && Number(length[1]) > 100_000 && !/^expect: 100-continue/im.test(head)) {
        client.resetAndDestroy();
        return;
      }
      if (text) {
        client.pause();
        client.write(`HTTP/1.1 413 Too Large\r\nContent-Length: ${text.length}\r\n\r\n${text}`, () => client.destroy());
        return;
      }
      const node = net.connect(Number(port), hostname).on('error', () => client.destroy());
      node.write(first);
      client.pipe(node).pipe(client);
    });
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  context.after(() => proxy.close());
  return `http://127.0.0.1:${proxy.address().port}`;
}

/** How each kind of server refuses a body of over 100,000 bytes, and what helps if a single value is that large. */
const BODY_LIMITS = {
  node: { refusal: '{"problem":"body_too_large","message":"the body is over limits.document_message (100000)"}', advice: /cut\. Raise limits.document_message\n$/ },
  proxy: { refusal: '<html>Too large</html>', advice: /cut\. Raise the body limit of the proxy/ },
};

it('a value that cannot be cut gets the advice that fits the server which refuses it', async (context) => {
  const doc = new Y.Doc();
  doc.getMap('files').set('photo', new Uint8Array(150_000));
  for (const { refusal, advice } of Object.values(BODY_LIMITS)) {
    const { code, stderr } = await importInto('photo', doc, await refusingProxy(context, (bytes) => bytes > 100_000 && refusal));
    assert.equal(code, 1);
    assert.match(stderr, advice);
  }
});

it('an import uses smaller pieces if a node or a proxy has a lower limit', async (context) => {
  const doc = new Y.Doc();
  doc.getText('text').insert(0, 'A plan 🖊 '.repeat(50_000));
  for (const [room, { refusal }] of Object.entries(BODY_LIMITS)) {
    const url = await refusingProxy(context, (bytes) => bytes > 100_000 && refusal);
    const { code, stderr } = await importInto(room, doc, url);
    assert.equal(code, 0, stderr);
    assert.doesNotMatch(stderr, /Broken pipe|reset/);
    const stored = await ask(`${single.nodes[0].http}/documents/${room}`);
    assert.ok(Buffer.from(await stored.arrayBuffer()).equals(Y.encodeStateAsUpdate(doc)), room);
  }
});

it('a full document ends an import at once', async (context) => {
  let posts = 0;
  const url = await refusingProxy(context, () => ++posts > 0 && '{"message":"the document is full"}');
  const { code, stderr } = await importInto('full', storedState(), url);
  assert.deepEqual([code, posts], [1, 1]);
  assert.match(stderr, /the node refuses this: the document is full/);
});

it('an import says what was new, and how to get back what was deleted since', async () => {
  const room = "Ann's plan";
  const says = async (doc, text) => {
    const { code, stderr } = await importInto(room, doc);
    assert.equal(code, 0, stderr);
    assert.match(stderr, text);
    return stderr;
  };
  const doc = storedState();
  await says(doc, /all of it was new\n$/);
  await says(doc, /nothing was new[^\n]*\n$/);
  const backup = docOf(Y.encodeStateAsUpdate(doc));
  doc.getText('text').delete(0, doc.getText('text').length);
  await says(doc, /some of it was new[^\n]*\n$/);
  const [, options] = /\n {2}inkmesh (import .*)\n$/.exec(await says(backup, /nothing was new.*did NOT come back/s));
  const restore = await run('sh', ['-c', `"$0" ${options}`, inkmesh], { cwd: cluster.folder });
  assert.match(restore.stderr, /all of it was new/);
  const restored = await ask(`${single.nodes[0].http}/documents/${encodeURIComponent(`${room}-restored`)}`);
  assert.match(docOf(await restored.arrayBuffer()).getText('text').toString(), /garden$/);
});

/** The update of client 1 that sets so many keys of the map `m` to true. Yjs itself needs seconds to make a large one. */
function manyKeys(count) {
  const varint = (number) => (number < 128 ? [number] : [(number % 128) + 128, ...varint(number >> 7)]);
  const keys = Array.from({ length: count }, (_, i) => `\x28\x01\x01m${String.fromCharCode(`${i}`.length)}${i}\x01\x78`);
  return Buffer.concat([Buffer.from([1, ...varint(count), 1, 0]), Buffer.from(keys.join('')), Buffer.from([0])]);
}

it('a document of more parts than a message may have is copied, too', async () => {
  assert.deepEqual(docOf(manyKeys(2)).getMap('m').toJSON(), { 0: true, 1: true });
  const update = manyKeys(410_000);
  assert.ok(update.equals(await importAndExport('parts', update)));
});

it('mistakes get an answer that says what to do', async () => {
  const url = cluster.nodes[0].http;
  await writeFile(path.join(cluster.folder, 'strokes.jsonl'), '{"x":1}\n');
  await writeFile(path.join(cluster.folder, 'v2.yjs'), Y.encodeStateAsUpdateV2(storedState()));
  await writeFile(path.join(cluster.folder, 'zeros.yjs'), Buffer.alloc(100));
  /** @type {[string[], number, RegExp][]} */
  const mistakes = [
    [['export', url, 'yjs/nobody', '--output', 'none.yjs'], 3, /nobody has ever written in the room "nobody"/],
    [['export', url, 'yjs:copy'], 3, /yjs\/ROOM/],
    [['clear', url, 'yjs:copy', '--yes'], 3, /yjs\/ROOM/],
    [['import', url, 'yjs/copy', 'strokes.jsonl'], 2, /expected an update of Yjs/],
    [['import', url, 'yjs/copy', 'v2.yjs'], 2, /expected an update of Yjs/],
    [['import', url, 'yjs/copy', 'zeros.yjs'], 2, /expected an update of Yjs/],
    [['import', url, 'drawing_plan', 'plan.yjs'], 2, /Write yjs\/ROOM/],
    [['clear', url, 'yjs/copy', '--yes'], 2, /inkmesh delete/],
    [['tail', url, 'yjs/copy', '--once'], 2, /inkmesh export/],
    [['draw', url, 'yjs/copy', 'strokes.jsonl'], 2, /inkmesh import/],
    [['delete', url, 'yjs/nobody', '--yes'], 1, /nothing was deleted/],
    [['export', url, 'yjs/'], 2, /1 to 1000 bytes/],
  ];
  const removal = await ask(`${url}/channels/yjs:copy/strokes/ann/1`, { method: 'DELETE' });
  assert.equal(removal.status, 404);
  assert.match(await removal.text(), /delete the text in an editor, or the whole document with DELETE \/documents\/ROOM/);
  const inRoom = await ask(`${url}/documents/copy/strokes/ann/1`, { method: 'DELETE' });
  assert.equal(inRoom.status, 400);
  assert.match(await inRoom.text(), /delete the text in an editor/);
  for (const [args, code, text] of mistakes) await ends(code, text, ...args);
  // A drawing with the same name: its copy would lack the text.
  await ask(`${url}/channels/yjs:copy/strokes`, { method: 'POST', body: '{"client":"ann","op":2,"data":1}' });
  await ends(1, /nothing was deleted: .* yjs\/copy/, 'delete', url, 'yjs:copy', '--yes', '--export', 'both.jsonl');
  const refused = await send(0, 'copy', 'no update');
  assert.equal(refused.status, 400);
  assert.match((await refused.json()).message, /Y.encodeStateAsUpdate/);
});

it('a document that is deleted with a copy is gone for good', async () => {
  await succeeds('delete', cluster.nodes[0].http, `yjs/${ROOM}`, '--yes', '--export', 'last.yjs');
  assert.match(docOf(await readFile(path.join(cluster.folder, 'last.yjs'))).getText('text').toString(), /garden$/);
  for (const node of [1, 2]) await until('it is gone', async () => (await fetch(address(node, ROOM))).status === 410);
  assert.equal((await send(2, ROOM, Y.encodeStateAsUpdate(storedState()))).status, 410);
});

it('a node that reaches no other one says that a copy may lack edits', async () => {
  const [node, ...others] = cluster.nodes;
  await Promise.all(others.map((other) => other.kill()));
  await isAlone(node);
  const [empty] = await Promise.all([
    fetch(address(0, 'empty here')),
    ends(1, /EDITS MAY BE MISSING/, 'export', node.http, 'yjs/copy', '--stay', '--output', 'part.yjs'),
  ]);
  assert.equal(empty.status, 503);
});
