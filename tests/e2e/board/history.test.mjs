// Somebody has deleted the wrong half of a board, and others have drawn on since. The history brings it back, also when the nodes
// have deleted the strokes.
import assert from 'node:assert/strict';
import { webcrypto } from 'node:crypto';
import { after, afterEach, before, it } from 'node:test';
import { BoardWindow, allHold, post, sameScene, sameSceneWhen, shape, storedElements, textShape } from '../support/board.mjs';
import { drop, inserted, png, showsImage } from '../support/board_files.mjs';
import { keepToasts, launch } from '../support/browser.mjs';
import { Cluster, httpGet, inkmesh } from '../support/cluster.mjs';
import { run, sleep, until } from '../support/process.mjs';
import { startWithTokens } from '../support/tokens.mjs';
import { newKey } from '../../../web/packages/encrypted/index.js';

const STEP_MS = 1_100; // changes that follow each other within a second are one step of the history
const RED = '#e03131';

let cluster;
let node;
let browser;
let ann;
let bob;
let phone;
before(async () => {
  cluster = await Cluster.start({ nodes: 1, timerScale: 10, settings: { storage: { compact_after_minutes: 0 } } }); // usually an hour
  [node] = cluster.nodes;
  browser = await launch();
  [ann, bob] = [await BoardWindow.lean(browser), await BoardWindow.lean(browser)];
  phone = await BoardWindow.lean(browser, { viewport: { width: 390, height: 800 }, hasTouch: true });
});
afterEach(() => Promise.all([ann, bob, phone].map((window) => window.leave())));
after(async () => {
  await browser?.close();
  await cluster?.stop();
});

const open = (board, ...windows) => Promise.all(windows.map((window) => window.show(node.http, board)));
const boxes = (places, more) => places.map((x) => shape(`box-${x}`, { x, y: 200, height: 80, ...more }));
const hasRed = (scene) => scene.some(({ strokeColor }) => strokeColor === RED);
const xs = (scene) => scene.map(({ x }) => Math.round(x)).sort((a, b) => a - b);

async function openHistory({ page }) {
  await page.keyboard.press('Escape');
  await page.getByTestId('main-menu-trigger').click();
  await page.getByText('History', { exact: true }).click();
  const dialog = page.getByRole('dialog', { name: 'History' });
  await dialog.getByRole('slider', { name: 'History' }).waitFor();
  await until('the history is read', async () => Number(await dialog.getByRole('slider').getAttribute('max')) > 0);
  return dialog;
}

/** Goes back with the keyboard until the step's description matches, and waits until that step is shown. */
async function goBackTo(dialog, wanted) {
  const slider = dialog.getByRole('slider');
  await slider.focus();
  await until(`a step ${wanted}`, async () => {
    if (wanted.test(await slider.getAttribute('aria-valuetext'))) return true;
    await slider.press('ArrowLeft');
    return false;
  });
  await [ann, bob].find(({ page }) => page === dialog.page()).painted();
}

/** Opens Ann's history at the last step with something new before a deletion. */
async function beforeDeletion(deletion = / deleted/) {
  const dialog = await openHistory(ann);
  await goBackTo(dialog, deletion);
  await goBackTo(dialog, / added/);
  return dialog;
}

async function deleteAll({ page }) {
  await page.keyboard.press('Control+a');
  await page.keyboard.press('Delete');
}

const say = (dialog, name) => dialog.getByRole('button', { name }).click();

/** Four shapes above, three below; ann deletes those above; bob draws on and moves one of those below. Returns the id of that. */
async function deleteWrongHalf(board) {
  await open(board, ann, bob);
  const above = boxes([300, 450, 600, 750]);
  const below = boxes([310, 460, 610], { type: 'ellipse', y: 400 });
  await ann.add(...above, ...below);
  await allHold([ann, bob], 7);
  await ann.select(...above.map(({ id }) => id));
  await ann.page.keyboard.press('Delete');
  await allHold([ann, bob], 3);
  await sleep(STEP_MS); // both may have got the same name
  await bob.add(shape('later', { type: 'diamond', x: 800, y: 400 }));
  const [{ id, y }] = below;
  await bob.change(id, { y: y + 150, strokeColor: RED });
  await sameSceneWhen([ann, bob], 'the changes arrive', (scene) => scene.length === 4 && hasRed(scene));
  return id;
}

