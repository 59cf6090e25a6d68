// The manual's examples for React, tldraw, Vue and Svelte, with real nodes that are killed.
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { compile } from 'svelte/compiler';
import { Cluster } from '../e2e/support/cluster.mjs';
import { until } from '../e2e/support/process.mjs';
import { startWithTokens } from '../e2e/support/tokens.mjs';
import { Stage, blockOf, bundle, compiled, fromWeb, read, replaced, shows } from './stage.mjs';

let cluster;
let stage;
before(async () => {
  cluster = await Cluster.start({ nodes: 3 });
  stage = await new Stage().start();
});
after(async () => {
  await stage?.stop();
  await cluster?.stop();
});

const ADDRESS = 'http://127.0.0.1:8081';
const sourceOf = async (name) => replaced(await read(`docs/examples/${name}`), ADDRESS, cluster.nodes[0].http);
const killAll = () => Promise.all(cluster.nodes.map((node) => node.kill()));
async function startAll() {
  for (const node of cluster.nodes) if (!node.running) node.start();
  await cluster.ready();
}

it('the examples are short in the format of the sources', async () => {
  const { prettier: options } = JSON.parse(await read('web/package.json'));
  for (const [name, most] of [['cards.jsx', 60], ['tldraw.jsx', 30]]) {
    const text = await read(`docs/examples/${name}`);
    assert.equal(await fromWeb('prettier').format(text, { ...options, filepath: name }), text);
    const lines = text.trimEnd().split('\n');
    assert.ok(lines.length <= most && lines.every(({ length }) => length <= options.printWidth), name);
  }
});

it('the board of cards keeps a rename and a move, with and without React Compiler', async (test) => {
  const source = await sourceOf('cards.jsx');
  const ann = await stage.open(test, await bundle(source), { query: 'name=Ann' });
  const bob = await stage.open(test, await bundle(compiled(source, ['Card', 'Visitors', 'Tools', 'Board'])), { query: 'name=Bob' });
  const bothShow = async (status, ...cards) => {
    for (const page of [ann, bob]) {
      await until(`the cards are ${cards}`, async () => {
        const shown = await page.$$eval('article', (all) => all.map((card) => `${card.firstChild.value} in ${card.style.gridColumnStart}`));
        assert.deepEqual(shown, cards);
        return true;
      });
      await shows(page, 'output', status);
    }
  };
  await ann.click('text=Add');
  await ann.fill('input', 'Milk');
  await bothShow('saved', 'Milk in 1');
  await shows(bob, 'mark', 'Ann is editing');

  await cluster.nodes[0].kill(); // the node of both pages
  await bob.click('text=Add');
  await bothShow('saved', 'Milk in 1', 'New card in 1');

  await killAll();
  await ann.locator('input').first().fill('Oat milk');
  await bob.getByText('Move').first().click();
  await bob.getByText('Delete').last().click();
  for (const page of [ann, bob]) await shows(page, 'output', 'offline');
  await ann.reload();
  await ann.locator('input[value="Oat milk"]').waitFor();
  await startAll();
  await bothShow('saved', 'Oat milk in 2');

  await bob.click('text=Undo');
  await bob.click('text=Undo');
  await bothShow('saved', 'Oat milk in 1', 'New card in 1');
});

