// People draw together on the Excalidraw boards of several nodes, while nodes and connections fail.
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { BoardWindow, sameScene, storedNow } from '../support/board.mjs';
import { launch } from '../support/browser.mjs';
import { Cluster } from '../support/cluster.mjs';
import { sleep, until } from '../support/process.mjs';

let cluster;
let browser;
before(async () => {
  cluster = await Cluster.start({ relayed: true });
  browser = await launch();
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
});

const open = (i, board, options) => BoardWindow.open(browser, cluster.nodes[i].http, board, options);

/** Numbers from 0 to 1 that depend only on the seed. */
function randomFrom(seed) {
  let state = seed;
  return () => {
    state = (Math.imul(state, 1664525) + 1013904223) >>> 0;
    return state / 2 ** 32;
  };
}

/** One change as a person makes it, with mouse or keyboard. */
async function act(window, random) {
  const { keyboard } = window.page;
  const place = () => [250 + Math.floor(random() * 700), 150 + Math.floor(random() * 500)];
  const [choice, from, to, which] = [random(), place(), place(), random()];
  const scene = (await window.scene()).map((element) => JSON.parse(element));
  const { id } = scene[Math.floor(which * scene.length)] ?? {};
  if (!id || choice < 0.35) {
    await window.draw(['r', 'o', 'd', 'a', 'p'][Math.floor(which * 5)], from, to);
    return;
  }
  await keyboard.press('Escape');
  await window.select(id);
  if (choice < 0.5) for (let i = 0; i < 8; ++i) await keyboard.press('ArrowLeft');
  else if (choice < 0.6) await keyboard.press('Control+d');
  else if (choice < 0.7) await keyboard.press('Delete');
  else if (choice < 0.8) await keyboard.press(which < 0.5 ? 'Control+[' : 'Control+]');
  else if (choice < 0.95) await keyboard.press('Control+z');
  else await keyboard.press('Control+Shift+z');
  await sleep(50);
}

async function closeAll(...windows) {
  for (const window of windows) {
    assert.deepEqual(window.errors, []);
    assert.deepEqual(window.elsewhere, []);
    await window.close();
  }
}

it('shapes, lines and texts of two people are the same for a third who comes later', async () => {
  const [ann, bob] = [await open(0, 'shapes'), await open(1, 'shapes')];
  await ann.draw('r', [300, 300], [450, 400]);
  await bob.draw('o', [600, 300], [750, 420]);
  await ann.draw('p', [300, 500], [400, 550], [500, 500], [600, 560]);
  await bob.draw('a', [460, 350], [590, 350]);
  await ann.page.keyboard.press('Escape');
  await ann.page.keyboard.press('t');
  await ann.page.mouse.click(800, 600);
  await ann.page.keyboard.type('together');
  await ann.page.keyboard.press('Escape');
  const scene = await sameScene([ann, bob]);
  assert.deepEqual(scene.map(({ type }) => type).sort(), ['arrow', 'ellipse', 'freedraw', 'rectangle', 'text']);
  const cleo = await open(2, 'shapes');
  assert.deepEqual(await sameScene([ann, cleo]), scene);
  const { strokes } = await cluster.nodes[2].history('drawing_shapes');
  assert.equal(storedNow(strokes).length, scene.length, 'one stroke for each element');
  await closeAll(ann, bob, cleo);
});

it('two people edit at random while a node is killed, started again, and a window is offline', async () => {
  const seed = Number(process.env.INKMESH_SEED ?? Math.floor(Math.random() * 1e9));
  console.log(`INKMESH_SEED=${seed} repeats the actions`);
  const random = randomFrom(seed);
  const actions = Number(process.env.INKMESH_BOARD_ACTIONS ?? 30);
  const windows = [await open(0, 'random'), await open(1, 'random')];
  const [ann, bob] = windows;
  for (let i = 0; i < actions; ++i) {
    if (i === Math.floor(actions * 0.2)) await cluster.nodes[0].kill();
    if (i === Math.floor(actions * 0.4)) cluster.nodes[0].start();
    if (i === Math.floor(actions * 0.5)) await bob.disconnect();
    if (i === Math.floor(actions * 0.8)) await bob.connect();
    await Promise.all(windows.map((window) => act(window, random)));
  }
  await cluster.ready();
  const scene = await sameScene([ann, bob]);
  const cleo = await open(2, 'random');
  assert.deepEqual(await sameScene([ann, cleo]), scene);
  await closeAll(ann, bob, cleo);
});

it('a partition in which both sides move the same shape', async () => {
  const [ann, bob] = [await open(0, 'partition'), await open(2, 'partition')];
  await ann.draw('r', [300, 300], [450, 400]);
  const [{ id }] = await sameScene([ann, bob]);
  const relays = cluster.between([cluster.nodes[2]]);
  for (const relay of relays) relay.cut();
  await sleep(1_500);
  for (const [window, key] of [[ann, 'ArrowUp'], [bob, 'ArrowDown']]) {
    await window.select(id);
    for (let i = 0; i < 5; ++i) await window.page.keyboard.press(key);
  }
  await bob.change(id, { strokeColor: '#e03131' });
  await bob.draw('o', [600, 300], [700, 400]);
  await sleep(500);
  for (const relay of relays) relay.heal();
  const scene = await sameScene([ann, bob]);
  assert.equal(scene.length, 2);
  assert.equal(scene.find((element) => element.id === id).strokeColor, '#e03131', 'only one of them has changed the colour');
  await closeAll(ann, bob);
});

