// Commands of npm and of applications. A busy machine or a slow network can make them take long, so they have no time limit: they
// fail when they do nothing.
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { setTimeout as pause } from 'node:timers/promises';
import { Child } from '../e2e/support/process.mjs';

/** Longer than npm waits for an answer of its registry, which is 300 s, before it asks again. */
const IDLE_MS = 400_000;

/** The ids of a process and of those that it has started. Without those that have ended. */
async function family(pid) {
  const started = await readFile(`/proc/${pid}/task/${pid}/children`, 'utf8').catch(() => '');
  const families = await Promise.all(started.split(' ').filter(Boolean).map(family));
  return [pid, ...families.flat()];
}

/** The processor time that processes and their ended children have used, in ticks. */
async function processorTime(pids) {
  const stats = await Promise.all(pids.map((pid) => readFile(`/proc/${pid}/stat`, 'utf8').catch(() => '')));
  const times = stats.flatMap((stat) => stat.slice(stat.lastIndexOf(')') + 2).split(' ').slice(11, 15));
  return times.reduce((sum, ticks) => sum + Number(ticks), 0);
}

/** Waits for a promise for as long as a Child, or what it has started, uses the processor. Ends them when they do nothing. */
export async function whileActive(child, promise, idleMs = IDLE_MS) {
  let isOver = false;
  const result = promise.finally(() => (isOver = true));
  result.catch(() => {}); // it may fail after the child
  let [used, since] = [0, Date.now()];
  while (!isOver) {
    assert.ok(child.running, `${child.name} has ended`);
    const pids = await family(child.pid);
    const now = await processorTime(pids);
    if (now !== used) [used, since] = [now, Date.now()];
    if (Date.now() - since >= idleMs) {
      for (const pid of pids) process.kill(pid, 'SIGKILL');
      assert.fail(`${child.name} did nothing for ${idleMs / 1_000} s`);
    }
    await Promise.race([result, pause(idleMs / 100, undefined, { ref: false })]);
  }
  return result;
}

/**
 * Runs a command in a folder, and returns its output. A failure is one of the test.
 *
 * @param {string} cwd
 * @param {string} command
 * @param {string[]} args
 * @param {{env?: Record<string, string>, idleMs?: number}} [options]
 */
export async function succeed(cwd, command, args, { env, idleMs } = {}) {
  const child = new Child(command, args, { cwd, env });
  const output = () => child.stdout + child.stderr;
  const { code, signal } = await whileActive(child, child.exited, idleMs).catch((error) => assert.fail(`${error.message}\n${output()}`));
  assert.equal(code, 0, `${child.name} ended with ${code ?? signal}:\n${output()}`);
  return output();
}
