// inkmesh import and draw of files that Excalidraw has saved: boards in a browser show them.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, it } from 'node:test';
import { BoardWindow, sameScene, storedNow } from '../support/board.mjs';
import { launch } from '../support/browser.mjs';
import { Cluster, inkmesh } from '../support/cluster.mjs';
import { Child, run, until } from '../support/process.mjs';

let cluster;
let browser;
let boards = 0;
before(async () => {
  cluster = await Cluster.start();
  browser = await launch();
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
});

const freshBoard = () => `scene${++boards}`;
const open = (board, node = 0) => BoardWindow.open(browser, cluster.nodes[node].http, board);
const tool = (...args) => run(inkmesh, args, { cwd: cluster.folder });

/** Runs a command that must succeed, and returns what it says. */
async function succeed(...args) {
  const { code, stderr } = await tool(...args);
  assert.equal(code, 0, stderr);
  return stderr;
}

/** An element as a program writes it that knows the format a little. */
const shape = (id, type, x, y, more = {}) => ({
  ...{ id, type, x, y, width: 120, height: 80, angle: 0, strokeColor: '#1e1e1e', backgroundColor: '#ffc9c9', fillStyle: 'solid' },
  ...{ strokeWidth: 2, strokeStyle: 'solid', roughness: 1, opacity: 100, groupIds: [], frameId: null, roundness: null },
  ...{ seed: 7, version: 3, versionNonce: 1000 + x, isDeleted: false, boundElements: null, updated: 1, link: null, locked: false, ...more },
});
const drawing = (elements, more = {}) => ({
  type: 'excalidraw', version: 2, source: 'https://excalidraw.com', elements, appState: { viewBackgroundColor: '#ffffff' }, files: {}, ...more,
});
const pixel = 'iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAYAAAAfFcSJAAAADUlEQVR42mNk+M9QDwADhgGAWjR9awAAAABJRU5ErkJggg==';

async function save(name, content) {
  const file = path.join(cluster.folder, name);
  await writeFile(file, typeof content === 'string' || Buffer.isBuffer(content) ? content : JSON.stringify(content, null, 2));
  return file;
}

/** The visible elements by id, from the lowest to the highest. */
const shown = async (window) => (await window.scene()).map((element) => JSON.parse(element));
const ids = async (window) => (await shown(window)).map(({ id }) => id);

it('a board shows a drawing that Excalidraw has saved: elements, order, image and background', async () => {
  const [from, to] = [freshBoard(), freshBoard()];
  const ann = await open(from);
  await ann.draw('r', [300, 200], [500, 350]);
  await ann.draw('o', [450, 300], [700, 500]);
  await ann.draw('p', [300, 500], [420, 560], [500, 480]);
  await ann.draw('a', [650, 200], [800, 300]);
  const file = await save('saved.excalidraw', await ann.page.evaluate((dataURL) => {
    const { excalidraw } = globalThis.inkmesh;
    const image = { ...excalidraw.getSceneElements()[0], id: 'photo', type: 'image', fileId: 'f1', status: 'saved', scale: [1, 1], crop: null, index: 'a9' };
    return JSON.stringify({
      type: 'excalidraw', version: 2, source: location.origin,
      elements: [...excalidraw.getSceneElements(), image],
      appState: { gridSize: 20, viewBackgroundColor: '#fdf8f6' },
      files: { f1: { id: 'f1', mimeType: 'image/png', created: 1, dataURL } },
    }, null, 2);
  }, `data:image/png;base64,${pixel}`));

  const output = await succeed('import', cluster.nodes[1].http, `drawing_${to}`, file);
  assert.match(output, /added 5 elements, added 1 image, changed 1 background on drawing_/);
  const bob = await open(to, 2);
  await until('the image is here', () => bob.page.evaluate(() => globalThis.inkmesh.excalidraw.getFiles().f1?.dataURL));
  const [original, copy] = [await shown(ann), await shown(bob)];
  assert.equal(original.length, 4);
  assert.deepEqual(copy.slice(0, 4), original);
  assert.equal(copy[4].id, 'photo');
  assert.equal(await bob.page.evaluate(() => globalThis.inkmesh.excalidraw.getFiles().f1.dataURL), `data:image/png;base64,${pixel}`);
  assert.equal(await bob.page.evaluate(() => globalThis.inkmesh.excalidraw.getAppState().viewBackgroundColor), '#fdf8f6');

  // As if somebody had drawn it: people move, delete and undo.
  await bob.change(copy[0].id, { x: 5 });
  await bob.saved();
  const cleo = await open(to, 1);
  await sameScene([bob, cleo]);
  assert.equal((await shown(cleo)).find(({ id }) => id === copy[0].id).x, 5);
  assert.deepEqual([...ann.errors, ...bob.errors, ...cleo.errors], []);
  for (const window of [ann, bob, cleo]) await window.close();
});

it('inkmesh draw takes the file, too, also from standard input, and old files keep their order', async () => {
  const board = freshBoard();
  const old = drawing([shape('z', 'rectangle', 0, 0), shape('m', 'ellipse', 30, 10), shape('a', 'diamond', 60, 20)]);
  await succeed('draw', cluster.nodes[0].http, `drawing_${board}`, await save('old.excalidraw', old));
  const window = await open(board, 1);
  assert.deepEqual(await ids(window), ['z', 'm', 'a']);
  const piped = freshBoard();
  const { code, stderr } = await run('sh', ['-c', `"$0" draw ${cluster.nodes[0].http} drawing_${piped} - < old.excalidraw`, inkmesh], { cwd: cluster.folder });
  assert.equal(code, 0, stderr);
  const second = await open(piped);
  assert.deepEqual(await ids(second), ['z', 'm', 'a']);
  await window.close();
  await second.close();
});

