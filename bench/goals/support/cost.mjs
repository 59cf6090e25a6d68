// What a job costs a node, and the command that it runs.
import { readFileSync } from 'node:fs';

const SAMPLE_MS = 10;
const MS_PER_TICK = 10;
const TURNS = /^inkmesh_loop_turn_duration_seconds_bucket\{le="([^"]+)"\} (\d+)/gm;

/** @param {number | 'self'} pid @param {number} field Of /proc/PID/stat, from 1: the user time, which the system time follows. */
function processorMs(pid, field) {
  const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').replace(/^.*\) /, '').split(' ');
  return MS_PER_TICK * (Number(fields[field - 3]) + Number(fields[field - 2]));
}

/** Without mapped files. 0 after the end of the process. @param {number} pid */
function memoryMib(pid) {
  try {
    return Number(/RssAnon:\s*(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1] ?? 0) / 1024;
  } catch (error) {
    if (['ENOENT', 'ESRCH'].includes(/** @type {any} */ (error).code)) return 0;
    throw error;
  }
}

/** The buckets of the loop's turns. @param {any} node */
async function turnsOf(node) {
  const text = /** @type {string} */ ((await node.get('/metrics')).text);
  return [...text.matchAll(TURNS)].map(([, bound, count]) => ({ ms: bound === '+Inf' ? Infinity : 1000 * Number(bound), count: Number(count) }));
}

/**
 * Runs a job. `stallMs` is the upper bound of the bucket that has the loop's longest turn.
 *
 * @param {any} node
 * @param {(watch: (pid: number) => void) => Promise<unknown>} job It names the process of its command, if it has one.
 */
export async function costOf(node, job) {
  const turnsBefore = await turnsOf(node);
  const before = { nodeMs: processorMs(node.pid, 14), commandMs: processorMs('self', 16), nodeMib: memoryMib(node.pid) };
  let [command, commandMib, nodeMib] = [0, 0, before.nodeMib];
  const sample = () => {
    nodeMib = Math.max(nodeMib, memoryMib(node.pid));
    if (command) commandMib = Math.max(commandMib, memoryMib(command));
  };
  const sampling = setInterval(sample, SAMPLE_MS);
  await job((pid) => { command = pid; }).finally(() => clearInterval(sampling));
  sample();
  const cpuMs = processorMs(node.pid, 14) - before.nodeMs + processorMs('self', 16) - before.commandMs;
  const turns = (await turnsOf(node)).map(({ ms, count }, i) => ({ ms, count: count - turnsBefore[i].count }));
  const stallMs = turns.find(({ count }) => count === turns.at(-1)?.count)?.ms ?? Infinity;
  return { cpuMs, nodeMib: nodeMib - before.nodeMib, commandMib, stallMs };
}
