// Many, large and deep edits that ordinary apps make, at a node with the default limits. yjs_limits.test.mjs has what is beyond them.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, before, describe, it } from 'node:test';
import * as Y from 'yjs';
import { Cluster } from '../support/cluster.mjs';
import { until } from '../support/process.mjs';
import { resetSocket } from '../support/reset.mjs';
import { dataAddress, docOf, fetchUpdate, manuscript, nested, noise, postUpdate, prose } from '../support/yjs_documents.mjs';
import { ALL_CLIENTS, HOCUSPOCUS, LATEST, itWith, leave, openPage, sharedSocket } from '../support/yjs_pages.mjs';

let cluster;
let node;

const watch = (room) => openPage('y-websocket-3.1', node, room).synced();

/** Waits until the node's machine has acknowledged all that was written to a socket. */
function delivered(socket) {
  const address = (port) => `0100007F:${port.toString(16).toUpperCase().padStart(4, '0')}`;
  const withoutUnsent = `${address(socket.localPort)} ${address(socket.remotePort)} 01 00000000:`;
  // In Node.js 18, readFile() of fs/promises stops after the first page of this file.
  return until('all is sent', () => socket.writableLength === 0 && readFileSync('/proc/net/tcp', 'latin1').includes(withoutUnsent));
}

/** Ends a page as a process does that has unread data: with a reset, and without a close frame. */
async function endProcess(page) {
  const socket = page.webSocket._socket;
  await delivered(socket);
  resetSocket(socket);
  page.leave();
}

function pushRows(page, count) {
  for (let row = 0; row < count; ++row) page.doc.getArray('rows').push([{ row, name: `row ${row}` }]);
}

async function assertRows(watcher, room, count) {
  const rows = watcher.doc.getArray('rows');
  await until(`${count} rows`, () => {
    if (rows.length === count) return true;
    throw new Error(`${rows.length} have come`);
  });
  const stored = docOf(await fetchUpdate(node, room)).getArray('rows');
  assert.ok(stored.length === count && stored.toArray().every(({ row }, i) => row === i));
  watcher.leave();
}

