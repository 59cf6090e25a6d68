// Two nodes have four connections, and a firewall can block any one of them while the peer still counts as up.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Client } from '../support/client.mjs';
import { Cluster } from '../support/cluster.mjs';
import { until } from '../support/process.mjs';

const channel = 'drawing_abc123';

describe('presence at ws1 names ws2 as unreachable until it can list its clients again', () => {
  // The fourth connection only carries the gossip of ws1.
  for (const [from, role] of [
    ['ws1', 'mesh'],
    ['ws1', 'gossip'],
    ['ws2', 'mesh'],
  ]) {
    it(`while ${from} cannot reach the ${role} port of its peer`, async (t) => {
      const cluster = await Cluster.start({ nodes: 2, relayed: true });
      const [ann, bob] = ['ann', 'bob'].map((name, i) => new Client({ urls: [cluster.urls[i]], name }));
      t.after(async () => {
        await Promise.all([ann.close(), bob.close()]);
        await cluster.stop();
      });
      const presenceIs = (what, isWanted) =>
        until(what, async () => {
          const reply = await ann.request({ type: 'presence', channel });
          return isWanted(reply) && reply;
        });
      await ann.subscribe(channel);
      await presenceIs('the nodes are connected', ({ unreachable }) => !unreachable);

      const blocked = cluster.links[0].relays.find((relay) => relay.from.id === from && relay.role === role);
      blocked.cut();
      await bob.subscribe(channel);
      const partial = await presenceIs('the reply names a node', ({ unreachable }) => unreachable);
      assert.deepEqual(partial.unreachable, ['ws2']);

      blocked.heal();
      const whole = await presenceIs('the list is whole', ({ unreachable, total }) => !unreachable && total === 2);
      assert.deepEqual(whole.clients, [
        { client: 'ann', node: 'ws1' },
        { client: 'bob', node: 'ws2' },
      ]);
    });
  }
});
