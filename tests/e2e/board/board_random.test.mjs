// Three people change a board at random, one of them in an application with React's StrictMode. Meanwhile a node is killed, a tab sleeps
// and another one is offline. Then all see the same. INKMESH_BOARD_ROUNDS: how often that happens. INKMESH_SEED: other changes.
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { App } from '../support/board_apps.mjs';
import { BoardWindow, sameScene } from '../support/board.mjs';
import { launch } from '../support/browser.mjs';
import { Cluster } from '../support/cluster.mjs';
import { sleep } from '../support/process.mjs';

const ROUNDS = Number(process.env.INKMESH_BOARD_ROUNDS ?? 1);
const SEED = Number(process.env.INKMESH_SEED ?? 1);
const SLEEP_MS = 6_000; // longer than a node waits for an answer
const COLORS = ['#e03131', '#2f9e44', '#1971c2', '#f08c00'];

let app;
let cluster;
let browser;
before(async () => {
  [app, cluster, browser] = await Promise.all([App.start(), Cluster.start(), launch()]);
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
  await app?.stop();
});

/** Numbers from 0 to 1, the same for the same seed. */
function randomFrom(seed) {
  let state = seed;
  return () => {
    state = (state * 48271 + 11) % 2147483647;
    return state / 2147483647;
  };
}

/** One change, as a person makes it. */
async function edit(window, random) {
  const oneOf = (list) => list[Math.floor(random() * list.length)];
  const spot = () => [250 + Math.floor(random() * 800), 120 + Math.floor(random() * 500)];
  const { keyboard } = window.page;
  const id = oneOf(await window.elements())?.id;
  const kind = random();
  if (!id || kind < 0.35) return window.draw(oneOf(['r', 'o', 'd', 'a', 'p']), spot(), spot(), spot());
  if (kind < 0.45) return window.change(id, { strokeColor: oneOf(COLORS) });
  if (kind < 0.5) return window.change(id, { x: spot()[0], y: spot()[1] });
  if (kind < 0.65) return keyboard.press(oneOf(['Control+z', 'Control+z', 'Control+Shift+z']));
  await keyboard.press('Escape');
  await keyboard.press('v');
  await window.select(id);
  if (kind < 0.9) {
    if (kind >= 0.75) return keyboard.press(oneOf(['Control+d', 'Control+[', 'Control+]']));
    for (let i = 0; i < 2; ++i) await keyboard.press(oneOf(['ArrowUp', 'ArrowLeft', 'ArrowDown', 'ArrowRight']));
    return undefined;
  }
  return keyboard.press('Delete');
}

/** Stops a page as a phone does, and lets it run again after `meanwhile`. */
async function freeze(window, meanwhile) {
  const session = await window.context.newCDPSession(window.page);
  await session.send('Page.setWebLifecycleState', { state: 'frozen' });
  await Promise.all([meanwhile(), sleep(SLEEP_MS)]);
  await session.send('Page.setWebLifecycleState', { state: 'active' });
  await session.detach();
}

it(`random changes by three people: the same scene for all (INKMESH_SEED=${SEED})`, async () => {
  const windows = await Promise.all(cluster.nodes.map(async ({ http }, i) => {
    const window = await BoardWindow.lean(browser);
    return i > 0 ? window.show(http, 'random') : window.show(app.http, 'random', { query: `&kind=late&name=Ann&node=${http}` });
  }));
  const randoms = windows.map((_, i) => randomFrom(1_000_003 * SEED + 7_919 * i));
  /** Each person makes so many changes, all at the same time. */
  const edits = (count, asleep) => Promise.all(windows.map(async (window, i) => {
    for (let made = 0; made < count && window !== asleep; ++made) await edit(window, randoms[i]);
  }));
  for (let round = 0; round < ROUNDS; ++round) {
    const [node, asleep, offline] = [cluster.nodes[round % 3], windows[(round + 1) % 3], windows[(round + 2) % 3]];
    await edits(3);
    await Promise.all([node.kill(), edits(2)]);
    await freeze(asleep, () => edits(3, asleep));
    node.start();
    await edits(2);
    await offline.disconnect();
    await edits(3);
    await offline.connect();
    await edits(2);
    await cluster.ready();
  }
  const scene = await sameScene(windows);
  assert.ok(scene.length > 0);
  const late = await windows[2].show(cluster.nodes[0].http, 'random'); // the browser has kept nothing for the address of this node
  await sameScene([windows[0], late]);
  for (const window of windows) assert.deepEqual(window.errors, []);
  assert.deepEqual(late.elsewhere, []);
});
