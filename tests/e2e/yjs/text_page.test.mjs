// The text beside the board: people write at the nodes of `inkmesh dev`, and press the buttons that kill them.
import assert from 'node:assert/strict';
import { readFile, rm } from 'node:fs/promises';
import { after, before, it } from 'node:test';
import { clearSiteData } from '../board/site_data.mjs';
import { launch, stallDatabase, watch } from '../support/browser.mjs';
import { Cluster, temporaryFolder } from '../support/cluster.mjs';
import { startDev } from '../support/dev.mjs';
import { saved } from '../support/pages.mjs';
import { until } from '../support/process.mjs';

let folder;
let cluster;
let browser;
before(async () => {
  folder = await temporaryFolder();
  cluster = await startDev(folder, 'text');
  browser = await launch();
});
after(async () => {
  await browser?.close();
  await cluster?.dev.stop();
  await rm(folder, { recursive: true, force: true });
});

/** A window with the text of a room, in a browser of its own. */
class TextWindow {
  /** @param {import('playwright-core').Page} page */
  constructor(page) {
    this.page = page;
    const { errors, elsewhere } = watch(page);
    this.errors = errors;
    this.elsewhere = elsewhere;
    page.on('console', (message) => {
      if (/Content Security Policy/.test(message.text())) errors.push(message.text());
    });
  }

  /**
   * @param {number} node
   * @param {string} room
   * @param {string} name
   */
  static async open(node, room, name, viewport = { width: 1000, height: 700 }) {
    const context = await browser.newContext({ viewport });
    const window = new TextWindow(await context.newPage());
    await window.page.goto(`${cluster.urls[node]}/text?room=${encodeURIComponent(room)}`);
    await window.page.click('#avatars');
    await window.page.getByLabel('Your name').fill(name);
    for (const key of ['Enter', 'Escape']) await window.page.keyboard.press(key);
    await until('the text is there', () => window.page.evaluate(() => globalThis.inkmesh.provider.synced));
    return window;
  }
  get editor() {
    return this.page.getByLabel('Text', { exact: true });
  }
  html() {
    return this.page.evaluate(() => globalThis.inkmesh.editor.getHTML());
  }
  async connectedTo(node) {
    await this.page.locator('[aria-current=true]', { hasText: node }).waitFor();
  }
  /** Presses a button of the editor, which takes the focus back in the next frame. @param {string} name */
  async press(name) {
    await this.page.getByRole('button', { name }).click();
    await until('the editor has the focus', () => this.page.evaluate(() => globalThis.inkmesh.editor.view.hasFocus()));
  }
  async close() {
    assert.deepEqual(this.errors, []);
    assert.deepEqual(this.elsewhere, []);
    await this.page.context().close();
  }
}

const warnsOfUnload = (page) => page.evaluate(() => !dispatchEvent(new Event('beforeunload', { cancelable: true })));
const isKept = (page) => until('the page relies on its copy', async () => !(await warnsOfUnload(page)));

async function sameText(windows, expected) {
  let texts;
  await until(`all have ${expected}`, async () => {
    texts = await Promise.all(windows.map((window) => window.html()));
    return texts.every((text) => text === texts[0]) && expected.test(texts[0]);
  }).catch((error) => {
    throw new Error(`${error.message}: ${texts.join('\n')}`);
  });
}

it('two people at two nodes write on while a node is killed', async () => {
  const ann = await TextWindow.open(0, 'garden plan', 'Ann');
  const bob = await TextWindow.open(1, 'garden plan', 'Bob');
  await ann.connectedTo('ws1');
  await ann.editor.click();
  await ann.page.keyboard.type('Apples ');
  await sameText([ann, bob], /Apples/);
  await bob.page.locator('.collaboration-carets__label', { hasText: 'Ann' }).waitFor();
  await ann.page.locator('#avatars [title=Bob]').waitFor();

  await bob.page.getByRole('button', { name: 'Kill ws1' }).click();
  await bob.page.getByRole('button', { name: 'Start ws1' }).waitFor();
  await ann.page.keyboard.type('and pears ');
  // An edit that arrives just after a click puts the caret back where it was.
  await sameText([ann, bob], /Apples and pears /);
  await bob.editor.click();
  await until('the caret is at the end', async () => {
    await bob.page.keyboard.press('Control+End');
    return bob.page.evaluate(() => globalThis.inkmesh.editor.state.selection.from === globalThis.inkmesh.editor.state.doc.content.size - 1);
  });
  await bob.page.keyboard.press('Enter');
  await bob.press('Bold');
  await bob.page.keyboard.type('Roses');
  await sameText([ann, bob], /Apples and pears .*<strong>Roses<\/strong>/);
  await ann.connectedTo(/ws[23]/);

  await bob.page.getByRole('button', { name: 'Start ws1' }).click();
  await bob.page.getByRole('button', { name: 'Kill ws1' }).waitFor();
  await until('the node is back', async () => (await fetch(`${cluster.urls[0]}/readyz`).catch(() => ({ status: 0 }))).status === 200);
  const late = await TextWindow.open(0, 'garden plan', 'Cem');
  await sameText([ann, bob, late], /Apples and pears .*<strong>Roses<\/strong>/);
  await Promise.all([ann, bob, late].map((window) => window.close()));
});

