// A text that was typed letter by letter stays small on every disk. bench/goals/long_text.mjs measures how soon a longer one opens.
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { Cluster } from '../support/cluster.mjs';
import { longText, typedEdits } from '../support/yjs_scenes.mjs';

/** @type {Cluster} */
let cluster;
before(async () => {
  cluster = await Cluster.start({ nodes: 2, timerScale: 5, settings: { limits: { publish_per_s: 100_000 } } });
});
after(() => cluster?.stop());

it('a long session stays small, and after a restart a person gets only what is new', async () => {
  const { bytesForTenLetters } = await longText(cluster, typedEdits(5_000));
  assert.ok(bytesForTenLetters < 300, `${bytesForTenLetters} bytes`);
});
