// The readers of the feed in Python, JavaScript and Go are killed at random moments, and end with tables that equal the cluster.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { createHash, randomInt } from 'node:crypto';
import { readFile, readdir } from 'node:fs/promises';
import path from 'node:path';
import { after, before, it } from 'node:test';
import { Client, channelOfRoom } from '../../../web/packages/server/index.js';
import { projectRoot } from '../support/cluster.mjs';
import { Child, run, sleep } from '../support/process.mjs';
import { eventually } from '../support/waits.mjs';
import { LANGUAGES, Library, ODD_ROOMS, addText, startCluster, textOf } from './libraries.mjs';

const LONG_ROOM = 'long '.repeat(40);
const hasGo = spawnSync('go', ['version']).error?.code !== 'ENOENT';
if (!hasGo) {
  console.log('Go is not installed: only the readers in Python and JavaScript are tested.');
  process.on('exit', (code) => (process.exitCode = code || 77));
}

const idOf = (channel) => createHash('sha256').update(channel).digest('hex').slice(0, 32);
const numbersOf = (strokes) => [...new Set(strokes.map(({ data }) => data))].sort((a, b) => a - b).join();
const lettersOf = (text) => [...text].sort().join('');

let cluster, issuer, nodes, admin, writer;
let readers = [];
/** What was acknowledged, by the keys of rows: the numbers of a drawing, or the letters of a document. */
let expected = {};

/** Each reader has start(), which resolves when its process runs, kill(), and table(). */
function libraryReader(language) {
  let library;
  return {
    name: language,
    async start() {
      library = new Library(language, { nodes, secret: issuer.secret, store: path.join(cluster.folder, language) });
      library.call('follow', [], { rooms: [LONG_ROOM] }).catch(assert.ifError);
      await library.call('errors');
    },
    kill: () => library.kill(),
    table: async () => Object.fromEntries(Object.entries(await library.call('copies'))
      .map(([key, { update, strokes }]) => [key, update ? lettersOf(textOf(update)) : numbersOf(strokes)])),
  };
}

async function goReader() {
  const [program, folder] = ['mirror', 'Go'].map((name) => path.join(cluster.folder, name));
  // From Go 1.20 on, the first build also compiles the standard library.
  const built = await run('go', ['build', '-o', program, path.join(projectRoot, 'docs/examples/mirror.go')],
    { timeoutMs: 600_000, env: { GOTOOLCHAIN: 'local', GOCACHE: path.join(process.env.INKMESH_BUILD ?? cluster.folder, 'go-cache') } });
  assert.equal(built.code, 0, built.stderr);
  let child;
  return {
    name: 'Go',
    lacks: `${idOf(channelOfRoom(LONG_ROOM))}-doc`,
    start() {
      child = new Child(program, [folder, ...nodes], { env: { INKMESH_TOKEN: admin } });
    },
    async kill() {
      assert.equal((await child.stop('SIGKILL')).signal, 'SIGKILL', child.stderr);
    },
    async table() {
      const table = {};
      for (const file of await readdir(folder)) {
        const [, id, type] = /^([0-9a-f]{32})\.(json|yjs)$/.exec(file) ?? [];
        if (type === 'json') table[id] = numbersOf(JSON.parse(await readFile(path.join(folder, file), 'utf8')));
        if (type === 'yjs') table[`${id}-doc`] = lettersOf(textOf(await readFile(path.join(folder, file), 'base64')));
      }
      return table;
    },
  };
}

let strokes = 0;
async function draw(channel) {
  await writer.publish(channel, ++strokes);
  expected[idOf(channel)] = [expected[idOf(channel)], strokes].filter(Boolean).join();
}

async function write(room, encoded = encodeURIComponent(room), channel = channelOfRoom(room)) {
  const letter = String.fromCharCode(97 + randomInt(26));
  await addText(nodes[2], admin, encoded, letter);
  expected[`${idOf(channel)}-doc`] = lettersOf((expected[`${idOf(channel)}-doc`] ?? '') + letter);
}

async function erase(channel) {
  await writer.deleteChannel(channel);
  delete expected[idOf(channel)];
  delete expected[`${idOf(channel)}-doc`];
}

async function allTablesAreExact() {
  for (const { name, table, lacks } of readers) {
    const wanted = Object.fromEntries(Object.entries(expected).filter(([key]) => key !== lacks));
    await eventually(`the table of ${name} equals the cluster`, async () => assert.deepEqual(await table(), wanted));
  }
}

before(async () => {
  ({ cluster, issuer, nodes } = await startCluster());
  admin = issuer.token({ '*': 'admin' });
  writer = new Client(nodes, { token: admin, retryMs: 60_000 });
  readers = [...LANGUAGES.map(libraryReader), ...(hasGo ? [await goReader()] : [])];
  await Promise.all(readers.map((reader) => reader.start()));
});
after(async () => {
  writer.close();
  await Promise.all(readers.map((reader) => reader.kill())).finally(() => cluster.stop());
});

it('the tables are exact after kills of the readers and of a node', async () => {
  const channels = ['.', '..', 'yjs:both', 'yjs:gone', ...Array.from({ length: 12 }, (_, n) => `drawing_${n}`)];
  const rooms = [...ODD_ROOMS, LONG_ROOM, 'both', 'gone'];
  const killEach = (times) => Promise.all(readers.map(async (reader) => {
    for (let kill = 0; kill < times; ++kill) {
      await sleep(randomInt(400));
      await reader.kill();
      await reader.start();
    }
  }));
  const change = async (share) => {
    for (const channel of channels) if (Math.random() < share) await draw(channel);
    for (const room of rooms) if (Math.random() < share) await write(room);
  };

  await write('', 'no%FFutf8', 'yjs:no:ffutf8');
  await Promise.all([change(1), killEach(2)]);
  await cluster.nodes[0].kill();
  await Promise.all([change(0.5), killEach(2)]);
  await erase('yjs:gone');
  cluster.nodes[0].start();
  await Promise.all([killEach(2), (async () => {
    for (let n = 0; n < 8; ++n) await (n % 2 ? erase : draw)(`drawing_${n}`);
  })()]);
  await allTablesAreExact();
});

it('and after the cluster has lost all its disks', async () => {
  await Promise.all(cluster.nodes.map((node) => node.kill()));
  for (const node of cluster.nodes) await node.removeData();
  for (const node of cluster.nodes) node.start();
  await Promise.all(cluster.nodes.map((node) => node.ready()));
  expected = {};
  await draw('drawing_0');
  await draw('drawing_1'); // its deletion is lost, too
  await allTablesAreExact();
});
