// Encrypted boards: people with the link draw together as on other boards, and nodes have nothing that could be read.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readFile, readdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, it } from 'node:test';
import { deflateSync } from 'node:zlib';
import { BoardWindow, sameScene } from '../support/board.mjs';
import { launch, watch } from '../support/browser.mjs';
import { Cluster, httpGet, inkmesh } from '../support/cluster.mjs';
import { run, sleep, until } from '../support/process.mjs';
import { inkmeshReleased as released, withoutReleased } from '../../compat/released.mjs';

const SECRET = 'meet at the old mill';
const READABLE = 'everybody may know';

let cluster;
let browser;
before(async () => {
  cluster = await Cluster.start();
  browser = await launch();
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
});

/** A window with its own browser profile that shows the board of an address. */
async function open(address, { wait = true, ...options } = {}) {
  const window = new BoardWindow();
  window.context = await browser.newContext({ viewport: { width: 1280, height: 800 }, ...options });
  window.page = await window.context.newPage();
  Object.assign(window, watch(window.page));
  await window.page.goto(address);
  if (wait) await window.live();
  return window;
}

const begin = (node = 0, options = undefined) => open(`${cluster.nodes[node].http}/encrypted#new=empty`, options);
/** The link of a window's board, at another node. */
const linkOf = (window, node) => {
  const url = new URL(window.page.url());
  return `${cluster.nodes[node].http}${url.pathname}${url.search}${url.hash}`;
};
const channelOf = (window) => `drawing_u::${new URL(window.page.url()).searchParams.get('board')}`;
const text = (window) => window.page.evaluate(() => document.body.innerText);

async function write(window, words, [x, y]) {
  await window.page.keyboard.press('Escape');
  await window.page.keyboard.press('t');
  await window.page.mouse.click(x, y);
  await window.page.keyboard.type(words);
  await window.page.keyboard.press('Escape');
}

/** A PNG of random grey pixels. */
function png(width) {
  const chunk = (type, data) => {
    const content = Buffer.concat([Buffer.from(type), data]);
    let crc = ~0;
    for (const byte of content) {
      crc ^= byte;
      for (let k = 0; k < 8; ++k) crc = crc & 1 ? 0xedb88320 ^ (crc >>> 1) : crc >>> 1;
    }
    const [length, sum] = [data.length, ~crc >>> 0].map((number) => {
      const bytes = Buffer.alloc(4);
      bytes.writeUInt32BE(number);
      return bytes;
    });
    return Buffer.concat([length, content, sum]);
  };
  const header = Buffer.from([0, 0, 0, 0, 0, 0, 0, 0, 8, 0, 0, 0, 0]);
  header.writeUInt32BE(width, 0);
  header.writeUInt32BE(width, 4);
  const rows = Buffer.concat(Array.from({ length: width }, () => Buffer.concat([Buffer.from([0]), randomBytes(width)])));
  const start = Buffer.from([0x89, 0x50, 0x4e, 0x47, 0x0d, 0x0a, 0x1a, 0x0a]);
  return Buffer.concat([start, chunk('IHDR', header), chunk('IDAT', deflateSync(rows)), chunk('IEND', Buffer.alloc(0))]);
}

async function drop(window, bytes) {
  const transfer = await window.page.evaluateHandle((base64) => {
    const given = new DataTransfer();
    const data = Uint8Array.from(atob(base64), (character) => character.charCodeAt(0));
    given.items.add(new File([data], 'photo.png', { type: 'image/png' }));
    return given;
  }, bytes.toString('base64'));
  await window.page.dispatchEvent('.excalidraw-container', 'drop', { dataTransfer: transfer, clientX: 900, clientY: 500 });
}

/** The images that the editor can show, as texts. */
const images = (window) => window.page.evaluate(() => {
  const { excalidraw } = globalThis.inkmesh;
  const files = excalidraw.getFiles();
  return excalidraw.getSceneElements().filter(({ fileId }) => files[fileId]).map(({ fileId }) => files[fileId].dataURL);
});

