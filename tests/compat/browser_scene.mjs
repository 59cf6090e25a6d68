// What a release's pages and library leave in a browser when the connection ends in the middle of work: copies, and waiting changes.
import assert from 'node:assert/strict';
import { newKey } from '../../web/packages/encrypted/index.js';
import { BoardWindow, shape } from '../e2e/support/board.mjs';
import { launch } from '../e2e/support/browser.mjs';
import { saved } from '../e2e/support/pages.mjs';
import { freePort, until } from '../e2e/support/process.mjs';
import { Relay } from '../e2e/support/relay.mjs';
import { claimsOf, makeLink, prefixOf } from '../e2e/support/sign_in.mjs';
import { createSignInCluster } from './sign_in_scene.mjs';

/**
 * @typedef {import('playwright-core').Page} Page
 *
 * @typedef {object} Visit One person's browser with one drawing.
 * @property {keyof typeof KINDS} kind
 * @property {string} who
 * @property {string} name Of the drawing.
 * @property {string} [user] The name under which nodes store her changes.
 * @property {Record<string, string>} fragment The parameters after the `#` of a page's address.
 * @property {{ token?: string, user?: string }} [options] Of open().
 *
 * @typedef {object} Kind
 * @property {(name: string) => string} channel
 * @property {(page: Page, origin: string, visit: Visit) => Promise<unknown>} open It does not wait for a connection.
 * @property {(page: Page) => Promise<unknown>} saved Waits until the page is connected and has no waiting changes.
 * @property {(page: Page) => Promise<string | unknown[]>} shown What the person sees. An array has one item for each visible stroke.
 * @property {(page: Page) => Promise<unknown>} begin Makes the changes that are saved.
 * @property {(page: Page, step: number) => Promise<unknown>} change Makes one of three later changes. The last one also adds something.
 */

/** Stands for the origin of the recording, whose port differs from a test's. */
export const ORIGIN = 'origin.invalid';
export const ANONYMOUS = '{"drawing_open*": write, "drawing_u::open*": write, "yjs:open*": write}';

/** @param {string} path Up to the drawing's name. @returns {Kind['open']} */
const opensPage = (path) => (page, origin, { name, fragment }) => page.goto(`${origin}${path}${name}&stay=1#${new URLSearchParams(fragment)}`);

/** @type {Kind} */
const board = {
  channel: (name) => `drawing_${name}`,
  open: opensPage('/?board='),
  saved: (page) => BoardWindow.of(page).live().then(() => BoardWindow.of(page).saved()),
  shown: async (page) => (await BoardWindow.of(page).elements()).map(({ id, x }) => [id, x]).sort(),
  begin: (page) => BoardWindow.of(page).add(shape('still'), shape('dragged', { x: 500, backgroundColor: '#ffc9c9' })),
  async change(page, step) {
    const window = BoardWindow.of(page);
    const [x, y] = await window.place('dragged');
    await window.drag([x, y], [x + 20, y], [x + 40, y]);
    if (step === 2) await window.add(shape('offline', { y: 500 }));
    await window.handedOver();
  },
};

/** @param {Page} page @param {number} y */
const drawLine = (page, y) => page.evaluate((at) => globalThis.inkmesh.board.draw({}, [[100, at], [300, at]]), y);

/** @satisfies {Record<string, Kind>} */
export const KINDS = {
  board,
  encrypted: { ...board, channel: (name) => `drawing_u::${name}`, open: opensPage('/encrypted?board=') },
  pad: {
    channel: board.channel,
    open: opensPage('/pad?board='),
    saved,
    shown: (page) => page.evaluate(() => {
      const { strokes, notInDrawing } = globalThis.inkmesh.board.state();
      return Array(strokes + notInDrawing).fill('line');
    }),
    begin: (page) => drawLine(page, 100),
    async change(page, step) {
      await drawLine(page, 200 + 100 * step);
      if (step === 0) await page.keyboard.press('Control+z');
    },
  },
  text: {
    channel: (name) => `yjs:${name}`,
    open: opensPage('/text?room='),
    saved,
    shown: (page) => page.evaluate(() => globalThis.inkmesh.editor.getText()),
    begin: (page) => page.locator('.prose').pressSequentially('Saved 永'),
    change: (page, step) => page.keyboard.type([', stored', ', lost', ', offline'][step]),
  },
  app: {
    channel: board.channel,
    async open(page, origin, { name, options }) {
      await page.goto(`${origin}/licenses.txt`); // any page of the origin
      await page.evaluate(async ([channel, given]) => {
        const { open } = await import(`${location.origin}/inkmesh.js`);
        globalThis.drawing = await open(channel, { ...given, stay: true });
      }, [board.channel(name), options]);
    },
    saved: (page) => page.waitForFunction(() => {
      const { subscription, client, waiting } = globalThis.drawing;
      return subscription.state === 'live' && client.state.waiting === 0 && waiting.length === 0;
    }),
    shown: (page) => page.evaluate(() => [...globalThis.drawing.strokes, ...globalThis.drawing.waiting].map(({ data }) => [data.id, data.x]).sort()),
    begin: (page) => page.evaluate(() => globalThis.drawing.draw({ id: 'still', x: 0 }, { id: 'dragged', x: 0 })),
    change: (page, step) => page.evaluate((at) => {
      const { drawing } = globalThis;
      const dragged = [...drawing.strokes, ...drawing.waiting].find(({ data }) => data.id === 'dragged');
      drawing.replace(dragged, { id: 'dragged', x: at + 1 }, { sameStep: at > 0 });
      if (at === 2) drawing.draw({ id: 'offline', x: 0 });
    }, step),
  },
};

