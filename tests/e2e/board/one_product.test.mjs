// What board, pad and text share: titles, a person's colour, the header on a phone, keyboards, and proxies with a password.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import http from 'node:http';
import net from 'node:net';
import path from 'node:path';
import { after, afterEach, before, it } from 'node:test';
import { BoardWindow, post, shape, storedNow } from '../support/board.mjs';
import { launch } from '../support/browser.mjs';
import { Cluster, inkmesh } from '../support/cluster.mjs';
import { assertAccessible, goHome, rename, saved, titles } from '../support/pages.mjs';
import { run, until } from '../support/process.mjs';
import { startWithTokens } from '../support/tokens.mjs';

const MARKUP = '<img src=x onerror="throw 1">';

let cluster;
let node;
let browser;
let ann;
let bob;
before(async () => {
  cluster = await Cluster.start({ nodes: 1 });
  [node] = cluster.nodes;
  browser = await launch();
  ann = await BoardWindow.lean(browser);
  bob = await BoardWindow.lean(browser, { viewport: { width: 390, height: 800 }, hasTouch: true, colorScheme: 'dark' });
});
afterEach(() => Promise.all([ann.leave(), bob.leave()]));
after(async () => {
  await browser?.close();
  await cluster?.stop();
});

async function open(window, address) {
  await window.page.goto(address.startsWith('http') ? address : `${node.http}/${address}`);
  await saved(window.page);
}
const hasTitle = ({ page }, title) => until(`the title ${title.slice(0, 40)}`, async () =>
  (await page.title()) === `${title} · inkmesh` && (await page.getByLabel('Title').inputValue()) === title);

it('all see a title at once and as text, and it travels with export and import', async () => {
  for (const [own, other, name, copy, copied] of [
    ['?board=t', 'pad?board=t', 'drawing_t', 'drawing_t2', 'pad?board=t2'],
    ['text?room=t', 'text?room=t', 'yjs/t', 'yjs/t2', 'text?room=t2'],
  ]) {
    await Promise.all([open(ann, own), open(bob, other)]);
    await rename(ann.page, 'First');
    await hasTitle(bob, 'First');
    await rename(bob.page, MARKUP);
    await hasTitle(ann, MARKUP);
    await saved(bob.page);
    const file = path.join(cluster.folder, path.basename(name));
    for (const words of [['export', node.http, name, '--output', file], ['import', node.http, copy, file]]) {
      const { code, stderr } = await run(inkmesh, words);
      assert.equal(code, 0, stderr);
    }
    await open(bob, copied);
    await hasTitle(bob, MARKUP);
  }
  assert.equal(storedNow((await node.history('drawing_t')).strokes).length, 1, 'a title replaces the one before');
  await open(bob, 'pad?board=t');
  await post(node, 'drawing_t', { data: { title: 'x'.repeat(10_000), gone: [] } });
  await hasTitle(bob, 'x'.repeat(200));
  const isWithinPhone = () => bob.page.evaluate(() => [...document.querySelectorAll('header > :not(.panel), .card')]
    .every((part) => part.getBoundingClientRect().right <= innerWidth));
  assert.ok(await isWithinPhone());
  await goHome(bob.page);
  await bob.page.locator('.card').first().waitFor();
  assert.deepEqual((await titles(bob.page)).sort(), [MARKUP, MARKUP, MARKUP, 'x'.repeat(200)]);
  assert.ok(await isWithinPhone());
});

it('a phone shows the whole board, and a person has one colour on all pages, which axe-core accepts', async () => {
  await post(node, 'drawing_wide', { data: { e: shape('left', { x: -500, y: 900 }) } });
  await post(node, 'drawing_wide', { data: { t: 'pen', c: '#000000', w: 4, p: [[0, 0], [50, 50]] } });
  await post(node, 'drawing_wide', { data: { e: shape('right', { x: 700, y: 900 }) } });
  await bob.show(node.http, 'wide');
  await until('both are in view', async () => {
    const places = await Promise.all([bob.place('left'), bob.place('right')]);
    return places.every(([x, y]) => x > 0 && x < 390 && y > 120 && y < 700);
  });
  await bob.page.getByText('This board has handwriting.').waitFor();
  await bob.add(shape('own', { y: 900 }));
  await bob.saved();

  const colors = new Set();
  const colorAt = async (selector) => colors.add(await bob.page.locator(selector).first().evaluate((one) => getComputedStyle(one).backgroundColor));
  await bob.page.getByTestId('main-menu-trigger').click();
  await bob.page.getByText('History', { exact: true }).click();
  await bob.page.getByRole('heading', { name: 'History' }).waitFor();
  await bob.page.getByText(/^\w+ \w+: 1 shape added$/).waitFor();
  await colorAt('.history-people li:not(:has-text("Someone")) i');
  await assertAccessible(bob.page);
  await bob.page.keyboard.press('Escape');
  for (const [address, panel] of [[undefined, '#share'], ['pad?board=wide', '#avatars'], ['text?room=wide', '#download']]) {
    if (address) await open(bob, address);
    await colorAt('#avatars .avatar');
    await bob.page.click(panel);
    await assertAccessible(bob.page);
  }
  assert.equal(colors.size, 1, `${[...colors]}`);
});

