// The npm packages that nodes serve, installed into fresh projects as its users have them.
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import http from 'node:http';
import os from 'node:os';
import path from 'node:path';
import { after, before, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { gzipSync } from 'node:zlib';
import { launch } from '../../../tests/e2e/support/browser.mjs';
import { until } from '../../../tests/e2e/support/process.mjs';
import { builtFolder } from '../support/built_files.mjs';
import { FakeCluster } from '../support/fake_cluster.mjs';

const web = fileURLToPath(new URL('../..', import.meta.url));
const tool = (name) => path.join(web, 'node_modules', name);
const archive = (name) => path.join(builtFolder(), `inkmesh-${name}.tgz`);

let folder;
let cluster;
let browser;
before(async () => {
  folder = await mkdtemp(path.join(os.tmpdir(), 'inkmesh-package-'));
  install(await project('client', {}), [archive('client')]);
  cluster = await new FakeCluster().start([0, 0]);
  browser = await launch('--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1');
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
  await rm(folder, { recursive: true, force: true });
});

/** A project with these files. Those below `client` find inkmesh-client there, and nothing else. Returns its folder. */
async function project(name, files, type = 'module') {
  const home = path.join(folder, name);
  await mkdir(home);
  await writeFile(path.join(home, 'package.json'), JSON.stringify({ name: path.basename(name), private: true, type }));
  for (const [file, text] of Object.entries(files)) await writeFile(path.join(home, file), text);
  return home;
}

const install = (cwd, packages) =>
  execFileSync('npm', ['install', '--offline', '--install-links=false', '--no-audit', '--no-fund', ...packages], {
    cwd,
    stdio: 'pipe',
  });

/** Runs a program, while this process serves it. */
function run(program, args, cwd) {
  return new Promise((resolve) => {
    const child = spawn(program, args, { cwd });
    let output = '';
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (output += text));
    child.on('close', (code) => resolve({ code, output }));
  });
}

/** Runs a tool of web/node_modules for a small job, which is done before V8 would gain from optimizing it. */
const runTool = (name, args, cwd) => run(process.execPath, ['--no-opt', tool(name), ...args], cwd);

const bot = (begin, channel) => `${begin}
async function main() {
  const drawing = await open('${channel}', { discover: 'http://${cluster.nodes[0].address}', WebSocket });
  const arrived = drawing.once('arrived');
  drawing.draw({ from: 'a bot' });
  await arrived;
  console.log(JSON.stringify(drawing.strokes.map(({ data }) => data)));
  drawing.client.close();
}
main();
`;

for (const [kind, begin, type] of [
  [
    'an ES module',
    `import WebSocket from '${tool('ws/wrapper.mjs')}';\nimport { open } from 'inkmesh-client';`,
    'module',
  ],
  ['CommonJS', `const WebSocket = require('${tool('ws')}');\nconst { open } = require('inkmesh-client');`, 'commonjs'],
]) {
  test(`a program in Node uses it as ${kind}`, async () => {
    const home = await project(`client/${type}`, { 'bot.js': bot(begin, `drawing_${type}`) }, type);
    const { code, output } = await run(process.execPath, ['bot.js'], home);
    assert.deepEqual([code, output.trim()], [0, '[{"from":"a bot"}]']);
  });
}

