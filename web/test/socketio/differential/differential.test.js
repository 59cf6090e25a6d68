import assert from 'node:assert/strict';
import { describe as suite, test } from 'node:test';
import { Reader } from '../../../socketio/reader.js';
import { scriptOf as redisScriptOf } from './redis/script.mjs';
import { play as playOnRedis } from './redis/stage.mjs';
import { GROUP, scriptOf } from './script.mjs';
import { describe } from './shrink.mjs';
import { play } from './stage.mjs';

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

  test('the comparison finds that fetchSockets() of 0.4.0 rejects after the loss of a machine', async () => {
    const script = redisScriptOf(0, 'released');
    script.servers = script.servers.map((options) => ({ ...options, requestsTimeout: 5_000 }));
    script.steps = [{ phase: 'fault', type: 'fetchSockets', server: 0, to: 'all' }];
    const [failure] = await playOnRedis([script]);
    assert.match(failure.message, /^fetchSockets .*timeout reached/);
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
