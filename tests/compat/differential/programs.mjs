// A cluster for each kept release and one for today's program, so that routes.test.mjs and commands.test.mjs can make the same call with all.
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import http from 'node:http';
import path from 'node:path';
import { Cluster, inkmesh } from '../../e2e/support/cluster.mjs';
import { PATIENCE_MS, until } from '../../e2e/support/process.mjs';
import { Issuer } from '../../e2e/support/tokens.mjs';
import { withPrograms } from '../released.mjs';
import { Comparison, variations } from './comparison.mjs';

/** One program, and a cluster of its nodes with node keys and tokens. */
class Side {
  #agent = new http.Agent({ keepAlive: true, timeout: 5_000 });

  /** `ttl`: the lifetime of its token, in seconds. */
  constructor({ version, program }, ttl) {
    Object.assign(this, { version, program, ttl });
  }

  async start(nodes) {
    // With one copy of each stroke, the cluster waits for a lost node.
    this.cluster = await Cluster.create({ nodes, settings: { replicas: 1, ack: 1 } });
    this.folder = this.cluster.folder;
    this.issuer = await Issuer.create(this.folder);
    this.cluster.settings.auth = { keys: `[${this.issuer.yaml}]`, anonymous: '{"open_*": write}' };
    this.token = this.cluster.adminToken = this.issuer.token({ '*': 'admin' }, { rooms: { '*': 'admin' }, ttl: this.ttl });
    await this.cluster.writeConfig();
    [this.node] = this.cluster.nodes;
    for (const node of this.cluster.nodes) Object.assign(node, { program: this.program }).start();
    await this.cluster.ready();
  }

  /** Ends ws2 and removes it from the cluster file, so that it can be given up. */
  async loseSecondNode() {
    await this.cluster.nodes[1].kill();
    await this.cluster.writeList([this.node]);
    this.node.reload();
    await until('ws1 waits for ws2', async () => (await this.node.status()).list_change.missing?.includes('ws2'));
  }

  /** Sends the target and the headers as they are. A header whose value is undefined is left out. */
  request(method, target, { headers = {}, body = '' } = {}) {
    const all = Object.entries({ authorization: `Bearer ${this.token}`, 'content-length': Buffer.byteLength(body), ...headers });
    const options = {
      method,
      path: target,
      headers: Object.fromEntries(all.filter(([, value]) => value !== undefined)),
      agent: this.#agent,
      signal: AbortSignal.timeout(PATIENCE_MS),
    };
    return new Promise((resolve, reject) => {
      const request = http.request(this.node.http, options, (response) => {
        const parts = [];
        response.on('data', (part) => parts.push(part)).on('error', reject);
        response.on('end', () => resolve({ status: response.statusCode, headers: response.headers, text: Buffer.concat(parts).toString('latin1') }));
      });
      request.on('error', reject).end(body);
    });
  }

  /** Stores something that a call needs. */
  async post(target, body) {
    const { status, text } = await this.request('POST', target, { body });
    assert.equal(status, 201, text);
    return JSON.parse(text);
  }

  publish(channel, op = 1) {
    return this.post(`/channels/${channel}/strokes`, JSON.stringify({ client: 'ann', op, data: { n: op } }));
  }

  /** What a later reader gets. */
  async stored(target) {
    const { status, text } = await this.request('GET', target);
    return `${status} ${status === 200 ? comparable(text) : ''}`;
  }

  async stop() {
    this.#agent.destroy();
    await this.cluster?.stop();
  }
}

/** Without the times, origins and hashes that differ between two clusters, and the sizes that lists have since 1.0.0. */
export const comparable = (text) =>
  text
    .replace(/("ts":\d+),"size":\d+/g, '$1')
    .replace(/~\w{8}/g, '~ORIGIN')
    .replace(/"(ts|version|token_expires_in_s)":("\w+"|\d+)/g, '"$1":0')
    .replace(/expires in \d+/g, 'expires in N')
    .replace(/\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(\.\d+)?Z?/g, (time) => (time.startsWith('22') || time.startsWith('2020') ? time : 'TIME'));

/**
 * The releases, and today's program as the last one. Their tokens expire ten minutes apart, so a test that compares the time left fails in
 * every run, and not only when a second ends between two calls.
 */
export const allSides = () => [...withPrograms, { version: 'today', program: inkmesh }].map((each, i) => new Side(each, 3600 + 600 * i));

/** The lines of the releases' names.txt that match, as their first group. */
export async function releasedNames(pattern) {
  const texts = await Promise.all(withPrograms.map(({ folder }) => readFile(path.join(folder, 'names.txt'), 'utf8')));
  return [...new Set([...texts.join('\n').matchAll(pattern)].map((match) => match[1]))];
}

/** A value of a part whose result has changed since a release, because that result was wrong. */
export class Corrected {
  /** `isRight(outcome)`: for today's outcome. */
  constructor(reason, isRight, value) {
    Object.assign(this, { reason, isRight, value });
  }
}

/** Returns a function that marks values as corrected for this reason. */
export const correction = (reason, isRight) => (...values) => values.map((value) => new Corrected(reason, isRight, value));

let calls = 0;

/**
 * Makes each variation of a call with all sides, and fails for results that differ.
 * `call(side, values, name)` returns `{call, ...outcome}`. `name` is new for each variation, and the same for all sides.
 */
export async function compare(sides, parts, call) {
  const marked = Object.values(parts).flat().filter((value) => value instanceof Corrected);
  const comparison = new Comparison(
    [...new Set(marked.map(({ reason }) => reason))].map((reason) => ({
      reason,
      matches: ({ corrected, today }) => corrected.some((each) => each.reason === reason && each.isRight(today)),
    })),
  );
  // Seed 0 has every value of a single part, so there is nothing to combine.
  const combines = Object.values(parts).filter((values) => values.length > 1).length > 1;
  for (const { seed, choice } of variations(parts, 2)) {
    if (seed !== 0 && !combines) break;
    const corrected = Object.values(choice).filter((value) => value instanceof Corrected);
    const values = Object.fromEntries(Object.entries(choice).map(([part, value]) => [part, value instanceof Corrected ? value.value : value]));
    const name = `drawing_${++calls}`;
    const outcomes = await Promise.all(sides.map((side) => call(side, values, name)));
    const { call: text, ...today } = outcomes.pop();
    for (const [index, released] of outcomes.entries()) {
      delete released.call;
      comparison.add({ release: sides[index].version, seed, call: text, released, today, corrected });
    }
  }
  return comparison.finish();
}
