// The drawings that each release writes into stores for the next ones, and what clients see of them.
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import path from 'node:path';
import { withoutZeros } from '../e2e/support/checker.mjs';
import { Cluster } from '../e2e/support/cluster.mjs';
import { rawMembers } from '../e2e/support/json_raw.mjs';
import { followFeed } from '../e2e/support/listings.mjs';
import { PATIENCE_MS, run, until } from '../e2e/support/process.mjs';
import { dataFileHas, filesWith } from '../e2e/support/store_files.mjs';
import { Issuer } from '../e2e/support/tokens.mjs';
import { Person, sameText } from '../e2e/support/yjs_people.mjs';
import { fileIdOf } from './in_place.mjs';

/** Small log files, so that stores stay small. */
export const STORAGE = { map_size: '8MiB' };

// As text, because nodes keep it as it was sent.
const TEXTS = ['{ "n" : 1.0, "big":123456789012345678901234567890, "n":2 }', '"\\u00e9\\ud83d\\ude00 \\/ é😀 永"', 'null', '[[],{},""]',
  `"${'long '.repeat(2_000)}"`];
const IMAGES = [
  { type: 'image/svg+xml', bytes: Buffer.from('<svg xmlns="http://www.w3.org/2000/svg"><circle r="9"/></svg>\n') },
  { type: 'image/png', bytes: Buffer.from(Array.from({ length: 70_000 }, (_, i) => (i * i) >> 7)) },
];

export const fileName = (bytes) => createHash('sha256').update(bytes).digest('hex');

/**
 * Sends a request, and again while the node answers 503: on a busy machine it may take its peers for gone. Returns the status, the
 * text and the headers.
 */
export function request(url, method = 'GET', { body, headers, token } = {}) {
  return until(`${method} ${url} is answered`, async () => {
    const answer = await fetch(url, {
      method, body, signal: AbortSignal.timeout(PATIENCE_MS),
      headers: { connection: 'close', ...headers, ...(token && { authorization: `Bearer ${token}` }) },
    });
    const bytes = Buffer.from(await answer.arrayBuffer());
    assert.notEqual(answer.status, 503, bytes.toString());
    return { status: answer.status, headers: answer.headers, bytes, text: bytes.toString() };
  });
}

/** A request about a channel. */
export const call = (node, method, address, options) => request(`${node.http}/channels/${address}`, method, options);

/** The value of a metric without labels. */
export const metric = async (node, name) => (await node.metrics()).find((sample) => sample.name === `inkmesh_${name}`).value;

/**
 * What a client reads of a channel: its strokes, removals and gaps in order, after a cursor or from the beginning. `data` is the
 * text as it came. `query`: further parameters. The channel is read again until the node says that nothing is missing.
 */
export function read(node, channel, cursor = {}, query = '') {
  return until(`${channel} is complete at ${node.id}`, async () => {
    const found = await readOnce(node, channel, cursor, query);
    return found.complete && found;
  });
}

/** The same with the strokes that were removed, as far as the history has them. */
export const readHistory = (node, channel) => read(node, channel, {}, '&removed=1');

/** Waits until a person who opens the room at the node with this index has the text, and returns it with its formats. */
export async function readDocument(cluster, at, room, text) {
  const reader = await new Person(cluster, at, room, { roams: false }).synced();
  await sameText([reader], (found) => found === text);
  const delta = reader.text.toDelta();
  reader.leave();
  return delta;
}

async function readOnce(node, channel, cursor, query) {
  const strokes = [];
  for (;;) {
    const answer = await call(node, 'GET', `${channel}/strokes?cursor=${encodeURIComponent(JSON.stringify(cursor))}${query}`);
    assert.equal(answer.status, 200, `${node.id} ${channel}: ${answer.text}`);
    const page = JSON.parse(answer.text);
    for (const text of rawMembers(rawMembers(answer.text).get('strokes')).values()) {
      const data = rawMembers(text).get('data');
      strokes.push({ ...JSON.parse(text), ...(data !== undefined && { data }) });
    }
    cursor = page.cursor;
    if (!page.more) return { strokes, cursor: withoutZeros(cursor), complete: page.complete };
  }
}

/** Waits until all nodes have a channel's whole history, and returns it. */
async function readEverywhere(nodes, channel) {
  let first;
  await until(`${channel} is the same everywhere`, async () => {
    const all = await Promise.all(nodes.map((node) => read(node, channel)));
    [first] = all;
    return all.every(({ cursor }) => JSON.stringify(Object.entries(cursor).sort()) ===
      JSON.stringify(Object.entries(first.cursor).sort()));
  });
  return first;
}

