// Commands and HTTP routes at a usual size and at ten times it: CPU time, memory and the longest stall of the loop.
import assert from 'node:assert/strict';
import { createHash, randomBytes } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { Cluster, inkmesh } from '../../tests/e2e/support/cluster.mjs';
import { Child } from '../../tests/e2e/support/process.mjs';
import { richText } from '../../tests/e2e/support/yjs_documents.mjs';
import { figure } from './figure.mjs';
import { costOf } from './support/cost.mjs';

const USUAL = { strokes: 5_000, drawings: 500, fileBytes: 1_000_000, paragraphs: 10_000 };
const GROWTH_MAX = 15;
/** Shorter times count as this one, because the kernel reports them in steps of 10 ms. */
const MEASURABLE_MS = 50;
const STALL_MS_MAX = 50;
const COMMAND_MIB_MAX = 64;

/** @typedef {Parameters<typeof costOf>[1]} Job */

const penStroke = () => ({ t: 'pen', p: Array.from({ length: 10 }, () => [0, 0].map(() => Math.floor(2_000 * Math.random()))) });

/** The jobs build on each other. @param {any} node @param {string} folder @param {number} times @returns {Promise<Record<string, Job>>} */
async function jobsFor(node, folder, times) {
  const [strokes, exported, backup] = ['strokes.jsonl', 'exported.jsonl', 'backup'].map((name) => path.join(folder, name));
  const count = USUAL.strokes * times;
  await writeFile(strokes, Array.from({ length: count }, () => `${JSON.stringify(penStroke())}\n`));
  const [file, text] = [randomBytes(USUAL.fileBytes * times), richText(USUAL.paragraphs * times)];
  /** @param {string[]} words @returns {Job} */
  const command = (...words) => async (watch) => {
    const child = new Child(inkmesh, words);
    watch(child.pid);
    assert.equal((await child.exited).code, 0, child.stderr);
  };
  /** @param {string} target @param {any} [request] The options of fetch(). */
  const call = async (target, request) => {
    const answer = await fetch(node.http + target, request);
    const body = Buffer.from(await answer.arrayBuffer());
    assert.ok(answer.ok, `${target}: ${answer.status} ${body.subarray(0, 300)}`);
    return body;
  };
  /** @param {(number: number) => [string, RequestInit]} requestOf @returns {Job} */
  const many = (requestOf) => async () => {
    for (let first = 0; first < USUAL.drawings * times; first += 20) {
      await Promise.all(Array.from({ length: 20 }, (_, i) => call(...requestOf(first + i))));
    }
  };
  const post = (/** @type {Record<string, string>} */ headers = {}) => ({ method: 'POST', headers, body: JSON.stringify({ data: penStroke() }) });
  const fileName = createHash('sha256').update(file).digest('hex');
  return {
    'inkmesh draw': command('draw', node.http, 'drawn', strokes),
    'inkmesh tail': command('tail', node.http, 'drawn', '--once'),
    'inkmesh export': command('export', node.http, 'drawn', '--output', exported),
    'inkmesh import': command('import', node.http, 'imported', exported),
    async 'GET strokes'() {
      let read = 0;
      for (let page = { more: true, cursor: {}, strokes: [] }; page.more; read += page.strokes.length) {
        page = JSON.parse(`${await call(`/channels/drawn/strokes?cursor=${encodeURIComponent(JSON.stringify(page.cursor))}`)}`);
      }
      assert.equal(read, count);
    },
    'GET the newest strokes': () => call('/channels/drawn/strokes?last=1000&plain=1'),
    'POST strokes': many(() => ['/channels/posted/strokes', post()]),
    'POST strokes with Idempotency-Key': many((number) => ['/channels/keyed/strokes', post({ 'Idempotency-Key': `key-${number}` })]),
    'POST strokes of new drawings': many((number) => [`/channels/small_${number}/strokes`, post()]),
    'POST a file': () => call('/channels/drawn/files', { method: 'POST', body: file }),
    'GET a file': async () => assert.ok(file.equals(await call(`/channels/drawn/files/${fileName}`))),
    'POST a document': () => call('/documents/text', { method: 'POST', body: text }),
    'GET a document': () => call('/documents/text'),
    'POST the document again': () => call('/documents/text', { method: 'POST', body: text }),
    'GET its history': () => call('/document-history/text'),
    'DELETE its history': () => call('/document-history/text', { method: 'DELETE' }),
    'inkmesh list': command('list', node.http),
    'inkmesh changes': command('changes', node.http),
    'inkmesh verify': command('verify', node.http),
    'inkmesh backup': command('backup', node.http, backup),
    'inkmesh backup --check': command('backup', '--check', backup),
    'inkmesh export from a backup': command('export', backup, 'drawn'),
    'inkmesh clear': command('clear', node.http, 'imported', '--yes'),
    'inkmesh delete': command('delete', node.http, 'drawn', '--yes'),
  };
}

/** @type {Map<string, number>} */
const usualMs = new Map();
for (const times of [1, 10]) {
  const cluster = await Cluster.start({ settings: { limits: { publish_per_s: 1_000_000 } } });
  try {
    const [node] = cluster.nodes;
    for (const [name, job] of Object.entries(await jobsFor(node, cluster.folder, times))) {
      const began = performance.now();
      const { cpuMs, nodeMib, commandMib, stallMs } = await costOf(node, job);
      console.log(`${name}, size ${times}: ${(performance.now() - began).toFixed(0)} ms, ${cpuMs} ms of CPU time, ${nodeMib.toFixed(0)} MiB more in the node`);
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
