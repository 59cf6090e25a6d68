// The cluster behind nginx with deploy/nginx.conf.
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { checkAddressesCount, startCluster, startNginx } from '../support/balancer.mjs';
import { BoardWindow } from '../support/board.mjs';
import { launch } from '../support/browser.mjs';
import { Checker } from '../support/checker.mjs';
import { Client } from '../support/client.mjs';
import { httpGet } from '../support/cluster.mjs';
import { sleep, until } from '../support/process.mjs';

let cluster;
let proxy;
let address;

before(async () => {
  cluster = await startCluster();
  ({ child: proxy, address } = await startNginx(cluster));
});
after(async () => {
  await proxy?.stop();
  await cluster?.stop();
});

it('clients draw at the root and below a path, and move when their node is killed', async () => {
  const checker = new Checker();
  const clients = Array.from({ length: 6 }, (_, i) =>
    new Client({ urls: [`wss://${address}${i % 2 ? '/draw' : ''}/ws`], name: `nginx_${i}`, watch: checker }));
  for (const client of clients) await client.subscribe('drawing_nginx');
  const draw = () => Promise.all(clients.map((client) => client.publish('drawing_nginx', { by: client.name })));
  await draw();
  const victim = cluster.node(clients[0].welcome.node);
  await victim.kill();
  await draw();
  victim.start();
  await cluster.ready();
  await checker.finish(cluster.nodes);
  for (const client of clients) await client.close();
});

it('status, history and strokes over HTTP work below a path', async () => {
  const status = JSON.parse((await httpGet(`https://${address}/draw/status`)).text);
  assert.deepEqual(status.nodes.map((node) => node.id), ['ws1', 'ws2', 'ws3']);
  const strokes = `https://${address}/draw/channels/drawing_http/strokes`;
  const body = JSON.stringify({ client: 'curl', op: 1, data: { t: 'pen' } });
  const posted = await fetch(strokes, { method: 'POST', body, headers: { 'content-type': 'application/json' } });
  assert.equal(posted.status, 201, await posted.text());
  await until('the stroke is in the history', async () => JSON.parse((await httpGet(strokes)).text).strokes.length === 1);
});

it('the board works below a path, also when its node is killed', async () => {
  const browser = await launch();
  const options = { query: '&stay=1', ignoreHTTPSErrors: true };
  const window = await BoardWindow.open(browser, `https://${address}/draw`, 'path', options);
  await window.draw('r', [300, 300], [400, 400]);
  await window.saved();
  const victim = cluster.node((await window.state()).node);
  await victim.kill();
  await window.draw('o', [500, 300], [600, 400]);
  await window.saved();
  victim.start();
  await cluster.ready();
  assert.deepEqual([window.errors, window.elsewhere, (await window.scene()).length], [[], [], 2]);
  await browser.close();
});

it('an address below a path works without the slash at its end', async () => {
  const answer = await fetch(`https://${address}/draw?board=demo`, { redirect: 'manual' });
  assert.deepEqual([answer.status, answer.headers.get('location')], [301, '/draw/?board=demo']);
});

/** Drops an image of about 2 MB on a board. Returns the requests that send it. */
async function dropImage(window) {
  const sent = [];
  window.page.on('request', (request) => request.method() === 'POST' && sent.push(request.url()));
  await window.page.evaluate(async () => {
    const canvas = new OffscreenCanvas(800, 800);
    const context = canvas.getContext('2d');
    const image = context.createImageData(canvas.width, canvas.height);
    for (let i = 0; i < image.data.length; ++i) image.data[i] = i % 4 === 3 ? 255 : Math.random() * 256;
    context.putImageData(image, 0, 0);
    const dataTransfer = new DataTransfer();
    dataTransfer.items.add(new File([await canvas.convertToBlob()], 'photo.png', { type: 'image/png' }));
    const place = { clientX: 600, clientY: 400, bubbles: true };
    document.querySelector('.excalidraw-container').dispatchEvent(new DragEvent('drop', { dataTransfer, ...place }));
  });
  await until('the image is on its way', () => sent.length > 0, 60_000);
  return sent;
}

it('an image of 2 MB is stored', async (test) => {
  const browser = await launch();
  test.after(() => browser.close());
  const window = await BoardWindow.open(browser, `https://${address}`, 'image', { query: '&stay=1', ignoreHTTPSErrors: true });
  const sent = await dropImage(window);
  await window.saved();
  assert.equal(sent.length, 1);
});

it('files of 10 MiB are stored, and nodes read cursors of 12,000 bytes', async () => {
  const channel = `https://${address}/channels/drawing_large`;
  const body = Buffer.alloc(10 * 1024 * 1024, 'x');
  const stored = await fetch(`${channel}/files`, { method: 'POST', body, headers: { 'content-type': 'text/plain' } });
  assert.equal(stored.status, 201, await stored.text());
  const cursor = JSON.stringify(Object.fromEntries(Array.from({ length: 400 }, (_, i) => [`ws1.${String(i).padStart(16, '0')}`, i + 1])));
  const page = await httpGet(`${channel}/strokes?cursor=${cursor}`);
  assert.equal(page.status, 200, page.text);
});

it('an image that the balancer refuses is sent once, and the person learns that it is not stored', async (test) => {
  const limited = await startNginx(cluster, fileURLToPath(new URL('../fixtures/released_nginx.conf', import.meta.url)));
  test.after(() => limited.child.stop());
  const browser = await launch();
  test.after(() => browser.close());
  const options = { query: '&stay=1', ignoreHTTPSErrors: true };
  const window = await BoardWindow.open(browser, `https://${limited.address}`, 'refused', options);
  const sent = await dropImage(window);
  const { error } = await until('the reason', async () => (await window.state()).error && window.state());
  assert.match(error, /too_large/);
  assert.match(await window.page.textContent('.mark'), /not saved/);
  await sleep(8_000);
  assert.equal(sent.length, 1);
});

it('nodes count clients by their own addresses', () => checkAddressesCount(`wss://${address}/ws`));
