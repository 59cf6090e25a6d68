// Size limits and links that keep the history, on three nodes of which two store each drawing.
//
//   INKMESH_SEED=1 INKMESH_SEEDS=100 node size_limits.test.mjs
import assert from 'node:assert/strict';
import { createHash, randomBytes } from 'node:crypto';
import { after, before, it } from 'node:test';
import * as Y from 'yjs';
import { seeded } from '../../../web/test/support/fake_room.mjs';
import { inkmesh } from '../support/cluster.mjs';
import { run, until } from '../support/process.mjs';
import { invite, makeLink, startWithSignIn } from '../support/sign_in.mjs';
import { Wire } from '../support/wire.mjs';
import { callHistory } from '../support/yjs_documents.mjs';
import { LATEST, leave, openPage } from '../support/yjs_pages.mjs';

const LIMIT = 2 ** 20;
const FIRST_SEED = Number(process.env.INKMESH_SEED ?? 1);
const SEEDS = Number(process.env.INKMESH_SEEDS ?? 2);

let cluster;
let owner;
let lastOp = 0;

before(async () => {
  cluster = await startWithSignIn({ nodes: 3, timerScale: 10, settings: { size_limits: '[{channels: "*", size: 1MiB}]' } });
  owner = await invite(cluster, 'Ms Lee');
});
after(() => cluster?.stop());

/** Repeats a request while the node answers 503. Returns the status, and the fields of a JSON answer. */
function call(node, token, method, target, body) {
  return until(`an answer to ${method} ${target}`, async () => {
    const sent = body === undefined || body instanceof Uint8Array ? body : JSON.stringify(body);
    const answer = await fetch(node.http + target, { method, body: sent, headers: { authorization: `Bearer ${token}` } });
    const bytes = Buffer.from(await answer.arrayBuffer());
    const fields = answer.headers.get('content-type') === 'application/json' ? JSON.parse(bytes) : { bytes };
    return answer.status !== 503 && { ...fields, status: answer.status };
  });
}

const board = (name) => `drawing_${owner.prefix}${name}`;
const publish = (node, token, channel, fields) => call(node, token, 'POST', `/channels/${channel}/strokes`, { client: 'ann', op: ++lastOp, ...fields });
const upload = (node, token, channel, bytes) => call(node, token, 'POST', `/channels/${channel}/files`, bytes);
const editLink = (channel) => makeLink(cluster.nodes[0], owner.token, { channel, right: 'write' });
const logged = (node, line) => until(`the line "${line}"`, async () => (await node.log()).includes(line));
const named = ({ origin, seq }) => ({ [origin]: [[seq, seq]] });
const marked = ({ origin, seq }, mark = 'expunged') => ({ [`${origin.split('~')[1]}~${mark}`]: [[seq, seq]] });

/** The status names the homes of open drawings. */
async function nodesOf(channel) {
  const reader = await Wire.open(cluster.nodes[0].ws, { hello: 'reader', token: owner.token });
  await reader.ask({ type: 'subscribe', id: 1, channel });
  const { channel: { homes } } = await call(cluster.nodes[0], cluster.adminToken, 'GET', `/status?channel=${channel}`);
  await reader.close();
  return { home: cluster.node(homes[0]), other: cluster.nodes.find(({ id }) => !homes.includes(id)) };
}

function filesOf(channel, query = '') {
  return until('a complete list of files', async () => {
    const page = await call(cluster.nodes[0], owner.token, 'GET', `/channels/${channel}/files${query}`);
    return page.complete && page;
  });
}

/** With the erased strokes. */
function historyOf(channel, token = owner.token) {
  return until('a complete history', async () => {
    const strokes = [];
    let page = { more: true, cursor: {} };
    while (page.more) {
      page = await call(cluster.nodes[0], token, 'GET', `/channels/${channel}/strokes?removed=1&cursor=${encodeURIComponent(JSON.stringify(page.cursor))}`);
      strokes.push(...page.strokes);
    }
    return page.complete && strokes.filter(({ client }) => client);
  });
}

