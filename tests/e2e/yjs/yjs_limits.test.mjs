// Yjs clients at lowered limits: each refusal is final and names its limit, and each way out that it names works.
// bench/goals/document_limits.mjs and dragged_shapes.mjs have the default limits.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { Cluster } from '../support/cluster.mjs';
import { until } from '../support/process.mjs';
import { reloadAll } from '../support/waits.mjs';
import { docOf, docWith, dragShapes, fetchUpdate, nested, noise, postUpdate, updateOf } from '../support/yjs_documents.mjs';
import { ALL_CLIENTS, HOCUSPOCUS, LATEST, Y_WEBSOCKET, itWith, leave, openPage, sharedSocket } from '../support/yjs_pages.mjs';

const LIMITS = { document: '256KiB', document_message: '384KiB', documents_per_connection: 3 };
/** 84 % of a document. */
const ARCHIVE_BYTES = 220_000;
/** Does not fit beside the archive. */
const IMAGE_BYTES = 60_000;
const FULL = /limits\.document \(256KiB\)/;
const TOO_LONG = /limits\.document_message/;

let cluster;
let node;

/** An owner who has saved the archive in the room. */
async function ownerOf(room) {
  const owner = await openPage('provider-4.8', node, room).saved();
  owner.values.set('archive', noise(ARCHIVE_BYTES));
  return owner.saved();
}

/** A page whose image and caption were refused by a full document, and the owner of that document. */
async function refusedPage(client, room) {
  const owner = await ownerOf(room);
  const page = await openPage(client, node, room).saved();
  page.values.set('image', noise(IMAGE_BYTES));
  page.write('a caption');
  await page.refused(FULL);
  if (Y_WEBSOCKET.includes(client)) assert.equal(page.closes.at(-1).code, 4413);
  else assert.ok(page.provider.unsyncedChanges > 0);
  assert.ok(!owner.values.has('image'));
  return { page, owner };
}

/** The page enters the room again, and all of it is saved. */
async function assertGoesOn({ page, owner }) {
  await page.enterAgain();
  await until('the caption, or another refusal', () => owner.text.toString() === 'a caption' || page.refusals.length > 0);
  assert.deepEqual(page.refusals, []);
  assert.deepEqual(page.closes.filter(({ code }) => code !== 1013 && code !== 4413), [], 'the client has given up no connection');
  await page.saved();
  assert.deepEqual([...owner.values.keys()].sort(), [...page.values.keys()].sort());
  leave(page, owner);
}

/** A page whose photo is more than a message may have. */
async function pageWithLongMessage(client, room) {
  const [page, owner] = await Promise.all([client, 'provider-4.8'].map((one) => openPage(one, node, room).saved()));
  page.values.set('photo', noise(400_000));
  page.write('a caption');
  await page.refused(TOO_LONG);
  if (Y_WEBSOCKET.includes(client)) assert.equal(page.closes.at(-1).code, 4413);
  return { page, owner };
}

