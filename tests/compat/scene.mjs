// The drawings that each release writes into stores for the next ones, and what clients see of them.
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { Cluster } from '../e2e/support/cluster.mjs';
import { rawMembers } from '../e2e/support/json_raw.mjs';
import { run, until } from '../e2e/support/process.mjs';
import { Issuer } from '../e2e/support/tokens.mjs';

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

/** Calls a node. Returns the status, the text and the headers. */
export async function call(node, method, address, { body, headers, token } = {}) {
  const answer = await fetch(`${node.http}/channels/${address}`, {
    method, body, signal: AbortSignal.timeout(10_000),
    headers: { connection: 'close', ...headers, ...(token && { authorization: `Bearer ${token}` }) },
  });
  const bytes = Buffer.from(await answer.arrayBuffer());
  return { status: answer.status, headers: answer.headers, bytes, text: bytes.toString() };
}

/**
 * What a client reads of a channel: its strokes, removals and gaps in order, after a cursor or from the beginning. `data` is the
 * text as it came.
 */
export async function read(node, channel, cursor = {}) {
  const strokes = [];
  for (;;) {
    const answer = await call(node, 'GET', `${channel}/strokes?cursor=${encodeURIComponent(JSON.stringify(cursor))}`);
    assert.equal(answer.status, 200, `${node.id} ${channel}: ${answer.text}`);
    const page = JSON.parse(answer.text);
    for (const text of rawMembers(rawMembers(answer.text).get('strokes')).values()) {
      const data = rawMembers(text).get('data');
      strokes.push({ ...JSON.parse(text), ...(data !== undefined && { data }) });
    }
    cursor = page.cursor;
    if (!page.more) return { strokes, cursor, complete: page.complete };
  }
}

/** Waits until all nodes have a channel's whole history, and returns it. */
async function readEverywhere(nodes, channel) {
  let first;
  await until(`${channel} is the same everywhere`, async () => {
    const all = await Promise.all(nodes.map((node) => read(node, channel)));
    [first] = all;
    return all.every(({ complete, cursor }) => complete && JSON.stringify(Object.entries(cursor).sort()) ===
      JSON.stringify(Object.entries(first.cursor).sort()));
  }, 20_000, 50);
  return first;
}

/** Draws with a release's own nodes. It keeps the numbers of all strokes, and cursors of readers who went away. */
class Scene {
  ops = new Map(); // client -> last op
  seen = { channels: {}, cursors: [], files: [], deleted: [], retries: [] };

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
      }, 60_000, 200);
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

/** True if one of the files has the text. */
async function has(node, files, text) {
  for (const file of files) if ((await readFile(path.join(node.dataFolder, file))).includes(text)) return true;
  return false;
}

/**
 * Lets a release's program write the stores of three nodes. They are killed at the end, so that the last strokes are only in the
 * write-ahead logs. Returns the cluster, which is stopped, what its clients have seen, and an exported drawing.
 */
export async function writeStores(program) {
  const { stdout } = await run(program, ['--help']);
  const hasRemovals = / delete /.test(stdout);
  const storage = { ...STORAGE, ...(hasRemovals && { compact_after_minutes: 0 }) };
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
    if (hasRemovals) {
      await scene.removals();
      await scene.people();
    }
    await scene.restart();
    await scene.drawMany('drawing_pen', 'ann', 9);
    await scene.leave('drawing_pen');
    let exported;
    if (hasRemovals) {
      await scene.laterRemovals();
      exported = await exportDrawing(scene, program);
    }
    await scene.restart();
    await scene.drawMany('drawing_pen', 'ann', 6);
    await scene.draw(2, 'drawing_last', 'ida', '"only in the log"');
    for (const channel of Object.keys(seen.channels)) seen.channels[channel] = await readEverywhere(cluster.nodes, channel);
    await Promise.all(cluster.nodes.map((node) => node.kill()));
    assert.ok(await has(cluster.nodes[2], ['journal.0', 'journal.1'], 'only in the log'));
    assert.ok(!await has(cluster.nodes[2], ['data.mdb'], 'only in the log'), 'the last stroke has reached the tables');
    return { cluster, seen, exported };
  } catch (error) {
    console.error(`logs: ${await cluster.keepLogs('write-stores')}`);
    await cluster.stop();
    throw error;
  }
}
