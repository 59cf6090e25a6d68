// How people get the npm packages: from a running node, also behind a path, and from the git address.
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { cp, mkdir, readFile, readdir, rm, stat, symlink, writeFile } from 'node:fs/promises';
import http from 'node:http';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import { projectRoot, temporaryFolder } from '../e2e/support/cluster.mjs';
import { startWithTokens } from '../e2e/support/tokens.mjs';
import { succeed } from './command.mjs';
import { npmInstall } from './project.mjs';

const web = path.join(projectRoot, 'web');
const NAMES = ['inkmesh-client', 'inkmesh-excalidraw', 'inkmesh-socketio'];

let folder;
let cluster;
before(async () => {
  folder = await temporaryFolder();
  ({ cluster } = await startWithTokens('{}'));
});
after(async () => {
  await cluster?.stop();
  await rm(folder, { recursive: true, force: true });
});

async function emptyProject(name) {
  const home = path.join(folder, name);
  await mkdir(home);
  await writeFile(path.join(home, 'package.json'), JSON.stringify({ name, private: true, type: 'module' }));
  return home;
}
const versionOf = async (home, name) =>
  JSON.parse(await readFile(path.join(home, 'node_modules', name, 'package.json'), 'utf8')).version;

describe('a node that needs tokens', () => {
  it('serves each package without one, and names without a version lead to it', async () => {
    for (const name of NAMES) {
      const answers = await Promise.all(cluster.nodes.map((node) => fetch(`${node.http}/${name}.tgz`)));
      const bodies = await Promise.all(answers.map(async (answer) => Buffer.from(await answer.arrayBuffer())));
      for (const body of bodies) assert.ok(body.equals(bodies[0]), 'each node has the same');
      const [{ url, status, headers }] = answers;
      assert.match(url, new RegExp(`/${name}-\\d+\\.\\d+\\.\\d+(-dev-[0-9a-f]{8})?\\.tgz$`));
      assert.deepEqual([status, headers.get('content-type'), headers.get('content-encoding')], [200, 'application/gzip', null]);

      const head = await fetch(url, { method: 'HEAD' });
      assert.deepEqual([head.status, head.headers.get('content-length')], [200, `${bodies[0].length}`]);
      const again = await fetch(url, { headers: { 'if-none-match': headers.get('etag'), 'cache-control': 'no-cache' } });
      assert.equal(again.status, 304);
    }
    assert.equal((await fetch(`${cluster.nodes[0].http}/inkmesh-client-0.0.1.tgz`)).status, 404);
  });

  it('installs all with one command, also below a path', async () => {
    const { port } = cluster.nodes[0];
    const proxy = http.createServer((request, response) => {
      if (!request.url.startsWith('/draw/')) return response.writeHead(404).end();
      return http.get({ host: '127.0.0.1', port, path: request.url.slice(5), headers: request.headers }, (answer) => {
        response.writeHead(answer.statusCode, answer.headers);
        answer.pipe(response);
      });
    });
    await new Promise((resolve) => proxy.listen(0, '127.0.0.1', resolve));
    const home = await emptyProject('below-a-path');
    const address = `http://127.0.0.1:${proxy.address().port}/draw`;
    await npmInstall(home, '--omit=peer', ...NAMES.map((name) => `${address}/${name}.tgz`)).finally(() => proxy.close());
    for (const name of NAMES) assert.match(await versionOf(home, name), /^\d+\.\d+\.\d+/);
  });
});

/** A copy of the sources, as in another checkout. */
async function checkout(name) {
  const copy = path.join(folder, name);
  await cp(web, path.join(copy, 'web'), { recursive: true, filter: (file) => !file.includes('node_modules') });
  for (const file of ['package.json', 'LICENSE']) await cp(path.join(projectRoot, file), path.join(copy, file));
  await symlink(path.join(web, 'node_modules'), path.join(copy, 'web/node_modules'));
  return copy;
}

