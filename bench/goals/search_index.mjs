// Two indexes of 100,000 drawings and documents, fed by the change feed and by webhooks, equal the cluster after all kinds of faults.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { randomBytes, randomInt } from 'node:crypto';
import { cp, readFile, rename, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { Client } from '../../tests/e2e/support/client.mjs';
import { Cluster } from '../../tests/e2e/support/cluster.mjs';
import { listAll } from '../../tests/e2e/support/listings.mjs';
import { Child, freePorts, sleep, until } from '../../tests/e2e/support/process.mjs';
import { deleteChannel, reloadAll } from '../../tests/e2e/support/waits.mjs';
import { docOf, docWith, postUpdate, updateOf } from '../../tests/e2e/support/yjs_documents.mjs';
import { figure } from './figure.mjs';

const READER = fileURLToPath(new URL('search_index/reader.py', import.meta.url));
const ENTRIES = Number(process.env.ENTRIES ?? 100_000);
const LONG_MS = 1_800_000;

/** @type {any} */
const cluster = await Cluster.create({ nodes: 4, settings: { limits: { publish_per_s: 100_000 } } });
const [ws1, ws2, ws3, ws4] = cluster.nodes;
/** What was acknowledged, by channel: the numbers of a drawing's strokes, or those in the keys of a document. @type {Map<string, number[]>} */
const expected = new Map();

class Reader {
  /** @param {string} name @param {number} port see reader.py */
  constructor(name, port) {
    this.name = name;
    this.args = [READER, path.join(cluster.folder, `${name}.db`), String(port)];
    this.child = this.start();
  }

  start() {
    return new Child('python3', ['-B', ...this.args, ws2.http, ws3.http]);
  }

  async kill() {
    assert.equal((await this.child.stop('SIGKILL')).signal, 'SIGKILL', this.child.stderr);
  }

  /** The number of channels in which it differs from what was acknowledged. */
  async differences() {
    const copies = JSON.parse((await promisify(execFile)('python3', ['-B', ...this.args], { maxBuffer: 1 << 30 })).stdout);
    /** @param {string | number[]} copy */
    const numbersIn = (copy) => (Array.isArray(copy) ? copy
      : [...docOf(Buffer.from(copy, 'base64')).getMap('values').keys()].map(Number).sort((a, b) => a - b));
    const channels = new Set([...expected.keys(), ...Object.keys(copies)]);
    return [...channels].filter((channel) => String(expected.get(channel)) !== String(copies[channel] && numbersIn(copies[channel]))).length;
  }
}

let created = 0;
let lastNumber = 0;
const deleted = new Set();
/** Every twentieth is a document. @param {number} at */
const channelAt = (at) => (at % 20 === 0 ? `yjs:room_${at}` : `drawing_${at}`);

/** Creates a sixth of all entries, and changes and deletes some earlier ones. @param {Client} author */
async function write(author) {
  const earlier = Array.from({ length: created / 50 }, () => randomInt(created));
  const fresh = Array.from({ length: Math.min(Math.ceil(ENTRIES / 6), ENTRIES - created) }, () => created++);
  const work = [...new Set(earlier), ...fresh].map(channelAt).filter((channel) => !deleted.has(channel));
  await Promise.all(Array.from({ length: 40 }, async () => {
    for (let channel; (channel = work.pop());) {
      const number = ++lastNumber;
      if (channel.startsWith('yjs:')) assert.equal((await postUpdate(ws2, channel.slice(4), updateOf(docWith(String(number), 1)))).status, 201);
      else await author.publish(channel, number);
      expected.set(channel, [...expected.get(channel) ?? [], number]);
    }
  }));
  for (const channel of earlier.slice(0, 50).map(channelAt)) {
    await deleteChannel(ws2, channel);
    deleted.add(channel);
    expected.delete(channel);
  }
}

/** Each node has a file of its own, with the relays to its peers. @type {Map<any, string>} */
const files = new Map();
/** @param {any[]} left the nodes that the files do not list */
async function listWithout(left) {
  const lines = new RegExp(`^  - id: (${left.map(({ id }) => id).join('|')})\\n(    .*\\n)+`, 'gm');
  for (const [node, text] of files) await writeFile(node.configFile, text.replace(lines, ''));
}

/** @param {any} node @param {() => Promise<unknown>} meanwhile */
async function restart(node, meanwhile) {
  await node.kill();
  await meanwhile();
  node.start();
  await node.ready(LONG_MS);
}

/** @param {any[]} nodes */
const isCalm = (nodes) => until('no node resyncs, and no list changes', async () => {
  const statuses = await Promise.all(nodes.map((node) => node.status()));
  return statuses.every((status) => status.problems.length === 0 && !status.needs_resync && status.list_change.stage === 'none');
}, LONG_MS, 500);

const backup = path.join(cluster.folder, 'backup');
/** @type {Record<string, () => Promise<unknown>>} */
const faults = {
  'a kill, and a backup': () => restart(ws3, () => cp(ws3.dataFolder, backup, { recursive: true })),
  'a partition': async () => {
    for (const relay of cluster.between([ws1])) relay.cut();
    await sleep(6_000);
    for (const relay of cluster.between([ws1])) relay.heal();
  },
  'a kill': () => restart(ws1, () => sleep(3_000)),
  'a restored disk': () => restart(ws3, () => ws3.removeData().then(() => rename(backup, ws3.dataFolder))),
  'a new node': async () => {
    await listWithout([]);
    await reloadAll([ws1, ws2, ws3]);
    ws4.start();
    await ws4.ready(LONG_MS);
  },
  'a removed node': async () => {
    await listWithout([ws1]);
    await reloadAll(cluster.nodes);
    await until('ws1 has left', async () => (await ws1.status()).list_change.stage === 'left', LONG_MS, 500);
    await ws1.kill();
  },
};

/** @type {Reader[]} */
let readers = [];
try {
  const [port] = await freePorts(1);
  const secretFile = path.join(cluster.folder, 'webhook.secret');
  await writeFile(secretFile, `whsec_${randomBytes(32).toString('base64')}\n`, { mode: 0o600 });
  cluster.settings.webhooks = `[{id: search, url: "http://127.0.0.1:${port}/", secret_file: "${secretFile}", every_s: 1}]`;
  await cluster.relay();
  for (const node of cluster.nodes) files.set(node, await readFile(node.configFile, 'utf8'));
  await listWithout([ws4]);
  for (const node of [ws1, ws2, ws3]) node.start();
  await cluster.ready();
  readers = [new Reader('feed', 0), new Reader('webhooks', port)];
  const author = new Client({ urls: [ws1.ws, ws2.ws, ws3.ws] });

  for (const [name, fault] of Object.entries(faults)) {
    console.log(`${created} entries; now ${name}`);
    const killReaders = readers.map(async (reader) => {
      for (let kills = 0; kills < 3; ++kills) {
        await sleep(500 + randomInt(3_000));
        await reader.kill();
        reader.child = reader.start();
      }
    });
    await Promise.all([write(author), sleep(1_000).then(fault), ...killReaders]);
    await isCalm(cluster.nodes.filter((/** @type {any} */ node) => node.running));
  }

  const listed = [...await listAll(ws4, '/channels'), ...await listAll(ws4, '/documents')];
  assert.deepEqual(listed.map(({ channel }) => channel).sort(), [...expected.keys()].sort());
  for (const reader of readers) {
    // A reader has finished when it makes no more progress. A webhook may pause for five minutes after failures.
    let [left, progressMs] = [Infinity, Date.now()];
    while (left > 0 && Date.now() < progressMs + 330_000) {
      await sleep(10_000);
      const now = await reader.differences();
      if (now < left) [left, progressMs] = [now, Date.now()];
      console.log(`${reader.name}: ${now} of ${expected.size} entries differ`);
    }
    figure(`entries that differ in the index fed by ${reader.name}`, left, 'entries', { atMost: 0 });
    assert.equal(left, 0);
  }
} finally {
  await Promise.all(readers.map(({ child }) => child.stop('SIGKILL')));
  await cluster.stop();
}
