// What a board calls saved, everybody sees, and no drawing runs a script or loads from another site. The pages run without their
// Content-Security-Policy, as the hook does in other applications. INKMESH_SEED: other elements. INKMESH_SEEDS: how many seeds.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFile, writeFile } from 'node:fs/promises';
import http from 'node:http';
import path from 'node:path';
import { after, afterEach, before, describe, it } from 'node:test';
import { BoardWindow, allHold, post, sameScene, sameSceneWhen, shape, textShape } from '../support/board.mjs';
import { drop, images, paste } from '../support/board_files.mjs';
import { launch } from '../support/browser.mjs';
import { Cluster, inkmesh } from '../support/cluster.mjs';
import { run, until } from '../support/process.mjs';
import { KINDS, PIXEL, randomFrom, variedElements } from '../support/varied_elements.mjs';
import { Wire } from '../support/wire.mjs';

const FIRST_SEED = Number(process.env.INKMESH_SEED ?? 1);
const SEEDS = Number(process.env.INKMESH_SEEDS ?? 1);

let cluster;
let node;
let browser;
let ann;
let bob;
/** Excalidraw catches what goes wrong while it paints an element, and logs it. */
const complaints = [];
before(async () => {
  // Without this feature the editor saves a file as a download, and not at a place that a person chooses.
  [cluster, browser] = await Promise.all([Cluster.start({ nodes: 1 }), launch('--disable-blink-features=FileSystemAccessLocal')]);
  [node] = cluster.nodes;
  [ann, bob] = await Promise.all([0, 1].map(() => BoardWindow.lean(browser, { bypassCSP: true })));
  for (const { page } of [ann, bob]) page.on('console', (line) => /^\w*Error: /.test(line.text()) && complaints.push(line.text()));
});
afterEach(async () => {
  await Promise.all([ann.leave(), bob.leave()]);
  assert.deepEqual([...complaints.splice(0), ...ann.elsewhere, ...bob.elsewhere], []);
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
});

const open = (board) => Promise.all([ann, bob].map((window) => window.show(node.http, board)));
const PICTURES = { pixel: { id: 'pixel', mimeType: 'image/png', dataURL: PIXEL } };
const fileOf = (elements, more) => Buffer.from(JSON.stringify({ type: 'excalidraw', version: 2, elements, files: PICTURES, ...more }));
const clipboardOf = (elements, files = PICTURES) => JSON.stringify({ type: 'excalidraw/clipboard', elements, files });
const markOf = (element) => element.mark ?? element.customData?.standsFor?.mark;
const setState = (window, appState) => window.page.evaluate((given) => globalThis.inkmesh.excalidraw.updateScene({ appState: given }), appState);
const toast = (window, words) => window.page.locator('.Toast', { hasText: words }).waitFor();

/** Clicks a button of one of the editor's dialogs, and returns the file that it saves. */
async function download(window, dialog, name) {
  await setState(window, { openDialog: { name: dialog } });
  const [file] = await Promise.all([window.page.waitForEvent('download'), window.page.getByRole('button', { name }).click()]);
  await setState(window, { openDialog: null });
  return readFile(await file.path());
}

/** Whether a varied element is deleted, has nothing to paint, or is no element for a node's readers. */
function mayBeAbsent({ name, value }, isPublished) {
  if (isPublished && ['id', 'type', 'version', 'versionNonce', 'isDeleted'].includes(name)) return true;
  if (name === 'id') return /^e\d/.test(value); // it replaces that element
  return (name === 'isDeleted' && value === true) || (name === 'text' && value === '') || (name === 'points' && value?.length < 2);
}