it('the deleted half comes back, what others have drawn and changed since stays, and one undo takes it back', async () => {
  const moved = await deleteWrongHalf('half');
  const today = await sameScene([ann, bob]);
  const isGap = ({ first }) => first !== undefined;
  await until('the node has deleted the removed strokes', async () => (await node.history('drawing_half')).strokes.some(isGap), 120_000, 250);

  const dialog = await beforeDeletion();
  assert.deepEqual(await sameScene([bob]), today, 'looking changes nothing for others');
  await say(dialog, 'Bring this back');
  await dialog.getByText('Different today: 1').waitFor();
  await say(dialog, "Today's");
  await dialog.waitFor({ state: 'detached' });

  const scene = await allHold([ann, bob], 8);
  assert.deepEqual(xs(scene), [300, 310, 450, 460, 600, 610, 750, 800]);
  for (const element of today) assert.deepEqual(scene.find(({ id }) => id === element.id), element, 'as it was today');
  assert.equal(scene.find(({ id }) => id === moved).strokeColor, RED);

  await ann.page.keyboard.press('Control+z');
  assert.deepEqual(await allHold([ann, bob], today.length), today);
  await ann.page.keyboard.press('Control+Shift+z');
  await allHold([ann, bob], 8);
  assert.deepEqual(ann.elsewhere, []);
});

it("of selected shapes, the old version comes back in its place, or beside today's", async () => {
  const moved = await deleteWrongHalf('selected');
  const choose = async () => {
    const dialog = await beforeDeletion(/[2-4] shapes? deleted/); // not the undo below
    await say(dialog, 'Select');
    await ann.drag([290, 380], [420, 500]); // around the shape that bob has moved since
    await say(dialog, 'Bring this back (1)');
    return dialog;
  };
  await say(await choose(), 'Both');
  const both = await allHold([ann, bob], 5);
  assert.equal(both.filter(({ strokeColor }) => strokeColor === RED).length, 1);
  await ann.page.keyboard.press('Control+z');
  await allHold([ann, bob], 4);

  await say(await choose(), 'The old one');
  const replaced = await sameSceneWhen([ann, bob], 'replaced', (scene) => !hasRed(scene));
  const { y, strokeColor } = replaced.find(({ id }) => id === moved);
  assert.deepEqual([replaced.length, Math.round(y), strokeColor], [4, 400, '#1e1e1e']);
  await ann.page.keyboard.press('Control+z');
  await sameSceneWhen([ann, bob], 'undone', hasRed);
});

const comesBackFrom = (board, moment) => async () => {
  await open(board, ann);
  await drop(ann, 'photo.png', png(40, 30));
  const hash = await inserted(ann);
  await allHold([ann], 1);
  await deleteAll(ann);
  await allHold([ann], 0);
  await ann.reload();
  const dialog = await openHistory(ann);
  await goBackTo(dialog, moment);
  await say(dialog, 'Bring this back');
  await allHold([ann], 1);
  await open(board, bob);
  for (const window of [ann, bob]) await showsImage(window, hash);
};
it('a deleted image comes back with its bytes', comesBackFrom('image', /1 shape added/));
it('also from the moment of its deletion', comesBackFrom('deleted_image', /1 shapes? deleted/));

