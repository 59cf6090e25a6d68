// Somebody has deleted the wrong half of a board, and others have drawn on since. The history brings it back, also when the nodes
// have deleted the strokes.
import assert from 'node:assert/strict';
import { webcrypto } from 'node:crypto';
import { after, before, it } from 'node:test';
import { BoardWindow, sameScene } from '../support/board.mjs';
import { drop, images, inserted, png } from '../support/board_files.mjs';
import { launch } from '../support/browser.mjs';
import { Cluster } from '../support/cluster.mjs';
import { sleep, until } from '../support/process.mjs';
import { startWithTokens } from '../support/tokens.mjs';
import { newKey } from '../../../web/encrypted/index.js';

const STEP_MS = 1_200; // changes that follow each other within a second are one step of the history

let cluster;
let browser;
before(async () => {
  cluster = await Cluster.start({ settings: { storage: { compact_after_minutes: 0 } } }); // usually an hour
  browser = await launch();
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
});

const openBoth = (board) => Promise.all([0, 1].map((i) => BoardWindow.open(browser, cluster.nodes[i].http, board)));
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

/** Goes back with the keyboard until the step's description matches. */
async function goBackTo(dialog, wanted) {
  const slider = dialog.getByRole('slider');
  await slider.focus();
  await until(`a step ${wanted}`, async () => {
    if (wanted.test(await slider.getAttribute('aria-valuetext'))) return true;
    await slider.press('ArrowLeft');
    return false;
  });
}

/** Waits until all windows show the same scene of so many elements. */
async function shows(windows, count) {
  let scene;
  await until(`${count} elements`, async () => (scene = await sameScene(windows)).length === count, 30_000);
  return scene;
}

const write = async ({ page }, text, [x, y]) => {
  await page.keyboard.press('Escape');
  await page.keyboard.press('t');
  await page.mouse.click(x, y);
  await page.keyboard.type(text);
  await page.keyboard.press('Escape');
};

const say = (dialog, name) => dialog.getByRole('button', { name }).click();

/** Four shapes above, three below; ann deletes those above; bob draws on and moves one of those below. */
async function deleteWrongHalf(ann, bob) {
  for (const x of [300, 450, 600, 750]) await ann.draw('r', [x, 200], [x + 100, 280]);
  for (const x of [310, 460, 610]) await ann.draw('o', [x, 400], [x + 100, 480]);
  const all = await shows([ann, bob], 7);
  await sleep(STEP_MS);
  await ann.select(...all.filter(({ type }) => type === 'rectangle').map(({ id }) => id));
  await ann.page.keyboard.press('Delete');
  await shows([ann, bob], 3);
  await sleep(STEP_MS);
  await bob.draw('d', [800, 400], [900, 500]);
  const moved = all.find(({ x, type }) => type === 'ellipse' && Math.round(x) === 310);
  await bob.change(moved.id, { y: moved.y + 150, strokeColor: '#e03131' });
  await until('the change arrives', async () => (await shows([ann, bob], 4)).some(({ strokeColor }) => strokeColor === '#e03131'));
  return { all, moved };
}

it('the deleted half comes back, what others have drawn and changed since stays, and one undo takes it back', async () => {
  const [ann, bob] = await openBoth('half');
  const { moved } = await deleteWrongHalf(ann, bob);
  const today = await sameScene([ann, bob]);
  const isGap = ({ first }) => first !== undefined;
  for (const node of cluster.nodes) {
    await until(`${node.id} has deleted the removed strokes`, async () => (await node.history('drawing_half')).strokes.some(isGap), 120_000, 500);
  }

  const dialog = await openHistory(ann);
  await goBackTo(dialog, /deleted: 4/);
  await dialog.getByRole('slider').press('ArrowLeft');
  assert.deepEqual(await sameScene([bob]), today, 'looking changes nothing for others');
  await say(dialog, 'Bring this back');
  await dialog.getByText('Different today: 1').waitFor();
  await say(dialog, "Today's");
  await dialog.waitFor({ state: 'detached' });

  const scene = await shows([ann, bob], 8);
  assert.deepEqual(xs(scene), [300, 310, 450, 460, 600, 610, 750, 800]);
  for (const element of today) assert.deepEqual(scene.find(({ id }) => id === element.id), element, 'as it was today');
  assert.equal(scene.find(({ id }) => id === moved.id).strokeColor, '#e03131');

  await ann.page.keyboard.press('Control+z');
  assert.deepEqual(await shows([ann, bob], today.length), today);
  await ann.page.keyboard.press('Control+Shift+z');
  await shows([ann, bob], 8);
  assert.deepEqual([...ann.errors, ...bob.errors, ...ann.elsewhere], []);
  await Promise.all([ann.close(), bob.close()]);
});

