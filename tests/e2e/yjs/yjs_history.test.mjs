// The history that nodes keep of each Yjs document: its versions and their authors, who may read it, and how it ends and moves.
import assert from 'node:assert/strict';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import * as Y from 'yjs';
import { preloadShim, setClock } from '../../faults/host.mjs';
import { Cluster, inkmesh } from '../support/cluster.mjs';
import { run, until } from '../support/process.mjs';
import { requireTokens } from '../support/tokens.mjs';
import { eventually, reloadAll } from '../support/waits.mjs';
import { callHistory, dataAddress, docOf, updateOf } from '../support/yjs_documents.mjs';
import { LATEST, itWith, leave, openPage } from '../support/yjs_pages.mjs';

const settings = {
  replicas: 2,
  keep: '[{channels: "yjs:brief*", history_days: 0}]',
  size_limits: '[{channels: "yjs:small", size: 256KiB}]',
};
let cluster;
let nodes;
before(async () => {
  cluster = await Cluster.start({ timerScale: 100, settings, prepare: requireTokens });
  ({ nodes } = cluster);
});
after(() => cluster?.stop());

/** Has a right only on rooms. `sub`: null for a guest. */
const token = (right, sub = 'ann') => cluster.issuer.token({}, { sub, rooms: { '*': right } });
const open = (room, { node = nodes[0], client = 'provider-4.8', sub, right = 'write', ...more } = {}) =>
  openPage(client, node, room, { token: token(right, sub), ...more });

const history = (room, query = '', node = nodes[0]) => callHistory(node, room, { query, token: token('write') });
const versionsOf = async (room, node) => (await history(room, '', node)).json.versions;
async function docAt(room, ts, node) {
  const { status, bytes } = await history(room, `?at=${ts}`, node);
  assert.equal(status, 200, String(bytes));
  return docOf(bytes);
}
const textAt = async (room, ts, node) => (await docAt(room, ts, node)).getText('text').toString();
async function textsOf(room, node) {
  const texts = [];
  for (const { ts } of await versionsOf(room, node)) texts.push(await textAt(room, ts, node));
  return texts;
}
const erase = (room, right = 'admin') => callHistory(nodes[1], room, { method: 'DELETE', token: token(right) });

async function call(method, target, body, bearer = cluster.adminToken) {
  const answer = await fetch(nodes[0].http + target, { method, body, headers: { authorization: `Bearer ${bearer}` } });
  const bytes = Buffer.from(await answer.arrayBuffer());
  return { status: answer.status, bytes, text: String(bytes) };
}
const post = (room, update, bearer) => call('POST', `/documents/${room}`, update, bearer);

/** Makes one edit, and posts only that. */
async function edit(room, doc, change) {
  let update;
  doc.once('update', (bytes) => (update = bytes));
  doc.transact(() => change(doc.getText('text')));
  assert.equal((await post(room, update)).status, 201);
}

/** As the text page of 1.0.0 has recorded it. */
const RECORDED = { version: { delta: 'c2VjcmV0' } };
const publish = (room, data) => call('POST', `/channels/yjs:${room}/strokes`, JSON.stringify({ data }));
const dataIn = async (room) =>
  JSON.parse((await call('GET', `/channels/yjs:${room}/strokes?removed=1`)).text).strokes.flatMap(({ data }) => data ?? []);

