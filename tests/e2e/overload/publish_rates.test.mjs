// Which WebSockets get the publish rate of a back end. tests/server/back_end_test.cpp has more addresses and headers.
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { Cluster } from '../support/cluster.mjs';
import { until } from '../support/process.mjs';
import { Wire } from '../support/wire.mjs';

/** @type {Cluster} */
let cluster;
before(async () => {
  cluster = await Cluster.start({ nodes: 1, settings: { auth: 'none', trusted_proxies: '[127.0.0.1]' } });
});
after(() => cluster?.stop());

/** @param {string} address */
const from = (address) => ({ 'X-Forwarded-For': address });
/** @param {Record<string, string>} headers */
const open = (headers) => Wire.open(cluster.urls[0], { hello: 'program', headers });

/** The rate in the `welcome` of a new connection. @param {Record<string, string>} headers */
async function rateWith(headers) {
  const wire = await open(headers);
  await wire.close();
  return wire.welcome.limits.publish_per_s;
}

it('a program in the private network is a back end, and pages and clients from the internet are not', async () => {
  assert.equal(await rateWith({}), 2_000);
  assert.equal(await rateWith(from('10.0.0.20')), 2_000);
  assert.equal(await rateWith({ ...from('10.0.0.21'), Origin: cluster.nodes[0].http }), 200);
  assert.equal(await rateWith(from('10.0.0.22, 203.0.113.7')), 200);
});

it('more connections from one address get lower rates, until they close', async () => {
  const wires = [];
  while (wires.length < 11) wires.push(await open(from('10.0.0.30')));
  assert.deepEqual(wires.map((wire) => wire.welcome.limits.publish_per_s), [2_000, 1_000, 666, 500, 400, 333, 285, 250, 222, 200, 200]);
  assert.equal(await rateWith(from('10.0.0.31')), 2_000);
  await Promise.all(wires.map((wire) => wire.close()));
  await until('the address has the full rate again', async () => (await rateWith(from('10.0.0.30'))) === 2_000);
});

it('a cluster file that sets publish_per_s limits back ends too, even with the default value', async () => {
  for (const [limits, rate] of [[{ publish_per_s: 5_000 }, 5_000], [{ publish_per_s: 200 }, 200], [{ signal_per_s: 7 }, 2_000]]) {
    cluster.settings.limits = limits;
    await cluster.writeConfig();
    cluster.nodes[0].reload();
    await until(`back ends have the rate ${rate}`, async () => (await rateWith(from('10.0.0.40'))) === rate);
  }
});
