// GET /status?node=ID on real nodes. tests/sim/surveys_test.cpp has the bounds.
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { Cluster } from '../support/cluster.mjs';
import { until } from '../support/process.mjs';

let cluster;
before(async () => {
  cluster = await Cluster.start({ nodes: 2 });
});
after(() => cluster?.stop());

// The peer would refuse the whole frame, and never answer.
for (const channel of ['no channel', '\0', 'x'.repeat(300)]) {
  it(`the invalid channel ${JSON.stringify(channel.slice(0, 10))} does not reach the mesh`, async () => {
    const url = `${cluster.nodes[0].http}/status?node=ws2&channel=${encodeURIComponent(channel)}`;
    const status = await until('ws2 answers', async () => {
      const answer = await fetch(url);
      const body = await answer.json();
      return answer.ok && body;
    });
    assert.equal(status.node, 'ws2');
  });
}

it('a value that no node id can have belongs to the caller, as before this parameter', async () => {
  const answer = await fetch(`${cluster.nodes[0].http}/status?node=draw.example.org`);
  assert.equal((await answer.json()).node, 'ws1');
});