test('TypeScript knows its types', async () => {
  const good = `import { open, type Editor } from 'inkmesh-client';
export async function main(): Promise<number> {
  const drawing: Editor = await open('drawing_x', { discover: 'http://localhost:8081', presence: true, user: 'ann' });
  const [op]: number[] = drawing.draw({ any: 'JSON' });
  drawing.erase(drawing.strokes, { sameStep: true });
  const { waiting }: { waiting: number } = drawing.client.state;
  return op! + waiting;
}
export async function typed(): Promise<number[]> {
  const dots = await open<{ x: number }>('drawing_x');
  dots.on('arrived', (strokes) => strokes.map(({ seq }) => seq.toFixed()));
  dots.draw({ x: 1 });
  // @ts-expect-error
  dots.draw({ y: 1 });
  dots.on('changed', (same) => same.toFixed());
  // @ts-expect-error
  dots.on('changed', (same: string) => same);
  // @ts-expect-error
  dots.client.on('offline', (reason: string) => reason);
  for (const { data, ts } of dots.strokes) data.x += ts;
  return [...dots.strokes, ...dots.waiting].map(({ data }) => data.x);
}
`;
  const bad = `import { open } from 'inkmesh-client';
open('drawing_x', { discover: 8081 });
`;
  const server = `import { CallError, Client, addChanges, type Row, type Store } from 'inkmesh-client/server';
export async function main(store: Store): Promise<string> {
  const mesh = new Client(['http://localhost:8081'], { secret: 'secret' });
  for await (const { version } of mesh.channels()) version.trim();
  (await mesh.history('drawing_x')).visible().map(({ op }) => op.toFixed());
  for await (const strokes of mesh.history('drawing_x')) strokes.length.toFixed();
  (await mesh.publish('drawing_x', 1).acked).op.toFixed();
  (await mesh.shapes<{ x: number }>('drawing_x')).get('a')?.x.toFixed();
  await mesh.batch<{ x: number }>('drawing_x', (step) => step.updateShape('a', { x: undefined }));
  await mesh.upload('drawing_x', await mesh.download('drawing_y', 'hash'));
  await addChanges(store, [{ id: 'id', deleted: true }]);
  await mesh.follow(store, { onError: (error, row?: Row) => error instanceof CallError && error.code + row?.key });
  await mesh.revoke({ sub: 'ann' });
  // @ts-expect-error
  await mesh.revoke({ sub: 'ann', before: true });
  return mesh.token({ channels: { drawing_x: 'read' } });
}
`;
  const sources = { 'good.ts': good, 'server.ts': server, 'bad.ts': bad };
  const files = [];
  for (const type of ['commonjs', 'module']) {
    await project(`client/typed-${type}`, sources, type);
    files.push(...Object.keys(sources).map((file) => `typed-${type}/${file}`));
  }
  const options = '--noEmit --strict --skipDefaultLibCheck --module node16 --target es2022 --lib es2022,dom'.split(' ');
  const { output } = await runTool('typescript/bin/tsc', [...options, ...files], path.join(folder, 'client'));
  const errors = output
    .trim()
    .split('\n')
    .map((line) => line.replace(/(error TS\d+).*/, '$1'));
  assert.deepEqual(
    errors,
    ['typed-commonjs/bad.ts(2,21): error TS2322', 'typed-module/bad.ts(2,21): error TS2322'],
    output,
  );
});

/** Serves a folder, opens its index.html in a browser, and returns what `use(page)` returns. */
async function openPage(home, use = shownStrokes) {
  const server = http.createServer(async ({ url }, response) => {
    const file = path.join(home, url === '/' ? 'index.html' : url.split('?')[0]);
    const text = await readFile(file).catch(() => undefined);
    const type =
      { '.html': 'text/html', '.js': 'text/javascript', '.css': 'text/css' }[path.extname(file)] ?? 'text/plain';
    response.writeHead(text ? 200 : 404, { 'content-type': type }).end(text);
  });
  await new Promise((resolve) => server.listen(0, '127.0.0.1', resolve));
  const page = await browser.newPage();
  try {
    const faults = [];
    page.on('pageerror', (error) => faults.push(String(error)));
    await page.goto(`http://127.0.0.1:${server.address().port}/`);
    const result = await use(page);
    assert.deepEqual(faults, []);
    return result;
  } finally {
    await page.close();
    server.close();
  }
}

/** The text of the element "strokes", when it has one. */
async function shownStrokes(page) {
  await page.waitForFunction(() => document.getElementById('strokes').textContent);
  return page.textContent('#strokes');
}

const app = (channel) => `
const urls = ['ws://${cluster.nodes[0].address}/ws', 'ws://${cluster.nodes[1].address}/ws'];
open('${channel}', { urls }).then((drawing) => {
  drawing.on('arrived', () => (document.getElementById('strokes').textContent = String(drawing.strokes.length)));
  drawing.draw('one', 'two');
});
`;

