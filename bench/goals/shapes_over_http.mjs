// One node reads and changes drawings of 1,000, 10,000 and 100,000 shapes over HTTP.
import assert from 'node:assert/strict';
import { readFileSync, readdirSync } from 'node:fs';
import { Cluster } from '../../tests/e2e/support/cluster.mjs';
import { figure } from './figure.mjs';

const STEP = 1_000;

/** The CPU time of all threads, and of the loop alone. @param {number} pid */
function processorMs(pid) {
  const times = { all: 0, loop: 0 };
  for (const thread of readdirSync(`/proc/${pid}/task`)) {
    const ms = parseInt(readFileSync(`/proc/${pid}/task/${thread}/schedstat`, 'utf8')) / 1e6;
    times.all += ms;
    if (readFileSync(`/proc/${pid}/task/${thread}/comm`, 'utf8') === 'loop\n') times.loop += ms;
  }
  return times;
}

const cluster = await Cluster.start({ nodes: 1 });
try {
  const [node] = cluster.nodes;
  /** @param {string} method @param {string} path @param {object} [body] */
  const call = async (method, path, body) => {
    const answer = await fetch(`${node.http}/channels/${path}`, { method, body: body && JSON.stringify(body) });
    assert.equal(answer.status, 200);
    return answer.json();
  };
  /** @param {string} name @param {number} times @param {number} atMost @param {(time: number) => Promise<unknown>} request */
  const measure = async (name, times, atMost, request) => {
    const before = processorMs(node.pid);
    for (let time = 0; time < times; ++time) await request(time);
    const after = processorMs(node.pid);
    figure(`${name}: CPU time`, (after.all - before.all) / times, 'ms', { atMost });
    figure(`${name}: on the loop`, (after.loop - before.loop) / times, 'ms', { atMost: atMost / 2 });
  };

  for (const count of [1_000, 10_000, 100_000]) {
    const shapes = `cards_${count}/shapes`;
    await measure(`${count} shapes, a step that creates ${STEP}`, count / STEP, 100, (step) => {
      const changes = Array.from({ length: STEP }, (_, n) => ({
        method: 'PUT', id: `card${step * STEP + n}`, fields: { title: `Card number ${n}`, column: 'todo', x: n, y: step, color: '#e5383b' },
      }));
      return call('POST', shapes, { changes });
    });
    await node.stop();
    node.start();
    await node.ready();
    await measure(`${count} shapes, the first request`, 1, 10 + count / 50, () => call('GET', `${shapes}/card0`));
    await measure(`${count} shapes, GET of all`, 5, 2 + count / 200, async () => assert.equal((await call('GET', shapes)).shapes.length, count));
    await measure(`${count} shapes, GET of one`, 200, 1, (n) => call('GET', `${shapes}/card${n}`));
    await measure(`${count} shapes, PATCH`, 200, 2, (n) => call('PATCH', `${shapes}/card${n}`, { fields: { column: 'done' } }));
  }
} finally {
  await cluster.stop();
}
