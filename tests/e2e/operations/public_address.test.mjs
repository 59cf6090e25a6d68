// Nodes watch the URL that they advertise, for the alerts. tests/package/apply.test.mjs has what `inkmesh status` says about it.
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import https from 'node:https';
import { it } from 'node:test';
import { Cluster } from '../support/cluster.mjs';
import { until } from '../support/process.mjs';
import { makeCertificate } from '../support/tokens.mjs';

it('the metrics have the certificate of the public address, and whether it leads to a node', async (test) => {
  const cluster = await Cluster.create({ nodes: 1, timerScale: 100 });
  test.after(() => cluster.stop());
  const files = await makeCertificate(cluster.folder);
  const [cert, key] = await Promise.all([readFile(files.certificate), readFile(files.key)]);
  let body = '{"ready":true,"reasons":[]}';
  const balancer = https.createServer({ cert, key }, (request, response) => response.end(request.url === '/draw/readyz' ? body : ''));
  await once(balancer.listen(0, '127.0.0.1'), 'listening');
  test.after(() => balancer.close());
  const yaml = cluster.yaml.bind(cluster);
  cluster.yaml = (...given) => yaml(...given).replace(/client: (\S+)/, `client: {listen: "$1", advertise: "https://127.0.0.1:${balancer.address().port}/draw"}`);
  await cluster.writeConfig();
  const [node] = cluster.nodes;
  node.start();
  const metric = async (name) => (await node.metrics()).find((sample) => sample.name === `inkmesh_public_${name}`)?.value;

  await until('the address is up', async () => await metric('address_up') === 1);
  const { validFrom, validTo } = new X509Certificate(cert);
  assert.deepEqual([await metric('certificate_begin_time_seconds'), await metric('certificate_end_time_seconds')],
    [validFrom, validTo].map((time) => Date.parse(time) / 1_000));
  body = 'Sorry, we are back soon.';
  await until('a page in place of the nodes counts as down', async () => await metric('address_up') === 0);
});
