// Floods and crowds from another process: normal clients draw on with low latency, newcomers get in, the node's memory
// stays bounded, and the node never ends. INKMESH_FLOOD_SECONDS: how long each one takes.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { after, before, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { Canary } from '../support/canary.mjs';
import { Client } from '../support/client.mjs';
import { Cluster, httpGet } from '../support/cluster.mjs';
import { patience, run, sanitized, sleep, watchMemory } from '../support/process.mjs';
import { startTextCanary } from '../support/text_canary.mjs';
import { Wire } from '../support/wire.mjs';
import { Person } from '../support/yjs_people.mjs';

const flooder = path.join(path.dirname(fileURLToPath(import.meta.url)), '../support/flooder.mjs');
const SECONDS = Number(process.env.INKMESH_FLOOD_SECONDS || 2.5);
const QUIET_MS = 1_000;
// The flood uses the same processors as the cluster. So few strokes are a rough measure: a long run has a closer one.
const SLOWER_MS = (SECONDS > 10 ? 60 : 400) * patience;
const NEWCOMER_MS = 1_500 * patience;
const GROWTH_MAX_MIB = sanitized ? 1_000 : 120;
const MEMORY_MIB = sanitized ? 4_000 : 600;

let cluster;
let node;

before(async () => {
  cluster = await Cluster.start({ settings: { limits: `{memory: ${MEMORY_MIB}MiB}` } });
  [node] = cluster.nodes;
  // 8 MiB of strokes, for floods that request much and read nothing.
  const author = new Client({ urls: [node.ws], name: 'heavy' });
  for (let i = 0; i < 10; ++i) {
    await Promise.all(Array.from({ length: 20 }, () => author.publish('heavy', 'x'.repeat(40_000))));
  }
  await author.publish('small', 'x');
  await author.close();
  const writer = await new Person(cluster, 0, 'heavy').synced();
  for (let i = 0; i < 8; ++i) writer.doc.getMap('images').set(`${i}`, new Uint8Array(1 << 20).fill(i));
  const reader = await new Person(cluster, 1, 'heavy').synced(30_000);
  for (const person of [writer, reader]) person.leave();
});
after(() => cluster?.stop());

/** The number of connections that a process may open on this machine. */
function descriptors() {
  const hard = /Max open files\s+\S+\s+(\S+)/.exec(readFileSync('/proc/self/limits', 'utf8'))[1];
  return Math.min(hard === 'unlimited' ? Infinity : Number(hard), 20_000) - 500;
}

/** New clients open a small drawing, one after the other, until stop(). It returns the longest time in ms. */
function newcomers() {
  let coming = true;
  let worst = 0;
  const running = (async () => {
    for (let i = 0; coming; ++i) {
      const begin = performance.now();
      const wire = await Wire.open(node.ws, { hello: `newcomer_${process.pid}_${i}` });
      wire.send({ type: 'subscribe', id: 1, channel: 'small' });
      await wire.strokes('small', 1);
      worst = Math.max(worst, performance.now() - begin);
      await wire.close();
      await sleep(150);
    }
    return worst;
  })();
  running.catch(() => {});
  return {
    stop() {
      coming = false;
      return running;
    },
  };
}

