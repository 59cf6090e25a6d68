// A node behind a load balancer sends its clients away and refuses new ones with 503, as one with a full disk does. Its people go on at
// the other nodes, and do not return before it takes clients again.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { startCluster, startHaproxy, startNginx } from '../support/balancer.mjs';
import { patience, sleep, until } from '../support/process.mjs';
import { Splitter } from '../support/splitter.mjs';
import { Visitors } from '../support/visitors.mjs';

const WAIT_MAX_MS = 2_000;
const AWAY_MS = 5_000;

/** Stands in front of a node, and can make it look like one that cannot serve clients. */
class Front extends Splitter {
  refuses = false;
  refused = 0;
  sockets = new Set();

  tunnel(request, socket, head) {
    socket.on('error', () => {}); // the balancer may be faster
    if (this.refuses) {
      ++this.refused;
      socket.end('HTTP/1.1 503 Service Unavailable\r\nRetry-After: 1\r\nConnection: close\r\nContent-Length: 0\r\n\r\n');
      return;
    }
    this.sockets.add(socket);
    socket.once('close', () => this.sockets.delete(socket));
    super.tunnel(request, socket, head);
  }

  forward(request, response) {
    if (this.refuses && request.url === '/readyz') response.writeHead(503).end();
    else super.forward(request, response);
  }

  sendAway() {
    this.refuses = true;
    const text = Buffer.from('{"type":"goaway","retry_ms":300}');
    const close = Buffer.from([0x88, 2, 1012 >> 8, 1012 & 255]);
    for (const socket of this.sockets) socket.end(Buffer.concat([Buffer.from([0x81, text.length]), text, close]));
  }
}

for (const [name, start] of [['nginx', startNginx], ['HAProxy', startHaproxy]]) {
  it(`nine people go on behind ${name} when a node sends them away`, async (test) => {
    const cluster = await startCluster({ perAddress: 1_000 });
    test.after(() => cluster.stop());
    const [first, ...others] = cluster.nodes;
    const front = await Front.listen(() => first);
    test.after(() => front.close());
    const { folder, certificate } = cluster;
    const balancer = await start({ folder, certificate, nodes: [front, ...others] });
    test.after(() => balancer.child.stop());

    const visitors = new Visitors(balancer.address);
    await visitors.connected();
    assert.ok(visitors.nodes.includes(first.id));
    front.sendAway();
    await until('nobody is at the first node', () => !visitors.nodes.includes(first.id) && !visitors.nodes.includes(undefined));
    for (const person of visitors.people) person.rename({ name: 'new' }); // opens a new connection
    await sleep(AWAY_MS);
    assert.ok(!visitors.nodes.includes(first.id));
    assert.ok(front.refused > 0, 'the balancer has asked the first node');
    front.refuses = false;
    const longest = await visitors.close();
    console.log(`${name}: ${front.refused} refused handshakes, the longest waits:`, visitors.longest);
    assert.deepEqual(visitors.failed, []);
    assert.ok(longest < WAIT_MAX_MS * patience, visitors.longest.join('\n'));
  });
}
