// Encrypted boards: people with the link draw together as on other boards, and nodes have nothing that could be read.
import assert from 'node:assert/strict';
import { webcrypto } from 'node:crypto';
import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, afterEach, before, it } from 'node:test';
import { newKey } from '../../../web/packages/encrypted/index.js';
import { BoardWindow, allHold, post, sameScene, shape, textShape } from '../support/board.mjs';
import { drop, inserted, png, showsImage } from '../support/board_files.mjs';
import { launch } from '../support/browser.mjs';
import { Cluster, inkmesh } from '../support/cluster.mjs';
import { run, until } from '../support/process.mjs';
import { filesWith } from '../support/store_files.mjs';

const SECRET = 'meet at the old mill';
const READABLE = 'everybody may know';

let cluster;
let browser;
let ann;
let bob;
before(async () => {
  cluster = await Cluster.start({ settings: { auth: 'none' } });
  browser = await launch();
  [ann, bob] = [await BoardWindow.lean(browser), await BoardWindow.lean(browser)];
});
afterEach(() => Promise.all([ann.leave(), bob.leave()]));
after(async () => {
  await browser?.close();
  await cluster?.stop();
});

/** Ann begins an encrypted board. */
const begin = () => ann.visit(`${cluster.nodes[0].http}/encrypted#new=empty`);
/** The link of a window's board, at another node. */
const linkOf = (window, node) => {
  const url = new URL(window.page.url());
  return `${cluster.nodes[node].http}${url.pathname}${url.search}${url.hash}`;
};
const channelOf = (window) => `drawing_u::${new URL(window.page.url()).searchParams.get('board')}`;
const text = (window) => window.page.evaluate(() => document.body.innerText);
const hasText = (wanted) => (elements) => elements.some((element) => element.text === wanted);

/** Ann drops an image. Returns its hash. */
async function addImage() {
  await drop(ann, 'photo.png', png(40, 30));
  return inserted(ann);
}

