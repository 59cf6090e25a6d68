// Runs jobs at a usual size and at ten times it, and reports how CPU time, memory and the longest stall of the loop grow.
import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { Cluster, inkmesh } from '../../../tests/e2e/support/cluster.mjs';
import { Child } from '../../../tests/e2e/support/process.mjs';
import { figure } from '../figure.mjs';
import { costOf } from './cost.mjs';

const GROWTH_MAX = 15;
/** Shorter times count as this one, because the kernel reports them in steps of 10 ms. */
const MEASURABLE_MS = 50;
const STALL_MS_MAX = 50;
const COMMAND_MIB_MAX = 64;
const CALLS_AT_ONCE = 20;
const UNANSWERED_MAX = 200;

/** @typedef {Parameters<typeof costOf>[1]} Job */

export const UNLIMITED = { limits: { publish_per_s: 1_000_000, signal_per_s: 1_000_000, channels_per_connection: 100_000 } };

export const penStroke = () => ({ t: 'pen', p: Array.from({ length: 10 }, () => [0, 0].map(() => Math.floor(2_000 * Math.random()))) });

/** Writes an input of `inkmesh draw`. @param {string} file @param {number} count */
export const writeStrokes = (file, count) => writeFile(file, Array.from({ length: count }, () => `${JSON.stringify(penStroke())}\n`).join(''));

/** @param {string} file @param {string[]} words @returns {Job} */
export const program = (file, ...words) => async (watch) => {
  const child = new Child(file, words);
  watch(child.pid);
  assert.equal((await child.exited).code, 0, child.stderr);
};

/** @param {string[]} words */
export const command = (...words) => program(inkmesh, ...words);

/** Returns the body of a successful answer. @param {any} node @param {string} target @param {any} [request] The options of fetch(). */
export async function call(node, target, request) {
  const answer = await fetch(node.http + target, request);
  const body = Buffer.from(await answer.arrayBuffer());
  assert.ok(answer.ok, `${target}: ${answer.status} ${body.subarray(0, 300)}`);
  return body;
}

/** The options of fetch() for a publish. @param {Record<string, string>} [headers] */
export const postStroke = (headers = {}) => ({ method: 'POST', headers, body: JSON.stringify({ data: penStroke() }) });

/** Runs a task for the numbers below `count`, several at once. @param {number} count @param {(number: number) => Promise<unknown>} task */
export async function forEachOf(count, task) {
  let next = 0;
  await Promise.all(Array.from({ length: CALLS_AT_ONCE }, async () => {
    while (next < count) await task(next++);
  }));
}

/**
 * Sends requests on a WebSocket without waiting for each answer, and returns the answers.
 *
 * @param {any} wire @param {number} count @param {(number: number) => object} requestOf
 */
export async function askAll(wire, count, requestOf) {
  const answers = [];
  for (let sent = 0; answers.length < count;) {
    for (; sent < Math.min(count, answers.length + UNANSWERED_MAX); ++sent) wire.send({ id: sent, ...requestOf(sent) });
    const answer = await wire.next(() => true);
    assert.notEqual(answer.type, 'error', answer.text);
    if (answer.id !== undefined) answers.push(answer);
  }
  return answers;
}

/**
 * Each size gets a new cluster, in which the jobs run in their order. The CPU time is that of the first node and of the job's process.
 *
 * @param {(node: any, folder: string, times: number) => Promise<Record<string, Job>>} jobsFor
 */
export async function measureGrowth(jobsFor) {
  /** @type {Map<string, number>} */
  const usualMs = new Map();
  for (const times of [1, 10]) {
    const cluster = await Cluster.start({ settings: UNLIMITED });
    try {
      const [node] = cluster.nodes;
      for (const [name, job] of Object.entries(await jobsFor(node, cluster.folder, times))) {
        const began = performance.now();
        const { cpuMs, nodeMib, commandMib, stallMs } = await costOf(node, job);
        const memory = `${nodeMib.toFixed(0)} MiB more in the node${commandMib > 0 ? `, ${commandMib.toFixed(0)} MiB in the client` : ''}`;
        console.log(`${name}, size ${times}: ${(performance.now() - began).toFixed(0)} ms, ${cpuMs} ms of CPU time, ${memory}`);
        if (times === 1) {
          usualMs.set(name, Math.max(cpuMs, MEASURABLE_MS));
          continue;
        }
        figure(`${name}: growth of CPU time`, cpuMs / Number(usualMs.get(name)), 'times', { atMost: GROWTH_MAX });
        figure(`${name}: longest stall, at most`, stallMs, 'ms', { atMost: STALL_MS_MAX });
        if (name.startsWith('inkmesh')) figure(`${name}: memory of the command`, commandMib, 'MiB', { atMost: COMMAND_MIB_MAX });
      }
    } finally {
      await cluster.stop();
    }
  }
}
