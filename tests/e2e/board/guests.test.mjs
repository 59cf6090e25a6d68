// Those who come by a link: they watch while the pens are down, a colleague keeps his name, and a pupil leaves a shared computer.
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { after, afterEach, before, describe, it } from 'node:test';
import { BoardWindow, shape } from '../support/board.mjs';
import { launch } from '../support/browser.mjs';
import { assertAccessible, saved } from '../support/pages.mjs';
import { dropPdf, worksheet } from '../support/pdf.mjs';
import { until } from '../support/process.mjs';
import { invite, makeLink, post, revokePerson, startWithSignIn } from '../support/sign_in.mjs';

let cluster;
let node;
let ann;
let browser;
let teacher;
let pupil;
before(async () => {
  cluster = await startWithSignIn();
  [node] = cluster.nodes;
  [ann, browser] = await Promise.all([invite(cluster, 'ann'), launch()]);
  [teacher, pupil] = await Promise.all([BoardWindow.lean(browser), BoardWindow.lean(browser)]);
  await signIn(teacher, ann);
});
afterEach(() => Promise.all([teacher.leave(), pupil.leave()]));
after(async () => {
  await browser?.close();
  await cluster?.stop();
});

async function signIn({ page }, { token }) {
  await page.goto(`${node.http}/healthz`);
  await page.evaluate((text) => localStorage.setItem('inkmesh.session', text), JSON.stringify({ token, renewedAt: Date.now() }));
}

/** One of Ann's drawings. `path` ends where its name begins. */
async function drawingOf(path, suffix) {
  const name = ann.prefix + suffix;
  const asked = { ...(path.includes('room') ? { room: name } : { channel: `drawing_${name}` }), right: 'write' };
  const token = await makeLink(node, ann.token, asked);
  const address = `${node.http}/${path}${name}`;
  return { name, asked, token, address, link: `${address}#token=${token}`, strokes: `${node.http}/channels/drawing_${name}/strokes` };
}

async function open(window, address) {
  await window.visit(address, { wait: false });
  await saved(window.page);
}
const button = (within, name) => within.getByRole('button', { name, exact: true });
const notice = ({ page }) => page.locator('#pens-notice', { hasText: 'You can only watch' });
const drawLine = ({ page }) => page.evaluate(() => void globalThis.inkmesh.board.draw({}, [[1, 1], [50, 50]]));
const stored = async ({ strokes }) => (await (await fetch(strokes, { headers: { authorization: `Bearer ${ann.token}` } })).json()).strokes;
const usersOfLines = async (drawing) => (await stored(drawing)).filter(({ data }) => data?.t === 'pen').map(({ user }) => user);
let ops = 0;
async function publish({ strokes, token }, stroke) {
  const { status, message } = await post(strokes, token, { client: 'script', op: ++ops, ...stroke });
  assert.ok(status < 300, message);
}

/** The keys and values of all that the site has stored, as text. */
const allStored = ({ page }) => page.evaluate(async () => {
  const result = (request) => new Promise((resolve) => (request.onsuccess = () => resolve(request.result)));
  const all = [{ ...localStorage }, { ...sessionStorage }];
  for (const { name } of await indexedDB.databases()) {
    const database = await result(indexedDB.open(name));
    for (const store of database.objectStoreNames) {
      for (const read of ['getAllKeys', 'getAll']) all.push(name, await result(database.transaction(store).objectStore(store)[read]()));
    }
    database.close();
  }
  return JSON.stringify(all);
});