/** Draws with a release's own nodes. It keeps the numbers of all strokes, and cursors of readers who went away. */
class Scene {
  ops = new Map(); // client -> last op
  seen = { channels: {}, cursors: [], files: [], deleted: [], retries: [], histories: {}, documents: {}, deletedRooms: [] };

  constructor(cluster) {
    this.cluster = cluster;
  }

  /** Draws one stroke. `data` is JSON text. Returns the acknowledgement. */
  async draw(at, channel, client, data, { removes, token } = {}) {
    const op = (this.ops.get(client) ?? 0) + 1;
    this.ops.set(client, op);
    this.seen.channels[channel] = undefined;
    const parts = [`"client":"${client}"`, `"op":${op}`];
    if (data !== undefined) parts.push(`"data":${data}`);
    if (removes) parts.push(`"removes":${JSON.stringify(removes)}`);
    const body = `{${parts.join()}}`;
    const answer = await call(this.cluster.nodes[at], 'POST', `${channel}/strokes`, { body, token });
    assert.equal(answer.status, 201, answer.text);
    const { origin, seq, ts } = JSON.parse(answer.text);
    if (!token) this.seen.retries.push({ channel, body, origin, seq, ts });
    return { origin, seq };
  }

  /** Strokes at each node in turn. */
  async drawMany(channel, client, count) {
    const drawn = [];
    for (let i = 0; i < count; ++i) drawn.push(await this.draw(i % 3, channel, `${client}${i % 3}`, `{"t":"pen","p":[[${i},${i * i}],[${i},7]]}`));
    return drawn;
  }

  remove(at, channel, strokes, data) {
    const removes = {};
    for (const { origin, seq } of strokes) (removes[origin] ??= []).push([seq, seq]);
    for (const ranges of Object.values(removes)) ranges.sort(([a], [b]) => a - b);
    return this.draw(at, channel, 'eraser', data, { removes });
  }

  /** A reader goes away, with what it has seen. */
  async leave(channel) {
    const { cursor } = await readEverywhere(this.cluster.nodes, channel);
    this.seen.cursors.push({ channel, cursor });
  }

  async upload(at, channel, { type, bytes }) {
    const answer = await call(this.cluster.nodes[at], 'POST', `${channel}/files`, { body: bytes, headers: { 'content-type': type } });
    assert.equal(answer.status, 201, answer.text);
    const name = fileName(bytes);
    await this.draw(at, channel, 'painter', `{"image":"${name}","at":[1,2]}`);
    return { channel, name, type };
  }

  async delete(at, channel) {
    const answer = await call(this.cluster.nodes[at], 'DELETE', channel);
    assert.equal(answer.status, 200, answer.text);
    delete this.seen.channels[channel];
    this.seen.retries = this.seen.retries.filter((retry) => retry.channel !== channel);
    this.seen.deleted.push(channel);
  }

  /** Stops all nodes and starts them again, perhaps with other settings. */
  async restart({ auth, ...storage } = {}) {
    for (const node of this.cluster.nodes) assert.equal((await node.stop()).code, 0);
    delete this.cluster.settings.auth;
    if (auth) this.cluster.settings.auth = auth;
    Object.assign(this.cluster.settings.storage, storage);
    await this.cluster.writeConfig();
    for (const node of this.cluster.nodes) node.start();
    await this.cluster.ready();
  }

  async firstLife() {
    await this.drawMany('drawing_pen', 'ann', 12);
    for (const [i, text] of TEXTS.entries()) await this.draw(i % 3, 'drawing_texts', 'bob', text);
    await this.leave('drawing_pen');
  }

  /** Each drawing so far has a node that is not its home, and this one gives its copy away. That takes over a minute. */
  async giveAway() {
    await this.drawMany('drawing_given', 'kim', 6);
    this.seen.channels.drawing_given = await readEverywhere(this.cluster.nodes, 'drawing_given');
    await this.restart({ extra_copies_minutes: 1 });
    await until('the extra copies are gone', async () => {
      const all = await Promise.all(this.cluster.nodes.map((node) => node.status()));
      return all.reduce((sum, status) => sum + status.copies_given_away, 0) === Object.keys(this.seen.channels).length;
    }, 300_000);
    await this.restart({ extra_copies_minutes: 1440 });
  }