describe('versions', () => {
  itWith(LATEST, 'name their authors, and one ends just before a large deletion', async (client) => {
    const room = `authors/${client}`;
    const ann = await open(room, { client, name: 'Ann "A" é' }).synced();
    const guest = await open(room, { node: nodes[1], sub: null, name: '😀'.repeat(30) }).synced();
    ann.write('A first draft, of some length.');
    await guest.shows('A first draft, of some length.');
    guest.write(' More.');
    await ann.shows('A first draft, of some length. More.');
    ann.text.delete(0, 31);
    await guest.shows('More.');
    leave(ann, guest);

    const { json } = await history(room, '', nodes[2]);
    assert.deepEqual([json.since, json.more], [undefined, false]);
    assert.deepEqual(json.versions.map(({ user, name, added, deleted }) => [user, name, added, deleted]), [
      ['ann', 'Ann "A" é', 30, 0],
      [undefined, '😀'.repeat(25), 6, 0],
      ['ann', 'Ann "A" é', 0, 31],
    ]);
    assert.deepEqual(await textsOf(room), ['A first draft, of some length.', 'A first draft, of some length. More.', 'More.']);
    assert.equal(await textAt(room, json.versions[0].ts - 1), '');
    assert.equal((await history(room, `?before=${json.versions[2].ts}`)).json.versions.length, 2);
  });

  it('equal what Yjs had, after merges at several nodes and their compaction', async () => {
    const people = await Promise.all(nodes.map((node, i) => open('random', { node, sub: `user${i}` }).saved()));
    let seed = 1;
    const random = (below) => (seed = (seed * 48271) % 2147483647) % below;
    const expected = [];
    for (let round = 0; round < 20; ++round) {
      for (let step = 0; step < 60; ++step) {
        const { text, values } = people[random(people.length)];
        const at = random(text.length + 1);
        if (step === 0 && round % 10 === 0) values.set('image', dataAddress(60_000));
        else if (random(3) === 0) text.delete(at, Math.min(1 + random(25), text.length - at));
        else text.insert(at, `word ${step} `.repeat(1 + random(2)));
        await new Promise(setImmediate);
      }
      await Promise.all(people.map((person) => person.saved()));
      await until('all have the same', () => people.every(({ doc }) => Y.equalSnapshots(Y.snapshot(doc), Y.snapshot(people[0].doc))));
      expected.push([(await versionsOf('random')).at(-1).ts, people[0].text.toString(), people[0].values.get('image')]);
    }
    leave(...people);
    await until('the history has compacted edits', async () => {
      const stores = await Promise.all(nodes.map((node) => node.metrics()));
      return stores.some((metrics) => metrics.find(({ name }) => name === 'inkmesh_store_history_strokes').value > 100);
    });
    for (const [i, [ts, ...content]] of expected.entries()) {
      const doc = await docAt('random', ts, nodes[i % nodes.length]);
      assert.deepEqual([doc.getText('text').toString(), doc.getMap('values').get('image')], content, `round ${i}`);
    }
  });

  it('count only what is new in a copy that a client sends whole, also before the document is loaded', async () => {
    const doc = new Y.Doc();
    await edit('whole', doc, (text) => text.insert(0, 'abcdef'));
    await edit('whole', doc, (text) => text.delete(0, 3));
    doc.getText('text').delete(0, 1);
    doc.getText('text').insert(0, 'x');
    const page = open('whole', { node: nodes[2] });
    Y.applyUpdate(page.doc, updateOf(doc)); // as y-indexeddb does
    await page.saved();
    leave(page);
    const versions = await versionsOf('whole');
    assert.deepEqual(['added', 'deleted'].map((count) => versions.reduce((sum, version) => sum + version[count], 0)), [7, 4]);
  });

  it('name nobody for what Yjs deletes by itself after concurrent edits', async () => {
    const docs = [1, 2].map((value) => {
      const doc = new Y.Doc();
      doc.getMap('map').set('key', value);
      return doc;
    });
    for (const doc of docs) assert.equal((await post('bystander', updateOf(doc))).status, 201);
    const first = await open('bystander', { sub: 'cat' }).synced();
    const copy = docOf(updateOf(first.doc));
    const back = await open('bystander', { sub: 'cat', doc: copy }).saved();
    leave(first, back);
    assert.deepEqual((await versionsOf('bystander')).filter(({ user }) => user === 'cat'), []);
  });

  it('include a sentence that was deleted letter by letter', async () => {
    const page = await open('backspace').synced();
    const sentence = 'Dear parents, the trip is on Monday at nine.';
    page.write(sentence);
    await page.saved();
    for (let left = sentence.length; left > 0; await page.saved()) page.doc.getText('text').delete(--left, 1);
    leave(page);
    assert.ok((await textsOf('backspace')).includes(sentence));
  });

  it('are refused to viewers, and so is a wrong request', async () => {
    for (const query of ['', '?at=1', '?recorded=1'])
      assert.equal((await callHistory(nodes[0], 'whole', { query, token: token('read') })).status, 403);
    assert.equal((await erase('whole', 'write')).status, 403);
    for (const query of ['?at=now', `?at=${Date.now()}`, '?at=1&before=2', '?recorded=0', '?after=1']) assert.equal((await history('whole', query)).status, 400);
    assert.deepEqual(await versionsOf('unused'), []);
    assert.equal((await erase('unused')).status, 200);
    await call('DELETE', '/documents/unused');
    assert.deepEqual([(await history('unused')).status, (await erase('unused')).status], [410, 410]);
  });
});

