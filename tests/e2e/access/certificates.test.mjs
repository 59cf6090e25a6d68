// Certificates that cannot work are refused at the start, by `inkmesh check` and on a reload. Near and past a certificate's end, an
// operator is warned, and people go to another node.
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { copyFile, open, readFile, rename, writeFile } from 'node:fs/promises';
import path from 'node:path';
import tls from 'node:tls';
import { after, afterEach, before, describe, it } from 'node:test';
import { Cluster, httpGet, inkmesh } from '../support/cluster.mjs';
import { freePort, freePorts, run, until } from '../support/process.mjs';
import { makeCertificate } from '../support/tokens.mjs';

const DAY_MS = 86_400_000;

describe('a certificate and its key', () => {
  let cluster;
  afterEach(() => cluster?.stop());

  async function create() {
    cluster = await Cluster.create({ nodes: 1, settings: { replicas: 1, ack: 1 } });
    const [node] = cluster.nodes;
    const admin = await freePort();
    node.settings.admin = `127.0.0.1:${admin}`;
    node.http = `http://127.0.0.1:${admin}`;
    const rsa = { certificate: path.join(cluster.folder, 'rsa.pem'), key: path.join(cluster.folder, 'rsa.key') };
    const made = await run('openssl', ['req', '-x509', '-newkey', 'rsa:2048', '-nodes', '-days', '2', '-subj', '/CN=rsa',
      '-keyout', rsa.key, '-out', rsa.certificate]);
    assert.equal(made.code, 0, made.stderr);
    return { node, rsa, curve: await makeCertificate(cluster.folder) };
  }

  async function startWithCurve() {
    const { node, rsa, curve } = await create();
    cluster.settings.tls = curve;
    await cluster.writeConfig();
    node.start();
    await node.ready();
    return { node, rsa, curve };
  }

  const refusal = /tls\.key is not the private key of the first certificate in \S+rsa\.pem/;

  it('a key of another kind prevents the start, and check names both files', async () => {
    const { node, rsa, curve } = await create();
    cluster.settings.tls = { certificate: rsa.certificate, key: curve.key };
    await cluster.writeConfig();
    const check = await run(inkmesh, ['check', cluster.configFile]);
    assert.notEqual(check.code, 0);
    assert.match(check.stdout + check.stderr, refusal);
    node.start();
    await until('the node ends', () => !node.running);
    assert.notEqual(node.child.exit.code, 0);
    assert.match(node.child.stderr, refusal);
  });

  it('after a reload with a wrong key the old certificate stays in use', async () => {
    const { node, rsa, curve } = await startWithCurve();
    const subject = () => new Promise((resolve, reject) => {
      const socket = tls.connect({ port: node.port, host: '127.0.0.1', rejectUnauthorized: false }, () => {
        resolve(socket.getPeerCertificate().subject.CN);
        socket.destroy();
      });
      socket.on('error', reject);
    });
    assert.equal(await subject(), 'tls');
    cluster.settings.tls = { certificate: rsa.certificate, key: curve.key };
    await cluster.writeConfig();
    process.kill(node.pid, 'SIGHUP');
    await until('the operator is told', async () => refusal.test(await readFile(node.logFile, 'utf8')));
    assert.equal(await subject(), 'tls');
    cluster.settings.tls = rsa;
    await cluster.writeConfig();
    process.kill(node.pid, 'SIGHUP');
    await until('the new certificate is in use', async () => await subject() === 'rsa');
  });

  it('a reload is repeated if the key of its certificate arrives right after the node has read the old one', async () => {
    const { node, rsa, curve } = await startWithCurve();
    // A named pipe tells the test when the node reads the key.
    const oldKey = await readFile(curve.key);
    assert.equal((await run('mkfifo', [`${curve.key}.pipe`])).code, 0);
    await rename(`${curve.key}.pipe`, curve.key);
    await rename(rsa.certificate, curve.certificate);
    process.kill(node.pid, 'SIGHUP');
    const pipe = await open(curve.key, 'w');
    await rename(rsa.key, curve.key);
    await pipe.writeFile(oldKey);
    await pipe.close();
    await until('the reload succeeds', async () => /were read again and are in use/.test(await readFile(node.logFile, 'utf8')));
  });
});

