// Shapes over HTTP at real nodes, of which one is no home of the drawing, and the commands that copy a drawing of shapes.
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, it } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import WebSocket from 'ws';
import { Editor, InkmeshClient } from '../../../web/packages/client/inkmesh.js';
import { exits } from '../support/backups.mjs';
import { Cluster } from '../support/cluster.mjs';
import { until } from '../support/process.mjs';
import { requireTokens } from '../support/tokens.mjs';

let cluster, nodes, admin;
before(async () => {
  const settings = { replicas: 2, size_limits: '[{channels: "small*", size: 64KiB}]' };
  cluster = await Cluster.start({ settings, prepare: requireTokens });
  ({ nodes, adminToken: admin } = cluster);
});
after(() => cluster?.stop());

/** Repeats the request while the node answers 503, or has an incomplete answer. */
function call(node, method, target, body, token = admin, headers = {}) {
  return until(`an answer to ${method} ${target}`, async () => {
    const request = { method, body: body && JSON.stringify(body), headers: { authorization: `Bearer ${token}`, ...headers } };
    const answer = await fetch(`${node.http}/channels/${target}`, request);
    const json = await answer.json();
    return answer.status !== 503 && json.complete !== false && { status: answer.status, ...json };
  });
}
const statusOf = async (...args) => (await call(...args)).status;
const shapesOf = async (node, channel) => (await call(node, 'GET', `${channel}/shapes`)).shapes.map(({ id, fields }) => [id, fields]);
const strokesOf = async (channel) => (await call(nodes[0], 'GET', `${channel}/strokes`)).strokes;
const puts = (count, fields) => Array.from({ length: count }, (_, n) => ({ method: 'PUT', id: `s${n}`, fields }));

it('each node continues from what another one has acknowledged', async () => {
  const target = `cards/shapes/${encodeURIComponent('a/墨')}`;
  assert.equal(await statusOf(nodes[0], 'PATCH', target, { fields: { x: 0 } }), 404);
  assert.equal(await statusOf(nodes[0], 'PATCH', target, { fields: { x: 0 }, unset: ['x'] }), 400);
  await call(nodes[0], 'PUT', target, { fields: { title: 'Milk', old: 1 } });
  const fields = { title: 'Milk' };
  for (const node of [...nodes, ...nodes]) {
    fields[node.id] = (fields[node.id] ?? 0) + 1;
    const answer = await call(node, 'PATCH', target, { fields: { [node.id]: fields[node.id] }, unset: ['old'] });
    assert.deepEqual(answer, { status: 200, id: 'a/墨', fields });
  }
  const count = (await strokesOf('cards')).length;
  for (const node of nodes) assert.equal(await statusOf(node, 'PUT', target, { fields }), 200);
  assert.equal((await strokesOf('cards')).length, count, 'a repetition stores nothing');
  assert.equal((await call(nodes[1], 'GET', 'cards/strokes?last=9&plain=1')).strokes.length, 1, 'a plain reader sees one version');
  for (const node of nodes) {
    assert.equal(await statusOf(node, 'DELETE', target), 200);
    assert.deepEqual([await statusOf(node, 'GET', target), await shapesOf(node, 'cards')], [404, []]);
  }
  await call(nodes[0], 'DELETE', 'cards');
  await until('the drawing is deleted', async () => (await statusOf(nodes[2], 'GET', 'cards/shapes')) === 410);
});

/** `meet()` connects it, and waits until it has saved all and has the shapes that a node answers. */
function openEditor(test, channel) {
  const client = new InkmeshClient({ urls: [nodes[0].ws], token: cluster.issuer.token({ '*': 'write' }), WebSocket });
  test.after(() => client.close());
  const editor = new Editor(client, channel);
  const meet = () => {
    client.connect();
    return until('the editor agrees with a node', async () => client.state.waiting === 0 && isDeepStrictEqual([...editor.shapes], await shapesOf(nodes[2], channel)));
  };
  return { client, editor, meet };
}

it('a page and a back end change one card at the same time, and both changes stay', async (test) => {
  const { client, editor, meet } = openEditor(test, 'board');
  editor.setShape('card', { title: 'Milk', column: 'todo', note: 'soon' });
  await meet();
  client.close();
  editor.updateShape('card', { title: 'Oat milk' });
  // It writes the old title back, which is no change.
  await call(nodes[1], 'PUT', 'board/shapes/card', { fields: { title: 'Milk', column: 'done' } });
  await meet();
  assert.deepEqual(editor.shape('card'), { title: 'Oat milk', column: 'done' });
  editor.undo();
  await meet();
  assert.deepEqual(editor.shape('card'), { title: 'Milk', column: 'done' });

  const sizes = [];
  editor.on('shapes', (changed) => sizes.push(changed.size));
  await call(nodes[1], 'POST', 'board/shapes', { changes: [{ method: 'DELETE', id: 'card' }, ...puts(300, { x: 1 })] });
  await meet();
  assert.deepEqual(sizes, [301], "the page sees the back end's step whole");
});

