// A cluster of `inkmesh node` processes on loopback, with a cluster.yaml in a temporary folder.
import { generateKeyPairSync } from 'node:crypto';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { Child, PATIENCE_MS, endAllOpen, freePorts, run, until } from './process.mjs';
import { Relay } from './relay.mjs';

const here = path.dirname(fileURLToPath(import.meta.url));
export const projectRoot = path.resolve(here, '../../..');
export const inkmesh = process.env.INKMESH_BIN ?? path.join(projectRoot, 'build/release/inkmesh');
/** The same program with another version of the mesh protocol. */
export const inkmeshOtherVersion = process.env.INKMESH_OTHER_VERSION_BIN ?? path.join(projectRoot, 'build/release/inkmesh_other_version');

/** The folder for screenshots and logs of a test. */
export async function artifactFolder(name) {
  const folder = path.join(process.env.INKMESH_ARTIFACTS ?? path.join(tmpdir(), 'inkmesh-e2e'), name);
  await mkdir(folder, { recursive: true });
  return folder;
}

export async function temporaryFolder() {
  return mkdtemp(path.join(tmpdir(), 'inkmesh-e2e-'));
}

/** A GET with a timeout. Closes the connection, because a pooled one would break when the node is killed. */
export async function httpGet(url, timeoutMs = PATIENCE_MS, token = undefined) {
  const response = await fetch(url, {
    headers: { connection: 'close', ...(token && { authorization: `Bearer ${token}` }) },
    signal: AbortSignal.timeout(timeoutMs),
  });
  return { status: response.status, headers: response.headers, text: await response.text() };
}

/** Makes the key of a node, and returns its line for the cluster file. */
export async function keygen(id, folder) {
  await mkdir(folder, { recursive: true });
  const made = await run(inkmesh, ['keygen', id, '--folder', folder]);
  if (made.code !== 0) throw new Error(made.stderr);
  return /^key: (".*")$/m.exec(made.stdout)[1];
}

/** Prometheus text as a list of {name, labels, value}. */
export function parseMetrics(text) {
  const samples = [];
  for (const line of text.split('\n')) {
    if (line === '' || line.startsWith('#')) continue;
    const match = /^([a-zA-Z_:][\w:]*)(?:\{(.*)\})? (\S+)(?: \d+)?$/.exec(line);
    if (!match) throw new Error(`not in Prometheus text format: ${line}`);
    const labels = {};
    for (const [, key, value] of (match[2] ?? '').matchAll(/([a-zA-Z_]\w*)="((?:[^"\\]|\\.)*)",?/g)) {
      labels[key] = value;
    }
    samples.push({ name: match[1], labels, value: Number(match[3]) });
  }
  return samples;
}

export class Node {
  constructor(cluster, id, port) {
    this.cluster = cluster;
    this.id = id;
    this.port = port;
    this.http = `http://127.0.0.1:${port}`;
    this.ws = `ws://127.0.0.1:${port}/ws`;
    this.dataFolder = path.join(cluster.folder, 'data', id);
    this.logFile = path.join(cluster.folder, `${id}.log`);
    this.settings = {}; // further keys of the node in cluster.yaml
  }

  get pid() {
    return this.child.pid;
  }
  get running() {
    return this.child?.running ?? false;
  }

  /** `options`: further command line options. */
  start(options = []) {
    if (this.running) throw new Error(`${this.id} is running`);
    const file = this.configFile ?? this.cluster.configFile;
    if (!this.cluster.withoutKeys && !/^key_file:/m.test(readFileSync(file, 'utf8'))) {
      throw new Error(`${file} has no node keys. Add them, or give the cluster a reason as withoutKeys`);
    }
    const args = ['node', '--config', file, '--node', this.id, ...options];
    this.child = new Child(this.program ?? inkmesh, args, {
      logFile: this.logFile,
      cwd: this.cluster.folder,
      env: this.cluster.env,
    });
  }

  async kill() {
    return this.child.stop('SIGKILL');
  }
  async stop() {
    return this.child.stop('SIGTERM');
  }
  reload() {
    process.kill(this.pid, 'SIGHUP');
  }
  pause() {
    process.kill(this.pid, 'SIGSTOP');
  }
  resume() {
    process.kill(this.pid, 'SIGCONT');
  }
  async removeData() {
    await rm(this.dataFolder, { recursive: true, force: true });
  }

  async ready(timeoutMs = PATIENCE_MS) {
    await until(`${this.id} ready`, async () => {
      if (!this.running) throw new Error(`the process ended: ${JSON.stringify(this.child.exit)} ${this.child.stderr.slice(-500)}`);
      return (await httpGet(`${this.http}/readyz`, 2_000)).status === 200;
    }, timeoutMs);
  }

