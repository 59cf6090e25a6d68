// The libraries for back ends against scripted nodes: failover, and the reader's rules in orders that real nodes rarely produce.
import assert from 'node:assert/strict';
import { readFile, rm } from 'node:fs/promises';
import path from 'node:path';
import { describe, it } from 'node:test';
import { temporaryFolder } from '../support/cluster.mjs';
import { freePort, until } from '../support/process.mjs';
import { makeCertificate } from '../support/tokens.mjs';
import { LANGUAGES, Library, mockServer } from './libraries.mjs';

const entry = (channel, version) => ({ id: channel, channel, version, ts: 1 });
const history = (version, complete = true) => [200, { strokes: [], cursor: {}, more: false, complete, version }];
const refusal = (status, code) => [status, { code, message: 'refused' }];

/** A node whose feed has `pages`, and whose drawings have `versions`: a text, or a function that returns the answer. */
async function scriptedNode(test) {
  const node = { pages: [], versions: {}, reads: [], list: { entries: [], complete: true } };
  const { url } = await mockServer(test, ({ pathname, searchParams }) => {
    if (pathname === '/changes') {
      const { at = 0 } = JSON.parse(searchParams.get('cursor') ?? '{}');
      const cursor = { at: Math.min(at + 1, node.pages.length) };
      return [200, { changes: [], ...node.pages[at], cursor, more: cursor.at < node.pages.length, complete: true }];
    }
    if (pathname === '/channels') return [200, { ...node.list, more: false }];
    if (pathname === '/documents') return [200, { entries: [], more: false, complete: true }];
    const channel = pathname.split('/')[2];
    node.reads.push(channel);
    return typeof node.versions[channel] === 'string' ? history(node.versions[channel]) : node.versions[channel]();
  });
  return Object.assign(node, { url });
}