it('a drawing takes exactly its limit, and each transport names the limit', async () => {
  const channel = board('exact');
  const { home } = await nodesOf(channel);
  const empty = await publish(home, owner.token, channel, { data: '' });
  const each = (await filesOf(channel)).size;
  const fill = (bytes) => publish(home, owner.token, channel, { data: 'x'.repeat(bytes - each) });
  let room = LIMIT - each;
  for (; room > 65_000; room -= 60_000) assert.equal((await fill(60_000)).status, 201);
  assert.equal((await fill(room + 1)).status, 507);
  assert.equal((await fill(room)).status, 201);
  const lastFitting = lastOp;
  assert.deepEqual(await filesOf(channel), { files: [], after: null, more: false, size: LIMIT, size_limit: LIMIT, complete: true, status: 200 });

  const wire = await Wire.open(home.ws, { hello: 'page', token: owner.token });
  const overSocket = await wire.ask({ type: 'publish', id: 1, channel, op: 1, data: 1 });
  await wire.close();
  for (const { code, limit, message } of [overSocket, await fill(each), await upload(home, owner.token, channel, randomBytes(1))]) {
    assert.deepEqual({ code, limit }, { code: 'storage_full', limit: LIMIT });
    assert.match(message, /^the drawing is full: its size limit is 1MiB/);
  }
  assert.equal((await publish(home, owner.token, channel, { op: lastFitting, data: 'x'.repeat(room - each) })).duplicate, true, 'a retry');
  assert.equal((await publish(home, await editLink(channel), channel, { removes: named(empty) })).status, 201, 'erasing works');

  await home.kill();
  home.start();
  await cluster.ready();
  assert.equal((await fill(each)).status, 507);
  assert.equal((await call(home, owner.token, 'DELETE', `/channels/${channel}`)).status, 200);
  await logged(home, `user Ms Lee deletes ${channel}`);
});

it('a node that lacks the files of a drawing learns that it is full, and that it has room again', async () => {
  const channel = board('photos');
  const { home, other } = await nodesOf(channel);
  assert.equal((await upload(home, owner.token, channel, randomBytes(LIMIT))).status, 507);
  assert.equal((await filesOf(channel)).size, 0, 'no part of a file that does not fit is stored');
  const { file } = await upload(home, owner.token, channel, randomBytes(700_000));
  let accepted = 0;
  while ((await publish(other, owner.token, channel, { data: 'x'.repeat(50_000) })).status === 201) accepted += 1;
  assert.equal(accepted, 3, 'two fit, and the report about the third precedes its acknowledgement');
  assert.deepEqual(await call(other, owner.token, 'DELETE', `/channels/${channel}/files/${file}`), { file, removed: true, status: 200 });
  await until('room', async () => (await publish(other, owner.token, channel, { data: 1 })).status === 201);
});

it('uploads that race for the last room leave no parts, and a repeated one counts once', async () => {
  const photos = [randomBytes(600_000), randomBytes(600_000)];
  const uploadBoth = async (channel, nodes) => (await Promise.all(photos.map((photo, i) => upload(nodes[i], owner.token, channel, photo))));
  const [first, second] = cluster.nodes;
  const channel = board('one_node');
  const answers = await uploadBoth(channel, [first, first]);
  assert.deepEqual(answers.map(({ status }) => status).sort(), [201, 507]);
  const { files, size } = await filesOf(channel);
  assert.equal(files.length, 1);

  const stored = photos[answers.findIndex(({ status }) => status === 201)];
  for (const node of cluster.nodes) assert.equal((await upload(node, owner.token, channel, stored)).status, 201);
  assert.equal((await filesOf(channel)).size, size);

  const accepted = (await uploadBoth(board('two_nodes'), [first, second])).filter(({ status }) => status === 201).map(({ file }) => file);
  assert.notEqual(accepted.length, 0);
  assert.deepEqual((await filesOf(board('two_nodes'))).files.map(({ file }) => file).sort(), accepted.sort());
});

it('a removed file is gone at every node at once, and can be uploaded again at any', async () => {
  const channel = board('secret');
  const link = await editLink(channel);
  const photo = randomBytes(100_000);
  const file = createHash('sha256').update(photo).digest('hex');
  const statuses = () => Promise.all(cluster.nodes.map(async (node) => (await call(node, link, 'GET', `/channels/${channel}/files/${file}`)).status));
  for (const [index, node] of cluster.nodes.entries()) {
    assert.equal((await upload(node, link, channel, photo)).status, 201);
    assert.deepEqual(await statuses(), [200, 200, 200]);
    assert.deepEqual((await filesOf(channel)).files.map((each) => each.file), [file]);
    const next = cluster.nodes[(index + 1) % 3];
    assert.equal((await call(next, link, 'DELETE', `/channels/${channel}/files/${file}`)).status, 403);
    for (const time of ['first', 'second']) assert.equal((await call(next, owner.token, 'DELETE', `/channels/${channel}/files/${file}`)).status, 200, time);
    assert.deepEqual(await statuses(), [404, 404, 404]);
    await logged(next, `user Ms Lee permanently removes the file ${channel}/${file}`);
  }
  await until('no copy counts any more', async () => (await filesOf(channel)).size === 0);
});

