// The libraries for back ends behind one interface, each in a process of its own, and what their tests share.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import http from 'node:http';
import https from 'node:https';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import * as Y from 'yjs';
import { Cluster } from '../support/cluster.mjs';
import { Issuer } from '../support/tokens.mjs';
import { eventually } from '../support/waits.mjs';

// The interpreters that run the libraries. `.ci/run --all` also sets these variables to the oldest versions that the manual names.
export const PYTHON = process.env.INKMESH_TEST_PYTHON || 'python3';
export const NODE = process.env.INKMESH_TEST_NODE || process.execPath;

const PROGRAMS = { Python: [PYTHON, 'library.py'], JavaScript: [NODE, 'library.mjs'] };
export const LANGUAGES = Object.keys(PROGRAMS);

export class Library {
  #waiting = new Map();
  #calls = 0;

  /** `settings`: the arguments of Python's Client, and the file of the `store`. */
  constructor(language, settings, env = {}) {
    const [program, file] = PROGRAMS[language];
    this.process = spawn(program, [fileURLToPath(new URL(file, import.meta.url)), JSON.stringify(settings)],
      { env: { ...process.env, ...env }, stdio: ['pipe', 'pipe', 'inherit'] });
    this.ended = once(this.process, 'close').then(([code]) => {
      if (code !== null) for (const { reject } of this.#waiting.values()) reject(new Error(`${file} ended with ${code}`));
    });
    createInterface(this.process.stdout).on('line', (line) => {
      if (this.process.killed) return; // the line may be cut off
      const { number, value, error } = JSON.parse(line);
      const { resolve, reject } = this.#waiting.get(number);
      if (error) reject(Object.assign(new Error(), error));
      else resolve(value);
    });
  }

  call(name, args = [], options = {}) {
    this.process.stdin.write(`${JSON.stringify([++this.#calls, name, args, options])}\n`);
    return new Promise((resolve, reject) => this.#waiting.set(this.#calls, { resolve, reject }));
  }

  /** Open calls never end. */
  kill() {
    this.process.kill('SIGKILL'); // first, because the process ends by itself when its input closes
    this.process.stdin.destroy();
    return this.ended;
  }
}

/**
 * An HTTP server for the time of a test. `answer(url, request)` returns [status, body, headers], or nothing to drop the connection.
 * `tls`: {cert, key}.
 */
export async function mockServer(test, answer, tls) {
  const requests = [];
  const server = (tls ? https : http).createServer({ ...tls }, async (request, response) => {
    const chunks = [];
    for await (const chunk of request) chunks.push(chunk);
    const seen = { target: request.url, headers: request.headers, body: Buffer.concat(chunks).toString() };
    requests.push(seen);
    const [status, body, headers] = await answer(new URL(request.url, 'http://127.0.0.1'), seen) ?? [];
    if (status) response.writeHead(status, headers).end(JSON.stringify(body));
    else response.destroy();
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  test.after(() => {
    server.close(); // returns nothing in Node.js 18
    server.closeAllConnections();
  });
  return { url: `${tls ? 'https' : 'http'}://127.0.0.1:${server.address().port}`, requests };
}

/** Three nodes that want tokens. */
export async function startCluster() {
  const cluster = await Cluster.create();
  const issuer = await Issuer.create(cluster.folder);
  cluster.settings.auth = { keys: `[${issuer.yaml}]` };
  await cluster.writeConfig();
  for (const node of cluster.nodes) node.start();
  await Promise.all(cluster.nodes.map((node) => node.ready()));
  return { cluster, issuer, nodes: cluster.nodes.map((node) => node.http) };
}

/** Adds a text to a document. `encodedRoom` is sent as it is, which fetch() would not do for `..`. `clientID`: random by default. */
export function addText(node, token, encodedRoom, text, clientID) {
  const document = new Y.Doc();
  if (clientID) document.clientID = clientID;
  document.getText('t').insert(0, text);
  const update = Y.encodeStateAsUpdate(document);
  return eventually(`${encodedRoom} is saved`, async () => {
    const options = { method: 'POST', path: `/documents/${encodedRoom}`, agent: false, headers: { authorization: `Bearer ${token}` } };
    const [response] = await once(http.request(node, options).end(update), 'response');
    if (response.resume().statusCode !== 201) throw new Error(`status ${response.statusCode}`);
  });
}

/** @param {string} base64 An update of Yjs. */
export function textOf(base64) {
  const document = new Y.Doc();
  Y.applyUpdate(document, Buffer.from(base64, 'base64'));
  return document.getText('t').toString();
}

export const ODD_ROOMS = ['team 7/plan', 'a?b#c', '100%', '%2F', '.', '..', 'a/../b', 'x/strokes/y', 'Größe 墨+&='];
