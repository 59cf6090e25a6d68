import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { after, before, test } from 'node:test';
import { until } from '../../../tests/e2e/support/process.mjs';
import {
  Fixture,
  draw,
  inked,
  live,
  nodeOf,
  picture,
  scribble,
  shown,
  showsAll,
  state,
  strokes,
  wave,
  when,
} from './fixture.mjs';

const fixture = new Fixture();
before(() => fixture.start());
after(() => fixture.stop());

test('two windows at two nodes show the same picture', async () => {
  const a = await fixture.show(0, 'two', { query: '&stay=1' });
  const b = await fixture.show(1, 'two', { query: '&stay=1' });
  assert.deepEqual([await nodeOf(a), await nodeOf(b)], ['ws1', 'ws2']);
  await scribble(a, wave(300, 300));
  await scribble(b, wave(350, 320));
  for (const key of ['3', ']']) await a.keyboard.press(key);
  await scribble(a, wave(400, 340));
  await showsAll(a, 3);
  await showsAll(b, 3);
  const order = (page) => strokes(page).then((list) => list.map(({ origin, seq }) => `${origin} ${seq}`));
  assert.deepEqual(await order(a), await order(b));
  assert.equal(await picture(a), await picture(b));
  assert.ok((await inked(a)) > 100);
  const before = await shown(a);
  assert.equal(before, await shown(b));
  await when(a, () => history.state); // the page remembers its place
  await a.reload();
  await live(a);
  assert.equal(await shown(a), before, 'the same after a reload');
  assert.deepEqual([...a.faults, ...b.faults], []);
});

test('a reload in the middle of a line keeps what was drawn; the page loads everything from its own node', async () => {
  const page = await fixture.show(0, 'reload');
  await scribble(page, wave(300, 300), { lift: false });
  await page.reload();
  await page.mouse.up();
  await live(page);
  await showsAll(page, 1);
  assert.ok((await inked(page)) > 100);
  const [own, ...others] = fixture.cluster.nodes.map(({ address }) => address);
  // After a slow handshake, or some seconds without a connection, the page asks other nodes why.
  const isProbe = ({ host, pathname }) => others.includes(host) && ['/welcome', '/readyz'].includes(pathname);
  assert.deepEqual([...new Set(page.requested.filter((url) => !isProbe(url)).map(({ host }) => host))], [own]);
});

test('names in any script are different boards', async () => {
  for (const name of ['会议', 'Черновик']) {
    const page = await fixture.show(0, name);
    await scribble(page, wave(300, 300));
    await showsAll(page, 1);
    assert.equal(new URL(page.url()).searchParams.get('board'), name);
  }
});

test('other windows show the line and the pointer while it is being drawn', async () => {
  const a = await fixture.show(0, 'lines');
  const b = await fixture.show(1, 'lines');
  const empty = await shown(b);
  await scribble(a, wave(300, 300), { lift: false });
  // Signals may be lost, and a line that rests disappears.
  let moves = 0;
  await until('the line and the pointer are visible', async () => {
    await a.mouse.move(550, 300 + (++moves % 2) * 50);
    return (await state(b)).lines === 1 && (await b.locator('.pointer').isVisible()) && (await shown(b)) !== empty;
  });
  assert.equal((await state(b)).strokes, 0);
  await a.mouse.up();
  await showsAll(b, 1);
  await when(b, () => window.inkmesh.board.state().lines === 0);
  assert.notEqual(await shown(b), empty);
});

test('the list of people shows their names', async () => {
  const a = await fixture.show(0, 'people');
  const b = await fixture.show(1, 'people');
  await when(a, () => document.querySelectorAll('#avatars .avatar').length === 2);
  await b.locator('#avatars').click();
  await b.locator('#name').fill('Zoë <b>');
  await b.locator('#name').press('Enter');
  await when(a, () => document.querySelector('#list').textContent.includes('Zoë <b>'));
  await b.goto('about:blank');
  await when(a, () => document.querySelectorAll('#avatars .avatar').length === 1);
});

test('late strokes are painted in their place', async () => {
  const a = await fixture.show(0, 'late');
  const channel = 'drawing_late';
  const data = (i) => ({
    t: i % 5 === 4 ? 'erase' : 'pen',
    c: ['#e5383b', '#2667ff', '#2a9d5c'][i % 3],
    w: 10 + (i % 4) * 12,
    p: Array.from({ length: 12 }, (_, k) => [
      300 + ((i * 37) % 400) + k * 25,
      200 + ((i * 91) % 500) + Math.sin(k + i) * 60,
    ]),
  });
  for (let i = 0; i < 90; ++i) {
    // Every seventh stroke is older than the ones that are painted already, as after a network failure.
    const late = i % 7 === 6;
    const ts = 1_000_000 + (late ? i - 5 - ((i * 13) % Math.max(i - 5, 1)) : i) * 10 + (late ? 5 : 0);
    fixture.cluster.append(channel, {
      origin: late ? 'ws9~late0000' : 'ws1~00000001',
      client: late ? 'eve' : 'bob',
      op: i + 1,
      data: data(i),
      ts,
    });
    if (i % 30 === 0) await showsAll(a, i + 1);
  }
  await showsAll(a, 90);
  const b = await fixture.show(1, 'late');
  await showsAll(b, 90);
  assert.equal(await picture(a), await picture(b));
  const sorted = await strokes(a);
  assert.ok(sorted.every(({ ts }, i) => i === 0 || ts >= sorted[i - 1].ts));
});