describe('the end of a certificate', () => {
  let cluster;
  let node;

  /** A certificate that is valid between these days from now. */
  async function certificateOf(name, fromDays, toDays) {
    const at = (days) => new Date(Date.now() + days * DAY_MS).toISOString().replace(/\.\d+|[-:T]/g, '');
    const file = (end) => path.join(cluster.folder, `${name}.${end}`);
    await writeFile(file('cnf'), ['[ca]', 'default_ca = ca', '[ca]', `database = ${file('index')}`, `new_certs_dir = ${cluster.folder}`,
      'default_md = sha256', 'policy = policy', 'copy_extensions = copy', 'rand_serial = yes', '[policy]', 'commonName = supplied', ''].join('\n'));
    await writeFile(file('index'), '');
    const steps = [
      ['req', '-new', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-subj', `/CN=${name}`,
        '-addext', 'subjectAltName=IP:127.0.0.1', '-keyout', file('key'), '-out', file('csr')],
      ['ca', '-batch', '-notext', '-selfsign', '-config', file('cnf'), '-keyfile', file('key'), '-in', file('csr'),
        '-startdate', at(fromDays), '-enddate', at(toDays), '-out', file('pem')],
    ];
    for (const step of steps) {
      const { code, stderr } = await run('openssl', step);
      assert.equal(code, 0, stderr);
    }
    return { certificate: file('pem'), key: file('key') };
  }

  /** Puts a certificate in place of the one that ws1 uses, as programs that renew certificates do. */
  async function replaceBy(files) {
    await copyFile(files.key, node.files.key);
    await copyFile(files.certificate, node.files.certificate);
  }

  const readiness = async () => {
    const { status, text } = await httpGet(`${node.http}/readyz`);
    return { status, reasons: JSON.parse(text).reasons };
  };

  before(async () => {
    cluster = await Cluster.create({ nodes: 2, timerScale: 10 });
    for (const each of cluster.nodes) {
      const [port] = await freePorts(1);
      each.settings.admin = `127.0.0.1:${port}`;
      each.http = `http://127.0.0.1:${port}`;
    }
    // Each node has a certificate of its own.
    for (const each of cluster.nodes) {
      each.files = await makeCertificate(cluster.folder, each.id);
      each.configFile = path.join(cluster.folder, `${each.id}.yaml`);
      cluster.settings.tls = each.files;
      await cluster.writeConfig();
      await copyFile(cluster.configFile, each.configFile);
    }
    [node] = cluster.nodes;
    await replaceBy(await certificateOf('soon', -80, 10));
    for (const each of cluster.nodes) each.start();
    await cluster.ready();
  });
  after(() => cluster?.stop());

  it('two weeks before the end there are a problem, a metric and a line in the log', async () => {
    const status = await node.status();
    assert.match(status.problems.join('\n'), /The certificate of ws1 \(.*ws1\.pem\) expires on \d{4}-\d\d-\d\d at \d\d:\d\d UTC, in (9|10) days\./);
    assert.equal(status.certificate.end / 1000, Date.parse(new X509Certificate(await readFile(node.files.certificate)).validTo));
    const end = (await node.metrics()).find(({ name }) => name === 'inkmesh_certificate_end_time_seconds');
    assert.equal(end.value, status.certificate.end / 1e6);
    await until('the log says so', async () => /warning ws1 The certificate of ws1/.test(await node.log()));
    assert.equal((await readiness()).status, 200);
    assert.deepEqual((await cluster.nodes[1].status()).problems.filter((text) => /certificate/.test(text)), []);
  });

  const problems = async () => (await node.status()).problems.join('\n');

  it('a valid certificate is not replaced by one that browsers refuse', async () => {
    for (const [name, from, to, reason] of [['expired', -90, -1, 'has expired'], ['early', 1, 90, 'is not valid yet']]) {
      const { end } = (await node.status()).certificate;
      await replaceBy(await certificateOf(name, from, to));
      process.kill(node.pid, 'SIGHUP');
      await until(`the problem: ${reason}`, async () => (await problems()).includes(`ws1.pem ${reason}: browsers would refuse it`));
      assert.equal((await node.status()).certificate.end, end, 'the valid one stays in use');
      assert.equal((await readiness()).status, 200);
    }
    assert.doesNotMatch(await node.log(), /the changed certificate is in use/);
  });

  it('a node that starts with an expired certificate takes no clients until it has a new one', async () => {
    await node.stop();
    await replaceBy(await certificateOf('expired', -90, -1));
    node.start();
    await until('the node is not ready because of it', async () => {
      const found = await readiness().catch(() => undefined);
      return found?.status === 503 && /certificate: it has expired/.test(found.reasons.join());
    });
    await until('the problem', async () => /The certificate of ws1 .* expired on .* browsers do not connect to ws1/.test(await problems()));

    await replaceBy(await makeCertificate(cluster.folder, 'renewed'));
    await until('the node is ready again', async () => (await readiness()).status === 200);
    await until('the problem has ended', async () => !/certificate/.test(await problems()));
    await until('the log says so', async () => /the changed certificate is in use/.test(await node.log()));
  });

  it('inkmesh status says that a certificate has expired, and how to renew it', async () => {
    const other = await Cluster.create({ nodes: 2 });
    try {
      const files = [await certificateOf('old', -90, -1), await makeCertificate(cluster.folder, 'good')];
      for (const [i, each] of other.nodes.entries()) {
        each.configFile = path.join(other.folder, `${each.id}.yaml`);
        other.settings.tls = files[i];
        await other.writeConfig();
        await copyFile(other.configFile, each.configFile);
        each.start();
      }
      const authorities = path.join(other.folder, 'authorities.pem');
      await writeFile(authorities, (await Promise.all(files.map(({ certificate }) => readFile(certificate, 'utf8')))).join(''));
      const status = ({ port }) => run(inkmesh, ['status', `https://127.0.0.1:${port}`], { env: { SSL_CERT_FILE: authorities } });
      const good = await until('both nodes answer', async () => {
        const found = await status(other.nodes[1]);
        assert.equal(found.code, 0, found.stderr);
        assert.match(found.stdout, /Problems:\n(- .*\n)*- The certificate of ws1 .* expired on .* Put a renewed certificate/);
        return found;
      });
      const bad = await status(other.nodes[0]);
      assert.equal(bad.code, 1);
      assert.match(bad.stderr, /The certificate of 127\.0\.0\.1:\d+ has expired: browsers refuse it\. Renew it: /);
      assert.doesNotMatch(good.stdout + bad.stderr, /SSL_CERT_FILE/);
    } finally {
      await other.stop();
    }
  });
});