it('pens down holds for a script and for a guest who reconnects or reloads, whose line is saved afterwards', async () => {
  const pad = await drawingOf('pad?board=', 'pens');
  await Promise.all([open(teacher, pad.link), open(pupil, pad.link)]);
  assert.equal(await button(pupil.page, 'Pens down').count(), 0);

  await pupil.disconnect();
  await drawLine(pupil);
  await button(teacher.page, 'Pens down').click();
  await teacher.page.waitForURL(pad.address); // her edit link could not write now
  await teacher.page.getByRole('button', { name: 'Pens down', pressed: true }).waitFor();
  await assertAccessible(teacher.page);
  assert.equal((await post(pad.strokes, pad.token, { data: 1 })).problem, 'drawing_frozen');
  await pupil.connect();
  await notice(pupil).waitFor();
  await pupil.page.waitForFunction(() => globalThis.inkmesh.client.state.trouble === 'drawing_frozen');
  assert.equal(await pupil.page.getByLabel('Title').isEditable(), false);
  await drawLine(teacher);
  await until('her line is saved', async () => (await usersOfLines(pad)).length === 1);

  await pupil.page.reload();
  await notice(pupil).waitFor();
  assert.deepEqual(await usersOfLines(pad), ['ann']);
  await button(teacher.page, 'Pens down').click();
  await notice(pupil).waitFor({ state: 'detached' });
  await until('his line is saved', async () => (await usersOfLines(pad)).length === 2);
  assert.equal(await pupil.page.getByLabel('Title').isEditable(), true);
});

it('pens down works on an encrypted board', async () => {
  await teacher.visit(`${node.http}/encrypted#new=empty`);
  await button(teacher.page, 'Pens down').click();
  await teacher.page.getByText('Guests can only watch').waitFor();
  const channel = `drawing_u::${new URL(teacher.page.url()).searchParams.get('board')}`;
  await pupil.visit(`${teacher.page.url()}&token=${await makeLink(node, ann.token, { channel, right: 'write' })}`);
  await notice(pupil).waitFor();
});

it('a pad that has stored "pens down" in itself tells its owner once to switch it on again', async () => {
  const pad = await drawingOf('pad?board=', 'old_pens');
  await publish({ ...pad, token: ann.token }, { data: { pens: 'down', gone: [] } });
  await Promise.all([open(teacher, pad.address), open(pupil, pad.link)]);
  await teacher.page.getByText('An update has switched this off').waitFor();
  assert.equal(await pupil.page.locator('#pens-notice').textContent(), '');
  await button(teacher.page, 'Pens down').click();
  await notice(pupil).waitFor();
  await until('the old stroke is replaced', async () => (await stored(pad)).findLast(({ data }) => data?.pens).data.pens === 'up');
});

describe('while the pens are down', () => {
  /** Opens a page for the teacher, and for the pupil with an edit link. */
  async function openBoth(path, name) {
    const board = ann.prefix + name;
    const token = await makeLink(node, ann.token, { channel: `drawing_${board}`, right: 'write' });
    await teacher.page.goto(`${node.http}${path}?board=${board}`);
    await pupil.page.goto(`${node.http}${path}?board=${board}#token=${token}`);
  }

  const switchPens = () => teacher.page.getByRole('button', { name: 'Pens down' }).click();
  const editor = () => pupil.page.evaluate(() => globalThis.inkmesh.excalidraw.getAppState());

  it('a board keeps what a guest is in the middle of, takes nothing more, and gives his tool back', async () => {
    await openBoth('/', 'editor');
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
      await mouse.move(900, 600);
      await mouse.up();
      await turn(false);
      await pupil.saved();
      assert.equal((await teacher.holds(i + 1))[i].type, type);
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
    await openBoth('/pad', 'editor_pad');
    const { mouse, keyboard } = pupil.page;
    const state = ({ page }) => page.evaluate(() => globalThis.inkmesh?.board.state());
    const lines = ({ page }) => page.evaluate(() => globalThis.inkmesh.board.strokes().filter((one) => one.drawable));
    for (const window of [teacher, pupil]) await until('live', async () => (await state(window))?.subscription === 'live');
    await keyboard.press('3');
    await mouse.move(500, 300);
    await mouse.down();
    await mouse.move(600, 400);
    await switchPens();
    await until('the line waits', async () => (await state(pupil)).waiting === 1);
    await mouse.up();

    const place = () => pupil.page.evaluate(() => globalThis.inkmesh.view.place);
    const before = await place();
    await pupil.drag([400, 500], [450, 550]);
    await keyboard.press('Control+z');
    assert.notDeepEqual(await place(), before);
    assert.deepEqual([(await state(pupil)).waiting, (await lines(teacher)).length], [1, 0]);

    await switchPens();
    await until('the line is saved', async () => (await lines(teacher)).length === 1);
    assert.ok(await pupil.page.getByRole('radio', { name: 'Red' }).isChecked());
    await pupil.drag([400, 500], [450, 550]);
    await until('he draws again', async () => (await lines(teacher)).length === 2);
  });
});