it('only what was released has the plain version', async () => {
  const copy = await checkout('release');
  const pack = async (...args) => path.basename((await succeed(copy, process.execPath, ['web/pack.mjs', ...args])).trim());
  const { version } = JSON.parse(await readFile(path.join(copy, 'package.json'), 'utf8'));
  await pack('release');
  assert.equal(await pack('client', 'out'), `inkmesh-client-${version}.tgz`);
  await writeFile(path.join(copy, 'web/packages/client/inkmesh.js'), `export const changed = true;\n`, { flag: 'a' });
  assert.match(await pack('client', 'out'), new RegExp(`^inkmesh-client-${version}-dev-[0-9a-f]{8}\\.tgz$`));
});

it('a package has the same bytes in any folder, at any time and with any umask', async () => {
  const copy = await checkout('of/somebody');
  const hashes = [];
  for (const [home, mask] of [[projectRoot, '022'], [copy, '077']]) {
    const target = path.join(folder, `packed-${mask}`);
    for (const name of ['client', 'excalidraw', 'socketio']) {
      await succeed(home, 'sh', ['-c', `umask ${mask} && TZ=Asia/Tokyo exec "$0" web/pack.mjs ${name} "$1"`, process.execPath, target]);
    }
    const files = (await readdir(target)).sort();
    hashes.push(await Promise.all(files.map(async (file) =>
      `${file} ${createHash('sha256').update(await readFile(path.join(target, file))).digest('hex')}`)));
  }
  assert.equal(hashes[0].length, 3);
  assert.deepEqual(hashes[0], hashes[1]);
});

describe('the git address', () => {
  let repository;
  before(async () => {
    // A repository with the files as they are now, committed or not.
    repository = path.join(folder, 'repository');
    const listed = await succeed(projectRoot, 'git', ['ls-files', '--cached', '--others', '--exclude-standard']);
    const files = listed.split('\n').filter((file) => /^(package\.json|LICENSE|README\.md|CMakeLists\.txt|src\/|web\/)/.test(file));
    for (const file of files) {
      await cp(path.join(projectRoot, file), path.join(repository, file)).catch((error) => {
        if (error.code !== 'ENOENT') throw error; // deleted, but not committed
      });
    }
    const git = (...args) => succeed(repository, 'git', ['-c', 'user.name=test', '-c', 'user.email=test@example.org', ...args]);
    await git('init', '--quiet');
    await git('add', '--all');
    await git('commit', '--quiet', '--message', 'Sources');
  });

  it('installs the files of the package that nodes serve', async () => {
    const [fromGit, fromNode] = [await emptyProject('from-git'), await emptyProject('from-a-node')];
    await npmInstall(fromGit, `git+file://${repository}`);
    await npmInstall(fromNode, `${cluster.nodes[0].http}/inkmesh-client.tgz`);
    const [built, served] = await Promise.all([fromGit, fromNode].map(installedClient));
    assert.ok('inkmesh.min.js' in served);
    assert.deepEqual(built, served);
  });

  it('builds with the same tools as a node', async () => {
    const [root, { dependencies, devDependencies }] = await Promise.all([projectRoot, web].map(manifestOf));
    for (const [name, version] of Object.entries(root.devDependencies)) assert.equal(version, dependencies[name] ?? devDependencies[name], name);
  });
});

const manifestOf = async (home) => JSON.parse(await readFile(path.join(home, 'package.json'), 'utf8'));

/** The hashes of the installed files, and the manifest without its version and the fields for building. */
async function installedClient(home) {
  const installed = path.join(home, 'node_modules/inkmesh-client');
  const files = {};
  for (const name of await readdir(installed, { recursive: true })) {
    const file = path.join(installed, name);
    if ((await stat(file)).isFile()) files[name] = createHash('sha256').update(await readFile(file)).digest('hex');
  }
  const manifest = { ...(await manifestOf(installed)), version: null, scripts: null, devDependencies: null };
  return { ...files, 'package.json': manifest, 'README.md': null }; // from git, npm takes the repository's README
}
