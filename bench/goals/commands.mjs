// Commands beside a node that stalls, and with a drawing that names files which do not exist.
import assert from 'node:assert/strict';
import { nameMissingFiles, stallingServer } from '../../tests/e2e/commands/scenarios.mjs';
import { Cluster, inkmesh } from '../../tests/e2e/support/cluster.mjs';
import { run } from '../../tests/e2e/support/process.mjs';
import { makeCertificate } from '../../tests/e2e/support/tokens.mjs';
import { figure } from './figure.mjs';

const cluster = await Cluster.start();
const files = await makeCertificate(cluster.folder);
const stalling = await stallingServer(files);
try {
  const [node] = cluster.nodes;
  await nameMissingFiles(node, 'missing', 800);
  const exportBegin = performance.now();
  const exported = await run(inkmesh, ['export', node.http, 'missing']);
  assert.equal(exported.code, 0, exported.stderr);
  figure('export of a stroke that names 800 missing files', (performance.now() - exportBegin) / 1000, 's', { atMost: 20 });

  const statusBegin = performance.now();
  const timed = ['-c', 'TIMEFORMAT="cpu %U %S"; time "$0" status "$1"', inkmesh, stalling.url];
  const { stderr } = await run('bash', timed, { env: { SSL_CERT_FILE: files.certificate, LC_ALL: 'C' } });
  assert.match(stderr, /no answer in time/);
  figure('status gives up on a node that stalls', (performance.now() - statusBegin) / 1000, 's', { atMost: 8 });
  const [, user, system] = /cpu ([\d.]+) ([\d.]+)/.exec(stderr) ?? [];
  figure('processor time of status meanwhile', Number(user) + Number(system), 's', { atMost: 1 });
} finally {
  stalling.close();
  await cluster.stop();
}