it('a colleague has his name and the mark, which a guest of the same name lacks; he outlives his sign-in, but not a reset', async () => {
  const pad = await drawingOf('pad?board=', 'colleague');
  const colleague = await BoardWindow.lean(browser);
  const { page } = colleague;
  // A guest has left a line unsaved at his computer.
  await open(colleague, pad.link);
  await colleague.disconnect();
  await drawLine(colleague);
  await until('the line is kept', async () => (await allStored(colleague)).includes('"pen"'));
  await page.evaluate(() => sessionStorage.clear());
  await signIn(colleague, await invite(cluster, 'bob'));
  await Promise.all([open(colleague, pad.link), open(pupil, pad.link)]);
  await drawLine(colleague);
  await until('both lines are saved', async () => (await usersOfLines(pad)).length === 2);
  assert.deepEqual((await usersOfLines(pad)).sort(), ['bob', undefined]);

  await button(pupil.page, 'Your name?').click();
  await pupil.page.getByLabel('Your name').fill('bob');
  await pupil.page.keyboard.press('Enter');
  await pupil.page.locator('div.person', { hasText: 'bob' }).waitFor();
  await pupil.page.locator('button.person', { hasText: 'bob' }).waitFor();
  const rows = await pupil.page.locator('.person').all();
  assert.deepEqual(await Promise.all(rows.map((row) => row.getByRole('img', { name: 'Signed in' }).count())), [1, 0]);
  assert.equal(await pupil.page.locator('#avatars .signed-in').count(), 1);

  await button(page, 'Share').click();
  assert.equal(await page.locator('#sharing input').inputValue(), pad.link);
  assert.equal(await button(page, 'Leave').count(), 0);
  const list = `${node.http}/channels/boards:${(await invite(cluster, 'bob')).prefix.slice(0, -1)}/strokes`;
  const headers = { authorization: `Bearer ${cluster.adminToken}` };
  await until('his list has the link', async () => (await (await fetch(list, { headers })).text()).includes(pad.token));

  await revokePerson(cluster, 'bob');
  await pupil.page.locator('#avatars .signed-in').waitFor({ state: 'detached' });
  await drawLine(colleague);
  await until('he draws as a guest', async () => (await usersOfLines(pad)).length === 3);
  await makeLink(node, ann.token, { ...pad.asked, reset: true });
  await page.locator('#gate', { hasText: 'This link no longer works' }).waitFor();
  await colleague.leave();
  await colleague.context.close();
});

