// A node that was down while it was removed boots again, in a cluster with node keys and tokens.
import assert from 'node:assert/strict';
import { cp } from 'node:fs/promises';
import path from 'node:path';
import { after, before, it } from 'node:test';
import { Cluster, httpGet, inkmesh } from '../support/cluster.mjs';
import { run, until } from '../support/process.mjs';
import { ask, send } from '../support/revocations.mjs';
import { Issuer } from '../support/tokens.mjs';
import { reloadAll } from '../support/waits.mjs';

const HISTORY = '/channels/drawing_old/strokes';
let cluster, admin, staying, retired, oldFile, oldDisk;

const status = (node, ...options) => run(inkmesh, ['status', node.http, '--token', admin, ...options]);

async function healthy() {
  const { code, stdout } = await status(staying[0], '--wait', '55');
  assert.equal(code, 0, stdout);
}

before(async () => {
  cluster = await Cluster.create();
  [staying, retired] = [cluster.nodes.slice(0, 2), cluster.nodes[2]];
  const issuer = await Issuer.create(cluster.folder);
  admin = issuer.token({ '*': 'admin' });
  cluster.settings.auth = { keys: `[${issuer.yaml}]`, anonymous: '{"drawing_*": read}' };
  await cluster.writeConfig();
  oldFile = await cluster.writeList(cluster.nodes, path.join(cluster.folder, 'old.yaml'));
  for (const node of cluster.nodes) node.start();
  await healthy();
  assert.equal((await ask(retired, HISTORY, admin, { client: 'ann', op: 1, data: 'x' })).status, 201);
  await retired.stop();
  oldDisk = `${retired.dataFolder}.old`;
  await cp(retired.dataFolder, oldDisk, { recursive: true });
  await cluster.writeList(staying);
  await reloadAll(staying);
  await healthy();
});
after(() => cluster?.stop());

async function assertServesNobody(file, reason) {
  retired.configFile = file;
  retired.start();
  await until(`its status says ${reason}`, async () => {
    const { code, stdout } = await status(retired, '--one', '--check');
    return code === 4 && reason.test(stdout);
  });
  await until('it is not ready', async () => (await httpGet(`${retired.http}/readyz`)).status === 503);
  assert.equal((await httpGet(`${retired.http}${HISTORY}`)).status, 503);
  assert.equal((await send(retired, HISTORY, admin, { client: 'ann', op: 2, data: 'x' })).status, 503);
  assert.equal((await send(retired, '/changes', admin)).status, 503);
  await healthy();
  // The next case begins without the notice.
  await retired.kill();
  await retired.removeData();
  await cp(oldDisk, retired.dataFolder, { recursive: true });
}

it('is told so with the old file', () => assertServesNobody(oldFile, /ws3 was removed from the cluster/));

it('is told so with the new file, after the others have restarted', async () => {
  await Promise.all(staying.map((node) => node.stop()));
  for (const node of staying) node.start();
  await assertServesNobody(cluster.configFile, /ws3 was removed from the cluster/);
});

it('serves nobody although the others have new disks, and never knew its key', async () => {
  for (const node of staying) {
    await node.stop();
    await node.removeData();
    node.start();
    await healthy();
  }
  await assertServesNobody(oldFile, /do not list this node's key/);
});
