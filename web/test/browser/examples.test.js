// The examples of the documentation run as they are, with real nodes. INKMESH_BIN is the program of the nodes.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import os from 'node:os';
import path from 'node:path';
import { after, before, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import { launch } from '../../../tests/e2e/support/browser.mjs';
import { drawn as withoutCopies } from '../../../tests/e2e/support/checker.mjs';
import { Cluster } from '../../../tests/e2e/support/cluster.mjs';
import { until } from '../../../tests/e2e/support/process.mjs';
import { ALLOW_LOCAL_NETWORK } from './fixture.mjs';

const web = fileURLToPath(new URL('../..', import.meta.url));
const docs = path.join(web, '../docs');
let cluster;
let browser;
let folder;

before(async () => {
  folder = await mkdtemp(path.join(os.tmpdir(), 'inkmesh-examples-'));
  cluster = await Cluster.start({ nodes: 2 });
  browser = await launch(ALLOW_LOCAL_NETWORK);
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
  await rm(folder, { recursive: true, force: true });
});

const library = path.join(web, 'packages/client/inkmesh.js');
const bundle = (options) =>
  build({
    bundle: true,
    format: 'esm',
    alias: { 'inkmesh-client': library },
    nodePaths: [path.join(web, 'node_modules')],
    ...options,
  });

/** Bundles a script for a page. Returns its text. */
async function bundled(contents) {
  const stdin = { contents, resolveDir: docs };
  return (await bundle({ stdin, write: false })).outputFiles[0].text;
}

/** Opens a page that a node serves, with other content. */
async function open(html, script = '') {
  const page = await (await browser.newContext()).newPage();
  page.faults = [];
  page.on('pageerror', (error) => page.faults.push(String(error)));
  const address = `${cluster.nodes[0].http}/example`;
  await page.route(address, (route) => route.fulfill({ contentType: 'text/html', body: html }));
  await page.route('**/*.js', (route) => route.fulfill({ contentType: 'text/javascript', body: script }));
  await page.goto(address);
  return page;
}

/** Waits until ws1 has so many strokes, and returns them. Those that a client has sent to both nodes count once. */
const drawn = (channel, count) =>
  until(`${count} strokes in ${channel}`, async () => {
    const strokes = withoutCopies((await cluster.nodes[0].history(channel)).strokes).filter(({ data }) => data);
    return strokes.length === count && strokes;
  });

/** The code blocks of a page of the documentation. */
async function blocks(file, language) {
  const text = await readFile(file, 'utf8');
  return [...text.matchAll(new RegExp(`\`\`\`${language}\\n([^]*?)\`\`\``, 'g'))].map(([, code]) => code);
}

const exported = () => bundled(`export * from 'inkmesh-client'`);

/** The addresses of a documentation's cluster become those of this one. */
const withNodes = (code) =>
  code
    .replace('[8081, 8082, 8083]', JSON.stringify(cluster.nodes.map(({ port }) => port)))
    .replace(/http:\/\/127\.0\.0\.1:8081|https:\/\/draw\.example\.org/g, cluster.nodes[0].http)
    .replace("'inkmesh-client'", "'./inkmesh.js'");

test('a page in ten lines, in the documentation and in the package', async () => {
  for (const file of [`${docs}/apps/javascript.md`, `${web}/packages/client/README.md`]) {
    const [html] = await blocks(file, 'html');
    const channel = `drawing_${path.basename(file, '.md')}`;
    const page = await open(withNodes(html).replace('drawing_dots', channel), await exported());
    await page.waitForFunction(() => document.querySelector('canvas').onpointermove);
    await page.mouse.move(100, 100);
    await page.mouse.down();
    await page.mouse.move(120, 100);
    await page.mouse.move(140, 110);
    await page.mouse.up();
    const isPainted = () =>
      page.evaluate(() =>
        board
          .getContext('2d')
          .getImageData(0, 0, 800, 600)
          .data.some((value) => value > 0),
      );
    await drawn(channel, 2);
    await until('the dots are painted', isPainted);
    await page.keyboard.press('z');
    await page.keyboard.press('z');
    await until('undo has removed them', async () => !(await isPainted()));
    assert.deepEqual(page.faults, []);
    await page.context().close();
  }
});

/** Starts a program for Node: a file of the examples, or `{contents}`. */
async function run(source, channel) {
  const file = path.join(folder, `${channel}.mjs`);
  const banner = { js: "import { createRequire } from 'node:module'; const require = createRequire(import.meta.url);" };
  const entry = source.contents
    ? { stdin: { ...source, resolveDir: path.join(web, 'packages/client') } }
    : { entryPoints: [path.join(docs, 'examples', source)] };
  await bundle({ ...entry, platform: 'node', outfile: file, banner });
  return spawn(process.execPath, [file, cluster.nodes[1].http, channel], { stdio: ['pipe', 'pipe', 'inherit'] });
}

test('the program for Node in docs/reference/javascript.md', async () => {
  const code = (await blocks(`${docs}/reference/javascript.md`, 'js')).find((text) => text.includes("'ws'"));
  const [status] = await once(await run({ contents: withNodes(code) }, 'drawing_demo'), 'close');
  assert.equal(status, 0);
  assert.deepEqual((await drawn('drawing_demo', 1)).map(({ data }) => data), [{ from: 'node' }]); // prettier-ignore
});

test('a bot in Node answers lines', async (t) => {
  const bot = await run('mirror_bot.mjs', 'drawing_bot');
  t.after(() => bot.kill());
  await once(bot.stdout, 'data');
  const body = JSON.stringify({ client: 'ann', op: 1, data: { t: 'pen', c: '#000000', w: 6, p: [[100, 50], [200, 60, 0.5]] } }); // prettier-ignore
  await fetch(`${cluster.nodes[0].http}/channels/drawing_bot/strokes`, { method: 'POST', body });
  const answer = (await drawn('drawing_bot', 2)).find(({ client }) => client !== 'ann');
  assert.deepEqual(answer.data.p, [[1500, 50], [1400, 60, 0.5]]); // prettier-ignore
});

test('a back end draws over HTTP', async () => {
  const program = await run('bars.mjs', 'drawing_bars');
  program.stdin.end('10\n20\n30\n');
  const [code] = await once(program, 'close');
  assert.equal(code, 0);
  const bars = (await drawn('drawing_bars', 3)).map(({ data }) => data.p[1]);
  assert.deepEqual(bars, [[100, 800], [140, 700], [180, 600]]); // prettier-ignore
});

test('every piece of code in the guide and the reference runs', async () => {
  const page = await open('<!doctype html>', await exported());
  await page.route('**/drawing-token*', (route) => route.fulfill({ body: 'any' })); // these nodes want no token
  const pages = await Promise.all(['apps', 'reference'].map((part) => blocks(`${docs}/${part}/javascript.md`, 'js')));
  const pieces = pages.flat().filter((code) => !code.includes("'ws'"));
  assert.ok(pieces.length > 8);
  for (const [i, code] of pieces.entries()) {
    const channel = `drawing_piece${i}`;
    await page.evaluate(
      async ([text, name]) => {
        const inkmesh = await import('/example.js');
        const drawing = await inkmesh.open(name);
        const { client } = drawing;
        drawing.draw({ n: 1 });
        await drawing.once('arrived');
        const given = {
          ...inkmesh,
          drawing,
          client,
          stroke: drawing.strokes[0],
          movedShape: { n: 2 },
          notice: {},
          older: {},
          file: new Blob(['pixels'], { type: 'image/png' }),
          isTouched: () => true,
          repaint: () => {},
          showLogin: () => {},
          count: () => {},
        };
        const AsyncFunction = (async () => {}).constructor;
        await new AsyncFunction(...Object.keys(given), `{ ${text} }`)(...Object.values(given));
        client.close();
      },
      [withNodes(code).replaceAll('drawing_abc123', channel), channel],
    );
  }
  assert.deepEqual(page.faults, []);
  await page.context().close();
});
