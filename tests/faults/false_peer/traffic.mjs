// Clients that make nodes use every exchange between peers. They ignore all answers, because no promise holds beside a false peer.
import { createHash } from 'node:crypto';
import { createRequire } from 'node:module';
import { inkmesh } from '../../e2e/support/cluster.mjs';
import { run, sleep } from '../../e2e/support/process.mjs';
import { Y } from '../../e2e/support/yjs_people.mjs';
import { Access } from '../access.mjs';

const fromPackages = createRequire(new URL('../../e2e/', import.meta.url));
const WebSocket = fromPackages('ws');
const encoding = fromPackages('lib0/encoding');

const ROOMS = ['a', 'b'];
const DRAWINGS = ['a', 'b', 'c', 'short_history'];
const CLIENTS = ['ann', 'bob'];
const FILE = Buffer.alloc(100_000, 'file');
const STEP_MS = 10;
const SERVING_MS = 5_000;
const CALL_MS = 1_500;
/** Together they read all that the traffic has stored. */
const READS = [
  ...DRAWINGS.flatMap((name) => ['', '?removed=1', '?since=1'].map((query) => `/channels/${name}/strokes${query}`)),
  ...ROOMS.map((room) => `/documents/${room}`),
  ...['ws1', 'ws2', 'ws3'].map((id) => `/status?node=${id}&channel=a`),
  `/channels/a/files/${createHash('sha256').update(FILE).digest('hex')}`,
  ...['/changes', '/changes?limit=2', '/channels', '/channels?limit=2', '/documents', '/connections', '/metrics'],
];

/** @param {(number | Uint8Array)[]} parts */
function yjsBytes(...parts) {
  const encoder = encoding.createEncoder();
  for (const part of parts)
    (typeof part === 'number' ? encoding.writeVarUint : encoding.writeVarUint8Array)(encoder, part);
  return encoding.toUint8Array(encoder);
}

export class Traffic {
  finalReads = 0;
  #access = new Access();
  #sockets = new Map();
  #docs = new Map(ROOMS.map((room) => [room, new Y.Doc()]));
  #acks = [];
  #op = 0;

  /**
   * @param {import('../../e2e/support/cluster.mjs').Cluster} cluster
   * @param {import('../random.mjs').Random} random
   */
  constructor(cluster, random) {
    Object.assign(this, { cluster, random });
  }

  get acks() {
    return this.#acks.length;
  }

  /** @param {number} steps */
  async run(steps) {
    const { random, cluster } = this;
    const actions = [this.#draw, this.#draw, this.#draw, this.#type, this.#type, this.#visit, this.#read, this.#manage];
    const backup = ['backup', random.pick(cluster.nodes).http, `${cluster.folder}/backup`];
    const calls = [run(inkmesh, backup, { timeoutMs: CALL_MS })];
    for (let i = 0; i < steps; ++i) {
      calls.push(random.pick(actions).call(this, random.pick(cluster.nodes)));
      await sleep(STEP_MS);
    }
    await Promise.all(calls);
    for (const socket of this.#sockets.values()) socket.terminate();
  }

  /**
   * Waits only briefly for the node to serve, because false messages can make it refuse clients permanently.
   * @param {import('../../e2e/support/cluster.mjs').Node} node
   */
  async readAll(node) {
    const endMs = Date.now() + SERVING_MS;
    while (Date.now() < endMs && (await this.#call(node, 'GET', '/readyz')).status !== 200) await sleep(10 * STEP_MS);
    const answers = await Promise.all(READS.map((route) => this.#call(node, 'GET', route)));
    this.finalReads += answers.filter(({ status }) => status === 200).length;
  }

  #call(node, method, route, body) {
    return this.#access.call(node.http + route, {
      method,
      body,
      timeoutMs: CALL_MS,
    });
  }

  /** Sends on the one connection to `url`. A new connection sends `greeting` first. */
  #send(url, protocols, greeting, message) {
    const known = this.#sockets.get(url);
    if (known?.readyState === WebSocket.OPEN)
      return this.random.next() < 0.05 ? known.terminate() : known.send(message);
    if (known?.readyState === WebSocket.CONNECTING) return known.once('open', () => known.send(message));
    const socket = new WebSocket(url, protocols).setMaxListeners(0);
    this.#sockets.set(url, socket);
    socket.on('error', () => socket.terminate()); // the node is down or not ready; the next message connects again
    return socket.once('open', () => [greeting, message].forEach((bytes) => socket.send(bytes)));
  }

  async #draw(node) {
    const { random } = this;
    const target = random.next() < 0.3 && random.pick(this.#acks.slice(-30));
    const channel = target ? target.channel : random.pick(DRAWINGS);
    const retry = random.next() < 0.3;
    const op = Math.max(1, ++this.#op - (retry ? random.whole(0, 9) : 0));
    const body = { client: random.pick(CLIENTS), op, retry, data: op };
    if (target) {
      const keys = [target.origin, `${target.origin.split('~')[1]}~expunged`].slice(0, random.whole(1, 2));
      body.removes = Object.fromEntries(keys.map((key) => [key, [[target.seq, target.seq]]]));
    }
    const { status, text } = await this.#call(node, 'POST', `/channels/${channel}/strokes`, body);
    const ack = (status === 200 || status === 201) && JSON.parse(text);
    if (ack.origin) this.#acks.push({ ...ack, channel });
  }

  #type(node) {
    const room = this.random.pick(ROOMS);
    const doc = this.#docs.get(room);
    const before = Y.encodeStateVector(doc);
    const text = doc.getText('text');
    text.insert(this.random.whole(0, text.length), 'word '.repeat(this.random.next() < 0.01 ? 15_000 : 1));
    text.delete(0, Math.max(1, text.length - 100_000));
    const [SYNC, AWARENESS, STEP_1, UPDATE] = [0, 1, 0, 2];
    const send = (message) =>
      this.#send(`ws://127.0.0.1:${node.port}/yjs/${room}`, [], yjsBytes(SYNC, STEP_1, Uint8Array.of(0)), message);
    send(yjsBytes(SYNC, UPDATE, Y.encodeStateAsUpdate(doc, this.random.next() < 0.05 ? undefined : before)));
    send(yjsBytes(AWARENESS, yjsBytes(1, node.port, ++this.#op, Buffer.from(`{"at":${text.length}}`))));
  }

  #visit(node) {
    const { random } = this;
    const channel = random.pick(DRAWINGS);
    const send = (message) =>
      this.#send(
        node.ws,
        ['inkmesh.v1'],
        JSON.stringify({ type: 'hello', client: random.pick(CLIENTS) }),
        JSON.stringify(message),
      );
    send({
      type: random.pick(['subscribe', 'subscribe', 'unsubscribe', 'presence']),
      id: ++this.#op,
      channel,
    });
    send({
      type: 'signal',
      channel,
      data: 1,
      to: random.pick([undefined, ...CLIENTS]),
    });
  }

  #read(node) {
    return this.#call(node, 'GET', this.random.pick(READS));
  }

  #manage(node) {
    const brief = `/channels/brief_${this.#op >> 6}`;
    const publish = ['POST', `${brief}/strokes`, { client: 'cleo', op: ++this.#op, data: 1 }];
    return this.#call(
      node,
      ...this.random.pick([
        publish,
        publish,
        ['DELETE', brief],
        ['POST', '/channels/a/files', FILE],
        ['POST', '/verify'],
      ]),
    );
  }
}