describe('the end of a history', () => {
  itWith(LATEST, 'no old copy brings erased text back', async (client) => {
    const room = `erased-${client}`;
    const stale = new Y.Doc();
    await edit(room, stale, (text) => text.insert(0, 'Keep hunter2'));
    for (const data of [RECORDED, { ofTheApp: 1 }]) await publish(room, data);
    assert.deepEqual((await history(room, '?recorded=1')).json.strokes.map(({ data }) => data), [RECORDED]);
    const owner = await open(room).saved();
    owner.values.set('image', dataAddress(100_000));
    owner.text.delete(4, 8);
    await owner.saved();
    const [first] = await versionsOf(room);

    assert.deepEqual((await erase(room)).json, { channel: `yjs:${room}`, erased: true });
    const { since, versions } = (await history(room)).json;
    assert.deepEqual([versions, await textAt(room, since)], [[], 'Keep']);
    assert.deepEqual([(await history(room, '?recorded=1')).json.strokes, await dataIn(room)], [[], [{ ofTheApp: 1 }]]);

    stale.getText('text').insert(0, '!');
    const returning = open(room, { client, node: nodes[2] });
    Y.applyUpdate(returning.doc, updateOf(stale));
    await Promise.all([owner.shows('!Keep'), returning.shows('!Keep')]);
    assert.equal((await post(room, updateOf(stale))).status, 201);
    assert.equal(returning.values.get('image'), owner.values.get('image'));
    assert.deepEqual(owner.closes, []);
    leave(owner, returning);
    for (const node of nodes) {
      const expired = await history(room, `?at=${first.ts}`, node);
      assert.deepEqual([expired.status, expired.json.problem], [404, 'version_expired']);
      for (const { ts } of [{ ts: since }, ...(await versionsOf(room, node))])
        assert.ok(!(await history(room, `?at=${ts}`, node)).bytes.includes('hunter2'));
    }
    assert.equal((await versionsOf(room)).reduce((sum, { added }) => sum + added, 0), 1);
  });

  it('is complete after an erasure while one of its homes is down', async (test) => {
    const other = await Cluster.start({ prefix: 'erasing', timerScale: 100 });
    test.after(() => other.stop());
    const [node, , down] = other.nodes;
    const page = await openPage('provider-4.8', node, 'down').saved();
    const write = (text) => (page.write(text), page.saved());
    await write('Before.');
    await down.stop();
    await callHistory(node, 'down', { method: 'DELETE' });
    await write(' After.');
    const { since, versions } = (await callHistory(node, 'down')).json;
    for (const [ts, text] of [[since, 'Before.'], [versions.at(-1).ts, 'Before. After.']])
      assert.equal(docOf((await callHistory(node, 'down', { query: `?at=${ts}` })).bytes).getText('text').toString(), text);
    leave(page);
  });

  it('erasing makes room in a full document', async () => {
    const doc = new Y.Doc();
    await edit('small', doc, () => doc.getMap('values').set('image', dataAddress(100_000)));
    await edit('small', doc, () => doc.getMap('values').delete('image'));
    doc.getMap('values').set('image', dataAddress(100_000));
    assert.equal((await post('small', updateOf(doc))).status, 507);
    await erase('small');
    await until('the image fits', async () => (await post('small', updateOf(doc))).status === 201);
  });

  it('deleted text expires while no page is open, also in recorded versions', async () => {
    const doc = new Y.Doc();
    await edit('brief', doc, (text) => text.insert(0, 'Keep hunter2'));
    const { since: typed } = (await history('brief')).json;
    await edit('brief', doc, (text) => text.delete(4, 8));
    await publish('brief', RECORDED);
    const { since, versions } = (await history('brief')).json;
    assert.deepEqual([versions, await textAt('brief', since), (await history('brief', `?at=${typed}`)).status], [[], 'Keep', 404]);
    assert.deepEqual((await history('brief', '?recorded=1')).json.strokes, []);

    // Each process looks for recorded versions soon after its start.
    await publish('lasting', RECORDED);
    await Promise.all(nodes.map((node) => node.stop()));
    for (const node of nodes) node.start();
    await cluster.ready();
    await until('the nodes remove them', async () => (await dataIn('brief')).length === 0);
    assert.deepEqual(await dataIn('lasting'), [RECORDED]);
  });

  it('a clock that is a month ahead removes no recorded versions', async (t) => {
    const alone = await Cluster.start({ nodes: 1, timerScale: 100, settings: { keep: settings.keep } });
    t.after(() => alone.stop());
    const [node] = alone.nodes;
    const strokes = (room) => `${node.http}/channels/yjs:${room}/strokes`;
    const recordedIn = async (room) => (await (await fetch(`${strokes(room)}?removed=1`)).json()).strokes.filter(({ data }) => data).length;
    const [lasting, brief] = ['lasting', 'brief'].map((name) => [1, 2, 3, 4].map((number) => name + number));
    for (const room of [...lasting, ...brief])
      assert.equal((await fetch(strokes(room), { method: 'POST', body: JSON.stringify({ data: RECORDED }) })).status, 201);
    await node.stop();

    setClock(await preloadShim(alone), 30 * 86_400_000);
    node.start();
    await alone.ready();
    for (const room of brief) await until('the node has looked for old versions', async () => (await recordedIn(room)) === 0);
    assert.deepEqual(await Promise.all(lasting.map(recordedIn)), [1, 1, 1, 1]);
  });
});

