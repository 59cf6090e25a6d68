// deploy/kubernetes without a cluster: its script, and the settings that a run cannot show.
import assert from 'node:assert/strict';
import { readFile, rm } from 'node:fs/promises';
import { afterEach, beforeEach, it } from 'node:test';
import { projectRoot, temporaryFolder } from '../../e2e/support/cluster.mjs';
import { Manifests, selects } from './manifests.mjs';

let folder;
let manifests;

beforeEach(async () => {
  folder = await temporaryFolder();
  manifests = await Manifests.copyTo(folder);
});
afterEach(() => rm(folder, { recursive: true }));

it('configure adds a node, and keeps the keys of the others', async () => {
  await manifests.configure();
  const [{ nodes }, { data }] = [manifests.clusterFile, manifests.get('Secret', 'inkmesh')];
  assert.deepEqual(Object.keys(data), ['inkmesh-0.key', 'inkmesh-1.key', 'inkmesh-2.key', 'token.secret']);

  await manifests.edit('inkmesh.yaml', /replicas: 3/, 'replicas: 4');
  await manifests.configure();
  const { 'inkmesh-3.key': added, ...kept } = manifests.get('Secret', 'inkmesh').data;
  assert.ok(added);
  assert.deepEqual(kept, data);
  assert.deepEqual(manifests.clusterFile.nodes.slice(0, -1), nodes);
});

it('configure prints nothing for an invalid cluster file', async () => {
  await manifests.edit('cluster.template', /^ack: 2/m, 'ack: 7');
  const { code, stdout, stderr } = await manifests.runConfigure();
  assert.deepEqual([code, stdout], [2, '']);
  assert.match(stderr, /ack[^]*correct cluster\.template/);
});

it('configure does not replace a key whose public part is lost', async () => {
  await manifests.configure();
  const key = await manifests.read('keys/inkmesh-1.key');
  await rm(`${manifests.folder}/keys/inkmesh-1.public`);
  const { code, stdout } = await manifests.runConfigure();
  assert.deepEqual([code, stdout, await manifests.read('keys/inkmesh-1.key')], [2, '', key]);
});

it('pods avoid each other, are evicted one at a time, and only peers reach more than the client port', async () => {
  await manifests.applyFile('inkmesh.yaml');
  const { metadata, spec } = manifests.statefulSet.spec.template;
  const [apart] = spec.affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution;
  const budget = manifests.get('PodDisruptionBudget', 'inkmesh').spec;
  const policy = manifests.get('NetworkPolicy', 'inkmesh').spec;
  for (const { matchLabels } of [apart.labelSelector, budget.selector, policy.podSelector])
    assert.ok(selects(matchLabels, metadata.labels));
  assert.deepEqual([apart.topologyKey, budget.maxUnavailable], ['kubernetes.io/hostname', 1]);
  assert.deepEqual(
    policy.ingress.map(({ from, ports }) => [from, ports.map(({ port }) => port)]),
    [
      [undefined, ['client']],
      [[{ podSelector: policy.podSelector }], ['gossip', 'mesh']],
    ],
  );
});

it('all files name the image of this release', async () => {
  const { version } = JSON.parse(await readFile(`${projectRoot}/package.json`, 'utf8'));
  for (const file of ['inkmesh.yaml', 'backup.yaml', 'restore.yaml', 'retire.yaml'])
    assert.equal(/image: .*:(.*)/.exec(await manifests.read(file))[1], version, file);
});