  /** Two strokes that the history keeps, and one that is removed for good. */
  async removeForGood() {
    const [first, second, { origin, seq }] = await this.drawMany('drawing_expunged', 'lea', 5);
    await this.remove(0, 'drawing_expunged', [first, second]);
    const range = [[seq, seq]];
    await this.draw(1, 'drawing_expunged', 'eraser', undefined, { removes: { [origin]: range, [`${origin.split('~')[1]}~expunged`]: range } });
    for (const node of this.cluster.nodes) {
      await until(`${node.id} has gaps`, async () => (await read(node, 'drawing_expunged')).strokes.filter(({ data }) => data).length === 2, 120_000);
    }
  }

  /** Two people edit a document of Yjs at two nodes. `edit(person, i)` is called for each in turn. */
  async edit(room, edits, edit) {
    const people = await Promise.all([0, 1].map((at) => new Person(this.cluster, at, room, { roams: false }).synced()));
    let text;
    for (let i = 0; i < edits; ++i) {
      edit(people[i % 2], i);
      text = await sameText(people);
    }
    this.seen.documents[room] = { text, delta: await readDocument(this.cluster, 2, room, text) };
    for (const person of people) person.leave();
  }

  /** Documents of Yjs: one whose edits were merged, one with an edit of several strokes, and a deleted one. */
  async documents() {
    await this.edit('team 7/永', 30, (person, i) => {
      person.text.insert(person.text.length >> 1, `word ${i} é `, { bold: i % 4 === 0 });
      if (i % 5 === 4) person.text.delete(3, 4);
    });
    const merges = async () => Promise.all(this.cluster.nodes.map((node) => metric(node, 'document_merges_total')));
    await until('the edits are merged', async () => (await merges()).some((count) => count > 0));
    await this.edit('long', 1, (person) => person.write('long '.repeat(14_000)));
    await this.edit('gone', 2, (person) => person.write('secret'));
    assert.equal((await request(`${this.cluster.nodes[0].http}/documents/gone`, 'DELETE')).status, 200);
    delete this.seen.documents.gone;
    this.seen.deletedRooms.push('gone');
  }

  /** What the history shows, and how many removed strokes each node has for it. */
  async noteHistories() {
    const { nodes } = this.cluster;
    for (const channel of ['drawing_undone', 'drawing_cleared', 'drawing_expunged', 'drawing_undone_later']) {
      this.seen.histories[channel] = (await readHistory(nodes[0], channel)).strokes;
    }
    this.seen.historyStrokes = await Promise.all(nodes.map((node) => metric(node, 'store_history_strokes')));
    assert.ok(this.seen.historyStrokes.every((count) => count > 0));
  }

  /** Removed strokes that become gaps at once, and images. */
  async removals() {
    const undone = await this.drawMany('drawing_undone', 'cleo', 15);
    await this.leave('drawing_undone');
    await this.remove(1, 'drawing_undone', undone.slice(3, 10));
    await this.remove(2, 'drawing_undone', undone.slice(11, 12), '{"t":"moved"}');
    const cleared = await this.drawMany('drawing_cleared', 'dan', 9);
    await this.remove(0, 'drawing_cleared', cleared);
    for (const node of this.cluster.nodes) {
      await until(`${node.id} has gaps`, async () => {
        const entries = [...(await read(node, 'drawing_undone')).strokes, ...(await read(node, 'drawing_cleared')).strokes];
        return entries.filter(({ first }) => first !== undefined).length >= 4;
      }, 120_000, 200);
    }
    for (const [i, image] of IMAGES.entries()) this.seen.files.push(await this.upload(i, 'drawing_images', image));
    await this.drawMany('drawing_deleted', 'fred', 6);
    const { name } = await this.upload(0, 'drawing_deleted', IMAGES[0]);
    await this.delete(1, 'drawing_deleted');
    this.seen.deletedFile = name;
  }

  /** Strokes with users. */
  async people() {
    const issuer = await Issuer.create(this.cluster.folder);
    await this.restart({ auth: { keys: `[${issuer.yaml}]`, anonymous: '{"*": admin}' }, compact_after_minutes: 60 });
    const token = issuer.token({ 'drawing_*': 'write' }, { sub: 'user-7', name: 'Eve' });
    for (let i = 0; i < 4; ++i) await this.draw(i % 3, 'drawing_people', 'eve', `{"i":${i}}`, { token });
  }

  /** Revokes tokens for longer than the stores will be kept. The nodes must run with `auth`. */
  async revoke(at, tokens) {
    const body = JSON.stringify({ ...tokens, until: '2200-01-01T00:00:00Z' });
    const answer = await request(`${this.cluster.nodes[at].http}/revocations`, 'POST', { body });
    assert.equal(answer.status, 201, answer.text);
    (this.seen.revocations ??= []).push(tokens);
  }

