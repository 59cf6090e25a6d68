// Two people edit one board at the same moment. Excalidraw changes elements by itself in some of these cases, or forgets them.
import assert from 'node:assert/strict';
import { after, before, beforeEach, it } from 'node:test';
import { BoardWindow, allHold, post, sameScene, shape, storedElements } from '../support/board.mjs';
import { launch } from '../support/browser.mjs';
import { Cluster } from '../support/cluster.mjs';
import { until } from '../support/process.mjs';

const BOARD = 'editing';
const STORE_TEXT_MS = 2_000; // of web/packages/excalidraw/binding.js

let cluster;
let node;
let browser;
let ann;
let bob;
const open = async () => (await BoardWindow.lean(browser)).show(node.http, BOARD);
before(async () => {
  cluster = await Cluster.start({ nodes: 1 });
  [node] = cluster.nodes;
  browser = await launch();
  [ann, bob] = await Promise.all([open(), open()]);
});
after(async () => {
  const errors = [ann, bob].flatMap((window) => window?.errors ?? []);
  await browser?.close();
  await cluster?.stop();
  assert.deepEqual(errors, []);
});

const history = async () => (await node.history(`drawing_${BOARD}`)).strokes;

beforeEach(async () => {
  await until('an empty board', async () => {
    await ann.page.keyboard.press('Escape');
    await ann.page.keyboard.press('Control+a');
    await ann.page.keyboard.press('Delete'); // of a frame, the shapes in it stay
    return (await sameScene([ann, bob])).length === 0;
  });
});

it('receiving is not editing: shapes drawn at the same moment are stored once', async () => {
  const known = (await history()).length;
  await Promise.all([ann, bob].map(async (window, row) => {
    for (let i = 0; i < 3; ++i) await window.draw('r', [300 + i * 150, 250 + row * 200], [400 + i * 150, 350 + row * 200]);
  }));
  await allHold([ann, bob], 6);
  await sameScene([ann, bob]); // what a page takes for an edit is stored now
  assert.equal((await history()).length, known + 6);
});

it('the colour of the canvas is shared, undone, and there after a reload', async () => {
  const color = (window) => window.page.evaluate(() => globalThis.inkmesh.excalidraw.getAppState().viewBackgroundColor);
  const shows = (window, wanted) => until(wanted, async () => (await color(window)) === wanted);
  const choose = async (window, i) => {
    await window.page.getByTestId('main-menu-trigger').click();
    await window.page.locator('.color-picker__top-picks button').nth(i).click();
    await window.page.keyboard.press('Escape');
    return color(window);
  };
  const [plain, first] = [await color(bob), await choose(ann, 1)];
  assert.notEqual(first, plain);
  await shows(bob, first);
  await ann.page.locator('canvas.interactive').click({ position: { x: 640, y: 600 } });
  await ann.page.keyboard.press('Control+z');
  await shows(bob, plain);
  await ann.page.keyboard.press('Control+Shift+z');
  await shows(bob, first);
  const second = await choose(bob, 2);
  await shows(ann, second);
  await ann.page.keyboard.press('Control+z');
  await sameScene([ann, bob]);
  assert.equal(await color(ann), second, "the undo leaves the other person's choice");
  await bob.reload();
  await shows(bob, second);
});

it('a quick second shape does not cut off the first one', async () => {
  await ann.page.keyboard.press('q'); // keep the tool
  await ann.page.keyboard.press('r');
  const { mouse } = ann.page;
  for (const x of [300, 500]) {
    await mouse.move(x, 300);
    await mouse.down();
    await mouse.move(x + 100, 400);
    await mouse.up();
  }
  await ann.page.keyboard.press('q');
  assert.deepEqual((await sameScene([ann, bob])).map(({ width }) => width), [100, 100]);
});

it('a shape does not move under the hand that drags it, and both changes are kept', async () => {
  await ann.add(shape('held'));
  const [{ id, x, y }] = await sameScene([ann, bob]);
  const held = (elements) => elements.find((element) => element.id === id);
  const { mouse } = ann.page;
  await ann.select(id);
  await mouse.move(350, 350);
  await mouse.down();
  await mouse.move(450, 350);
  await bob.when('bob sees it move', (elements) => held(elements).x === x + 100);
  await bob.change(id, { strokeColor: '#e03131', y: y + 200 });
  await bob.saved();
  await post(node, `drawing_${BOARD}`, { data: { e: shape('later', { x: 800, index: 'b10' }) } });
  const now = held(await ann.holds(2));
  assert.deepEqual([now.x, now.y, now.strokeColor], [x + 100, y, '#1e1e1e'], 'while it is dragged');
  await mouse.move(500, 350);
  await mouse.up();
  const both = held(await sameScene([ann, bob]));
  assert.deepEqual([both.x, both.y, both.strokeColor], [x + 150, y + 200, '#e03131'], 'ann has changed x only');
});

it('a pen line that is too large for a stroke loses points, and others see it', async () => {
  await ann.draw('p', [300, 300], [400, 400], [300, 500]);
  const [{ id }] = await sameScene([ann, bob]);
  const points = Array.from({ length: 10_000 }, (_, i) => [i / 20, 80 * Math.sin(i / 50)]);
  await ann.change(id, { points, pressures: points.map(() => 0.5), simulatePressure: false, width: 500, height: 160 });
  const [line] = await sameScene([ann, bob]);
  assert.ok(line.points.length > 500 && line.points.length < points.length, `${line.points.length} points`);
  assert.equal(line.pressures.length, line.points.length);
});

it('elements that an application takes out of the scene come back', async () => {
  await ann.add(shape('first'), shape('second', { x: 500 }));
  const scene = await sameScene([ann, bob]);
  await ann.page.evaluate(() => globalThis.inkmesh.excalidraw.updateScene({ elements: [] }));
  assert.deepEqual(await allHold([ann, bob], 2), scene);
});

