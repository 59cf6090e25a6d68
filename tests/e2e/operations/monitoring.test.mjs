// The alerts and the dashboard of deploy/monitoring, with a Prometheus that reads three real nodes.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import https from 'node:https';
import path from 'node:path';
import { after, before, it } from 'node:test';
import { Cluster, httpGet, projectRoot } from '../support/cluster.mjs';
import { Child, freePorts, run, until } from '../support/process.mjs';
import { makeCertificate } from '../support/tokens.mjs';

const folder = path.join(projectRoot, 'deploy/monitoring');
const CHANNEL = 'drawing_watched';

let cluster;
let prometheus;
let address;
let ca;

/** Publishes a stroke at the first node. */
async function draw(op) {
  const [node] = cluster.nodes;
  const request = https.request({
    host: '127.0.0.1', port: node.port, path: `/channels/${CHANNEL}/strokes`, method: 'POST', ca, agent: false,
    headers: { 'content-type': 'application/json' },
  });
  request.end(JSON.stringify({ client: 'ann', op, data: { x: op } }));
  const [answer] = await once(request, 'response');
  answer.resume();
  assert.equal(answer.statusCode, 201);
}

/** The instant result of a query: a list of {metric, value}. */
async function query(expression) {
  const answer = await httpGet(`${address}/api/v1/query?query=${encodeURIComponent(expression)}`);
  const { status, data, error } = JSON.parse(answer.text);
  assert.equal(status, 'success', `${expression}: ${error}`);
  return data.result;
}

before(async () => {
  // With TLS, because a node without it has no certificate to watch.
  cluster = await Cluster.create({ nodes: 3 });
  const files = await makeCertificate(cluster.folder);
  ca = await readFile(files.certificate);
  cluster.settings.tls = files;
  const [port, ...adminPorts] = await freePorts(4);
  cluster.nodes.forEach((node, i) => {
    node.settings.admin = `127.0.0.1:${adminPorts[i]}`;
    node.http = `http://127.0.0.1:${adminPorts[i]}`;
  });
  await cluster.writeConfig();
  for (const node of cluster.nodes) node.start();
  await cluster.ready();

  const shipped = await readFile(path.join(folder, 'prometheus.yml'), 'utf8');
  const targets = adminPorts.map((each) => `"127.0.0.1:${each}"`).join(', ');
  const config = shipped.replace(/targets: \["127.*\]/, `targets: [${targets}]`).replaceAll('15s', '1s');
  const home = path.join(cluster.folder, 'prometheus');
  await mkdir(home);
  await writeFile(path.join(home, 'prometheus.yml'), config);
  await writeFile(path.join(home, 'inkmesh.rules.yml'), await readFile(path.join(folder, 'inkmesh.rules.yml')));
  address = `http://127.0.0.1:${port}`;
  prometheus = new Child('prometheus', [
    `--config.file=${home}/prometheus.yml`, `--storage.tsdb.path=${home}/data`, `--web.listen-address=127.0.0.1:${port}`,
  ], { logFile: path.join(home, 'log') });
  await until('Prometheus reads all nodes', async () => (await query('up{job="inkmesh"} == 1')).length === 3, undefined, 250);
});
after(async () => {
  await prometheus?.stop();
  await cluster?.stop();
});

it('each alert fires when it should, and only then', async () => {
  const { code, stdout, stderr } = await run('promtool', ['test', 'rules', 'inkmesh.rules_test.yml'], { cwd: folder, timeoutMs: 300_000 });
  assert.equal(code, 0, stdout + stderr);
});

it('each alert has a test', async () => {
  const rules = await readFile(path.join(folder, 'inkmesh.rules.yml'), 'utf8');
  const tests = await readFile(path.join(folder, 'inkmesh.rules_test.yml'), 'utf8');
  const alerts = [...rules.matchAll(/alert: (\w+)/g)].map(([, name]) => name);
  assert.ok(alerts.length > 10);
  assert.deepEqual(alerts.filter((name) => !tests.includes(`alertname="${name}"`)), []);
});

it('each metric of the alerts and of the dashboard is one that nodes have', async () => {
  const known = new Set((await cluster.nodes[0].metrics()).map(({ name }) => name));
  // This one is there only while a store fills up.
  known.add('inkmesh_store_full_in_seconds');
  // This one only with webhooks: webhooks.test.mjs reads it.
  known.add('inkmesh_webhook_failing_seconds');
  // These only after a nightly backup, and with a URL in `advertise`: nightly_backup.test.mjs and public_address.test.mjs read them.
  for (const name of ['backup_nightly_failed', 'backup_nightly_time_seconds', 'public_address_up', 'public_certificate_begin_time_seconds',
    'public_certificate_end_time_seconds']) known.add(`inkmesh_${name}`);
  for (const file of ['inkmesh.rules.yml', 'grafana.json']) {
    const text = await readFile(path.join(folder, file), 'utf8');
    const used = new Set([...text.matchAll(/\binkmesh_\w+/g)].map(([name]) => name));
    assert.deepEqual([...used].filter((name) => !known.has(name)), [], file);
  }
});

it('each query of the dashboard returns data', async () => {
  const dashboard = JSON.parse(await readFile(path.join(folder, 'grafana.json'), 'utf8'));
  const queries = dashboard.panels.flatMap(({ title, targets = [] }) => targets.map(({ expr }) => ({ title, expr })));
  assert.ok(queries.length > 20);
  let op = 0;
  await until('every panel has data', async () => {
    // Rates need strokes.
    await draw(++op);
    for (; queries.length > 0; queries.shift()) {
      const [{ title, expr }] = queries;
      const filled = expr.replaceAll('$instance', '.*').replaceAll('$__rate_interval', '1m');
      if ((await query(filled)).length === 0) throw new Error(`no data for "${title}": ${filled}`);
    }
    return true;
  }, undefined, 500);
});

it('a healthy cluster has no alert', async () => {
  assert.deepEqual(await query('ALERTS{alertstate="firing"}'), []);
});
