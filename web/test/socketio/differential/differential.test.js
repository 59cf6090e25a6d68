import assert from 'node:assert/strict';
import { describe as suite, test } from 'node:test';
import { Cluster } from '../../../../tests/e2e/support/cluster.mjs';
import { sleep, until } from '../../../../tests/e2e/support/process.mjs';
import { InkmeshAdapter } from '../../../packages/socketio/adapter.js';
import { Reader } from '../../../packages/socketio/reader.js';
import { OnInkmesh, OnRedis } from './redis/fleet.mjs';
import { CALLS } from './redis/run.mjs';
import { scriptOf as redisScriptOf } from './redis/script.mjs';
import { play as playOnRedis, startRedis } from './redis/stage.mjs';
import { GROUP, scriptOf } from './script.mjs';
import { describe } from './shrink.mjs';
import { play } from './stage.mjs';

/** What each kind of request finds while server 2 hangs, returns and dies. Server 0 has a short limit, and server 1 a long one. */
async function outcomesOfAFailingServer(fleet) {
  const limitsMs = [1_000, 60_000, 60_000];
  for (const requestsTimeout of limitsMs) await fleet.start({ release: 'current', requestsTimeout });
  for (const index of limitsMs.keys()) await fleet.connect(index, [['room']]);
  const counts = (index, count) =>
    until(
      `there are ${count} servers`,
      async () => (await fleet.servers[index].io.of('/').adapter.serverCount()) === count,
    );
  const askAt = (index) => {
    const step = { to: 'room', timeoutMs: limitsMs[index], answerMs: 0 };
    const types = ['fetchSockets', 'allSockets', 'allRooms', 'emitWithAck', 'serverSideEmitWithAck'];
    const found = (names) => names.sort().join(' ');
    const failed = ({ message }) => (/timeout reached|timed out/.test(message) ? 'timeout' : message);
    return Promise.all(types.map((type) => CALLS[type](fleet.servers[index], step, fleet).then(found, failed)));
  };
  const setLine = (how) => fleet.servers[2].relays.forEach((relay) => relay[how]());
  for (const index of [0, 1]) await counts(index, 3);

  setLine('stall');
  const patient = askAt(1);
  const hangs = await askAt(0);
  setLine('heal');
  const returns = await patient;

  setLine('stall');
  const underWay = askAt(0);
  await Promise.all([fleet.servers[0].ready(), sleep(150)]);
  fleet.kill(2, 'cut');
  const dies = await underWay;
  await counts(1, 2);
  return { hangs, returns, dies, isDead: await askAt(1) };
}

// It comes first, because a timer of the Redis adapter keeps the process alive for the long limit.
test('a request rejects where it does with Redis', async (t) => {
  const [cluster, redis] = await Promise.all([Cluster.start(), startRedis()]);
  const fleets = [new OnRedis(redis.port, 'strict'), new OnInkmesh(cluster, 'strict')];
  t.after(() =>
    Promise.all(fleets.map((fleet) => fleet.end())).finally(() => Promise.all([cluster.stop(), redis.stop()])),
  );
  await redis.ready();
  const [withRedis, withInkmesh] = await Promise.all(fleets.map(outcomesOfAFailingServer));
  assert.deepEqual(withInkmesh, withRedis);
  const fetched = Object.values(withRedis).map(([outcome]) => outcome);
  assert.deepEqual(fetched, ['timeout', '0.0 1.0 2.0', 'timeout', '0.0 1.0']);
});

// One cluster at a time: all servers, and the relays between nodes, share this event loop, so a long turn of it acts like a partition.
suite('several Socket.IO servers behave as one', () => {
  for (const first of [20, 2 * GROUP, 4 * GROUP + 2]) {
    const scripts = Array.from({ length: 3 }, (_, i) => scriptOf(first + i));
    test(`three seeds from ${first}, with the fault ${scripts[0].fault.kind}`, async () => {
      const failures = await play(scripts);
      assert.equal(failures.flatMap((failure, i) => (failure ? describe(scripts[i], failure) : [])).join('\n'), '');
    });
  }
});

suite('no call fails that works with Redis', () => {
  for (const first of [2, 12]) {
    const scripts = Array.from({ length: 3 }, (_, i) => redisScriptOf(first + i));
    test(`three seeds from ${first}, with the outage ${scripts[0].fault.kind}`, async () => {
      const failures = await playOnRedis(scripts);
      const found = failures.flatMap((failure, i) => (failure ? describe(scripts[i], failure, 'redis') : []));
      assert.equal(found.join('\n'), '');
    });
  }

  test('the comparison finds a call that rejects after the loss of a machine', async (t) => {
    t.mock.method(InkmeshAdapter.prototype, 'allRooms', () => Promise.reject(new Error('a deliberate bug')));
    const script = redisScriptOf(0);
    script.steps = [{ phase: 'fault', type: 'allRooms', server: 0, to: 'all' }];
    const [failure] = await playOnRedis([script]);
    assert.match(failure.message, /^allRooms .*a deliberate bug/);
  });
});

// Seed 20 finds this only with the right timing.
test('a late copy from a node that hung neither blocks a new reader nor counts as a loss', () => {
  function read(copy, predecessorTs) {
    const got = [];
    const reader = new Reader(300_000, { line: (_, line) => got.push(line), lost: () => got.push('lost') });
    reader.since = 100;
    const take = (part) => reader.take([{ from: 'sender-a', ts: 200, ...part }], { a: 9, b: 9 });
    take({ ...copy, text: 'copy\n' });
    take({ n: 12, after: ['b', 7, predecessorTs], text: 'new\n' });
    return got;
  }
  assert.deepEqual(read({ n: 1 }, 90), ['copy', 'new']);
  assert.deepEqual(read({ n: 5, after: ['a', 4, 50] }, 90), ['copy', 'new']);
  assert.deepEqual(read({ n: 6, after: ['a', 4, 50], pending: 1 }, 90), ['new']);
  assert.deepEqual(read({ n: 5, after: ['a', 4, 50] }, 110), ['copy', 'lost', 'new']);
});
