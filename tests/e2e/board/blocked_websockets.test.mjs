// The pages behind real proxies that let no WebSocket through. web/test/fallback.test.js has the library's cases.
import assert from 'node:assert/strict';
import { rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, it } from 'node:test';
import { BoardWindow, allHold, post, shape } from '../support/board.mjs';
import { drop, inserted, png, showsImage } from '../support/board_files.mjs';
import { Window, launch } from '../support/browser.mjs';
import { Cluster } from '../support/cluster.mjs';
import { Child, freePort, until } from '../support/process.mjs';
import { requireTokens } from '../support/tokens.mjs';

const OFF = /^Changes are still saved. Pointers and the list of people are off/;

let cluster;
let nginx;
let browser;
/** The address of a proxy that answers handshakes with 403, unless the file `permit` exists. */
let refusing;
let permit;
/** The address of a proxy that drops the header Upgrade, and holds answers back. */
let holding;
let text;

async function startProxies() {
  const { folder, nodes } = cluster;
  const ports = [await freePort(), await freePort()];
  [refusing, holding] = ports.map((port) => `http://127.0.0.1:${port}`);
  permit = path.join(folder, 'permit');
  const file = path.join(folder, 'nginx.conf');
  const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((name) => `${name}_temp_path ${folder}/${name};`);
  await writeFile(file, `daemon off; master_process off; pid ${folder}/nginx.pid; error_log stderr; events {}
    http {
      access_log off; ${temporary.join(' ')}
      proxy_http_version 1.1;
      upstream nodes { ${nodes.map(({ port }, i) => `server 127.0.0.1:${port}${i > 0 ? ' backup' : ''};`).join(' ')} }
      server {
        listen 127.0.0.1:${ports[0]};
        proxy_set_header Host $http_host;
        location / { proxy_pass http://nodes; }
        location ~ ^/(ws|yjs)$ {
          if (!-f ${permit}) { return 403; }
          proxy_pass http://nodes;
          proxy_set_header Upgrade $http_upgrade;
          proxy_set_header Connection upgrade;
        }
      }
      server {
        listen 127.0.0.1:${ports[1]};
        proxy_set_header Host $http_host;
        proxy_http_version 1.0; # nginx passes chunks on at once, but fills its buffers with other answers
        proxy_ignore_headers X-Accel-Buffering;
        proxy_buffer_size 256k; proxy_buffers 8 256k; proxy_busy_buffers_size 512k;
        location / { proxy_pass http://nodes; }
      }
    }`);
  nginx = new Child(process.env.NGINX_BIN ?? '/usr/sbin/nginx', ['-c', file]);
  await until('the proxies answer', async () => {
    assert.ok(nginx.running, nginx.stderr);
    return (await fetch(`${holding}/readyz`)).ok;
  });
}

const queryOf = (name) =>
  `&stay=1#token=${cluster.issuer.token({ 'drawing_*': 'write' }, { sub: name, name, rooms: { '*': 'write' } })}`;
const admin = () => ({ authorization: `Bearer ${cluster.adminToken}` });
const detail = ({ page }) => page.locator('.page-header .detail').textContent();
const people = ({ page }) => page.locator('#avatars').getAttribute('aria-label');
const transport = ({ page }) => page.evaluate(() => globalThis.inkmesh.client.state.transport);
const asksForLongPoll = ({ page }) => page.waitForRequest((request) => /events\?once=1&cursor/.test(request.url()));

before(async () => {
  cluster = await Cluster.start({ prepare: requireTokens });
  [browser] = await Promise.all([launch(), startProxies()]);
  text = await BoardWindow.lean(browser); // it needs some seconds to be sure
  await text.page.goto(`${holding}/text?room=plan${queryOf('Ann')}`);
});
after(async () => {
  await browser?.close();
  await nginx?.stop();
  await cluster?.stop();
});

