// Applications that were built with the released npm packages work with today's nodes.
import assert from 'node:assert/strict';
import { rm } from 'node:fs/promises';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import { pathToFileURL } from 'node:url';
import { BoardWindow, sameScene } from '../e2e/support/board.mjs';
import { launch } from '../e2e/support/browser.mjs';
import { Cluster, temporaryFolder } from '../e2e/support/cluster.mjs';
import { until } from '../e2e/support/process.mjs';
import { latest, unpack } from './released.mjs';
import { serveReleasedBoard } from './released_board.mjs';
import WebSocket from '../e2e/node_modules/ws/wrapper.mjs';

let cluster;
let folder;
const packages = {};
before(async () => {
  folder = await temporaryFolder();
  for (const name of ['client', 'excalidraw']) {
    await unpack(path.join(latest.folder, `inkmesh-${name}.tgz`), path.join(folder, name));
    packages[name] = path.join(folder, name, 'package');
  }
  cluster = await Cluster.start();
});
after(async () => {
  await cluster?.stop();
  await rm(folder, { recursive: true });
});

describe(`inkmesh-client of ${latest.name}`, () => {
  let library;
  const opened = [];
  const violations = [];

  before(async () => {
    library = await import(pathToFileURL(path.join(packages.client, 'esm/inkmesh.js')));
  });
  after(() => opened.forEach(({ client }) => client.close()));

  async function open(channel, node = 0, options = {}) {
    const drawing = await library.open(channel, { discover: cluster.nodes[node].http, WebSocket, presence: true, ...options });
    drawing.client.on('violation', (violation) => violations.push(violation));
    opened.push(drawing);
    return drawing;
  }
  const shows = (drawing, ...data) => until(`it shows ${JSON.stringify(data)}`, () =>
    drawing.waiting.length === 0 && JSON.stringify(drawing.strokes.map((stroke) => stroke.data)) === JSON.stringify(data));

  it('draws, undoes, redoes, erases and clears', async () => {
    const ann = await open('drawing_editor');
    const bob = await open('drawing_editor', 1);
    ann.draw({ n: 1 });
    await shows(bob, { n: 1 });
    bob.draw({ n: 2 }, { n: 3 });
    for (const each of [ann, bob]) await shows(each, { n: 1 }, { n: 2 }, { n: 3 });
    ann.undo();
    await shows(bob, { n: 2 }, { n: 3 });
    ann.redo();
    await shows(bob, { n: 2 }, { n: 3 }, { n: 1 });
    bob.erase(bob.strokes.filter(({ data }) => data.n === 3));
    await shows(ann, { n: 2 }, { n: 1 });
    ann.clear();
    for (const each of [ann, bob]) await shows(each);
  });

  it('shows the people and their signals', async () => {
    const ann = await open('drawing_people', 0, { name: 'Ann', color: '#e5383b' });
    const bob = await open('drawing_people', 2, { name: 'Bob' });
    await until('both are listed', () => ann.subscription.present.length === 2 && bob.subscription.present.length === 2);
    assert.deepEqual(bob.subscription.present.map(({ name }) => name).sort(), ['Ann', 'Bob']);
    const signalled = new Promise((resolve) => bob.subscription.on('signal', resolve));
    ann.client.signal('drawing_people', { pointer: [1, 2] }, 'pointer');
    const { client, data, key } = await signalled;
    assert.deepEqual([client, data, key], [ann.client.client, { pointer: [1, 2] }, 'pointer']);
    ann.client.close();
    await until('she has left', () => bob.subscription.present.length === 1);
  });

  it('stores images', async () => {
    const ann = await open('drawing_images');
    const bytes = Buffer.from(Array.from({ length: 100_000 }, (_, i) => i * i));
    const hash = await ann.client.upload('drawing_images', new Blob([bytes], { type: 'image/png' }));
    const bob = await open('drawing_images', 1);
    const blob = await bob.client.download('drawing_images', hash);
    assert.equal(blob.type, 'image/png');
    assert.ok(Buffer.from(await blob.arrayBuffer()).equals(bytes));
  });

  it('reads the rest of a drawing after its cursor', async () => {
    const ann = await open('drawing_return');
    ann.draw({ n: 1 });
    await shows(ann, { n: 1 });
    const { cursor } = ann.subscription;
    const saved = structuredClone(cursor);
    ann.client.close();
    const bob = await open('drawing_return', 1);
    bob.draw({ n: 2 });
    await shows(bob, { n: 1 }, { n: 2 });
    const client = new library.InkmeshClient({ urls: [cluster.nodes[2].ws], WebSocket });
    opened.push({ client });
    const came = [];
    const subscription = client.subscribe('drawing_return', { cursor: saved });
    subscription.on('strokes', (strokes) => came.push(...strokes));
    subscription.on('reset', () => assert.fail('it begins again'));
    await new Promise((resolve) => subscription.on('live', resolve));
    assert.deepEqual(came.map(({ data }) => data), [{ n: 2 }]);
  });

  it('goes on at another node when its node stops', async () => {
    const ann = await open('drawing_goaway', 1);
    const bob = await open('drawing_goaway', 2);
    ann.draw({ n: 1 });
    await shows(bob, { n: 1 });
    const node = cluster.node(ann.client.state.node);
    const stopped = node.stop();
    for (let n = 2; n <= 20; ++n) ann.draw({ n });
    // A stroke that was under way may be painted after later ones.
    const numbers = Array.from({ length: 20 }, (_, i) => i + 1);
    await until('all strokes are here once', () => ann.waiting.length === 0 &&
      bob.strokes.map(({ data }) => data.n).sort((a, b) => a - b).join() === numbers.join());
    assert.notEqual(ann.client.state.node, node.id);
    assert.equal((await stopped).code, 0);
    node.start();
    await cluster.ready();
    assert.deepEqual(violations, []);
  });
});

describe(`inkmesh-excalidraw of ${latest.name}`, () => {
  let site;
  let browser;
  before(async () => {
    site = await serveReleasedBoard(folder, packages);
    browser = await launch();
  });
  after(async () => {
    await browser?.close();
    site?.close();
  });

  it('shares a board with people who use the board of today', async () => {
    const [first, second] = cluster.nodes;
    const ann = await BoardWindow.open(browser, site.http, 'released', { query: `&node=${encodeURIComponent(first.http)}` });
    const bob = await BoardWindow.open(browser, second.http, 'released');
    await ann.page.mouse.click(900, 300); // keys reach the editor after a click
    await ann.draw('r', [500, 300], [700, 450]);
    await bob.draw('o', [300, 300], [420, 450]);
    assert.deepEqual((await sameScene([ann, bob])).map(({ type }) => type).sort(), ['ellipse', 'rectangle']);
    await until('both see two people', async () => {
      for (const window of [ann, bob]) if ((await window.state()).people.length !== 2) return false;
      return true;
    });
    await ann.page.keyboard.press('Control+z');
    await until('undone', async () => (await bob.scene()).length === 1);
    await ann.page.keyboard.press('Control+Shift+z');
    assert.equal((await sameScene([ann, bob])).length, 2);

    const node = cluster.node((await ann.state()).node);
    assert.equal((await node.stop()).code, 0);
    await ann.draw('r', [500, 500], [700, 600]);
    assert.equal((await sameScene([ann, bob])).length, 3);
    assert.deepEqual([ann.errors, bob.errors], [[], []]);
  });
});