it('data that is nested too deeply is refused, and holds back no later change', async (test) => {
  const { client, editor, meet } = openEditor(test, 'deep');
  const deep = JSON.parse('['.repeat(65) + ']'.repeat(65));
  editor.setShape('first', {});
  editor.setShape('deep', { deep });
  editor.draw(deep);
  const { acked } = client.publish('deep', deep);
  await meet();
  assert.deepEqual(editor.shapeIds, ['first']);
  assert.match(editor.saving.error.message, /nested deeper than 64 levels/);
  await assert.rejects(acked, { code: 'bad_message' });
  editor.deleteShape('first');
  await meet();
});

it('an editor and the nodes agree after each pair of concurrent changes', async (test) => {
  const { client, editor, meet } = openEditor(test, 'pairs');
  const ofPage = [(id) => editor.setShape(id, { x: 2, z: 2 }), (id) => editor.updateShape(id, { x: undefined, y: 2 }), (id) => editor.deleteShape(id)];
  const ofBackEnd = [{ method: 'PUT', fields: { y: 3, z: 3 } }, { method: 'PATCH', fields: { x: 3 }, unset: ['y'] }, { method: 'DELETE' }];
  const pairs = ofPage.flatMap((change, row) => ofBackEnd.map((other, column) => ({ id: `${row}${column}`, change, other })));
  for (const { id } of pairs) editor.setShape(id, { x: 1, y: 1 });
  await meet();
  client.close();
  for (const { id, change } of pairs) change(id);
  await call(nodes[1], 'POST', 'pairs/shapes', { changes: pairs.map(({ id, other }) => ({ id, ...other })) });
  await meet();
  assert.deepEqual(editor.shapeIds, pairs.slice(0, -1).map(({ id }) => id), 'only a shape that both have deleted is gone');
  const merged = [...editor.shapes].map(([id, fields]) => [id, { ...fields, seen: true }]);
  await call(nodes[2], 'POST', 'pairs/shapes', { changes: editor.shapeIds.map((id) => ({ method: 'PATCH', id, fields: { seen: true } })) });
  await meet();
  assert.deepEqual([...editor.shapes], merged);
});

it('simultaneous changes of different fields all stay', async () => {
  await call(nodes[0], 'PUT', 'busy/shapes/a', { fields: {} });
  const fields = Object.fromEntries(Array.from({ length: 30 }, (_, n) => [`f${n}`, n]));
  await Promise.all(Object.entries(fields).map(([name, n]) => call(nodes[n % 3], 'PATCH', 'busy/shapes/a', { fields: { [name]: n } })));
  for (const node of nodes) assert.deepEqual(await shapesOf(node, 'busy'), [['a', fields]]);
});

it('a step of several pages keeps its order, and a missing shape stops all of it', async () => {
  const changes = puts(1_500, { x: 1 });
  assert.equal(await statusOf(nodes[0], 'POST', 'large/shapes', { changes }), 200);
  const deletions = changes.filter((_, n) => n % 2).map(({ id }) => ({ method: 'DELETE', id }));
  const refused = await call(nodes[1], 'POST', 'large/shapes', { changes: [...deletions, { method: 'PATCH', id: 'none', fields: {} }] });
  assert.deepEqual([refused.status, refused.shape, (await shapesOf(nodes[1], 'large')).length], [404, 'none', 1_500]);
  await call(nodes[1], 'POST', 'large/shapes', { changes: deletions });
  for (const node of nodes) assert.deepEqual(await shapesOf(node, 'large'), changes.filter((_, n) => n % 2 === 0).map(({ id, fields }) => [id, fields]));
});

it("rights, freezes and size limits hold, and strokes have the caller's name", async () => {
  const [reader, writer] = ['read', 'write'].map((right) => cluster.issuer.token({ '*': right }, { sub: 'bob' }));
  const put = (token, x) => statusOf(nodes[1], 'PUT', 'small/shapes/a', { fields: { x } }, token);
  assert.deepEqual([await put(reader, 1), await put(writer, 1), await statusOf(nodes[2], 'GET', 'small/shapes/a', undefined, reader)], [403, 200, 200]);
  assert.equal((await strokesOf('small'))[0].user, 'bob');
  assert.equal(await statusOf(nodes[1], 'POST', 'small/shapes', { changes: puts(10, { text: 'x'.repeat(10_000) }) }, writer), 507);
  await call(nodes[1], 'POST', 'small/freeze');
  assert.deepEqual([await put(writer, 2), await statusOf(nodes[1], 'DELETE', 'small/shapes/a', undefined, writer), await put(admin, 3)], [429, 429, 200]);
  assert.deepEqual(await shapesOf(nodes[0], 'small'), [['a', { x: 3 }]]);
});

