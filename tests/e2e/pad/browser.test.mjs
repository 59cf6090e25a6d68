// People draw on the pad at different nodes while these are killed and restarted. All nodes end up with the same strokes, and all
// browser windows with the same picture.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { Window, launch } from '../support/browser.mjs';
import { Checker, drawn } from '../support/checker.mjs';
import { Client } from '../support/client.mjs';
import { Cluster } from '../support/cluster.mjs';
import { CLASSIC, page } from '../support/handwriting.mjs';
import { sleep, until } from '../support/process.mjs';

const BOARD = 'together';
const CHANNEL = `drawing_${BOARD}`;

let cluster;
let browser;
let left;
let right;

before(async () => {
  cluster = await Cluster.start();
  browser = await launch();
  left = await Window.open(browser, cluster.nodes[0].http, BOARD);
  right = await Window.open(browser, cluster.nodes[1].http, BOARD);
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
});

let lines = 0;
/** The points of a line, at another place each time. */
function wave() {
  const y = 0.2 + (lines % 12) * 0.05;
  const x = 0.15 + Math.floor(lines / 12) * 0.13;
  ++lines;
  return Array.from({ length: 3 }, (_, i) => [x + i * 0.1, y + (i % 2) * 0.04]);
}

/** Checks that both windows show `count` strokes and the same picture. Returns the picture. */
async function same(count) {
  for (const window of [left, right]) {
    const state = await window.holds(count);
    assert.deepEqual(state.violations, []);
    assert.deepEqual(window.errors, []);
    assert.deepEqual(window.elsewhere, [], 'the page sends requests only to the nodes');
  }
  const pictures = [await left.picture(), await right.picture()];
  assert.deepEqual(pictures[0], pictures[1]);
  assert.equal(pictures[0].painted > 0, count > 0);
  const node = cluster.nodes.find(({ running }) => running);
  await until(`${node.id} has ${count} strokes`, async () => drawn((await node.history(CHANNEL)).strokes).length === count);
  return pictures[0];
}

describe('two windows on two nodes', () => {
  it('draw together', async () => {
    await left.mouse(wave());
    await right.holds(1);
    await right.mouse(wave());
    await left.mouse(wave());
    const picture = await same(3);
    assert.deepEqual([picture.width, picture.height], [1600, 1000]);
  });

  it('show the other client, its pointer and its line while it is being drawn', async () => {
    const names = [(await left.state()).client, (await right.state()).client];
    for (const window of [left, right]) {
      const { present } = await window.when('two people', (now) => now.present.length === 2);
      assert.deepEqual(present.map(({ client }) => client).sort(), [...names].sort());
    }
    const box = await right.page.locator('#stage').boundingBox();
    const at = (x, y) => [box.x + x * box.width, box.y + y * box.height];
    // Signals may be lost, and a line that rests disappears.
    let moves = 0;
    const movesUntil = (what, wanted) => until(what, async () => {
      await right.page.mouse.move(...at(0.4 + (++moves % 2) * 0.1, 0.5));
      return wanted(await left.state());
    });
    await movesUntil('the other\'s pointer', (now) => now.pointers.some(({ client }) => client === names[1]));
    await right.page.mouse.down();
    await movesUntil('the other\'s line while it is drawn', (now) => now.lines === 1);
    assert.equal((await left.state()).strokes, 3, 'an unfinished line is no stroke');
    await right.page.mouse.up();
    await same(4);
    await left.when('the line has become a stroke', (now) => now.lines === 0);
  });

  it('a reload shows the same picture', async () => {
    const before = await left.picture();
    await left.page.waitForFunction(() => history.state); // the page remembers its place
    await left.reload();
    await left.holds(4);
    assert.deepEqual(await left.picture(), before);
  });
});

describe('kill -9 of the node behind a window', () => {
  let total = 4;
  let killed;

  it('it draws through another node, without missing or duplicate strokes', async () => {
    killed = cluster.node((await left.when('connected', (now) => now.node)).node);
    await left.watchReturn(killed.id);
    await Promise.all([left.mouse(wave()), killed.kill()]);
    const noted = await left.returned();
    await left.mouse(wave());
    total += 2 + noted.drawn;
    await same(total);
  });

  it('after a restart the node shows the same picture', async () => {
    killed.start();
    await cluster.ready();
    const returned = await Window.open(browser, killed.http, BOARD, { query: '&stay=1' });
    await returned.holds(total);
    assert.deepEqual(await returned.picture(), await same(total));
    await returned.close();
  });

  it('the eraser gives the same picture everywhere', async () => {
    await left.page.keyboard.press('e');
    await left.mouse([[0.15, 0.15], [0.15, 0.25]]);
    await left.page.keyboard.press('p');
    const { strokes } = await left.when('a line is erased', (now) => now.strokes + now.notInDrawing < total);
    total = strokes;
    const before = await same(total);
    await right.reload();
    await right.holds(total);
    assert.deepEqual(await right.picture(), before);
  });
});

