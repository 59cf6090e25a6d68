// People draw together on the Excalidraw boards of several nodes, while nodes and connections fail.
import assert from 'node:assert/strict';
import { after, afterEach, before, it } from 'node:test';
import { BoardWindow, allHold, sameScene, sameSceneWhen, shape, storedElements } from '../support/board.mjs';
import { launch } from '../support/browser.mjs';
import { Cluster } from '../support/cluster.mjs';
import { until } from '../support/process.mjs';

const RED = '#e03131';

let cluster;
let browser;
let ann;
let bob;
before(async () => {
  cluster = await Cluster.start({ relayed: true });
  browser = await launch();
  [ann, bob] = [await BoardWindow.lean(browser), await BoardWindow.lean(browser)];
});
afterEach(async () => {
  for (const relay of cluster.links.flatMap(({ relays }) => relays)) relay.heal();
  await Promise.all([ann.leave(), bob.leave()]);
  assert.deepEqual([ann.elsewhere, bob.elsewhere], [[], []]);
  await cluster.ready();
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
});

/** The page stays with its node, also if that answers late. */
const show = (window, i, board) => window.show(cluster.nodes[i].http, board, { query: '&stay=1' });
const openBoth = (board, nodeOfBob = 2) => Promise.all([show(ann, 0, board), show(bob, nodeOfBob, board)]);

it('shapes, lines and texts of two people are the same for a third who comes later', async () => {
  await openBoth('shapes');
  await ann.draw('r', [300, 300], [450, 400]);
  await bob.draw('o', [600, 300], [750, 420]);
  await ann.draw('p', [300, 500], [400, 550], [500, 500], [600, 560]);
  await bob.draw('a', [460, 350], [590, 350]);
  await ann.write('together', [800, 600]);
  const scene = await allHold([ann, bob], 5);
  assert.deepEqual(scene.map(({ type }) => type).sort(), ['arrow', 'ellipse', 'freedraw', 'rectangle', 'text']);
  const cleo = await show(bob, 1, 'shapes'); // the browser has kept nothing for the address of this node
  assert.deepEqual(await sameScene([ann, cleo]), scene);
  await until('one stroke for each element', async () => (await storedElements(cluster.nodes[1], 'shapes')).length === scene.length);
});

it('a partition in which both sides move the same shape', async () => {
  await openBoth('partition');
  await ann.add(shape('box'));
  await allHold([ann, bob], 1);
  const alone = cluster.nodes[2];
  const relays = cluster.between([alone]);
  for (const relay of relays) relay.cut();
  await until('the node knows that it is alone', async () => (await alone.status()).peers.every(({ state }) => state !== 'up'));
  for (const [window, key] of [[ann, 'ArrowUp'], [bob, 'ArrowDown']]) {
    await window.select('box');
    for (let i = 0; i < 2; ++i) await window.page.keyboard.press(key);
  }
  await bob.change('box', { strokeColor: RED });
  await bob.add(shape('other', { x: 600 }));
  await Promise.all([ann.saved(), bob.handedOver()]);
  for (const relay of relays) relay.heal();
  const box = (await allHold([ann, bob], 2)).find(({ id }) => id === 'box');
  assert.equal(box.strokeColor, RED, 'only one of them has changed the colour');
});

it('a new shape that is moved offline keeps the colour that somebody else gives it', async () => {
  await openBoth('new', 0);
  // Bob sees the shape, but Ann gets no acknowledgement.
  const relays = cluster.between([cluster.nodes[0]]);
  for (const relay of relays) relay.cut();
  await ann.add(shape('box'));
  await ann.handedOver();
  const [{ x }] = await bob.holds(1);
  await ann.context.setOffline(true);
  try {
    await ann.select('box');
    for (let i = 0; i < 2; ++i) await ann.page.keyboard.press('ArrowRight');
    await bob.change('box', { strokeColor: RED });
    await Promise.all([ann.handedOver(), bob.handedOver()]);
  } finally {
    await ann.context.setOffline(false);
  }
  for (const relay of relays) relay.heal();
  await sameSceneWhen([ann, bob], 'both changes are there', ([box]) => box.strokeColor === RED && box.x > x);
});

it('a reload in the middle of a drag keeps the shape where it is', async () => {
  await openBoth('reload');
  await ann.add(shape('box'));
  const [{ x }] = await allHold([ann, bob], 1);
  await ann.select('box');
  const [left, top] = await ann.place('box');
  await ann.page.mouse.move(left, top);
  await ann.page.mouse.down();
  await ann.page.mouse.move(left + 200, top, { steps: 2 });
  await bob.when('the other person sees it move', ([box]) => box.x > x + 100);
  await ann.reload();
  await ann.page.mouse.up();
  await sameSceneWhen([ann, bob], 'it is where it was dragged', ([box]) => box?.x > x + 100);
});

it('undo takes back only own changes, and keeps what others did to the same shape', async () => {
  await openBoth('undo');
  await ann.add(shape('box'));
  await bob.add(shape('other', { x: 600 }));
  const boxOf = (scene) => scene.find(({ id }) => id === 'box');
  const { x, y } = boxOf(await allHold([ann, bob], 2));
  const move = async (window, right, down) => {
    const [left, top] = await window.place('box');
    await window.select('box');
    await window.drag([left, top], [left + right, top + down]);
    return boxOf(await sameScene([ann, bob]));
  };
  await move(ann, 100, 0);
  const moved = await move(bob, 0, 50);
  assert.ok(moved.x > x && moved.y > y);
  await ann.page.keyboard.press('Control+z');
  const scene = await sameScene([ann, bob]);
  assert.equal(boxOf(scene).x, x, 'the own step is taken back');
  assert.ok(boxOf(scene).y > y, "the other person's stays");
  assert.equal(scene.length, 2);
});

it('undo and redo leave what somebody else has changed since', async () => {
  await openBoth('undo2');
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
    const [box, ...others] = await press(keys, 5);
    assert.deepEqual([box?.strokeColor, others], ['green', []], keys);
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
  const [box, ...others] = await press('Control+z', 5);
  assert.deepEqual([box?.strokeColor, box?.x, others], ['orange', x, []]);
});

it('undo leaves a label that somebody else has written, and the shape around it', async () => {
  await openBoth('label');
  const { keyboard } = ann.page;
  await ann.draw('r', [300, 300], [450, 400]);
  await keyboard.press('Enter');
  await ann.type('draft');
  await keyboard.press('Escape');
  const { id } = (await sameScene([ann, bob])).find(({ type }) => type === 'text');
  await bob.change(id, { text: 'final', originalText: 'final' });
  const parts = async () => (await sameScene([ann, bob])).map((element) => [element.text, element.containerId, element.boundElements]);
  const written = await parts();
  for (let i = 0; i < 5; ++i) await keyboard.press('Control+z');
  assert.deepEqual(await parts(), written);
});
