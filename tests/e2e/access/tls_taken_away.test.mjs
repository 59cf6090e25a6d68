// A node that was started by mistake with keys, or without them: afterwards the others hear its gossip again.
import assert from 'node:assert/strict';
import { mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { afterEach, it } from 'node:test';
import { Cluster, inkmesh } from '../support/cluster.mjs';
import { run, sleep, until } from '../support/process.mjs';

let cluster;
afterEach(() => cluster?.stop());

/** Two cluster files: one with keys, and one without. */
async function create() {
  cluster = await Cluster.create({ nodes: 2 });
  const folder = path.join(cluster.folder, 'keys');
  await mkdir(folder);
  const files = { plain: path.join(cluster.folder, 'plain.yaml'), keys: path.join(cluster.folder, 'keys.yaml') };
  const yaml = () => cluster.yaml((node, role) => node[`${role}Port`]);
  await writeFile(files.plain, yaml());
  cluster.settings.key_file = `"${folder}/{node}.key"`;
  for (const node of cluster.nodes) {
    const made = await run(inkmesh, ['keygen', node.id, '--folder', folder]);
    assert.equal(made.code, 0, made.stderr);
    node.settings.key = /^key: (".*")$/m.exec(made.stdout)[1];
  }
  await writeFile(files.keys, yaml());
  return files;
}

const heardBytes = async (node) => (await node.metrics())
  .find(({ name }) => name.endsWith('gossip_received_bytes_total')).value;

for (const [right, wrong] of [['plain', 'keys'], ['keys', 'plain']]) {
  it(`gossip of a node that had the file '${wrong}' once in place of '${right}' is heard again`, async () => {
    const files = await create();
    const [mistaken, other] = cluster.nodes;
    for (const node of cluster.nodes) node.configFile = files[right];
    other.start();
    mistaken.configFile = files[wrong];
    mistaken.start();
    await sleep(4_000);
    await mistaken.stop();

    mistaken.configFile = files[right];
    mistaken.start();
    await cluster.ready();
    const before = await heardBytes(other);
    await until('the other node hears it', async () => await heardBytes(other) > before, 5_000);
    const later = await heardBytes(other);
    await sleep(1_500);
    assert.ok(await heardBytes(other) > later, 'the gossip has stopped again');
  });
}