it('a full text refuses insertions with the limit, and takes them again once a deletion has left the history', async () => {
  const room = `${owner.prefix}essay`;
  const [node] = cluster.nodes;
  const doc = new Y.Doc();
  const change = (edit) => {
    const before = Y.encodeStateVector(doc);
    edit(doc.getText('text'));
    return call(node, owner.token, 'POST', `/documents/${room}`, Y.encodeStateAsUpdate(doc, before));
  };
  assert.equal((await change((text) => text.insert(0, randomBytes(380_000).toString('hex')))).status, 201);
  const long = new Y.Doc();
  long.getText('text').insert(0, randomBytes(20_000).toString('hex'));
  const refused = await call(node, owner.token, 'POST', `/documents/${room}`, Y.encodeStateAsUpdate(long));
  assert.deepEqual([refused.status, refused.code, refused.limit], [507, 'storage_full', LIMIT]);

  const pages = LATEST.map((client) => openPage(client, node, room, { token: owner.token }));
  await Promise.all(pages.map((page) => page.synced()));
  for (const page of pages) page.write(randomBytes(20_000).toString('hex'));
  for (const page of pages) await until('a refusal', () => page.closes.some(({ code, reason }) => code === 1013 && /^the drawing is full.* \[drawing_full \d+\]$/.test(reason)));
  assert.equal((await change((text) => text.delete(0, text.length))).status, 201);
  assert.equal((await callHistory(node, room, { method: 'DELETE', token: owner.token })).status, 200);
  await Promise.all(pages.map((page) => page.saved()));
  leave(...pages);
});

it('lists have sizes, and the largest come first', async () => {
  const [node] = cluster.nodes;
  for (const [name, bytes] of [['size_a', 60_000], ['size_b', 300_000], ['size_c', 290_000]]) await upload(node, owner.token, board(name), randomBytes(bytes));
  await publish(node, owner.token, board('size_a'), { data: 'new' });
  const { size } = await filesOf(board('size_a'));
  await publish(node, owner.token, board('size_0'), { data: 'new' });
  const { entries } = await call(node, cluster.adminToken, 'GET', `/channels?prefix=${board('size_')}`);
  assert.deepEqual(entries.map((entry) => entry.size), [size - 80_000 - 3 * (128 + 'file'.length + 'Ms Lee'.length) - 4 - '"application/octet-stream 60000"'.length, size]);
  const { stdout } = await run(inkmesh, ['list', node.http, '--token', cluster.adminToken, '--prefix', board('size_'), '--largest', '2']);
  assert.match(stdout, /^ +SIZE +CHANGED +NAME\n391\.\d KiB .*size_b\n378\.\d KiB .*size_c\n$/);
});

/** Everything that the protocol offers, in random order and at random nodes. Returns when the board refuses additions and removals alike. */
async function vandalize(random, link, channel, other, drawn) {
  const pick = (list) => list[Math.floor(random() * list.length)];
  const wires = await Promise.all(cluster.nodes.map((node) => Wire.open(node.ws, { hello: `guest-${node.id}`, token: link })));
  const send = (fields) => (random() < 0.5
    ? publish(pick(cluster.nodes), link, channel, { client: `guest${Math.floor(random() * 99)}`, ...fields })
    : pick(wires).ask({ type: 'publish', id: ++lastOp, op: lastOp, channel, ...fields }));
  const junk = () => Object.fromEntries(Array.from({ length: 900 }, () => [`${randomBytes(8).toString('hex')}~replaced`, [[1, 1]]]));
  const allowed = [
    () => send({ data: randomBytes(Math.floor(random() * 30_000)).toString('hex') }),
    () => send({ data: 'moved', removes: named(pick(drawn)) }),
    () => send({ removes: named(pick(drawn)) }),
    () => send({ removes: junk() }),
    () => upload(pick(cluster.nodes), link, channel, randomBytes(1 + Math.floor(random() * 200_000))),
    () => call(pick(cluster.nodes), link, 'DELETE', `/channels/${channel}/strokes/${pick(drawn).client}/${pick(drawn).op}`),
  ];
  const forbidden = [
    () => send({ removes: { ...named(drawn[0]), ...marked(drawn[0], pick(['expunged', 'outdated'])) } }),
    () => send({ data: 1, removes: { [`${drawn[0].origin.split('~')[1]}-${Date.now() * 1000}${pick(['e', 'o'])}~unproven`]: [[1, 9]] } }),
    () => call(pick(cluster.nodes), link, 'DELETE', `/channels/${channel}`),
    () => call(pick(cluster.nodes), link, 'DELETE', `/channels/${channel}/files/${'a'.repeat(64)}`),
    () => call(pick(cluster.nodes), link, 'GET', `/channels/${channel}/files`),
    () => publish(pick(cluster.nodes), link, other, { data: 1 }),
    () => upload(pick(cluster.nodes), link, other, randomBytes(9)),
  ];
  for (let refusedInARow = 0; refusedInARow < 6;) {
    const answers = await Promise.all(Array.from({ length: 6 }, () => pick(allowed)()));
    for (const { code, limit } of answers) assert.ok(code === undefined || code === 'not_found' || limit === LIMIT, code);
    assert.equal((await pick(forbidden)()).code, 'forbidden');
    refusedInARow = (await send({ removes: junk() })).limit ? refusedInARow + 1 : 0;
  }
  await Promise.all(wires.map((wire) => wire.close()));
}

