// What the editors of a board and a pad do while the pens are down.
import assert from 'node:assert/strict';
import { after, afterEach, before, it } from 'node:test';
import { BoardWindow, shape } from '../support/board.mjs';
import { launch } from '../support/browser.mjs';
import { dropPdf, worksheet } from '../support/pdf.mjs';
import { until } from '../support/process.mjs';
import { invite, makeLink, startWithSignIn } from '../support/sign_in.mjs';

let cluster, node, ann, browser, teacher, pupil;
before(async () => {
  cluster = await startWithSignIn();
  [node] = cluster.nodes;
  [ann, browser] = await Promise.all([invite(cluster, 'ann'), launch()]);
  [teacher, pupil] = await Promise.all([BoardWindow.lean(browser), BoardWindow.lean(browser)]);
  await teacher.page.goto(`${node.http}/healthz`);
  const session = JSON.stringify({ token: ann.token, renewedAt: Date.now() });
  await teacher.page.evaluate((text) => localStorage.setItem('inkmesh.session', text), session);
});
afterEach(() => Promise.all([teacher.leave(), pupil.leave()]));
after(async () => {
  await browser?.close();
  await cluster?.stop();
});

/** Opens a page for the teacher, and for the pupil with an edit link. */
async function open(path, name) {
  const board = ann.prefix + name;
  const token = await makeLink(node, ann.token, { channel: `drawing_${board}`, right: 'write' });
  await teacher.page.goto(`${node.http}${path}?board=${board}`);
  await pupil.page.goto(`${node.http}${path}?board=${board}#token=${token}`);
}

const switchPens = () => teacher.page.getByRole('button', { name: 'Pens down' }).click();
const editor = () => pupil.page.evaluate(() => globalThis.inkmesh.excalidraw.getAppState());

it('a board saves what a guest is in the middle of, takes nothing more, and gives his tool back', async () => {
  await open('/', 'board');
  await Promise.all([teacher.live(), pupil.live()]);
  const { mouse, keyboard } = pupil.page;
  const turn = async (isDown) => {
    await switchPens();
    await until('the editor obeys', async () => (await editor()).viewModeEnabled === isDown);
  };
  const unfinished = {
    freedraw: async () => {
      await keyboard.press('p');
      await mouse.move(500, 300);
      await mouse.down();
      await mouse.move(600, 400, { steps: 3 });
    },
    line: async () => {
      await keyboard.press('l');
      for (const x of [500, 600, 700]) await mouse.click(x, 500 + (x % 200));
    },
    text: async () => {
      await keyboard.press('t');
      await mouse.click(800, 300);
      await pupil.type('half a sent');
    },
  };
  for (const [i, [type, begin]] of Object.entries(unfinished).entries()) {
    await begin();
    await pupil.painted();
    const tool = (await editor()).activeTool.type;
    await turn(true);
    await pupil.saved();
    await mouse.move(900, 600);
    await mouse.up();
    assert.equal((await teacher.holds(i + 1))[i].type, type);
    await turn(false);
    assert.equal((await editor()).activeTool.type, tool);
  }
  const drawn = await pupil.elements();
  assert.deepEqual([drawn[0].width, drawn[1].points.length, drawn[2].text], [100, 3, 'half a sent']);

  await turn(true);
  const { scrollX } = await editor();
  await pupil.draw('r', [400, 600], [500, 700]);
  assert.notEqual((await editor()).scrollX, scrollX);
  for (const key of ['Control+z', 'Alt+r', 'Control+a', 'Delete']) await keyboard.press(key);
  const drawing = JSON.stringify({ type: 'excalidraw/clipboard', elements: [shape('late')] });
  await dropPdf(pupil.page, Buffer.from(drawing), 'late.excalidraw');
  await dropPdf(pupil.page, worksheet());
  await pupil.page.evaluate((text) => {
    const clipboardData = new DataTransfer();
    clipboardData.setData('text/plain', text);
    document.dispatchEvent(new ClipboardEvent('paste', { clipboardData }));
  }, drawing);
  await pupil.saved();
  assert.deepEqual(await pupil.elements(), drawn);
  assert.equal(await pupil.page.getByRole('dialog').count(), 0);
  await pupil.page.getByTestId('main-menu-trigger').click();
  const entry = pupil.page.getByRole('button', { name: 'History' });
  await entry.waitFor();
  assert.equal(await pupil.page.getByText('Add a PDF').count(), 0);
  await entry.click();
  // Not the slider, which is hidden if the shapes came so quickly that they are one step.
  await pupil.page.locator('.history-what .person-label').waitFor();
  assert.equal(await pupil.page.getByRole('button', { name: /Bring this back|Back to how/, includeHidden: true }).count(), 0);
});

it('a pad does the same', async () => {
  await open('/pad', 'pad');
  const { mouse, keyboard } = pupil.page;
  const state = ({ page }) => page.evaluate(() => globalThis.inkmesh?.board.state());
  const lines = ({ page }) => page.evaluate(() => globalThis.inkmesh.board.strokes().filter((one) => one.drawable));
  for (const window of [teacher, pupil]) await until('live', async () => (await state(window))?.subscription === 'live');
  await keyboard.press('3');
  await mouse.move(500, 300);
  await mouse.down();
  await mouse.move(600, 400);
  await switchPens();
  await until('the line is saved', async () => (await lines(teacher)).length === 1);
  await mouse.up();

  const place = () => pupil.page.evaluate(() => globalThis.inkmesh.view.place);
  const before = await place();
  await pupil.drag([400, 500], [450, 550]);
  await keyboard.press('Control+z');
  assert.notDeepEqual(await place(), before);
  assert.equal((await state(pupil)).waiting, 0);
  assert.equal((await lines(pupil)).length, 1);

  await switchPens();
  assert.ok(await pupil.page.getByRole('radio', { name: 'Red' }).isChecked());
  await pupil.drag([400, 500], [450, 550]);
  await until('he draws again', async () => (await lines(teacher)).length === 2);
});