test('a page without a bundler loads it with a script tag', async () => {
  const home = path.join(folder, 'client');
  const html = `<p id="strokes"></p><script src="/node_modules/inkmesh-client/inkmesh.min.js"></script>
<script>const { open } = inkmesh;${app('drawing_plain')}</script>`;
  await writeFile(path.join(home, 'index.html'), html);
  assert.match(await openPage(home), /^[12]$/);
  const script = await readFile(path.join(home, 'node_modules/inkmesh-client/inkmesh.min.js'));
  const bytes = gzipSync(script, { level: 9 }).length; // varies by about 30 bytes with the zlib of Node.js
  assert.ok(bytes < 27 * 1024, `${bytes} bytes gzipped`);
});

test('Vite bundles it', async () => {
  const home = await project('client/vite', {
    'index.html': '<p id="strokes"></p><script type="module" src="/main.js"></script>',
    'main.js': `import { open } from 'inkmesh-client';${app('drawing_vite')}`,
  });
  const { code, output } = await runTool('vite/bin/vite.js', ['build', '--logLevel', 'error'], home);
  assert.deepEqual({ code, output }, { code: 0, output: '' });
  assert.match(await openPage(path.join(home, 'dist')), /^[12]$/);
});

test('the app in ten lines of inkmesh-excalidraw runs in a new Vite project', async () => {
  const readme = await readFile(path.join(web, 'packages/excalidraw/README.md'), 'utf8');
  const [, example] = readme.match(/```jsx\n(.*?)```/s);
  // Excalidraw shows its tools while it loads, but calls onChange only afterwards.
  const main = example
    .replace('http://127.0.0.1:8081', `http://${cluster.nodes[0].address}`)
    .replace('{...props}', '{...props} onChange={() => (window.isOpen = true)}');
  assert.ok(main.includes(cluster.nodes[0].address) && main.includes('isOpen'));
  const others = ['@excalidraw/excalidraw', 'react', 'react-dom', 'fflate', 'idb-keyval', 'simplify-js'];
  const home = await project('excalidraw', {
    'index.html': `<!doctype html><div id="root"></div><script type="module" src="/main.jsx"></script>`,
    'main.jsx': main,
    // Excalidraw loads Mermaid on demand, and bundling it would take most of the time. tests/apps bundles everything.
    'vite.config.js': `export default {
  esbuild: { jsx: 'automatic' },
  build: { rollupOptions: { external: ['@excalidraw/mermaid-to-excalidraw'] } },
};`,
    'typed.ts': `import { useInkmesh } from 'inkmesh-excalidraw';
export const waiting = (id: string): number => useInkmesh(id, { nodes: ['ws://a/ws'], readOnly: true }).state.waiting;
useInkmesh('drawing_x', { nodes: 8081 });
`,
  });
  install(home, [archive('client'), archive('excalidraw'), ...others.map((name) => `file:${tool(name)}`)]);
  const options = '--noEmit --strict --skipLibCheck --module esnext --moduleResolution bundler --lib es2022,dom'.split(
    ' ',
  );
  const types = await runTool('typescript/bin/tsc', [...options, 'typed.ts'], home);
  assert.match(types.output, /^typed\.ts\(3,27\): error TS2322[^\n]*\n$/);
  const { code, output } = await run(
    process.execPath,
    [tool('vite/bin/vite.js'), 'build', '--logLevel', 'error'],
    home,
  );
  assert.equal(code, 0, output);
  await openPage(path.join(home, 'dist'), async (page) => {
    await until('the board is open', () => page.evaluate(() => window.isOpen));
    await page.mouse.click(600, 500);
    await page.keyboard.press('r');
    await page.mouse.move(400, 300);
    await page.mouse.down();
    await page.mouse.move(500, 400, { steps: 2 });
    await page.mouse.up();
    const { strokes } = cluster.channel('drawing_abc123');
    const isRectangle = ({ data }) => data?.e?.type === 'rectangle' && data.e.width === 100;
    await until('the node has a rectangle', () => strokes.some(isRectangle));
  });
});
