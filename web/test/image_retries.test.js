// The pause before a board tries its images again doubles with each round, however much has failed in that round. An image that fails
// for the first time is retried within 5 s, whatever has happened to other images.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { Images } from '../packages/excalidraw/images.js';

/** A board whose uploads and downloads fail until `isOnline` is set. */
function offlineBoard(t) {
  const timers = new Set();
  t.mock.method(console, 'warn', () => {});
  t.mock.method(globalThis, 'setTimeout', (run, ms) => {
    const timer = { run, ms };
    timers.add(timer);
    return timer;
  });
  t.mock.method(globalThis, 'clearTimeout', (timer) => timers.delete(timer));
  const transfer = async () => {
    if (board.isOnline) return new Blob([]);
    throw Object.assign(new Error('no answer'), { code: 'unavailable' });
  };
  const client = { upload: transfer, download: transfer, publish() {}, on: () => () => {} };
  const images = new Images({ channel: 'drawing_a', client }, () => {});
  const files = {};
  const stored = new Map();
  const board = {
    isOnline: false,
    timers,
    elements: [],
    add(id, isOwn) {
      board.elements.push({ fileId: id });
      if (isOwn) files[id] = { id, dataURL: 'data:,x' };
      else stored.set(id, 'hash');
      images.keep(board.elements, files, stored);
    },
    async load() {
      images.load({ getSceneElements: () => board.elements, getFiles: () => files, addFiles() {} }, stored);
      await setImmediate();
    },
    /** Runs the rounds, and returns the pause after each in seconds. */
    async pauses(rounds, loads = 1) {
      const seconds = [];
      while (seconds.length < rounds) {
        for (let i = 0; i < loads; ++i) await board.load();
        assert.equal(timers.size, 1);
        const [{ run, ms }] = timers;
        timers.clear();
        run();
        seconds.push(ms / 1_000);
      }
      return seconds;
    },
  };
  return board;
}

globalThis.FileReader = class {
  result = 'data:,x';
  readAsDataURL() {
    this.onload();
  }
};

for (const [name, { count, isOwn, loads }] of Object.entries({
  'one download': { count: 1, isOwn: false, loads: 1 },
  'ten downloads': { count: 10, isOwn: false, loads: 1 },
  'an upload while the board keeps changing': { count: 1, isOwn: true, loads: 10 },
})) {
  test(`the pauses double from 5 s to 5 minutes for ${name}`, async (t) => {
    const board = offlineBoard(t);
    for (let i = 0; i < count; ++i) board.add(`image${i}`, isOwn);
    assert.deepEqual(await board.pauses(8, loads), [5, 10, 20, 40, 80, 160, 300, 300]);
  });
}

for (const [fate, change] of Object.entries({
  'has arrived at last': (board) => (board.isOnline = true),
  'was erased': (board) => board.elements.pop(),
  'still fails': () => {},
})) {
  for (const kind of ['upload', 'download']) {
    test(`a new ${kind} is retried after 5 s when an earlier image ${fate}`, async (t) => {
      const board = offlineBoard(t);
      board.add('earlier', false);
      await board.pauses(8);
      change(board);
      await board.load();
      board.isOnline = false;
      board.add('new', kind === 'upload');
      assert.deepEqual(await board.pauses(3), [5, 10, 20]);
    });
  }
}

for (const kind of ['upload', 'download']) {
  test(`a stream of new ${kind}s that fail does not postpone the retry`, async (t) => {
    const board = offlineBoard(t);
    const started = new Set();
    for (let i = 0; i < 5; ++i) {
      board.add(`image${i}`, kind === 'upload');
      await board.load();
      for (const timer of board.timers) started.add(timer);
    }
    assert.equal(started.size, 1);
    assert.deepEqual(await board.pauses(3), [5, 10, 20]);
  });
}
