// A text of 20,000 edits stays small, and opens at once after a restart.
// INKMESH_TRACE=automerge-paper.json.gz takes a session from github.com/josephg/editing-traces instead.
import { readFile } from 'node:fs/promises';
import { gunzipSync } from 'node:zlib';
import { Cluster } from '../../tests/e2e/support/cluster.mjs';
import { longText, typedEdits } from '../../tests/e2e/support/yjs_scenes.mjs';
import { figure } from './figure.mjs';

/** The edits of a recorded session. @param {string} file */
async function recorded(file) {
  const { txns } = JSON.parse(gunzipSync(await readFile(file)).toString());
  return txns.flatMap((/** @type {{ patches: unknown[] }} */ one) => one.patches);
}

const edits = process.env.INKMESH_TRACE ? await recorded(process.env.INKMESH_TRACE) : typedEdits(20_000);
const cluster = await Cluster.start({ settings: { limits: { publish_per_s: 100_000 } } });
try {
  const { storeBytes, receivedMs, builtMs, bytesForTenLetters } = await longText(cluster, edits);
  figure('space in the store of a node', storeBytes / 1_000, 'KB', { atMost: 500 });
  figure('first opening, until the document is received', receivedMs, 'ms', { atMost: 1_000 });
  figure('opening, until Yjs has built it', builtMs, 'ms', { atMost: 3_000 });
  figure('sent to a person who lacks ten letters', bytesForTenLetters, 'bytes', { atMost: 300 });
} finally {
  await cluster.stop();
}
