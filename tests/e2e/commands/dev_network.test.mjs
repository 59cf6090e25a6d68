// `inkmesh dev --network`, as a phone sees it: at this machine's own address in its network, where a page is no secure context.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { rm } from 'node:fs/promises';
import { connect } from 'node:net';
import { networkInterfaces } from 'node:os';
import { after, before, it } from 'node:test';
import { BoardWindow, allHold } from '../support/board.mjs';
import { launch } from '../support/browser.mjs';
import { httpGet, inkmesh, temporaryFolder } from '../support/cluster.mjs';
import { startDev } from '../support/dev.mjs';
import { saved } from '../support/pages.mjs';
import { run, until } from '../support/process.mjs';

const NO_MAC = '00:00:00:00:00:00'; // loopback and tunnels
const addresses = Object.values(networkInterfaces()).flat()
  .filter(({ family, mac }) => family === 'IPv4' && mac !== NO_MAC).map(({ address }) => address);
if (addresses.length === 0) {
  console.log('Skipped: this machine has no IPv4 address on a local network');
  process.exit(77);
}

let folder;
let cluster;
/** The printed link for a phone. @type {URL} */
let link;
let browser;
const children = [];

/** @param {string} name @param {{nodes?: number, options: string[]}} options */
async function start(name, options) {
  const started = await startDev(folder, name, options);
  children.push(started.dev);
  await until('the links are printed', () => started.output().includes('Ctrl-C'));
  return started;
}

/** @param {string} host @param {number} port */
async function accepts(host, port) {
  const socket = connect(port, host);
  try {
    await once(socket, 'connect');
    return true;
  } catch (error) {
    assert.equal(error.code, 'ECONNREFUSED');
    return false;
  } finally {
    socket.destroy();
  }
}

/** @returns {RegExpExecArray} The link to the cluster page, and its token. */
const adminLink = () => /http:\/\/127\.0\.0\.1:\d+\/mesh#token=(\S+)/.exec(cluster.output());

before(async () => {
  folder = await temporaryFolder();
  cluster = await start('open', { options: ['--network'] });
  link = new URL(/On a phone in the same network, open:\n {2}(\S+)/.exec(cluster.output())[1]);
  browser = await launch();
});
after(async () => {
  await browser?.close();
  for (const child of children) await child.stop();
  await rm(folder, { recursive: true, force: true });
});

it('prints an address of this machine, and who has access', () => {
  assert.ok(addresses.includes(link.hostname), `${link} is not at one of ${addresses}`);
  assert.match(cluster.output(), /Anyone who reaches this machine can read, draw on and erase/);
});

it('opens only the client ports, and none without the option', async () => {
  const { dev_controls: controls } = JSON.parse((await httpGet(`${link.origin}/status`, undefined, adminLink()[1])).text);
  const port = Number(link.port);
  const closed = await start('closed', { nodes: 1, options: [] });
  for (const other of [port + 1_000, port + 2_000, Number(new URL(controls).port), Number(new URL(closed.urls[0]).port)]) {
    assert.deepEqual([await accepts('127.0.0.1', other), await accepts(link.hostname, other)], [true, false], `port ${other}`);
  }
  await closed.dev.stop();
});

it('lets nobody without a token administer the cluster or learn the names of drawings', async () => {
  const calls = [
    'GET /channels', 'GET /documents', 'GET /changes', 'GET /connections', 'GET /metrics', 'POST /backup', 'POST /verify',
    'POST /give-up?nodes=ws9', 'POST /revocations', 'DELETE /channels/drawing_demo',
  ];
  for (const call of calls) {
    const [method, target] = call.split(' ');
    const answer = await fetch(link.origin + target, { method, headers: { connection: 'close' } });
    assert.equal(answer.status, 401, `${call}: ${await answer.text()}`);
  }
  assert.doesNotMatch((await httpGet(`${link.origin}/status`)).text, /dev_controls|busy_channels/);
  const status = await run(inkmesh, ['status', cluster.urls[0], '--token', adminLink()[1], '--wait', '60']);
  assert.equal(status.code, 0, status.stdout + status.stderr);
});

it('serves pads and texts to a phone, and says why it cannot encrypt', async () => {
  const phone = await BoardWindow.lean(browser);
  await phone.page.goto(`${link.origin}/pad?board=sketch`);
  await saved(phone.page);
  await phone.drag([300, 300], [400, 400]);
  await until('the line is stored', async () =>
    JSON.parse((await httpGet(`${link.origin}/channels/drawing_sketch/strokes`)).text).strokes.length > 0);

  await phone.page.goto(`${link.origin}/text?room=notes`);
  await phone.page.locator('[contenteditable=true]').click();
  await phone.page.keyboard.insertText('hello');
  await until('the text is stored', async () => (await httpGet(`${link.origin}/documents/notes`)).text.includes('hello'));

  await phone.page.goto(`${link.origin}/encrypted#new=empty`);
  await phone.page.getByText('did not come over HTTPS').waitFor();
  assert.deepEqual(phone.errors, []);
  await phone.close();
});

it('lets a phone continue at another node when the cluster page on this machine kills its node', async () => {
  const [phone, laptop] = [await BoardWindow.lean(browser), await BoardWindow.lean(browser)];
  const hosts = new Set();
  for (const event of ['request', 'websocket']) phone.page.on(event, (each) => hosts.add(new URL(each.url()).hostname));
  await phone.visit(link.href);
  assert.equal(await phone.page.evaluate(() => globalThis.isSecureContext), false);
  await laptop.show(cluster.urls[1], 'demo');
  await phone.draw('r', [300, 300], [400, 400]);
  await allHold([phone, laptop], 1);

  const mesh = await laptop.context.newPage();
  await mesh.goto(adminLink()[0]);
  await mesh.locator('li', { hasText: 'ws1' }).getByRole('button', { name: 'Kill' }).click();
  await until('ws1 has ended', () => /ws1 .* as the cluster page asked for/.test(cluster.output()));
  await mesh.close();
  await phone.draw('r', [500, 300], [600, 400]);
  await allHold([phone, laptop], 2);
  assert.deepEqual([...hosts].filter(Boolean), [link.hostname]);
  assert.deepEqual([...phone.errors, ...laptop.errors], []);
});

it('needs a link with --tokens, and prints the links with the address from --advertise', async () => {
  const { output, urls } = await start('tokens', { nodes: 1, options: ['--network', '--tokens', '--advertise', 'laptop.test'] });
  const [, token] = /http:\/\/laptop\.test:\d+\/\?board=demo#token=(\S+)/.exec(output());
  assert.match(output(), /Anyone who has one of the links above/);
  const strokes = `http://${link.hostname}:${new URL(urls[0]).port}/channels/drawing_demo/strokes`;
  assert.deepEqual([(await httpGet(strokes)).status, (await httpGet(strokes, undefined, token)).status], [401, 200]);
});

it('refuses an address that no other device can use', async () => {
  const dev = (...options) => run(inkmesh, ['dev', ...options], { cwd: folder });
  for (const host of ['localhost', '127.0.0.1', '0.0.0.0', '[fd00::1]', 'laptop.test:8081', 'http://laptop.test']) {
    const { code, stderr } = await dev('--network', '--advertise', host);
    assert.equal(code, 2, host);
    assert.match(stderr, /expected the IPv4 address or host name/);
  }
  assert.match((await dev('--advertise', 'laptop.test')).stderr, /--advertise .*--network/);
});
