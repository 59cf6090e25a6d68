// Nodes and commands map as much as the store has, not as much as storage.map_size or the disk would allow.
import assert from 'node:assert/strict';
import { rm, statfs, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { it } from 'node:test';
import { Client } from '../support/client.mjs';
import { inkmesh, temporaryFolder } from '../support/cluster.mjs';
import { until } from '../support/process.mjs';
import { draw, drawn, nodeIn, started, succeeds } from '../support/second_node.mjs';
import { dataFileHas } from '../support/store_files.mjs';
import { deleteChannel } from '../support/waits.mjs';

it('a node, its backup, a rewrite, a restore and a repair work in a small address space', async (test) => {
  const folder = await temporaryFolder();
  const { blocks, bsize } = await statfs(folder);
  const limit = 4 * 2 ** 30;
  if (blocks * bsize <= limit) test.diagnostic('this disk is too small to show that a backup does not map all of it');
  const limited = path.join(folder, 'limited');
  await writeFile(limited, `#!/bin/sh\nulimit -v ${limit / 1024}\nexec ${inkmesh} "$@"\n`, { mode: 0o755 });
  const [node, restored] = [await nodeIn(test, `${folder}/a`, limited, '1TiB'), await nodeIn(test, `${folder}/b`, limited, '1TiB')];
  test.after(() => rm(folder, { recursive: true }));
  const backup = path.join(folder, 'backup');

  await draw(await started(node), 'kept');
  assert.equal((await node.status()).store.map_bytes, 2 ** 40);
  const client = new Client({ urls: [node.ws] });
  await client.publish('secret', 'a secret');
  await client.close();
  await succeeds(limited, 'backup', node.http, backup);
  assert.ok(await dataFileHas({ dataFolder: backup }, 'a secret'));
  await deleteChannel(node, 'secret');
  await succeeds(limited, 'backup', node.http, backup);
  assert.ok(!await dataFileHas({ dataFolder: backup }, 'a secret'), 'the backup has rewritten its file');
  await node.stop();
  await started(node);
  await until('the node has rewritten its file', async () => !await dataFileHas(node, 'a secret'));

  await succeeds(limited, 'restore', backup, '--config', restored.cluster.configFile, '--node', restored.id);
  await writeFile(path.join(restored.dataFolder, 'damaged'), '');
  assert.deepEqual(await drawn(await started(restored)), ['kept']);
});
