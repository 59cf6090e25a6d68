// The examples of docs/yjs.md, as they stand there: only the addresses are those of this test.
import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import { mkdir, readFile, symlink, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, it } from 'node:test';
import WebSocket from 'ws';
import { WebsocketProvider } from 'y-websocket';
import * as Y from 'yjs';
import { launch, watch } from '../support/browser.mjs';
import { Cluster, inkmesh, projectRoot } from '../support/cluster.mjs';
import { Child, freePort, run, until } from '../support/process.mjs';
import { Person, sameText } from '../support/yjs_people.mjs';

const manual = await readFile(path.join(projectRoot, 'docs/yjs.md'), 'utf8');
const packages = path.join(projectRoot, 'tests/e2e/node_modules');
let cluster;
before(async () => {
  cluster = await Cluster.start({ nodes: 1 });
});
after(() => cluster?.stop());

/** The only example of that language with these words. */
function example(language, words) {
  const found = [...manual.matchAll(/```(\w+)\n(.*?)```/gs)].filter(([, kind, text]) => kind === language && text.includes(words));
  assert.equal(found.length, 1, words);
  return found[0][2].replaceAll('127.0.0.1:8081', cluster.nodes[0].http.replace('http://', ''));
}

/** A folder with these npm packages. */
async function projectFolder(name, modules) {
  const folder = path.join(cluster.folder, name);
  await mkdir(folder);
  await symlink(modules, path.join(folder, 'node_modules'));
  return folder;
}

/** Node 18 has no WebSocket, as browsers have. */
const withWebSocket = (text) => `import InNode from 'ws';\nglobalThis.WebSocket ??= InNode;\n${text}`;

it('an editor in fifteen lines', async () => {
  const page = example('html', 'new Editor');
  assert.equal(page.trim().split('\n').length, 15);
  const folder = await projectFolder('editor', path.join(projectRoot, 'web/node_modules'));
  await writeFile(path.join(folder, 'index.html'), page);
  // Making the page small takes most of the time of a build.
  const build = { minify: false, reportCompressedSize: false, rollupOptions: { treeshake: false } };
  await writeFile(path.join(folder, 'vite.config.mjs'), `export default ${JSON.stringify({ build })};`);
  const built = await run('node', ['node_modules/vite/bin/vite.js', 'build'], { cwd: folder, timeoutMs: 240_000 });
  assert.equal(built.code, 0, built.stderr);
  const server = createServer(async (request, response) => {
    const file = request.url === '/' ? 'index.html' : request.url;
    const bytes = await readFile(path.join(folder, 'dist', file)).catch(() => undefined);
    response.writeHead(bytes ? 200 : 404, { 'Content-Type': file.endsWith('.js') ? 'text/javascript' : 'text/html' }).end(bytes);
  });
  await new Promise((resolve) => server.listen(0, '127.0.0.1', () => resolve()));
  const browser = await launch();
  try {
    const window = await (await browser.newContext()).newPage();
    const { errors } = watch(window);
    const other = await new Person(cluster, 0, 'my-room').synced();
    await window.goto(`http://127.0.0.1:${/** @type {import('node:net').AddressInfo} */ (server.address()).port}/`);
    await window.locator('[contenteditable]').click();
    await window.keyboard.type('fifteen lines');
    const content = other.doc.getXmlFragment('default');
    await until('the other person sees it', () => content.toString().includes('fifteen lines'));
    assert.deepEqual(errors, []);
    other.leave();
  } finally {
    await browser.close();
    server.close();
  }
});

it('a HocuspocusProvider says what is saved', async () => {
  const folder = await projectFolder('hocuspocus', packages);
  const text = `${withWebSocket(example('js', 'unsyncedChanges'))}
provider.on('synced', () => provider.document.getText('text').insert(0, 'x'));`;
  await writeFile(path.join(folder, 'example.mjs'), text);
  const child = new Child('node', ['example.mjs'], { cwd: folder });
  await until('saved', () => /saving\n(.*\n)*saved/.test(child.stdout)).catch((error) => {
    throw new Error(`${error.message}: ${child.stdout} ${child.stderr}`);
  });
  await child.stop('SIGKILL');
});

it('a back end changes a document over HTTP', async () => {
  const ann = await new Person(cluster, 0, 'my-room').synced();
  const folder = await projectFolder('back_end', packages);
  await writeFile(path.join(folder, 'example.mjs'), example('js', 'settings'));
  const done = await run('node', ['example.mjs'], { cwd: folder });
  assert.equal(done.stdout, '201\n', done.stderr);
  assert.equal(done.code, 0, 'it ends by itself');
  await until('people see it', () => ann.doc.getMap('settings').get('language') === 'en');
  ann.leave();
});

it('the commands copy a document', async () => {
  const [exporting, importing] = example('sh', 'inkmesh export').trim().split('\n');
  for (const line of [exporting, importing]) {
    const done = await run(inkmesh, line.split(' ').slice(1), { cwd: cluster.folder });
    assert.equal(done.code, 0, done.stderr);
  }
  const [original, copy] = ['my-room', 'my-copy'].map((room) => new Person(cluster, 0, room));
  await Promise.all([original.synced(), copy.synced()]);
  assert.equal(copy.doc.getMap('settings').get('language'), 'en');
  [original, copy].forEach((person) => person.leave());
});

it('a token for rooms', async () => {
  await writeFile(path.join(cluster.folder, 'token.secret'), 'x'.repeat(40));
  const [, ...args] = example('sh', 'token.secret').trim().match(/'[^']*'|\S+/g) ?? [];
  const made = await run(inkmesh, args.map((text) => text.replaceAll("'", '')), { cwd: cluster.folder });
  assert.equal(made.code, 0, made.stderr);
  const claims = JSON.parse(Buffer.from(made.stdout.split('.')[1], 'base64url').toString());
  const { rooms, sub, aud } = JSON.parse(example('json', 'rooms'));
  assert.deepEqual({ rooms: claims.rooms, sub: claims.sub, aud: claims.aud }, { rooms, sub, aud });
});

it('rooms move from a y-websocket server', async () => {
  const port = await freePort();
  const server = new Child('node', [path.join(packages, 'y-websocket2/bin/server.cjs')], { env: { HOST: '127.0.0.1', PORT: `${port}` } });
  await until('the old server runs', () => server.stdout.includes('running'));
  const doc = new Y.Doc();
  const old = new WebsocketProvider(`ws://127.0.0.1:${port}`, 'old-room', doc, { WebSocketPolyfill: /** @type {any} */ (WebSocket), disableBc: true });
  await until('synced', () => old.synced);
  doc.getText('text').insert(0, 'from the old server');
  const folder = await projectFolder('move', packages);
  await writeFile(path.join(folder, 'move.mjs'), example('js', 'process.argv').replace('127.0.0.1:1234', `127.0.0.1:${port}`));
  const moved = await run('node', ['move.mjs', 'old-room', 'empty'], { cwd: folder });
  assert.equal(moved.stdout, 'old-room is copied\nempty is copied\n', moved.stderr);
  assert.equal(moved.code, 0, 'it ends by itself');
  old.destroy();
  doc.destroy();
  await server.stop();
  const ann = await new Person(cluster, 0, 'old-room').synced();
  await sameText([ann], (text) => text === 'from the old server');
  ann.leave();
});
