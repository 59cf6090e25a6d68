// Undo, erasing, clearing and deleting on the page.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { keepToasts } from '../../../tests/e2e/support/browser.mjs';
import { Fixture, allKept, draw, live, picture, scribble, showsAll, state, strokes, when } from './fixture.mjs';

const fixture = new Fixture();
before(() => fixture.start());
after(() => fixture.stop());

const line = (y) => [[300, y], [400, y + 20], [700, y + 10]]; // prettier-ignore
const shown = async (page) => {
  const { strokes: drawn, notInDrawing } = await state(page);
  return drawn + notInDrawing;
};
const removals = (board) =>
  fixture.cluster.channel(`drawing_${board}`).strokes.filter(({ removes, data }) => removes && data === undefined);

/** Waits until both pages show the same `count` strokes, and compares their pixels. */
async function samePicture(a, b, count) {
  await showsAll(a, count);
  await showsAll(b, count);
  assert.equal(await picture(a), await picture(b));
}

test('undo and redo with keys and buttons, for everybody', async () => {
  const a = await fixture.show(0, 'undo');
  const b = await fixture.show(1, 'undo');
  const empty = await picture(a);
  assert.equal(await a.locator('#undo').getAttribute('aria-disabled'), 'true');
  await scribble(b, line(200));
  await scribble(a, line(300));
  await samePicture(a, b, 2);
  const both = await picture(a);
  await a.keyboard.press('Control+z');
  assert.equal(await shown(a), 1, 'it looks removed at once');
  await samePicture(a, b, 1);
  await a.keyboard.press('Control+z');
  assert.equal(await shown(a), 1, "undo leaves other people's lines");
  await a.keyboard.press('Control+Shift+z');
  await samePicture(a, b, 2);
  assert.equal(await picture(a), both);
  await a.locator('#undo').click();
  await b.locator('#undo').click();
  await samePicture(a, b, 0);
  assert.equal(await picture(a), empty);
  await a.locator('#redo').focus();
  await a.keyboard.press('Enter');
  await b.keyboard.press('Control+y');
  await samePicture(a, b, 2);
  assert.deepEqual([...a.faults, ...b.faults], []);
});

test('the eraser takes whole lines of anybody, and one undo brings back what one movement erased', async () => {
  const a = await fixture.show(0, 'eraser');
  const b = await fixture.show(1, 'eraser');
  for (const y of [200, 260, 320]) await scribble(b, line(y));
  await a.keyboard.press('3');
  await scribble(a, [[600, 180], [600, 340]]); // prettier-ignore
  await samePicture(a, b, 4);
  const all = await picture(a);
  await a.keyboard.press('e');
  await scribble(a, [[350, 150], [350, 400]]); // prettier-ignore
  await samePicture(a, b, 1);
  assert.deepEqual((await strokes(a)).map(({ client }) => client), [(await state(a)).client]); // prettier-ignore
  await a.keyboard.press('Control+z');
  await samePicture(a, b, 4);
  assert.equal(await picture(a), all, 'the lines are below the one that was drawn over them');
});

test('erasing one of many crossing lines leaves the pixels of the others', async () => {
  const channel = 'drawing_crossing';
  for (let i = 0; i < 70; ++i) {
    const p = Array.from({ length: 6 }, (_, k) => [
      ((i * 97 + k * 180) % 1500) + 40,
      ((i * 61 + k * k * 45) % 900) + 40,
    ]);
    const data = { t: i % 9 ? 'pen' : 'erase', c: ['#e5383b', '#2667ff', '#2a9d5c'][i % 3], w: 4 + (i % 5) * 3, p };
    fixture.cluster.append(channel, { origin: 'ws1~00000001', client: 'bob', op: i + 1, data });
  }
  const a = await fixture.show(0, 'crossing');
  await showsAll(a, 70);
  await picture(a);
  for (const seq of [69, 35, 2]) {
    fixture.cluster.append(channel, { origin: 'ws2~00000001', client: 'eve', op: seq, removes: { 'ws1~00000001': [[seq, seq]] } }); // prettier-ignore
  }
  await showsAll(a, 67);
  const erased = await picture(a);
  fixture.cluster.compact(channel);
  const b = await fixture.show(1, 'crossing');
  await showsAll(b, 67);
  assert.equal(await picture(b), erased, 'the same as painting the rest from the start');
  assert.deepEqual((await state(b)).violations, []);
});

