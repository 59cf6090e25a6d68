// docs/operating/large_servers.md: deploy/large_servers.yaml behind HAProxy with the manual's server lines. Only the
// addresses, keys and folders are replaced. All nodes of one server die at once, and no acknowledged stroke is lost.
import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { it } from 'node:test';
import { startHaproxy } from '../support/balancer.mjs';
import { Checker } from '../support/checker.mjs';
import { Client } from '../support/client.mjs';
import { Cluster, inkmesh, keygen, projectRoot } from '../support/cluster.mjs';
import { run, until } from '../support/process.mjs';
import { makeCertificate } from '../support/tokens.mjs';

const shipped = (file) => readFile(path.join(projectRoot, file), 'utf8');

/** The cluster of the shipped file, and a function that turns the file's addresses in a text into those of its nodes. */
async function createCluster() {
  let text = await shipped('deploy/large_servers.yaml');
  const entries = [...text.matchAll(/id: (\w+),.*listen: "([\d.:]+)".*gossip: ([\d.:]+), mesh: ([\d.:]+),/g)];
  const cluster = await Cluster.create({ nodes: entries.length });
  const ports = new Map();
  for (const [i, [, id, client, gossip, mesh]] of entries.entries()) {
    const node = Object.assign(cluster.nodes[i], { id });
    ports.set(client, node.port).set(gossip, node.gossipPort).set(mesh, node.meshPort);
    text = text.replace('"ed25519:..."', await keygen(id, cluster.folder));
  }
  const local = (any) => any.replace(/10\.0\.0\.\d+:\d+/g, (address) => `127.0.0.1:${ports.get(address)}`);
  await writeFile(cluster.configFile,
    local(text).replace('10.0.0.2', '127.0.0.1').replace(/\/(etc|var\/lib)\/inkmesh/g, cluster.folder));
  cluster.certificate = await makeCertificate(cluster.folder);
  return { cluster, local };
}

it('a server with several nodes counts as one machine, and may fail', async (test) => {
  const { cluster, local } = await createCluster();
  test.after(() => cluster.stop());
  assert.match((await run(inkmesh, ['check', cluster.configFile])).stdout, /3 machines/);
  for (const node of cluster.nodes) node.start(['--threads', '2']);
  await cluster.ready();

  const servers = (await shipped('docs/operating/large_servers.md')).match(/^ *server [abc]\d .*\n/gm);
  assert.equal(servers.length, cluster.nodes.length);
  const balancer = await startHaproxy({ ...cluster, nodes: [] }, 'haproxy.cfg',
    (text) => text.replace(/( {4}server ws\d .*\n)+/, local(servers.join(''))));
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
  const lost = cluster.nodes.filter(({ id }) => id.startsWith('a'));
  await Promise.all(lost.map((node) => node.kill()));
  await draw();

  const survivor = cluster.node('b1');
  for (const [i, client] of clients.entries()) {
    await until(`both strokes of ${client.name} are stored`, async () => (await survivor.history(`drawing_${i + 1}`)).strokes.length >= 2);
    await client.close();
  }
});