  /** One revocation of each kind. */
  async revocations() {
    const before = new Date(Math.floor(Date.now() / 1000) * 1000).toISOString();
    for (const [at, tokens] of [{ sub: 'banned', before }, { jti: 'lost-device' }, { jti: 'links:drawing_pen', before }].entries()) {
      await this.revoke(at, tokens);
    }
  }

  /** A reader of the change feed goes away. `unread`: the drawings that the scene changes afterwards. */
  async leaveFeed(unread) {
    const { cursor } = await followFeed(this.cluster.nodes[0], {});
    (this.seen.feedReaders ??= []).push({ cursor, unread });
  }

  /** Removals that are too new for a gap. */
  async laterRemovals() {
    const undone = await this.drawMany('drawing_undone_later', 'gil', 9);
    await this.leave('drawing_undone_later');
    await this.remove(0, 'drawing_undone_later', undone.slice(2, 5));
    await this.drawMany('drawing_deleted_later', 'hal', 6);
    await this.delete(0, 'drawing_deleted_later');
  }
}

/** The file that `inkmesh export` writes of a drawing with an image. */
async function exportDrawing(scene, program) {
  await scene.drawMany('drawing_exported', 'jan', 5);
  await scene.upload(0, 'drawing_exported', IMAGES[0]);
  const { code, stdout, stderr } = await run(program, ['export', scene.cluster.nodes[0].http, 'drawing_exported']);
  assert.equal(code, 0, stderr);
  return stdout;
}

/** The folder that `inkmesh backup` writes. `seen.backedUp` has the cursors of the drawings that the scene changes afterwards. */
async function backUp({ cluster, seen }, program) {
  const folder = path.join(cluster.folder, 'backup');
  seen.backedUp = { drawing_pen: (await readEverywhere(cluster.nodes, 'drawing_pen')).cursor, drawing_last: {} };
  const { code, stderr } = await run(program, ['backup', cluster.nodes[0].http, folder]);
  assert.equal(code, 0, stderr);
  return folder;
}

/**
 * Lets a release's program write the stores of three nodes. They are killed at the end, so that the last strokes are only in the
 * write-ahead logs. Returns the cluster, which is stopped, what its clients have seen, an exported drawing, and the folder of a backup
 * that lacks the last strokes.
 */
export async function writeStores(program) {
  const storage = { ...STORAGE, compact_after_minutes: 0 };
  const cluster = await Cluster.create({ settings: { replicas: 2, ack: 2, storage } });
  try {
    for (const node of cluster.nodes) {
      node.program = program;
      node.start();
    }
    await cluster.ready();
    const scene = new Scene(cluster);
    const { seen } = scene;
    await scene.firstLife();
    await scene.giveAway();
    await scene.documents();
    await scene.removeForGood();
    await scene.removals();
    await scene.people();
    await scene.revocations();
    await scene.restart();
    await scene.drawMany('drawing_pen', 'ann', 9);
    await scene.leave('drawing_pen');
    await scene.leaveFeed(['drawing_undone_later', 'drawing_exported', 'drawing_pen', 'drawing_last']);
    await scene.laterRemovals();
    const exported = await exportDrawing(scene, program);
    await scene.restart();
    await scene.noteHistories();
    await scene.edit('recent', 3, (person, i) => person.write(`edit ${i} `));
    seen.clusterId = (await cluster.nodes[0].status()).cluster_id;
    await scene.leaveFeed(['drawing_pen', 'drawing_last']);
    const backup = await backUp(scene, program);
    await scene.drawMany('drawing_pen', 'ann', 6);
    await scene.draw(2, 'drawing_last', 'ida', '"only in the log"');
    // A reader would bring back the copy that was given away.
    for (const channel of Object.keys(seen.channels)) seen.channels[channel] ??= await readEverywhere(cluster.nodes, channel);
    await Promise.all(cluster.nodes.map((node) => node.kill()));
    assert.match((await filesWith(cluster.nodes[2].dataFolder, ['only in the log'])).join(), /journal/);
    assert.ok(!await dataFileHas(cluster.nodes[2], 'only in the log'), 'the last stroke has reached the tables');
    seen.fileIds = await Promise.all(cluster.nodes.map(fileIdOf));
    return { cluster, seen, exported, backup };
  } catch (error) {
    console.error(`logs: ${await cluster.keepLogs('write-stores')}`);
    await cluster.stop();
    throw error;
  }
}
