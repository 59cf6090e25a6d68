// Commands when something else ends or stalls: the node, or the reader of their output.
import assert from 'node:assert/strict';
import { open } from 'node:fs/promises';
import path from 'node:path';
import { after, before, it } from 'node:test';
import { Cluster, inkmesh } from '../support/cluster.mjs';
import { Child, freePorts, run, until } from '../support/process.mjs';
import { makeCertificate } from '../support/tokens.mjs';
import { stallingServer } from './scenarios.mjs';

let cluster;
let files;
let env;
before(async () => {
  cluster = await Cluster.create({ nodes: 2 });
  files = await makeCertificate(cluster.folder);
  env = { SSL_CERT_FILE: files.certificate };
  cluster.settings.tls = files;
  const ports = await freePorts(2);
  cluster.nodes.forEach((node, i) => {
    node.secure = `https://127.0.0.1:${node.port}`;
    node.settings.admin = `127.0.0.1:${ports[i]}`;
    node.http = `http://127.0.0.1:${ports[i]}`;
  });
  await cluster.writeConfig();
  for (const node of cluster.nodes) node.start();
  await cluster.ready();
});
after(() => cluster?.stop());

/** The strokes of a channel, as `inkmesh tail` prints them. */
async function strokes(node, channel) {
  const { code, stdout, stderr } = await run(inkmesh, ['tail', node.secure, channel, '--once'], { env });
  if (code !== 0) throw new Error(stderr);
  return stdout.split('\n').filter(Boolean).map((line) => JSON.parse(line));
}

it('inkmesh draw over https continues at another node when its node is killed', async () => {
  // Together the strokes are several times what a pipe holds, as the test of a reader that ends needs.
  const count = 100;
  const lines = Array.from({ length: count }, (_, n) => `${JSON.stringify({ n, text: 'x'.repeat(4_000) })}\n`);
  // The command reads a pipe, so it cannot finish before the kill.
  const file = path.join(cluster.folder, 'strokes.jsonl');
  await run('mkfifo', [file]);
  const [first, second] = cluster.nodes;
  const drawing = new Child(inkmesh, ['draw', second.secure, 'tls', file], { env });
  const input = await open(file, 'w');
  await input.writeFile(lines.slice(0, 10).join(''));
  await until('a part is drawn', async () => (await strokes(first, 'tls')).length === 10);
  second.pause(); // the next strokes get no answer
  await input.writeFile(lines.slice(10, 50).join(''));
  await second.kill();
  await until('the command is at the other node', () => drawing.stderr.includes('connected to ws1'));
  second.start();
  await input.writeFile(lines.slice(50).join(''));
  await input.close();
  const exit = await drawing.exited;
  assert.deepEqual(exit, { code: 0, signal: null }, drawing.stderr);
  await cluster.ready();
  const numbers = new Set((await strokes(first, 'tls')).map(({ data }) => data.n));
  assert.equal(numbers.size, count);
});

it('inkmesh status gives up on a node that stops within a TLS record', async (test) => {
  const node = await stallingServer(files);
  test.after(node.close);
  const { code, stderr } = await run(inkmesh, ['status', node.url], { env });
  assert.equal(code, 1, stderr);
  assert.match(stderr, /no answer in time/);
});

it('commands refuse a trusted certificate for another name, also for a WebSocket', async () => {
  const url = `https://other.localhost:${cluster.nodes[0].port}`;
  for (const command of [['status', url], ['tail', url, 'tls', '--once']]) {
    const { code, stderr } = await run(inkmesh, command, { env });
    assert.equal(code, 1, stderr);
    assert.match(stderr, /certificate is not accepted: .* Use an address that the certificate names/);
  }
});

it('a command whose reader has ended ends as all programs do, without a message', async () => {
  const [node] = cluster.nodes;
  const piped = await run('bash', ['-c', 'set -o pipefail; "$0" tail "$1" tls --once --quiet | head -n 1', inkmesh, node.secure], { env });
  assert.equal(piped.code, 141);
  assert.equal(piped.stdout.trim().split('\n').length, 1);
  assert.equal(piped.stderr, '');
  const full = await run('sh', ['-c', '"$0" status "$1" > /dev/full', inkmesh, node.http]);
  assert.equal(full.code, 1);
  assert.match(full.stderr, /standard output cannot be written: No space left on device/);
});
