// inkmesh-client/react with real nodes. Each page is rendered by a server first, and runs under StrictMode.
import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { after, before, it } from 'node:test';
import { Cluster } from '../e2e/support/cluster.mjs';
import { until } from '../e2e/support/process.mjs';
import { requireTokens } from '../e2e/support/tokens.mjs';
import { Stage, bundle, compiled, read, shows } from './stage.mjs';

const plain = await read('tests/frameworks/hooks_app.jsx');
const IN_PAGE = `
import { Component } from 'react';
import { hydrateRoot } from 'react-dom/client';
class Boundary extends Component {
  state = {};
  static getDerivedStateFromError = (error) => ({ error });
  render = () => this.state.error?.message ?? this.props.children;
}
const sockets = [];
globalThis.WebSocket = new Proxy(WebSocket, { construct: (Socket, values) => sockets[sockets.push(new Socket(...values)) - 1] });
let props = JSON.parse(new URLSearchParams(location.search).get('props'));
const app = () => <Boundary><App {...props} /></Boundary>;
const root = hydrateRoot(document.getElementById('root'), app(), { onCaughtError() {} });
function change(changed) {
  props = { ...props, ...changed };
  root.render(app());
}
Object.assign(globalThis, { renders, drawings, sockets, change, unmount: () => root.unmount() });`;

let cluster;
let stage;
let scripts;
let renderOnServer;
before(async () => {
  cluster = await Cluster.start({ nodes: 1, prepare: requireTokens });
  stage = await new Stage().start();
  const optimized = compiled(plain, ['Item', 'List', 'All', 'People', 'Undo', 'Saving', 'Dialog', 'App']);
  scripts = { 'as written': await bundle(plain + IN_PAGE), 'after React Compiler': await bundle(optimized + IN_PAGE) };
  const server = `${plain}
    import { renderToString } from 'react-dom/server';
    globalThis.renderOnServer = (props) => renderToString(<App {...props} />);`;
  new Function('require', 'module', (await bundle(server, { platform: 'node', format: 'cjs' })).js)(createRequire(import.meta.url), {});
  ({ renderOnServer } = globalThis);
});
after(async () => {
  await stage?.stop();
  await cluster?.stop();
});

const tokenOf = (name) => cluster.issuer.token({ '*': 'write' }, { sub: name.toLowerCase(), name });

function open(test, given, script = scripts['as written']) {
  const props = { discover: cluster.nodes[0].http, token: tokenOf('Ann'), ...given };
  return stage.open(test, script, { root: renderOnServer(props), query: `${new URLSearchParams({ props: JSON.stringify(props) })}` });
}

const socketsOf = (page) => page.evaluate(() => globalThis.sockets.map(({ readyState }) => (readyState < 2 ? 'open' : 'closed')));

it('a server renders the fallback, and opens nothing', async () => {
  const used = [];
  const use = (name) => function () { used.push(name); };
  const props = { discover: cluster.nodes[0].http, token: use('token'), fetch: use('fetch'), WebSocket: use('WebSocket') };
  assert.equal(renderOnServer({ channels: ['served'], ...props }), '<section>Opening</section>');
  await cluster.nodes[0].status();
  assert.deepEqual(used, []);
});

for (const [i, form] of ['as written', 'after React Compiler'].entries()) {
  it(`each hook renders only what has changed, ${form}`, async (test) => {
    const channels = [`renders${i}`];
    const ann = await open(test, { channels }, scripts[form]);
    const bob = await open(test, { channels, token: tokenOf('Bob') }, scripts[form]);
    const call = (page, method, ...values) => page.evaluate(([name, all]) => void Object.values(globalThis.drawings)[0][name](...all), [method, values]);
    const rendersOf = async (page) => (await page.evaluate(() => [[...globalThis.renders], globalThis.renders.clear()][0])).sort();
    for (const page of [ann, bob]) await shows(page, 'output', 'saved');
    for (const id of ['a', 'b', 'c']) await call(ann, 'setShape', id, { text: id });
    await shows(bob, 'li', 'a', 'b', 'c');
    await shows(ann, 'output', 'saved');
    await shows(ann, '.people', 'Bob undefined');
    await shows(bob, '.people', 'Ann undefined');
    await Promise.all([ann, bob].map(rendersOf));

    await call(ann, 'updateShape', 'b', { text: 'B' });
    await shows(bob, 'li', 'a', 'B', 'c');
    await shows(bob, '.all', 'a,B,c');
    await shows(ann, 'output', 'saved');
    assert.deepEqual(await rendersOf(bob), ['All', 'b']);
    assert.deepEqual(await rendersOf(ann), ['All', 'Saving', 'b']);

    await call(ann, 'setPresence', { at: 7 });
    await shows(bob, '.people', 'Ann 7');
    assert.deepEqual([await rendersOf(ann), await rendersOf(bob)], [[], ['People']]);

    await call(ann, 'deleteShape', 'a'); // its component would throw if it were rendered without its shape
    await shows(bob, 'li', 'B', 'c');
    await shows(bob, 'button:enabled');
    await ann.click('text=Undo');
    await shows(bob, 'li', 'a', 'B', 'c');
    await shows(ann, 'button:enabled', 'Undo', 'Redo');
    await ann.click('text=Redo');
    await shows(bob, '.all', 'B,c');
    assert.deepEqual(await socketsOf(ann), ['open']);
  });
}

