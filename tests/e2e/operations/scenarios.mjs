// What rolling_refusals.test.mjs shares with bench/goals/refusing_node.mjs.
import assert from 'node:assert/strict';
import { until } from '../support/process.mjs';
import { Splitter } from '../support/splitter.mjs';
import { Visitors } from '../support/visitors.mjs';

/** HAProxy takes a node out after two failed checks, so it has done that when the third one arrives. */
const CHECKS_UNTIL_OUT = 3;

/** Stands in front of a node, and can make it look like one that cannot serve clients. */
class Front extends Splitter {
  refuses = false;
  isReady = true;
  refused = 0;
  failedChecks = 0;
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
    if (this.isReady || request.url !== '/readyz') {
      super.forward(request, response);
      return;
    }
    ++this.failedChecks;
    response.writeHead(503).end();
  }

  sendAway() {
    this.refuses = true;
    const text = Buffer.from('{"type":"goaway","retry_ms":300}');
    const close = Buffer.from([0x88, 2, 1012 >> 8, 1012 & 255]);
    for (const socket of this.sockets) socket.end(Buffer.concat([Buffer.from([0x81, text.length]), text, close]));
  }
}

/**
 * The first node sends its people away and refuses new ones. Returns the longest wait of a stroke or a page in ms.
 * `start`: startNginx or startHaproxy. `checksNodes`: this balancer asks for /readyz. `everyMs`: the pace of the visitors.
 */
export async function refuseVisitors(cluster, { start, checksNodes, everyMs }) {
  const [first, ...others] = cluster.nodes;
  const front = await Front.listen(() => first);
  let balancer;
  let visitors;
  try {
    balancer = await start({ folder: cluster.folder, certificate: cluster.certificate, nodes: [front, ...others] });
    visitors = new Visitors(balancer.address, `drawing_${front.port}`, { everyMs });
    const isVisited = () => visitors.nodes.includes(first.id);
    /** Lets all people open new connections until the balancer's choices have had the effect. */
    const reconnectUntil = (what, isDone) => until(what, async () => {
      if (!isDone()) await visitors.reconnect();
      return isDone();
    });
    await visitors.connected();
    await reconnectUntil('somebody is at the first node', isVisited);

    front.sendAway();
    await until('nobody is at the first node', () => !isVisited() && !visitors.nodes.includes(undefined));
    await reconnectUntil('the balancer has asked the first node', () => front.refused > 0);
    // HAProxy cuts all requests to a node at the moment when it takes that out.
    await visitors.withoutPages(async () => {
      front.isReady = false;
      if (checksNodes) await until('the first node is out', () => front.failedChecks >= CHECKS_UNTIL_OUT);
    });
    await visitors.reconnect();
    await visitors.served();
    assert.ok(!isVisited());
    const longestMs = await visitors.close();
    assert.deepEqual(visitors.failed, []);
    return longestMs;
  } finally {
    visitors?.end();
    await balancer?.child.stop();
    await front.close();
  }
}