  /** A GET with the cluster's token, if it has one. */
  async get(target) {
    return httpGet(`${this.http}${target}`, PATIENCE_MS, this.cluster.adminToken);
  }
  async status() {
    return JSON.parse((await this.get('/status')).text);
  }
  async metrics() {
    return parseMetrics((await this.get('/metrics')).text);
  }
  async log() {
    return readFile(this.logFile, 'utf8').catch(() => '');
  }

  /** One page of a channel's history. */
  async page(channel, query = '') {
    const answer = await this.get(`/channels/${channel}/strokes${query}`);
    if (answer.status !== 200) throw new Error(`${this.id} history of ${channel}: ${answer.status} ${answer.text}`);
    return JSON.parse(answer.text);
  }

  /** A channel's whole history over HTTP, page by page. */
  async history(channel) {
    const strokes = [];
    let query = '';
    for (;;) {
      const page = await this.page(channel, query);
      strokes.push(...page.strokes);
      if (!page.more) return { strokes, cursor: page.cursor, complete: page.complete };
      if (page.strokes.length === 0) throw new Error(`${this.id}: an empty page of ${channel} announces more`);
      query = `?cursor=${encodeURIComponent(JSON.stringify(page.cursor))}`;
    }
  }
}

export class Cluster {
  static #unstopped = new Set();
  #keys = new Map(); // node id -> public key

  /**
   * `prefix`: the start of each node id.
   * `settings`: the top-level keys of cluster.yaml except `nodes`, with YAML text as values.
   * `relayed`: all connections between nodes go through relays of this process, which can cut them.
   * `timerScale`: the nodes' background timers run this many times faster (src/base/timer_scale.h).
   * `prepare`: an async function that gets the cluster before its files are written, such as `requireTokens`.
   * `withoutKeys`: why this test cannot have node keys. Otherwise all nodes have keys, as in production.
   */
  static async create({ nodes = 3, prefix = 'ws', settings = {}, env = {}, relayed = false, timerScale = 1, prepare, withoutKeys } = {}) {
    if (withoutKeys !== undefined && !/\w \w/.test(withoutKeys)) throw new Error('withoutKeys must be a reason, in words');
    const cluster = new Cluster();
    cluster.withoutKeys = withoutKeys;
    cluster.folder = await temporaryFolder();
    cluster.configFile = path.join(cluster.folder, 'cluster.yaml');
    cluster.env = { INKMESH_TEST_TIMER_SCALE: String(timerScale), ...env };
    const ports = await freePorts(nodes * 3);
    cluster.nodes = [];
    for (let i = 0; i < nodes; ++i) {
      const node = new Node(cluster, `${prefix}${i + 1}`, ports[i * 3]);
      node.gossipPort = ports[i * 3 + 1];
      node.meshPort = ports[i * 3 + 2];
      cluster.nodes.push(node);
    }
    cluster.settings = { ...settings, storage: { path: `"${path.join(cluster.folder, 'data', '{node}')}"`, ...settings.storage } };
    await prepare?.(cluster);
    await (withoutKeys ? cluster.writeConfig() : cluster.addKeys());
    if (relayed) await cluster.relay();
    Cluster.#unstopped.add(cluster);
    return cluster;
  }

  /** Writes the cluster file again, after changes of settings. */
  async writeConfig() {
    await this.writeList(this.nodes);
  }

  /** The same with only these nodes. */
  async writeList(nodes, file = this.configFile) {
    await writeFile(file, this.yaml((node, role) => node[`${role}Port`], nodes));
    return file;
  }

  /** Turns node keys on. Only a cluster that was created `withoutKeys` needs this call. */
  async addKeys() {
    this.settings.key_file = `"${this.folder}/keys/{node}.key"`;
    await this.writeConfig();
  }

  /** The public key for a node id, as YAML. The first call writes the private key, without the cost of running `inkmesh keygen`. */
  keyOf(id) {
    if (!this.#keys.has(id)) {
      const { publicKey, privateKey } = generateKeyPairSync('ed25519', {
        publicKeyEncoding: { type: 'spki', format: 'der' }, privateKeyEncoding: { type: 'pkcs8', format: 'pem' },
      });
      mkdirSync(path.join(this.folder, 'keys'), { recursive: true });
      writeFileSync(path.join(this.folder, 'keys', `${id}.key`), privateKey, { mode: 0o600 });
      this.#keys.set(id, `"ed25519:${publicKey.subarray(-32).toString('base64')}"`); // SPKI ends with the raw key
    }
    return this.#keys.get(id);
  }