describe('a node with the default limits', () => {
  before(async () => {
    // The scale lets compression wait for a processor on a busy machine.
    cluster = await Cluster.start({ nodes: 1, timerScale: 20 });
    [node] = cluster.nodes;
  });
  after(() => cluster?.stop());

  // arrived.test.mjs has clients that are gone before the node reads, also those of JSON and HTTP.
  describe('stores what has reached its machine', { concurrency: true }, () => {
    for (const client of ALL_CLIENTS) {
      const count = client === 'y-websocket-3.1' ? 6_000 : 600;
      it(`a program pushes ${count} rows one by one and ends: ${client}`, async () => {
        const [program, watcher] = await Promise.all([openPage(client, node, `rows-${client}`).saved(), watch(`rows-${client}`)]);
        pushRows(program, count);
        await endProcess(program);
        await assertRows(watcher, `rows-${client}`, count);
      });
    }

    itWith(LATEST, 'a program pushes 600 rows and destroys its provider at once', async (client) => {
      const [program, watcher] = await Promise.all([openPage(client, node, `closed-${client}`).saved(), watch(`closed-${client}`)]);
      pushRows(program, 600);
      program.leave();
      await assertRows(watcher, `closed-${client}`, 600);
    });
  });

  describe('takes', { concurrency: true }, () => {
    itWith(ALL_CLIENTS, 'values that are nested 65 and 1,000 levels deep, and the text after them', async (client) => {
      const [page, watcher] = await Promise.all([openPage(client, node, `deep-${client}`).saved(), watch(`deep-${client}`)]);
      page.values.set('deleted', nested(65));
      page.values.delete('deleted');
      page.values.set('kept', nested(1_000));
      page.doc.getText('rich').insertEmbed(0, { embedded: nested(200) }, { format: nested(200) });
      let folder = page.values;
      for (let level = 0; level < 100; ++level) folder = folder.set('folder', new Y.Map());
      page.write('text');
      await Promise.all([watcher.shows('text'), page.saved()]);
      const contentOf = (doc) => JSON.stringify([...['kept', 'folder'].map((key) => doc.getMap('values').get(key)), doc.getText('rich').toDelta()]);
      for (const doc of [watcher.doc, docOf(await fetchUpdate(node, `deep-${client}`))]) assert.equal(contentOf(doc), contentOf(page.doc));
      leave(page, watcher);
    });

    itWith(HOCUSPOCUS, '300 subdocuments on one socket', async (client) => {
      const socket = sharedSocket(client, node);
      const book = new Y.Doc();
      const pages = Array.from({ length: 300 }, (_, i) => {
        const doc = book.getMap('chapters').set(`${i}`, new Y.Doc());
        return openPage(client, node, doc.guid, { socket, doc });
      });
      for (const page of pages) await page.saved();
      pages.at(-1).write('the end');
      await pages.at(-1).saved();
      assert.deepEqual(pages.flatMap((page) => page.refusals), []);
      assert.equal(docOf(await fetchUpdate(node, pages.at(-1).doc.guid)).getText('text').toString(), 'the end');
      leave(...pages);
    });

    itWith(LATEST, 'a photo of 9 MB as a data address, and the text after it', async (client) => {
      const [page, watcher] = await Promise.all([openPage(client, node, `photo-${client}`).saved(), watch(`photo-${client}`)]);
      const photo = dataAddress(9_000_000);
      page.values.set('photo', photo);
      page.write('a caption');
      await Promise.all([watcher.shows('a caption'), page.saved()]);
      assert.ok(watcher.values.get('photo') === photo);
      assert.deepEqual(page.closes, []);
      leave(page, watcher);
    });

    // With little memory, zlib writes an image in over 10,000 short blocks.
    for (const [memLevel, megabytes] of [[1, 2], [3, 7]]) {
      it(`a message of ${megabytes} MB that is deflated with memLevel ${memLevel}`, async () => {
        const ws = { perMessageDeflate: { zlibDeflateOptions: { memLevel } } };
        const page = await openPage('provider-4.8', node, `deflated-${memLevel}`, { ws }).saved();
        assert.equal(page.webSocket.extensions, 'permessage-deflate');
        page.values.set('image', noise(megabytes * 1_000_000));
        await until('an answer', () => page.provider.unsyncedChanges === 0 || page.closes.length > 0);
        assert.deepEqual(page.closes, []);
        page.leave();
      });
    }
  });

  // A client gives up a connection on which no message has ended for 30 s. bench/goals/slow_download.mjs has such a slow one.
  describe('sends a document of 3 MB', () => {
    /** At 80 kB/s, this takes 10 s. */
    const MESSAGE_BYTES_MAX = 800_000;
    let snapshot;
    let lastParagraph;
    before(async () => {
      const doc = manuscript(3_000_000);
      doc.getXmlFragment('body').delete(10, 5);
      snapshot = Y.snapshot(doc);
      lastParagraph = doc.getXmlFragment('body').get(2_994).toString();
      assert.equal((await postUpdate(node, 'manuscript', Y.encodeStateAsUpdate(doc))).status, 201);
    });

    /** Opens a room. Resolves with the page, the longest message, and each size of its content that the app has seen. */
    async function download(client, room, sizeOf, ws) {
      const page = openPage(client, node, room, { ws });
      const seen = { page, longest: 0, sizes: new Set() };
      const note = () => seen.sizes.add(sizeOf(page.doc));
      page.doc.on('update', note);
      page.provider.on('synced', note);
      page.webSocket.on('message', (message) => (seen.longest = Math.max(seen.longest, message.byteLength)));
      await page.saved();
      return seen;
    }
    const paragraphs = (doc) => doc.getXmlFragment('body').length;

    itWith(ALL_CLIENTS, 'in pieces, of which the app sees nothing before the last one', async (client) => {
      const { page, longest, sizes } = await download(client, 'manuscript', paragraphs);
      assert.ok(longest < MESSAGE_BYTES_MAX, `a message has ${longest} bytes`);
      assert.deepEqual([...sizes], [2_995]);
      assert.deepEqual(Y.snapshot(page.doc), snapshot);
      assert.equal(page.doc.getXmlFragment('body').get(2_994).toString(), lastParagraph);
      page.leave();
    });

    itWith(LATEST, 'compressed', async (client) => {
      // A node that is short of CPU skips compression, and the next page gets it again.
      const allSizes = new Set();
      await until('a compressed download', async () => {
        const { page, sizes } = await download(client, 'manuscript', paragraphs, { perMessageDeflate: true });
        const { bytesRead } = page.webSocket._socket;
        page.leave();
        for (const size of sizes) allSizes.add(size);
        assert.ok(bytesRead < 2_000_000, `${bytesRead} bytes`);
        return true;
      }, undefined, 1_000);
      assert.deepEqual([...allSizes], [2_995]);
    });

    it('in pieces also if it is one text that was pasted at once', async () => {
      const doc = new Y.Doc();
      const text = `${prose(100_000)} план 🖊`.repeat(30);
      doc.getText('text').insert(0, text);
      assert.equal((await postUpdate(node, 'pasted', Y.encodeStateAsUpdate(doc))).status, 201);
      const { page, longest, sizes } = await download('y-websocket-3.1', 'pasted', (copy) => copy.getText('text').length);
      assert.ok(longest < MESSAGE_BYTES_MAX, `a message has ${longest} bytes`);
      assert.deepEqual([...sizes], [text.length]);
      assert.ok(page.text.toString() === text);
      page.leave();
    });
  });
});
