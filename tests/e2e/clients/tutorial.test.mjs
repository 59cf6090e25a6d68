// docs/tutorial.md and the app in README.md, as they stand there: only the ports are those of this test.
// It also saves the tutorial's picture, docs/images/tutorial.png, among the artifacts.
import assert from 'node:assert/strict';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import os from 'node:os';
import path from 'node:path';
import { after, before, it } from 'node:test';
import { pathToFileURL } from 'node:url';
import { launch, watch } from '../support/browser.mjs';
import { artifactFolder, inkmesh, projectRoot } from '../support/cluster.mjs';
import { startDev } from '../support/dev.mjs';
import { Child, freePort, run, until } from '../support/process.mjs';

/** @typedef {import('playwright-core').Page} Page */

const home = await mkdtemp(path.join(os.tmpdir(), 'inkmesh-tutorial-'));
const appPort = await freePort();
let browser;
before(async () => {
  browser = await launch();
});
after(async () => {
  await browser?.close();
  await rm(home, { recursive: true, force: true });
});

/**
 * The only code block of a page with these words, for the nodes at `urls`. A single node stands for all.
 * @param {string} file
 * @param {string} words
 * @param {string[]} urls
 */
async function example(file, words, urls) {
  const text = await readFile(path.join(projectRoot, file), 'utf8');
  const found = [...text.matchAll(/```\w*\n(.*?)```/gs)].filter(([, code]) => code.includes(words));
  assert.equal(found.length, 1, words);
  return found[0][1].replace(/http:\/\/127\.0\.0\.1:808(\d)|\b3000\b/g, (_, node) => (node ? urls[(node - 1) % urls.length] : `${appPort}`));
}

/**
 * Draws a line through points of the canvas.
 * @param {Page} page
 * @param {...[number, number]} points
 */
async function draw(page, ...points) {
  const box = await page.locator('canvas').boundingBox();
  for (const [i, [x, y]] of points.entries()) {
    await page.mouse.move(box.x + x, box.y + y);
    if (i === 0) await page.mouse.down();
  }
  await page.mouse.up();
}

/**
 * Waits until each page has painted all points of `painted`, and none of `blank`.
 * @param {Page[]} pages
 * @param {[number, number][]} painted
 * @param {[number, number][]} [blank]
 */
async function show(pages, painted, blank = []) {
  for (const page of pages) {
    await until(`${page.url()} shows ${JSON.stringify({ painted, blank })}`, () => page.evaluate(([some, none]) => {
      const pen = document.querySelector('canvas').getContext('2d');
      const isPainted = ([x, y]) => pen.getImageData(x, y, 1, 1).data[3] > 0;
      return some.every(isPainted) && !none.some(isPainted);
    }, [painted, blank]));
  }
}

/** The node that a page of the tutorial names, once it has saved everything. @param {Page} page */
const nodeOf = (page) => until(`${page.url()} has saved everything`, async () => {
  const state = await page.textContent('#state');
  return / at (ws\d): saved$/.exec(state)?.[1] ?? assert.fail(`it says "${state}"`);
});