it('two people draw with an image and undo, one node dies, and no node has anything that can be read', async () => {
  await begin();
  assert.match(ann.page.url(), /\/encrypted\?board=\w{16}#key=[\w-]{48}$/);
  await bob.visit(linkOf(ann, 1));
  await ann.write(SECRET, [300, 300]);
  const image = await addImage();
  await bob.draw('r', [300, 500], [400, 600]);
  await showsImage(bob, image);
  await allHold([ann, bob], 3);
  const node = cluster.node(await until('a node', async () => (await ann.state()).node));
  await node.kill();
  await ann.draw('o', [700, 200], [800, 300]);
  await allHold([ann, bob], 4);
  await ann.page.keyboard.press('Control+z');
  await allHold([ann, bob], 3);
  await until('the history has the text and the shape that was undone', async () => {
    const history = await bob.page.evaluate(async (channel) => {
      const texts = [];
      for await (const strokes of globalThis.inkmesh.client.history(channel, { removed: true })) texts.push(JSON.stringify(strokes));
      return texts.join();
    }, channelOf(ann));
    return [SECRET, 'ellipse'].every((word) => history.includes(word));
  });
  node.start();
  await cluster.ready();

  await post(cluster.nodes[0], 'drawing_plain', { data: { e: textShape('plain', READABLE) } });
  await until('the search finds what is readable', async () => (await filesWith(cluster.folder, [READABLE])).length > 0);
  const person = await ann.page.evaluate(() => JSON.parse(localStorage.getItem('inkmesh.look')).name);
  await until('the name is in use', async () => (await ann.state()).people.some(({ name }) => name === person));
  const key = new URLSearchParams(new URL(ann.page.url()).hash.slice(1)).get('key');
  assert.deepEqual(await filesWith(cluster.folder, [SECRET, person, key, 'image/png', 'ellipse']), []);
  assert.deepEqual([ann.elsewhere, bob.elsewhere], [[], []]);
});

it('export and import copy an encrypted board with its images, also under another name', async () => {
  await begin();
  await ann.add(textShape('secret', SECRET));
  const image = await addImage();
  await ann.saved();
  const file = path.join(cluster.folder, 'exported.jsonl');
  const { http } = cluster.nodes[1];
  const address = ann.page.url().split('#')[0];
  await until('the export has the text, the image and its file', async () => { // a node that misses a peer refuses it
    const exported = await run(inkmesh, ['export', http, address, '--output', file]);
    assert.equal(exported.code, 0, exported.stderr);
    return (await readFile(file, 'utf8')).split('"sealed"').length > 3;
  });
  assert.doesNotMatch(await readFile(file, 'utf8'), new RegExp(`${SECRET}|image/png`));
  const imported = await run(inkmesh, ['import', http, `${http}/encrypted?board=restored`, file]);
  assert.equal(imported.code, 0, imported.stderr);
  await bob.visit(linkOf(ann, 1).replace(/board=\w+/, 'board=restored'));
  await showsImage(bob, image);
  await bob.when('the text is there', hasText(SECRET));

  const scene = path.join(cluster.folder, 'plan.excalidraw');
  await writeFile(scene, JSON.stringify({ type: 'excalidraw', version: 2, elements: [], files: {} }));
  const refused = await run(inkmesh, ['import', http, address, scene]);
  assert.notEqual(refused.code, 0);
  assert.match(refused.stderr, /encrypted board/);
});

it('what was drawn offline is stored after a reload, and the browser keeps nothing that can be read', async () => {
  await begin();
  await ann.add(shape('box'));
  await ann.saved();
  await ann.disconnect();
  await ann.page.route(/\/files$/, (route) => route.abort());
  await ann.add(shape('round', { type: 'ellipse', x: 500 }), textShape('secret', SECRET, { y: 500 }));
  const image = await addImage();
  await ann.handedOver();
  await until('all waits', async () => (await ann.state()).waiting === 4); // three shapes, and the image
  await until('the browser has the shapes', () => ann.page.evaluate(() => globalThis.inkmesh.client.state.unkept === 0));
  const kept = await until('the browser has the image', async () => {
    const entries = await ann.kept();
    return entries.some(({ store, key }) => store === 'unsent' && key.includes(channelOf(ann))) && entries;
  });
  assert.ok(kept.length >= 4, `${kept.length} entries`);
  assert.deepEqual(kept.filter((entry) => [SECRET, 'ellipse', 'image/png'].some((word) => entry.text.includes(word))), []);
  await ann.page.unroute(/\/files$/);
  await Promise.all([bob.visit(linkOf(ann, 1)), ann.reload()]);
  await allHold([ann, bob], 4);
  await showsImage(bob, image);
});

it('a page that is about to end hands over its last change at once', async () => {
  await begin();
  const link = ann.page.url();
  const waiting = await ann.page.evaluate((element) => {
    const { excalidraw, client } = globalThis.inkmesh;
    excalidraw.updateScene({ elements: [element], captureUpdate: 'IMMEDIATELY' });
    dispatchEvent(new Event('beforeunload')); // at `pagehide`, no time would be left to encrypt it
    return client.waiting.length;
  }, textShape('last', SECRET));
  assert.equal(waiting, 1);
  await until('it has left the page', () => ann.page.evaluate(() => globalThis.inkmesh.client.state.unkept === 0));
  await ann.visit(link);
  await ann.when('it is there', hasText(SECRET));
});

it('a board that was open before opens without a connection', async () => {
  await begin();
  const element = textShape('secret', SECRET);
  await ann.add(element);
  await ann.saved();
  const isCopy = ({ store, key }) => store === 'copies' && key.includes(channelOf(ann));
  await until('the copy has the text', async () => (await ann.kept()).find(isCopy)?.text.length > JSON.stringify(element).length, undefined, 250);
  const link = ann.page.url();
  await ann.leave();
  const tab = BoardWindow.of(await ann.context.newPage());
  await tab.page.routeWebSocket(/\/ws$/, (socket) => socket.close());
  await tab.page.route(/\/welcome\?/, (route) => route.abort());
  await tab.visit(link, { wait: false });
  await tab.when('it is there', hasText(SECRET));
  await tab.page.close();
});

it('what was not encrypted is not shown, and is counted', async () => {
  await begin();
  await ann.add(shape('box'));
  await ann.saved();
  await post(cluster.nodes[1], channelOf(ann), { data: { e: shape('plain') } });
  await until('it is counted', async () => /not encrypted with this board's key: 1/.test(await text(ann)));
  assert.equal((await sameScene([ann])).length, 1);
});

it('a wrong, a cut off and a missing key are explained, and never look like an empty board', async () => {
  await begin();
  await ann.add(shape('box'));
  await ann.saved();
  const link = linkOf(ann, 1);
  await ann.leave();
  const expected = {
    [link.replace(/#.*/, `#key=${await newKey({ crypto: webcrypto })}`)]: /key of another board/,
    [link.slice(0, -7)]: /not complete/,
    [link.replace(/#.*/, '')]: /not complete/,
    [`${cluster.nodes[1].http}/encrypted`]: /not complete/,
    [link.replace('127.0.0.1', 'board.test')]: /did not come over HTTPS/,
    [`${cluster.nodes[1].http.replace('127.0.0.1', 'board.test')}/encrypted#new=empty`]: /did not come over HTTPS/,
  };
  for (const [address, reason] of Object.entries(expected)) {
    await bob.visit(address, { wait: false });
    await until(`${address}: ${reason}`, async () => reason.test(await text(bob)));
    const entry = `encrypted ${new URL(link).searchParams.get('board')}`;
    await until('the link leaves no entry', async () => !(await bob.kept()).some(({ store, key }) => store === 'entries' && key === entry));
  }
});

it('a new encrypted board can begin with a copy of this board and its images', async () => {
  await ann.show(cluster.nodes[0].http, 'original');
  await ann.write(READABLE, [300, 300]);
  const image = await addImage();
  await ann.draw('r', [300, 500], [400, 600]);
  const before = await allHold([ann], 3);
  await ann.page.click('[data-testid="main-menu-trigger"]');
  const [page] = await Promise.all([ann.context.waitForEvent('page'), ann.page.getByText('Encrypted copy of this board').click()]);
  const copy = BoardWindow.of(page);
  await copy.live();
  await copy.holds(3);
  await bob.visit(linkOf(copy, 1));
  await showsImage(bob, image);
  assert.deepEqual(await sameScene([copy, bob]), before);
  assert.doesNotMatch(JSON.stringify(await cluster.nodes[0].history(channelOf(copy))), /everybody|rectangle/);
  assert.deepEqual(copy.errors, []);
  await page.close();
});

it('people with different keys on an empty board are told', async () => {
  await begin();
  await bob.visit(linkOf(ann, 0).replace(/#.*/, `#key=${await newKey({ crypto: webcrypto })}`));
  // Both draw before they learn of each other: a page that knows of another key stores nothing.
  for (const [id, window] of Object.entries({ ann, bob })) {
    await window.page.evaluate(() => globalThis.inkmesh.client.close());
    await window.add(shape(id));
    await until('the shape waits', () => window.page.evaluate(() => globalThis.inkmesh.client.state.waiting > 0));
  }
  for (const { page } of [ann, bob]) await page.evaluate(() => globalThis.inkmesh.client.connect());
  for (const { page } of [ann, bob]) await page.getByText('This link has the key of another board').waitFor();
});

// The last one: a tab keeps its token.
it('only people who may draw on the copy are offered an encrypted one', async () => {
  for (const [window, right, count] of [[bob, 'read', 0], [ann, 'write', 1]]) {
    const { page } = window;
    const claims = Buffer.from(JSON.stringify({ channels: { 'drawing_*': right } })).toString('base64url');
    await page.route('**/access*', (route) => route.fulfill({ json: { auth: true, sign_in: 'off', anonymous: 'none' } }));
    await window.show(cluster.nodes[0].http, 'offered', { query: `#token=e30.${claims}.x` });
    await page.getByTestId('main-menu-trigger').click();
    await page.getByRole('link', { name: 'Handwriting pad' }).waitFor();
    assert.equal(await page.getByText(/New encrypted board|Encrypted copy of this board/).count(), count, right);
  }
});