it('a changed file changes the board: no element is doubled, and what people have drawn stays', async () => {
  const board = freshBoard();
  const channel = `drawing_${board}`;
  const first = drawing([shape('a', 'rectangle', 0, 0), shape('b', 'ellipse', 200, 0), shape('c', 'diamond', 400, 0)]);
  await succeed('import', cluster.nodes[0].http, channel, await save('plan.excalidraw', first));
  assert.match(await succeed('import', cluster.nodes[1].http, channel, path.join(cluster.folder, 'plan.excalidraw')), /nothing is new/);

  const ann = await open(board);
  await ann.draw('r', [900, 500], [1000, 600]);
  await ann.change('b', { strokeColor: '#e03131' });
  await ann.saved();
  const own = (await ids(ann)).find((id) => !['a', 'b', 'c'].includes(id));

  // a has moved, c is gone, d is new between a and b.
  const next = drawing([shape('a', 'rectangle', 0, 300), shape('d', 'rectangle', 600, 0), shape('b', 'ellipse', 200, 0)]);
  const output = await succeed('import', cluster.nodes[2].http, channel, await save('plan (1).excalidraw', next));
  assert.match(output, /added 1 element, changed 1 element, removed 1 element/);
  await until('the open board shows it', async () => !(await ids(ann)).includes('c'));
  const elements = await shown(ann);
  assert.deepEqual(elements.map(({ id }) => id), ['a', 'd', 'b', own]);
  assert.equal(elements[0].y, 300);
  assert.equal(elements[2].strokeColor, '#e03131', "ann's change stays");
  const bob = await open(board, 1);
  await sameScene([ann, bob]);
  const stored = storedNow((await cluster.nodes[0].history(channel)).strokes).filter(({ data }) => data.e && !data.e.isDeleted);
  assert.equal(stored.length, 4, 'each element has one stroke');
  assert.deepEqual([...ann.errors, ...bob.errors], []);
  await ann.close();
  await bob.close();
});

it('an import that was interrupted continues, and adds nothing twice', async () => {
  const board = freshBoard();
  const channel = `drawing_${board}`;
  const count = 600;
  const file = await save('large.excalidraw', drawing(Array.from({ length: count }, (_, i) => shape(`e${i}`, 'rectangle', i * 3, i))));
  const child = new Child(inkmesh, ['import', cluster.nodes[0].http, channel, file]);
  await until('a part is imported', async () => (await cluster.nodes[1].page(channel)).strokes.length > 20);
  assert.equal((await child.stop('SIGINT')).code, 1, child.stderr);
  assert.match(child.stderr, /The same command continues, and adds nothing twice/);
  await succeed('import', cluster.nodes[1].http, channel, file);
  const { strokes } = await cluster.nodes[2].history(channel);
  assert.equal(strokes.length, count);
  const inOrder = strokes.map(({ data }) => data.e).sort((a, b) => (a.index < b.index ? -1 : 1));
  assert.deepEqual(inOrder.map(({ id }) => id), Array.from({ length: count }, (_, i) => `e${i}`));
});

/** Exports the board as a picture with the drawing in it, as people do, and returns the file. */
async function picture(window, format) {
  const { page } = window;
  await page.keyboard.press('Escape');
  await page.keyboard.press('Control+Shift+E');
  await page.locator('#exportEmbedSwitch').check({ force: true });
  const download = page.waitForEvent('download');
  await page.getByLabel(`Export to ${format}`).click();
  const file = path.join(cluster.folder, `plan.excalidraw.${format.toLowerCase()}`);
  await (await download).saveAs(file);
  await page.keyboard.press('Escape');
  return file;
}

it('pictures that Excalidraw has exported with the drawing in them are imported, and others are explained', async () => {
  const ann = await open(freshBoard());
  // Without these functions the editor saves a file as a download, and not at a place that a person chooses.
  await ann.page.addInitScript(() => ['showOpenFilePicker', 'showSaveFilePicker'].forEach((name) => delete globalThis[name]));
  await ann.page.reload();
  await ann.live();
  await ann.draw('r', [300, 200], [500, 350]);
  await ann.page.evaluate(() => {
    const { excalidraw } = globalThis.inkmesh;
    const [first] = excalidraw.getSceneElements();
    excalidraw.updateScene({ elements: [{ ...first, customData: { note: 'ä 会议 🖊' }, version: 99 }] });
  });
  for (const format of ['PNG', 'SVG']) {
    const file = await picture(ann, format);
    for (const command of ['import', 'draw']) {
      const channel = `drawing_${freshBoard()}`;
      await succeed(command, cluster.nodes[0].http, channel, file);
      const { strokes } = await cluster.nodes[1].history(channel);
      assert.deepEqual(strokes.map(({ data }) => data.e.customData?.note), ['ä 会议 🖊'], `${command} ${file}`);
    }
  }
  await ann.close();
  const refused = await tool('import', cluster.nodes[0].http, 'drawing_x', await save('photo.png', Buffer.from(pixel, 'base64')));
  assert.equal(refused.code, 2);
  assert.match(refused.stderr, /photo\.png: a picture without a drawing in it\. Save the drawing in Excalidraw/);
});

it('a file with an element that no board can store is refused as a whole', async () => {
  const channel = `drawing_${freshBoard()}`;
  const elements = [shape('a', 'rectangle', 0, 0), shape('t', 'text', 0, 0, { text: randomBytes(40_000).toString('hex') })];
  const refused = await tool('import', cluster.nodes[0].http, channel, await save('long.excalidraw', drawing(elements)));
  assert.equal(refused.code, 2);
  assert.match(refused.stderr, /long\.excalidraw: elements\[1\]: this text has \d+ bytes/);
  assert.deepEqual((await cluster.nodes[0].history(channel)).strokes, []);
});