it('tldraw shows each move of 100 shapes whole, merges a size with a colour, and shows pointers', async (test) => {
  const exposed = 'hideUi onMount={(editor) => (share(editor), void Object.assign(globalThis, { editor, drawing }))}';
  const script = await bundle(replaced(await sourceOf('tldraw.jsx'), 'onMount={share}', exposed), { minify: true });
  const open = async () => {
    const page = await stage.open(test, script);
    await page.waitForFunction(() => globalThis.editor);
    return page;
  };
  const [ann, bob] = [await open(), await open()];
  const isAt = (page, wanted) => page.waitForFunction((x) => {
    const shapes = globalThis.editor.getCurrentPageShapes();
    return shapes.length === 100 && shapes.every((shape) => shape.x === x);
  }, wanted, { polling: 50 });
  const killNodeOf = async (page) => cluster.node(await until('a node', () => page.evaluate(() => globalThis.drawing.client.state.node))).kill();

  await ann.evaluate(() => {
    const shapes = Array.from({ length: 100 }, (_, i) => ({ id: `shape:${i}`, type: 'geo', x: 0, y: 1_000 * i }));
    globalThis.editor.createShapes(shapes);
  });
  await isAt(bob, 0);
  // After each change of Bob's store, whether or not tldraw paints it.
  await bob.evaluate(() => {
    const { editor } = globalThis;
    globalThis.seen = new Set();
    editor.sideEffects.registerOperationCompleteHandler(() => {
      const shapes = editor.getCurrentPageShapes();
      globalThis.seen.add(`${shapes.length} shapes in ${new Set(shapes.map(({ x }) => x)).size} column`);
    });
  });
  const move = (times) => ann.evaluate(async (count) => {
    const { editor } = globalThis;
    for (let i = 0; i < count; ++i) {
      editor.nudgeShapes([...editor.getCurrentPageShapeIds()], { x: 1, y: 0 });
      await new Promise(requestAnimationFrame);
    }
  }, times);
  let x = 0;
  for (const page of [ann, bob]) {
    await move(4);
    await Promise.all([killNodeOf(page), move(8)]);
    await isAt(bob, (x += 12));
    await startAll();
  }
  assert.deepEqual(await bob.evaluate(() => [...globalThis.seen]), ['100 shapes in 1 column']);

  await killAll();
  await ann.evaluate(() => void globalThis.editor.markHistoryStoppingPoint());
  await ann.evaluate(() => void globalThis.editor.updateShape({ id: 'shape:0', y: 5, props: { w: 250 } }).renamePage('page:page', 'Plan'));
  await bob.evaluate(() => void globalThis.editor.updateShape({ id: 'shape:0', opacity: 0.5, props: { color: 'red' } }).deleteShape('shape:1'));
  await startAll();
  const has = (page, wanted) => until(`a page has ${wanted}`, async () => {
    const shown = await page.evaluate(() => {
      const { editor } = globalThis;
      const { y, opacity, props } = editor.getShape('shape:0') ?? {};
      return [y, props?.w, opacity, props?.color, editor.getCurrentPage().name, editor.getCurrentPageShapes().length].join();
    });
    assert.equal(shown, wanted);
    return true;
  });
  for (const page of [ann, bob]) await has(page, '5,250,0.5,red,Plan,99');

  // Ann's pointer rests, and Bob gets it and the shapes again after a reload.
  await ann.mouse.move(400, 300);
  const point = await until('tldraw has the pointer', () => ann.evaluate(() => {
    const { x: left, y: top } = globalThis.editor.store.get('pointer:pointer');
    return left > 0 && [left, top];
  }));
  await bob.reload();
  const pointersAre = (wanted) => bob.waitForFunction((text) =>
    globalThis.editor?.getCollaboratorsOnCurrentPage().map(({ cursor }) => [cursor.x, cursor.y]).join() === text, `${wanted}`, { polling: 50 });
  await pointersAre([point]);
  await has(bob, '5,250,0.5,red,Plan,99');
  await ann.close();
  await pointersAre([]);
});

it("the guide's component for React", async (test) => {
  const app = replaced(await blockOf('docs/apps/javascript.md', 'jsx'), ADDRESS, cluster.nodes[0].http);
  const script = await bundle(`${app}
    import { createRoot } from 'react-dom/client';
    createRoot(document.getElementById('root')).render(<App />);`);
  const [ann, bob] = [await stage.open(test, script), await stage.open(test, script)];
  await ann.locator('input').pressSequentially('Pan');
  await ann.keyboard.press('Home');
  await ann.keyboard.type('A '); // the caret stays where it is
  await bob.locator('input[value="A Pan"]').waitFor();
});

it('Vue and Svelte share a drawing without help, and say if they have no access', async (test) => {
  const { parse, compileScript } = fromWeb('vue/compiler-sfc');
  const { descriptor } = parse(await blockOf('docs/apps/web_apps.md', 'vue'));
  const vue = compileScript(descriptor, { id: 'dots', inlineTemplate: true }).content;
  const svelte = compile(await blockOf('docs/apps/web_apps.md', 'svelte'), { name: 'Dots' });
  assert.deepEqual(svelte.warnings, []);
  const sources = [
    `${replaced(vue, 'export default', 'const Dots =')};
    import { createApp } from 'vue';
    createApp(Dots, { name: 'dots' }).mount('#root');`,
    `${svelte.js.code};
    import { mount } from 'svelte';
    mount(Dots, { target: document.getElementById('root'), props: { name: 'dots' } });`,
  ];
  const define = { 'import.meta.env.VITE_INKMESH': 'globalThis.address' };
  const banner = { js: 'globalThis.address = location.search.slice(1);' };
  const scripts = await Promise.all(sources.map((source) => bundle(source, { define, banner })));
  const openAll = ({ nodes }) => Promise.all(scripts.map((script) => stage.open(test, script, { query: nodes[0].http })));

  const pages = await openAll(cluster);
  const bothShow = async (...dots) => {
    for (const page of pages) {
      await until(`the dots are ${dots}`, async () => `${await page.$$eval('circle', (all) => all.map((dot) => dot.getAttribute('cx')))}` === `${dots}`);
      await shows(page, 'output', 'saved');
    }
  };
  await pages[0].click('svg', { position: { x: 50, y: 50 } });
  await bothShow(50);
  await pages[1].click('svg', { position: { x: 90, y: 50 } });
  await bothShow(50, 90);
  await pages[0].click('text=Undo');
  await bothShow(90);

  // Nodes refuse the channel in the first cluster, and the connection in the second.
  for (const [anonymous, code] of [['{drawing_other: write}', 'forbidden'], ['{}', 'unauthorized']]) {
    const { cluster: shut } = await startWithTokens(anonymous, 1);
    test.after(() => shut.stop());
    for (const page of await openAll(shut)) await page.locator('output', { hasText: code }).waitFor();
  }
});
