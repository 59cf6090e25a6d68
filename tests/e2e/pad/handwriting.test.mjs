// Clients write pages of handwriting through all three nodes while each node in turn is killed and restarted. All nodes end
// up with the same strokes, and all browser windows with the same picture.
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { launch, Window } from '../support/browser.mjs';
import { Checker, drawn } from '../support/checker.mjs';
import { Client } from '../support/client.mjs';
import { Cluster } from '../support/cluster.mjs';
import { CLASSIC, page } from '../support/handwriting.mjs';
import { sleep } from '../support/process.mjs';

const BOARDS = ['classic_left', 'classic_right'];
const channelOf = (board) => `drawing_${board}`;
const COLOURS = ['#1d3557', '#b3261e', '#2a6f4e'];
const WRITERS_PER_NODE = 2;
const EVERY_MS = 12;

let cluster;
let browser;
before(async () => {
  cluster = await Cluster.start();
  browser = await launch();
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
});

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