it('one proxy passes streams on, and the other holds them back', async () => {
  const headers = admin();
  const end = new AbortController();
  const read = (proxy, query) => fetch(`${proxy}/channels/probe/events?${query}`, { headers, signal: end.signal });
  const firstPart = async (proxy) => (await (await read(proxy, '')).body.getReader().read()).value;
  const held = firstPart(holding).catch(({ name }) => name);
  assert.match(Buffer.from(await firstPart(refusing)).toString(), /"subscribed"/);
  await post(cluster.nodes[0], 'probe', { data: 'news' }, headers);
  assert.match(await (await read(holding, 'once=1')).text(), /"news"/);
  end.abort();
  assert.equal(await held, 'AbortError');
});

it('pads draw and save, and say what is off', async () => {
  const [ann, bob] = await Promise.all([
    Window.open(browser, refusing, 'notes', { query: queryOf('Ann') }),
    Window.open(browser, holding, 'notes', { query: queryOf('Bob') }),
  ]);
  await ann.mouse([[0.2, 0.3], [0.5, 0.6]]);
  await bob.mouse([[0.6, 0.3], [0.3, 0.7]]);
  for (const pad of [ann, bob]) {
    await pad.holds(2);
    assert.match(await detail(pad), OFF);
    assert.match(await people(pad), OFF);
  }
  assert.deepEqual(await ann.picture(), await bob.picture());
  assert.deepEqual([...ann.errors, ...bob.errors], []);
  await Promise.all([ann.close(), bob.close()]);
});

it('a text says why it cannot connect', async () => {
  await until('the reason', async () => /^This network blocks WebSockets/.test(await detail(text)));
  assert.equal(await text.page.locator('.mark').textContent(), 'offline');
  await text.leave();
});

it('boards share shapes and images, survive a killed node, and return to a WebSocket', async (context) => {
  const [ann, bob] = [await BoardWindow.lean(browser), text];
  await Promise.all([
    ann.show(refusing, 'plan', { query: queryOf('Ann') }),
    bob.show(holding, 'plan', { query: queryOf('Bob') }),
    asksForLongPoll(bob),
  ]);
  await ann.add(shape('first'));
  await drop(bob, 'photo.png', png(200, 100));
  await showsImage(ann, await inserted(bob));
  await allHold([ann, bob], 2);
  for (const window of [ann, bob]) assert.match(await people(window), OFF);
  assert.match(await detail(ann), OFF);

  // A change that follows while the last one is posted is stored afterwards.
  let release;
  const released = new Promise((resolve) => (release = resolve));
  await ann.page.route('**/strokes', (route) => released.then(() => route.continue()));
  await Promise.all([ann.page.waitForRequest('**/strokes'), ann.change('first', { x: 11 })]);
  await ann.change('first', { x: 22 });
  release();
  await bob.when('the second change', (elements) => elements.some(({ x }) => x === 22));
  const { strokes } = await (await fetch(`${holding}/channels/drawing_plan/strokes`, { headers: admin() })).json();
  const authors = [...new Set(strokes.filter(({ data }) => data?.e).map(({ data }) => data.by))];
  assert.deepEqual(authors.sort(), ['Ann', 'Bob'], "the history has the tokens' names, although there is no presence");

  await cluster.nodes[0].kill(); // the proxies have sent everything there
  await ann.add(shape('second'));
  await bob.add(shape('third'));
  await allHold([ann, bob], 4);
  assert.deepEqual([await transport(ann), await transport(bob)], ['http', 'http']);

  await writeFile(permit, '');
  context.after(() => rm(permit));
  await ann.page.evaluate(() => globalThis.inkmesh.client.hurry());
  await until('presence is back', async () => (await people(ann)) === 'People here: 1');
  assert.deepEqual([await transport(ann), await detail(ann)], ['websocket', '']);
  await ann.add(shape('fourth'));
  await allHold([ann, bob], 5);
  await Promise.all([ann.leave(), bob.leave()]);
});
