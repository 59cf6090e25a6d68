// Commands and HTTP routes at a usual size and at ten times it: CPU time, memory and the longest stall of the loop.
import assert from 'node:assert/strict';
import { createHash, randomBytes } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { Cluster } from '../../tests/e2e/support/cluster.mjs';
import { richText } from '../../tests/e2e/support/yjs_documents.mjs';
import { call, command, forEachOf, measureGrowth, postStroke, writeStrokes } from './support/growth.mjs';

const USUAL = { strokes: 10_000, drawings: 500, fileBytes: 1_000_000, images: 2, elements: 500, paragraphs: 10_000 };
const IMAGE_BYTES = 5_000_000;

/** @param {number} count */
function sceneOf(count) {
  const elements = Array.from({ length: count }, (_, i) => ({ id: `e${i}`, type: 'rectangle', x: i, y: 0, width: 9, height: 9, version: 1 }));
  return JSON.stringify({ type: 'excalidraw', version: 2, elements });
}

await measureGrowth(async (node, folder, times) => {
  const [strokes, exported, album, scene, backup] = ['strokes.jsonl', 'exported.jsonl', 'album.jsonl', 'plan.excalidraw', 'backup']
    .map((name) => path.join(folder, name));
  const count = USUAL.strokes * times;
  await writeStrokes(strokes, count);
  await writeFile(scene, sceneOf(USUAL.elements * times));
  const [file, text] = [randomBytes(USUAL.fileBytes * times), richText(USUAL.paragraphs * times)];
  /** @param {(number: number) => [string, RequestInit]} requestOf */
  const many = (requestOf) => () => forEachOf(USUAL.drawings * times, (number) => call(node, ...requestOf(number)));
  const fileName = createHash('sha256').update(file).digest('hex');
  return {
    'inkmesh draw': command('draw', node.http, 'drawn', strokes),
    'inkmesh tail': command('tail', node.http, 'drawn', '--once'),
    'inkmesh export': command('export', node.http, 'drawn', '--output', exported),
    'inkmesh import': command('import', node.http, 'imported', exported),
    'inkmesh import again': command('import', node.http, 'imported', exported),
    'inkmesh import of a scene': command('import', node.http, 'drawing_plan', scene),
    'inkmesh import of the scene again': command('import', node.http, 'drawing_plan', scene),
    async 'POST images'() {
      for (let i = 0; i < USUAL.images * times; ++i) {
        const stored = await call(node, '/channels/album/files', { method: 'POST', body: randomBytes(IMAGE_BYTES) });
        await call(node, '/channels/album/strokes', { method: 'POST', body: `{"data":${stored}}` });
      }
    },
    'inkmesh export with images': command('export', node.http, 'album', '--output', album),
    'inkmesh import with images': command('import', node.http, 'copied_album', album),
    async 'GET strokes'() {
      let read = 0;
      for (let page = { more: true, cursor: {}, strokes: [] }; page.more; read += page.strokes.length) {
        page = JSON.parse(`${await call(node, `/channels/drawn/strokes?cursor=${encodeURIComponent(JSON.stringify(page.cursor))}`)}`);
      }
      assert.equal(read, count);
    },
    'GET the newest strokes': () => call(node, '/channels/drawn/strokes?last=1000&plain=1'),
    'POST strokes': many(() => ['/channels/posted/strokes', postStroke()]),
    'POST strokes with Idempotency-Key': many((number) => ['/channels/keyed/strokes', postStroke({ 'Idempotency-Key': `key-${number}` })]),
    'POST strokes of new drawings': many((number) => [`/channels/small_${number}/strokes`, postStroke()]),
    'POST a file': () => call(node, '/channels/drawn/files', { method: 'POST', body: file }),
    'GET a file': async () => assert.ok(file.equals(await call(node, `/channels/drawn/files/${fileName}`))),
    'POST a document': () => call(node, '/documents/text', { method: 'POST', body: text }),
    'GET a document': () => call(node, '/documents/text'),
    'POST the document again': () => call(node, '/documents/text', { method: 'POST', body: text }),
    'GET its history': () => call(node, '/document-history/text'),
    'DELETE its history': () => call(node, '/document-history/text', { method: 'DELETE' }),
    'inkmesh status': command('status', node.http),
    'inkmesh list': command('list', node.http),
    'inkmesh list --largest': command('list', node.http, '--largest', '20'),
    'inkmesh changes': command('changes', node.http),
    'inkmesh verify': command('verify', node.http),
    'inkmesh backup': command('backup', node.http, backup),
    'inkmesh backup again': command('backup', node.http, backup),
    'inkmesh backup --check': command('backup', '--check', backup),
    'inkmesh export from a backup': command('export', backup, 'drawn'),
    'inkmesh export with images from a backup': command('export', backup, 'album'),
    async 'inkmesh restore'(watch) {
      const empty = await Cluster.start();
      await command('restore', backup, empty.nodes[0].http)(watch).finally(() => empty.stop());
    },
    'inkmesh clear': command('clear', node.http, 'imported', '--yes'),
    'inkmesh delete': command('delete', node.http, 'drawn', '--yes'),
  };
});
