// inkmesh restart with real nodes and a stand-in for systemctl. tests/package/rolling.test.mjs runs it under systemd.
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { it } from 'node:test';
import { Cluster, inkmesh } from '../support/cluster.mjs';
import { Child, freePort, run, until } from '../support/process.mjs';

/** A systemctl that names `pid` as the node's process, and only notes a restart. */
async function systemctl(cluster, pid) {
  const note = path.join(cluster.folder, 'restarted');
  const script = `#!/bin/sh\nif [ "$1" = show ]; then echo ${pid}; else touch '${note}'; fi\n`;
  await writeFile(path.join(cluster.folder, 'systemctl'), script, { mode: 0o755 });
  return { env: { PATH: `${cluster.folder}:${process.env.PATH}` }, hasRestarted: () => existsSync(note) };
}

it('a single node is restarted without a turn, unless it does not run', async (t) => {
  const cluster = await Cluster.start({ nodes: 1, settings: { replicas: 1, ack: 1 } });
  t.after(() => cluster.stop());
  for (const [pid, text] of [[0, /nothing to restart/], [cluster.nodes[0].pid, /ws1 was restarted and accepts clients/]]) {
    const { env, hasRestarted } = await systemctl(cluster, pid);
    const { code, stderr } = await run(inkmesh, ['restart', 'ws1'], { env });
    assert.equal(code, 0, stderr);
    assert.match(stderr, text);
    assert.equal(hasRestarted(), pid !== 0);
  }
});

it('a node is not restarted while another one is down, and the command ends when the node stops', async (t) => {
  const cluster = await Cluster.start({ nodes: 2 });
  t.after(() => cluster.stop());
  const [node, other] = cluster.nodes;
  await other.kill();
  const { env, hasRestarted } = await systemctl(cluster, node.pid);
  const command = new Child(inkmesh, ['restart', 'ws1'], { env });
  t.after(() => command.stop());
  await until('it says why it waits', () => /ws1 is not restarted now: .*ws2.*The next turn of ws1 is at \d\d:\d\d:\d\d/.test(command.stderr));
  await node.kill();
  await until('the command ends', () => !command.running);
  assert.equal(command.exit.code, 0, command.stderr);
  assert.match(command.stderr, /nothing is left to do/);
  assert.equal(hasRestarted(), false);
});

it('neither another program nor a node that has left the cluster file is restarted', async (t) => {
  const cluster = await Cluster.start();
  t.after(() => cluster.stop());
  const [node, ...others] = cluster.nodes;
  await cluster.writeList(others);
  for (const [pid, text] of [[process.pid, /is not a node/], [node.pid, /ws1 is not in the cluster file any more.*systemctl reload/]]) {
    const { env, hasRestarted } = await systemctl(cluster, pid);
    const { code, stderr } = await run(inkmesh, ['restart', 'ws1'], { env });
    assert.equal(code, 1, stderr);
    assert.match(stderr, text);
    assert.equal(hasRestarted(), false);
  }
});

it('if no client port can be reached, a peer counts as running only if it proves its key on the mesh port', async (t) => {
  const cluster = await Cluster.start({ nodes: 2 });
  t.after(() => cluster.stop());
  const [node, other] = cluster.nodes;
  let blocked = await readFile(cluster.configFile, 'utf8');
  for (const { port } of cluster.nodes) blocked = blocked.replace(`:${port}\n`, `:${await freePort()}\n`);
  const { env, hasRestarted } = await systemctl(cluster, node.pid);
  async function restartWith(file) {
    await writeFile(cluster.configFile, file);
    const command = new Child(inkmesh, ['restart', 'ws1', '--turn', '6'], { env });
    t.after(() => command.stop());
    return command;
  }
  const waiting = await restartWith(blocked.replace(cluster.keyOf(other.id), cluster.keyOf('another')));
  await until('it reports the key', () => /ws2 accepts no clients \(a process with the key ed25519:/.test(waiting.stderr));
  await waiting.stop();
  assert.equal(hasRestarted(), false);
  await restartWith(blocked);
  await until('the node is restarted', hasRestarted);
});
