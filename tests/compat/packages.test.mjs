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
import { installPackages, withPackages } from './released.mjs';
import { serveReleasedBoard } from './released_board.mjs';
import WebSocket from '../e2e/node_modules/ws/wrapper.mjs';

let cluster;
let folder;
const packages = new Map(); // release -> the folders of its packages
before(async () => {
  folder = await temporaryFolder();
  for (const release of withPackages) packages.set(release, await installPackages(release, path.join(folder, release.name)));
  cluster = await Cluster.start();
});
after(async () => {
  await cluster?.stop();
  await rm(folder, { recursive: true });
});

const clientOf = (release, number) => describe(`inkmesh-client of ${release.name}`, () => {
  const named = (name) => `drawing_${name}_${number}`;
  let library;
  const opened = [];
  const violations = [];

  before(async () => {
    library = await import(pathToFileURL(path.join(packages.get(release).client, 'esm/inkmesh.js')));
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
    const ann = await open(named('editor'));
    const bob = await open(named('editor'), 1);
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
    const ann = await open(named('people'), 0, { name: 'Ann', color: '#e5383b' });
    const bob = await open(named('people'), 2, { name: 'Bob' });
    await until('both are listed', () => ann.subscription.present.length === 2 && bob.subscription.present.length === 2);
    assert.deepEqual(bob.subscription.present.map(({ name }) => name).sort(), ['Ann', 'Bob']);
    const signals = [];
    bob.subscription.on('signal', (signal) => signals.push(signal));
    // Nodes may drop a signal.
    const { client, data, key } = await until('a signal comes', () => {
      ann.client.signal(named('people'), { pointer: [1, 2] }, 'pointer');
      return signals[0];
    });
    assert.deepEqual([client, data, key], [ann.client.client, { pointer: [1, 2] }, 'pointer']);
    ann.client.close();
    await until('she has left', () => bob.subscription.present.length === 1);
  });

  it('stores images', async () => {
    const ann = await open(named('images'));
    const bytes = Buffer.from(Array.from({ length: 100_000 }, (_, i) => i * i));
    const hash = await ann.client.upload(named('images'), new Blob([bytes], { type: 'image/png' }));
    const bob = await open(named('images'), 1);
    const blob = await bob.client.download(named('images'), hash);
    assert.equal(blob.type, 'image/png');
    assert.ok(Buffer.from(await blob.arrayBuffer()).equals(bytes));
  });

  it('reads the rest of a drawing after its cursor', async () => {
    const ann = await open(named('return'));
    ann.draw({ n: 1 });
    await shows(ann, { n: 1 });
    const { cursor } = ann.subscription;
    const saved = structuredClone(cursor);
    ann.client.close();
    const bob = await open(named('return'), 1);
    bob.draw({ n: 2 });
    await shows(bob, { n: 1 }, { n: 2 });
    const client = new library.InkmeshClient({ urls: [cluster.nodes[2].ws], WebSocket });
    opened.push({ client });
    const came = [];
    const subscription = client.subscribe(named('return'), { cursor: saved });
    subscription.on('strokes', (strokes) => came.push(...strokes));
    subscription.on('reset', () => assert.fail('it begins again'));
    await new Promise((resolve) => subscription.on('live', resolve));
    await until('the rest has come', () => came.length > 0);
    assert.deepEqual(came.map(({ data }) => data), [{ n: 2 }]);
  });

  it('goes on at another node when its node stops', async () => {
    const ann = await open(named('goaway'), 1);
    const bob = await open(named('goaway'), 2);
    ann.draw({ n: 1 });
    await shows(bob, { n: 1 });
    const node = cluster.node(await until('she is connected', () => ann.client.state.node));
    const stopped = node.stop();
    for (let n = 2; n <= 20; ++n) ann.draw({ n });
    // A stroke that was under way may be painted after later ones.
    const numbers = Array.from({ length: 20 }, (_, i) => i + 1);
    await until('all strokes are here once', () => ann.waiting.length === 0 &&
      bob.strokes.map(({ data }) => data.n).sort((a, b) => a - b).join() === numbers.join());
    assert.equal((await stopped).code, 0);
    await until('she is at another node', () => ![undefined, node.id].includes(ann.client.state.node));
    node.start();
    await cluster.ready();
    assert.deepEqual(violations, []);
  });
});
withPackages.forEach(clientOf);

describe('inkmesh-excalidraw of each release', () => {
  let site;
  let browser;
  before(async () => {
    site = await serveReleasedBoard(folder, [...packages.values()].map(({ excalidraw }) => excalidraw));
    browser = await launch();
  });
  after(async () => {
    await browser?.close();
    site?.close();
  });

  it('shares a board with people who use the board of today', async () => {
    const [first, second] = cluster.nodes;
    const today = await BoardWindow.open(browser, second.http, 'released');
    const released = [];
    for (const i of withPackages.keys()) {
      const query = `&release=${i}&node=${encodeURIComponent(first.http)}`;
      released.push(await BoardWindow.open(browser, site.http, 'released', { query }));
    }
    const all = [today, ...released];
    const shows = (count) => until(`${count} shapes`, async () =>
      (await Promise.all(all.map((window) => window.scene()))).every((scene) => scene.length === count));
    await until('everybody sees all people', async () => {
      for (const window of all) if ((await window.state()).people.length !== all.length) return false;
      return true;
    });

    await today.draw('o', [300, 300], [420, 450]);
    let shapes = 1;
    for (const [i, window] of released.entries()) {
      await window.page.mouse.click(900, 200); // keys reach the editor after a click
      await window.draw('r', [500 + 100 * i, 300], [560 + 100 * i, 400]);
      await shows(++shapes);
      // Others also see unsaved changes. In 0.1.0, a shape that is undone before it is saved comes back briefly, and a redo then is lost.
      await window.saved();
      await window.page.keyboard.press('Control+z');
      await shows(shapes - 1);
      await window.saved();
      await window.page.keyboard.press('Control+Shift+z');
      await shows(shapes);
    }

    const node = cluster.node(await until('a node', async () => (await released[0].state()).node));
    assert.equal((await node.stop()).code, 0);
    for (const [i, window] of released.entries()) await window.draw('r', [500 + 100 * i, 500], [560 + 100 * i, 600]);
    await shows(shapes + released.length);
    await sameScene(all);
    assert.deepEqual(all.flatMap(({ errors }) => errors), []);
  });
});