test('clear, and undo it, twice', async () => {
  const a = await fixture.show(0, 'clear');
  const b = await fixture.show(1, 'clear');
  for (const y of [200, 260, 320]) await scribble(y === 260 ? a : b, line(y));
  await samePicture(a, b, 3);
  const all = await picture(a);
  await keepToasts(a);
  const clear = async () => {
    await a.locator('#clear').click();
    await a.locator('dialog', { hasText: 'for everybody' }).getByRole('button', { name: 'Clear' }).click();
    await a.locator('#toast', { hasText: 'Undo' }).waitFor();
    assert.equal(await shown(a), 0);
    await samePicture(a, b, 0);
  };
  await clear();
  await a.locator('#undo').click();
  await samePicture(a, b, 3);
  assert.equal(await picture(a), all);
  await clear();
  await a.keyboard.press('Control+z');
  await samePicture(a, b, 3);
  assert.equal(await picture(a), all);
  assert.equal(removals('clear').length, 2);
});

test('erased offline: gone at once, still gone after a reload, and gone for everybody later', async () => {
  const page = await fixture.show(0, 'away');
  await scribble(page, line(200));
  await scribble(page, line(300));
  await showsAll(page, 2);
  fixture.cluster.acking = false; // strokes are stored, but not acknowledged
  await scribble(page, line(400));
  await when(page, () => window.inkmesh.board.state().strokes === 3);
  await page.keyboard.press('Control+z');
  await page.keyboard.press('Control+z');
  assert.equal(await shown(page), 1);
  await allKept(page);
  await page.reload();
  await live(page);
  assert.equal(await shown(page), 1);
  await Promise.all(fixture.cluster.nodes.map((node) => node.kill()));
  await when(page, () => window.inkmesh.board.state().phase !== 'connected');
  await page.keyboard.press('e');
  await scribble(page, [[350, 150], [350, 400]]); // prettier-ignore
  assert.equal(await shown(page), 0);
  fixture.cluster.acking = true;
  for (const node of fixture.cluster.nodes) await node.start();
  const other = await fixture.show(1, 'away');
  await samePicture(page, other, 0);
  assert.deepEqual(page.faults, []);
});

test('with the keyboard: the eraser', async () => {
  const page = await fixture.show(0, 'hands');
  await draw(page, [[700, 500], [900, 500]]); // prettier-ignore
  await draw(page, [[100, 100], [200, 100]]); // prettier-ignore
  await showsAll(page, 2);
  await page.locator('#stage').focus();
  await page.keyboard.press('e');
  for (const key of ['Shift+ArrowDown', 'Enter', 'Shift+ArrowUp', 'Enter']) await page.keyboard.press(key);
  await showsAll(page, 1);
});

test('with a finger: the eraser, and two fingers do not erase', async () => {
  const page = await fixture.open(0, 'finger', {
    viewport: { width: 390, height: 780 },
    hasTouch: true,
    isMobile: true,
  });
  const session = await page.context().newCDPSession(page);
  const touch = (type, ...points) =>
    session.send('Input.dispatchTouchEvent', { type, touchPoints: points.map(([x, y], id) => ({ x, y, id })) });
  const move = async (from, to) => {
    await touch('touchStart', from);
    await touch('touchMove', to);
    await touch('touchEnd');
  };
  await move([100, 300], [300, 320]);
  await showsAll(page, 1);
  await page.locator('label[title^=Eraser]').tap();
  await move([200, 250], [200, 400]);
  await showsAll(page, 0);
  await page.locator('#undo').tap();
  await showsAll(page, 1);
  await touch('touchStart', [100, 300]);
  assert.equal(await shown(page), 0);
  await touch('touchStart', [100, 300], [250, 450]);
  await touch('touchEnd');
  await showsAll(page, 1);
  assert.deepEqual(page.faults, []);
  await page.context().close();
});

test('a deleted drawing closes for everybody', async () => {
  const a = await fixture.show(0, 'gone');
  const b = await fixture.show(1, 'gone');
  await scribble(a, line(200));
  await samePicture(a, b, 1);
  await a.evaluate(() => window.inkmesh.client.deleteChannel('drawing_gone'));
  for (const page of [a, b]) {
    await page.locator('#gate', { hasText: 'deleted for everybody' }).waitFor();
    assert.equal(await shown(page), 0);
    assert.equal(await page.locator('#pens').isVisible(), false);
    await page.locator('.mark', { hasText: 'Deleted' }).waitFor();
    assert.deepEqual(page.faults, []);
  }
  await b.reload();
  await b.locator('#gate', { hasText: 'deleted for everybody' }).waitFor();
});
