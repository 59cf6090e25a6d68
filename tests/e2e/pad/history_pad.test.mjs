// The history of the handwriting pad: who wrote what, and lines that come back to their places.
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { launch, Window } from '../support/browser.mjs';
import { Cluster } from '../support/cluster.mjs';
import { CLASSIC, page as writing } from '../support/handwriting.mjs';
import { until } from '../support/process.mjs';

let cluster;
let browser;
let ann;
let bob;
before(async () => {
  cluster = await Cluster.start({ nodes: 2 });
  browser = await launch();
  [ann, bob] = await Promise.all([open('Ann', 0), open('Bob', 1)]);
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
});

/** A window of a person, who has this name from the next board on. The view jumps instead of flying. */
async function open(name, node) {
  const window = await Window.open(browser, cluster.nodes[node].http, 'first');
  await window.page.emulateMedia({ reducedMotion: 'reduce' });
  await window.page.evaluate((value) => localStorage.setItem('inkmesh.look', JSON.stringify({ name: value, color: '#1c7ed6' })), name);
  return window;
}

async function bothOpen(board) {
  for (const window of [ann, bob]) {
    await window.page.goto(new URL(`?board=${board}`, window.page.url()).href);
    await window.live();
  }
}

async function write({ page }, text, at) {
  const lines = writing([...text], { at, size: 150, columns: 8 });
  await page.evaluate((strokes) => {
    for (const { p } of strokes) globalThis.inkmesh.board.draw({}, p);
  }, lines);
  return lines.length;
}

/** Erases lines in the left part of the window. */
async function eraseLeft(window) {
  await window.page.keyboard.press('e');
  await window.mouse([[0.01, 0.44], [0.42, 0.48], [0.01, 0.52], [0.42, 0.56]]);
  await window.page.keyboard.press('p');
}

async function openHistory({ page }) {
  await page.getByRole('button', { name: 'History' }).click();
  const dialog = page.getByRole('dialog', { name: 'History' });
  await until('the history is read', async () => Number(await dialog.locator('input').getAttribute('max')) > 0);
  const slider = dialog.getByRole('slider');
  const goBackTo = (wanted) => until(`a step ${wanted}`, async () => {
    if (wanted.test(await slider.getAttribute('aria-valuetext'))) return true;
    await slider.press('ArrowLeft');
    return false;
  });
  return { dialog, slider, goBackTo };
}

it('a half that was erased by mistake comes back, and what others wrote since stays', async () => {
  await bothOpen('lost');
  const left = await write(ann, CLASSIC.slice(0, 2), [20, 120]);
  for (const window of [ann, bob]) await window.holds(left);
  const right = await write(bob, CLASSIC.slice(2, 4), [600, 120]);
  for (const window of [ann, bob]) await window.holds(left + right);
  const whole = await ann.picture();

  await ann.page.keyboard.press('0');
  await eraseLeft(ann);
  const { strokes: rest } = await ann.when('lines are erased', ({ strokes, waiting }) => waiting === 0 && strokes < left + right);
  await bob.holds(rest);
  const later = await write(bob, CLASSIC.slice(4, 5), [600, 500]);
  for (const window of [ann, bob]) await window.holds(rest + later);

  const { dialog, slider, goBackTo } = await openHistory(ann);
  await until('the last step is shown', async () => /Bob: .* added/.test(await slider.getAttribute('aria-valuetext')));
  await goBackTo(/Ann: .* deleted/); // the eraser may have needed several seconds
  await goBackTo(/added/);
  await dialog.getByRole('button', { name: 'Bring this back' }).click();
  await dialog.waitFor({ state: 'detached' });
  for (const window of [ann, bob]) await window.holds(left + right + later);

  await ann.page.keyboard.press('Control+z');
  for (const window of [ann, bob]) await window.holds(rest + later);
  await ann.page.keyboard.press('Control+y');
  for (const window of [ann, bob]) await window.holds(left + right + later);

  const again = await openHistory(ann);
  await again.goBackTo(/Bob: .* added/);
  await again.goBackTo(/deleted/);
  await again.goBackTo(/added/);
  await again.dialog.getByRole('button', { name: 'Bring this back' }).click();
  await again.dialog.getByText('All of this is still there today.').waitFor();
  await ann.page.keyboard.press('Escape');
  await again.dialog.waitFor({ state: 'detached' });
  for (const window of [ann, bob]) await window.holds(left + right + later);
  await bob.page.evaluate((count) => {
    const { client, board } = globalThis.inkmesh;
    const own = board.strokes().filter((stroke) => stroke.client === client.client).slice(-count);
    const removes = {};
    for (const { origin, seq } of own) (removes[origin] ??= []).push([seq, seq]);
    client.publish('drawing_lost', undefined, { removes });
  }, later);
  await ann.holds(left + right);
  assert.deepEqual(await ann.picture(), whole, 'each line is in its old place');
  assert.deepEqual([...ann.errors, ...bob.errors], []);
});

it("a selected line is removed for good, and does not come back with anybody's undo", async () => {
  await bothOpen('secret');
  await bob.mouse([[0.2, 0.3], [0.4, 0.3]]);
  await ann.holds(1);
  await ann.mouse([[0.6, 0.3], [0.8, 0.3]]);
  for (const window of [ann, bob]) await window.holds(2);
  await bob.page.keyboard.press('Control+z');
  for (const window of [ann, bob]) await window.holds(1);
  await bob.page.keyboard.press('Control+y'); // the line has another number, and its old place
  for (const window of [ann, bob]) await window.holds(2);
  await bob.page.keyboard.press('Control+z');
  for (const window of [ann, bob]) await window.holds(1);

  const { dialog, slider } = await openHistory(ann);
  await slider.press('Home');
  await dialog.getByRole('button', { name: 'Select' }).click();
  await ann.page.mouse.click(300, 216);
  await dialog.getByRole('button', { name: 'Remove for good' }).click();
  await dialog.getByRole('alertdialog').getByRole('button', { name: 'Remove for good' }).click();
  const lines = (window) => window.strokes().then((strokes) => strokes.filter(({ drawable }) => drawable).length);
  await until('gone from the time line', async () => (await dialog.locator('input').getAttribute('max')) === '0');
  for (const window of [ann, bob]) await window.holds(2); // Ann's line, and the stroke that says what is gone
  for (const keys of ['Control+y', 'Control+z', 'Control+y']) {
    await bob.page.keyboard.press(keys);
    await until('both have all that Bob has sent', async () => {
      const [{ waiting, notInDrawing, cursor }, other] = [await bob.state(), await ann.state()];
      return waiting === 0 && notInDrawing === 0 && isDeepStrictEqual(other.cursor, cursor);
    });
    for (const window of [ann, bob]) assert.equal(await lines(window), 1, `after ${keys}`);
  }
  await until('no node knows it', async () => {
    const pages = await Promise.all(cluster.nodes.map((node) => node.page('drawing_secret', '?removed=1')));
    return pages.every(({ strokes }) => new Set(strokes.filter(({ data }) => data?.p).map(({ op }) => op)).size === 1);
  });
});