  /** The text of a cluster file. `portOf(node, role)` is the port where other nodes reach that node. */
  yaml(portOf, nodes = this.nodes) {
    const lines = ['nodes:'];
    for (const node of nodes) {
      lines.push(`  - id: ${node.id}`, `    client: 127.0.0.1:${node.port}`);
      for (const role of ['gossip', 'mesh']) {
        const listen = node[`${role}Port`];
        const seen = portOf(node, role);
        lines.push(listen === seen ? `    ${role}: 127.0.0.1:${listen}`
          : `    ${role}: { listen: "127.0.0.1:${listen}", advertise: "127.0.0.1:${seen}" }`);
      }
      const settings = { ...(this.settings.key_file && { key: this.keyOf(node.id) }), ...node.settings };
      for (const [key, value] of Object.entries(settings)) lines.push(`    ${key}: ${value}`);
    }
    for (const [key, value] of Object.entries(this.settings)) {
      if (typeof value !== 'object') {
        lines.push(`${key}: ${value}`);
        continue;
      }
      lines.push(`${key}:`, ...Object.entries(value).map(([name, inner]) => `  ${name}: ${inner}`));
    }
    return `${lines.join('\n')}\n`;
  }

  /** Writes a cluster file for each node, with relays as the addresses of the other nodes. */
  async relay() {
    this.links = []; // {a, b, relays}: all connections between a and b
    const seen = new Map(); // `viewer node role` -> port
    for (const [i, a] of this.nodes.entries()) {
      for (const b of this.nodes.slice(i + 1)) {
        const relays = [];
        for (const [viewer, node] of [[a, b], [b, a]]) {
          for (const role of ['gossip', 'mesh']) {
            const [port] = await freePorts(1);
            relays.push(Object.assign(await Relay.listen(port, node[`${role}Port`]), { from: viewer, role }));
            seen.set(`${viewer.id} ${node.id} ${role}`, port);
          }
        }
        this.links.push({ a, b, relays });
      }
    }
    for (const viewer of this.nodes) {
      viewer.configFile = path.join(this.folder, `${viewer.id}.yaml`);
      await writeFile(viewer.configFile,
        this.yaml((node, role) => seen.get(`${viewer.id} ${node.id} ${role}`) ?? node[`${role}Port`]));
    }
  }

  /** The relays between the nodes of two sides. The default for `others` is all remaining nodes. */
  between(side, others = this.nodes.filter((node) => !side.includes(node))) {
    return this.links
      .filter(({ a, b }) => (side.includes(a) && others.includes(b)) || (side.includes(b) && others.includes(a)))
      .flatMap(({ relays }) => relays);
  }

  /** Creates a cluster, starts it, and waits until every node sees every other one. */
  static async start(options) {
    const cluster = await Cluster.create(options);
    try {
      for (const node of cluster.nodes) node.start();
      await cluster.ready();
    } catch (error) {
      await cluster.keepLogs('start');
      await cluster.stop();
      throw error;
    }
    return cluster;
  }

  get urls() {
    return this.nodes.map((node) => node.ws);
  }
  node(id) {
    return this.nodes.find((node) => node.id === id);
  }
  others(node) {
    return this.nodes.filter((other) => other !== node);
  }

  async ready() {
    await Promise.all(this.nodes.filter((node) => node.running).map((node) => node.ready()));
    await this.linked();
  }

  /** Also for nodes that accept no clients. */
  async linked() {
    const running = this.nodes.filter((node) => node.running);
    await until('every node sees every other', async () => {
      for (const node of running) {
        const up = (await node.status()).peers.filter((peer) => peer.state === 'up').length;
        if (up < running.length - 1) return false;
      }
      return true;
    });
  }

  /** Copies the logs of the nodes to the artifacts of a test. */
  async keepLogs(name) {
    const folder = await artifactFolder(`${name}-logs`);
    for (const node of this.nodes) await writeFile(path.join(folder, `${node.id}.log`), await node.log());
    return folder;
  }

  /** Fails when a node has ended by itself. */
  assertAllRunning() {
    for (const node of this.nodes) {
      if (node.running) continue;
      throw new Error(`${node.id} ended: ${JSON.stringify(node.child.exit)}\n${node.child.stderr.slice(-2000)}`);
    }
  }

  async stop() {
    Cluster.#unstopped.delete(this);
    // Another test of the file may be running beside this one.
    endAllOpen([...Cluster.#unstopped].flatMap(({ nodes }) => nodes.filter((node) => node.running).map((node) => node.port)));
    await Promise.all(this.nodes.map((node) => node.child?.stop()));
    for (const { relays } of this.links ?? []) for (const relay of relays) await relay.close();
    await rm(this.folder, { recursive: true, force: true });
  }
}