for (const language of LANGUAGES) {
  describe(language, () => {
    async function open(test, nodes, settings, env) {
      const folder = await temporaryFolder();
      const library = new Library(language, { nodes, store: path.join(folder, 'store'), ...settings }, env);
      test.after(() => library.kill().then(() => rm(folder, { recursive: true })));
      library.versions = async () =>
        Object.fromEntries(Object.entries(await library.call('copies')).map(([key, { version }]) => [key, version]));
      return library;
    }

    it('repeats a publish at the next node with the same op, and gives the token to no proxy or redirect', async (test) => {
      const stranger = await mockServer(test, () => [201, {}]);
      const answers = [undefined, refusal(503, 'unavailable'), [307, {}, { location: stranger.url }], [201, { seq: 1 }]];
      const nodes = await Promise.all(answers.map((answer) => mockServer(test, () => answer)));
      const env = { http_proxy: stranger.url, HTTP_PROXY: stranger.url, no_proxy: '', NO_PROXY: '' };
      const library = await open(test, nodes.map(({ url }) => `${url}/below/`), { token: 'secret' }, env);
      const ack = await library.call('publish', ['a', null]);
      const sent = nodes.flatMap(({ requests }) => requests);
      const { op } = JSON.parse(sent[0].body);
      assert.deepEqual(ack, { seq: 1, op });
      assert.deepEqual(sent.map(({ target, headers, body }) => [target, headers.authorization, JSON.parse(body)]),
        [false, true, true, true].map((retry) => ['/below/channels/a/strokes', 'Bearer secret', { client: 'backend', op, data: null, retry }]));
      assert.deepEqual(stranger.requests, []);
      await library.call('publish', ['a', null]);
      assert.notEqual(JSON.parse(nodes[3].requests[1].body).op, op);
      assert.equal(nodes[0].requests.length, 1);
    });

    it('takes `removed` for a reused op, unless an earlier attempt may have arrived', async (test) => {
      const removed = { channel: 'a', removed: true };
      const [node, lossy] = await Promise.all([[200, removed], undefined].map((answer) => mockServer(test, () => answer)));
      const dead = `http://127.0.0.1:${await freePort()}`;
      const publish = async (first, options) => (await open(test, [first, node.url])).call('publish', ['a', 1], { op: 1, ...options });
      for (const first of [node.url, dead]) await assert.rejects(publish(first), { code: 'op_reused', status: 409, message: /pass retry/ });
      assert.deepEqual([await publish(lossy.url), await publish(node.url, { retry: true })], Array(2).fill({ ...removed, op: 1 }));
      assert.deepEqual(node.requests.map(({ body }) => JSON.parse(body).retry), [true, true, true, true]);
    });

    it('leaves a node that hangs, and one whose certificate it does not trust', async (test) => {
      const folder = await temporaryFolder();
      test.after(() => rm(folder, { recursive: true }));
      const [foreign, trusted] = await Promise.all(['foreign', 'trusted'].map(async (name) => {
        const files = await makeCertificate(folder, name);
        const tls = { cert: await readFile(files.certificate, 'utf8'), key: await readFile(files.key) };
        return { ...tls, ...await mockServer(test, () => [201, { name }], tls) };
      }));
      const hanging = await mockServer(test, () => new Promise(() => {}));
      const library = await open(test, [hanging.url, foreign.url, trusted.url], { ca: trusted.cert, timeout_s: 0.5, retry_s: 60 });
      assert.deepEqual(await library.call('publish', ['a', 1], { op: 1 }), { name: 'trusted', op: 1 });
      assert.deepEqual(foreign.requests, []);
    });

    it('does not repeat a refused call, and returns an incomplete history only on request', async (test) => {
      const node = await mockServer(test, ({ pathname }) => (pathname.includes('/half/') ? history('1', false) : refusal(403, 'forbidden')));
      const library = await open(test, [node.url, node.url], { retry_s: 0 });
      await assert.rejects(library.call('follow'), { code: 'forbidden', status: 403 });
      assert.equal(node.requests.length, 1);
      await assert.rejects(library.call('history', ['half']), { code: 'incomplete' });
      assert.equal(node.requests.length, 3);
      assert.equal((await library.call('history', ['half'], { partial: true })).complete, false);
    });

    it('skips only the version of the last read, and takes deleted and 410 as final', async (test) => {
      const node = await scriptedNode(test);
      const library = await open(test, [node.url]);
      const follow = async (...changes) => {
        node.pages.push({ changes });
        await library.call('follow', [], { until_idle: true });
        return [node.reads.splice(0).join(), await library.versions()];
      };
      node.versions = { a: '1', b: '1', c: '1' };
      assert.deepEqual(await follow(entry('a', '2'), entry('b', '1'), entry('c', '1')), ['a,b,c', { a: '1', b: '1', c: '1' }]);
      node.versions.a = '2';
      assert.deepEqual(await follow(entry('a', '2'), entry('a', '1'), entry('b', '1')), ['a', { a: '2', b: '1', c: '1' }]);
      node.versions.b = () => refusal(410, 'deleted');
      assert.deepEqual(await follow(entry('b', '2'), { id: 'c', deleted: true }, { id: 'd', deleted: true }), ['b', { a: '2' }]);
      node.versions = { b: '3', c: '3', d: '3' };
      assert.deepEqual(await follow(entry('b', '3'), entry('c', '3'), entry('d', '3')), ['', { a: '2' }]);
    });

    it('does not let a read finish the entries that arrive during it', async (test) => {
      const node = await scriptedNode(test);
      const library = await open(test, [node.url]);
      const work = () => library.call('follow', [], { feed: false, until_idle: true });
      node.versions = { a: '1', b: '1' };
      await library.call('add_changes', [[entry('a', '1'), entry('b', '1')]]);
      await work();
      // The entry has the version of the last read, and the read that is under way returns another one.
      node.versions.a = async () => {
        node.versions.a = '1';
        await library.call('add_changes', [[entry('a', '1')]]);
        return history('0');
      };
      node.versions.b = async () => {
        await library.call('add_changes', [[{ id: 'b', deleted: true }]]);
        return history('2');
      };
      await library.call('add_changes', [[entry('a', '0'), entry('b', '2')]]);
      await work();
      assert.deepEqual([node.reads.join(), await library.versions()], ['a,b,a,b,a', { a: '1' }]);
    });

    it('takes entries whose absent fields a model has filled with null or false', async (test) => {
      const node = await scriptedNode(test);
      const library = await open(test, [node.url]);
      node.versions = { a: '1', b: '1' };
      await library.call('add_changes', [[{ ...entry('a', '1'), deleted: false }, { ...entry('b', '1'), deleted: null, room: null }]]);
      await library.call('follow', [], { feed: false, until_idle: true });
      assert.deepEqual(await library.versions(), { a: '1', b: '1' });
    });

    it('continues while drawings fail, and tries them again', async (test) => {
      const node = await scriptedNode(test);
      const library = await open(test, [node.url]);
      node.versions = { a: () => history('1', false), b: () => refusal(403, 'forbidden'), poison: '1', y: '1', z: '1' };
      const nameless = { id: 'long', channel: 'yjs:::00', room: null, version: '1' };
      node.pages.push({ changes: [nameless, ...['a', 'b', 'poison', 'y'].map((channel) => entry(channel, '1'))] });
      library.call('follow').catch(assert.ifError);
      await until('y is copied', async () => (await library.versions()).y);
      node.pages.push({ changes: [entry('z', '1')] });
      await until('z is copied', async () => (await library.versions()).z);
      assert.deepEqual(await library.versions(), { y: '1', z: '1' });
      assert.deepEqual([...new Set(await library.call('errors'))], ['a incomplete', 'b forbidden', 'yjs:::00 unknown_room', 'poison own']);
      node.versions.a = '1';
      await until('a is copied', async () => (await library.versions()).a);
    });

    it('forgets deletions after a reset, because a restore can undo them', async (test) => {
      const node = await scriptedNode(test);
      const library = await open(test, [node.url]);
      const follow = async (page) => {
        node.pages.push(page);
        await library.call('follow', [], { until_idle: true });
        return library.versions();
      };
      const names = ['back', 'gone', 'later', 'unread'];
      node.versions = { back: '1', gone: '1', later: '1', unread: '1' };
      await follow({ changes: [entry('back', '1'), entry('gone', '1')] });
      assert.deepEqual(await follow({ changes: names.map((id) => ({ id, deleted: true })) }), {});
      // A node that does not know of the deletion yet lists `gone`.
      node.versions.gone = () => refusal(410, 'deleted');
      node.list.entries = [entry('back', '1'), entry('gone', '1'), entry('unread', '1')];
      assert.deepEqual(await follow({ reset: true }), { back: '1', unread: '1' });
      assert.deepEqual(await follow({ changes: names.map((id) => entry(id, '1')) }), { back: '1', later: '1', unread: '1' });
    });

    it('compares its rows with complete lists after a reset', async (test) => {
      const node = await scriptedNode(test);
      const library = await open(test, [node.url]);
      node.versions = { kept: '2', lost: '2', older: '2' };
      node.pages.push({ changes: Object.keys(node.versions).map((channel) => entry(channel, '2')) });
      await library.call('follow', [], { until_idle: true });
      Object.assign(node, { reads: [], versions: { lost: '0'.repeat(16), older: '1' }, list: { entries: [], complete: false } });
      node.pages.push({ reset: true });
      const followed = library.call('follow', [], { until_idle: true });
      await until('the list was incomplete', async () => (await library.call('errors')).includes('feed incomplete'));
      node.list = { entries: [entry('kept', '2'), entry('older', '1')], complete: true };
      await followed;
      assert.deepEqual([node.reads, await library.versions()], [['lost', 'older'], { kept: '2', older: '1' }]);
      node.versions.lost = '3';
      node.pages.push({ changes: [entry('lost', '3')] });
      await library.call('follow', [], { until_idle: true });
      assert.equal((await library.versions()).lost, '3');
    });
  });
}
