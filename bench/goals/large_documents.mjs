// Letters in one text while 20 MB of images fill another one, and a text with 200 people.
import { Cluster } from '../../tests/e2e/support/cluster.mjs';
import { startTextCanary } from '../../tests/e2e/support/text_canary.mjs';
import { crowdWrites, documentsClosed, imageIsReplaced, largeDocumentOpens } from '../../tests/e2e/support/yjs_scenes.mjs';
import { figure } from './figure.mjs';

const IMAGE_BYTES = 5_000_000;

const cluster = await Cluster.start({ settings: { limits: { publish_per_s: 1_000 } } });
try {
  const canary = await startTextCanary(cluster, 'beside');
  await largeDocumentOpens(cluster, 4, IMAGE_BYTES);
  const { median, max } = await canary.stop();
  figure('letters beside 20 MB of images, median', median, 'ms', { atMost: 250 });
  figure('letters beside 20 MB of images, slowest', max, 'ms', { atMost: 3_000 });

  // Together, these images are more than a document may hold.
  await documentsClosed(cluster);
  await imageIsReplaced(cluster, { bytes: IMAGE_BYTES, rounds: 15 });

  // All people are in this process, so it is their clients that take the time.
  const began = performance.now();
  await crowdWrites(cluster, 200);
  figure('200 people have the text and see each other', (performance.now() - began) / 1_000, 's', { atMost: 60 });
} finally {
  await cluster.stop();
}