it('a new shape that is moved offline keeps the colour that somebody else gives it', async () => {
  const [ann, bob] = [await open(0, 'new'), await open(0, 'new')];
  // Bob sees the shape, but Ann gets no acknowledgement.
  const relays = cluster.between([cluster.nodes[0]]);
  for (const relay of relays) relay.cut();
  await ann.draw('r', [300, 300], [450, 400]);
  await until('Bob sees it', async () => (await bob.scene()).length === 1);
  const [{ id, x }] = (await bob.scene()).map((element) => JSON.parse(element));
  await ann.page.context().setOffline(true);
  await ann.select(id);
  for (let i = 0; i < 5; ++i) await ann.page.keyboard.press('ArrowRight');
  await bob.change(id, { strokeColor: '#e03131' });
  await sleep(500);
  await ann.page.context().setOffline(false);
  for (const relay of relays) relay.heal();
  const both = async () => {
    const [element] = await sameScene([ann, bob]);
    return element.strokeColor === '#e03131' && element.x > x;
  };
  await until('both changes are there', both);
  await closeAll(ann, bob);
});

it('a reload in the middle of a drag keeps the shape where it is', async () => {
  const [ann, bob] = [await open(0, 'reload'), await open(1, 'reload')];
  await ann.draw('r', [300, 300], [450, 400]);
  const [{ id, x }] = await sameScene([ann, bob]);
  await ann.select(id);
  const [left, top] = await ann.place(id);
  await ann.page.mouse.move(left, top);
  await ann.page.mouse.down();
  await ann.page.mouse.move(left + 200, top, { steps: 8 });
  await until('the other person sees it move', async () => JSON.parse((await bob.scene())[0]).x > x + 100);
  await ann.page.reload();
  await ann.live();
  const [moved] = await sameScene([ann, bob]);
  assert.ok(moved.x > x + 100, `${x} -> ${moved.x}`);
  await closeAll(ann, bob);
});

it('undo takes back only own changes, and keeps what others did to the same shape', async () => {
  const [ann, bob] = [await open(0, 'undo'), await open(1, 'undo')];
  await ann.draw('r', [300, 300], [450, 400]);
  await bob.draw('o', [600, 300], [750, 420]);
  const before = await sameScene([ann, bob]);
  const { id, x, y } = before.find(({ type }) => type === 'rectangle');
  const [left, top] = await ann.place(id);
  await ann.select(id);
  await ann.drag([left, top], [left + 100, top]);
  await sameScene([ann, bob]);
  await bob.select(id);
  await bob.drag([left + 100, top], [left + 100, top + 50]);
  assert.ok((await sameScene([ann, bob])).every((element) => element.id !== id || (element.x > x && element.y > y)));
  await ann.page.keyboard.press('Control+z');
  const after = await sameScene([ann, bob]);
  const rectangle = after.find((element) => element.id === id);
  assert.equal(rectangle.x, x, 'the own step is taken back');
  assert.ok(rectangle.y > y, "the other person's stays");
  assert.equal(after.length, 2);
  await closeAll(ann, bob);
});

it('undo and redo leave what somebody else has changed since', async () => {
  const [ann, bob] = [await open(0, 'undo2'), await open(1, 'undo2')];
  const { keyboard } = ann.page;
  const press = async (keys, times = 1) => {
    for (let i = 0; i < times; ++i) await keyboard.press(keys);
    return sameScene([ann, bob]);
  };
  const paint = async (window, id, strokeColor) => {
    await window.change(id, { strokeColor });
    await sameScene([ann, bob]);
  };
  await ann.draw('r', [300, 300], [450, 400]);
  const [{ id, x }] = await sameScene([ann, bob]);
  await paint(ann, id, 'red');
  await paint(bob, id, 'green');
  for (const keys of ['Control+z', 'Control+Shift+z']) {
    const [shape, ...others] = await press(keys, 5);
    assert.deepEqual([shape?.strokeColor, others], ['green', []], keys);
  }

  await paint(ann, id, 'blue');
  await ann.page.getByTestId('button-undo').click();
  assert.equal((await sameScene([ann, bob]))[0].strokeColor, 'green', 'the own step after it is taken back');
  await ann.page.getByTestId('button-redo').click();
  assert.equal((await sameScene([ann, bob]))[0].strokeColor, 'blue');

  await ann.select(id);
  await press('ArrowRight', 3); // the editor records this step together with the next one
  await paint(bob, id, 'orange');
  await ann.draw('o', [600, 300], [700, 400]);
  await sameScene([ann, bob]);
  const [shape, ...others] = await press('Control+z', 5);
  assert.deepEqual([shape?.strokeColor, shape?.x, others], ['orange', x, []]);
  await closeAll(ann, bob);
});

it('undo leaves a label that somebody else has written, and the shape around it', async () => {
  const [ann, bob] = [await open(0, 'label'), await open(1, 'label')];
  const { keyboard } = ann.page;
  await ann.draw('r', [300, 300], [450, 400]);
  await keyboard.press('Enter');
  await keyboard.type('draft');
  await keyboard.press('Escape');
  const { id } = (await sameScene([ann, bob])).find(({ type }) => type === 'text');
  await bob.change(id, { text: 'final', originalText: 'final' });
  const parts = async () => (await sameScene([ann, bob])).map((element) => [element.text, element.containerId, element.boundElements]);
  const written = await parts();
  for (let i = 0; i < 5; ++i) await keyboard.press('Control+z');
  assert.deepEqual(await parts(), written);
  await closeAll(ann, bob);
});
