// The parts of inkmesh-excalidraw that deal with React and the browser, without either.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import os from 'node:os';
import path from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import { EditorWatch } from '../packages/excalidraw/editor_watch.js';
import { blobOf } from '../packages/excalidraw/images.js';
import { Overdue } from '../packages/excalidraw/overdue.js';
import { mayWrite, readClaims } from '../packages/client/claims.js';

const web = fileURLToPath(new URL('..', import.meta.url));

test('a server renders a page with the hook, and does not load Excalidraw', async () => {
  const folder = await mkdtemp(path.join(os.tmpdir(), 'inkmesh-hook-'));
  const page = `import { createElement } from 'react';
import { renderToString } from 'react-dom/server';
import { useInkmesh } from 'inkmesh-excalidraw';
function Page() {
  const { state, props } = useInkmesh('drawing_x', { name: 'Ann' });
  return state.connection + ', embeds: ' + props.validateEmbeddable;
}
console.log(renderToString(createElement(Page)));`;
  try {
    await writeFile(path.join(folder, 'page.js'), page);
    await build({
      entryPoints: [path.join(folder, 'page.js')],
      outfile: path.join(folder, 'out.cjs'),
      bundle: true,
      platform: 'node',
      nodePaths: [path.join(web, 'node_modules')],
      alias: {
        'inkmesh-excalidraw': path.join(web, 'packages/excalidraw/index.js'),
        'inkmesh-client': path.join(web, 'packages/client/inkmesh.js'),
      },
      external: ['@excalidraw/excalidraw'], // it is not there: loading it would fail
      logLevel: 'error',
    });
    assert.match(execFileSync(process.execPath, [path.join(folder, 'out.cjs')]).toString(), /opening, embeds: false/);
  } finally {
    await rm(folder, { recursive: true });
  }
});

/** An editor as React treats it. */
class FakeEditor {
  listeners = [];
  state = { isLoading: true };
  getAppState = () => this.state;
  onPointerDown = () => () => {};
  onScrollChange = () => () => {};
  onChange(listener) {
    this.listeners.push(listener);
    return () => (this.listeners = this.listeners.filter((one) => one !== listener));
  }
  change(state) {
    this.state = { isLoading: false, ...state };
    for (const listener of this.listeners) listener([], this.state, {});
  }
  unmount() {
    this.listeners = [];
  }
}

test('an editor that was unmounted and mounted again begins anew, and its changes are heard', () => {
  const editor = new FakeEditor();
  const seen = [];
  const watch = new EditorWatch(editor, {
    began: (before) => seen.push(['began', before?.name]),
    changed: (_, { name }) => seen.push(['changed', name]),
  });
  watch.check();
  assert.deepEqual(seen, [], 'it is loading');
  editor.change({ name: 'a' });
  editor.change({ name: 'b' });
  for (let i = 0; i < 5; ++i) watch.check();
  assert.deepEqual(seen.splice(0), [['began', undefined], ['changed', 'b']]); // prettier-ignore
  editor.unmount();
  for (let i = 0; i < 5; ++i) watch.check();
  assert.deepEqual(seen, [], 'it reports nothing');
  editor.change({ name: 'c' });
  for (let i = 0; i < 5; ++i) watch.check();
  editor.change({ name: 'd' });
  assert.deepEqual(seen.splice(0), [['began', 'b'], ['changed', 'd']]); // prettier-ignore
  editor.unmount();
  watch.mounted();
  editor.change({ name: 'e' });
  assert.deepEqual(seen, [['began', 'd']], 'at once, if the application says so');
  watch.close();
  editor.change({ name: 'f' });
  assert.equal(seen.length, 1);
});

test('a change is overdue if it stays for 5 s, and a newer one of the same element is another change', () => {
  const overdue = new Overdue();
  const look = (seconds, ...nonces) => {
    overdue.look(nonces.map((versionNonce) => ({ id: 'a', versionNonce })), [], seconds * 1_000); // prettier-ignore
    return overdue.count;
  };
  assert.deepEqual([look(0, 1), look(4, 1), look(5, 1)], [0, 0, 1]);
  assert.deepEqual([look(6, 2), look(10, 2), look(11, 2), look(12)], [0, 0, 1, 0]);
  const unkept = (seconds, ...ops) => {
    overdue.look([], ops, seconds * 1_000);
    return overdue.count;
  };
  assert.deepEqual([unkept(20, 1, 2), unkept(24, 2), unkept(25, 2), unkept(26)], [0, 0, 1, 0], 'no node answers');
  assert.deepEqual(
    [30, 32, 34, 36].map((seconds) => unkept(seconds, seconds)),
    [0, 0, 0, 0],
    'each is soon stored',
  );
});

test('the content of data: addresses is read without a request', async () => {
  const read = async (address) => {
    const blob = blobOf(address);
    return [blob.type, await blob.text()];
  };
  assert.deepEqual(await read('data:image/png;base64,aW5r'), ['image/png', 'ink']);
  assert.deepEqual(await read('data:image/svg+xml;charset=utf-8,%3Csvg%2F%3E'), [
    'image/svg+xml;charset=utf-8',
    '<svg/>',
  ]);
  assert.throws(() => blobOf('https://example.org/a.png'), /no data: address/);
});

test('a token that cannot be read is left to the nodes', () => {
  const token = (channels) => `x.${Buffer.from(JSON.stringify({ channels })).toString('base64url')}.x`;
  const may = (channels) => mayWrite(readClaims(token(channels)), 'drawing_a');
  assert.deepEqual(
    [may({ drawing_a: 'read' }), may({ 'drawing_*': 'write' }), may({}), may({ drawing_b: 'admin' })],
    [...[false, true, false, false]],
  );
  assert.deepEqual([mayWrite(readClaims('opaque'), 'drawing_a'), may(undefined)], [true, true]);
});