it('the page fits a phone, and its text can be downloaded', async () => {
  const phone = await TextWindow.open(2, 'phone', 'Ann', { width: 360, height: 640 });
  const width = await phone.page.evaluate(() => document.documentElement.scrollWidth);
  assert.ok(width <= 360, `${width} px`);
  await phone.editor.click();
  await phone.page.keyboard.type('# Shopping');
  await phone.press('Undo');
  await phone.page.keyboard.type('milk');
  await sameText([phone], /milk/);
  await phone.page.getByLabel('Title').fill('a <list>');
  for (const [format, content] of [['Markdown', /^[^<]*milk/], ['HTML', /<title>a &lt;list&gt;<\/title>\n<.*milk/]]) {
    await phone.page.getByRole('button', { name: 'Download' }).click();
    const [file] = await Promise.all([phone.page.waitForEvent('download'), phone.page.getByRole('button', { name: format }).click()]);
    assert.match(file.suggestedFilename(), /^a list\.(md|html)$/);
    assert.match(await readFile(await file.path(), 'utf8'), content);
  }
  await phone.close();
});

// With an input method, as for Japanese, Enter chooses a word. It must not also finish the field or start a line.
it('title, name and text take two composed words in a row', async (test) => {
  const [page, other] = await Promise.all([0, 1].map(async () => {
    const opened = await (await browser.newContext({ deviceScaleFactor: 0.25 })).newPage();
    await opened.goto(`${cluster.urls[0]}/text?room=words`);
    await saved(opened);
    return opened;
  }));
  test.after(() => Promise.all([page, other].map((opened) => opened.context().close())));
  const input = await page.context().newCDPSession(page);
  const enter = () => input.send('Input.dispatchKeyEvent', { type: 'rawKeyDown', key: 'Enter', windowsVirtualKeyCode: 229 });
  const compose = async (selector, { asSafari }) => {
    await page.locator(selector).fill('');
    for (const [text, word] of [['やま', '山'], ['た', '田']]) {
      await input.send('Input.imeSetComposition', { text, selectionStart: text.length, selectionEnd: text.length });
      await enter();
      await input.send('Input.insertText', { text: word });
      if (asSafari) await enter(); // Safari sends the key after the composition has ended
    }
  };

  await compose('.tiptap', { asSafari: false }); // the editor recognises Safari itself
  await other.locator('.tiptap p', { hasText: '山田' }).waitFor();
  assert.equal(await other.locator('.tiptap p').count(), 1);

  await compose('#title', { asSafari: true });
  await page.keyboard.press('Enter');
  await other.waitForFunction(() => document.title === '山田 · inkmesh');

  await page.locator('#avatars').click();
  await compose('#name', { asSafari: true });
  await page.keyboard.press('Enter');
  await other.locator('#list bdi', { hasText: '山田' }).waitFor({ state: 'attached' });
});

it('says saved only when two nodes have the edit, and an edit without any node survives a reload', async () => {
  const ann = await TextWindow.open(0, 'safe', 'Ann');
  const mark = (text) => ann.page.locator('.mark', { hasText: text }).waitFor();
  const press = async (action, ...nodes) => {
    for (const node of nodes) {
      await ann.page.getByRole('button', { name: `${action} ${node}` }).click();
      await ann.page.getByRole('button', { name: `${action === 'Kill' ? 'Start' : 'Kill'} ${node}` }).waitFor();
    }
  };
  await mark(/^saved$/);
  await press('Kill', 'ws2', 'ws3');
  const cleo = await TextWindow.open(0, 'opened meanwhile', 'Cleo');
  await cleo.page.locator('.mark', { hasText: 'saved · parts may be missing' }).waitFor();
  await ann.editor.click();
  await ann.page.keyboard.insertText('alone');
  await mark(/changes? waiting/);
  await isKept(ann.page);
  await ann.page.routeWebSocket(/\/yjs$/, (socket) => socket.close());
  await ann.page.reload();
  await mark('offline: 1 change waiting');
  assert.match(await ann.html(), /alone/);
  await press('Start', 'ws2', 'ws3');
  const tab = new TextWindow(await ann.page.context().newPage());
  await tab.page.goto(ann.page.url());
  await tab.page.locator('.mark', { hasText: /^saved$/ }).waitFor();
  const bob = await TextWindow.open(1, 'safe', 'Bob');
  await sameText([bob], /alone/);
  await cleo.page.locator('.mark', { hasText: /^saved$/ }).waitFor();
  await Promise.all([ann.close(), bob.close(), cleo.close()]);
});

