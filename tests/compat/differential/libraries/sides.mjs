// One side of a comparison: the libraries of a release or of today, with nodes of the same version.
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { NODE, PYTHON, addText } from '../../../e2e/back_ends/libraries.mjs';
import { Cluster, inkmesh, projectRoot } from '../../../e2e/support/cluster.mjs';
import { run, until } from '../../../e2e/support/process.mjs';
import { ask, send, takes } from '../../../e2e/support/revocations.mjs';
import { Issuer } from '../../../e2e/support/tokens.mjs';
import { Wire } from '../../../e2e/support/wire.mjs';
import { installPackages, withPrograms } from '../../released.mjs';

/** All sides use the same moment, in seconds. */
const now = Math.floor(Date.now() / 1000);
const here = (file) => fileURLToPath(new URL(file, import.meta.url));

/** Without what differs between two clusters, and the sizes that lists have since 1.0.0. */
function comparable(outcome) {
  const text = JSON.stringify(outcome, function replace(name, value) {
    if (name === 'size' && 'version' in this) return undefined;
    if (name === 'ts' && value > 1e15) return 'a time';
    if (name === 'op' && value > 1000 && value < Number.MAX_SAFE_INTEGER) return 'random';
    if (name === 'before' && Date.parse(value) >= 1000 * now) return 'the next second';
    return name === 'version' && /^[0-9a-f]{16}$/.test(value) ? 'a version' : value;
  });
  return JSON.parse(text.replace(/\b(ws[123])~\w+/g, '$1'));
}

class Nodes {
  /** Has drawings and documents to read. With `isIncomplete`, two of three nodes are then killed. */
  async start(program, isIncomplete) {
    this.cluster = await Cluster.create({ nodes: isIncomplete ? 3 : 1, prepare: async (cluster) => {
      this.issuer = await Issuer.create(cluster.folder);
      cluster.settings.auth = { keys: `[${this.issuer.yaml}]`, anonymous: '{public: read}' };
      cluster.adminToken = this.issuer.token({ '*': 'admin' }, { ttl: 86_400 });
    } });
    for (const node of this.cluster.nodes) Object.assign(node, { program }).start();
    await this.cluster.ready();
    const { adminToken: admin, nodes: [node, ...others], folder } = this.cluster;
    this.node = node;
    const publish = async (channel, op) =>
      assert.equal((await ask(node, `/channels/${channel}/strokes`, admin, { client: 'setup', op, data: op, retry: true })).status >> 1, 100);
    for (const channel of ['team:1', 'team:2', 'public', '7up']) await publish(channel, 1);
    const { cursor } = await node.history('team:1');
    await publish('team:1', 2);
    for (const room of ['plan', 'team:1', '7up']) await addText(node.http, admin, room, 'text', 1);
    const [version] = /\w{16}/.exec((await node.get('/documents/plan')).headers.get('etag'));
    this.values = { url: node.http, secret: this.issuer.secret, admin, now, cursor, version, folder };

    for (const other of others) await other.kill();
    if (isIncomplete) await until('reads are incomplete', async () => !(await node.history('team:1')).complete);
    else for (const [sub, channel] of [['42', 'team:1'], ['bob', 'team:2']]) await this.#subscribe(sub, channel);
  }

  async #subscribe(sub, channel) {
    const wire = await Wire.open(this.node.ws, { hello: 'page', token: this.issuer.token({ '*': 'read' }, { sub, ttl: 86_400 }) });
    wire.send({ type: 'subscribe', id: 1, channel });
    await wire.next('subscribed');
  }

  async #status(target) {
    return (await this.node.get(target)).status;
  }

  /** Adds what a call has done to the cluster, as seen without any library. A token that the node refuses is a failure. */
  async withEffect({ effect, name }, outcome) {
    if (effect === 'strokes') return { ...outcome, strokes: (await this.node.history(name)).strokes };
    if (effect === 'deleted') return { ...outcome, drawing: await this.#status(`/channels/${name}/strokes`), document: await this.#status(`/documents/${name}`) };
    if (effect === 'revoked') {
      const tokens = [7200, 1800].flatMap((age) => [{ sub: name }, { jti: name }].map((who) => this.issuer.token({}, { ...who, iat: now - age })));
      return { ...outcome, valid: await Promise.all(tokens.map((token) => takes(this.node, token))) };
    }
    if (effect !== 'token' || outcome.error) return outcome;
    const { status, text } = await send(this.node, '/channels/a/strokes', outcome.value);
    if (status === 401) return { error: text };
    const [header, { iat, exp, ...claims }] = outcome.value.split('.', 2).map((part) => JSON.parse(Buffer.from(part, 'base64url')));
    return { status, header, claims, validS: exp === 4e9 ? 'as given' : iat === now - 5 ? 'from the given iat' : Math.min(exp - iat, 1e9) };
  }
}

export class Side {
  #nodes = [];

  /** `release`: undefined for today. A release whose program is not kept runs against the oldest one that is. */
  constructor(release) {
    this.release = release;
    this.name = release ? release.version ?? release.name : 'today';
    this.ownProgram = release ? withPrograms.find(({ name }) => name === release.name)?.program : inkmesh;
  }

  async #start(isIncomplete) {
    const nodes = new Nodes();
    this.#nodes.push(nodes);
    await nodes.start(this.ownProgram ?? withPrograms[0].program, isIncomplete);
    return nodes;
  }

  /** The files of a library, or none if the release did not have it. */
  async #modules(library, { node, cluster: { folder } }) {
    const sources = { python: ['python/inkmesh.py'], server: ['server/index.js'], client: ['client/inkmesh.js', 'encrypted/index.js', 'history/index.js'] };
    if (!this.release) return sources[library].map((file) => path.join(projectRoot, 'web', file));
    if (library === 'python') {
      const { status, text } = await node.get('/inkmesh.py');
      assert.equal(status, 200);
      await writeFile(path.join(folder, 'inkmesh.py'), text);
      return [path.join(folder, 'inkmesh.py')];
    }
    const { client } = await installPackages(this.release, folder);
    const entries = library === 'server' ? ['server'] : ['inkmesh', 'encrypted', 'history'];
    return entries.map((entry) => path.join(client, `esm/${entry}.js`)).filter((file) => existsSync(file));
  }

  /** Makes calls with the library `python`, `server` or `client`, on new nodes. Returns its public names, and the outcome of each call. */
  async evaluate(library, calls, isIncomplete) {
    const nodes = await this.#start(isIncomplete);
    const job = path.join(nodes.cluster.folder, 'job.json');
    const atOnce = Boolean(isIncomplete); // each of these reads waits for the missing nodes
    await writeFile(job, JSON.stringify({ modules: await this.#modules(library, nodes), values: nodes.values, calls, atOnce }));
    const command = library === 'python' ? [PYTHON, ['-B', '-W', 'error', here('evaluate.py'), job]] : [NODE, [here('evaluate.mjs'), job]];
    const { code, stderr } = await run(...command, { env: { TZ: 'Asia/Tokyo' }, timeoutMs: 120_000 + 200 * calls.length });
    assert.equal(code, 0, `${this.name}: ${stderr}`);
    const { names, outcomes } = JSON.parse(await readFile(job, 'utf8'));
    for (const [i, call] of calls.entries()) outcomes[i] = comparable(await nodes.withEffect(call, outcomes[i]));
    return { names, outcomes };
  }

  async stop() {
    for (const { cluster } of this.#nodes.splice(0)) await cluster?.stop();
  }
}
