// The package inkmesh-socketio as the build has made it: its example against `inkmesh dev`, which scripts/demo runs, CommonJS and types.
import assert from 'node:assert/strict';
import { mkdir, rm, symlink, writeFile } from 'node:fs/promises';
import { createRequire } from 'node:module';
import path from 'node:path';
import { after, before, test } from 'node:test';
import { io as connect } from 'socket.io-client';
import { unpack } from '../../../tests/compat/released.mjs';
import { projectRoot, temporaryFolder } from '../../../tests/e2e/support/cluster.mjs';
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

test('the example is one chat on two servers, which end by themselves after a signal', async (t) => {
  const { dev, urls } = await startDev(folder, 'data');
  t.after(() => dev.stop());
  const people = [];
  for (const url of urls.slice(0, 2)) {
    const port = await freePort();
    const server = new Child(process.execPath, [path.join(home, 'example/chat.mjs'), `${port}`, url]);
    t.after(() => server.stop());
    await until('the server listens', () => server.stdout.includes(`${port}`));
    assert.match(await (await fetch(`http://127.0.0.1:${port}`)).text(), /<title>Chat/);
    const client = connect(`http://127.0.0.1:${port}`, { reconnection: false });
    t.after(() => client.disconnect());
    const got = [];
    client.on('message', (text) => got.push(text));
    await until('the person is greeted', () => got.some((text) => text.includes(`at port ${port}`)));
    people.push({ server, client, got });
  }
  people[0].client.emit('message', 'hello');
  await until('both have the message', () => people.every(({ got }) => got.includes('hello')));
  for (const { server, client } of people) {
    client.disconnect();
    assert.equal((await server.stop()).code, 0, server.stderr);
  }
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
