// Applications that were built with the libraries of the last release work with today's nodes.
import assert from 'node:assert/strict';
import { rm } from 'node:fs/promises';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { JsonStore } from '../../docs/examples/json_store.mjs';
import { PYTHON, addText, textOf } from '../e2e/back_ends/libraries.mjs';
import { BoardWindow, sameScene } from '../e2e/support/board.mjs';
import { launch } from '../e2e/support/browser.mjs';
import { Cluster, temporaryFolder } from '../e2e/support/cluster.mjs';
import { run, until } from '../e2e/support/process.mjs';
import { ask, refuses } from '../e2e/support/revocations.mjs';
import { requireTokens } from '../e2e/support/tokens.mjs';
import { installPackages, latest } from './released.mjs';
import { serveReleasedBoard } from './released_board.mjs';
import WebSocket from '../e2e/node_modules/ws/wrapper.mjs';

let cluster;
let folder;
let packages; // their folders
before(async () => {
  folder = await temporaryFolder();
  packages = await installPackages(folder);
  cluster = await Cluster.start();
});
after(async () => {
  await cluster?.stop();
  await rm(folder, { recursive: true });
});

describe(`inkmesh-client of ${latest.version}`, () => {
  const named = (name) => `drawing_${name}`;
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

describe(`the libraries for back ends of ${latest.version}`, () => {
  let secured;
  let urls;
  before(async () => {
    secured = await Cluster.start({ nodes: 2, prepare: requireTokens });
    urls = secured.nodes.map(({ http }) => http);
    await addText(urls[0], secured.adminToken, 'plan', 'a plan');
  });
  after(() => secured?.stop());

  /** What the program has revoked and deleted has ended, and its other token reads. */
  async function assertEffects(prefix, [kept, revoked]) {
    const [node] = secured.nodes;
    await refuses(node, revoked);
    assert.equal((await ask(node, `/channels/${prefix}_chat/strokes`, kept)).status, 200);
    await until('the drawing is deleted', async () => (await node.get(`/channels/${prefix}_gone/strokes`)).status === 410);
  }

  it('inkmesh-client/server publishes, scrolls back, lists, mirrors, signs, revokes and deletes', async (test) => {
    const { Client } = await import(pathToFileURL(path.join(packages.client, 'esm/server.js')));
    const mesh = new Client(urls, { secret: secured.issuer.secret });
    test.after(() => mesh.close());
    for (const text of ['one', 'two', 'three']) await mesh.publish('node_chat', text);
    await mesh.publish('node_gone', 1);
    const newest = await mesh.history('node_chat', { last: 2 });
    const earlier = await mesh.history('node_chat', { last: 2, before: newest.before });
    assert.deepEqual([newest, earlier].map(({ strokes }) => strokes.map(({ data }) => data)), [['two', 'three'], ['one']]);
    const channels = [];
    for await (const { channel } of mesh.channels('node_')) channels.push(channel);
    assert.deepEqual(channels.sort(), ['node_chat', 'node_gone']);
    assert.equal((await mesh.connections({ user: 'nobody' })).total, 0);
    assert.equal(textOf((await mesh.document('plan')).update), 'a plan');
    const store = new JsonStore(path.join(folder, 'store.json'), (_, content) => content.visible().length);
    await mesh.follow(store, { prefix: 'node_', untilIdle: true });
    assert.deepEqual(Object.values(store.read().copies).sort(), [1, 3]);
    const tokens = ['node_kept', 'node_revoked'].map((sub) => mesh.token({ sub, channels: { node_chat: 'read' } }));
    await mesh.revoke({ sub: 'node_revoked', until: Date.now() + 7_200_000 });
    await mesh.delete('node_gone');
    await assertEffects('node', tokens);
  });

  it('inkmesh.py does the same, and reads events', async () => {
    const program = fileURLToPath(new URL('manual_program.py', import.meta.url));
    const { code, stdout, stderr } = await run(PYTHON, [program, latest.home, secured.issuer.secret, ...urls], { cwd: folder });
    assert.equal(code, 0, stderr);
    const { tokens, ...results } = JSON.parse(stdout);
    assert.deepEqual(results, {
      newest: ['two', 'three'], earlier: ['one'], channels: ['python_chat', 'python_gone'], connections: 0, document: true, mirrored: [1, 3], event: 'three',
    });
    await assertEffects('python', tokens);
  });
});

describe(`inkmesh-excalidraw of ${latest.version}`, () => {
  let site;
  let browser;
  before(async () => {
    site = await serveReleasedBoard(folder, packages.excalidraw);
    browser = await launch();
  });
  after(async () => {
    await browser?.close();
    site?.close();
  });

  it('shares a board with people who use the board of today', async () => {
    const [first, second] = cluster.nodes;
    const today = await BoardWindow.open(browser, second.http, 'released');
    const released = await BoardWindow.open(browser, site.http, 'released', { query: `&node=${encodeURIComponent(first.http)}` });
    const all = [today, released];
    const shows = (count) => until(`${count} shapes`, async () =>
      (await Promise.all(all.map((window) => window.scene()))).every((scene) => scene.length === count));
    await until('everybody sees all people', async () => {
      for (const window of all) if ((await window.state()).people.length !== all.length) return false;
      return true;
    });

    await today.draw('o', [300, 300], [420, 450]);
    await released.page.mouse.click(900, 200); // keys reach the editor after a click
    await released.draw('r', [500, 300], [560, 400]);
    await shows(2);
    await released.saved();
    await released.page.keyboard.press('Control+z');
    await shows(1);
    await released.saved();
    await released.page.keyboard.press('Control+Shift+z');
    await shows(2);

    const node = cluster.node(await until('a node', async () => (await released.state()).node));
    assert.equal((await node.stop()).code, 0);
    await released.draw('r', [500, 500], [560, 600]);
    await shows(3);
    await sameScene(all);
    assert.deepEqual(all.flatMap(({ errors }) => errors), []);
  });
});