describe('without a connection', () => {
  it('strokes that are drawn offline are kept and sent later', async () => {
    const { strokes: total } = await left.state();
    for (const node of cluster.nodes) await node.kill();
    await left.when('the loss is noticed', (now) => now.phase !== 'connected');
    for (let i = 0; i < 3; ++i) await left.mouse(wave());
    const offline = await left.when('three wait', (now) => now.waiting === 3 && now.notInDrawing === 3);
    assert.equal(offline.strokes, total);
    await until('the page shows that it is offline', async () =>
      (await left.page.locator('.mark').getAttribute('data-tone')) === 'bad');
    for (const node of cluster.nodes) node.start();
    await cluster.ready();
    await same(total + 3);
    await until('the page shows that it is connected', async () =>
      (await left.page.locator('.mark').getAttribute('data-tone')) === 'good');
  });

  it('offline strokes survive a reload at the moment when the network returns', async () => {
    const { strokes: total } = await left.state();
    await left.context.setOffline(true);
    const { url } = await left.state();
    const node = cluster.nodes.find(({ port }) => url.includes(`:${port}/`));
    await node.kill(); // the browser's offline mode keeps open WebSockets
    await left.when('the loss is noticed', (now) => now.phase !== 'connected');
    await left.mouse(wave());
    await left.when('it waits in the storage', (now) => now.waiting === 1 && now.unkept === 0);
    node.start();
    await node.ready();
    // The old page, the new one or both may send the stroke. It must appear once.
    await left.context.setOffline(false);
    await left.reload();
    await same(total + 1);
    await cluster.ready();
  });

  it('every node has all strokes', async () => {
    const { strokes: total } = await left.state();
    await until('all nodes have them', async () => {
      for (const node of cluster.nodes) if (drawn((await node.history(CHANNEL)).strokes).length !== total) return false;
      return true;
    });
    await right.screenshot('browser', 'at-the-end');
  });
});

describe('clients write pages of handwriting through all three nodes', () => {
  const BOARDS = ['classic_left', 'classic_right'];
  const channelOf = (board) => `drawing_${board}`;
  const COLOURS = ['#1d3557', '#b3261e', '#2a6f4e'];
  const WRITERS_PER_NODE = 2;
  const EVERY_MS = 12;

  /** Each writer gets a third of the text and its own place on a board. */
  function pages() {
    const third = CLASSIC.length / 3;
    return cluster.nodes.flatMap((_, at) => BOARDS.map((board, side) => ({
      start: at,
      board,
      strokes: page(CLASSIC.slice(at * third, (at + 1) * third), {
        at: [40 + side * 300, 30 + at * 260], size: 150, columns: 8, colour: COLOURS[at], width: 5 + 2 * side,
      }),
    })));
  }

  /** Publishes strokes one after the other, and returns when all are acknowledged. */
  async function write(client, board, strokes) {
    const acks = [];
    for (const stroke of strokes) {
      acks.push(client.publish(channelOf(board), stroke));
      await sleep(EVERY_MS);
    }
    await Promise.all(acks);
  }

  it('every window shows the same page although each node was killed', async () => {
    const checker = new Checker();
    const work = pages();
    assert.equal(work.length, cluster.nodes.length * WRITERS_PER_NODE);
    const writers = work.map(({ start }, i) => new Client({ urls: cluster.urls, start, name: `writer_${i}`, watch: checker }));
    const followers = cluster.nodes.map((_, start) => new Client({ urls: cluster.urls, start, name: `follower_${start}`, watch: checker }));
    const returners = cluster.nodes.map((_, start) => new Client({ urls: cluster.urls, start, name: `returner_${start}`, watch: checker }));
    for (const client of [...followers, ...returners]) for (const board of BOARDS) await client.subscribe(channelOf(board));
    for (const [i, client] of writers.entries()) await client.subscribe(channelOf(work[i].board));
    // This window stays open all the time.
    const following = await Window.open(browser, cluster.nodes[0].http, BOARDS[0]);

    const total = work.reduce((sum, { strokes }) => sum + strokes.length, 0);
    for (const [round, node] of cluster.nodes.entries()) {
      // Each round has two sixths of the strokes. The node is killed during the second.
      const sixth = (part) => work.map(({ board, strokes }, i) => {
        const [from, to] = [part, part + 1].map((end) => Math.round((end * strokes.length) / 6));
        return write(writers[i], board, strokes.slice(from, to));
      });
      await Promise.all(sixth(2 * round));
      returners[round].leave();
      const writing = Promise.all(sixth(2 * round + 1));
      await sleep(5 * EVERY_MS);
      await node.kill();
      await writing;
      node.start();
      await cluster.ready();
      returners[round].back();
    }
    const { strokes, copies, acks, histories } = await checker.finish(cluster.nodes);
    console.log(`${total} pen strokes of ${CLASSIC.length * BOARDS.length} characters, ${copies} second copies`);
    assert.equal(acks, total);
    assert.equal(strokes - copies, total);

    for (const board of BOARDS) {
      const expected = drawn(histories.get(channelOf(board))[0].strokes).map(({ client, op }) => `${client} ${op}`);
      for (const client of [...followers, ...returners]) {
        const held = drawn(client.subscriptions.get(channelOf(board)).strokes).map((s) => `${s.client} ${s.op}`);
        assert.deepEqual(held, expected, client.name);
      }
    }

    const [board] = BOARDS;
    const { length } = drawn(histories.get(channelOf(board))[0].strokes);
    await following.holds(length);
    const picture = await following.picture();
    assert.ok(picture.painted > 10_000, `only ${picture.painted} pixels are painted`);
    await following.screenshot('handwriting', board);
    // Browsers have a storage for each port, so this window gets the whole drawing from each node.
    const fresh = await Window.open(browser, cluster.nodes[0].http, board, { query: '&stay=1' });
    for (const [i, node] of cluster.nodes.entries()) {
      if (i > 0) await fresh.page.goto(`${node.http}/pad?board=${board}&stay=1`);
      await fresh.live();
      await fresh.holds(length);
      assert.deepEqual(await fresh.picture(), picture, `${node.id} shows another picture than the window that stayed open`);
    }
    assert.deepEqual([...following.errors, ...fresh.errors], []);
    assert.deepEqual([...following.elsewhere, ...fresh.elsewhere], [], 'the page sends requests only to the nodes');
    await fresh.close();
    await following.close();
    for (const client of [...writers, ...followers, ...returners]) await client.close();
  });
});
