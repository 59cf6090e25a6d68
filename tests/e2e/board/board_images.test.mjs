// Images on the Excalidraw board: nodes store them as files beside the drawing.
import assert from 'node:assert/strict';
import { after, afterEach, before, it } from 'node:test';
import { BoardWindow, allHold } from '../support/board.mjs';
import { drop, images, inserted, png, showsImage } from '../support/board_files.mjs';
import { launch } from '../support/browser.mjs';
import { Cluster } from '../support/cluster.mjs';
import { until } from '../support/process.mjs';
import { clearSiteData } from './site_data.mjs';

let cluster;
let browser;
let ann;
let bob;
before(async () => {
  cluster = await Cluster.start();
  browser = await launch();
  [ann, bob] = [await BoardWindow.lean(browser), await BoardWindow.lean(browser)];
  // Playwright's route() holds a request of 5 MB for seconds, so unroute() would race with it.
  await ann.page.addInitScript(() => {
    const { fetch } = globalThis;
    const isBlocked = (url) => String(url).endsWith('/files') && sessionStorage.getItem('blocked');
    globalThis.fetch = (url, options) => (isBlocked(url) ? Promise.reject(new TypeError('Failed to fetch')) : fetch(url, options));
  });
});
afterEach(() => Promise.all([ann.leave(), bob.leave()]));
after(async () => {
  await browser?.close();
  await cluster?.stop();
});

const show = (window, i, board) => window.show(cluster.nodes[i].http, board);
const blockUploads = () => ann.page.evaluate(() => sessionStorage.setItem('blocked', 'yes'));
const allowUploads = () => ann.page.evaluate(() => sessionStorage.removeItem('blocked'));

it('an image reaches others byte for byte, also those who come later', async () => {
  await Promise.all([show(ann, 0, 'images'), show(bob, 1, 'images')]);
  await drop(ann, 'photo.png', png(200, 100));
  const hash = await inserted(ann);
  await showsImage(bob, hash);
  await allHold([ann, bob], 1);
  await showsImage(await show(bob, 2, 'images'), hash); // the browser has kept nothing for the address of this node
});

it('an image of 5 MB that was inserted offline is sent after a reload', async () => {
  await Promise.all([show(ann, 0, 'offline'), show(bob, 1, 'offline')]);
  await ann.disconnect();
  await blockUploads();
  await drop(ann, 'photo.png', png(1700, 1000)); // the editor scales it to 1440 pixels
  const hash = await inserted(ann);
  await ann.handedOver();
  await until('the mark tells the truth', async () => (await ann.state()).waiting === 2); // the element and its image
  await until('the browser has both', async () => {
    const kept = await ann.kept();
    return ['outbox', 'unsent'].every((name) => kept.some(({ store, text }) => store === name && /drawing_offline|image\/png/.test(text)));
  }, undefined, 500);
  await ann.reload();
  await showsImage(ann, hash);
  assert.deepEqual(await images(bob), []);
  await allowUploads();
  await showsImage(bob, hash);
  await allHold([ann, bob], 1);
});

it("an unsent image is kept again after the site's data is cleared, and is overdue if that fails", async () => {
  await show(ann, 0, 'cleared');
  await blockUploads();
  await drop(ann, 'photo.png', png(200, 100));
  await inserted(ann);
  const isKept = async () => (await ann.kept('inkmesh-images')).some(({ store }) => store === 'unsent');
  await until('the browser has the image', isKept);
  await clearSiteData(ann.page);
  await until('the browser has the image again', isKept);

  await ann.page.evaluate(() => {
    const { put } = IDBObjectStore.prototype;
    IDBObjectStore.prototype.put = function (...parameters) {
      if (this.name === 'unsent') throw new DOMException('the disk is full', 'QuotaExceededError');
      return put.apply(this, parameters);
    };
  });
  await clearSiteData(ann.page);
  await until('the image is overdue', async () => (await ann.state()).overdue === 1);
  await allowUploads();
  await ann.saved();
});