it('drawings share a connection, and end with their providers', async (test) => {
  const page = await open(test, { channels: ['one', 'two'] });
  await shows(page, 'output', 'saved', 'saved');
  await page.evaluate(() => {
    for (const [text, drawing] of Object.entries(globalThis.drawings)) drawing.setShape('a', { text });
    globalThis.change({ channels: ['three', 'two'] }); // before the change is saved
  });
  await shows(page, '.all', '', 'two');
  assert.equal(await page.evaluate(() => globalThis.drawings.one.subscription.state), 'closed');
  await page.evaluate(() => globalThis.change({ channels: ['one'] }));
  await shows(page, '.all', 'one');
  assert.deepEqual(await socketsOf(page), ['open']);

  await page.evaluate((token) => globalThis.change({ user: 'bob', token }), tokenOf('Bob'));
  await until('Bob has a connection of his own', async () => `${await socketsOf(page)}` === 'closed,open');
  await shows(page, '.all', 'one');
  await page.evaluate(() => globalThis.unmount());
  assert.deepEqual(await socketsOf(page), ['closed', 'closed']);
});

it('a component clears its presence when it ends together with its provider', async (test) => {
  const ann = await open(test, { channels: ['dialog'], hasDialog: true });
  const bob = await open(test, { channels: ['dialog'], token: tokenOf('Bob') });
  await shows(bob, '.people', 'Ann dialog');
  await ann.evaluate(() => globalThis.change({ hasDialog: false }));
  await shows(bob, '.people', 'Ann undefined');
});

it('the name and the token follow their props, and a new function fetches no token', async (test) => {
  const channels = ['props'];
  const ann = await open(test, { channels, name: 'Ann', token: undefined });
  const bob = await open(test, { channels, token: tokenOf('Bob') });
  await shows(ann, 'output', 'denied unauthorized');
  const giveFunction = (more) => ann.evaluate(([token, others]) => {
    globalThis.change({ ...others, token: () => ((globalThis.fetched = (globalThis.fetched ?? 0) + 1), token) });
  }, [cluster.issuer.token({ '*': 'write' }, { sub: '' }), more]); // with a user, only the token's name would count
  await giveFunction();
  await shows(ann, 'output', 'saved');
  await shows(bob, '.people', 'Ann undefined');
  await giveFunction({ name: 'Anna' });
  await shows(bob, '.people', 'Anna undefined');
  assert.equal(await ann.evaluate(() => globalThis.fetched), 1);
});

it('the state of saving tells the truth', async (test) => {
  const page = await open(test, { channels: ['truth', 'other'], token: cluster.issuer.token({ truth: 'read' }) });
  const add = (text) => page.evaluate((id) => globalThis.drawings.truth.setShape(id, { text: id }), text);
  const ask = async (method, path) => {
    const headers = { authorization: `Bearer ${cluster.adminToken}` };
    assert.ok((await fetch(`${cluster.nodes[0].http}/channels/${path}`, { method, headers })).ok);
  };
  await shows(page, 'output', 'saved', 'denied forbidden');
  await add('refused');
  await shows(page, 'output', 'refused forbidden', 'denied forbidden');
  await shows(page, 'li');

  await page.evaluate((token) => globalThis.change({ token }), tokenOf('Ann'));
  await shows(page, 'output', 'refused forbidden', 'saved');
  await ask('POST', 'truth/freeze');
  await add('late');
  await shows(page, 'output', 'frozen', 'saved');
  await ask('POST', 'truth/unfreeze');
  await shows(page, 'output', 'saved', 'saved');
  await shows(page, 'li', 'late');
  await ask('DELETE', 'truth');
  await shows(page, 'output', 'deleted', 'saved');
  await shows(page, 'li');
});

it('a wrong option or channel reaches the error boundary', async (test) => {
  await shows(await open(test, { channels: ['a'], nmae: 'Ann' }), '#root', 'unknown option nmae, nearest: name');
  await shows(await open(test, { channels: ['a b'] }), '#root', 'bad_channel: "a b" is not 1 to 128 of A-Z a-z 0-9 _ . : -');
});
