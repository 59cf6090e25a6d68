// A class writes a text: its history, pens down, who has signed in, paragraphs of both directions, and printing.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { after, afterEach, before, it } from 'node:test';
import { launch, watch } from '../support/browser.mjs';
import { projectRoot } from '../support/cluster.mjs';
import { assertAccessible, rename, saved } from '../support/pages.mjs';
import { until } from '../support/process.mjs';
import { invite, makeLink, post, startWithSignIn } from '../support/sign_in.mjs';

const TASK = '<h2>The task</h2><p>Describe your street in <strong>ten</strong> sentences.</p>';

let cluster;
let node;
let lee;
let browser;
let teacher;
let pupil;
const errors = [];
before(async () => {
  cluster = await startWithSignIn({ timerScale: 10, settings: { size_limits: '[{channels: "*", size: 128KiB}]' } });
  [node] = cluster.nodes;
  [lee, browser] = await Promise.all([invite(cluster, 'Ms Lee'), launch()]);
  teacher = await browserWith('session', { token: lee.token, renewedAt: Date.now() });
  pupil = await browserWith('look', { name: 'Ms Lee' });
});
afterEach(async () => {
  await Promise.all([...teacher.pages(), ...pupil.pages()].map((page) => page.close()));
  assert.deepEqual(errors.flat(), []);
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
});

async function browserWith(key, value) {
  const localStorage = [{ name: `inkmesh.${key}`, value: JSON.stringify(value) }];
  return browser.newContext({ storageState: { cookies: [], origins: [{ origin: node.http, localStorage }] } });
}