/**
 * Each page without a token, for its owner and by a guest's link; and an application with each kind of options.
 * @param {import('../e2e/support/cluster.mjs').Node} node
 * @param {string} token Of the owner.
 * @returns {Promise<Visit[]>}
 */
async function planVisits(node, token) {
  const [prefix, user] = [prefixOf(token), claimsOf(token).sub];
  const visits = [];
  for (const [kind, { channel }] of Object.entries(KINDS)) {
    const fragment = kind === 'encrypted' ? { key: await newKey() } : {};
    const name = `${prefix}${kind}`;
    const shared = `${name}-shared`;
    const link = await makeLink(node, token, { ...(kind === 'text' ? { room: shared } : { channel: channel(shared) }), right: 'write' });
    visits.push({ kind, who: 'without a token', name: `open-${kind}`, fragment });
    if (kind === 'app') {
      visits.push(
        { kind, who: 'with a token and `user`', name, user, fragment, options: { token, user } },
        { kind, who: 'with a token and no `user`', name: `${name}-bare`, user, fragment, options: { token } },
        { kind, who: "by a guest's link", name: shared, fragment, options: { token: link } },
      );
    } else {
      visits.push({ kind, who: 'of its owner', name, user, fragment }, { kind, who: "by a guest's link", name: shared, fragment: { ...fragment, token: link } });
    }
  }
  return visits;
}

/**
 * The node stores the first change, but its answer is lost. The second is lost on its way, and the third is made offline.
 * @param {Page} page @param {Kind} kind @param {Relay} relay @param {() => Promise<number>} countStrokes
 */
async function workWhileLineEnds(page, kind, relay, countStrokes) {
  const earlier = await countStrokes();
  for (const { far } of relay.pairs) far.pause();
  await kind.change(page, 0);
  await until('the node has the first change', async () => (await countStrokes()) > earlier);
  relay.stall();
  await kind.change(page, 1);
  relay.cut();
  await kind.change(page, 2);
}

/**
 * Makes each visit with the release's pages. Returns the cluster, whose node has stopped, and for each visit what the person saw last and
 * what her browser keeps.
 * @param {string} program
 */
export async function writeBrowsers(program) {
  const { cluster, command, invite } = await createSignInCluster(ANONYMOUS);
  const [node] = cluster.nodes;
  const browser = await launch();
  try {
    node.program = program;
    node.start();
    await node.ready();
    cluster.adminToken = await command(program, 'token', '--key', 'token.secret', '--channel', '*=admin');
    const token = await invite(program, 'Ms Lee');
    const visits = [];
    for (const visit of await planVisits(node, token)) {
      const kind = KINDS[visit.kind];
      const port = await freePort();
      const relay = await Relay.listen(port, node.port);
      const origin = `http://127.0.0.1:${port}`;
      const { page, context, errors } = await BoardWindow.lean(browser);
      if (visit.user && !visit.options) {
        await page.goto(`${origin}/boards?stay=1#sign-in=${token}`);
        await page.locator('#new a[href]').first().waitFor();
      }
      await kind.open(page, origin, visit);
      await kind.saved(page);
      await kind.begin(page);
      await until('the node has the first strokes', async () => (await node.history(kind.channel(visit.name))).strokes.length > 0);
      await kind.saved(page);
      await workWhileLineEnds(page, kind, relay, async () => (await node.history(kind.channel(visit.name))).strokes.length);
      // A page that goes offline renews its copy, and reading the databases waits for all earlier writes.
      await page.waitForFunction(() => !(globalThis.drawing ?? globalThis.inkmesh).client?.state.node);
      await BoardWindow.of(page).kept();
      const shown = await kind.shown(page);
      const session = await page.evaluate(() => ({ ...sessionStorage }));
      await page.close();
      const { origins } = await context.storageState({ indexedDB: true });
      await context.close();
      await relay.close();
      assert.deepEqual(errors, []);
      const storage = JSON.stringify({ origins, session }).replaceAll(`127.0.0.1:${port}`, ORIGIN);
      assert.ok(visit.kind === 'text' || /"cancelled"(,"v")?:true/.test(storage), `${visit.name} has a cancelled publish`);
      visits.push({ ...visit, shown, storage: JSON.parse(storage) });
    }
    assert.equal((await node.stop()).code, 0);
    return { cluster, seen: { at: Date.now(), visits } };
  } catch (error) {
    await cluster.stop();
    throw error;
  } finally {
    await browser.close();
  }
}