it('of selected shapes, the old version comes back in its place, or beside today\'s', async () => {
  const [ann, bob] = await openBoth('selected');
  const { all, moved } = await deleteWrongHalf(ann, bob);
  const choose = async () => {
    const dialog = await openHistory(ann);
    await goBackTo(dialog, /deleted: 4/);
    await dialog.getByRole('slider').press('ArrowLeft');
    await say(dialog, 'Select');
    await ann.drag([290, 380], [420, 500]); // around the shape that bob has moved since
    await say(dialog, 'Bring this back (1)');
    return dialog;
  };
  await say(await choose(), 'Both');
  const both = await shows([ann, bob], 5);
  assert.equal(both.filter(({ strokeColor }) => strokeColor === '#e03131').length, 1);
  await ann.page.keyboard.press('Control+z');
  await shows([ann, bob], 4);

  await say(await choose(), 'The old one');
  let replaced;
  await until('replaced', async () => !(replaced = await shows([ann, bob], 4)).some((one) => one.strokeColor === '#e03131'));
  const { y, strokeColor } = replaced.find(({ id }) => id === moved.id);
  assert.deepEqual([replaced.length, Math.round(y), strokeColor], [4, 400, '#1e1e1e']);
  await ann.page.keyboard.press('Control+z');
  await until('undone', async () => (await sameScene([ann, bob])).some((one) => one.strokeColor === '#e03131'));
  assert.equal(all.length, 7);
  await Promise.all([ann.close(), bob.close()]);
});

const comesBackFrom = (board, moment) => async () => {
  const [ann, bob] = await openBoth(board);
  await drop(ann, 'photo.png', png(200, 100));
  const hash = await inserted(ann);
  await shows([ann, bob], 1);
  await sleep(STEP_MS);
  await ann.page.keyboard.press('Control+a');
  await ann.page.keyboard.press('Delete');
  await shows([ann, bob], 0);
  await ann.page.reload();
  await ann.live();
  await bob.close();
  const dialog = await openHistory(ann);
  await goBackTo(dialog, moment);
  await say(dialog, 'Bring this back');
  const cleo = await BoardWindow.open(browser, cluster.nodes[2].http, board);
  await shows([ann, cleo], 1);
  for (const window of [ann, cleo]) await until('the image is there', async () => (await images(window)).includes(hash));
  await Promise.all([ann.close(), cleo.close()]);
};
it('a deleted image comes back with its bytes', comesBackFrom('image', /new: 1/));
it('also from the moment of its deletion', comesBackFrom('deleted_image', /deleted: 1/));

it('a pasted password is removed for good: from the board, the history and undo', async () => {
  const [ann, bob] = await openBoth('secret');
  await ann.draw('r', [300, 200], [400, 280]);
  await ann.saved();
  await sleep(STEP_MS);
  await write(ann, 'hunter2', [600, 300]);
  await shows([ann, bob], 2);
  await sleep(STEP_MS);
  await ann.draw('o', [300, 400], [400, 480]);
  await shows([ann, bob], 3);
  await ann.page.keyboard.press('Escape');
  const dialog = await openHistory(ann);
  const slider = dialog.getByRole('slider');
  await slider.press('ArrowLeft');
  assert.match(await slider.getAttribute('aria-valuetext'), /:\d\d:\d\d .*new: 1/, 'steps of the same minute differ');
  await ann.page.mouse.click(620, 300);
  await say(dialog, 'Remove for good');
  await dialog.getByText('Nobody can bring it back').waitFor();
  await dialog.getByRole('button', { name: 'Remove for good' }).last().click();
  await shows([ann, bob], 2);
  await until('gone from the time line', async () => (await slider.getAttribute('max')) === '1');
  assert.equal(await slider.inputValue(), '0', 'the slider does not go to a later time');
  await say(dialog, 'Close');
  for (let i = 0; i < 4; ++i) await ann.page.keyboard.press('Control+z');
  await sleep(500);
  assert.ok(!JSON.stringify(await sameScene([ann, bob])).includes('hunter2'), 'undo does not know it');
  await Promise.all([ann.close(), bob.close()]);
});

