// With an input method, as for Japanese, Enter chooses a word. It must not also finish the field or start a line.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { launch } from '../support/browser.mjs';
import { Cluster } from '../support/cluster.mjs';
import { saved } from '../support/pages.mjs';

it('title, name and text take two composed words in a row', async (test) => {
  const [cluster, browser] = await Promise.all([Cluster.start({ nodes: 1 }), launch()]);
  test.after(() => Promise.all([browser.close(), cluster.stop()]));
  const [page, other] = await Promise.all([0, 1].map(async () => {
    const opened = await (await browser.newContext({ deviceScaleFactor: 0.25 })).newPage();
    await opened.goto(`${cluster.nodes[0].http}/text?room=words`);
    await saved(opened);
    return opened;
  }));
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