// The history has loaded the image in none of these cases, and a clear also removes the stroke that names its bytes.
const comesBackAfterClear = (board, moment, isDownloadBlocked) => async () => {
  await open(board, ann);
  await drop(ann, 'photo.png', png(40, 30));
  const hash = await inserted(ann);
  await allHold([ann], 1);
  await until('the image is stored', async () => (await ann.state()).waiting === 0);
  await ann.leave();
  const { code, stderr } = await run(inkmesh, ['clear', node.http, `drawing_${board}`, '--yes']);
  assert.equal(code, 0, stderr);
  await open(board, bob);
  if (isDownloadBlocked) await bob.page.route(/\/files\//, () => {});
  const dialog = await openHistory(bob);
  await goBackTo(dialog, moment);
  await say(dialog, 'Bring this back');
  await allHold([bob], 1);
  await open(board, phone);
  await showsImage(phone, hash);
  if (isDownloadBlocked) await bob.page.unroute(/\/files\//);
  else await showsImage(bob, hash);
};
it('also from the moment of a clear', comesBackAfterClear('cleared_image', / deleted/, false));
it('also from before a clear, while it is still loading', comesBackAfterClear('slow_image', / added/, true));

/** What the node still knows of a board, also of what was removed. */
const stored = async (board) => (await httpGet(`${node.http}/channels/drawing_${board}/strokes?removed=1`)).text;

/** Waits until a window has learned that something is removed for good: it shows a shape that was stored after the news. */
async function knowsRemoval(window, board) {
  await until('the news is stored', async () => (await stored(board)).includes('"gone":'));
  await post(node, `drawing_${board}`, { data: { e: shape('behind', { x: 900, y: 500, index: 'b10' }) } });
  await window.when('the shape behind the news', (elements) => elements.some(({ id }) => id === 'behind'));
}

it('a pasted password is removed for good: from the board, the history and undo', async () => {
  await open('secret', ann, bob);
  for (const [i, element] of [shape('first'), textShape('text', 'hunter2', { x: 600, y: 288 }), shape('last', { y: 450 })].entries()) {
    if (i > 0) await sleep(STEP_MS);
    await ann.add(element);
    await allHold([ann, bob], i + 1);
  }
  const dialog = await openHistory(ann);
  const slider = dialog.getByRole('slider');
  await slider.press('ArrowLeft');
  assert.match(await slider.getAttribute('aria-valuetext'), /:\d\d:\d\d .*1 shape added/, 'steps of the same minute differ');
  await ann.painted();
  await ann.page.mouse.click(620, 300);
  await say(dialog, 'Remove for good');
  await dialog.getByText('Nobody can bring it back').waitFor();
  await dialog.getByRole('button', { name: 'Remove for good' }).last().click();
  await allHold([ann, bob], 2);
  await until('gone from the time line', async () => (await slider.getAttribute('max')) === '1');
  assert.equal(await slider.inputValue(), '0', 'the slider does not go to a later time');
  await say(dialog, 'Close');
  await knowsRemoval(ann, 'secret');
  for (let i = 0; i < 4; ++i) await ann.page.keyboard.press('Control+z');
  assert.ok(!JSON.stringify(await sameScene([ann, bob])).includes('hunter2'), 'undo does not know it');
});

it("what is removed for good does not come back with another person's undo, nor from a page that was offline", async (context) => {
  const cleo = phone;
  await open('undone', ann, bob, cleo);
  await ann.add(shape('box'));
  await bob.write('password2', [600, 300]);
  const { id, x } = (await allHold([ann, bob, cleo], 2)).find(({ type }) => type === 'text');
  await cleo.context.setOffline(true);
  context.after(() => cleo.context.setOffline(false));
  await cleo.change(id, { x: x + 50 });
  await cleo.handedOver();
  await bob.select(id);
  await bob.page.keyboard.press('Delete');
  await allHold([ann, bob], 1);

  const dialog = await beforeDeletion();
  await say(dialog, 'Select');
  await ann.drag([550, 250], [900, 400]);
  await say(dialog, 'Remove for good');
  await dialog.getByRole('alertdialog').getByRole('button', { name: 'Remove for good' }).click();
  await until('the node does not know it', async () => !(await stored('undone')).includes('password2'));
  await knowsRemoval(bob, 'undone');

  for (const keys of ['Control+z', 'Control+z', 'Control+Shift+z', 'Control+Shift+z', 'Control+Shift+z']) {
    await bob.page.keyboard.press(keys);
    await bob.saved();
    assert.ok(!(await bob.scene()).join().includes('password2'), `not after ${keys}`);
    assert.ok(!(await stored('undone')).includes('password2'), `not stored after ${keys}`);
  }
  await cleo.context.setOffline(false);
  await cleo.when('it leaves the page that was offline', (elements) => !elements.some(({ text }) => text));
  await cleo.saved();
  await until('the node does not know it', async () => !(await stored('undone')).includes('password2'));
  assert.ok(!(await ann.scene()).join().includes('password2'));
});

it('what is deleted at once can be reached in the history', async () => {
  await open('quick', ann);
  await keepToasts(ann.page);
  await ann.add(...boxes([300, 450, 600]));
  await allHold([ann], 3);
  await deleteAll(ann);
  await allHold([ann], 0);
  const message = ann.page.getByText('Brought back: 3');
  const bringBack = async () => {
    const dialog = await beforeDeletion();
    await dialog.locator('progress').evaluate((progress) => {
      new MutationObserver(() => (globalThis.hasShownProgress ||= !progress.hidden)).observe(progress, { attributes: true });
    });
    await say(dialog, 'Bring this back');
    await allHold([ann], 3);
    await message.waitFor();
  };
  await bringBack();
  assert.ok(await ann.page.evaluate(() => globalThis.hasShownProgress), 'the page says that it works');
  await ann.page.keyboard.press('Control+z');
  await message.waitFor({ state: 'hidden' });
  await allHold([ann], 0);
  await bringBack();
  await openHistory(ann);
  assert.equal(await message.isVisible(), false, 'the time line is not covered');
});

it('on a phone, what the history says can be read, and its buttons are in two rows', async () => {
  await open('phone', phone);
  for (const y of [200, 300]) {
    if (y > 200) await sleep(STEP_MS);
    await phone.add(shape(`box-${y}`, { x: 100, y, height: 50 }));
    await phone.saved();
  }
  const dialog = await openHistory(phone);
  await say(dialog, 'Bring this back');
  const isWhole = (text) => dialog.getByText(text).evaluate((note) => note.clientHeight >= 12 && note.scrollHeight <= note.clientHeight + 1);
  assert.ok(await isWhole('All of this is still there today.'));
  await say(dialog, 'Select');
  assert.ok(await isWhole('Click what you want, or drag around it.'));
  await phone.page.mouse.click(100, 225);
  await dialog.getByRole('button', { name: 'Bring this back (1)' }).waitFor();
  const rows = await dialog.locator('.history-buttons button:visible').evaluateAll((buttons) =>
    new Set(buttons.map((button) => Math.round(button.getBoundingClientRect().bottom / 10))).size);
  assert.equal(rows, 2);
});

it('at the moment of a deletion, the deleted shapes come back', async () => {
  await open('moment', ann);
  await ann.add(...boxes([300, 450, 600]));
  const all = await allHold([ann], 3);
  await ann.select(all[0].id, all[1].id);
  await ann.page.keyboard.press('Delete');
  await allHold([ann], 1);
  const dialog = await openHistory(ann);
  await goBackTo(dialog, /2 shapes? deleted/);
  await say(dialog, 'Bring this back');
  assert.deepEqual(xs(await allHold([ann], 3)), xs(all));
  assert.deepEqual(xs(await storedElements(node, 'moment')), xs(all));
});

it('who may only read has no history; who may write can bring back, and not remove for good', async (context) => {
  const { cluster: guarded, issuer } = await startWithTokens('{}');
  context.after(() => guarded.stop());
  const token = (right) => issuer.token({ drawing_read: right }, { name: 'Ann' });
  for (const element of boxes([300, 500])) {
    await post(guarded.nodes[0], 'drawing_read', { data: { e: element } }, { authorization: `Bearer ${token('write')}` });
    await sleep(STEP_MS);
  }
  await bob.show(guarded.nodes[0].http, 'read', { query: `#token=${token('read')}` });
  await bob.page.getByTestId('main-menu-trigger').click();
  await bob.page.getByTestId('dropdown-menu').waitFor();
  assert.equal(await bob.page.getByRole('button', { name: 'History' }).count(), 0);

  await bob.show(guarded.nodes[0].http, 'read', { query: `#token=${token('write')}` });
  const dialog = await openHistory(bob);
  const hasFrames = () => dialog.locator('.history-marks').evaluate((canvas) =>
    canvas.getContext('2d').getImageData(0, 0, canvas.width, canvas.height).data.some(Boolean));
  await bob.painted();
  assert.equal(await hasFrames(), false, 'it opens with the board as it is');
  await dialog.getByRole('slider').press('ArrowLeft');
  await until('the step has a frame', hasFrames);
  await dialog.getByRole('slider').press('ArrowRight');
  await say(dialog, 'Select');
  await bob.page.keyboard.press('Control+a');
  await dialog.getByRole('button', { name: /Bring.*\(2\)/ }).waitFor();
  assert.equal(await dialog.getByRole('button', { name: /Remove/ }).count(), 0);
  await bob.page.keyboard.press('Escape');
});

it('an encrypted board has a history, too', async () => {
  await ann.visit(`${node.http}/encrypted?board=sealed#key=${await newKey({ crypto: webcrypto })}`);
  await ann.add(shape('box'));
  await allHold([ann], 1);
  await deleteAll(ann);
  await allHold([ann], 0);
  await say(await beforeDeletion(), 'Bring this back');
  await allHold([ann], 1);
});