async function open(context, room, token) {
  const page = await context.newPage();
  errors.push(watch(page).errors);
  await page.goto(`${node.http}/text?${new URLSearchParams({ room })}${token ? `#token=${token}` : ''}`);
  await saved(page);
  return page;
}

const press = (within, name) => within.getByRole('button', { name, exact: true }).click();
const editLink = (room) => makeLink(node, lee.token, { room, right: 'write' });
const write = (page, html) => page.evaluate((content) => void globalThis.inkmesh.editor.commands.setContent(content), html);
const shows = (page, html) => page.waitForFunction((wanted) => globalThis.inkmesh.editor.getHTML() === wanted, html);

async function replaceAll(page) {
  await page.getByRole('textbox', { name: 'Text' }).click();
  await page.keyboard.press('Control+a');
  await page.keyboard.type('x');
}

/** Opens the history, and moves its slider back to the last version that has some words. `isEarlier`: not to the newest of all. */
async function goBackTo(page, words, isEarlier = false) {
  await press(page, 'History');
  const history = page.getByRole('dialog', { name: 'History' });
  await history.locator('.history-when strong', { hasText: /\d/ }).waitFor();
  const slider = history.locator('input[type=range]'); // it is hidden while there is one version
  await until(`a version with ${words}`, async () => {
    await page.evaluate(() => new Promise((resolve) => requestAnimationFrame(() => requestAnimationFrame(resolve))));
    await history.locator('.prose:not([aria-busy])').waitFor({ state: 'attached' });
    const isAllowed = !isEarlier || (await slider.evaluate(({ value, max }) => value !== max));
    if (isAllowed && (await history.getByRole('document').textContent()).includes(words)) return true;
    await slider.press((await slider.inputValue()) === '0' ? 'End' : 'ArrowLeft');
    return false;
  });
  return history;
}

const restore = async (page, words) => press(await goBackTo(page, words, true), 'Back to how it was');

/** Writes a text with a token that has no right but that on its room. */
async function writeAsGuest(room) {
  const page = await open(pupil, room, cluster.issuer.token({}, { sub: null, name: 'Tom', rooms: { [room]: 'write' } }));
  await write(page, TASK);
  await rename(page, 'Streets');
  await saved(page);
  await page.close();
}

it('a pupil replaces an old text and leaves; its owner goes back, and can undo that', async () => {
  const room = `${lee.prefix}7b/街`;
  await writeAsGuest(room);
  const his = await open(pupil, room, await editLink(room));
  await replaceAll(his);
  await rename(his, 'lol');
  await saved(his);
  await his.close();

  const hers = await open(teacher, room);
  const vandalized = await hers.evaluate(() => globalThis.inkmesh.editor.getHTML());
  assert.doesNotMatch(vandalized, /street/);
  await press(hers, 'Pens down');
  const history = await goBackTo(hers, 'your street');
  await history.getByRole('slider').press('ArrowRight');
  await history.locator('.history-when', { hasText: /Ms Lee.*1 character added, 46 characters deleted/ }).waitFor();
  assert.equal(await history.getByRole('img', { name: 'Signed in' }).count(), 0);
  await history.getByRole('slider').press('ArrowLeft');
  await history.getByRole('heading', { name: 'History Streets' }).waitFor();
  await assertAccessible(hers);
  await press(history, 'Back to how it was');
  await shows(hers, TASK);
  assert.equal(await hers.getByLabel('Title').inputValue(), 'Streets');
  await hers.getByRole('button', { name: 'Pens down', pressed: true }).waitFor();

  await press(hers.locator('.history-notice'), 'Undo');
  await shows(hers, vandalized);
  assert.equal(await hers.getByLabel('Title').inputValue(), 'lol');
  await goBackTo(hers, 'your street');
  await history.locator('.history-when').getByRole('img', { name: 'Signed in' }).waitFor();
});

it('after his deletion of everything has been taken back, his undo adds nothing', async () => {
  const room = `${lee.prefix}twice`;
  const [hers, his] = [await open(teacher, room), await open(pupil, room, await editLink(room))];
  await write(hers, TASK);
  await shows(his, TASK);
  await replaceAll(his);
  await saved(his);
  await restore(hers, 'your street');
  await shows(his, TASK);
  for (const key of ['Control+z', 'Control+z', 'Control+Shift+z']) await his.keyboard.press(key);
  // The editor learns of the browser's caret later, and may put it back if the key comes within milliseconds of an undo.
  await until('his caret is at the end', async () => {
    await his.keyboard.press('Control+End');
    return his.evaluate(() => {
      const { selection, doc } = globalThis.inkmesh.editor.state;
      return selection.from === doc.content.size - 1;
    });
  });
  await his.keyboard.type('!');
  await shows(hers, TASK.replace('sentences.', 'sentences.!'));
});

it('versions that pages of 1.0.0 have recorded can be read and restored', async () => {
  const room = `${lee.prefix}recorded`;
  const token = cluster.issuer.token({ [`yjs:${room}`]: 'write' });
  for (const data of JSON.parse(await readFile(path.join(projectRoot, 'web/test/support/recorded_versions.json'), 'utf8')))
    assert.equal((await post(`${node.http}/channels/yjs:${room}/strokes`, token, { data })).status, 201);
  const page = await open(teacher, room);
  await write(page, TASK);
  await saved(page);
  const history = await goBackTo(page, 'does not mind');
  await history.locator('.history-when', { hasText: /Mia.*22 characters added/ }).waitFor();
  await press(history, 'Back to how it was');
  await shows(page, '<p>The fox jumps over the dog.</p><p>The dog does not mind.</p>');
});

it('an erased password does not return from the copy of the device on which it was typed', async () => {
  const room = `${lee.prefix}password`;
  const link = await editLink(room);
  let his = await open(pupil, room, link);
  await write(his, '<p>Task</p><p></p>');
  await his.getByRole('textbox', { name: 'Text' }).press('Control+End');
  // The page ends before it has noted that its edits are saved.
  await his.evaluate(() => (IDBObjectStore.prototype.delete = IDBObjectStore.prototype.get));
  await his.keyboard.type('correct horse battery');
  await saved(his);
  await his.close();

  const hers = await open(teacher, room);
  await replaceAll(hers);
  await press(await goBackTo(hers, 'horse'), 'Erase the history');
  await press(hers.getByRole('dialog', { name: 'Erase the history' }), 'Remove for good');
  await hers.getByRole('dialog', { name: 'History', exact: true }).waitFor({ state: 'detached' });

  his = await open(pupil, room, link);
  await shows(his, '<p>x</p>');
  await his.getByRole('textbox', { name: 'Text' }).press('Control+End');
  await his.keyboard.type('y');
  await shows(hers, '<p>xy</p>');
  const history = await goBackTo(hers, 'xy');
  assert.deepEqual(await history.locator('.history-people li').allTextContents(), ['Ms Lee']);
  assert.equal(await history.getByRole('slider').getAttribute('max'), '1');
  await history.getByRole('slider').press('Home');
  await history.getByRole('document').getByText('x', { exact: true }).waitFor();
});

it('nobody’s undo brings back what was erased with the history, and open histories close', async () => {
  const room = `${lee.prefix}undo_erased`;
  const [hers, his] = [await open(teacher, room), await open(pupil, room, await editLink(room))];
  await write(hers, '<p>My password is correct horse battery staple</p>');
  await his.getByText('horse').waitFor();
  await replaceAll(his);
  await shows(hers, '<p>x</p>');
  const canUndo = (page) => page.evaluate(() => globalThis.inkmesh.editor.can().undo());
  assert.ok(await canUndo(his));
  const hisHistory = await goBackTo(his, 'horse');
  await press(await goBackTo(hers, 'horse'), 'Erase the history');
  await press(hers.getByRole('dialog', { name: 'Erase the history' }), 'Remove for good');
  await hers.getByText('Removed for good.').waitFor();
  await hisHistory.waitFor({ state: 'detached' });
  assert.deepEqual([await canUndo(hers), await canUndo(his)], [false, false]);

  // A page that is offline learns of the next erasure when it returns.
  await write(hers, '<p>My new password is swordfish</p>');
  await his.getByText('swordfish').waitFor();
  await replaceAll(his);
  await shows(hers, '<p>x</p>');
  await his.evaluate(() => globalThis.inkmesh.provider.disconnect());
  await press(await goBackTo(hers, 'swordfish'), 'Erase the history');
  await press(hers.getByRole('dialog', { name: 'Erase the history' }), 'Remove for good');
  await hers.getByRole('dialog', { name: 'Erase the history' }).waitFor({ state: 'detached' });
  assert.ok(await canUndo(his));
  await his.evaluate(() => void globalThis.inkmesh.provider.connect());
  await his.waitForFunction(() => !globalThis.inkmesh.editor.can().undo());
});

it('offline writing stays in its paragraph after going back, or becomes one of its own if that was deleted', async () => {
  const room = `${lee.prefix}offline`;
  const link = await editLink(room);
  const hers = await open(teacher, room);
  await write(hers, '<p>Task: your street.</p><p>Mia: it is long.</p><p>Tom: we have a shop.</p>');
  const his = await open(pupil, room, link);
  const writeOffline = async (after, words) => {
    await his.evaluate(() => globalThis.inkmesh.provider.disconnect());
    await his.evaluate(([text, more]) => {
      const { editor } = globalThis.inkmesh;
      editor.commands.insertContentAt(editor.$nodes('paragraph').find(({ textContent }) => textContent.includes(text)).to - 1, more);
    }, [after, words]);
  };
  await his.getByText('shop').waitFor();
  await his.evaluate(() => globalThis.inkmesh.editor.commands.insertContentAt(19, '<p>JUNK</p>'));
  await his.evaluate(() => globalThis.inkmesh.editor.chain().focus('end').insertContent(' JUNK').run());
  await hers.getByText('shop. JUNK').waitFor();
  await writeOffline('Mia', ' Very.');
  await restore(hers, 'street.Mia');
  await saved(hers);
  await his.reload();
  await shows(hers, '<p>Task: your street.</p><p>Mia: it is long. Very.</p><p>Tom: we have a shop.</p>');
  await saved(his);
  assert.equal(await his.locator('.history-notice').count(), 0);

  await writeOffline('Tom', ' And a baker.');
  await replaceAll(hers);
  await saved(hers);
  await his.reload();
  await his.getByText('Somebody deleted a paragraph').waitFor();
  await press(his.locator('.history-notice'), 'Close');
  await hers.getByText('And a baker.', { exact: true }).waitFor();

  await his.evaluate(() => globalThis.inkmesh.editor.commands.setContent('<p>Task</p><p>Tom</p>'));
  await hers.getByText('Tom').waitFor();
  await writeOffline('Tom', 'my');
  await replaceAll(hers);
  await saved(hers);
  await his.evaluate(() => globalThis.inkmesh.provider.connect());
  await hers.getByText('my', { exact: true }).waitFor();
});

it('an edit is saved that is sent while the page still looks for unsaved ones, before its token', async () => {
  const page = await open(teacher, `${lee.prefix}early`);
  await page.evaluate(() => new Promise((resolve) => {
    const { provider, editor } = globalThis.inkmesh;
    provider.on('open', () => resolve(void editor.commands.insertContent('early')));
    provider.configuration.websocketProvider.webSocket.close();
  }));
  await saved(page);
  await shows(await open(pupil, `${lee.prefix}early`, await editLink(`${lee.prefix}early`)), '<p>early</p>');
});

it('a full channel does not lock a text: its owner erases the history, and with it a password', async () => {
  const room = `${lee.prefix}full`;
  const link = await editLink(room);
  const [hers, his] = [await open(teacher, room), await open(pupil, room, link)];
  await write(hers, '<p>My password is correct horse battery staple</p>');
  await replaceAll(hers);
  const history = await goBackTo(his, 'password');
  assert.equal(await history.getByRole('button', { name: 'Erase the history' }).count(), 0);
  await press(history, 'Close');
  const clock = await hers.getByRole('button', { name: 'History', exact: true }).boundingBox();
  const erase = await (await goBackTo(hers, 'password')).getByRole('button', { name: 'Erase the history' }).boundingBox();
  assert.ok(erase.y > clock.y + clock.height, 'a double click on the clock does not reach it');
  await hers.keyboard.press('Escape');

  let op = 0;
  const token = cluster.issuer.token({ [`yjs:${room}`]: 'write' });
  const junk = (bytes) => post(`${node.http}/channels/yjs:${room}/strokes`, token, { client: 'script', op: ++op, data: { versionPart: 'x'.repeat(bytes) } });
  for (let bytes = 2 ** 15; bytes >= 1; bytes /= 8) while ((await junk(bytes)).status === 201);
  const today = `<p>x${randomBytes(500).toString('hex')}</p>`;
  await write(hers, today);
  await press(hers.locator('#full'), 'Make room');
  await press(hers.getByRole('dialog', { name: 'Erase the history' }), 'Remove for good');
  await shows(his, today);
  await saved(hers);
  const erased = await goBackTo(hers, today.slice(3, 40));
  await erased.getByRole('slider').press('Home');
  await erased.getByRole('document').getByText('x', { exact: true }).waitFor();
});

it('only the teacher has the mark, and her pens down hold for a pupil who comes later', async () => {
  const room = `${lee.prefix}pens`;
  const hers = await open(teacher, room);
  await press(hers, 'Pens down');
  await hers.getByText('Guests can only watch').waitFor();
  const his = await pupil.newPage();
  await his.goto(`${node.http}/text?room=${room}#token=${await editLink(room)}`);
  await his.getByText('You can only watch').waitFor();
  await his.locator('.ProseMirror[contenteditable=false]').waitFor();
  await hers.locator('.ProseMirror[contenteditable=true]').waitFor();
  await his.evaluate(() => globalThis.inkmesh.provider.awareness.setLocalState({ user: { name: 'Ms Lee', user: 'Ms Lee' }, inkmeshUser: 'Ms Lee' }));
  await hers.click('#avatars');
  const rows = hers.locator('#list li', { hasText: 'Ms Lee' });
  const marked = rows.filter({ has: hers.getByRole('img', { name: 'Signed in' }) });
  await until('both are listed', async () => (await rows.count()) === 2 && (await marked.count()) === 1);
  assert.match(await marked.textContent(), /you/);
  await hers.keyboard.press('Escape');
  // As an edit that was on its way.
  await his.evaluate(() => globalThis.inkmesh.doc.getMap('inkmesh').set('title', 'Late'));
  await his.evaluate(() => globalThis.inkmesh.provider.awareness.setLocalStateField('afterEdit', true));
  await hers.waitForFunction(() => [...globalThis.inkmesh.provider.awareness.getStates().values()].some(({ afterEdit }) => afterEdit));
  assert.ok(await his.evaluate(() => globalThis.inkmesh.provider.hasUnsyncedChanges));
  assert.equal(await hers.getByLabel('Title').inputValue(), '');
  await press(hers, 'Pens down');
  await hers.waitForFunction(() => document.title.startsWith('Late'));
  await replaceAll(his);
  await shows(hers, '<p>x</p>');
});

it('the owner sees who views her text', async () => {
  const room = `${lee.prefix}viewed`;
  const hers = await open(teacher, room);
  const his = await pupil.newPage();
  await his.goto(`${node.http}/text?room=${room}#token=${await makeLink(node, lee.token, { room, right: 'read' })}`);
  for (const page of [hers, his]) await page.getByRole('button', { name: 'People here: 2' }).waitFor();
  await his.close();
  await hers.getByRole('button', { name: 'People here: 1' }).waitFor();
});

it('a title and words that look like markup are text in a download', async () => {
  const page = await open(teacher, `${lee.prefix}markup`);
  const words = '# </title><img src=x> &amp;';
  await rename(page, words);
  await page.evaluate((text) => void globalThis.inkmesh.editor.commands.insertContent({ type: 'text', text }), words);
  const downloaded = async (format) => {
    await press(page, 'Download');
    const [file] = await Promise.all([page.waitForEvent('download'), press(page, format)]);
    return readFile(await file.path(), 'utf8');
  };
  assert.equal(await downloaded('Markdown'), '\\# &lt;/title&gt;&lt;img src=x&gt; &amp;amp;\n');
  await page.setContent(await downloaded('HTML'));
  assert.deepEqual([await page.title(), await page.textContent('p'), await page.locator('img').count()], [words, words, 0]);
});

it('each block has its own direction, also in a download, and the document stores none', async () => {
  const page = await open(teacher, `${lee.prefix}directions`);
  await write(page, '<p>שלום.</p><p>Hello all.</p><h2>כותרת</h2><ul><li><p>one</p></li><li><p>שתיים</p></li></ul><p>End.</p>');
  /** For each block, the side of the window's middle on which its text is. */
  const sides = (root) => [...root.querySelectorAll('p, h2')].map((block) => {
    const range = new Range();
    range.selectNodeContents(block);
    return range.getBoundingClientRect().left < innerWidth / 2 ? 'left' : 'right';
  });
  const expected = ['right', 'left', 'right', 'left', 'right', 'left'];
  assert.deepEqual(await page.locator('.ProseMirror').evaluate(sides), expected);
  assert.deepEqual(await page.locator('.ProseMirror li').evaluateAll((items) => items.map((item) => getComputedStyle(item).direction)), ['ltr', 'rtl']);
  assert.doesNotMatch(await page.evaluate(() => globalThis.inkmesh.doc.getXmlFragment('default').toString()), /dir/);
  await press(page, 'Download');
  const [file] = await Promise.all([page.waitForEvent('download'), press(page, 'HTML')]);
  const plain = await teacher.newPage();
  await plain.setContent(await readFile(await file.path(), 'utf8'));
  assert.deepEqual(await plain.locator('body').evaluate(sides), expected);
});

it('a long text is printed on several sheets, without the controls and cursors', async () => {
  const room = `${lee.prefix}print`;
  const [hers, his] = [await open(teacher, room), await open(pupil, room, await editLink(room))];
  await write(hers, Array.from({ length: 80 }, (_, i) => `<p>Line ${i}</p>`).join(''));
  await his.getByText('Line 3', { exact: true }).click();
  await hers.locator('.collaboration-carets__label').waitFor();
  await hers.emulateMedia({ media: 'print', colorScheme: 'dark' });
  const printed = await hers.evaluate(() => [document.body.innerText, getComputedStyle(document.querySelector('.ProseMirror')).color]);
  assert.deepEqual([printed[0].replace(/Line \d+|[\s\u2060]/g, ''), printed[1]], ['', 'rgb(0, 0, 0)']);
  const sheets = (await hers.pdf({ format: 'A4' })).toString('latin1').match(/\/Type \/Page\b/g).length;
  assert.ok(sheets >= 3 && sheets <= 5, `${sheets} sheets`);

  const address = his.url();
  await his.evaluate(() => addEventListener('beforeprint', () => (globalThis.printedHash = location.hash)));
  await his.pdf();
  assert.deepEqual(await his.evaluate(() => [globalThis.printedHash, location.href]), ['', address], 'no sheet has the token');
});
