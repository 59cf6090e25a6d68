// Three people change a board at random in an application with React's StrictMode, while a node is killed and a tab sleeps. Then all
// see the same. INKMESH_BOARD_SECONDS: for how long, 30 by default. INKMESH_SEED repeats a run, as far as timing allows it.
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { App } from '../support/board_apps.mjs';
import { BoardWindow, sameScene } from '../support/board.mjs';
import { launch } from '../support/browser.mjs';
import { Cluster } from '../support/cluster.mjs';
import { sleep } from '../support/process.mjs';

const SECONDS = Number(process.env.INKMESH_BOARD_SECONDS ?? 30);
const SEED = Number(process.env.INKMESH_SEED ?? Date.now() % 2 ** 31);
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
  const ids = (await window.scene()).map((element) => JSON.parse(element).id);
  const id = oneOf(ids);
  const kind = random();
  if (!id || kind < 0.4) return window.draw(oneOf(['r', 'o', 'a', 'p']), spot(), spot(), spot());
  if (kind < 0.55) return window.change(id, { strokeColor: oneOf(COLORS) });
  if (kind < 0.6) return window.change(id, { x: spot()[0], y: spot()[1] });
  if (kind < 0.8) {
    await keyboard.press('Escape');
    await keyboard.press('v');
    await window.select(id);
    for (let i = 0; i < 4; ++i) await keyboard.press(oneOf(['ArrowUp', 'ArrowLeft', 'ArrowDown', 'ArrowRight']));
    return undefined;
  }
  if (kind < 0.9) return keyboard.press(oneOf(['Control+z', 'Control+z', 'Control+Shift+z']));
  await keyboard.press('Escape');
  await window.select(id);
  return keyboard.press('Delete');
}

/** Stops a page as a phone does, and lets it run again. */
async function freeze(window) {
  const session = await window.context.newCDPSession(window.page);
  await session.send('Page.setWebLifecycleState', { state: 'frozen' });
  await sleep(SLEEP_MS);
  await session.send('Page.setWebLifecycleState', { state: 'active' });
  await session.detach();
}

it(`${SECONDS} s of random changes by three people: the same scene for all`, async () => {
  const windows = await Promise.all(cluster.nodes.map((node, i) =>
    BoardWindow.open(browser, app.http, 'random', { query: `&kind=late&name=Person${i}&node=${node.http}` })));
  const end = Date.now() + SECONDS * 1_000;
  let sleeping;
  let count = 0;
  const people = windows.map(async (window, i) => {
    const random = randomFrom(SEED + i);
    while (Date.now() < end) {
      if (window === sleeping) await sleep(100);
      else {
        await edit(window, random);
        ++count;
      }
    }
  });
  const trouble = async () => {
    for (let turn = 0; Date.now() < end - SLEEP_MS; ++turn) {
      await sleep(SLEEP_MS / 2);
      const node = cluster.nodes[turn % 3];
      await node.kill();
      sleeping = windows[(turn + 1) % 3];
      await sleep(1_000); // its last change has ended
      await freeze(sleeping);
      sleeping = undefined;
      node.start();
      await node.ready();
    }
  };
  try {
    await Promise.all([...people, trouble()]);
    const scene = await sameScene(windows, 60_000);
    const late = await BoardWindow.open(browser, cluster.nodes[0].http, 'random');
    await sameScene([windows[0], late], 60_000);
    assert.ok(scene.length > 0 && count > 5, `${count} changes`);
    for (const window of [...windows, late]) assert.deepEqual(window.errors, []);
    console.log(`${count} changes, ${scene.length} elements`);
  } catch (error) {
    error.message += `\nINKMESH_SEED=${SEED}`;
    throw error;
  }
  for (const window of windows) await window.close();
});
