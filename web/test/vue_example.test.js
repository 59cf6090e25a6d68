// The component for Vue in docs/apps/web_apps.md.
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { after, before, test } from 'node:test';
import { transform } from 'esbuild';
import * as vue from 'vue';
import { compileScript, parse } from 'vue/compiler-sfc';
import WebSocket from 'ws';
import { open } from '../packages/client/inkmesh.js';
import { FakeCluster } from './support/fake_cluster.mjs';

let cluster;
before(async () => (cluster = await new FakeCluster().start([0])));
after(() => cluster.stop());

/** The component, with this function in place of open(). */
async function component(opens) {
  const manual = await readFile(new URL('../../docs/apps/web_apps.md', import.meta.url), 'utf8');
  const { descriptor } = parse(manual.match(/```vue\n(.*?)```/s)[1]);
  const { content } = compileScript(descriptor, { id: 'dots', inlineTemplate: true });
  const define = { 'import.meta.env.VITE_INKMESH': JSON.stringify(`http://${cluster.nodes[0].address}`) };
  const { code } = await transform(content, { format: 'cjs', define });
  const module = { exports: {} };
  const require = (name) => ({ vue, 'inkmesh-client': { open: opens } })[name];
  new Function('require', 'module', code)(require, module);
  return module.exports.default;
}

/** Vue without a browser: what it shows is a tree of objects. */
const create = () => ({ children: [] });
const placeOf = (node) => node.parent.children.indexOf(node);
const { createApp } = vue.createRenderer({
  createElement: create,
  createText: create,
  createComment: create,
  insert(node, parent, before) {
    node.parent = parent;
    parent.children.splice(before ? placeOf(before) : parent.children.length, 0, node);
  },
  remove: (node) => void node.parent.children.splice(placeOf(node), 1),
  parentNode: ({ parent }) => parent,
  nextSibling: (node) => node.parent.children[placeOf(node) + 1],
  setText() {},
  setElementText() {},
  patchProp() {},
});

for (const isOpen of [false, true]) {
  test(`the component closes its connection when it is unmounted ${isOpen ? 'later' : 'while it opens'}`, async () => {
    let opening;
    const dots = await component((channel, options) => (opening = open(channel, { ...options, WebSocket })));
    const app = createApp(dots, { name: 'vue' });
    app.mount(create());
    if (isOpen) await opening;
    app.unmount();
    const { client } = await opening;
    await new Promise((resolve) => setTimeout(resolve));
    const { phase } = client.state;
    client.close();
    assert.equal(phase, 'stopped');
  });
}
