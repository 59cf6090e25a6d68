// People draw while strangers call the mesh address, and while a node's key is replaced.
import { meetStrangers, replaceKey } from '../../tests/e2e/access/scenarios.mjs';
import { Cluster } from '../../tests/e2e/support/cluster.mjs';
import { figure } from './figure.mjs';

const cluster = await Cluster.start();
try {
  figure('slowest stroke beside strangers', (await meetStrangers(cluster)).max, 'ms', { atMost: 1_000 });
  figure('slowest stroke while a key is replaced', (await replaceKey(cluster)).max, 'ms', { atMost: 2_000 });
} finally {
  await cluster.stop();
}
