// Apps on Yjs as people write them, in fresh projects: two people edit at different nodes, and the node of one of them is killed.
import assert from 'node:assert/strict';
import { rm } from 'node:fs/promises';
import { after, before, test } from 'node:test';
import { launch, watch } from '../e2e/support/browser.mjs';
import { Cluster, temporaryFolder } from '../e2e/support/cluster.mjs';
import { freePort, until, whileOpen } from '../e2e/support/process.mjs';
import { Relay } from '../e2e/support/relay.mjs';
import { succeed } from './command.mjs';
import { freshProject, serve } from './project.mjs';

const OPEN_MS = 300_000; // a page with Excalidraw, on a busy machine
/** Applications may name other hosts, but a test asks none. */
const ONLY_HERE = '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1';

let folder;
let cluster;
let browser;
before(async () => {
  folder = await temporaryFolder();
  cluster = await Cluster.start();
  browser = await launch(ONLY_HERE);
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
  await rm(folder, { recursive: true, force: true });
});

/** Someone with the app in a browser of their own, behind a load balancer. */
class Visitor {
  /**
   * @param {import('playwright-core').Page} page
   * @param {Relay} balancer
   */
  constructor(page, balancer) {
    this.page = page;
    this.balancer = balancer;
    this.errors = watch(page).errors;
    this.unregister = whileOpen(() => balancer.close());
  }

  /**
   * @param {string} site the app's address
   * @param {number} node where the load balancer leads
   * @param {string} name
   */
  static async open(site, node, name) {
    const port = await freePort();
    const balancer = await Relay.listen(port, cluster.nodes[node].port);
    const context = await browser.newContext({ viewport: { width: 1200, height: 800 } });
    const visitor = new Visitor(await context.newPage(), balancer);
    await visitor.page.goto(`${site}/?${new URLSearchParams({ server: `ws://127.0.0.1:${port}/yjs`, name })}`);
    await visitor.page.waitForFunction(() => globalThis.content !== undefined, undefined, { timeout: OPEN_MS });
    return visitor;
  }

  /** What the app shows, as JSON. */
  content() {
    return this.page.evaluate(() => JSON.stringify(globalThis.content()));
  }

  async close() {
    this.unregister();
    await this.page.context().close();
    await this.balancer.close();
  }
}

/**
 * @param {Visitor[]} people
 * @param {RegExp} expected
 */
async function sameContent(people, expected) {
  let contents = [];
  await until('all see the same', async () => {
    contents = await Promise.all(people.map((person) => person.content()));
    return contents.every((content) => content === contents[0]) && expected.test(contents[0]);
  }, 30_000).catch((error) => assert.fail(`${error.message}, which has ${expected}:\n${contents.join('\n')}`));
}

/**
 * Two people edit, and go on while the node of the first is killed.
 * @param {string} name of the project
 * @param {(page: import('playwright-core').Page, what: string) => Promise<void>} edit
 * @param {string[]} edits four, in an order in which they appear in what the app shows
 */
async function editTogether(name, edit, edits) {
  const home = await freshProject(folder, name, cluster.nodes[0].http, []);
  await succeed(home, 'npm', ['run', 'build']);
  const site = await serve(`${home}/dist`);
  try {
    const [ann, bob] = [await Visitor.open(site.address, 0, 'Ann'), await Visitor.open(site.address, 1, 'Bob')];
    const people = [ann, bob];
    await edit(ann.page, edits[0]);
    await sameContent(people, new RegExp(edits[0]));
    await edit(bob.page, edits[1]);
    await sameContent(people, new RegExp(edits.slice(0, 2).join('.*')));

    await cluster.nodes[0].kill();
    await edit(ann.page, edits[2]);
    ann.balancer.forwardTo(cluster.nodes[2].port);
    await sameContent(people, new RegExp(edits.slice(0, 3).join('.*')));
    await edit(bob.page, edits[3]);
    await sameContent(people, new RegExp(edits.join('.*')));
    await Promise.all(people.map((person) => person.close()));
    assert.deepEqual([...ann.errors, ...bob.errors], []);
  } finally {
    site.close();
    if (!cluster.nodes[0].running) cluster.nodes[0].start();
    await cluster.ready();
  }
}

test('BlockNote', () => editTogether('blocknote', async (page, text) => {
  await page.locator('[contenteditable="true"]').click();
  await page.keyboard.press('Control+End');
  await page.keyboard.type(text);
  await page.keyboard.press('Enter');
}, ['Apples', 'Pears', 'Roses', 'Tulips']));

test('Excalidraw with y-excalidraw', () => {
  let drawn = 0;
  return editTogether('y_excalidraw', async (page, shape) => {
    const x = 300 + 150 * drawn++;
    await page.locator(`[data-testid="toolbar-${shape}"]`).click({ force: true });
    await page.mouse.move(x, 300);
    await page.mouse.down();
    await page.mouse.move(x + 100, 380, { steps: 5 });
    await page.mouse.up();
  }, ['rectangle', 'ellipse', 'diamond', 'rectangle']);
});
