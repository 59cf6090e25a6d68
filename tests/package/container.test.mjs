// The image of deploy/Containerfile: in a container where podman can run one, and in any case as the root folder of a process.
import assert from 'node:assert/strict';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { after, before, it } from 'node:test';
import { httpGet, inkmesh } from '../e2e/support/cluster.mjs';
import { Child, freePorts, run, until } from '../e2e/support/process.mjs';

const here = path.dirname(fileURLToPath(import.meta.url));
const deploy = path.resolve(here, '../../deploy');
const IMAGE = 'inkmesh-test';
const NODE = ['node', '--config', '/etc/inkmesh/cluster.yaml', '--node', 'ws1'];
/** Podman's default limits may exceed this machine's. */
const RUN = ['run', '--rm', '--network', 'host', '--ulimit', 'nofile=1024:1024', '--ulimit', 'nproc=1024:1024'];

let folder;
let url;

async function podman(...args) {
  return run('podman', args, { cwd: folder, timeoutMs: 180_000 }).catch((error) => ({ code: -1, stderr: error.message }));
}

/** Draws a stroke with the program on this machine, and reads it from the node. */
async function check() {
  await until('the node accepts clients', async () => (await httpGet(`${url}/readyz`)).status === 200);
  const drawn = await run('sh', ['-c', `echo '{"t":"pen"}' | ${inkmesh} draw ${url} drawing_test - -q`]);
  assert.equal(drawn.code, 0, drawn.stderr);
  const page = JSON.parse((await httpGet(`${url}/channels/drawing_test/strokes`)).text);
  assert.equal(page.strokes.length, 1);
}

before(async () => {
  if (process.getuid() !== 0) {
    console.log('Skipped: only root may change the root folder of a process');
    process.exit(77);
  }
  folder = await mkdtemp(path.join(tmpdir(), 'inkmesh-container-'));
  const collected = await run(path.join(deploy, 'container-files'), [inkmesh, 'files'], { cwd: folder });
  assert.equal(collected.code, 0, collected.stderr);
  const ports = await freePorts(3);
  url = `http://127.0.0.1:${ports[0]}`;
  // Without node keys: a single node has no links, and this test is about the files of the image.
  await writeFile(path.join(folder, 'cluster.yaml'), `nodes:
  - {id: ws1, client: 127.0.0.1:${ports[0]}, gossip: 127.0.0.1:${ports[1]}, mesh: 127.0.0.1:${ports[2]}}
storage: {path: "/var/lib/inkmesh/{node}"}
`);
});
after(async () => {
  await podman('rmi', '--force', IMAGE);
  await rm(folder, { recursive: true, force: true });
});

it('runs in a container', async (test) => {
  const built = await podman('build', '--file', path.join(deploy, 'Containerfile'), '--tag', IMAGE, 'files');
  if (built.code === -1 || built.code === 127) return test.skip(`Left out: there is no podman (${built.stderr})`);
  assert.equal(built.code, 0, built.stderr);
  const tried = await podman(...RUN, IMAGE, '--version');
  if (tried.code === 125 || tried.code === 126) return test.skip(`Left out: podman cannot run containers here (${tried.stderr.trim()})`);
  assert.match(tried.stdout, /^inkmesh /);
  const name = path.basename(folder);
  const container = new Child('podman', [...RUN, '--name', name, '--volume', `${folder}/cluster.yaml:/etc/inkmesh/cluster.yaml:ro`, IMAGE, ...NODE]);
  try {
    await check();
    // A restore reads a store through a temporary copy.
    const copied = await podman('cp', `${name}:/var/lib/inkmesh/ws1`, 'old');
    assert.equal(copied.code, 0, copied.stderr);
    await run('chown', ['-R', '10001', path.join(folder, 'old')]);
    const restored = await podman(...RUN, '--volume', `${folder}/old:/old:ro`, IMAGE, 'restore', '/old', url);
    assert.equal(restored.code, 0, restored.stderr);
  } finally {
    await podman('stop', name);
    await container.exited;
  }
  return undefined;
});

it('has the licenses of the program and of its libraries', async () => {
  const copyright = await readFile(path.join(folder, 'files/root/usr/share/doc/inkmesh/copyright'), 'utf8');
  for (const source of ['websocketpp', 'glibc', 'curl', 'ca-certificates']) assert.ok(copyright.includes(`, from ${source} `), source);
});

it('has every file that the program needs, and the node runs without root', async () => {
  const root = path.join(folder, 'files/root');
  const node = new Child('unshare', ['--mount', 'sh', '-ec', `
    cp '${folder}/cluster.yaml' '${root}/etc/inkmesh/'
    mkdir '${root}/proc'
    cp -r '${folder}/files/state' '${root}/var/lib'
    chown -R 10001:10001 '${root}/var/lib'
    mount --rbind /proc '${root}/proc'
    exec chroot --userspec=10001:10001 '${root}' /usr/bin/inkmesh ${NODE.join(' ')}`]);
  try {
    await check();
    // Commands load more libraries than a node does.
    const status = await run('chroot', [root, '/usr/bin/inkmesh', 'status', url]);
    assert.match(status.stdout, /ws1/, status.stderr);
    // A restore reads a store through a temporary copy.
    const restored = await run('sh', ['-ec', `cp -a '${root}/var/lib/inkmesh/ws1' '${root}/old'
      env -u TMPDIR chroot --userspec=10001:10001 '${root}' /usr/bin/inkmesh restore /old ${url}`]);
    assert.equal(restored.code, 0, restored.stderr);
  } catch (error) {
    assert.fail(`${error.message}\n${node.stderr}`);
  } finally {
    await node.stop();
  }
  assert.equal(node.exit.code, 0, node.stderr);
});