it('a colleague continues in a text with the link when his token is refused, and signing out closes it', async () => {
  const text = await drawingOf('text?room=', 'colleague');
  const colleague = await BoardWindow.lean(browser);
  const { page } = colleague;
  await signIn(colleague, await invite(cluster, 'cem'));
  await open(colleague, text.link);
  await page.locator('#avatars [title="cem"]').waitFor();
  await page.evaluate(() => globalThis.inkmesh.provider.on('authenticated', () => (globalThis.isAdmittedAgain = true)) && undefined);
  await revokePerson(cluster, 'cem');
  await page.waitForFunction(() => globalThis.isAdmittedAgain);
  await page.evaluate(() => globalThis.inkmesh.editor.commands.insertContent('As a guest'));
  await saved(page);
  const room = await page.evaluate(() => globalThis.inkmesh.provider.configuration.name);
  const headers = { authorization: `Bearer ${cluster.adminToken}` };
  const { versions } = await (await fetch(`${node.http}/document-history/${encodeURIComponent(room)}`, { headers })).json();
  assert.deepEqual([versions.at(-1).added >= 10, versions.at(-1).user], [true, undefined]);

  // The page may have dropped the revoked sign-in by now, and then there would be nobody to sign out.
  await signIn(colleague, await invite(cluster, 'dan'));
  await open(colleague, text.link);
  await page.locator('#avatars [title="dan"]').waitFor();
  const other = await colleague.context.newPage();
  await other.goto(`${node.http}/healthz`);
  await other.evaluate(() => localStorage.setItem('inkmesh.session', JSON.stringify({ isSignedOut: true })));
  await page.waitForURL(`${node.http}/boards`);
  await colleague.context.close();
});

for (const [kind, path] of [['board', '?board='], ['text', 'text?room=']]) {
  it(`${kind}: after Leave, the browser has neither it nor the name, other tabs close it, and Back does not open it`, async () => {
    const drawing = await drawingOf(path, `left-${kind}`);
    const guest = await BoardWindow.lean(browser);
    const { page } = guest;
    const other = BoardWindow.of(await guest.context.newPage());
    await open(other, drawing.link);
    await open(guest, `${drawing.address}&first#token=${drawing.token}`);
    await open(guest, drawing.link);
    await button(page, 'Your name?').click();
    await page.getByLabel('Your name').fill('Timothy');
    await page.keyboard.press('Enter');
    await page.keyboard.press('Escape');
    if (kind === 'board') {
      await page.evaluate((elements) => globalThis.inkmesh.excalidraw.updateLibrary({ libraryItems: [{ id: 'his-item', status: 'unpublished', elements }] }), [shape('kept')]);
      await until('the library is kept', async () => (await allStored(guest)).includes('his-item'));
      await guest.disconnect();
      await guest.add(shape('unsent'));
      await guest.handedOver();
    } else {
      await page.evaluate(() => {
        globalThis.inkmesh.provider.disconnect();
        globalThis.inkmesh.editor.commands.insertContent('unsent');
      });
    }

    await button(page, 'Leave').click();
    const dialog = page.getByRole('dialog');
    await dialog.getByText('not saved yet and will be lost').waitFor();
    assert.equal(await dialog.getByText('your library').count(), Number(kind === 'board'));
    const [file] = await Promise.all([page.waitForEvent('download'), button(dialog, 'Download').click()]);
    assert.match(await readFile(await file.path(), 'utf8'), /unsent/);
    await button(dialog, 'Leave').click();
    const door = `${node.http}/boards`;
    await Promise.all([page, other.page].map((tab) => tab.waitForURL(door)));
    await page.evaluate(() => {
      globalThis.isBeforeBack = true;
      history.back();
    });
    await page.waitForFunction((href) => !globalThis.isBeforeBack && location.href === href, door);
    const all = await allStored(guest);
    assert.deepEqual([drawing.name, drawing.token, 'Timothy', 'unsent', 'his-item'].filter((secret) => all.includes(secret)), [], all);

    await open(guest, drawing.link);
    await button(page, 'Your name?').waitFor();
    await guest.context.close();
  });
}