it('a permanently removed shape is gone from what nodes have kept, and its id is free', async () => {
  await call(nodes[0], 'PUT', 'erased/shapes/a', { fields: { text: 'secret' } });
  await call(nodes[0], 'PATCH', 'erased/shapes/a', { fields: { x: 1 } });
  for (const node of nodes) await shapesOf(node, 'erased');
  const { origin, seq } = (await strokesOf('erased')).at(-1);
  await call(nodes[0], 'POST', 'erased/strokes', { removes: { [`${origin.split('~')[1]}~expunged`]: [[seq, seq]] } });
  for (const node of nodes) assert.deepEqual([await shapesOf(node, 'erased'), await statusOf(node, 'PATCH', 'erased/shapes/a', { fields: { x: 2 } })], [[], 404]);
  await call(nodes[1], 'PUT', 'erased/shapes/a', { fields: { x: 3 } });
  await call(nodes[2], 'PATCH', 'erased/shapes/a', { fields: { x: 4 } });
  assert.deepEqual(await shapesOf(nodes[0], 'erased'), [['a', { x: 4 }]]);
});

it('a request that cannot be honoured is refused, and stores nothing', async () => {
  const nested = (depth) => (depth === 0 ? 0 : { a: nested(depth - 1) });
  const step = (change) => ['POST', '', { changes: [{ method: 'PUT', id: 'ok', fields: {} }, change] }];
  for (const [status, method, id, body, headers] of [
    [400, 'PUT', '/a', { x: 1 }], [400, 'PUT', '/a', {}], [400, 'PUT', '/a', { fields: [1] }], [400, 'PUT', '/a', { fields: nested(64) }],
    [400, 'PUT', '/%ff', { fields: {} }], [400, 'PUT', `/${'😀'.repeat(129)}`, { fields: {} }], [400, 'DELETE', '/'], [400, 'PATCH', '/a', { unset: 'x' }],
    [400, 'PUT', '/a', { fields: {} }, { 'if-none-match': '*' }], [400, 'PUT', '/a', { fields: {} }, { 'x-http-method-override': 'PATCH' }],
    [400, ...step({ method: 'put', id: 'a', fields: {} })], [400, ...step({ method: 'PUT', id: 7, fields: {} })], [400, ...step(null)],
    [400, ...step({ method: 'DELETE', id: 'a', fields: { x: 1 } })], [400, ...step({ method: 'PUT', id: 'a', fields: {}, unset: [] })],
    [413, ...step({ method: 'PUT', id: 'a', fields: { x: 'x'.repeat(65_536) } })], [413, 'POST', '', { changes: puts(10_001, {}) }],
  ]) assert.equal(await statusOf(nodes[0], method, `wrong/shapes${id}`, body, admin, headers), status, `${method} ${id} ${JSON.stringify(body)?.slice(0, 200)}`);
  assert.deepEqual(await strokesOf('wrong'), []);
  assert.equal(await statusOf(nodes[0], 'PUT', `wrong/shapes/${'😀'.repeat(128)}`, { fields: nested(63) }), 200);
});

it('a copy has the changes of a hidden version, and no step of another author', async () => {
  await call(nodes[0], 'POST', 'original/shapes', { changes: puts(2, { title: 'Milk', x: 1 }) });
  const [{ origin, seq, data: { created } }] = await strokesOf('original');
  for (const [name, value] of [['title', 'Tea'], ['x', 5]]) {
    const data = { $shape: 's0', fields: { title: 'Milk', x: 1, [name]: value }, created, changed: { [name]: created + 9 } };
    await call(nodes[0], 'POST', 'original/strokes', { data, removes: { [origin]: [[seq, seq]] } });
  }
  assert.equal((await call(nodes[0], 'GET', 'original/strokes?last=9&plain=1')).strokes.length, 2, 'one version is hidden');
  const backup = path.join(cluster.folder, 'backup');
  const env = { INKMESH_TOKEN: admin };
  await exits(0, ['backup', nodes[0].http, backup], env);
  for (const [name, source] of [['exported', nodes[1].http], ['from_backup', backup]]) {
    const file = path.join(cluster.folder, `${name}.jsonl`);
    await exits(0, ['export', source, 'original', '--output', file], env);
    assert.match(await readFile(file, 'utf8'), /"step"/);
    await exits(0, ['import', nodes[2].http, name, file], env);
    assert.deepEqual(await shapesOf(nodes[0], name), [['s0', { title: 'Tea', x: 5 }], ['s1', { title: 'Milk', x: 1 }]]);
    assert.ok((await strokesOf(name)).every(({ data }) => !('step' in data)));
  }
});

it('without enough nodes, no change is reported as done, and not its repetition either', async () => {
  await call(nodes[0], 'PUT', 'alone/shapes/a', { fields: { x: 1 } });
  await Promise.all(nodes.slice(1).map((node) => node.kill()));
  const send = (method, id, body) => fetch(`${nodes[0].http}/channels/alone/shapes${id}`, { method, body, headers: { authorization: `Bearer ${admin}` } });
  await until('the list says that it is incomplete', async () => (await (await send('GET', '')).json()).complete === false);
  const answers = await Promise.all([send('PATCH', '/a', '{"fields":{"x":2}}'), send('PATCH', '/a', '{"fields":{"x":1}}'), send('DELETE', '/b'), send('GET', '/b')]);
  assert.deepEqual(answers.map(({ status }) => status), [503, 503, 503, 503]);
});