test('a lower copy of a stroke moves it', async () => {
  const a = await fixture.show(0, 'copies');
  const channel = 'drawing_copies';
  const line = (color, y) => ({ t: 'pen', c: color, w: 40, p: [[300, y], [900, 700 - y]] }); // prettier-ignore
  const put = (origin, client, op, data, ts) => fixture.cluster.append(channel, { origin, client, op, data, ts });
  put('ws1~00000001', 'bob', 1, line('#e5383b', 200), 20);
  put('ws1~00000001', 'ann', 1, line('#2667ff', 500), 30);
  await showsAll(a, 2);
  const above = await picture(a);
  put('ws2~00000001', 'ann', 1, line('#2667ff', 500), 10);
  await when(a, () => window.inkmesh.board.strokes()[0].client === 'ann');
  assert.equal((await strokes(a)).length, 2);
  assert.notEqual(await picture(a), above);
  const b = await fixture.show(1, 'copies');
  assert.equal(await picture(b), await picture(a));
});

test('strokes with invalid data are ignored', async () => {
  const page = await fixture.show(0, 'nonsense');
  const nonsense = [
    null,
    1,
    'x',
    [],
    {},
    { t: 'pen' },
    { t: 'pen', c: 'red', w: 1, p: [[1, 1]] },
    { t: 'pen', c: '#000000', w: 1, p: [[1e300, 1]] },
  ];
  for (const [i, data] of nonsense.entries()) {
    fixture.cluster.append('drawing_nonsense', { origin: 'ws1~00000001', client: 'eve', op: i + 1, data });
  }
  await showsAll(page, nonsense.length);
  assert.ok((await strokes(page)).every(({ drawable }) => !drawable));
  await scribble(page, wave(300, 300));
  await showsAll(page, nonsense.length + 1);
  assert.ok((await inked(page)) > 100);
  assert.deepEqual(page.faults, []);
});

test('a drawing with shapes of the board says so, with a link, also when it has lines', async () => {
  const put = (op, data) =>
    fixture.cluster.append('drawing_shapes', { origin: 'ws1~00000001', client: 'eve', op, data });
  put(1, { e: { id: 'a', type: 'rectangle' } });
  put(2, { f: { id: 'b' } });
  const page = await fixture.show(0, 'shapes', { query: '&stay=1' });
  const link = page.locator('#elsewhere a');
  await link.waitFor();
  assert.equal(await link.evaluate(({ href }) => href), `${new URL('/', page.url())}?board=shapes&stay=1`);
  await scribble(page, wave(300, 300));
  await showsAll(page, 3);
  assert.ok(await link.isVisible());
  await page.locator('#elsewhere button').click();
  await link.waitFor({ state: 'hidden' });
});

test('one finger draws, two fingers move the sheet', async () => {
  const page = await fixture.open(2, 'touch', {
    viewport: { width: 390, height: 780 },
    hasTouch: true,
    isMobile: true,
  });
  const session = await page.context().newCDPSession(page);
  const touch = (type, ...points) =>
    session.send('Input.dispatchTouchEvent', { type, touchPoints: points.map(([x, y], id) => ({ x, y, id })) });
  await touch('touchStart', [100, 300]);
  for (let i = 1; i <= 4; ++i) await touch('touchMove', [100 + i * 25, 300 + i * 15]);
  await touch('touchEnd');
  await showsAll(page, 1);
  const before = await page.evaluate(() => window.inkmesh.view.place);
  await touch('touchStart', [150, 350]);
  await touch('touchStart', [150, 350], [250, 450]);
  for (let i = 1; i <= 4; ++i) await touch('touchMove', [150 - i * 10, 350 - i * 10], [250 + i * 10, 450 + i * 10]);
  await touch('touchEnd');
  assert.ok((await page.evaluate(() => window.inkmesh.view.place)).scale > 1.5 * before.scale);
  assert.equal((await state(page)).strokes, 1, 'two fingers draw nothing');
  assert.equal((await state(page)).waiting, 0);
  assert.deepEqual(page.faults, []);
  await page.context().close();
});

