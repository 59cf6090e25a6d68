// Images on the Excalidraw board: nodes store them as files beside the drawing.
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { BoardWindow, sameScene } from '../support/board.mjs';
import { drop, images, inserted, png } from '../support/board_files.mjs';
import { launch } from '../support/browser.mjs';
import { Cluster } from '../support/cluster.mjs';
import { until } from '../support/process.mjs';

let cluster;
let browser;
before(async () => {
  cluster = await Cluster.start();
  browser = await launch();
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
});

const open = (i, board) => BoardWindow.open(browser, cluster.nodes[i].http, board);

it('an image reaches others byte for byte, also those who come later', async () => {
  const [ann, bob] = [await open(0, 'images'), await open(1, 'images')];
  await drop(ann, 'photo.png', png(1700, 1000)); // 5 MB, which the editor scales to 1440 pixels
  const hash = await inserted(ann);
  await until('bob has it', async () => (await images(bob)).includes(hash), 30_000);
  await sameScene([ann, bob]);
  const cleo = await open(2, 'images');
  await until('cleo has it', async () => (await images(cleo)).includes(hash), 30_000);
  for (const window of [ann, bob, cleo]) {
    assert.deepEqual(window.errors, []);
    await window.close();
  }
});

it('an image of 5 MB that was inserted offline is sent after a reload', async () => {
  const [ann, bob] = [await open(0, 'offline'), await open(1, 'offline')];
  await ann.disconnect();
  await ann.page.route(/\/files$/, (route) => route.abort());
  await drop(ann, 'photo.png', png(1700, 1000));
  const hash = await inserted(ann);
  await until('the mark tells the truth', async () => (await ann.state()).waiting === 2); // the element and its image
  await ann.page.reload();
  await ann.live();
  await until('it is still here', async () => (await images(ann)).includes(hash));
  assert.deepEqual(await images(bob), []);
  await ann.page.unroute(/\/files$/);
  await until('bob has it', async () => (await images(bob)).includes(hash), 30_000);
  await sameScene([ann, bob]);
  assert.deepEqual([...ann.errors, ...bob.errors], []);
  await ann.close();
  await bob.close();
});