/** What a node still knows of a board, also of what was removed. */
const stored = async (board) => (await fetch(`${cluster.nodes[2].http}/channels/drawing_${board}/strokes?removed=1`)).text();

it("what is removed for good does not come back with another person's undo, nor from a page that was offline", async () => {
  const [ann, bob] = await openBoth('gone');
  const cleo = await BoardWindow.open(browser, cluster.nodes[2].http, 'gone');
  await ann.draw('r', [300, 200], [400, 280]);
  await write(bob, 'password2', [600, 300]);
  await shows([ann, bob, cleo], 2);
  await cleo.context.setOffline(true);
  await cleo.page.evaluate(() => {
    const { excalidraw } = globalThis.inkmesh;
    const elements = excalidraw.getSceneElementsIncludingDeleted().map((one) => (one.type !== 'text' ? one
      : { ...one, x: one.x + 50, version: one.version + 1, versionNonce: 7 }));
    excalidraw.updateScene({ elements, captureUpdate: 'IMMEDIATELY' });
  });
  await sleep(STEP_MS);
  await bob.page.keyboard.press('Escape');
  await bob.select((await bob.page.evaluate(() => globalThis.inkmesh.excalidraw.getSceneElements().find(({ type }) => type === 'text').id)));
  await bob.page.keyboard.press('Delete');
  await shows([ann, bob], 1);

  const dialog = await openHistory(ann);
  await goBackTo(dialog, /new: /);
  await say(dialog, 'Select');
  await ann.drag([550, 250], [900, 400]);
  await say(dialog, 'Remove for good');
  await dialog.getByRole('alertdialog').getByRole('button', { name: 'Remove for good' }).click();
  await until('no node knows it', async () => !(await stored('gone')).includes('password2'));

  for (const keys of ['Control+z', 'Control+z', 'Control+Shift+z', 'Control+Shift+z', 'Control+Shift+z']) {
    await bob.page.keyboard.press(keys);
    await sleep(400);
    assert.ok(!(await bob.scene()).join().includes('password2'), `not after ${keys}`);
    assert.ok(!(await stored('gone')).includes('password2'), `not stored after ${keys}`);
  }
  await cleo.context.setOffline(false);
  await until('it leaves the page that was offline', async () => !(await cleo.scene()).join().includes('password2'), 30_000);
  await cleo.saved();
  await until('no node knows it', async () => !(await stored('gone')).includes('password2'));
  assert.ok(!(await ann.scene()).join().includes('password2'));
  await Promise.all([ann.close(), bob.close(), cleo.close()]);
});

it('what is deleted at once can be reached in the history', async () => {
  const ann = await BoardWindow.open(browser, cluster.nodes[0].http, 'quick');
  for (const x of [300, 450, 600]) await ann.draw('r', [x, 200], [x + 100, 280]);
  await shows([ann], 3);
  await sleep(300);
  await ann.page.keyboard.press('Control+a');
  await ann.page.keyboard.press('Delete');
  await shows([ann], 0);
  await ann.saved();
  const bringBack = async () => {
    const dialog = await openHistory(ann);
    await goBackTo(dialog, /new: /);
    await dialog.locator('progress').evaluate((progress) => {
      new MutationObserver(() => (globalThis.hasShownProgress ||= !progress.hidden)).observe(progress, { attributes: true });
    });
    await say(dialog, 'Bring this back');
    await shows([ann], 3);
    await message.waitFor();
  };
  const message = ann.page.getByText('Brought back: 3');
  await bringBack();
  assert.ok(await ann.page.evaluate(() => globalThis.hasShownProgress), 'the page says that it works');
  await ann.page.keyboard.press('Control+z');
  await message.waitFor({ state: 'hidden', timeout: 3_000 });
  await shows([ann], 0);
  await bringBack();
  await openHistory(ann);
  assert.equal(await message.isVisible(), false, 'the time line is not covered');
  await ann.close();
});

