// The cluster that all seeds share: its limits, its tokens, what its nodes have stored, and kills.
import http from 'node:http';
import * as Y from 'yjs';
import { Cluster } from '../support/cluster.mjs';
import { sleep } from '../support/process.mjs';
import { Issuer } from '../support/tokens.mjs';

/** Lowered, so that small inputs cross them. The depth of values is no setting. */
export const LIMITS = { documentBytes: 1 << 20, messageBytes: 128 << 10, publishPerS: 50, depth: 1_000 };
/** The default of `ack` with three nodes. */
export const ACK = 2;
/** Nodes accept a token for this long after its `exp`. */
const CLOCK_TOLERANCE_S = 60;

export class Nodes {
  static async start() {
    const cluster = await Cluster.create({ settings: { limits: { publish_per_s: LIMITS.publishPerS } } });
    const nodes = new Nodes(cluster, await Issuer.create(cluster.folder));
    cluster.settings.auth = { keys: `[${nodes.issuer.yaml}]` };
    Object.assign(cluster.settings.limits, { document: `${LIMITS.documentBytes >> 10}KiB`, document_message: `${LIMITS.messageBytes >> 10}KiB` });
    cluster.settings.documents = '[{rooms: "board*", stateless: true, readers_present: true}]';
    await cluster.writeConfig();
    try {
      for (const node of cluster.nodes) node.start();
      await nodes.#ready();
    } catch (error) {
      await nodes.stop();
      throw error;
    }
    return nodes;
  }

  #agent = new http.Agent({ keepAlive: true, maxSockets: 16 });
  #outage = null;
  #stopped = false;
  /** The index of the node that was killed and is not ready again. */
  down = null;
  killedMs = 0;

  constructor(cluster, issuer) {
    this.cluster = cluster;
    this.issuer = issuer;
    this.indexes = cluster.nodes.map((_, index) => index);
    /** How often each node was killed. */
    this.kills = cluster.nodes.map(() => 0);
    this.writerToken = issuer.token({}, { rooms: { '*': 'write' }, ttl: 7 * 86_400 });
    this.readerToken = issuer.token({}, { rooms: { '*': 'read' }, ttl: 7 * 86_400 });
  }

  port(index) {
    return this.cluster.nodes[index].port;
  }

  /** The node that a load balancer chooses instead of `index`. */
  reachable(index) {
    return index === this.down ? (index + 1) % this.indexes.length : index;
  }

  /** An `expiring` token is accepted for one to two seconds. A `foreign` one is for another room. */
  token(kind, sub) {
    if (kind === 'missing') return '';
    const rooms = kind === 'foreign' ? { elsewhere: 'write' } : { '*': kind === 'read' ? 'read' : 'write' };
    const ttl = { expired: -10 * CLOCK_TOLERANCE_S, expiring: 1 - CLOCK_TOLERANCE_S }[kind] ?? 3_600;
    const token = this.issuer.token({}, { sub, rooms, ttl });
    return kind === 'wrong' ? token.replace(/[^.]+$/, 'A'.repeat(43)) : token;
  }

  /** The document as a node has it; null if the node does not answer with it now. */
  document(index, room) {
    return this.#getDocument(index, `/documents/${encodeURIComponent(room)}`, this.readerToken);
  }

  /** The same from its history, at that time. */
  documentAt(index, room, ts) {
    return this.#getDocument(index, `/document-history/${encodeURIComponent(room)}?at=${ts}`, this.writerToken);
  }

  /** The time of the document's last version; 0 if it has none, and null if the node cannot tell now. */
  async lastVersion(index, room) {
    const { complete, versions } = JSON.parse((await this.#get(index, `/document-history/${encodeURIComponent(room)}`, this.writerToken)) ?? '{}');
    return complete ? (versions.at(-1)?.ts ?? 0) : null;
  }

  async #getDocument(index, target, token) {
    const body = await this.#get(index, target, token);
    if (body === null) return null;
    const doc = new Y.Doc();
    Y.applyUpdate(doc, body);
    return doc;
  }

  #get(index, target, token) {
    const headers = { authorization: `Bearer ${token}` };
    return new Promise((resolve) => {
      const request = http.get({ host: '127.0.0.1', port: this.port(index), path: target, headers, agent: this.#agent }, (response) => {
        const chunks = [];
        response.on('data', (chunk) => chunks.push(chunk));
        response.on('close', () => resolve(response.complete && response.statusCode === 200 ? Buffer.concat(chunks) : null));
      });
      request.on('error', () => resolve(null));
    });
  }

  async #ready() {
    await Promise.all(this.cluster.nodes.map((node) => node.ready()));
  }

  /** Resolves when no node is down. */
  async whole() {
    while (this.#outage) await this.#outage;
  }

  /**
   * Sends SIGKILL before it returns, unless a node is down already. The node starts again when `meanwhile` has ended.
   * @param {number} index
   * @param {() => Promise<unknown>} meanwhile
   */
  async kill(index, meanwhile = () => sleep(200)) {
    if (this.#outage) return;
    const node = this.cluster.nodes[index];
    this.down = index;
    this.killedMs = Date.now();
    ++this.kills[index];
    this.#outage = (async () => {
      await node.kill();
      await meanwhile();
      // A node that started after stop() would outlive the test.
      if (!this.#stopped) {
        node.start();
        await this.#ready();
      }
      this.down = this.#outage = null;
    })();
    await this.#outage;
  }

  async stop() {
    this.#stopped = true;
    this.#agent.destroy();
    // A node that is asked to stop would first wait for its clients.
    await Promise.all(this.cluster.nodes.map((node) => node.child?.stop('SIGKILL')));
    await this.cluster.stop();
  }
}