it('shortcuts work with a Russian keyboard layout', async () => {
  const session = await ann.context.newCDPSession(ann.page);
  const press = async (key, code, modifiers = 0) => {
    for (const type of ['rawKeyDown', 'keyUp']) await session.send('Input.dispatchKeyEvent', { type, key, code, modifiers });
  };
  await ann.show(node.http, 'keys');
  await press('к', 'KeyR');
  await ann.drag([500, 300], [600, 400]);
  assert.equal((await ann.holds(1))[0].type, 'rectangle');
  await open(ann, 'pad?board=pad_keys');
  const lines = (count) => until(`${count} lines`, () => ann.page.evaluate((n) => globalThis.inkmesh.board.strokes().length === n, count));
  await ann.drag([500, 300], [600, 400]);
  await lines(1);
  await press('я', 'KeyZ', 2);
  await lines(0);
  await session.detach();
});

it("Share names a token's limits only if the cluster enforces them", async (test) => {
  const { cluster: guarded, issuer } = await startWithTokens('{}', 1);
  test.after(() => guarded.stop());
  const token = issuer.token({ '*': 'write' }, { sub: '' });
  for (const [base, words] of [[guarded.nodes[0].http, /other drawings\. Valid until/], [node.http, /can view and edit\.$/]]) {
    for (const address of ['?board=share', 'pad?board=share', 'text?room=share']) {
      // A text learns it from /status, which may answer after Share has opened.
      await Promise.all([ann.page.waitForResponse(/\/status$/), open(ann, `${base}/${address}#token=${token}`)]);
      await until(`Share says ${words} at ${address}`, async () => {
        await ann.page.click('#share');
        const text = await ann.page.locator('#sharing .single p').first().textContent();
        await ann.page.keyboard.press('Escape');
        return words.test(text);
      });
    }
  }
  await ann.leave();
});

/** A proxy that serves the node below /draw/, to those who know the password. */
async function startProxy(test) {
  const isKnown = ({ headers }) => headers.authorization === `Basic ${btoa('ann:secret')}`;
  const passed = ({ url, method, headers: { authorization: _, ...headers } }) => ({ path: url.replace(/^\/draw\//, '/'), method, headers });
  const server = http.createServer((request, response) => {
    if (!isKnown(request)) response.writeHead(401, { 'www-authenticate': 'Basic realm="draw"' }).end();
    else if (!request.url.startsWith('/draw/')) response.writeHead(404).end();
    else request.pipe(http.request(node.http, passed(request), (answer) => answer.pipe(response.writeHead(answer.statusCode, answer.headers))));
  });
  server.on('upgrade', (request, socket) => {
    socket.on('error', () => socket.destroy());
    if (!isKnown(request)) return void socket.end('HTTP/1.1 401 Unauthorized\r\nWWW-Authenticate: Basic realm="draw"\r\nContent-Length: 0\r\n\r\n');
    const { path: target, headers } = passed(request);
    const far = net.connect(node.port, '127.0.0.1').on('error', () => socket.destroy());
    far.write(`GET ${target} HTTP/1.1\r\n${Object.entries(headers).map((header) => `${header.join(': ')}\r\n`).join('')}\r\n`);
    socket.pipe(far).pipe(socket);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  test.after(() => {
    server.close();
    server.closeAllConnections();
  });
  return `127.0.0.1:${server.address().port}/draw/`;
}

it('every page works below a path with a password in its address, and no link has the password', async (test) => {
  const place = await startProxy(test);
  const window = await BoardWindow.lean(browser, { serviceWorkers: 'allow' });
  test.after(() => window.close());
  const { page } = window;
  for (const address of ['text?room=p&stay=1', 'pad?board=p&stay=1', '?board=p&stay=1', 'encrypted?stay=1#new=empty']) {
    await open(window, `http://ann:secret@${place}${address}`);
    if (address.startsWith('?')) await page.reload();
    await saved(page);
    await page.click('#share');
    assert.ok((await page.getByLabel('Link', { exact: true }).inputValue()).startsWith(`http://${place}`));
  }
  await page.goto(`http://ann:secret@${place}mesh`);
  await page.locator('#cluster').waitFor();
  await page.goto(`http://ann:secret@${place}no/such/page`);
  await goHome(page);
  const links = await page.locator('#own a').evaluateAll((all) => all.map(({ href }) => href));
  assert.deepEqual(links.map((link) => link.startsWith(`http://${place}`)), [true, true, true, true]);
  assert.deepEqual(window.errors, []);
});
