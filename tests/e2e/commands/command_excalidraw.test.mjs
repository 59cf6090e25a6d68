// inkmesh import and draw of files that Excalidraw has saved: boards in a browser show them.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import { BoardWindow, sameScene, storedNow } from '../support/board.mjs';
import { launch } from '../support/browser.mjs';
import { Cluster, inkmesh } from '../support/cluster.mjs';
import { Child, run, until } from '../support/process.mjs';
import { completeHistory, stallingLine } from './scenarios.mjs';

let cluster;
let browser;
let boards = 0;
before(async () => {
  cluster = await Cluster.start({ nodes: 2 });
  // Without this feature the editor saves a file as a download, and not at a place that a person chooses.
  browser = await launch('--disable-blink-features=FileSystemAccessLocal');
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

/** The elements that a channel has now, from the lowest to the highest. */
async function stored(channel, node = 1) {
  const elements = storedNow(await completeHistory(cluster.nodes[node], channel)).map(({ data }) => data.e);
  return elements.filter((element) => element && !element.isDeleted).sort((a, b) => (a.index < b.index ? -1 : 1));
}

/** Exports the board as pictures with the drawing in them, as people do, and returns the files. The dialog stays open. */
async function pictures({ page }) {
  await page.keyboard.press('Escape');
  await page.keyboard.press('Control+Shift+E');
  // The dialog moves while it opens, so a click at a place could miss.
  await page.locator('#exportEmbedSwitch').dispatchEvent('click');
  await page.waitForFunction(() => globalThis.inkmesh.excalidraw.getAppState().exportEmbedScene);
  const files = [];
  for (const format of ['PNG', 'SVG']) {
    const download = page.waitForEvent('download');
    await page.getByLabel(`Export to ${format}`).click();
    files.push(path.join(cluster.folder, `plan.excalidraw.${format.toLowerCase()}`));
    await (await download).saveAs(files.at(-1));
  }
  return files;
}

// Old files have no `index`: their order is that of the list.
const old = drawing([shape('z', 'rectangle', 0, 0), shape('m', 'ellipse', 200, 0), shape('a', 'diamond', 400, 0)]);

// Opening a board is expensive, so each of these cases goes on with Ann's window.
describe('a board in a browser', () => {
  const channel = 'drawing_plan';
  let ann;
  before(async () => {
    await succeed('draw', cluster.nodes[0].http, channel, await save('plan.excalidraw', old));
    ann = await open('plan', 1);
  });
  after(() => ann?.close());

  it('shows an old file that inkmesh draw has taken, in its order', async () => {
    await until('three elements', async () => (await ids(ann)).length === 3);
    assert.deepEqual(await ids(ann), ['z', 'm', 'a']);
  });

  it('follows a changed file: no element is doubled, and what people have drawn stays', async () => {
    assert.match(await succeed('import', cluster.nodes[1].http, channel, path.join(cluster.folder, 'plan.excalidraw')), /nothing is new/);
    await ann.draw('r', [900, 500], [1000, 600]);
    const own = await until("Ann's shape is stored", async () => (await stored(channel))[3]?.id);
    await ann.change('m', { strokeColor: '#e03131' });
    await until("Ann's change is stored", async () => (await stored(channel, 0))[1].strokeColor === '#e03131');
    await ann.saved();

    // z has moved, a is gone, d is new between z and m.
    const next = drawing([shape('z', 'rectangle', 0, 300), shape('d', 'rectangle', 600, 0), shape('m', 'ellipse', 200, 0)]);
    const output = await succeed('import', cluster.nodes[0].http, channel, await save('plan (1).excalidraw', next));
    assert.match(output, /added 1 element, changed 1 element, removed 1 element/);
    await until('the open board shows it', async () => {
      const elements = await shown(ann);
      assert.deepEqual(elements.map(({ id }) => id), ['z', 'd', 'm', own]);
      return elements[0].y === 300;
    });
    assert.equal((await shown(ann))[2].strokeColor, '#e03131', "Ann's change stays");
    const bob = await open('plan');
    await sameScene([ann, bob]);
    assert.equal((await stored(channel)).length, 4, 'each element has one stroke');
    assert.deepEqual([...ann.errors, ...bob.errors], []);
    await bob.close();
  });

  it('shows a drawing that Excalidraw has saved: elements, order, image and background', async () => {
    await ann.draw('p', [300, 500], [420, 560], [500, 480]);
    await ann.draw('a', [650, 200], [800, 300]);
    await until('six elements are stored', async () => (await stored(channel)).length === 6);
    await ann.saved();
    const dataURL = `data:image/png;base64,${pixel}`;
    const original = await shown(ann);
    const file = await save('saved.excalidraw', await ann.page.evaluate((url) => {
      const elements = globalThis.inkmesh.excalidraw.getSceneElements();
      const index = `${elements.at(-1).index}V`;
      const image = { ...elements[0], id: 'photo', type: 'image', fileId: 'f1', status: 'saved', scale: [1, 1], crop: null, index };
      return JSON.stringify({
        type: 'excalidraw', version: 2, source: location.origin,
        elements: [...elements, image],
        appState: { gridSize: 20, viewBackgroundColor: '#fdf8f6' },
        files: { f1: { id: 'f1', mimeType: 'image/png', created: 1, dataURL: url } },
      }, null, 2);
    }, dataURL));

    const output = await succeed('import', cluster.nodes[1].http, 'drawing_copy', file);
    assert.match(output, /added 7 elements, added 1 image, changed 1 background on drawing_/);
    const cleo = await open('copy');
    const image = await until('the image is here', () => cleo.page.evaluate(() => globalThis.inkmesh.excalidraw.getFiles().f1?.dataURL));
    assert.equal(image, dataURL);
    const copy = await shown(cleo);
    assert.deepEqual(copy.slice(0, -1), original);
    assert.equal(copy.at(-1).id, 'photo');
    await cleo.page.waitForFunction(() => globalThis.inkmesh.excalidraw.getAppState().viewBackgroundColor === '#fdf8f6');
    assert.deepEqual([...ann.errors, ...cleo.errors], []);
    await cleo.close();
  });

  it('exports pictures with the drawing in them, which are imported', async () => {
    const note = 'ä 会议 🖊';
    await ann.change('z', { customData: { note } });
    await ann.select(); // otherwise only the last shape is exported
    const expected = (await ids(ann)).map((id) => [id, id === 'z' ? note : undefined]);
    for (const file of await pictures(ann)) {
      for (const command of ['import', 'draw']) {
        const copy = `drawing_${freshBoard()}`;
        await succeed(command, cluster.nodes[0].http, copy, file);
        assert.deepEqual((await stored(copy)).map(({ id, customData }) => [id, customData?.note]), expected, `${command} ${file}`);
      }
    }
  });
});

it('inkmesh draw takes a file from standard input, too', async () => {
  const channel = `drawing_${freshBoard()}`;
  const file = await save('old.excalidraw', old);
  const { code, stderr } = await run('sh', ['-c', '"$0" draw "$1" "$2" - < "$3"', inkmesh, cluster.nodes[0].http, channel, file]);
  assert.equal(code, 0, stderr);
  assert.deepEqual((await stored(channel)).map(({ id }) => id), ['z', 'm', 'a']);
});

it('an import that was interrupted continues, and adds nothing twice', async (test) => {
  const channel = `drawing_${freshBoard()}`;
  const names = Array.from({ length: 40 }, (_, i) => `e${i}`);
  const file = await save('large.excalidraw', drawing(names.map((id, i) => shape(id, 'rectangle', i * 3, i))));
  const line = await stallingLine(cluster.nodes[0]);
  test.after(line.close);
  const child = new Child(inkmesh, ['import', line.url, channel, file, '--stay']);
  await until('a part is imported', async () => (await cluster.nodes[1].page(channel)).strokes.length > 2);
  assert.equal((await child.stop('SIGINT')).code, 1, child.stderr);
  assert.match(child.stderr, /The same command continues, and adds nothing twice/);
  await succeed('import', cluster.nodes[1].http, channel, file);
  assert.equal((await completeHistory(cluster.nodes[0], channel)).length, names.length);
  assert.deepEqual((await stored(channel)).map(({ id }) => id), names);
});

it('an import leaves out what was removed for good, and says so', async () => {
  const channel = `drawing_${freshBoard()}`;
  const published = await fetch(`${cluster.nodes[0].http}/channels/${channel}/strokes`, { method: 'POST', body: JSON.stringify({ client: 'ann', op: 1, data: { gone: ['m'] } }) });
  assert.ok(published.ok, await published.text());
  assert.match(await succeed('import', cluster.nodes[0].http, channel, await save('gone.excalidraw', old)), /added 2 elements[^]*left out 1 element/);
  assert.deepEqual((await stored(channel)).map(({ id }) => id), ['z', 'a']);
  await succeed('clear', cluster.nodes[0].http, channel, '--yes');
  const again = await tool('import', cluster.nodes[0].http, channel, path.join(cluster.folder, 'gone.excalidraw'));
  assert.match(again.stderr, /added 1 element/, 'only the element that it had left out');
  await succeed('clear', cluster.nodes[0].http, channel, '--yes');
  assert.equal((await tool('import', cluster.nodes[0].http, channel, path.join(cluster.folder, 'gone.excalidraw'))).code, 1);
});

it('a picture without a drawing is explained', async () => {
  const refused = await tool('import', cluster.nodes[0].http, 'drawing_x', await save('photo.png', Buffer.from(pixel, 'base64')));
  assert.equal(refused.code, 2);
  assert.match(refused.stderr, /photo\.png: a picture without a drawing in it\. Save the drawing in Excalidraw/);
});

it('an import says which elements the board shows as stand-ins and which it left out, and an export has the originals', async () => {
  const channel = `drawing_${freshBoard()}`;
  const note = shape('note', 'stickynote', 0, 0, { baseHeight: 80 });
  const points = Array.from({ length: 9_000 }, (_, i) => [i + 0.123_456, 0]);
  const elements = [note, shape('page', 'iframe', 200, 0), shape('long', 'line', 0, 200, { points }), shape('blank', 'text', 0, 0, { text: '' })];
  const file = await save('notes.excalidraw', drawing(elements));
  const report = await succeed('import', cluster.nodes[0].http, channel, file);
  assert.match(report, /added 3 elements[^]*a dashed box in place of 2 elements[^]*left out 1 empty element/);
  assert.doesNotMatch(await succeed('import', cluster.nodes[0].http, channel, file), /added|dashed/);
  const { stdout } = await tool('export', cluster.nodes[0].http, channel);
  assert.match(stdout, /"baseHeight":80,.*"type":"stickynote"/);
});

it('a file with an element that no board can store is refused as a whole', async () => {
  const channel = `drawing_${freshBoard()}`;
  const elements = [shape('a', 'rectangle', 0, 0), shape('t', 'text', 0, 0, { text: randomBytes(40_000).toString('hex') })];
  const refused = await tool('import', cluster.nodes[0].http, channel, await save('long.excalidraw', drawing(elements)));
  assert.equal(refused.code, 2);
  assert.match(refused.stderr, /long\.excalidraw:\d+: elements\[1\]: this text has \d+ bytes/);
  assert.deepEqual((await cluster.nodes[0].history(channel)).strokes, []);
});