function flood(kind, count, { seconds = SECONDS, growthMib = GROWTH_MAX_MIB, judge } = {}) {
  it(`${kind}, ${count} connections`, async () => {
    const canary = await Canary.start(node, cluster.nodes[1], `canary_${kind}`);
    const text = await startTextCanary(cluster, 'typed');
    await sleep(QUIET_MS);
    const quiet = canary.summary();
    const quietText = text.summary();
    const memory = await watchMemory(node.pid);
    const coming = newcomers();
    const args = [flooder, kind, `${node.port}`, `${seconds}`, `${count}`];
    const flooding = await run(process.execPath, args, { timeoutMs: seconds * 1_000 + 60_000 });
    const busy = canary.summary();
    const busyText = text.summary();
    const newcomerMs = await coming.stop();
    const { grown, peak } = await memory.stop();
    cluster.assertAllRunning();
    // The last strokes are too few for a median.
    await canary.stop({ medianMs: 3_000 });
    await text.stop({ medianMs: 3_000 });
    assert.equal(flooding.code, 0, flooding.stderr);
    const ms = (value) => value.toFixed(0);
    console.log(`${flooding.stdout.trim()} memory +${grown.toFixed(0)} to ${peak.toFixed(0)} MiB; strokes p50 ${ms(quiet.median)} -> ` +
      `${ms(busy.median)}, p99 ${ms(quiet.p99)} -> ${ms(busy.p99)} ms; letters p50 ${ms(quietText.median)} -> ` +
      `${ms(busyText.median)}, p99 ${ms(quietText.p99)} -> ${ms(busyText.p99)} ms; newcomers at most ${ms(newcomerMs)} ms`);
    assert.ok(grown < growthMib, `memory grew by ${grown.toFixed(0)} MiB`);
    assert.ok(peak < MEMORY_MIB * 1.1, `the node took ${peak.toFixed(0)} MiB`);
    assert.ok(busy.p99 < quiet.p99 + SLOWER_MS, `strokes took ${ms(busy.p99)} ms, before the flood ${ms(quiet.p99)} ms`);
    assert.ok(busyText.p99 < quietText.p99 + SLOWER_MS, `letters took ${ms(busyText.p99)} ms, before the flood ${ms(quietText.p99)} ms`);
    assert.ok(newcomerMs < NEWCOMER_MS, `a newcomer waited for ${ms(newcomerMs)} ms`);
    judge?.(JSON.parse(flooding.stdout));
    assert.equal((await httpGet(`${node.http}/healthz`)).status, 200);
  });
}

const allClosed = ({ opened, closed }) => assert.ok(closed >= opened * 0.9, `${closed} of ${opened} were closed`);
const crowd = Math.min(sanitized ? 500 : 2_000, descriptors());

// Abuse.
flood('half_open', Math.min(10_000, descriptors()), { seconds: Math.max(SECONDS, 6) });
flood('ping_frames', 20);
flood('pings', 20);
flood('bad_messages', 20, { judge: allClosed });
flood('subscriptions', 20);
flood('presence', 20);
flood('signals', 20);
flood('publishes', 20);
flood('empty_fragments', 10, { judge: allClosed });
flood('small_fragments', 10, { judge: allClosed });
flood('bodies', 50, { judge: allClosed });
flood('pipelined_history', 50);
flood('pipelined_page', 50);
flood('status', 50);
flood('churn', 50);
flood('open_and_close', 10, { growthMib: 400 });
flood('long_cursors', 20, { growthMib: 250 });
flood('ahead', crowd);
flood('unread_presence', 200);
flood('unfinished_messages', crowd, { growthMib: MEMORY_MIB });
flood('repeated_cursors', 20, { growthMib: 250 });
flood('retries', 50, { growthMib: 250 });
// Many clients that keep to all limits.
flood('pointers', crowd);
flood('who_is_there', crowd);
flood('watched', crowd);
flood('never_read', crowd, { growthMib: MEMORY_MIB });
flood('many_drawings', 200, { growthMib: 400 });
flood('new_drawings', 100, { growthMib: 250 });
flood('large_strokes', 20, { growthMib: 250 });
// The same with documents of Yjs.
flood('yjs_edits', 20);
flood('yjs_cursors', 20);
flood('yjs_strangers', 20);
flood('yjs_questions', 20);
flood('yjs_long_questions', 50, { growthMib: 250 });
flood('yjs_never_read', Math.min(200, crowd), { growthMib: 250 });
flood('yjs_images', 20, { growthMib: MEMORY_MIB });
flood('yjs_documents', 200, { growthMib: 400 });
flood('yjs_open_and_close', 10, { growthMib: 400 });
flood('yjs_crowd', 200, { growthMib: 250 });

it('afterwards the node is ready and sees its peers', async () => {
  await node.ready();
  const status = await node.status();
  assert.deepEqual(status.peers.map((peer) => peer.state), ['up', 'up']);
});
