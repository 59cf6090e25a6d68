// A node that was started by mistake with keys, or without them: afterwards the others hear its gossip again.
import path from 'node:path';
import { describe, it } from 'node:test';
import { Cluster, httpGet } from '../support/cluster.mjs';
import { sleep, until } from '../support/process.mjs';
import { metric } from './scenarios.mjs';

/**
 * Long enough for the gossip socket of the node without keys to call the other one, and to give up. ZeroMQ does that silently, so
 * there is no event to wait for. On a slow machine the test may prove less, but it does not fail.
 */
const MISTAKE_MS = 4_000;

describe('gossip', { concurrency: true }, () => {
  for (const [right, wrong] of [['plain', 'keys'], ['keys', 'plain']]) {
    it(`of a node that had the file '${wrong}' once in place of '${right}' is heard again`, async (test) => {
      const cluster = await Cluster.create({ nodes: 2, withoutKeys: 'one of its two files has none' });
      test.after(() => cluster.stop());
      const plain = await cluster.writeList(cluster.nodes, path.join(cluster.folder, 'plain.yaml'));
      await cluster.addKeys();
      const files = { plain, keys: cluster.configFile };
      const [mistaken, other] = cluster.nodes;
      other.configFile = files[right];
      mistaken.configFile = files[wrong];
      for (const node of cluster.nodes) node.start();
      for (const node of cluster.nodes) await until(`${node.id} runs`, () => httpGet(`${node.http}/healthz`));
      await sleep(MISTAKE_MS);
      await mistaken.stop();

      mistaken.configFile = files[right];
      mistaken.start();
      await cluster.ready();
      const heardBytes = () => metric(other, 'gossip_received_bytes_total');
      for (let round = 1; round <= 4; ++round) {
        const before = await heardBytes();
        await until(`the other node hears it, round ${round}`, async () => await heardBytes() > before, undefined, 200);
      }
    });
  }
});