it('Leave in one drawing ends all of the guest: in a start page, in other tabs and behind Back, and warns of unsaved work there', async () => {
  const [behind, unlisted, beside, text] = await Promise.all([...['behind', 'unlisted', 'beside'].map((name) => drawingOf('pad?board=', name)), drawingOf('text?room=', 'last')]);
  const guest = await BoardWindow.lean(browser);
  const { page } = guest;
  const door = `${node.http}/boards`;
  await page.goto(`${node.http}/healthz`);
  await page.evaluate(() => localStorage.setItem('inkmesh.look', '{"name":"Timothy"}'));
  for (const { link } of [unlisted, behind, text]) await open(guest, link);
  const other = await guest.context.newPage();
  let isCut = false;
  await other.routeWebSocket(/./, (socket) => {
    const server = socket.connectToServer();
    socket.onMessage((message) => isCut || server.send(message));
  });
  await other.goto(beside.link);
  await saved(other);
  isCut = true;
  await other.route(/\/strokes\b/, (route) => route.abort());
  await drawLine({ page: other });
  await until('the line is kept', async () => (await allStored(guest)).includes('"pen"'));
  const start = await guest.context.newPage();
  await start.goto(door);
  await start.evaluate((key) => new Promise((resolve) => {
    indexedDB.open('inkmesh-boards').onsuccess = ({ target }) => (target.result.transaction('entries', 'readwrite').objectStore('entries').delete(key).onsuccess = () => resolve());
  }), `pad ${unlisted.name}`);
  await start.getByText('Others see you as Timothy').waitFor();

  await button(page, 'Leave').click();
  await page.getByRole('dialog').getByText(/not saved yet and will be lost.*\(/).waitFor();
  await button(page.getByRole('dialog'), 'Leave').click();
  await Promise.all([page, other].map((tab) => tab.waitForURL(door)));
  await start.getByText('Timothy').waitFor({ state: 'hidden' });
  await start.waitForFunction(() => !document.querySelector('.card'));
  for (let i = 0; i < 2; ++i) {
    await page.evaluate(() => {
      globalThis.isBeforeBack = true;
      history.back();
    });
    await page.waitForFunction((href) => !globalThis.isBeforeBack && location.href === href, door);
  }
  assert.doesNotMatch(await allStored(guest), new RegExp(`${ann.prefix}|Timothy|"pen"`));
  await guest.context.close();
});

it('a pad lists its owner once, explains a dropped file, and after a reset leads to the field for a code', async () => {
  const pad = await drawingOf('pad?board=', 'reset');
  const { page } = pupil;
  const second = BoardWindow.of(await teacher.context.newPage());
  await Promise.all([open(teacher, pad.address), open(second, pad.address)]);
  await open(pupil, pad.link);
  await button(page, 'People here: 2').waitFor();
  assert.equal(await page.locator('#avatars .signed-in').count(), 1);
  await second.page.close();

  const isRefused = await page.evaluate(() => {
    const dataTransfer = new DataTransfer();
    dataTransfer.items.add(new File(['%PDF-'], 'worksheet.pdf'));
    return ['dragover', 'drop'].every((type) => !document.getElementById('stage').dispatchEvent(new DragEvent(type, { dataTransfer, bubbles: true, cancelable: true })));
  });
  assert.ok(isRefused);
  await page.getByText('A pad cannot show files').waitFor();

  await makeLink(node, ann.token, { ...pad.asked, reset: true });
  await page.getByRole('link', { name: 'Join a board' }).click();
  await page.locator('#door input:focus').waitFor();
});

it('the code of a link works while the projector shows it, and nothing of the header is printed', async () => {
  const { page } = teacher;
  await open(teacher, (await drawingOf('pad?board=', 'code')).address);
  await button(page, 'Share').click();
  await page.locator('#sharing > .made-link:first-child ~ .notes', { hasText: 'history' }).waitFor();
  await button(page.getByRole('group', { name: 'Can view' }), 'Join code').click();
  const letters = page.locator('#projected .typed-code strong');
  await letters.waitFor();
  const { code } = (await page.waitForRequest('**/codes')).postDataJSON();
  assert.equal((await post(`${node.http}/codes/open`, undefined, { code })).status, 200);
  await page.emulateMedia({ media: 'print' });
  assert.equal(await page.locator('.page-header :visible').count(), 0);
  await page.emulateMedia({ media: null });
  await page.keyboard.press('Escape');
  await until('the code has stopped', async () => (await post(`${node.http}/codes/open`, undefined, { code })).status === 404);
});
