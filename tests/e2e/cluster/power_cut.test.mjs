// The power fails, and one of three servers never comes back. Histories are not `complete` then, but everybody can work without an operator.
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { Application, arrived } from '../../../web/test/socketio/application.mjs';
import { BoardWindow, shape } from '../support/board.mjs';
import { launch } from '../support/browser.mjs';
import { Cluster, inkmesh } from '../support/cluster.mjs';
import { run, until } from '../support/process.mjs';
import { ask, inSeconds, refuses } from '../support/revocations.mjs';
import { requireTokens } from '../support/tokens.mjs';
import { completeHistory, reloadAll, withoutProblems } from '../support/waits.mjs';
import { LATEST, itWith, leave, openPage } from '../support/yjs_pages.mjs';

let cluster, ws1, ws2, ws3, browser, window, token, banned;

/** Each opens its page at a node, waits for `count` earlier changes, makes one more, and waits until the cluster has acknowledged it. */
const PAGES = {
  async board(node, count) {
    await window.show(node.http, 'board', { query: `#token=${token}` });
    await window.holds(count);
    await window.add(shape(`shape${count}`));
    await window.saved();
  },
  async pad(node, count) {
    const { page } = window;
    await window.visit(`${node.http}/pad?board=pad#token=${token}`, { wait: false });
    const isSaved = (strokes) => {
      const state = globalThis.inkmesh?.board?.state();
      return state?.subscription === 'live' && state.strokes === strokes && state.waiting === 0;
    };
    await page.waitForFunction(isSaved, count);
    await page.evaluate(() => globalThis.inkmesh.board.draw({}, [[1, 1], [50, 50]]));
    await page.waitForFunction(isSaved, count + 1);
  },
  async text(node, count) {
    const { page } = window;
    const saved = () => page.locator('.mark', { hasText: count === 0 ? /^saved$/ : /^saved · parts may be missing$/ }).waitFor();
    await window.visit(`${node.http}/text?room=text#token=${token}`, { wait: false });
    await saved();
    await page.waitForFunction((wanted) => globalThis.inkmesh.editor.getText() === wanted, 'x'.repeat(count));
    await page.evaluate(() => void globalThis.inkmesh.editor.commands.insertContent('x'));
    const reader = openPage(LATEST[0], cluster.others(node)[0], 'text', { token });
    await until('another node has the edit', () => reader.doc.getXmlFragment('default').toString().includes('x'.repeat(count + 1)));
    leave(reader);
    await saved();
  },
};

before(async () => {
  [cluster, browser] = await Promise.all([Cluster.start({ prepare: requireTokens }), launch()]);
  [ws1, ws2, ws3] = cluster.nodes;
  token = cluster.issuer.token({ '*': 'write' });
  banned = cluster.issuer.token({ '*': 'write' }, { sub: 'mallory' });
  await ask(ws3, '/revocations', cluster.adminToken, { sub: 'mallory', before: inSeconds(600), until: inSeconds(3600) });
  window = await BoardWindow.lean(browser);
  for (const edit of Object.values(PAGES)) await edit(ws3, 0);
  await window.page.goto('about:blank');

  await Promise.all(cluster.nodes.map((node) => node.kill()));
  for (const node of [ws1, ws2]) node.start();
  await cluster.ready();
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
});

it('no history is complete, and the status says why and what to do', async () => {
  for (const node of [ws1, ws2]) assert.equal((await node.page('drawing_board')).complete, false);
  const { stdout } = await run(inkmesh, ['status', ws1.http, '--token', cluster.adminToken]);
  assert.match(stdout.replace(/\s+/g, ' '), /restarted while ws3 was away.*Start ws3, or remove it from the cluster file/);
});

it('a revoked token stays refused', async () => {
  for (const node of [ws1, ws2]) await refuses(node, banned);
});

for (const [name, edit] of Object.entries(PAGES)) {
  it(`people open, edit and save a ${name}`, async () => {
    await edit(ws1, 1);
    await edit(ws2, 2);
    await window.leave();
  });
}

itWith(LATEST, 'a new document opens and is shared', async (client) => {
  const [ann, bob] = [ws1, ws2].map((node) => openPage(client, node, `new-${client}`, { token }));
  await until('both are synced', () => ann.claims.length > 0 && bob.claims.length > 0);
  ann.text.insert(0, 'hello');
  await until('the edit has arrived', () => bob.text.toString() === 'hello');
  leave(ann, bob);
});

it('Socket.IO servers start, broadcast and answer requests', async (test) => {
  const application = new Application({ adapter: { token: cluster.adminToken } });
  test.after(() => application.stop());
  const [first, second] = await application.serveAll([ws1, ws2]);
  const client = await application.connect(second);
  first.emit('event', 'hello');
  await arrived([client], 'hello');
  assert.equal((await first.fetchSockets()).length, 1);
  assert.ok(application.errors.length > 0, 'the server that is ready first reports the dead node');
  for (const error of application.errors) assert.match(error, /has started without ws3\./);
});

it('histories are complete again once the dead server is removed', async () => {
  await cluster.writeList([ws1, ws2]);
  await reloadAll([ws1, ws2]);
  await withoutProblems([ws1, ws2]);
  for (const node of [ws1, ws2]) assert.equal((await completeHistory(node, 'drawing_pad')).strokes.length, 3);
});
