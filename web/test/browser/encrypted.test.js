// Encrypted boards on the board's page.
import assert from 'node:assert/strict';
import { webcrypto } from 'node:crypto';
import { after, before, test } from 'node:test';
import { newKey } from '../../encrypted/key.js';
import { Fixture, when } from './fixture.mjs';

const fixture = new Fixture();
let ann;
let eve;
before(async () => {
  await fixture.start();
  [ann, eve] = [await fixture.newPage(), await fixture.newPage()];
});
after(() => fixture.stop());

const tokenFor = (channels) => `e30.${Buffer.from(JSON.stringify({ channels })).toString('base64url')}.x`;

async function open(page, path) {
  await page.goto(`http://${fixture.cluster.nodes[0].address}/${path}`);
  await when(page, () => window.inkmesh?.state.connection === 'live' && Boolean(window.inkmesh.excalidraw));
}

test('only people who may draw on the copy are offered an encrypted one', async () => {
  for (const [page, right, count] of [
    [eve, 'read', 0],
    [ann, 'write', 1],
  ]) {
    await page.route('**/access*', (route) =>
      route.fulfill({ json: { auth: true, sign_in: 'off', anonymous: 'none' } }),
    );
    await open(page, `?board=plan#token=${tokenFor({ 'drawing_*': right })}`);
    await page.click('[data-testid="main-menu-trigger"]');
    await page.getByRole('link', { name: 'Handwriting pad' }).waitFor();
    assert.equal(await page.getByText(/New encrypted board|Encrypted copy of this board/).count(), count, right);
    await page.unroute('**/access*');
  }
});

test('people with different keys on an empty board are told', async () => {
  await open(ann, 'encrypted#new=empty');
  await open(eve, `encrypted${new URL(ann.url()).search}#key=${await newKey({ crypto: webcrypto })}`);
  const draw = (page) => page.evaluate(() => {
    const { excalidraw } = window.inkmesh;
    const element = { id: String(Math.random()), type: 'rectangle', x: 0, y: 0, width: 9, height: 9, version: 1, versionNonce: 1, seed: 1 };
    excalidraw.updateScene({ elements: [...excalidraw.getSceneElements(), element] });
  }); // prettier-ignore
  // Both draw before they learn of each other: a page that knows of another key stores nothing.
  for (const page of [ann, eve]) {
    await page.evaluate(() => window.inkmesh.client.close());
    await draw(page);
    await when(page, () => window.inkmesh.client.state.waiting > 0);
  }
  for (const page of [ann, eve]) await page.evaluate(() => window.inkmesh.client.connect());
  for (const page of [ann, eve]) await page.getByText('This link has the key of another board').waitFor();
});