describe('a posted update', () => {
  const template = (fill) => {
    const doc = new Y.Doc();
    doc.clientID = 1;
    fill(doc.getText('text'), doc.getMap('values'), doc);
    return updateOf(doc);
  };
  const agenda = (text) => text.insert(0, '# Agenda');
  const CONTRADICTIONS = {
    'other words': [agenda, (text) => text.insert(0, '# Plan for today')],
    'other words of the same length': [agenda, (text) => text.insert(0, '# Agendb')],
    'another field': [agenda, (_, __, doc) => agenda(doc.getText('other'))],
    'another place': [(text) => ['a', 'b'].forEach((x, at) => text.insert(at, x)), (text) => ['a', 'b'].forEach((x) => text.insert(0, x))],
    'another key': [(_, map) => map.set('a', 1), (_, map) => map.set('b', 1)],
    'another value': [(_, map) => map.set('a', { b: [1, 2] }), (_, map) => map.set('a', { b: [2, 1] })],
    'another type': [(_, map) => map.set('a', new Y.XmlElement('h1')), (_, map) => map.set('a', new Y.XmlElement('h2'))],
    'another format': [(text) => text.insert(0, 'a', { size: { px: 1 } }), (text) => text.insert(0, 'a', { size: { px: 2 } })],
    'the end of a long text': [(text) => text.insert(0, 'a'.repeat(2e6)), (text) => text.insert(0, `${'a'.repeat(2e6 - 1)}b`)],
  };
  const REPETITIONS = {
    'a longer one': [agenda, (text) => text.insert(0, '# Agenda\n1.')],
    'keys in another order': [(_, map) => map.set('a', { b: 1, c: -2.5 }), (_, map) => map.set('a', { c: -2.5, b: 1 })],
    'another type of number': [(_, map) => map.set('a', -70), (_, map) => map.set('a', -70n)],
    'a format in another order': [(text) => text.insert(0, 'a', { f: { b: 1, c: 2 } }), (text) => text.insert(0, 'a', { f: { c: 2, b: 1 } })],
    'an emoji that was cut': [(text) => text.insert(0, 'a😀b'), (text) => [text.insert(0, 'a😀b'), text.insert(2, 'x')]],
    'content that was deleted': [(text) => [agenda(text), text.delete(2, 4)], agenda],
  };

  for (const [cases, status] of [[CONTRADICTIONS, 409], [REPETITIONS, 201]]) {
    for (const [name, [first, second]] of Object.entries(cases)) {
      it(`gets ${status} for ${name}`, async () => {
        const room = encodeURIComponent(name);
        assert.equal((await post(room, template(first))).status, 201);
        const stored = await call('GET', `/documents/${room}`);
        const answer = await post(room, template(second));
        assert.equal(answer.status, status, answer.text);
        if (status === 201) return;
        assert.equal(JSON.parse(answer.text).problem, 'update_contradicts');
        assert.deepEqual(await call('GET', `/documents/${room}`), stored);
        assert.equal((await post(room, template(first))).status, 201);
      });
    }
  }
});