it('a copy that the browser opens late gives back unsaved edits and keeps new ones', async () => {
  const ann = await TextWindow.open(0, 'late', 'Ann');
  const address = ann.page.url();
  const offline = () => ann.page.locator('.mark', { hasText: /^offline: \d changes? waiting/ }).waitFor();
  await ann.page.routeWebSocket(/\/yjs$/, (socket) => socket.close());
  await ann.page.reload();
  await ann.editor.fill('earlier');
  await offline();
  await isKept(ann.page);
  await ann.page.goto('about:blank');
  const other = await ann.page.context().newPage();
  await other.goto(`${cluster.urls[0]}/healthz`);
  const answer = await stallDatabase(other, 'inkmesh-text "late" ');
  await ann.page.goto(address);
  await ann.editor.fill('later');
  assert.doesNotMatch(await ann.html(), /earlier/);
  const whenLoaded = await ann.page.evaluateHandle(() => ({
    warns: new Promise((resolve) => globalThis.inkmesh.doc.once('update', resolve))
      .then(() => !dispatchEvent(new Event('beforeunload', { cancelable: true }))),
  }));
  await answer();
  await sameText([ann], /^(?=.*earlier)(?=.*later)/);
  assert.ok(await whenLoaded.evaluate(({ warns }) => warns), 'the copy has loaded, but has not written the new edit yet');
  await isKept(ann.page);
  await ann.page.reload();
  await sameText([ann], /^(?=.*earlier)(?=.*later)/);
  await ann.close();
});

it('warns of an unsaved edit until a slow database has written it', async () => {
  const ann = await TextWindow.open(0, 'slow', 'Ann');
  await ann.page.routeWebSocket(/\/yjs$/, (socket) => socket.close());
  await ann.page.reload();
  await ann.editor.waitFor();
  const lock = await ann.page.evaluateHandle(() => new Promise((resolve) => {
    indexedDB.open('inkmesh-text "slow" ').onsuccess = ({ target: { result: database } }) => {
      const state = { isHeld: true };
      const updates = database.transaction('updates', 'readwrite').objectStore('updates');
      const hold = () => state.isHeld && (updates.count().onsuccess = hold);
      hold();
      resolve(state);
    };
  }));
  await ann.editor.fill('slowly');
  await sameText([ann], /slowly/);
  assert.ok(await warnsOfUnload(ann.page));
  await lock.evaluate((state) => (state.isHeld = false));
  await isKept(ann.page);
  await ann.page.reload();
  await sameText([ann], /slowly/);
  await ann.close();
});

for (const [loss, lose] of Object.entries({
  "the site's data is cleared": clearSiteData,
  // As between the browser's closing it and the event.
  'the database is closed without an event': (page) => page.evaluate(() => globalThis.copyDatabase.close()),
  'a write fails': (page) => page.evaluate(() => globalThis.copyDatabase.transaction('updates', 'readwrite').abort()),
})) {
  it(`${loss}: edits are still sent, and those that are only in the page get a warning`, async () => {
    const ann = new TextWindow(await browser.newPage());
    await ann.page.addInitScript(() => {
      const { transaction } = IDBDatabase.prototype;
      IDBDatabase.prototype.transaction = function (...parameters) {
        if (this.name.startsWith('inkmesh-text')) globalThis.copyDatabase = this;
        return transaction.apply(this, parameters);
      };
    });
    await ann.page.goto(`${cluster.urls[0]}/text?room=${encodeURIComponent(loss)}`);
    await saved(ann.page);
    await lose(ann.page);
    await ann.editor.fill('online');
    assert.deepEqual(ann.errors, []);
    await until('the node has the edit', async () => {
      const answer = await fetch(`${cluster.urls[0]}/documents/${encodeURIComponent(loss)}`);
      return (await answer.text()).includes('online');
    });
    await saved(ann.page);
    await ann.page.evaluate(() => globalThis.inkmesh.provider.disconnect());
    await ann.editor.fill('offline');
    assert.ok(await warnsOfUnload(ann.page));
    await ann.close();
  });
}

it("offline edits are called not saved as soon as the site's data is cleared", async () => {
  const ann = await TextWindow.open(0, 'cleared offline', 'Ann');
  await ann.page.evaluate(() => globalThis.inkmesh.provider.disconnect());
  await ann.editor.fill('offline');
  await ann.page.locator('.mark', { hasText: /^offline: \d changes? waiting/ }).waitFor();
  await clearSiteData(ann.page);
  await ann.page.locator('.mark', { hasText: 'not saved' }).waitFor();
  assert.ok(await warnsOfUnload(ann.page));
  await ann.page.evaluate(() => globalThis.inkmesh.provider.connect());
  await saved(ann.page);
  await ann.close();
});

it('an edit that no node can store is not called saved, and can be discarded', async (test) => {
  const small = await Cluster.start({ nodes: 1, settings: { limits: { document: '256KiB' } } });
  test.after(() => small.stop());
  const ann = new TextWindow(await browser.newPage());
  await ann.page.goto(`${small.nodes[0].http}/text`);
  await ann.editor.fill('kept');
  await saved(ann.page);
  await ann.page.evaluate(() => globalThis.inkmesh.doc.getMap('other').set('large', 'x'.repeat(300_000)) && undefined);
  await ann.page.locator('.mark', { hasText: 'not saved' }).waitFor();
  await isKept(ann.page);
  await ann.page.reload();
  await ann.page.getByRole('button', { name: 'Discard unsaved changes' }).click();
  await saved(ann.page);
  assert.match(await ann.html(), /kept/);
  await ann.close();
});
