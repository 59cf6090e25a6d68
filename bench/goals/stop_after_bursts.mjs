// A node stops within the limit of its service right after a large burst.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { Cluster, projectRoot } from '../../tests/e2e/support/cluster.mjs';
import { until } from '../../tests/e2e/support/process.mjs';
import { Wire } from '../../tests/e2e/support/wire.mjs';
import { figure } from './figure.mjs';
import { UNLIMITED, askAll, call, command, penStroke, writeStrokes } from './support/growth.mjs';

const [STROKES, DRAWINGS, FILES, FILE_BYTES] = [500_000, 20_000, 40, 10_000_000];
const KEPT_CHANNELS = 2; // `drawn` and the deletions
const WAIT_MS = 300_000;

const service = await readFile(path.join(projectRoot, 'deploy/inkmesh@.service'), 'utf8');
const limitS = Number(/^TimeoutStopSec=(\d+)$/m.exec(service)?.[1]);
const cluster = await Cluster.start({ settings: UNLIMITED });
try {
  const [node] = cluster.nodes;
  const strokes = path.join(cluster.folder, 'strokes.jsonl');
  await writeStrokes(strokes, STROKES);
  const newest = async (/** @type {string} */ channel) => JSON.parse(`${await call(node, `/channels/${channel}/strokes?last=1`)}`);
  /** @param {object} request */
  const forAllDrawings = async (request) => askAll(await Wire.open(node.ws), DRAWINGS, (i) => ({ ...request, channel: `small_${i}` }));
  /** The bursts build on each other. @type {Record<string, () => Promise<unknown>>} */
  const bursts = {
    'many strokes': () => command('draw', node.http, 'drawn', strokes)(() => {}),
    'many drawings': () => forAllDrawings({ type: 'publish', op: 1, data: penStroke() }),
    async 'large files'() {
      const upload = () => call(node, '/channels/album/files', { method: 'POST', body: randomBytes(FILE_BYTES) });
      for (let i = 0; i < FILES; i += 2) await Promise.all([upload(), upload()]);
    },
    async 'a permanent removal of the strokes'() {
      const [{ origin, seq }] = (await newest('drawn')).strokes;
      assert.equal(seq, STROKES);
      const removes = { [origin]: [[1, seq]], [`${origin.split('~')[1]}~expunged`]: [[1, seq]] };
      await call(node, '/channels/drawn/strokes', { method: 'POST', body: JSON.stringify({ removes }) });
    },
    'the deletion of the files': () => call(node, '/channels/album', { method: 'DELETE' }),
    'the deletion of the drawings': () => forAllDrawings({ type: 'delete' }),
  };
  for (const [name, burst] of Object.entries(bursts)) {
    await burst();
    // The other nodes have had the same work, and stop at the same time, as in a power-off of the cluster.
    const began = performance.now();
    const exits = await Promise.all(cluster.nodes.map((/** @type {any} */ each) => each.child.stop('SIGTERM', WAIT_MS)));
    figure(`stop after ${name}`, (performance.now() - began) / 1_000, 's', { atMost: limitS });
    assert.deepEqual(exits.map(({ code }) => code), [0, 0, 0]);
    for (const each of cluster.nodes) each.start();
    await cluster.ready();
  }
  const stored = async (/** @type {any} */ each) => JSON.parse(`${await call(each, '/status')}`).channels;
  for (const each of cluster.nodes) await until(`${each.id} has erased the deleted drawings`, async () => await stored(each) <= KEPT_CHANNELS, WAIT_MS);
} finally {
  await cluster.stop();
}
