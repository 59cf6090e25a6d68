// node screenshots.mjs FOLDER [PICTURE...]
//
// Takes the pictures of the README and the manual: those that are named, such as share.png, or else all.
import { mkdir } from 'node:fs/promises';
import path from 'node:path';
import { launch } from './support/browser.mjs';
import { temporaryFolder } from './support/cluster.mjs';
import { startDev } from './support/dev.mjs';
import { goHome, rename, saved } from './support/pages.mjs';
import { sleep, until } from './support/process.mjs';
import { prefixOf } from './support/sign_in.mjs';

const SIZE = { width: 1280, height: 780 };

const stroke = { strokeColor: '#1e1e1e', strokeWidth: 2, roughness: 1, fillStyle: 'hachure', opacity: 100 };
const box = (type, x, y, width, height, backgroundColor, more) => ({
  type, x, y, width, height, backgroundColor, roundness: type === 'rectangle' ? { type: 3 } : null, ...more,
});
const text = (x, y, content, fontSize = 24, strokeColor = '#1e1e1e') => ({
  type: 'text', x, y, text: content, originalText: content, fontSize, fontFamily: 5, strokeColor, lineHeight: 1.25,
  width: content.length * fontSize * 0.52, height: fontSize * 1.25, textAlign: 'left', verticalAlign: 'top',
});
const line = (type, x, y, points, more) => ({ type, x, y, points, ...sizeOf(points), ...more });
const sizeOf = (points) => {
  const range = (i) => Math.max(...points.map((p) => p[i])) - Math.min(...points.map((p) => p[i]));
  return { width: range(0), height: range(1) };
};
const wave = Array.from({ length: 60 }, (_, i) => [i * 6, Math.sin(i / 4) * 12]);

const SCENE = [
  text(330, 110, 'The new garden', 36),
  line('freedraw', 330, 165, wave.slice(0, 46), { pressures: [], simulatePressure: true, strokeColor: '#2f9e44' }),
  box('rectangle', 200, 220, 240, 150, '#b2f2bb'),
  text(250, 280, 'vegetables'),
  box('ellipse', 520, 215, 210, 160, '#a5d8ff'),
  text(590, 280, 'pond'),
  box('rectangle', 200, 430, 530, 130, '#ffec99', { fillStyle: 'solid' }),
  text(240, 480, 'terrace: room for eight people'),
  box('diamond', 830, 250, 190, 190, '#ffc9c9'),
  text(885, 330, 'roses'),
  line('arrow', 735, 300, [[0, 0], [60, 10], [105, 40]], { endArrowhead: 'arrow' }),
  text(850, 480, 'more sun here?', 22, '#e03131'),
  line('arrow', 920, 475, [[0, 0], [4, -30]], { endArrowhead: 'arrow', strokeColor: '#e03131' }),
];

async function publish(url, channel, op, data, headers = {}) {
  const answer = await fetch(`${url}/channels/drawing_${channel}/strokes`, {
    method: 'POST',
    headers,
    body: JSON.stringify({ client: 'pictures', op, data }),
  });
  if (answer.status !== 201) throw new Error(await answer.text());
}

async function drawScene(url, board = 'garden', headers = {}) {
  for (const [i, element] of SCENE.entries()) {
    const known = { id: `shape-${i}`, version: 1, versionNonce: i, seed: i * 7 + 1, index: `a${i.toString(36)}` };
    await publish(url, board, i + 1, { e: { ...known, angle: 0, groupIds: [], ...stroke, ...element } }, headers);
  }
}

async function person(browser, url, board, look) {
  const context = await browser.newContext({ viewport: SIZE });
  await context.addInitScript((value) => localStorage.setItem('inkmesh.look', value), JSON.stringify(look));
  const page = await context.newPage();
  await page.goto(`${url}/?board=${board}`);
  await page.waitForFunction(() => globalThis.inkmesh?.state.connection === 'live');
  return page;
}

/** Three people at three nodes draw a garden. */
async function takeBoard(browser, urls, file) {
  await drawScene(urls[0]);
  const ann = await person(browser, urls[0], 'garden', { name: 'Ann' });
  const bob = await person(browser, urls[1], 'garden', { name: 'Bob' });
  const cleo = await person(browser, urls[2], 'garden', { name: 'Cleo' });
  await rename(ann, 'Garden plan');
  await sleep(1_000);
  await bob.mouse.move(935, 415);
  await cleo.mouse.move(640, 570);
  await sleep(1_000);
  await ann.screenshot({ path: file });
}