for (let seed = FIRST_SEED; seed < FIRST_SEED + SEEDS; ++seed) {
  it(`a guest harms no other board, and the owner gets hers back, with seed ${seed}`, async () => {
    const [channel, other] = [board(`lesson${seed}`), `drawing_colleague${seed}`];
    for (const [op, node] of cluster.nodes.entries()) {
      await publish(node, owner.token, channel, { data: `shape ${op}` });
      await publish(node, cluster.adminToken, other, { data: op });
    }
    const [drawn, ofColleague] = [await historyOf(channel), await historyOf(other, cluster.adminToken)];
    await publish(cluster.nodes[0], cluster.adminToken, other, { removes: named(ofColleague[0]) });
    const link = await editLink(channel);
    await vandalize(seeded(seed), link, channel, other, drawn);

    assert.deepEqual((await historyOf(other, cluster.adminToken)).flatMap(({ data }) => data ?? []).sort(), [0, 1, 2]);
    assert.equal((await publish(cluster.nodes[0], cluster.adminToken, other, { data: 3 })).status, 201);
    const { size, files } = await filesOf(channel);
    // Twice the limit, and the six requests that were on their way.
    assert.ok(size > LIMIT && size <= 2 * LIMIT + 6 * 270_000, `${size}`);

    const [node] = cluster.nodes;
    await makeLink(node, owner.token, { channel, right: 'write', reset: true });
    const history = await historyOf(channel);
    assert.deepEqual(history.filter(({ user }) => user).map(({ data }) => data), drawn.map(({ data }) => data));
    for (const { file } of files) assert.equal((await call(node, owner.token, 'DELETE', `/channels/${channel}/files/${file}`)).status, 200);
    const removes = {};
    for (const stroke of history.filter(({ user }) => !user)) {
      for (const [name, ranges] of Object.entries({ ...named(stroke), ...marked(stroke) })) (removes[name] ??= []).push(...ranges);
    }
    assert.equal((await publish(node, owner.token, channel, { removes })).status, 201);
    await until('room at all nodes', async () => (await filesOf(channel)).size < LIMIT / 10);
    for (const [index, each] of cluster.nodes.entries())
      await until('room', async () => (await publish(each, owner.token, channel, { data: drawn[index].data })).status === 201);
  });
}

it('a permanent removal needs the right admin, and the log names who has made it', async () => {
  const channel = board('old');
  const [node] = cluster.nodes;
  const stroke = await publish(node, owner.token, channel, { data: 1 });
  const remove = (right) => publish(node, cluster.issuer.token({ [channel]: right }), channel, { removes: { ...named(stroke), ...marked(stroke) } });
  const refusal = await remove('write');
  assert.deepEqual([refusal.status, refusal.problem], [403, 'right_missing']);
  assert.match(refusal.message, /needs the right admin/);
  assert.equal((await remove('admin')).status, 201);
  await logged(node, `user ann permanently removes strokes of ${channel}`);
});

it('a reload raises the limit', async () => {
  const channel = board('grows');
  const photo = randomBytes(LIMIT);
  assert.equal((await upload(cluster.nodes[0], owner.token, channel, photo)).status, 507);
  cluster.settings.size_limits = `[{channels: "${channel}", size: 2MiB}, {channels: "*", size: 1MiB}]`;
  await cluster.writeConfig();
  for (const node of cluster.nodes) node.reload();
  await until('the new limit', async () => (await upload(cluster.nodes[0], owner.token, channel, photo)).status === 201);
});