it('the tutorial, from start to end', async (t) => {
  // Steps 1 to 3: the cluster, the server and the page.
  const cluster = await startDev(home, 'data/dev', { options: ['--tokens'] });
  t.after(() => cluster.dev.stop());
  const code = (words) => example('docs/tutorial.md', words, cluster.urls);
  // npm must ask nobody but the node.
  const env = { HOME: home, npm_config_audit: 'false', npm_config_update_notifier: 'false', npm_config_noproxy: '127.0.0.1' };
  const installed = await run('sh', ['-ec', await code('npm install')], { cwd: home, env });
  assert.equal(installed.code, 0, installed.stderr);
  const app = path.join(home, 'canvas');
  await writeFile(path.join(app, 'server.mjs'), await code('createServer'));
  await writeFile(path.join(app, 'index.html'), await code('<canvas'));
  const server = new Child('sh', ['-c', `exec ${await code('node server.mjs')}`], { cwd: app });
  t.after(() => server.stop());
  await until('the server listens', () => server.stdout.includes('Open') || !server.running);
  assert.ok(server.running, server.stderr);

  // Step 4: Ann and Bob draw at different nodes, in one browser. Undo takes back only her last line.
  const context = await browser.newContext({ viewport: { width: 620, height: 370 } });
  t.after(() => context.close());
  const errors = [];
  const open = async (user) => {
    const page = await context.newPage();
    errors.push(watch(page).errors);
    await page.goto(`http://127.0.0.1:${appPort}/?user=${user}`);
    return page;
  };
  const [walls, roof, mistake, sun, ground, scribble] = [[120, 250], [200, 50], [520, 220], [480, 35], [30, 270], [400, 200]];
  const [ann, bob] = await Promise.all([open('ann'), open('bob')]);
  while ((await nodeOf(ann)) === (await nodeOf(bob))) await bob.reload();
  await draw(ann, [120, 140], walls, [280, 250], [280, 140]);
  await draw(ann, [95, 168], roof, [305, 168]);
  await draw(ann, mistake);
  await show([bob], [walls, roof, mistake]);
  await bob.fill('input', '#f39c12');
  const circle = Array.from({ length: 13 }, (_, i) => [480 + 40 * Math.sin((i * Math.PI) / 6), 75 - 40 * Math.cos((i * Math.PI) / 6)]);
  await draw(bob, ...circle);
  await show([ann], [sun]);
  await ann.click('button');
  await show([ann, bob], [walls, roof, sun], [mistake]);
  const killed = await nodeOf(ann);
  await ann.screenshot({ path: path.join(await artifactFolder('tutorial'), 'tutorial.png') });

  // Step 5: Cleo sees the drawing, and cannot change it. A stranger gets no token.
  const cleo = await open('cleo');
  await show([cleo], [walls, roof, sun], [mistake]);
  await draw(cleo, scribble, [440, 200]);
  await cleo.locator('#state', { hasText: 'forbidden' }).waitFor();
  await show([cleo], [walls, roof, sun], [scribble]);
  assert.equal((await fetch(`http://127.0.0.1:${appPort}/token?user=dan`)).status, 401);
  const curl = new Child('sh', ['-c', `exec ${await code('curl -N')}`]);
  t.after(() => curl.stop());
  await until("curl prints Bob's sun", () => curl.stdout.includes('#f39c12'));

  // Step 6: Ann's node is killed on the cluster page.
  const mesh = await context.newPage();
  await mesh.goto(/http:\S+\/mesh#\S+/.exec(cluster.output())[0]);
  const button = (action) => mesh.locator('#nodes li', { hasText: killed }).getByRole('button', { name: action });
  await button('Kill').click();
  await button('Start').waitFor();
  await mesh.close();
  await draw(ann, ground, [570, 270]);
  await until('Ann is at another node', async () => (await nodeOf(ann)) !== killed);
  await bob.reload();
  await show([ann, bob, cleo], [walls, roof, sun, ground], [mistake, scribble]);
  assert.deepEqual(errors.flat(), []);

  // A user whose token lacks the channel is connected, but must not look so.
  const token = (await run(inkmesh, ['token', '--key', path.join(app, 'token.secret'), '--user', 'cleo', '--channel', 'other=read'])).stdout.trim();
  await cleo.route('**/token?*', (route) => route.fulfill({ body: token }));
  await cleo.reload();
  await cleo.locator('#state', { hasText: 'forbidden' }).waitFor();
});

it('the app in the README says in the console that the cluster of the tutorial wants a token', async (t) => {
  const { dev, urls } = await startDev(home, 'tokens', { nodes: 1, options: ['--tokens'] });
  t.after(() => dev.stop());
  const file = path.join(home, 'refused.html');
  await writeFile(file, await example('README.md', '<canvas', urls));
  const page = await browser.newPage();
  t.after(() => page.close());
  const messages = [];
  page.on('console', (message) => messages.push(message.text()));
  await page.goto(pathToFileURL(file).href);
  await until('the console says why', () => messages.includes('inkmesh: unauthorized: a token is required'));
});

it('the app in the README has ten lines, and runs from a file', async (t) => {
  const { dev, urls } = await startDev(home, 'readme', { nodes: 1 });
  t.after(() => dev.stop());
  const html = await example('README.md', '<canvas', urls);
  assert.ok(html.trim().split('\n').length <= 10);
  const file = path.join(home, 'dots.html');
  await writeFile(file, html);
  const context = await browser.newContext();
  const pages = [await context.newPage(), await context.newPage()];
  const watched = pages.map(watch);
  for (const page of pages) {
    await page.goto(pathToFileURL(file).href);
    await page.waitForFunction(() => document.querySelector('canvas').onpointermove);
  }
  await draw(pages[0], [50, 50], [100, 100], [200, 100]);
  await show(pages, [[101, 101], [201, 101]]);
  await pages[0].keyboard.press('z');
  await show(pages, [[101, 101]], [[201, 101]]);
  assert.deepEqual(watched.flatMap(({ errors }) => errors), []);
});
