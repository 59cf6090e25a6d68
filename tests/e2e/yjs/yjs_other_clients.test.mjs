// What other implementations of Yjs send and expect. Yjs 14 needs Node.js 22, so its client's rule for confirmations is applied here to
// y-websocket. The updates of ywasm are recorded.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { after, before, describe, it } from 'node:test';
import WebSocket from 'ws';
import { Awareness, encodeAwarenessUpdate } from 'y-protocols/awareness';
import * as Y from 'yjs';
import { Cluster } from '../support/cluster.mjs';
import { until, whileOpen } from '../support/process.mjs';
import { docOf, fetchUpdate, noise, postUpdate } from '../support/yjs_documents.mjs';
import { leave, openPage } from '../support/yjs_pages.mjs';
import { yjsAddress } from '../support/yjs_people.mjs';
import { isAlone } from '../support/yjs_scenes.mjs';

/**
 * ywasm 0.18.3 writes a struct of length 0 for `insert(place, '', { bold: true })`. Each entry has where that happened, the text, and
 * `encodeStateAsUpdate()`.
 */
const OF_YWASM = [
  ['inside', 'abc', '010607000401047465787401618407000162c60700070104626f6c640474727565c40702070100c60702070104626f6c64046e756c6c840701016300'],
  ['at the end', 'abc', '01040700040104746578740361626386070204626f6c6404747275658407030086070304626f6c64046e756c6c00'],
  ['in an empty text', 'abc', '010407000601047465787404626f6c6404747275658407000086070004626f6c64046e756c6c4407000361626300'],
  [
    'between deleted letters',
    'd',
    '01070700010104746578740181070001c60700070104626f6c640474727565c40702070100c60702070104626f6c64046e756c6c810701018407040164010703000203000401',
  ],
];

let cluster;

/** A message of y-protocols with fewer than 128 bytes of content. */
function message(type, content) {
  assert.ok(content.length < 128);
  return Buffer.from([...type, content.length, ...content]);
}
const [STEP_1, STEP_2, UPDATE, AWARENESS] = [[0, 0], [0, 1], [0, 2], [1]];

/** The update in a sync step 2 or an edit; undefined for other messages. */
function updateIn(data) {
  const bytes = new Uint8Array(data);
  if (bytes[0] !== 0 || bytes[1] === 0) return undefined;
  const lastOfLength = bytes.findIndex((byte, i) => i >= 2 && byte < 128);
  return bytes.subarray(lastOfLength + 1);
}

/** Each clock that an update inserts or deletes, as text. */
function clocksIn(update) {
  const { structs, ds } = Y.decodeUpdate(update);
  const each = (what, client, clock, length) => Array.from({ length }, (_, i) => `${what} ${client} ${clock + i}`);
  return [
    ...structs.filter((struct) => !(struct instanceof Y.Skip)).flatMap(({ id, length }) => each('insert', id.client, id.clock, length)),
    ...[...ds.clients].flatMap(([client, ranges]) => ranges.flatMap(({ clock, len }) => each('delete', client, clock, len))),
  ];
}

/** A page that takes an edit for unconfirmed until an update from the node names its clocks, as @y/websocket 4 does. */
async function confirmingPage(room) {
  const page = openPage('y-websocket-3.1', cluster.nodes[0], room);
  const unconfirmed = new Set();
  const listen = () => page.webSocket.on('message', (data) => {
    const update = updateIn(data);
    for (const clock of update ? clocksIn(update) : []) unconfirmed.delete(clock);
  });
  listen();
  page.provider.on('status', ({ status }) => status === 'connecting' && listen());
  page.doc.on('update', (update, origin) => {
    for (const clock of origin === page.provider ? [] : clocksIn(update)) unconfirmed.add(clock);
  });
  const confirmed = () => until('all edits are confirmed', () => {
    if (unconfirmed.size === 0) return true;
    throw new Error([...unconfirmed].slice(0, 5).join());
  });
  return { page: await page.synced(), unconfirmed, confirmed };
}

/** A connection without a client, and the text that it has got. */
async function connect(room) {
  const socket = new WebSocket(`${yjsAddress(cluster, 0)}/${room}`);
  whileOpen(() => socket.terminate());
  const doc = new Y.Doc();
  socket.on('message', (data) => updateIn(data) && Y.applyUpdate(doc, updateIn(data)));
  await once(socket, 'open');
  return { socket, doc };
}