describe('a node with low limits', () => {
  before(async () => {
    cluster = await Cluster.start({ nodes: 1, settings: { limits: LIMITS } });
    [node] = cluster.nodes;
  });
  after(() => cluster?.stop());

  it('warns its operator of a document before it refuses an edit, and then reports a problem', async () => {
    const owner = await ownerOf('growing');
    const reported = (pattern) => until(`${pattern} in /status`, async () => (await node.status()).problems.some((text) => pattern.test(text)));
    await reported(/over 80 % of limits\.document \(256KiB\).*yjs:growing/);
    assert.deepEqual((await node.status()).documents.too_large, []);
    owner.values.set('image', noise(IMAGE_BYTES));
    await owner.refused(FULL);
    await reported(/reached limits\.document \(256KiB\).*yjs:growing/);
    owner.leave();
  });

  // These block the process for seconds. Beside them, the clients of other tests would take their node for silent.
  itWith(LATEST, 'dragged shapes are saved although their edits together are more than a document may have', async (client) => {
    const room = `dragged-${client}`;
    const page = await openPage(client, node, room).saved();
    let bytes = 0;
    page.doc.on('update', (update, origin) => (bytes += origin === null ? update.length : 0));
    for (let frame = 0; bytes < 300_000; ++frame) dragShapes(page.doc, frame);
    page.write('dropped');
    const watcher = openPage('y-websocket-3.1', node, room);
    await until('the last edit, or a refusal', () => watcher.text.length > 0 || page.refusals.length > 0);
    assert.deepEqual(page.refusals, []);
    await page.saved();
    assert.deepEqual(watcher.doc.getMap('shapes').toJSON(), page.doc.getMap('shapes').toJSON());
    leave(page, watcher);
  });

  itWith(LATEST, 'dragging ends with a final refusal when the overwritten values alone fill the document', async (client) => {
    // With this client number, Yjs keeps about 10 bytes of each overwritten value.
    const doc = docWith('kind', 'board');
    doc.clientID = 2 ** 31;
    const page = await openPage(client, node, `dragged-on-${client}`, { doc }).saved();
    for (let frame = 0; frame < 150; ++frame) dragShapes(doc, frame);
    await page.refused(FULL);
    page.leave();
  });

  describe('while they stay', { concurrency: true }, () => {
    itWith(ALL_CLIENTS, 'a page at a full document goes on after it has deleted its image again', async (client) => {
      const room = await refusedPage(client, `undone-${client}`);
      room.page.values.delete('image');
      await assertGoesOn(room);
    });

    itWith(ALL_CLIENTS, 'a page at a full document goes on after somebody else has deleted content', async (client) => {
      const room = await refusedPage(client, `helped-${client}`);
      room.owner.values.delete('archive');
      await room.owner.saved();
      await assertGoesOn(room);
    });

    itWith(ALL_CLIENTS, 'a page at a full document goes on after it has deleted older content', async (client) => {
      const room = await refusedPage(client, `tidied-${client}`);
      room.page.values.delete('archive');
      await assertGoesOn(room);
    });

    itWith(LATEST, 'a value that nearly fills a document can be replaced by a smaller one', async (client) => {
      const owner = await ownerOf(`replaced-${client}`);
      const page = await openPage(client, node, `replaced-${client}`).saved();
      page.values.set('archive', noise(IMAGE_BYTES));
      await until('the new value, or a refusal', () => owner.values.get('archive')?.length === IMAGE_BYTES || page.refusals.length > 0);
      assert.deepEqual(page.refusals, []);
      leave(page, owner);
    });

    it('a POST to a full document gets 413, and is taken after a POST that deletes content', async () => {
      const doc = docWith('archive', noise(ARCHIVE_BYTES));
      assert.equal((await postUpdate(node, 'posted', updateOf(doc))).status, 201);
      const image = docWith('image', noise(IMAGE_BYTES));
      const refused = await postUpdate(node, 'posted', updateOf(image));
      assert.equal(refused.status, 413);
      assert.match(refused.text, FULL);
      assert.deepEqual([...docOf(await fetchUpdate(node, 'posted')).getMap('values').keys()], ['archive']);
      doc.getMap('values').delete('archive');
      for (const one of [doc, image]) assert.equal((await postUpdate(node, 'posted', updateOf(one))).status, 201);
    });

    itWith(ALL_CLIENTS, 'a page whose photo is too long for a message goes on after it has deleted the photo', async (client) => {
      const { page, owner } = await pageWithLongMessage(client, `long-${client}`);
      page.values.delete('photo');
      await page.enterAgain();
      await Promise.all([owner.shows('a caption'), page.saved()]);
      leave(page, owner);
    });

    itWith(HOCUSPOCUS, 'a photo that is too long for a message does not stop other rooms on its socket', async (client) => {
      const socket = sharedSocket(client, node);
      const [photo, notes] = await Promise.all(['photo', 'notes'].map((room) => openPage(client, node, `${room}-${client}`, { socket }).saved()));
      const owner = await openPage('provider-4.8', node, `notes-${client}`).saved();
      photo.values.set('photo', noise(400_000));
      await photo.refused(TOO_LONG);
      notes.write('text');
      await Promise.all([owner.shows('text'), notes.saved()]);
      assert.deepEqual(notes.refusals, []);
      leave(owner, photo, notes);
    });

    it('a POST that is too long gets 413', async () => {
      const { status, text } = await postUpdate(node, 'long', updateOf(docWith('photo', noise(400_000))));
      assert.equal(status, 413);
      assert.match(text, TOO_LONG);
    });

    itWith(ALL_CLIENTS, 'a page is told of a value that is nested too deeply, and goes on after it has deleted it', async (client) => {
      const [page, owner] = await Promise.all([client, 'provider-4.8'].map((one) => openPage(one, node, `deep-${client}`).saved()));
      page.values.set('deep', nested(1_001));
      page.write('a caption');
      await page.refused(/nested more than 1,000 levels/);
      if (HOCUSPOCUS.includes(client)) assert.ok(page.provider.unsyncedChanges > 0);
      page.values.delete('deep');
      await assertGoesOn({ page, owner });
    });

    itWith(HOCUSPOCUS, 'one document too many for a socket is refused, and opens after another one was closed', async (client) => {
      const owner = await openPage('provider-4.8', node, `fourth-${client}`).saved();
      owner.write('text');
      await owner.saved();
      const socket = sharedSocket(client, node);
      const pages = await Promise.all([1, 2, 3].map((i) => openPage(client, node, `${i}-${client}`, { socket }).saved()));
      const fourth = openPage(client, node, `fourth-${client}`, { socket });
      await fourth.refused(/limits\.documents_per_connection is 3/);
      pages.pop().leave();
      await fourth.enterAgain();
      await fourth.saved();
      assert.deepEqual(new Set(fourth.claims), new Set(['text']));
      const fifth = openPage(client, node, `fifth-${client}`, { socket });
      await fifth.refused(/limits\.documents_per_connection is 3/);
      fifth.write('typed while refused');
      fourth.leave();
      await fifth.enterAgain();
      await fifth.saved();
      leave(owner, fifth, ...pages);
    });
  });

  it('takes all that was refused after the limits are raised by reload', async () => {
    const full = await Promise.all(ALL_CLIENTS.map((client) => refusedPage(client, `raised-${client}`)));
    const long = await Promise.all(LATEST.map((client) => pageWithLongMessage(client, `raised-long-${client}`)));
    const update = updateOf(docWith('photo', noise(400_000)));
    cluster.settings.limits = { document: '1MiB', document_message: '1MiB' };
    await cluster.writeConfig();
    await reloadAll([node]);
    await Promise.all(full.map(assertGoesOn));
    await Promise.all(long.map(({ page }) => page.enterAgain()));
    for (const { page, owner } of long) await Promise.all([owner.shows('a caption'), page.saved()]);
    assert.equal((await postUpdate(node, 'raised', update)).status, 201);
  });
});
