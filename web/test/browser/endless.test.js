// The board without an edge: moving, zooming, and what the window shows then.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { until } from '../../../tests/e2e/support/process.mjs';
import { Fixture, draw, scribble, shown, showsAll, state, strokes, when } from './fixture.mjs';

const fixture = new Fixture();
before(() => fixture.start());
after(() => fixture.stop());

const place = (page) => page.evaluate(() => window.inkmesh.view.place);
const look = (page, to) => page.evaluate((next) => window.inkmesh.view.set(next), to);
const wheel = (page, x, y, ctrlKey = false) =>
  page.evaluate((init) => document.getElementById('stage').dispatchEvent(new WheelEvent('wheel', init)), {
    deltaX: x,
    deltaY: y,
    ctrlKey,
    clientX: 500,
    clientY: 300,
    bubbles: true,
    cancelable: true,
  });

test('after changes, movements and zooms, the window shows the same as that of a new page', async () => {
  let state = 5;
  const random = (n) => {
    state = (Math.imul(state, 1103515245) + 12345) & 0x7fffffff;
    return (state >> 8) % n;
  };
  const channel = 'drawing_moves';
  const page = await fixture.show(0, 'moves');
  let seq = 0;
  for (let round = 0; round < 30; ++round) {
    for (let i = random(12); i >= 0; --i) {
      const [x, y] = [random(3_000) - 700, random(2_000) - 500];
      const p = Array.from({ length: 12 }, (_, k) => [x + k * 25, y + Math.sin(k + i) * 60]);
      const data = {
        t: random(9) ? 'pen' : 'erase',
        c: ['#e5383b', '#1c1e26', '#2a9d5c'][random(3)],
        w: 3 + random(30),
        p,
      };
      // Some are older than strokes that are painted already.
      const ts = 1_000_000 + round * 1_000 - random(4) * random(3_000);
      fixture.cluster.append(channel, { origin: 'ws1~00000001', client: 'bob', op: ++seq, data, ts });
      const gone = 1 + random(seq);
      const removes = { 'ws1~00000001': [[gone, gone]] };
      if (random(4) === 0) fixture.cluster.append(channel, { origin: 'ws2~00000001', client: 'eve', op: seq, removes });
    }
    if (random(3)) await wheel(page, random(800) - 400, random(600) - 300);
    else await wheel(page, 0, random(500) - 250, true);
    await page.waitForTimeout(random(40));
  }
  const count = await when(
    page,
    (all) => {
      const { cursor, strokes: drawn } = window.inkmesh.board.state();
      return Object.values(cursor).reduce((sum, last) => sum + last, 0) === all && drawn;
    },
    fixture.cluster.channel(channel).strokes.length,
  );
  const fresh = await fixture.show(1, 'moves');
  await showsAll(fresh, count);
  for (const to of [await place(page), { x: -300, y: -200, scale: 0.4 }, { x: 400, y: 300, scale: 2.7 }]) {
    await look(page, to);
    await look(fresh, to);
    assert.equal(await shown(page), await shown(fresh), JSON.stringify(to));
  }
  assert.deepEqual([...page.faults, ...fresh.faults], []);
});

test('a new line is visible all the time, also while a drawing slowly becomes sharp after a zoom', async () => {
  for (let i = 0; i < 100; ++i) {
    const p = Array.from({ length: 30 }, (_, k) => [((i * 977) % 1_500) + k * 3, ((i * 613) % 400) + Math.sin(k) * 9]);
    const data = { t: 'pen', c: '#1c1e26', w: 6, p };
    fixture.cluster.append('drawing_dense', { origin: 'ws1~00000001', client: 'bob', op: i + 1, data });
  }
  const page = await fixture.show(0, 'dense');
  await showsAll(page, 100);
  await shown(page);
  await page.keyboard.press('3');
  const { frames, missing } = await page.evaluate(async () => {
    const { view, board } = window.inkmesh;
    const frame = () => new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve)));
    // Painting looks at the clock after each stroke. So each takes 2 ms, however fast this machine is.
    const now = performance.now.bind(performance);
    let looks = 0;
    performance.now = () => now() + 2 * ++looks;
    view.set({ x: 0, y: 0, scale: 0.9 });
    await frame();
    await frame();
    board.draw({ color: '#ff0000', width: 20 }, [[300, 700], [500, 700]]); // prettier-ignore
    const context = document.getElementById('picture').getContext('2d');
    const seen = { frames: 0, missing: 0 };
    do {
      await frame();
      ++seen.frames;
      const [red, , , alpha] = context.getImageData(360, 630, 1, 1).data;
      if (red < 200 || alpha === 0) ++seen.missing;
    } while (!board.state().painted);
    return seen;
  });
  assert.ok(frames > 3, 'painting takes some frames');
  assert.equal(missing, 0, `in ${frames} frames`);
});

