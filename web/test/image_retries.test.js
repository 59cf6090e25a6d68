// The pause before a board tries its images again doubles with each round, however much has failed in that round.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { Images } from '../excalidraw/images.js';

for (const [name, { count, isOwn, loads }] of Object.entries({
  'one download': { count: 1, isOwn: false, loads: 1 },
  'ten downloads': { count: 10, isOwn: false, loads: 1 },
  'an upload while the board keeps changing': { count: 1, isOwn: true, loads: 10 },
})) {
  test(`the pauses double from 5 s to 5 minutes for ${name}`, async (t) => {
    t.mock.method(console, 'warn', () => {});
    const timers = [];
    t.mock.method(globalThis, 'setTimeout', (run, ms) => timers.push({ run, ms }));
    const fail = () => Promise.reject(Object.assign(new Error('no answer'), { code: 'unavailable' }));
    const images = new Images({ channel: 'drawing_a', client: { upload: fail, download: fail } }, () => {});
    const ids = Array.from({ length: count }, (_, i) => `image${i}`);
    const elements = ids.map((fileId) => ({ fileId }));
    const files = Object.fromEntries(isOwn ? ids.map((id) => [id, { id, dataURL: 'data:,x' }]) : []);
    const stored = new Map(isOwn ? [] : ids.map((id) => [id, 'hash']));
    images.keep(elements, files, stored);
    for (let round = 0; round < 8; ++round) {
      for (let i = 0; i < loads; ++i) {
        images.load({ getSceneElements: () => elements, getFiles: () => files }, stored);
        await setImmediate();
      }
      timers[round].run();
    }
    const seconds = timers.map(({ ms }) => ms / 1_000);
    assert.deepEqual(seconds, [5, 10, 20, 40, 80, 160, 300, 300]);
  });
}
