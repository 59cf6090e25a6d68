// Faults of processes: killed, paused, with a wrong clock, or restarted one after the other as in an upgrade.
import { readFile } from 'node:fs/promises';
import { sleep, until } from '../e2e/support/process.mjs';
import { onOne } from './one_host.mjs';

const TWO_MINUTES_MS = 120_000;

export const PROCESSES = {
  kill: onOne({
    summary: 'SIGKILL; the node restarts at the end',
    async begin(world, { node }) {
      await world.announceDown(node);
      await world.host(node).kill();
    },
    async heal(world, { node }) {
      const { exit } = world.host(node).child;
      world.restart(node);
      return { hadEffect: exit?.signal === 'SIGKILL', how: `ended by ${exit?.signal}` };
    },
  }),

  pause: onOne({
    summary: 'SIGSTOP, then SIGCONT: its kernel keeps accepting connections',
    async begin(world, { node }) {
      const host = world.host(node);
      await host.pauseWhenRunning();
    },
    async heal(world, { node }) {
      const host = world.host(node);
      const status = await readFile(`/proc/${host.pid}/status`, 'utf8').catch(() => '');
      const state = /^State:\s+(\S)/m.exec(status)?.[1];
      host.resume();
      return { hadEffect: state === 'T', how: `process state ${state}` };
    },
  }),

  clock: onOne({
    summary: 'its wall clock steps two minutes forward or back, and returns',
    plan: (random, ids) => ({ node: random.pick(ids), ms: random.pick([1, -1]) * TWO_MINUTES_MS }),
    about: ({ node, ms }) => `${node} ${ms > 0 ? '+' : ''}${ms / 1000} s`,
    async begin(world, fault) {
      const host = world.host(fault.node);
      fault.before = host.counters().clockReads;
      fault.doubts = watchReasons(host, /clock/);
      world.checker.hadWrongClock = true;
      host.stepClock(fault.ms);
    },
    async heal(world, fault) {
      const host = world.host(fault.node);
      const reads = host.counters().clockReads - fault.before;
      host.stepClock(0);
      const doubted = await fault.doubts();
      return { hadEffect: reads > 0, how: `${reads} reads of a wrong clock${doubted ? '; it was not ready: clock' : ''}` };
    },
  }),

  rolling: {
    summary: 'restarts all nodes one after the other',
    plan: (random, ids) => ({ order: random.shuffled(ids) }),
    claims: () => ['host *'],
    hosts: ({ order }) => order,
    about: ({ order }) => order.join(', '),
    async begin(world, fault) {
      fault.restarts = 0;
      fault.rolled = (async () => {
        for (const id of fault.order) {
          if (fault.enough) break;
          const host = world.host(id);
          if (!host.enabled) continue;
          host.down = true;
          await world.stopGracefully(host);
          world.restart(id);
          ++fault.restarts;
          // A node that joins or leaves may not become ready.
          await until(`${id} ready again`, () => fault.enough || host.isReady());
        }
      })();
    },
    async heal(world, fault) {
      fault.enough = true;
      await fault.rolled;
      return { hadEffect: fault.restarts > 0, how: `${fault.restarts} nodes restarted` };
    },
  },
};

/** Polls the reasons why a host is not ready. The returned function stops and tells whether one matched the pattern. */
function watchReasons(host, pattern) {
  let watching = true;
  let seen = false;
  const watch = (async () => {
    while (watching) {
      const { reasons = [] } = await host.status().catch(() => ({}));
      seen ||= reasons.some((reason) => pattern.test(reason));
      await sleep(300);
    }
  })();
  return async () => {
    watching = false;
    await watch;
    return seen;
  };
}