it('on a phone, what the history says can be read, and its buttons are in two rows', async () => {
  const ann = await BoardWindow.open(browser, cluster.nodes[0].http, 'phone', { viewport: { width: 390, height: 800 }, hasTouch: true });
  for (const y of [200, 300]) {
    await ann.draw('r', [100, y], [200, y + 50]);
    await ann.saved();
    await sleep(STEP_MS);
  }
  const dialog = await openHistory(ann);
  await say(dialog, 'Bring this back');
  const isWhole = (text) => dialog.getByText(text).evaluate((note) => note.clientHeight >= 12 && note.scrollHeight <= note.clientHeight + 1);
  assert.ok(await isWhole('All of this is still there today.'));
  await say(dialog, 'Select');
  assert.ok(await isWhole('Click what you want, or drag around it.'));
  await ann.page.mouse.click(100, 225);
  await dialog.getByRole('button', { name: 'Bring this back (1)' }).waitFor();
  const rows = await dialog.locator('.history-buttons button').evaluateAll((buttons) =>
    new Set(buttons.map((button) => Math.round(button.getBoundingClientRect().bottom / 10))).size);
  assert.equal(rows, 2);
  await ann.close();
});

it('at the moment of a deletion, the deleted shapes come back', async () => {
  const [ann, bob] = await openBoth('moment');
  for (const x of [300, 450, 600]) await ann.draw('r', [x, 200], [x + 100, 280]);
  const all = await shows([ann, bob], 3);
  await sleep(STEP_MS);
  await ann.select(all[0].id, all[1].id);
  await ann.page.keyboard.press('Delete');
  await shows([ann, bob], 1);
  const dialog = await openHistory(ann);
  await goBackTo(dialog, /deleted: 2/);
  await say(dialog, 'Bring this back');
  assert.deepEqual(xs(await shows([ann, bob], 3)), xs(all));
  await Promise.all([ann, bob].map(({ page }) => page.context().close()));
});

it('who may only read can look, and not bring back', async () => {
  const { cluster: guarded, issuer } = await startWithTokens('{}');
  try {
    const open = (right) => BoardWindow.open(browser, guarded.nodes[0].http, 'read', { query: `#token=${issuer.token({ drawing_read: right }, { name: 'Ann' })}` });
    const ann = await open('write');
    await ann.draw('r', [300, 200], [400, 280]);
    await ann.saved();
    await sleep(STEP_MS);
    await ann.draw('r', [500, 200], [600, 280]);
    await ann.saved();
    const reader = await open('read');
    const dialog = await openHistory(reader);
    await goBackTo(dialog, /new: 1/);
    assert.deepEqual(await dialog.getByRole('button', { name: /Select|Bring|Remove/ }).count(), 0);
    await reader.page.keyboard.press('Escape');
    await dialog.waitFor({ state: 'detached' });
    await Promise.all([ann.close(), reader.close()]);
  } finally {
    await guarded.stop();
  }
});

it('an encrypted board has a history, too', async () => {
  const ann = await BoardWindow.open(browser, cluster.nodes[0].http, 'plain');
  await ann.page.goto(`${cluster.nodes[0].http}/encrypted?board=sealed#key=${await newKey({ crypto: webcrypto })}`);
  await ann.live();
  await ann.draw('r', [300, 200], [400, 280]);
  await shows([ann], 1);
  await sleep(STEP_MS);
  await ann.page.keyboard.press('Control+a');
  await ann.page.keyboard.press('Delete');
  await shows([ann], 0);
  const dialog = await openHistory(ann);
  await goBackTo(dialog, /new: 1/);
  await say(dialog, 'Bring this back');
  await shows([ann], 1);
  assert.deepEqual(ann.errors, []);
  await ann.close();
});
