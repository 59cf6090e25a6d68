// The examples of docs/apps/back_ends.md, and each call of the libraries for back ends, against real nodes.
import assert from 'node:assert/strict';
import { cp, mkdir, readFile, symlink, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import { shapeOf } from '../../../web/packages/client/drawing.js';
import { Cluster, projectRoot } from '../support/cluster.mjs';
import { run, until } from '../support/process.mjs';
import { Wire } from '../support/wire.mjs';
import { LANGUAGES, Library, NODE, ODD_ROOMS, PYTHON, addText, mockServer, startCluster, textOf } from './libraries.mjs';

let cluster, issuer, nodes, admin;
before(async () => {
  ({ cluster, issuer, nodes } = await startCluster());
  admin = issuer.token({ '*': 'admin' });
});
after(() => cluster.stop());

/** Opens a WebSocket with a token. */
async function connect(token, node = cluster.nodes[0]) {
  const wire = await Wire.open(node.ws);
  wire.send({ type: 'hello', client: 'page', token });
  await wire.next('welcome');
  return wire;
}

describe('docs/apps/back_ends.md', () => {
  let blocks;
  before(async () => {
    const page = await readFile(path.join(projectRoot, 'docs/apps/back_ends.md'), 'utf8');
    const local = page.replace(/http:\/\/127\.0\.0\.1:808([123])/g, (_, node) => nodes[node - 1]);
    blocks = (language) => [...local.matchAll(/^```(\w+)\n(.*?)^```/gms)].filter((block) => block[1] === language).map((block) => block[2]);
    await cp(issuer.file, path.join(cluster.folder, 'data/dev/token.secret'));
    await addText(nodes[0], admin, 'plan', 'A plan');
  });

  /** The comment behind each statement that prints is its output. */
  async function check(program, file, source) {
    await writeFile(path.join(cluster.folder, file), source);
    const { code, stdout, stderr } = await run(program, [file], { cwd: cluster.folder, env: { FORCE_COLOR: '0' } });
    const expected = [...source.matchAll(/(?:print|console\.log)\(.* (?:#|\/\/) (.*)/g)].map(([, line]) => `${line}\n`);
    assert.deepEqual({ code, stdout }, { code: 0, stdout: expected.join('') }, stderr);
  }

  it('downloads inkmesh.py from a node', async () => {
    await check('sh', 'example.sh', blocks('sh')[0]);
    const [served, source] = await Promise.all([cluster.folder, path.join(projectRoot, 'web/packages/python')]
      .map((folder) => readFile(path.join(folder, 'inkmesh.py'), 'utf8')));
    assert.equal(served, source);
  });

  it('Python', () => check(PYTHON, 'example.py', blocks('python').filter((block) => !block.includes('revoke')).join('')));

  it('Python revokes', async () => {
    const wire = await connect(issuer.token({ '*': 'read' }, { sub: 'u42' }));
    const [client] = blocks('python')[0].split(/^token = /m);
    await check(PYTHON, 'example.py', client + blocks('python').find((block) => block.includes('revoke')));
    assert.equal((await wire.closed).code, 4401);
  });

  it('Node, with the package that a node serves', async () => {
    const home = path.join(cluster.folder, 'node_modules');
    await mkdir(home);
    await writeFile(path.join(home, 'client.tgz'), Buffer.from(await (await fetch(`${nodes[0]}/inkmesh-client.tgz`)).arrayBuffer()));
    assert.equal((await run('tar', ['xzf', 'client.tgz'], { cwd: home })).code, 0);
    await symlink('package', path.join(home, 'inkmesh-client'));
    await cp(path.join(projectRoot, 'docs/examples/json_store.mjs'), path.join(cluster.folder, 'json_store.mjs'));
    await check(NODE, 'example.mjs', blocks('js')[0]);
  });
});

for (const language of LANGUAGES) {
  describe(language, () => {
    const open = (urls) => new Library(language, { nodes: urls, secret: `${issuer.secret}\n`, store: path.join(cluster.folder, language) });
    let library;
    before(() => {
      library = open(nodes);
    });
    after(() => library.kill());

    it('draws a stroke once although its ack was lost', async (test) => {
      const lossy = await mockServer(test, async (url, { target, headers: { authorization }, body }) => {
        await until('the stroke is stored', async () => (await fetch(nodes[0] + target, { method: 'POST', headers: { authorization }, body })).ok);
      });
      const publisher = open([lossy.url, nodes[1]]);
      test.after(() => publisher.kill());
      await publisher.call('publish', [`${language}_once`, { text: '墨 \ud83d' }]);
      assert.equal(lossy.requests.length, 1);
      const { visible } = await library.call('history', [`${language}_once`]);
      assert.deepEqual(visible.map(({ data }) => data), [{ text: '墨 \ufffd' }]);
    });

    it('sets, changes and deletes shapes', async () => {
      const call = (name, ...args) => library.call(name, [`${language}_cards`, ...args]);
      const id = 'a/b?墨';
      assert.deepEqual([(await call('shape', id)) ?? null, await call('update_shape', id, { x: 1 })], [null, false]);
      await call('set_shape', id, { x: 1, y: 2, z: 3 });
      assert.equal(await call('update_shape', id, { x: null }), true);
      await call('batch', [['set_shape', '2', {}], ['set_shape', '1', {}], ['set_shape', '0', {}], ['unset', id, 'y'], ['delete_shape', '0']]);
      await assert.rejects(call('batch', [['delete_shape', '1'], ['update_shape', '0', {}]]), { code: 'not_found', shape: '0' });
      assert.deepEqual(await call('shapes'), [[id, { x: null, z: 3 }], ['2', {}], ['1', {}]]);
      assert.deepEqual(await call('shape', id), { x: null, z: 3 });
      await call('delete_shape', id);
      assert.equal((await call('shapes')).length, 2);
    });

    it('takes neither a node without the routes nor an incomplete one for a missing shape', async (test) => {
      const old = await mockServer(test, () => [404, { type: 'error', code: 'not_found', message: 'there is nothing at this address' }]);
      const cutOff = await mockServer(test, () => [200, { shapes: [], complete: false }]);
      const [onlyOld, onlyCutOff, mixed] = [[old.url], [cutOff.url], [old.url, nodes[0]]].map((urls) => {
        const caller = new Library(language, { nodes: urls, secret: issuer.secret, retry_s: 0, store: ':memory:' });
        test.after(() => caller.kill());
        return caller;
      });
      await assert.rejects(onlyOld.call('shape', ['a', 'b']), { code: 'bad_answer' });
      await assert.rejects(onlyOld.call('update_shape', ['a', 'b', {}]), { code: 'bad_answer' });
      await assert.rejects(onlyOld.call('delete_shape', ['a', 'b']), { code: 'bad_answer' });
      await assert.rejects(onlyCutOff.call('shapes', ['a']), { code: 'incomplete' });
      assert.deepEqual(await onlyCutOff.call('shapes', ['a'], { partial: true }), []);
      assert.equal(await mixed.call('update_shape', ['a', 'b', {}]), false);
    });

    it('signals, uploads and downloads', async () => {
      const channel = `${language}_signals`;
      const wire = await connect(admin);
      await wire.ask({ type: 'subscribe', id: 1, channel });
      await library.call('signal', [channel, { typing: true }, 'state']);
      const { data, key } = await wire.next('signal');
      assert.deepEqual([data, key], [{ typing: true }, 'state']);
      wire.socket.close();
      const hash = await library.call('upload', [channel, 'ff00e9', 'image/png']);
      assert.deepEqual(await library.call('download', [channel, hash]), ['ff00e9', 'image/png']);
      await assert.rejects(library.call('download', [channel, '0'.repeat(63) + '1']), { code: 'not_found' });
    });

    it('refuses the op of a compacted stroke, but not a late version of its shape', async (test) => {
      const single = await Cluster.start({ nodes: 1, timerScale: 10, settings: { storage: { compact_after_minutes: 0 } } });
      const script = new Library(language, { nodes: [single.nodes[0].http], store: path.join(single.folder, 'store') });
      test.after(() => script.kill().then(() => single.stop()));
      const publish = (data, options) => script.call('publish', ['a', data], options);
      const { origin, seq } = await publish(1, { op: 1 });
      const removes = { [origin]: [[seq, seq]] };
      const body = JSON.stringify({ removes: { ...removes, [`${origin.split('~')[1]}~expunged`]: [[seq, seq]] } });
      assert.equal((await fetch(`${single.nodes[0].http}/channels/a/strokes`, { method: 'POST', body })).status, 201);
      await until('it is compacted', async () => (await publish(1, { op: 1, retry: true })).removed);
      for (const options of [{}, { removes }]) await assert.rejects(publish(2, { op: 1, ...options }), { code: 'op_reused', message: /was removed.*retry/ });
      assert.deepEqual(await publish(2, { op: 2, removes }), { channel: 'a', removed: true, op: 2 });
    });

    it('reads a history of several pages, and knows which strokes are visible', async () => {
      const channel = `${language}_long`;
      const acks = [];
      for (let n = 0; n < 11; ++n) acks.push(await library.call('publish', [channel, { n, filler: 'x'.repeat(60_000) }]));
      const { strokes, cursor } = await library.call('history', [channel]);
      const removes = {};
      for (const { origin, seq } of acks.slice(1, 9)) (removes[origin] ??= []).push([seq, seq]);
      await library.call('publish', [channel, { n: 11 }], { removes });
      const first = strokes.find(({ data }) => data.n === 9);
      await library.call('publish', [channel, { n: 12 }], { removes: { [shapeOf(first)]: [[1, 1]] } });
      assert.deepEqual((await library.call('history', [channel])).visible.map(({ data }) => data.n).sort((a, b) => a - b), [0, 10, 11, 12]);
      assert.equal((await library.call('history', [channel], { cursor })).strokes.length, 2);
      assert.deepEqual((await library.call('pages', [channel], { removed: true })).flat(), (await library.call('history', [channel])).strokes);
      assert.deepEqual((await library.call('history', [channel], { last: 4 })).strokes, (await library.call('history', [channel])).visible);
    });

    it('reads exactly the newest visible strokes', async () => {
      const channel = `${language}_chat`;
      const acks = [];
      for (const text of ['first', 'hello', 'oops', 'bye']) acks.push(await library.call('publish', [channel, text]));
      const { origin, seq } = acks[2];
      const body = JSON.stringify({ client: 'c', op: 1, removes: { [origin]: [[seq, seq]] } });
      assert.equal((await fetch(`${nodes[0]}/channels/${channel}/strokes`, { method: 'POST', body, headers: { authorization: `Bearer ${admin}` } })).status, 201);
      const { visible: _, before: _before, ...whole } = await library.call('history', [channel]);
      const all = ['first', 'hello', 'bye'];
      for (const [last, expected] of [[2, ['hello', 'bye']], ['1', ['bye']], [0, []], [4, all], [10_001, all]]) {
        const { strokes, visible, cursor } = await library.call('history', [channel], { last });
        assert.deepEqual([strokes.map(({ data }) => data), visible, cursor], [expected, strokes, whole.cursor], `last ${last}`);
      }
      const withoutEffect = [{ last: 1, cursor: {} }, { last: null }, { last: false }, { last: '' }];
      for (const options of withoutEffect) assert.deepEqual((await library.call('history', [channel], options)).strokes, whole.strokes);
      await assert.rejects(library.call('history', ['a/b'], { last: 1 }), { code: 'bad_channel' });
    });

    it('scrolls back at any node, and fills its number from short pages', async (test) => {
      const channel = `${language}_scroll`;
      const acks = [];
      for (let n = 0; n < 24; ++n) acks.push(await library.call('publish', [channel, { n, filler: 'x'.repeat(60_000) }]));
      await library.call('publish', [channel, { n: 24 }], { removes: { [acks[5].origin]: [[acks[5].seq, acks[5].seq]] } });
      const whole = await library.call('history', [channel]);
      const other = open([nodes[2]]);
      test.after(() => other.kill());

      const newest = await library.call('page', [channel], { last: 11, before: null });
      await library.call('publish', [channel, { n: 25 }]);
      const middle = await other.call('page', [channel], { last: 11, before: newest.before });
      const oldest = await library.call('history', [channel], { last: 11, before: middle.before });
      const numbers = (strokes) => strokes.map(({ data }) => data.n);
      assert.deepEqual([oldest, middle, newest].map(({ strokes }) => strokes.length), [2, 11, 11]);
      assert.deepEqual([oldest, middle, newest].flatMap(({ strokes }) => numbers(strokes)), numbers(whole.visible));
      assert.deepEqual([numbers(middle.visible), newest.cursor, oldest.before], [numbers(middle.strokes), whole.cursor, null]);
      await assert.rejects(library.call('history', [channel], { last: 1, before: 'yesterday' }), { status: 400 });
    });

    it('scrolls back past nodes that are dead or incomplete, and fails if only those answer', async (test) => {
      const strokes = (...seqs) => seqs.map((seq) => ({ origin: 'ws1~a', seq, ts: seq, client: 'c', op: seq, data: seq }));
      const pages = { c: { strokes: strokes(3), before: 'b' }, b: { strokes: [], before: 'a' }, a: { strokes: strokes(1, 2), before: null } };
      const dead = await mockServer(test, () => {});
      const cutOff = await mockServer(test, () => [200, { strokes: [], more: false, complete: false, before: null }]);
      const good = await mockServer(test, ({ searchParams }) => [200, { ...pages[searchParams.get('before')], more: false, complete: true }]);
      const [mixed, onlyCutOff] = [[dead, cutOff, good], [cutOff]].map((servers) => {
        const reader = new Library(language, { nodes: servers.map(({ url }) => url), retry_s: 0, store: ':memory:' });
        test.after(() => reader.kill());
        return (options) => reader.call('history', ['chat'], options);
      });

      const filled = await mixed({ last: 3, before: 'c' });
      assert.deepEqual([filled.strokes, filled.before], [strokes(1, 2, 3), null]);
      assert.deepEqual(good.requests.map(({ target }) => target.split('?')[1]), ['last=3&before=c', 'last=2&before=b', 'last=2&before=a']);
      await assert.rejects(onlyCutOff({ last: 1, before: 'c' }), { code: 'incomplete' });
      assert.equal((await onlyCutOff({ last: 1, before: 'c', partial: true })).complete, false);
    });

    it('reads, lists and deletes documents with any name', async () => {
      for (const room of ODD_ROOMS) {
        await addText(nodes[0], admin, encodeURIComponent(room), language);
        const { update, version } = await library.call('document', [room]);
        assert.ok(textOf(update).includes(language), room);
        assert.equal((await library.call('document', [room], { version })).update, null);
      }
      const room = `${language} /strokes/?`;
      await addText(nodes[0], admin, encodeURIComponent(room), 'text');
      assert.deepEqual((await library.call('documents', [`${language} /`])).map((entry) => entry.room), [room]);
      await library.call('delete_channel', [], { room });
      await assert.rejects(library.call('document', [room]), { status: 410 });
    });

    it('reads a drawing with an integer of 5,000 digits', async () => {
      const channel = `${language}_digits`;
      const body = `{"client":"c","op":1,"data":[7,${'9'.repeat(5_000)}]}`;
      const answer = await fetch(`${nodes[0]}/channels/${channel}/strokes`, { method: 'POST', body, headers: { authorization: `Bearer ${admin}` } });
      assert.equal(answer.status, 201);
      assert.equal((await library.call('history', [channel])).strokes[0].data[0], 7);
    });

    it('lists and deletes drawings, and names a mistake', async () => {
      const [kept, gone] = [`${language}:kept`, `${language}:gone`];
      for (const channel of [kept, gone]) await library.call('publish', [channel, 1], { op: 7 });
      await assert.rejects(library.call('publish', [kept, 2], { op: 7 }), { code: 'op_reused' });
      await assert.rejects(library.call('publish', ['a/b', 2]), { code: 'bad_channel' });
      await library.call('delete_channel', [gone]);
      await assert.rejects(library.call('history', [gone]), { code: 'deleted' });
      await until('only one is listed', async () => (await library.call('channels', [`${language}:`])).map(({ channel }) => channel).join() === kept);
    });

    it('follows the feed from now on, and continues from its cursor the next time', async (test) => {
      const single = await Cluster.start({ nodes: 1 }); // at a second node, a late copy of the old stroke would be a change
      const reader = open([single.nodes[0].http]);
      test.after(() => reader.kill().then(() => single.stop()));
      for (const [name, copied] of [['old', []], ['new', ['new']]]) {
        await reader.call('publish', [name, name]);
        await reader.call('follow', [], { from_now: true, until_idle: true });
        assert.deepEqual(Object.values(await reader.call('copies')).map(({ visible }) => visible[0].data), copied);
      }
    });

    it('signs tokens that nodes accept, and finds their connections', async () => {
      const user = `${language} ä&b`;
      const wire = await connect(await library.call('token', [user], { channels: { a: 'read' } }));
      const { connections } = await until('all nodes answer', async () => {
        const answer = await library.call('connections', [], { user });
        return answer.complete && answer;
      });
      assert.deepEqual(connections.map((one) => [one.node, one.user]), [['ws1', user]]);
      wire.socket.close();
    });

    it('revokes the tokens of this very second, and not those after the call', async () => {
      for (const tokens of [{ sub: language }, { jti: `links:${language}` }]) {
        const sign = () => library.call('token', [language], { channels: { a: 'read' }, jti: tokens.jti });
        const wire = await connect(await sign(), cluster.nodes[2]);
        await library.call('revoke', [], { ...tokens, until: Date.now() / 1000 + 3600 });
        const fresh = await sign();
        assert.equal((await wire.closed).code, 4401);
        (await connect(fresh, cluster.nodes[2])).socket.close();
      }
    });
  });
}