test('a stylus draws with its pressure, beside a hand that rests on the screen', async () => {
  const page = await fixture.open(0, 'stylus', { hasTouch: true });
  const session = await page.context().newCDPSession(page);
  const touch = (type, ...touchPoints) => session.send('Input.dispatchTouchEvent', { type, touchPoints });
  const stylus = (type, x, force) =>
    session.send('Input.dispatchMouseEvent', {
      type,
      x,
      y: 300,
      button: 'left',
      buttons: 1,
      force,
      pointerType: 'pen',
    });
  const before = await page.evaluate(() => window.inkmesh.view.place);
  await touch('touchStart', { x: 700, y: 600 });
  await touch('touchMove', { x: 704, y: 603 });
  await stylus('mousePressed', 300, 0.2);
  for (let i = 1; i <= 10; ++i) {
    await stylus('mouseMoved', 300 + i * 20, 0.2 + i * 0.05);
    await touch('touchMove', { x: 704 + i, y: 603 });
  }
  await stylus('mouseReleased', 500, 0);
  await touch('touchEnd');
  await showsAll(page, 1);
  const [{ data }] = fixture.cluster.channel('drawing_stylus').strokes;
  const pressures = data.p.map(([, , pressure]) => pressure);
  assert.ok(pressures.length >= 10 && pressures[0] < 0.3 && Math.max(...pressures) > 0.6, JSON.stringify(data));
  assert.deepEqual(await page.evaluate(() => window.inkmesh.view.place), before);
  await page.context().close();
});

test('drawing with the keyboard', async () => {
  const page = await fixture.show(0, 'keys');
  await page.keyboard.press('Tab');
  await page.keyboard.press('Enter');
  for (let i = 0; i < 3; ++i) await page.keyboard.press('ArrowRight');
  for (let i = 0; i < 2; ++i) await page.keyboard.press('Shift+ArrowDown');
  await page.keyboard.press('Enter');
  await showsAll(page, 1);
  assert.ok((await inked(page)) > 100);
  await page.keyboard.press('Enter');
  await page.keyboard.press('ArrowLeft');
  await page.keyboard.press('Escape');
  assert.equal((await state(page)).waiting, 0, 'Escape cancels the line');
});

test('a very long line is published as several strokes', async () => {
  const page = await fixture.show(0, 'long');
  const points = Array.from({ length: 4_500 }, (_, i) => [
    800 + Math.cos(i / 50) * (i / 20),
    500 + Math.sin(i / 50) * (i / 20),
    0.5,
  ]);
  const ops = await draw(page, points, { color: '#8338ec', width: 3 });
  assert.equal(ops.length, 3);
  await showsAll(page, 3);
  const { strokes: log } = fixture.cluster.channel('drawing_long');
  for (const { data } of log) assert.ok(JSON.stringify(data).length < 64 * 1024);
});

test('a notice is visible while a part of the drawing may be missing', async () => {
  fixture.cluster.complete = false;
  const page = await fixture.show(0, 'part');
  const notice = page.locator('.mark', { hasText: 'parts may be missing' });
  await notice.waitFor();
  fixture.cluster.complete = true;
  for (const node of fixture.cluster.nodes) {
    node.deliver('drawing_part', { type: 'live', channel: 'drawing_part', cursor: {}, complete: true });
  }
  await notice.waitFor({ state: 'detached' });
});

test('the first examples of the guide and the reference work', async () => {
  const read = (part) => readFile(new URL(`../../../docs/${part}/javascript.md`, import.meta.url), 'utf8');
  const [, app] = /```html\n(.*?)```/s.exec(await read('apps'));
  const [, editing] = /```js\n(const editor.*?)```/s.exec(await read('reference'));
  const [node] = fixture.cluster.nodes;
  const ports = fixture.cluster.nodes.map(({ port }) => port).join(', ');
  const page = await fixture.newPage();
  const body = app.replace('8081, 8082, 8083', ports).replace(
    '</script>',
    `
    import { Editor } from './inkmesh.js';
    const isTouched = ({ fields }) => fields?.x < 100;
    const repaint = (strokes) => (window.shown = strokes.map(({ data }) => data));
    window.edit = () => {
      ${editing}
      window.editor = editor;
    };
  </script>`,
  );
  fixture.cluster.pages.set('/example', `${body}<link rel="icon" href="data:,">`);
  await page.goto(`http://${node.address}/example`);
  const log = fixture.cluster.channel('drawing_dots').strokes;
  for (let i = 0; log.length < 5; ++i) await scribble(page, [[100, 100], [150 + (i % 9), 150]]); // prettier-ignore
  const eve = { origin: 'ws9~00000001', client: 'eve', op: 1, removes: { [log[0].origin]: [[1, 1]] } };
  fixture.cluster.append('drawing_dots', eve);
  fixture.cluster.append('drawing_dots', {
    ...eve,
    op: 2,
    removes: undefined,
    data: { $shape: 'eve', fields: { x: 400, y: 400 } },
  });
  await when(page, () => document.querySelector('canvas').getContext('2d').getImageData(402, 402, 1, 1).data[3]);
  await page.evaluate(() => window.edit());
  assert.deepEqual(await page.evaluate(() => window.shown), [], 'redo has cleared the drawing again');
  await page.evaluate(() => window.editor.undo());
  assert.deepEqual(await page.evaluate(() => window.shown), [{ another: 'shape' }]);
  assert.deepEqual(page.faults, []);
  await page.context().close();
});