for (let seed = FIRST_SEED; seed < FIRST_SEED + SEEDS; ++seed) {
  it(`each property of each kind is varied: author, reader and a reload show the same shapes (INKMESH_SEED=${seed})`, async () => {
    const cases = variedElements(randomFrom(seed));
    const [dropped, pasted, added, published] = [0, 1, 2, 3].map((way) => cases.filter((_, i) => i % 4 === way).map(({ element }) => element));
    const taken = new Set(cases.filter(({ name }) => name === 'id').map(({ value }) => value));
    const wanted = cases.filter((one, i) => !mayBeAbsent(one, i % 4 === 3) && !taken.has(one.element.id));
    const absentFrom = (scene) => {
      const marks = new Set(scene.map(markOf));
      return wanted.filter(({ element }) => !marks.has(element.mark)).map(({ what }) => what);
    };
    const wire = await Wire.open(node.ws, { hello: 'program' });
    await Promise.all(published.map((e, i) => wire.ask({ type: 'publish', id: i + 1, op: i + 1, channel: `drawing_varied${seed}`, data: { e } })));
    await wire.close();
    await open(`varied${seed}`);
    for (const [way, enter] of [() => drop(ann, 'varied.excalidraw', fileOf(dropped)), () => paste(ann, clipboardOf(pasted)), () => ann.add(...added)].entries()) {
      await enter();
      await ann.when('they are in the editor', (scene) => scene.some((element) => markOf(element) % 4 === way));
    }
    const scene = await sameScene([ann, bob]);
    assert.deepEqual(absentFrom(scene), []);

    await setState(bob, { zoom: { value: 0.1 }, scrollX: 1_000, scrollY: 1_000 }); // now it paints all
    await bob.painted();
    await ann.reload();
    assert.deepEqual(await sameScene([ann, bob]), scene);

    // People can go on working with them. Painting costs the most, above all the outlines of huge shapes.
    for (const window of [ann, bob]) await setState(window, { zoom: { value: 1 }, scrollX: 50_000, scrollY: 50_000 });
    const isOrdinary = ({ id, x, y, width, height }) => id !== '__proto__' && [x, y, width, height].every((one) => Math.abs(one) < 10_000);
    await bob.select(...scene.filter(isOrdinary).map(({ id }) => id));
    await bob.page.locator('.excalidraw-container').focus();
    await bob.page.keyboard.press('ArrowRight');
    await bob.select();
    await bob.add(shape('later'));
    const moved = await allHold([ann, bob], scene.length + 1);
    assert.deepEqual(absentFrom(moved), []);
    assert.ok(moved.some(({ x }, i) => x === scene[i]?.x + 1));
  });
}

it('indices that Excalidraw rejects keep their order, in a file and on a board that has stored them', async () => {
  const numbered = (name) => ['a00009', 'a00010', 'a00011', 'a00100', 'b1'].map((index, i) => shape(`${name}${9 - i}`, { index }));
  for (const e of numbered('stored').reverse()) await post(node, 'drawing_indices', { data: { e } });
  await post(node, 'drawing_indices', { data: { gone: ['secret'] } });
  await open('indices');
  await drop(ann, 'numbered.excalidraw', fileOf([...numbered('file'), shape('secret')]));
  await toast(ann, 'Permanently removed shapes were left out (1)');
  const idsOf = (elements) => elements.map(({ id }) => id);
  assert.deepEqual(idsOf(await allHold([ann, bob], 10)), idsOf([...numbered('stored'), ...numbered('file')]));
  await ann.page.locator('.excalidraw-container').focus();
  await ann.page.keyboard.press('Control+z');
  assert.deepEqual(idsOf(await allHold([ann, bob], 5)), idsOf(numbered('stored')));
});