it('an empty text is nothing to others, and a text is stored while it is typed', async () => {
  const { keyboard, mouse } = ann.page;
  await keyboard.press('t');
  await mouse.click(500, 300);
  await ann.pass(STORE_TEXT_MS);
  await post(node, `drawing_${BOARD}`, { data: { e: shape('behind', { x: 800, index: 'b11' }) } });
  await bob.when('only the shape behind it', (elements) => elements.map(({ id }) => id).join() === 'behind');
  await ann.type('half a sen');
  await until('stored while the text is open', async () => (await storedElements(node, BOARD)).some(({ text }) => text === 'half a sen'));
  await ann.type('tence');
  await keyboard.press('Escape');
  assert.deepEqual((await sameScene([ann, bob])).flatMap(({ text }) => text ?? []), ['half a sentence']);
});

it('a shape goes back when the browser of the person who drags it ends', async () => {
  await ann.add(shape('dragged'));
  const [{ id, x }] = await sameScene([ann, bob]);
  const cleo = await open();
  await cleo.holds(1);
  await cleo.select(id);
  const [left, top] = await cleo.place(id);
  await cleo.page.mouse.move(left, top);
  await cleo.page.mouse.down();
  await cleo.page.mouse.move(left + 100, top);
  await ann.when('ann sees it move', ([box]) => box.x > x);
  const devtools = await cleo.context.newCDPSession(cleo.page);
  devtools.send('Page.crash').catch(() => {}); // it has no answer
  await ann.when('it is back', ([box]) => box.x === x);
  await cleo.close();
});

it("others see a person's name, pointer, selection, and the part of the board that they look at", async () => {
  await ann.add(shape('chosen'));
  const [{ id }] = await sameScene([ann, bob]);
  await ann.select(id);
  await ann.page.mouse.move(700, 500);
  const seen = () => bob.page.evaluate(() => {
    const { collaborators, scrollX } = globalThis.inkmesh.excalidraw.getAppState();
    return { scrollX, people: [...collaborators.values()].filter(({ isCurrentUser }) => !isCurrentUser) };
  });
  const { name } = await until('the own name', async () => (await ann.state()).people.find(({ isSelf }) => isSelf));
  const person = await until('the pointer', async () =>
    (await seen()).people.find(({ selectedElementIds, pointer }) => selectedElementIds[id] && pointer?.x > 0));
  assert.match(name, /^[A-Z][a-z]+ [A-Z][a-z]+$/);
  assert.equal(person.username, name);
  await bob.page.evaluate(({ socketId, username }) => globalThis.inkmesh.excalidraw.updateScene({
    appState: { userToFollow: { socketId, username } },
  }), person);
  await bob.pass();
  const before = (await seen()).scrollX;
  await ann.page.mouse.wheel(600, 0);
  await until('bob follows', async () => (await seen()).scrollX < before - 300);
});

it('arrows, labels and frames that belong to a shape move with it, and nothing is stored without an edit', async () => {
  const { keyboard } = ann.page;
  await ann.draw('r', [300, 250], [420, 330]);
  await keyboard.press('Enter');
  await ann.type('start');
  await keyboard.press('Escape');
  await ann.draw('o', [650, 450], [770, 530]);
  await ann.draw('a', [425, 290], [645, 490]);
  await ann.draw('f', [270, 220], [800, 560]);
  const scene = await sameScene([ann, bob]);
  assert.deepEqual(scene.map(({ type }) => type).sort(), ['arrow', 'ellipse', 'frame', 'rectangle', 'text']);
  const find = (elements, kind) => elements.find(({ type }) => type === kind);
  assert.equal(find(scene, 'arrow').startBinding?.elementId, find(scene, 'rectangle').id);
  const { id } = find(scene, 'rectangle');
  await bob.select(id);
  const [x, y] = await bob.place(id);
  await bob.drag([x, y], [x + 60, y + 120]);
  const moved = await sameScene([ann, bob]);
  for (const kind of ['rectangle', 'text', 'arrow']) {
    assert.notEqual(find(moved, kind).y, find(scene, kind).y, `the ${kind} has moved`);
  }
  const known = (await history()).length;
  await Promise.all([ann, bob].map((window) => window.pass(1_000))); // the binding looks for changes once a second
  await sameScene([ann, bob]);
  assert.equal((await history()).length, known);
});

it('a program clears the drawing, and people go on', async () => {
  await ann.add(shape('cleared'));
  await sameScene([ann, bob]);
  const removes = {};
  for (const { origin, seq } of await history()) removes[origin] = [[1, seq]];
  const broken = { type: 'freedraw', version: 1, versionNonce: 1 };
  const sound = { ...broken, id: 'b', x: 1, y: 1, width: 1, height: 1, points: [[0, 0], [1, 1]] };
  for (const stroke of [{ removes }, { data: { e: { ...broken, id: 'a' } } }, { data: { e: sound } }]) {
    await post(node, `drawing_${BOARD}`, stroke);
  }
  for (const window of [ann, bob]) await window.when('a stand-in and the sound line', (elements) => elements.map(({ id }) => id).join() === 'a,b');
  await bob.draw('o', [300, 300], [400, 400]);
  assert.deepEqual((await sameScene([ann, bob])).map(({ type }) => type).sort(), ['ellipse', 'freedraw', 'rectangle']);
});

it('a name that is too long is explained', async () => {
  const page = await ann.context.newPage();
  await page.goto(`${node.http}/?board=${'x'.repeat(200)}`);
  await page.getByText('the name in it is too long').waitFor();
  await page.close();
});
