// The cluster behind nginx with deploy/nginx.conf.
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { checkAddressesCount, startCluster, startNginx } from '../support/balancer.mjs';
import { BoardWindow } from '../support/board.mjs';
import { launch } from '../support/browser.mjs';
import { Checker } from '../support/checker.mjs';
import { Client } from '../support/client.mjs';
import { httpGet } from '../support/cluster.mjs';
import { until } from '../support/process.mjs';

let cluster;
let proxy;
let address;
let browser;

before(async () => {
  cluster = await startCluster();
  ({ child: proxy, address } = await startNginx(cluster));
  browser = await launch();
});
after(async () => {
  await browser?.close();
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

it('an address below a path works without the slash at its end', async () => {
  const answer = await fetch(`https://${address}/draw?board=demo`, { redirect: 'manual' });
  assert.deepEqual([answer.status, answer.headers.get('location')], [301, '/draw/?board=demo']);
});

const open = (url, board) => BoardWindow.open(browser, url, board, { query: '&stay=1', ignoreHTTPSErrors: true });

/** Drops an image of noise on a board. It has about three bytes for each pixel. */
async function dropImage(window, sidePixels) {
  await window.page.evaluate(async (side) => {
    const canvas = new OffscreenCanvas(side, side);
    const context = canvas.getContext('2d');
    const image = context.createImageData(canvas.width, canvas.height);
    for (let i = 0; i < image.data.length; ++i) image.data[i] = i % 4 === 3 ? 255 : Math.random() * 256;
    context.putImageData(image, 0, 0);
    const dataTransfer = new DataTransfer();
    dataTransfer.items.add(new File([await canvas.convertToBlob()], 'photo.png', { type: 'image/png' }));
    const place = { clientX: 600, clientY: 400, bubbles: true };
    document.querySelector('.excalidraw-container').dispatchEvent(new DragEvent('drop', { dataTransfer, ...place }));
  }, sidePixels);
}

it('the board works below a path, also when its node is killed, and stores an image of 2 MB', async (test) => {
  const window = await open(`https://${address}/draw`, 'path');
  test.after(() => window.close());
  const victim = cluster.node(await until('the board has a node', async () => (await window.state()).node));
  const [witness] = cluster.others(victim);
  const stored = async () => (await witness.history('drawing_path')).strokes.map(({ data }) => data ?? {});
  const isStored = (type) => until(`the ${type} is stored`, async () => (await stored()).some(({ e }) => e?.type === type));
  await window.draw('r', [300, 300], [400, 400]);
  await isStored('rectangle');
  await victim.kill();
  await window.draw('o', [500, 300], [600, 400]);
  await isStored('ellipse');
  victim.start();
  await cluster.ready();

  await dropImage(window, 800);
  const { f: image } = await until('the image is stored', async () => (await stored()).find(({ f }) => f));
  const file = await until('an answer other than 503', async () => {
    const answer = await fetch(`https://${address}/channels/drawing_path/files/${image.hash}`);
    return answer.status !== 503 && answer;
  });
  assert.ok((await file.arrayBuffer()).byteLength > 1_500_000);
  await window.saved();
  assert.deepEqual([window.errors, window.elsewhere, (await window.scene()).length], [[], [], 3]);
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
  const limited = await startNginx(cluster, 'nginx.conf', (text) => text.replace(/client_max_body_size \w+/, 'client_max_body_size 4k'));
  test.after(() => limited.child.stop());
  const window = await open(`https://${limited.address}`, 'refused');
  test.after(() => window.close());
  const refused = [];
  window.page.on('response', (response) => response.status() === 413 && refused.push(response.request()));
  const sizes = () => Promise.all(refused.map((request) => request.headerValue('content-length')));
  await dropImage(window, 64);
  assert.match(await until('the reason', async () => (await window.state()).error), /too_large/);
  await until('the mark', async () => /not saved/.test(await window.page.textContent('.mark')));
  // The board sends all images that wait, the oldest first.
  await dropImage(window, 96);
  await until('the next image is refused', async () => new Set(await sizes()).size === 2);
  assert.equal(refused.length, 2);
});

it('nodes count clients by their own addresses', () => checkAddressesCount(`wss://${address}/ws`));
