// The package inkmesh-socketio as the build has made it: its example, bundlers, CommonJS and types.
import assert from 'node:assert/strict';
import { mkdir, rm, symlink, writeFile } from 'node:fs/promises';
import { createRequire } from 'node:module';
import path from 'node:path';
import { after, before, test } from 'node:test';
import { io as connect } from 'socket.io-client';
import { unpack } from '../../../tests/compat/released.mjs';
import { Cluster, projectRoot, temporaryFolder } from '../../../tests/e2e/support/cluster.mjs';
import { startDev } from '../../../tests/e2e/support/dev.mjs';
import { Child, freePort, run, until } from '../../../tests/e2e/support/process.mjs';
import { builtFolder } from '../support/built_files.mjs';

const installed = (name) => path.join(projectRoot, 'web/node_modules', name);

let folder;
let home;
before(async () => {
  folder = await temporaryFolder();
  home = path.join(folder, 'node_modules/inkmesh-socketio');
  await mkdir(home, { recursive: true });
  await unpack(path.join(builtFolder(), 'inkmesh-socketio.tgz'), home, '--strip-components=1');
  for (const name of ['socket.io', 'socket.io-adapter', 'ws']) {
    await symlink(installed(name), path.join(folder, 'node_modules', name));
  }
});
after(() => rm(folder, { recursive: true, force: true }));

// The example awaits fetchSockets() without a catch, as many applications do.
test('the example is one chat on several servers, also after the loss of a machine, and ends after a signal', async (t) => {
  const cluster = await Cluster.start();
  t.after(() => cluster.stop());
  /** Starts a server with this node's address first, and connects a person. */
  async function start(first) {
    const port = await freePort();
    const urls = [first, ...cluster.others(first)].map(({ http }) => http);
    const server = new Child(process.execPath, [path.join(home, 'example/chat.mjs'), `${port}`, ...urls]);
    t.after(() => server.stop());
    await until('the server listens', () => server.stdout.includes(`${port}`));
    assert.match(await (await fetch(`http://127.0.0.1:${port}`)).text(), /<title>Chat/);
    return { server, port, ...(await join(port)) };
  }
  async function join(port) {
    const client = connect(`http://127.0.0.1:${port}`, { reconnection: false, forceNew: true });
    t.after(() => client.disconnect());
    const got = [];
    client.on('message', (text) => got.push(text));
    await until('the person is greeted', () => got.some((text) => text.includes(`at port ${port}`)));
    return { client, got };
  }
  const [lost, other] = await Promise.all(cluster.nodes.slice(0, 2).map(start));
  lost.client.emit('message', 'hello');
  await until('the other server has the message', () => other.got.includes('hello'));

  await Promise.all([lost.server.stop('SIGKILL'), cluster.nodes[0].kill()]);
  const [newcomer, late] = await Promise.all([join(other.port), start(cluster.nodes[0])]);
  newcomer.client.emit('message', 'still here');
  await until('both have the message', () => [other, late].every(({ got }) => got.includes('still here')));
  await until('the loss is reported', () => /last seen at the node/.test(other.server.stderr));
  for (const { client } of [newcomer, other, late]) client.disconnect();
  for (const { server } of [other, late]) assert.equal((await server.stop()).code, 0, server.stderr);
});

test('an emitter works with the empty module that bundlers put in the place of `bufferutil`', async (t) => {
  const { dev, urls } = await startDev(folder, 'data');
  t.after(() => dev.stop());
  await mkdir(path.join(folder, 'empty'));
  await writeFile(path.join(folder, 'empty/bufferutil.js'), '');
  const source = `const emitter = new (require('inkmesh-socketio').Emitter)({ urls: ['${urls[0]}'], requestsTimeout: 60000 });
    emitter.emit('event');
    emitter.close();`;
  const env = { NODE_PATH: path.join(folder, 'empty') };
  const { code, stderr } = await run(process.execPath, ['-e', source], { cwd: folder, env });
  assert.equal(code, 0, stderr);
});

test('it can be required', () => {
  const { createAdapter, Emitter } = createRequire(path.join(folder, 'main.cjs'))('inkmesh-socketio');
  assert.throws(() => createAdapter({}), /give the address of a node/);
  assert.equal(typeof Emitter, 'function');
});

test('TypeScript knows its types', async () => {
  const source = `import { Server } from 'socket.io';
import { Emitter, createAdapter, type Options } from 'inkmesh-socketio';
const options: Options = { discover: 'http://127.0.0.1:8081', token: async () => 'token' };
new Server({ adapter: createAdapter(options) }).adapter(createAdapter(options));
new Emitter(options).of('/admin').to(['a', 'b']).emit('event', 1);
const typed = new Emitter<{ price: (cents: number) => void }>(options).of('/shop').to('a').volatile;
typed.emit('price', 7);
// @ts-expect-error
typed.emit('price', 'seven');
const adapter = createAdapter(options);
adapter.ready.then(() => adapter.state === 'connected');
// @ts-expect-error
createAdapter({ channel: 7 });
`;
  await writeFile(path.join(folder, 'main.mts'), source);
  const options = ['--noEmit', '--strict', '--skipLibCheck', '--module', 'node16', '--lib', 'es2022', 'main.mts'];
  const { code, stdout } = await run(process.execPath, ['--no-opt', installed('typescript/bin/tsc'), ...options], {
    cwd: folder,
    timeoutMs: 600_000, // a compiler is slow on a busy machine
  });
  assert.deepEqual([code, stdout], [0, '']);
});