test('a line looks the same anywhere on the board, and a button shows everything', async () => {
  const page = await fixture.show(0, 'far');
  for (const far of [0, -5_000_064, 8_960_000]) {
    await look(page, { x: far, y: far, scale: 4 });
    await scribble(page, [[300, 300], [420, 380], [500, 310], [640, 400]]); // prettier-ignore
    await shown(page);
    const different = await page.evaluate(() => {
      const canvas = document.getElementById('picture');
      const { data } = canvas.getContext('2d').getImageData(0, 0, canvas.width, canvas.height);
      window.first ??= data;
      return data.reduce((count, value, i) => count + (Math.abs(value - window.first[i]) > 8), 0);
    });
    assert.ok(different < 40, `${different} values of pixels are different at ${far}`);
  }
  await showsAll(page, 3);
  await page.locator('#clear').click();
  await page.locator('dialog .danger').click();
  await showsAll(page, 0);
  await draw(page, [[20_000, 20_000], [21_000, 20_500]]); // prettier-ignore
  await draw(page, [[-20_000, 0], [-21_000, 10]]); // prettier-ignore
  await page.locator('#all').click();
  await until('both lines are in the window', async () => {
    const { x, y, scale } = await place(page);
    return x < -21_000 && y < 0 && x + 1_280 / scale > 21_000 && y + 800 / scale > 20_500;
  });
});

test('a click on a name leads to the person, whose pointer is visible at the edge before', async () => {
  const page = await fixture.show(0, 'people');
  const other = await fixture.show(1, 'people');
  await look(other, { x: 50_000, y: -50_000, scale: 1 });
  // Signals may be lost.
  await until('the pointer is known', async () => {
    const { pointers } = await state(page);
    if (`${pointers[0]?.at}` === '50400,-49600') return true;
    await other.mouse.move(400, 400);
    return false;
  });
  const { x, y } = await page.locator('.pointer').boundingBox();
  assert.ok(x > 1_200 && y < 60, `${x} ${y}`);
  await page.locator('#avatars').click();
  await page.locator('.person').nth(1).click();
  const there = { x: 50_400 - 640, y: -49_600 - 400, scale: 1 };
  await until('the flight ends at the pointer', async () => isDeepStrictEqual(await place(page), there));
});

test('Space and the mouse, the wheel and the middle button move the board; Ctrl and the wheel zoom at the pointer', async () => {
  const page = await fixture.show(0, 'moving');
  const start = await place(page);
  const drag = async (options) => {
    await page.mouse.move(400, 300);
    await page.mouse.down(options);
    await page.mouse.move(450, 320);
    await page.mouse.up(options);
  };
  await drag({ button: 'middle' });
  await page.keyboard.down(' ');
  await drag();
  await page.keyboard.up(' ');
  await wheel(page, 10, 20);
  assert.deepEqual(await place(page), { x: start.x - 90, y: start.y - 20, scale: 1 });
  const under = () => page.evaluate(() => window.inkmesh.view.toBoard(500, 300).map(Math.round));
  const before = await under();
  await wheel(page, 0, -400, true);
  assert.ok((await place(page)).scale > 2);
  assert.deepEqual(await under(), before);
  assert.deepEqual(await strokes(page), []);
});