describe('other implementations of Yjs', () => {
  before(async () => {
    cluster = await Cluster.start({ nodes: 2 });
  });
  after(() => cluster?.stop());

  describe('at nodes that see each other', () => {
    for (const [kind, edit] of [
      ['a letter', (page) => page.write('x')],
      ['a deletion', (page) => page.text.delete(1, 2)],
      ['a long edit', (page) => page.values.set('image', noise(700_000))],
      ['joined edits', (page) => {
        for (let i = 0; i < 500; ++i) page.values.set(`${i % 7}`, i);
      }],
      ['edits without a connection', (page) => {
        page.provider.disconnect();
        page.write('offline');
        page.text.delete(0, 6);
        page.provider.connect();
      }],
      ['edits whose connection breaks behind them', (page) => {
        page.write('sent');
        page.text.delete(0, 2);
        page.breakConnection();
      }],
    ]) {
      it(`the author gets a confirmation of ${kind}, which does not change its document`, async () => {
        const room = kind.replaceAll(' ', '-');
        const { page, unconfirmed, confirmed } = await confirmingPage(room);
        page.write('text');
        await confirmed();
        edit(page);
        const state = Y.encodeStateAsUpdate(page.doc);
        assert.ok(unconfirmed.size > 0);
        await confirmed();
        assert.ok(Buffer.from(state).equals(Y.encodeStateAsUpdate(page.doc)));
        const stored = docOf(await fetchUpdate(cluster.nodes[1], room));
        assert.deepEqual([stored.getText('text').toString(), stored.getMap('values').toJSON()], [page.text.toString(), page.values.toJSON()]);
        page.leave();
      });
    }

    it('all messages in one frame are taken, as yrs sends them', async () => {
      const ann = await openPage('provider-4.8', cluster.nodes[1], 'frames').saved();
      ann.write('text');
      await ann.saved();
      const { socket, doc } = await connect('frames');
      const awareness = new Awareness(doc);
      whileOpen(() => awareness.destroy());
      const named = (name) => {
        awareness.setLocalState({ user: { name } });
        return message(AWARENESS, encodeAwarenessUpdate(awareness, [doc.clientID]));
      };
      const typed = (letters) => {
        const known = Y.encodeStateVector(doc);
        doc.getText('text').insert(0, letters);
        return Y.encodeStateAsUpdate(doc, known);
      };
      socket.send(Buffer.concat([message(STEP_1, Y.encodeStateVector(doc)), named('Rust')]));
      await until('the document and the name', () => doc.getText('text').toString() === 'text' && ann.others() === 'Rust');
      socket.send(Buffer.concat([message(STEP_2, typed('c ')), named('Crab'), message(UPDATE, typed('b')), message(UPDATE, typed('a'))]));
      await ann.shows('abc text');
      await until('the new name', () => ann.others() === 'Crab');
      ann.leave();
    });

    for (const [i, [where, text, hex]] of OF_YWASM.entries()) {
      it(`a struct of length 0 ${where} is taken over HTTP and WebSocket, as ywasm writes it`, async () => {
        const update = Buffer.from(hex, 'hex');
        const rooms = [`posted-${i}`, `sent-${i}`];
        const pages = await Promise.all(rooms.map((room) => openPage('provider-4.8', cluster.nodes[1], room).saved()));
        assert.equal((await postUpdate(cluster.nodes[0], rooms[0], update)).status, 201);
        (await connect(rooms[1])).socket.send(message(UPDATE, update));
        for (const [j, page] of pages.entries()) {
          await page.shows(text);
          page.write('!');
          await page.saved();
          assert.equal(docOf(await fetchUpdate(cluster.nodes[0], rooms[j])).getText('text').toString(), `${text}!`);
        }
        leave(...pages);
      });
    }
  });

  it('an edit is confirmed only when it is on two disks, also on a later connection', async () => {
    const { page, unconfirmed, confirmed } = await confirmingPage('disks');
    const neighbour = await openPage('y-websocket-3.1', cluster.nodes[0], 'disks').synced();
    page.write('text');
    await confirmed();
    await cluster.nodes[1].kill();
    await isAlone(cluster.nodes[0]);
    page.write('!');
    page.text.delete(0, 1);
    await neighbour.shows('ext!');
    for (const letter of '12') {
      neighbour.write(letter);
      await page.shows(neighbour.text.toString());
      assert.equal(unconfirmed.size, 2);
      page.breakConnection();
      await until('the page notices', () => page.closes.length === Number(letter));
      await page.synced();
    }
    cluster.nodes[1].start();
    await confirmed();
    leave(page, neighbour);
  });
});