/** The files below a folder that contain one of the texts. */
async function filesWith(folder, texts) {
  const found = [];
  for (const entry of await readdir(folder, { withFileTypes: true })) {
    const name = path.join(folder, entry.name);
    if (entry.isDirectory()) found.push(...(await filesWith(name, texts)));
    else if (entry.isFile()) {
      const bytes = await readFile(name);
      for (const one of texts) if (bytes.includes(one)) found.push(`${name}: ${one}`);
    }
  }
  return found;
}

it('two people draw with an image and undo, one node dies, and no node has anything that can be read', async () => {
  const ann = await begin();
  assert.match(ann.page.url(), /\/encrypted\?board=\w{10}#key=[\w-]{48}$/);
  const bob = await open(linkOf(ann, 1));
  await write(ann, SECRET, [300, 300]);
  await drop(ann, png(200));
  const [image] = await until('the image is inserted', async () => (await images(ann)).length === 1 && images(ann));
  await bob.draw('r', [300, 500], [400, 600]);
  await until('bob has the image', async () => (await images(bob)).includes(image), 30_000);
  assert.equal((await sameScene([ann, bob])).length, 3);
  const { node } = await ann.state();
  await cluster.node(node).kill();
  await ann.draw('o', [500, 300], [600, 400]);
  assert.equal((await sameScene([ann, bob])).length, 4);
  await ann.page.keyboard.press('Control+z');
  await until('undone', async () => (await ann.scene()).length === 3);
  await sameScene([ann, bob]);
  const history = await bob.page.evaluate(async (channel) => {
    const texts = [];
    for await (const strokes of globalThis.inkmesh.client.history(channel, { removed: true })) texts.push(JSON.stringify(strokes));
    return texts.join();
  }, channelOf(ann));
  for (const word of [SECRET, 'ellipse']) assert.ok(history.includes(word), `the history has ${word}`);
  cluster.node(node).start();
  await cluster.ready();

  const plain = await BoardWindow.open(browser, cluster.nodes[0].http, 'plain');
  await write(plain, READABLE, [300, 300]);
  await plain.saved();
  assert.notDeepEqual(await filesWith(cluster.folder, [READABLE]), [], 'the search finds what is readable');
  const person = await ann.page.evaluate(() => JSON.parse(localStorage.getItem('inkmesh.look')).name);
  assert.deepEqual((await ann.state()).people.map(({ name }) => name).includes(person), true);
  const key = new URLSearchParams(new URL(ann.page.url()).hash.slice(1)).get('key');
  assert.deepEqual(await filesWith(cluster.folder, [SECRET, person, key, 'image/png', 'ellipse']), []);
  for (const window of [ann, bob, plain]) {
    assert.deepEqual([window.errors, window.elsewhere], [[], []]);
    await window.close();
  }
});

it('export and import copy an encrypted board with its images, also under another name', async () => {
  const ann = await begin();
  await write(ann, SECRET, [300, 300]);
  await drop(ann, png(100));
  const [image] = await until('the image is inserted', async () => (await images(ann)).length === 1 && images(ann));
  await sameScene([ann]);
  const file = path.join(cluster.folder, 'exported.jsonl');
  const { http } = cluster.nodes[1];
  const address = ann.page.url().split('#')[0];
  const exported = await run(inkmesh, ['export', http, address, '--output', file]);
  assert.equal(exported.code, 0, exported.stderr);
  assert.doesNotMatch(await readFile(file, 'utf8'), new RegExp(`${SECRET}|image/png`));
  const imported = await run(inkmesh, ['import', http, `${http}/encrypted?board=restored`, file]);
  assert.equal(imported.code, 0, imported.stderr);
  const bob = await open(linkOf(ann, 2).replace(/board=\w+/, 'board=restored'));
  await until('the image is there', async () => (await images(bob)).includes(image), 30_000);
  assert.ok((await bob.scene()).some((element) => element.includes(SECRET)));

  const scene = path.join(cluster.folder, 'plan.excalidraw');
  await writeFile(scene, JSON.stringify({ type: 'excalidraw', version: 2, elements: [], files: {} }));
  const refused = await run(inkmesh, ['import', http, address, scene]);
  assert.notEqual(refused.code, 0);
  assert.match(refused.stderr, /encrypted board/);
  for (const window of [ann, bob]) await window.close();
});

it('what was drawn offline or last before a reload is stored, and the browser keeps nothing that can be read', async () => {
  const ann = await begin();
  const bob = await open(linkOf(ann, 1));
  await ann.draw('r', [300, 300], [400, 400]);
  await sameScene([ann, bob]);
  await ann.disconnect();
  await ann.page.route(/\/files$/, (route) => route.abort());
  await ann.draw('o', [500, 300], [600, 400]);
  await drop(ann, png(100));
  await until('the image is inserted', async () => (await images(ann)).length === 1);
  await write(ann, SECRET, [300, 500]);
  await until('all waits', async () => (await ann.state()).waiting === 4); // three shapes, and the image
  const kept = await ann.page.evaluate(async () => {
    const decoder = new TextDecoder('latin1');
    const texts = [];
    for (const { name } of await indexedDB.databases()) {
      const done = (request) => new Promise((resolve, reject) => Object.assign(request, { onsuccess: () => resolve(request.result), onerror: reject }));
      const database = await done(indexedDB.open(name));
      for (const store of database.objectStoreNames) {
        const values = await done(database.transaction(store).objectStore(store).getAll());
        texts.push(...values.map((value) => (value instanceof Uint8Array ? decoder.decode(value) : JSON.stringify(value))));
      }
      database.close();
    }
    return texts;
  });
  assert.ok(kept.length >= 4, `${kept.length} entries`);
  assert.deepEqual(kept.filter((entry) => [SECRET, 'ellipse', 'image/png'].some((word) => entry.includes(word))), []);
  await ann.page.unroute(/\/files$/);
  await ann.page.reload();
  await ann.live();
  assert.equal((await sameScene([ann, bob])).length, 4);
  for (const [i, word] of ['one', 'two', 'three'].entries()) {
    await write(ann, word, [400 + 100 * i, 200]);
    await ann.page.reload();
    await ann.live();
    await until(`${word} is there`, async () => (await ann.scene()).some((element) => element.includes(`"${word}"`)));
  }
  await sameScene([ann, bob]);
  for (const window of [ann, bob]) await window.close();
});

it('a board that was open before opens without a connection', async () => {
  const ann = await begin();
  await write(ann, SECRET, [300, 300]);
  await ann.saved();
  await sleep(1_500); // the first copy
  await ann.page.routeWebSocket(/\/ws$/, (socket) => socket.close());
  await ann.page.reload();
  await until('it is there', async () => (await ann.scene()).some((element) => element.includes(SECRET)), 30_000);
  await ann.close();
});

it('a wrong, a cut off and a missing key are explained, and never look like an empty board', async () => {
  const ann = await begin();
  await ann.draw('r', [300, 300], [400, 400]);
  await ann.saved();
  const other = await begin();
  const link = linkOf(ann, 1);
  const { hash } = new URL(other.page.url());
  const expected = {
    [link.replace(/#.*/, hash)]: /key of another board/,
    [link.slice(0, -7)]: /not complete/,
    [link.replace(/#.*/, '')]: /not complete/,
    [`${cluster.nodes[1].http}/encrypted`]: /not complete/,
    [link.replace('127.0.0.1', 'board.test')]: /did not come over HTTPS/,
    [`${cluster.nodes[1].http.replace('127.0.0.1', 'board.test')}/encrypted#new=empty`]: /did not come over HTTPS/,
  };
  for (const [address, reason] of Object.entries(expected)) {
    const bob = await open(address, { wait: false });
    await until(`${address}: ${reason}`, async () => reason.test(await text(bob)), 40_000);
    await bob.close();
  }
  for (const window of [ann, other]) await window.close();
});

it('what was not encrypted is not shown, and is counted', async () => {
  const ann = await begin();
  await ann.draw('r', [300, 300], [400, 400]);
  await ann.saved();
  const element = { id: 'x', type: 'rectangle', version: 1, versionNonce: 1, x: 0, y: 0, width: 99, height: 99 };
  const answer = await fetch(`${cluster.nodes[1].http}/channels/${channelOf(ann)}/strokes`, {
    method: 'POST', body: JSON.stringify({ client: 'old', op: 1, data: { e: element } }) });
  assert.equal(answer.status, 201);
  await until('it is counted', async () => /not encrypted with this board's key: 1/.test(await text(ann)));
  assert.equal((await ann.scene()).length, 1);
  await ann.close();
});

it('what was drawn last in a tab that is closed at once is stored', async () => {
  const ann = await begin();
  const link = linkOf(ann, 0);
  const words = ['one', 'two', 'three', 'four'];
  for (const word of words) {
    const page = await ann.context.newPage();
    const tab = Object.assign(new BoardWindow(), { context: ann.context, page });
    await page.goto(link);
    await tab.live();
    await write(tab, word, [400 + 100 * words.indexOf(word), 300]);
    await page.close({ runBeforeUnload: true });
  }
  await until('all are there', async () => (await ann.scene()).length === words.length);
  await ann.close();
});

it('a new encrypted board can begin with a copy of this board and its images', async () => {
  const ann = await BoardWindow.open(browser, cluster.nodes[0].http, 'original');
  await write(ann, READABLE, [300, 300]);
  await drop(ann, png(100));
  const [image] = await until('the image is inserted', async () => (await images(ann)).length === 1 && images(ann));
  await ann.draw('r', [300, 500], [400, 600]);
  const before = await sameScene([ann]);
  await ann.page.click('[data-testid="main-menu-trigger"]');
  const [page] = await Promise.all([ann.context.waitForEvent('page'), ann.page.getByText('Encrypted copy of this board').click()]);
  const copy = Object.assign(new BoardWindow(), { context: ann.context, page }, watch(page));
  await copy.live();
  await until('it is copied', async () => (await copy.scene()).length === 3);
  await copy.saved();
  const bob = await open(linkOf(copy, 2));
  await until('the image, too', async () => (await images(bob)).includes(image), 30_000);
  assert.deepEqual(await sameScene([copy, bob]), before);
  assert.doesNotMatch(JSON.stringify(await cluster.nodes[0].history(channelOf(copy))), /everybody|rectangle/);
  assert.deepEqual([copy.errors, bob.errors], [[], []]);
  for (const window of [ann, bob]) await window.close();
});

it('no address of a page of the release before leads to an encrypted board', { skip: withoutReleased }, async (context) => {
  const old = await Cluster.create({ nodes: 1 });
  context.after(() => old.stop());
  const [node] = old.nodes;
  node.program = released;
  node.start();
  await node.ready();
  assert.equal((await httpGet(`${node.http}/encrypted?board=plan`)).status, 404);
  for (const page of ['', 'pad']) {
    for (const name of ['u::plan', ':plan', 'u:', 'drawing_u::plan']) {
      const window = await browser.newPage();
      const channels = new Set();
      window.on('websocket', (socket) => socket.on('framesent', ({ payload }) => channels.add(JSON.parse(payload).channel)));
      await window.goto(`${node.http}/${page}?board=${encodeURIComponent(name)}#key=abc`);
      const opened = await until('the channel is open', () => [...channels].find(Boolean), 30_000);
      assert.ok(!opened.startsWith('drawing_u::'), `${page} ${name} leads to ${opened}`);
      await window.close();
    }
  }
});