/** One person has opened a board, a pad and a text. */
async function takeStartPage(browser, [url], file) {
  await drawScene(url);
  for (const [i, color] of ['#2667ff', '#2a9d5c', '#e5383b'].entries())
    await publish(url, 'waves', i + 1, { t: 'pen', c: color, w: 6, p: wave.map(([x, y]) => [x, y * (i + 1) + 70 * i]) });
  const page = await browser.newPage({ viewport: { width: 1040, height: 572 } });
  for (const [address, title] of [['text?room=minutes', 'Minutes'], ['pad?board=waves', 'Pond sketch'], ['?board=garden', 'Garden plan']]) {
    await page.goto(`${url}/${address}`);
    await saved(page);
    if (title === 'Minutes') await page.getByRole('textbox', { name: 'Text' }).fill('We plant the roses in March, and dig the pond once the ground is dry.');
    await rename(page, title);
    await sleep(1_000);
    await goHome(page);
  }
  await sleep(500);
  await page.screenshot({ path: file });
}

/** A teacher has signed in, and opens Share. The name of the host is not localhost, about which Share would warn. */
async function openShare(browser, url, dev, viewport) {
  const [, token] = await until('the invitation', () => /#sign-in=(\S+)\n/.exec(dev.stdout));
  const [board, host] = [`${prefixOf(token)}0123456789abcdef`, url.replace('127.0.0.1', 'board.test')];
  await drawScene(url, board, { authorization: `Bearer ${token}` });
  const page = await browser.newPage({ viewport });
  await page.goto(`${host}/boards#sign-in=${token}`);
  await page.getByRole('button', { name: 'Signed in as' }).waitFor();
  await page.goto(`${host}/?board=${board}&stay=1`);
  await saved(page);
  await rename(page, 'Garden plan');
  await page.getByRole('button', { name: 'Share' }).click();
  return page;
}

async function takeShare(browser, [url], file, dev) {
  const page = await openShare(browser, url, dev, SIZE);
  await sleep(1_500);
  await page.screenshot({ path: file });
}

async function takeJoinCode(browser, [url], file, dev) {
  const page = await openShare(browser, url, dev, { width: 1040, height: 585 });
  await page.getByRole('button', { name: 'Join code' }).first().click();
  await page.locator('.typed-code strong').waitFor();
  await page.screenshot({ path: file });
}

/** One drawing is open at two of five nodes, another one at a third. */
async function takeCluster(browser, urls, file) {
  await person(browser, urls[0], 'garden', { name: 'Ann' });
  await person(browser, urls[2], 'garden', { name: 'Bob' });
  await person(browser, urls[4], 'kitchen', { name: 'Cleo' });
  const page = await browser.newPage({ viewport: SIZE });
  await page.goto(`${urls[0]}/mesh`);
  for (let op = 1; op <= 120; ++op) {
    await Promise.all([publish(urls[0], 'garden', op, op), publish(urls[4], 'kitchen', op, op), sleep(100)]);
    if (op === 60) await page.getByText('drawing_garden').click();
  }
  await page.screenshot({ path: file });
}

const folder = path.resolve(process.argv[2] ?? '.');
await mkdir(folder, { recursive: true });
const PICTURES = [
  [takeBoard, 3, 'board.png'],
  [takeStartPage, 1, 'boards.png'],
  [takeShare, 1, 'share.png', ['--sign-in']],
  [takeJoinCode, 1, 'join_code.png', ['--sign-in']],
  [takeCluster, 5, 'cluster.png'],
];
const wanted = process.argv.slice(3);
const unknown = wanted.find((name) => !PICTURES.some(([, , file]) => file === name));
if (unknown) throw new Error(`there is no picture ${unknown}`);
for (const [take, nodes, file, options] of PICTURES) {
  if (wanted.length > 0 && !wanted.includes(file)) continue;
  const browser = await launch();
  const { dev, urls } = await startDev(await temporaryFolder(), 'pictures', { nodes, options });
  try {
    await take(browser, urls, path.join(folder, file), dev);
  } finally {
    await browser.close();
    await dev.stop();
  }
}
