// Applications as people write them, in fresh projects with the npm packages of a running node: they are built, a person draws in
// Chromium, and somebody else sees it.
import assert from 'node:assert/strict';
import { readFile, rm } from 'node:fs/promises';
import { after, before, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { launch } from '../e2e/support/browser.mjs';
import { Client } from '../e2e/support/client.mjs';
import { Cluster, temporaryFolder } from '../e2e/support/cluster.mjs';
import { Child, freePort, until } from '../e2e/support/process.mjs';
import { succeed, whileActive } from './command.mjs';
import { freshProject, serve } from './project.mjs';

const BOARD = ['inkmesh-client', 'inkmesh-excalidraw'];
const OPEN_MS = 300_000; // a page with Excalidraw, on a busy machine
/** Applications may name other hosts, but a test asks none. */
const ONLY_HERE = '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1';

const textOf = (file) => readFile(fileURLToPath(new URL(file, import.meta.url)), 'utf8');
const manual = await textOf('../../docs/apps/web_apps.md');
/** The policies of the manual: for the client library, and for the board. */
const [forClient, forBoard] = manual.match(/^default-src .*$/gm);

let cluster;
let folder;
let browser;
before(async () => {
  folder = await temporaryFolder();
  cluster = await Cluster.start();
  browser = await launch(ONLY_HERE);
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
  await rm(folder, { recursive: true, force: true });
});

/** Somebody else, at another node than the application. */
async function watcher(channel) {
  const client = new Client({ urls: [cluster.nodes[2].ws] });
  await client.subscribe(channel);
  const seen = [];
  client.on('stroke', (stroke) => seen.push(stroke.data));
  return { seen, close: () => client.close() };
}

/** Headers with a policy of the manual, for the nodes of this test. */
function policy(text) {
  const example = 'https://ws1.example.org wss://ws1.example.org';
  assert.ok(text.includes(example), text);
  return { 'content-security-policy': text.replace(example, cluster.nodes.map(({ http, ws }) => `${http} ${new URL(ws).origin}`).join(' ')) };
}

/** Opens a page, and returns what `use(page)` returns. The page must not throw. */
async function inPage(address, use) {
  const context = await browser.newContext({ viewport: { width: 1200, height: 800 } });
  try {
    const page = await context.newPage();
    const faults = [];
    page.on('pageerror', (error) => faults.push(error.stack));
    page.on('console', (message) => {
      // Excalidraw names another host for its fonts, also when it has them.
      const isKnown = message.location().url.endsWith('/favicon.ico') || message.text().startsWith("Loading the font 'https://esm.sh/");
      if (message.type() === 'error' && !isKnown) faults.push(`${message.text()} (${message.location().url})`);
    });
    await page.goto(address, { timeout: 0 }); // `next dev` compiles the page first
    const result = await use(page).catch((error) => assert.fail(`${error.message}\nThe page: ${faults.join('\n')}`));
    assert.deepEqual(faults, []);
    return result;
  } finally {
    await context.close();
  }
}

/** A person draws a rectangle on the board of a page, and somebody else sees it. */
async function drawsRectangle(address, channel) {
  const other = await watcher(channel);
  await inPage(address, async (page) => {
    await page.locator('canvas.interactive').waitFor({ timeout: OPEN_MS });
    await page.waitForFunction(() => !document.querySelector('.LoadingMessage'), undefined, { timeout: OPEN_MS });
    await page.locator('[data-testid="toolbar-rectangle"]').click({ force: true });
    await page.mouse.move(400, 300);
    await page.mouse.down();
    await page.mouse.move(520, 380, { steps: 5 });
    await page.mouse.up();
    await until('somebody else sees the rectangle', () => other.seen.some(({ e }) => e?.type === 'rectangle' && e.width === 120), OPEN_MS);
  });
  await other.close();
}

test('React with Vite and StrictMode: the board, with the policy of the manual', async () => {
  const env = { VITE_INKMESH: cluster.nodes[0].http };
  const home = await freshProject(folder, 'react', cluster.nodes[0].http, BOARD);
  await succeed(home, 'npm', ['run', 'build'], { env });
  const site = await serve(`${home}/dist`, policy(forBoard));
  await drawsRectangle(site.address, 'drawing_react').finally(site.close);
});

test('the manual has the code of these applications', async () => {
  for (const file of ['next/app/board.jsx', 'vue/Dots.vue']) assert.ok(manual.includes(await textOf(file)), file);
});

test('Next.js: the board, and a route with a Socket.IO emitter, under `next dev` and `next start`', async (context) => {
  const env = { NEXT_PUBLIC_INKMESH: cluster.nodes[0].http, NEXT_TELEMETRY_DISABLED: '1' };
  const home = await freshProject(folder, 'next', cluster.nodes[0].http, [...BOARD, 'inkmesh-socketio']);
  for (const [mode, prepare] of [['dev'], ['start', 'build']]) {
    if (prepare) await succeed(home, 'npm', ['run', prepare], { env });
    const port = await freePort();
    const server = new Child('node_modules/.bin/next', [mode, '--hostname', '127.0.0.1', '--port', `${port}`], { cwd: home, env });
    context.after(() => server.stop());
    const use = async () => {
      await until(`next ${mode} listens`, () => server.stdout.includes('Ready'), Infinity);
      await drawsRectangle(`http://127.0.0.1:${port}`, 'drawing_next');
      assert.equal((await fetch(`http://127.0.0.1:${port}/api/notify`, { method: 'POST' })).status, 204);
    };
    await whileActive(server, use()).catch((error) => assert.fail(`${error.message}\n${server.stdout}${server.stderr}`));
    await server.stop();
  }
});

test('Vue: a drawing in a ref(), with the policy of the manual', async () => {
  const home = await freshProject(folder, 'vue', cluster.nodes[0].http, ['inkmesh-client']);
  await succeed(home, 'npm', ['run', 'build'], { env: { VITE_INKMESH: cluster.nodes[0].http } });
  const other = await watcher('drawing_vue');
  const site = await serve(`${home}/dist`, policy(forClient));
  await inPage(site.address, async (page) => {
    const dots = (count) => page.waitForFunction((wanted) => document.querySelectorAll('circle').length === wanted, count);
    await page.waitForSelector('button:enabled', { timeout: OPEN_MS });
    await page.locator('svg').click({ position: { x: 100, y: 50 } });
    await dots(1);
    await until('somebody else sees the dot', () => other.seen.some((data) => data.fields?.x === 100 && data.fields.y === 50));
    await page.click('text=Undo');
    await dots(0);
  }).finally(site.close);
  await other.close();
});

test('Node with TypeScript in strict mode: a bot draws', async () => {
  const home = await freshProject(folder, 'node', cluster.nodes[0].http, ['inkmesh-client']);
  await succeed(home, 'npm', ['run', 'build']);
  const other = await watcher('drawing_node');
  const output = await succeed(home, 'npm', ['start'], { env: { INKMESH: cluster.nodes[0].http } });
  assert.match(output, /\n1\n$/);
  assert.deepEqual(other.seen, [{ by: 'a bot' }]);
  await other.close();
});
