// Encrypted boards on the board's page.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Fixture } from './fixture.mjs';

const fixture = new Fixture();
before(() => fixture.start(), { timeout: 120_000 });
after(() => fixture.stop());

const tokenFor = (channels) => `e30.${Buffer.from(JSON.stringify({ channels })).toString('base64url')}.x`;

async function open(path) {
  const context = await fixture.browser.newContext({ viewport: { width: 1280, height: 800 } });
  const page = await context.newPage();
  await page.goto(`http://${fixture.cluster.nodes[0].address}/${path}`);
  await page.waitForFunction(() => window.inkmesh?.state.connection === 'live' && window.inkmesh.excalidraw);
  return page;
}

test('only people who may draw on the copy are offered an encrypted one', { timeout: 120_000 }, async () => {
  for (const [right, count] of [
    ['read', 0],
    ['write', 1],
  ]) {
    // prettier-ignore
    const page = await open(`?board=plan#token=${tokenFor({ 'drawing_*': right })}`);
    await page.click('[data-testid="main-menu-trigger"]');
    await page.getByText('New encrypted board').waitFor();
    assert.equal(await page.getByText('Encrypted copy of this board').count(), count, right);
    await page.context().close();
  }
});

test('people with different keys on an empty board are told', { timeout: 120_000 }, async () => {
  const ann = await open('encrypted#new=empty');
  const other = await open('encrypted#new=empty');
  const { search } = new URL(ann.url());
  const eve = await open(`encrypted${search}${new URL(other.url()).hash}`);
  const draw = (page) => page.evaluate(() => {
    const { excalidraw } = window.inkmesh;
    const element = { id: String(Math.random()), type: 'rectangle', x: 0, y: 0, width: 9, height: 9, version: 1, versionNonce: 1, seed: 1 };
    excalidraw.updateScene({ elements: [...excalidraw.getSceneElements(), element] });
  }); // prettier-ignore
  // Both draw before they learn of each other: a page that knows of another key stores nothing.
  for (const page of [ann, eve]) {
    await page.evaluate(() => window.inkmesh.client.close());
    await draw(page);
    await page.waitForFunction(() => window.inkmesh.client.state.waiting > 0);
  }
  for (const page of [ann, eve]) await page.evaluate(() => window.inkmesh.client.connect());
  for (const page of [ann, eve]) await page.getByText('This link has the key of another board').waitFor();
});
