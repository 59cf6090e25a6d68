// Three servers with two nodes each, behind HAProxy. All nodes of one server die at once, and no acknowledged stroke is lost.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { startHaproxy } from '../support/balancer.mjs';
import { Checker } from '../support/checker.mjs';
import { Client } from '../support/client.mjs';
import { Cluster, inkmesh } from '../support/cluster.mjs';
import { run, until } from '../support/process.mjs';
import { makeCertificate } from '../support/tokens.mjs';

it('a server with several nodes counts as one machine, and may fail', async (test) => {
  const cluster = await Cluster.create({ nodes: 6, settings: { auth: 'none', trusted_proxies: '[127.0.0.1]' } });
  test.after(() => cluster.stop());
  for (const [i, node] of cluster.nodes.entries()) node.settings.machine = `server${Math.floor(i / 2)}`;
  await cluster.writeConfig();
  cluster.certificate = await makeCertificate(cluster.folder);
  assert.match((await run(inkmesh, ['check', cluster.configFile])).stdout, /3 machines/);
  for (const node of cluster.nodes) node.start(['--threads', '2']);
  await cluster.ready();

  const servers = cluster.nodes.map(({ id, port }) => `    server ${id} 127.0.0.1:${port}\n`);
  const balancer = await startHaproxy({ ...cluster, nodes: [] }, 'haproxy.cfg',
    (text) => text.replace(/( {4}server ws\d .*\n)+/, servers.join('')));
  test.after(() => balancer.child.stop());

  const checker = new Checker();
  const clients = [];
  await until('each node has a client', async () => {
    const client = new Client({ urls: [`wss://${balancer.address}/ws`], name: `person_${clients.length}`, watch: checker });
    await client.subscribe(`drawing_${clients.push(client)}`);
    return new Set(clients.map(({ welcome }) => welcome.node)).size === cluster.nodes.length;
  });
  const draw = () => Promise.all(clients.map((client, i) => client.publish(`drawing_${i + 1}`, client.name)));
  await draw();
  const lost = cluster.nodes.slice(0, 2);
  await Promise.all(lost.map((node) => node.kill()));
  await draw();

  const survivor = cluster.nodes[2];
  for (const [i, client] of clients.entries()) {
    await until(`both strokes of ${client.name} are stored`, async () => (await survivor.history(`drawing_${i + 1}`)).strokes.length >= 2);
    await client.close();
  }
});
