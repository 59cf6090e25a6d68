// compose.yaml and the files that it uses agree, and their programs accept them. compose.test.mjs runs the containers.
import assert from 'node:assert/strict';
import { cp, mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, it } from 'node:test';
import { inkmesh, projectRoot, temporaryFolder } from '../e2e/support/cluster.mjs';
import { run } from '../e2e/support/process.mjs';
import { YAML } from '../e2e/support/yaml.mjs';

/** @param {string} file */
const read = (file) => readFile(path.join(projectRoot, file), 'utf8');

const { services, volumes } = YAML.parse(await read('compose.yaml'), { merge: true });
const { balancer, ...nodeServices } = services;
const cluster = YAML.parse(await read('deploy/compose/cluster.yaml'));
const balancerFile = await read('deploy/compose/haproxy.cfg');
/** The text of each stage of the Containerfile by its name. */
const stages = new Map((await read('deploy/compose/Containerfile')).split(/^(?=FROM )/m).slice(1)
  .map((text) => [/^FROM \S+ AS (\S+)/.exec(text)[1], text]));

/** What a stage copies from the source. @param {string} stage */
const sourcesOf = (stage) => [...stages.get(stage).matchAll(/^COPY (?!--from)(?:--\S+ )*(.*) \S+$/gm)]
  .flatMap(([, files]) => files.split(' ').map((file) => file.replace(/\/$/, '')));

/** @param {string} command @param {string[]} args @param {string} [cwd] */
async function succeeds(command, args, cwd) {
  const { code, stdout, stderr } = await run(command, args, { cwd });
  assert.equal(code, 0, stdout + stderr);
}

let folder;
before(async () => (folder = await temporaryFolder()));
after(() => rm(folder, { recursive: true, force: true }));

it('each node has a service with its host name, a volume of its own, and a line in the balancer', () => {
  assert.deepEqual(Object.keys(nodeServices), cluster.nodes.map(({ id }) => id));
  assert.equal(balancerFile.match(/^ +server /gm).length, cluster.nodes.length);
  for (const { id, client, gossip, mesh } of cluster.nodes) {
    assert.deepEqual(services[id].command, ['node', '--config', '/etc/inkmesh/cluster.yaml', '--node', id]);
    assert.deepEqual(services[id].volumes, [`${id}:${path.dirname(cluster.storage.path)}`]);
    assert.ok(id in volumes, id);
    for (const { listen, advertise } of [gossip, mesh]) assert.equal(advertise, listen.replace('0.0.0.0', id));
    assert.ok(balancerFile.includes(`server ${id} ${client.listen.replace('0.0.0.0', id)} `), id);
  }
});

it('only the balancer is published, on loopback, and pages learn no other address', async () => {
  assert.deepEqual(Object.values(services).flatMap(({ ports = [] }) => ports), balancer.ports);
  const [, published, inner] = /^(127\.0\.0\.1:\d+):(\d+)$/.exec(balancer.ports.join());
  assert.ok(balancerFile.includes(`bind :${inner} `));
  for (const { client } of cluster.nodes) assert.equal(client.advertise, `http://${published}`);
  assert.ok((await read('README.md')).includes(`http://${published}/?board=demo`));
});

it('inkmesh and HAProxy accept their files', async () => {
  await succeeds(inkmesh, ['check', path.join(projectRoot, 'deploy/compose/cluster.yaml')]);
  const file = path.join(folder, 'haproxy.cfg');
  await writeFile(file, (await read('deploy/haproxy.cfg')).split(/^frontend /m)[0] + balancerFile);
  await succeeds(process.env.HAPROXY_BIN ?? '/usr/sbin/haproxy', ['-c', '-f', file]);
});

it('each image is built once, from files that .dockerignore lets through', async () => {
  const built = Object.values(services).filter(({ build }) => build);
  assert.deepEqual(built.map(({ image }) => image), [...new Set(Object.values(services).map(({ image }) => image))]);
  const allowed = [...(await read('.dockerignore')).matchAll(/^!(.*)/gm)].map(([, name]) => name);
  for (const file of ['build', ...built.map(({ build }) => build.target)].flatMap(sourcesOf)) {
    assert.ok(allowed.some((name) => `${file}/`.startsWith(`${name}/`)), file);
  }
});

it('the image from source has the same settings as that of collected files', async () => {
  const settingsOf = (text) => text.split('\n').filter((line) => /^(?!FROM|COPY)[A-Z]/.test(line));
  assert.deepEqual(settingsOf(stages.get('from-source')), settingsOf(await read('deploy/Containerfile')));
});

it('the files that the image copies are enough for CMake and Ninja', async () => {
  const source = path.join(folder, 'source');
  const filter = (file) => path.basename(file) !== 'node_modules' && file !== path.join(projectRoot, 'web/test');
  await mkdir(source);
  for (const file of sourcesOf('build')) await cp(path.join(projectRoot, file), path.join(source, file), { recursive: true, filter });
  await succeeds('bash', ['scripts/install', '--help'], source);
  // Without regeneration, a dry run gets as far as the inputs of the program.
  await succeeds('cmake', ['--preset', 'release', '-DINKMESH_TESTS=OFF', '-DCMAKE_SUPPRESS_REGENERATION=ON'], source);
  await succeeds('ninja', ['-C', 'build/release', '-n', 'inkmesh'], source);
});