it('no drawing runs a script or loads from another site, and saved files keep what the board cannot show', async (context) => {
  const requests = [];
  const other = http.createServer((request, response) => response.end(String(requests.push(request.url)))).listen(0, '127.0.0.1');
  await once(other, 'listening');
  context.after(() => {
    other.close();
    other.closeAllConnections();
  });
  const site = `http://127.0.0.1:${other.address().port}`;
  const html = `<script>fetch('${site}/script')</script><img src="${site}/html">`;
  const svg = `<svg xmlns="http://www.w3.org/2000/svg" width="9" height="9"><image href="${site}/svg"/><script>fetch('${site}/svg')</script></svg>`;
  const files = {
    remote: { id: 'remote', mimeType: 'image/png', dataURL: `${site}/image` },
    svg: { id: 'svg', mimeType: 'image/svg+xml', dataURL: `data:image/svg+xml;base64,${btoa(svg)}` },
  };
  const escaping = (way) => `${way}), url(${site}/mask`;
  const elementsFor = (way) => [
    { ...KINDS.iframe, customData: { generationData: { status: 'done', html } } },
    { ...KINDS.unknown, boundElements: [{ id: `${way}2`, type: 'text' }], future: [1, { a: null }] },
    textShape('', 'Note', { containerId: `${way}1` }),
    { ...KINDS.embeddable, link: `${site}/embed` },
    shape('', { link: ' java\tscript:alert(1)', strokeColor: `url(${site}/stroke)`, backgroundColor: `u\\72l(${site}/fill)` }),
    { ...KINDS.image, fileId: 'remote' },
    { ...KINDS.image, fileId: 'svg' },
  ].map((element, i) => ({ ...element, id: `${way}${i}`, x: 300 + 110 * i }))
    .concat({ ...KINDS.arrow, id: escaping(way), boundElements: [{ id: `${way}8`, type: 'text' }] }, textShape(`${way}8`, 'a', { containerId: escaping(way) }));
  const count = elementsFor('').length;

  for (const e of elementsFor('stored')) await post(node, 'drawing_active', { data: { e } });
  await post(node, 'drawing_active', { data: { b: `url(${site}/background)` } });
  await open('active');
  await toast(bob, 'cannot show (3)');
  await drop(ann, 'active.excalidraw', fileOf([...elementsFor('file'), null], { files, appState: { viewBackgroundColor: `url(${site}/file)` } }));
  await toast(ann, /left out \(1\).*its images \(1\)/s);
  await paste(ann, clipboardOf(elementsFor('pasted'), files));
  await ann.holds(3 * count);
  await ann.add(...elementsFor('added'));
  await ann.select(); // the library would offer to add the selection
  await drop(ann, 'active.excalidrawlib', Buffer.from(JSON.stringify({ type: 'excalidrawlib', version: 1, library: [elementsFor('item')] })));
  await ann.page.locator('.library-unit__dragger:has(svg)').click();
  const scene = await allHold([ann, bob], 5 * count);
  await toast(bob, 'cannot show (15)');
  await until('the SVG arrives', async () => (await images(bob)).length > 0);
  assert.deepEqual(scene.filter(({ link }) => link && !link.startsWith(site)), []);
  await bob.select('stored4'); // the editor shows its colours as buttons
  await bob.painted();
  for (const { page } of [ann, bob]) assert.equal(await page.locator('iframe').count(), 0);
  await bob.select();

  await bob.change('file1', { x: 7 });
  await bob.saved();
  const saved = JSON.parse(await download(bob, 'jsonExport', 'Save to file')).elements;
  for (const original of [...elementsFor('stored').slice(0, 2), { ...elementsFor('file')[1], x: 7 }]) {
    const found = saved.find(({ id }) => id === original.id);
    assert.deepEqual(found, { ...original, index: found.index });
  }
  const exported = await run(inkmesh, ['export', node.http, 'drawing_active']);
  assert.ok(exported.stdout.split('"future":[1,{"a":null}]').length > 5, exported.stderr);

  await setState(bob, { exportEmbedScene: true });
  const picture = await download(bob, 'imageExport', 'Export to SVG');
  assert.doesNotMatch(picture.toString(), /<script|<iframe|javascript:|url\(http/i);
  await writeFile(path.join(cluster.folder, 'active.svg'), picture);
  await bob.page.goto(`file://${cluster.folder}/active.svg`);
  bob.elsewhere.splice(bob.elsewhere.findIndex((url) => url.startsWith('file:')), 1);
  await ann.show(node.http, 'from_picture');
  await drop(ann, 'active.svg', picture);
  await ann.holds(scene.length);
  assert.deepEqual(requests, []);
});

it('two people type into one empty box, and both texts are seen', async () => {
  await open('labels');
  await ann.add(shape('box', { width: 200 }));
  await allHold([ann, bob], 1);
  await bob.disconnect();
  for (const [window, words] of [[ann, 'of Ann'], [bob, 'of Bob']]) {
    await window.select('box');
    await window.page.locator('.excalidraw-container').focus();
    await window.page.keyboard.press('Enter');
    await window.type(words);
    await window.page.keyboard.press('Escape');
    await window.handedOver();
  }
  await bob.connect();
  const [box, ...texts] = await sameSceneWhen([ann, bob], 'both texts', ({ length }) => length === 3);
  const label = texts.find(({ id }) => id === box.boundElements[0].id);
  const free = texts.find((text) => text !== label);
  assert.deepEqual([label.containerId, free.containerId, free.y > box.y + box.height], ['box', null, true]);
  await ann.reload();
  assert.deepEqual(await sameScene([ann, bob]), [box, ...texts]);
  await bob.change(free.id, { y: 600 });
  await sameSceneWhen([ann, bob], 'it can be moved', (scene) => scene.some(({ y, text }) => y === 600 && text === free.text));
});

it('what careless programs write can be seen, selected and changed', async () => {
  await post(node, 'drawing_careless', { data: { e: textShape('orphan', 'Orphan', { containerId: 'deleted' }) } });
  await post(node, 'drawing_careless', { data: { e: shape('old', { boundElementIds: [] }) } });
  await post(node, 'drawing_careless', { data: { e: textShape('label', 'Label', { containerId: 'old' }) } });
  await open('careless');
  await ann.page.evaluate(async (base64) => {
    const { client } = globalThis.inkmesh;
    const bytes = Uint8Array.from(atob(base64), (character) => character.charCodeAt(0));
    const hash = await client.upload('drawing_careless', new Blob([bytes], { type: 'application/octet-stream' }));
    client.publish('drawing_careless', { f: { id: 'untyped', hash } });
  }, PIXEL.split(',')[1]);
  await post(node, 'drawing_careless', { data: { e: { ...KINDS.image, id: 'image', fileId: 'untyped' } } });
  await until('the image without a type is shown', async () => (await images(bob)).length > 0);

  const bindingTo = (elementId) => ({ elementId, focus: 0, gap: 1 });
  const file = fileOf([
    shape('constructor', { groupIds: ['toString'], frameId: 'missing', boundElements: [{ id: 'name', type: 'text' }] }),
    textShape('name', 'Name'),
    ...['ab', 'ba'].map(([id, frameId]) => ({ ...KINDS.frame, id, frameId })),
    { ...KINDS.arrow, id: 'arrow', startBinding: bindingTo('old'), endBinding: bindingTo('missing') },
    { ...KINDS.elbow, id: 'elbow', points: [[0, 0], [200, 100]] },
    { ...KINDS.line, id: 'long', points: Array.from({ length: 130_000 }, (_, i) => [i / 100, 0]) },
  ]);
  await drop(ann, 'careless.excalidraw', file);
  const scene = await allHold([ann, bob], 11);
  const { orphan, old, name, arrow, elbow, 'constructor-': renamed } = Object.fromEntries(scene.map((one) => [one.id, one]));
  assert.deepEqual([orphan.containerId, old.boundElements], [null, [{ id: 'label', type: 'text' }]]);
  assert.deepEqual([renamed.groupIds, renamed.frameId, name.containerId], [['toString-'], null, renamed.id]);
  assert.deepEqual([arrow.startBinding.elementId, arrow.endBinding, elbow.points.length > 2], ['old', null, true]);

  // As in Excalidraw's own collaboration, an application's change without a new version stays in its window.
  await ann.page.evaluate(() => {
    const { excalidraw } = globalThis.inkmesh;
    const moved = (one) => ({ orphan: { ...one, x: 7 }, old: { ...one, x: 8, version: one.version + 1, versionNonce: 1234 } })[one.id] ?? one;
    excalidraw.updateScene({ elements: excalidraw.getSceneElements().map(moved) });
  });
  const places = () => bob.page.evaluate(() => globalThis.inkmesh.excalidraw.getSceneElements().map(({ x }) => x));
  await until('the new version has arrived', async () => (await places()).includes(8));
  assert.ok(!(await places()).includes(7));
});

it('a file is not called saved while it is read, nor before its image and its background are stored', async () => {
  await ann.show(node.http, 'slow_file');
  await ann.page.evaluate(() => {
    const { arrayBuffer } = Blob.prototype;
    const released = new Promise((resolve) => (globalThis.release = resolve));
    File.prototype.arrayBuffer = function () {
      return released.then(() => arrayBuffer.call(this));
    };
  });
  await drop(ann, 'slow.excalidraw', fileOf([{ ...KINDS.image, id: 'image' }], { appState: { viewBackgroundColor: '#fcfcfb' } }));
  await until('the file waits', async () => (await ann.state()).waiting === 1);
  // The page leaves at the first moment at which nothing waits.
  await ann.page.evaluate(async () => {
    globalThis.release();
    while (globalThis.inkmesh.state.waiting > 0) await new Promise((resolve) => setTimeout(resolve));
    globalThis.inkmesh.client.close();
  });
  const { strokes } = await node.history('drawing_slow_file');
  assert.deepEqual(new Set(strokes.map(({ data }) => data?.b ?? data?.f?.id ?? data?.e?.id)), new Set(['#fcfcfb', 'pixel', 'image']));

  // Nothing waits at a reader who only shows that background. Otherwise opening a board would count as changing it.
  await bob.page.addInitScript(() => {
    let shown;
    const set = (value) => {
      shown = value;
      globalThis.mostWaiting = Math.max(globalThis.mostWaiting ?? 0, value.state.waiting);
    };
    Object.defineProperty(globalThis, 'inkmesh', { get: () => shown, set });
  });
  await bob.show(node.http, 'slow_file');
  await bob.page.waitForFunction(() => globalThis.inkmesh.excalidraw.getAppState().viewBackgroundColor === '#fcfcfb' && globalThis.inkmesh.state.waiting === 0);
  assert.equal(await bob.page.evaluate(() => globalThis.mostWaiting), 0);
});

describe('a client that may write publishes any JSON', () => {
  const box = (id, changes) => ({ id, type: 'rectangle', x: 300, y: 300, width: 100, height: 80, version: 1, versionNonce: 1, ...changes });
  const endless = { width: 1e6, height: 1e6, backgroundColor: 'red', fillStyle: 'hachure' };

  const strokes = [
    { e: box('good') },
    { e: box('frame', { type: 'frame', name: { a: 1 } }) },
    { e: box('endless', endless) },
    { e: box('index', { index: 'zzzz!!' }) },
    { e: box('groups', { groupIds: 'abc' }) },
    { e: box('bound', { boundElements: [null] }) },
    { e: box('image', { type: 'image', fileId: 'constructor' }) },
    { e: { type: 'ellipse', x: 500, y: 300 } },
    { e: box(7, { type: undefined, version: '1', versionNonce: null }) },
    { e: box('changes'), c: 5 },
    { e: box('changes', { version: 2 }), c: {} },
  ];

  it('strokes that make no sense do not stop the board', async () => {
    const wire = await Wire.open(node.ws, { hello: 'mallory' });
    for (const [i, data] of strokes.entries()) {
      const answer = await wire.ask({ type: 'publish', id: i + 1, op: i + 1, channel: 'drawing_strokes', data });
      assert.equal(answer.type, 'ack', answer.text);
    }
    await wire.close();
    await ann.show(node.http, 'strokes');
    const before = await ann.when('the sound shape', (elements) => elements.some(({ id }) => id === 'good'));
    assert.deepEqual(['7', 'mallory-8'].filter((wanted) => !before.some(({ id }) => id === wanted)), []);
    await ann.page.keyboard.press('Control+a');
    await ann.page.keyboard.press('ArrowRight');
    await ann.draw('r', [700, 500], [800, 600]);
    await ann.saved();
    assert.equal((await ann.scene()).length, before.length + 1);
  });

  it('signals that make no sense spoil neither the list of people nor the changes of others', async (context) => {
    const channel = 'drawing_signals';
    const wire = await Wire.open(node.ws, { hello: 'mallory' });
    await wire.ask({ type: 'publish', id: 1, op: 1, channel, data: { e: box('good') } });
    await ann.show(node.http, 'signals');
    await ann.holds(1);
    await wire.ask({ type: 'subscribe', id: 2, channel });
    await wire.ask({ type: 'presence', id: 3, channel });
    await ann.page.evaluate((name) => {
      globalThis.inkmesh.client.subscribe(name).on('signal', () => (globalThis.hasSignal = true));
    }, channel);
    const changes = [box('good', { version: Number.MAX_SAFE_INTEGER }), box('endless', endless)];
    const data = { selected: [{ toString: 1 }], changes, ended: [] };
    const timer = setInterval(() => wire.send({ type: 'signal', channel, data }), 100);
    context.after(() => clearInterval(timer));
    await until('two people', async () => (await ann.state()).people.length === 2);
    await until('a signal has arrived', () => ann.page.evaluate(() => globalThis.hasSignal));
    await ann.handedOver();
    await ann.change('good', { strokeColor: '#e03131' });
    await ann.saved();
    clearInterval(timer);
    await wire.close();
    await until('one person', async () => (await ann.state()).people.length === 1);
    await ann.reload();
    await ann.when('the change is stored', ([good]) => good?.strokeColor === '#e03131');
  });
});
