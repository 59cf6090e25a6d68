// The examples of docs/apps/yjs.md and docs/apps/yjs_recipes.md, as they stand there: only the addresses are those of this test.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { createServer } from 'node:http';
import { mkdir, readFile, symlink, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, it } from 'node:test';
import { pathToFileURL } from 'node:url';
import WebSocket from 'ws';
import { WebsocketProvider } from 'y-websocket';
import * as Y from 'yjs';
import { launch, watch } from '../support/browser.mjs';
import { Cluster, inkmesh, projectRoot } from '../support/cluster.mjs';
import { Child, freePort, run, until } from '../support/process.mjs';
import { Person, sameText } from '../support/yjs_people.mjs';

const pages = await Promise.all(['yjs.md', 'yjs_recipes.md'].map((page) => readFile(path.join(projectRoot, 'docs/apps', page), 'utf8')));
const manual = pages.join('\n');
const packages = path.join(projectRoot, 'tests/e2e/node_modules');
let cluster;
/** A project with rooms.mjs, which the recipes import. */
let backEnd;
before(async () => {
  cluster = await Cluster.start({ nodes: 1, settings: { documents: '[{rooms: "notes/*", keep_deleted: true}]' } });
  backEnd = await projectFolder('back_end', packages);
  await writeFile(path.join(backEnd, 'rooms.mjs'), example('js', 'export async function load'));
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

let modules = 0;
/**
 * Runs a module of the back end in this process, and resolves with its exports.
 * @param {string} text
 */
async function runModule(text) {
  const file = path.join(backEnd, `module_${++modules}.mjs`);
  await writeFile(file, text);
  return import(pathToFileURL(file).href);
}
const rooms = () => import(pathToFileURL(path.join(backEnd, 'rooms.mjs')).href);

/** Node 18 has no WebSocket, as browsers have. */
const withWebSocket = (text) => `import InNode from 'ws';\nglobalThis.WebSocket ??= InNode;\n${text}`;

it('an editor in fifteen lines, which goes back to a version', async () => {
  const page = example('html', 'new Editor');
  assert.equal(page.trim().split('\n').length, 15);
  const folder = await projectFolder('editor', path.join(projectRoot, 'web/node_modules'));
  await writeFile(path.join(folder, 'versions.js'), example('js', 'function goBack'));
  const exposed = `<script type="module">import * as versions from './versions.js'; globalThis.versions = versions;</script>`;
  await writeFile(path.join(folder, 'index.html'), page + exposed);
  // Making the page small takes most of the time of a build.
  const build = { minify: false, reportCompressedSize: false, rollupOptions: { treeshake: false } };
  // The pages' packages have the editor, and those of the tests have the provider. Both must use one Yjs.
  const resolve = { alias: { 'y-websocket': path.join(packages, 'y-websocket/src/y-websocket.js') }, dedupe: ['yjs'] };
  await writeFile(path.join(folder, 'vite.config.mjs'), `export default ${JSON.stringify({ build, resolve })};`);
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
    const field = window.locator('[contenteditable]');
    const { border, height } = await field.evaluate((element) => ({
      border: Number.parseFloat(globalThis.getComputedStyle(element).borderTopWidth),
      height: element.clientHeight,
    }));
    assert.ok(border > 0 && height > 100, `the empty field is visible: a border of ${border} px, ${height} px high`);
    await window.locator('[contenteditable]:focus').waitFor();
    await window.keyboard.type('fifteen lines');
    const content = other.doc.getXmlFragment('default');
    await until('the other person sees it', () => content.toString().includes('fifteen lines'));

    await window.keyboard.press('Enter');
    await window.keyboard.type('# and a heading');
    await until('the other person sees it', () => content.toString().includes('and a heading'));
    const lost = content.toString();
    await window.keyboard.press('ControlOrMeta+a');
    await window.keyboard.type('x');
    await until('one key has replaced it all', () => !content.toString().includes('fifteen'));
    await field.evaluate(async (element) => {
      const { listVersions, goBack } = /** @type {any} */ (globalThis).versions;
      await goBack(/** @type {any} */ (element).editor, 'my-room', (await listVersions('my-room')).at(-2).ts);
    });
    await until('the other person has the text again', () => content.toString() === lost);
    assert.deepEqual(errors, []);
    other.leave();
  } finally {
    await browser.close();
    server.close();
  }
});

it('a HocuspocusProvider says what is saved, also after it has rejoined', async (test) => {
  const folder = await projectFolder('hocuspocus', packages);
  const text = `${withWebSocket(example('js', 'unsyncedChanges'))}
import { createInterface } from 'node:readline';
createInterface({ input: process.stdin }).on('line', (line) => eval(line)).on('close', () => process.exit());`;
  await writeFile(path.join(folder, 'example.mjs'), text.replace("'my-room'", "'saved'"));
  const child = spawn('node', ['example.mjs'], { cwd: folder, stdio: ['pipe', 'pipe', 'inherit'] });
  test.after(() => child.kill('SIGKILL'));
  let output = '';
  child.stdout.on('data', (bytes) => (output += bytes));
  /** Runs code in the example's module, and compares what the example prints until it says "saved" or "not saved". */
  const prints = async (code, expected) => {
    child.stdin.write(`${code}\n`);
    await until(`a verdict after "${code}"`, () => /saved.*\n/.test(output));
    assert.match(output, expected);
    output = '';
  };
  await prints('', /^(saving\n)+saved\n$/);
  await prints("provider.document.getText('text').insert(0, 'x')", /^saving\nsaved\n$/);
  await prints("provider.configuration.token = () => Promise.reject('offline'); provider.sendToken()", /^not saved: .*offline\n$/);
  await prints("provider.configuration.token = ''; provider.sendToken()", /^saved\n$/);
  const tooDeep = "provider.document.getMap('values').set('deep', JSON.parse('['.repeat(1_100) + ']'.repeat(1_100)))";
  for (const code of [tooDeep, 'provider.sendToken()']) await prints(code, /^(saving\n)+not saved: an edit was not stored.*\n$/);
});

it('a back end changes a document over HTTP', async () => {
  const ann = await new Person(cluster, 0, 'my-room').synced();
  await runModule(example('js', 'settings'));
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

it('a back end follows a document', async (test) => {
  await writeFile(path.join(backEnd, 'follow.mjs'), example('js', "doc.on('update'"));
  const child = new Child('node', ['follow.mjs'], { cwd: backEnd });
  test.after(() => child.stop('SIGKILL'));
  const ann = await new Person(cluster, 0, 'my-room').synced();
  ann.write('for the back end');
  await until('the back end sees it', () => child.stdout.includes('for the back end'));
  ann.leave();
});

it('back ends and pages that all find a room empty write one template', async () => {
  const { load, save } = await rooms();
  const recipe = example('js', 'function template');
  const last = "if (isNew(await load('meeting'))) await save('meeting', template());";
  assert.ok(recipe.includes(last));
  const { template, isNew } = await runModule(recipe.replace(last, 'export { template, isNew };'));
  const people = await Promise.all([0, 1].map(() => new Person(cluster, 0, 'meeting').synced()));
  assert.ok([await load('meeting'), ...people.map(({ doc }) => doc)].every(isNew));
  people.forEach(({ doc }) => Y.applyUpdate(doc, template()));
  await Promise.all([save('meeting', template()), save('meeting', template()), runModule(recipe)]);
  people.forEach((person) => person.write('.'));
  await sameText(people, (text) => text === '# Agenda\n..');

  people[0].text.delete(0, people[0].text.length);
  await until('the node has the deletion', async () => (await load('meeting')).getText('text').length === 0);
  await runModule(recipe);
  await save('meeting', template());
  assert.equal((await load('meeting')).getText('text').toString(), '', 'a deleted template does not come back');
  people.forEach((person) => person.leave());

  await runModule(recipe.replaceAll("'meeting'", "'next meeting'"));
  const next = await load('next meeting');
  assert.equal(next.getText('text').toString(), '# Agenda\n');
  const changed = await runModule(recipe.replace('# Agenda', '# Plan for today').replace(last, 'export { template };'));
  await assert.rejects(save('next meeting', changed.template()), /409/);
  Y.applyUpdate(next, changed.template());
  assert.equal(next.getText('text').toString(), '# Agenda\nr today\n', 'as the manual warns');
});

it('a copy in a new room has the content without the history', async () => {
  const { load, save } = await rooms();
  const board = new Y.Doc();
  const shapes = board.getMap('shapes');
  shapes.set('nested', new Y.Map([['label', new Y.Text('a label')]]));
  for (let x = 0; x < 2000; ++x) shapes.set(`shape ${x % 2}`, { x });
  board.getArray('layers').push(['background', new Y.Map([['locked', true]])]);
  board.getText('text').insert(0, 'bold', { bold: true });
  const heading = new Y.XmlElement('heading');
  board.getXmlFragment('default').push([heading]);
  heading.setAttribute('level', /** @type {any} */ (2));
  heading.push([new Y.XmlText('Title')]);
  await save('board', Y.encodeStateAsUpdate(board));

  await runModule(example('js', "'board-2'"));
  const [original, copy] = [await load('board'), await load('board-2')];
  /** @param {Y.Doc} doc */
  const content = (doc) => [
    doc.getMap('shapes').toJSON(),
    doc.getArray('layers').toJSON(),
    doc.getText('text').toDelta(),
    doc.getXmlFragment('default').toString(),
  ];
  assert.deepEqual(content(copy), content(board));
  assert.ok(Y.encodeStateAsUpdate(copy).length < Y.encodeStateAsUpdate(original).length / 10);
});

it('a version shows text that was deleted since', async () => {
  assert.match(example('yaml', 'keep_deleted'), /rooms: "notes\/\*", keep_deleted: true/, 'the rule of this cluster');
  const { saveVersion, openVersion } = await runModule(example('js', 'saveVersion'));
  const ann = await new Person(cluster, 0, 'notes/1', { doc: new Y.Doc({ gc: false }) }).synced();
  ann.write('first draft');
  saveVersion(ann.doc);
  ann.text.delete(0, 'first '.length);
  const { load } = await rooms();
  await until('the node has the deletion', async () => (await load('notes/1')).getText('text').toString() === 'draft');
  ann.leave();
  const bob = await new Person(cluster, 0, 'notes/1', { doc: new Y.Doc({ gc: false }) }).synced();
  assert.equal(openVersion(bob.doc, 0).getText('text').toString(), 'first draft');
  bob.leave();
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
  await writeFile(path.join(backEnd, 'move.mjs'), example('js', 'process.argv').replace('127.0.0.1:1234', `127.0.0.1:${port}`));
  const moved = await run('node', ['move.mjs', 'old-room', 'empty'], { cwd: backEnd });
  assert.equal(moved.stdout, 'old-room is copied\nempty is copied\n', moved.stderr);
  assert.equal(moved.code, 0, 'it ends by itself');
  old.destroy();
  doc.destroy();
  await server.stop();
  const ann = await new Person(cluster, 0, 'old-room').synced();
  await sameText([ann], (text) => text === 'from the old server');
  ann.leave();
});