describe("a right on the room is all that a text's page needs", () => {
  it('nodes vouch for inkmeshUser, and list viewers who ask for it', async () => {
    const claims = [['ann', 'write', true], ['bob', 'write', 'ann'], [null, 'write', true], ['vic', 'read', true], ['una', 'read']];
    const pages = claims.map(([sub, right], i) => open('people', { node: nodes[i % 2], sub, right }));
    for (const [i, { provider }] of pages.entries()) provider.awareness.setLocalState({ user: { name: `${i}` }, inkmeshUser: claims[i][2] });
    await Promise.all(pages.map((page) => page.synced()));
    const watcher = open('people', { node: nodes[2] });
    const seen = () => [...watcher.provider.awareness.getStates().values()].filter((state) => 'inkmeshUser' in state)
      .map(({ inkmeshUser, user, inkmeshViewer }) => `${user?.name ?? JSON.stringify(inkmeshViewer)} ${inkmeshUser}`).sort();
    await until('four people', () => seen().length === 4);
    assert.deepEqual(seen(), ['0 ann', '1 null', '2 null', `{"client":${pages[3].doc.clientID},"name":"3"} vic`]);
    pages[3].provider.awareness.setLocalStateField('user', { name: 'renamed' });
    await until('the viewer has another name', () => seen().at(-1).includes('renamed'));
    leave(pages[3]);
    await until('the viewer has left', () => seen().length === 3);
    leave(watcher, ...pages.filter((_, i) => i !== 3));
  });

  it('the owner freezes the room, and providers are told', async () => {
    const states = (page) => page.stateless.map((text) => JSON.parse(text)).map(({ type, frozen }) => `${type} ${frozen}`);
    const early = await open('frozen', { node: nodes[1] }).saved();
    assert.equal((await call('POST', '/channels/yjs:frozen/freeze', undefined, token('write'))).status, 403);
    assert.equal((await call('POST', '/channels/frozen/freeze', undefined, token('admin'))).status, 403);
    assert.equal((await call('POST', '/channels/yjs:frozen/freeze', undefined, token('admin'))).status, 200);
    const late = await open('frozen', { right: 'read' }).synced();
    assert.deepEqual(states(late), ['inkmesh.state true']);
    await until('the open page is told', () => early.stateless.length === 1);
    await call('POST', '/channels/yjs:frozen/unfreeze', undefined, token('admin'));
    await until('the open page is told', () => early.stateless.length === 2);
    assert.deepEqual(states(early), ['inkmesh.state true', 'inkmesh.state false']);
    leave(early, late);
  });
});

describe('a history outlives its nodes', () => {
  const command = async (...args) => {
    const { code, stderr } = await run(inkmesh, args, { env: { INKMESH_TOKEN: cluster.adminToken } });
    assert.equal(code, 0, stderr);
  };
  async function sampleAt(node) {
    const versions = await versionsOf('random', node);
    return [versions, ...(await Promise.all([0, versions.length >> 1].map((i) => textAt('random', versions[i].ts, node))))];
  }
  let expected;
  before(async () => (expected = await sampleAt(nodes[0])));
  const assertKept = async (node) => assert.deepEqual(await sampleAt(node), expected);

  it('in a backup', async (test) => {
    const folder = path.join(cluster.folder, 'backup');
    await command('backup', nodes[0].http, folder);
    const other = await Cluster.start({ nodes: 1, prefix: 'other', prepare: (made) => {
      made.settings.auth = cluster.settings.auth;
      made.adminToken = cluster.adminToken;
    } });
    test.after(() => other.stop());
    await command('restore', folder, other.nodes[0].http);
    await assertKept(other.nodes[0]);
  });

  it('at its new homes', async () => {
    const page = await open('random').saved();
    const { homes } = await until('its status', async () => JSON.parse((await call('GET', '/status?channel=yjs:random')).text).channel);
    leave(page);
    const staying = nodes.find(({ id }) => !homes.includes(id));
    Object.assign(cluster.settings, { replicas: 1, ack: 1 });
    await cluster.writeList([staying]);
    await reloadAll(nodes);
    await eventually('the list has changed', async () => {
      const { list_change: change, peers } = await staying.status();
      assert.deepEqual([change.stage, peers], ['none', []]);
    });
    await Promise.all(cluster.others(staying).map((node) => node.stop()));
    await assertKept(staying);
  });
});
