// What programs and people outside rely on by name, as sorted lines: commands and their options, keys of the cluster file, HTTP
// calls, metrics, members of /status, messages and errors. All of it is asked of a running program.
import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { Cluster } from '../e2e/support/cluster.mjs';
import { getJson } from '../e2e/support/listings.mjs';
import { run, sleep, until } from '../e2e/support/process.mjs';
import { textOfStoredSize } from '../e2e/support/store_files.mjs';
import { Issuer } from '../e2e/support/tokens.mjs';
import { Wire } from '../e2e/support/wire.mjs';
import { buildShim } from '../faults/host.mjs';
import { WEBHOOK_SECRET } from './cluster_file.mjs';
import { request } from './scene.mjs';

const DAY_NS = 86_400_000_000_000n;
const UNKNOWN = 'zzqq';

/** The members of a JSON value with their types. Nodes do not interpret `data`, and cursors have origins as keys. */
function* membersOf(value, name) {
  if (Array.isArray(value)) {
    for (const each of value) yield* membersOf(each, `${name}[]`);
  } else if (typeof value === 'object' && value !== null) {
    for (const [key, inner] of Object.entries(value)) {
      if (key === 'data') yield `${name}.data`;
      else yield* membersOf(inner, `${name}.${key.includes('~') ? '{origin}' : key}`);
    }
  } else {
    yield `${name} ${value === null ? 'null' : typeof value}`;
  }
}

// ---- the command line and the cluster file --------------------------------------------------------------------------

async function commandLine(program, lines) {
  const { stdout: help } = await run(program, ['--help']);
  const commands = [.../\nCommands:\n((?: .*\n)+)/.exec(help)[1].matchAll(/^ {2}([\w-]+) /gm)].map(([, name]) => name);
  for (const command of ['', ...commands]) {
    const { code, stdout } = await run(program, [...(command ? [command] : []), '--help']);
    assert.equal(code, 0);
    lines.add(`command inkmesh ${command}`.trim());
    for (const [, short, long, value] of stdout.matchAll(/^ +(?:(-\w),)?(--[\w-]+)(?: ([A-Z=]+)\b)?/gm)) {
      for (const option of [short, long]) if (option) lines.add(`option inkmesh ${command} ${option}${value ? ' VALUE' : ''}`.replace('  ', ' '));
    }
    const inputs = /^Arguments:\n((?: .*\n)+)/m.exec(stdout)?.[1] ?? '';
    [...inputs.matchAll(/^ {2}([A-Z]+)/gm)].forEach(([, name], i) => lines.add(`argument inkmesh ${command} ${i + 1} ${name}`));
  }
}

/** The program names the keys that it knows where it finds an unknown one. */
async function clusterFileKeys(program, folder, lines) {
  const file = path.join(folder, 'unknown.yaml');
  const key = (algorithm) => `{id: ${algorithm}, algorithm: ${algorithm}, ${UNKNOWN}: 1}`;
  await writeFile(file, `nodes: [{id: ws1, client: {${UNKNOWN}: 1}, ${UNKNOWN}: 1}]
auth: {keys: [${key('HS256')}, ${key('ES256')}, ${key('RS256')}], revoked: [{${UNKNOWN}: 1}], sign_in: {${UNKNOWN}: 1}, ${UNKNOWN}: 1}
${['keep', 'documents', 'webhooks'].map((name) => `${name}: [{${UNKNOWN}: 1}]`).join('\n')}
${['storage', 'limits', 'tls'].map((name) => `${name}: {${UNKNOWN}: 1}\n`).join('')}${UNKNOWN}: 1\n`);
  const { stdout, stderr } = await run(program, ['check', file]);
  for (const [, place, known] of (stdout + stderr).matchAll(/: ([\w.[\]]*)zzqq: unknown key; expected one of (.*)/g)) {
    for (const name of known.split(', ')) lines.add(`key ${place.replace(/\d+/g, '')}${name}`);
  }
}

// ---- HTTP -----------------------------------------------------------------------------------------------------------

const FILE = '9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08'; // of 'test'
const OTHER_FILE = FILE.replace('9', '8');
/** An update of Yjs that writes `a` into the text `t`. */
const UPDATE = Buffer.from([1, 1, 7, 0, 4, 1, 1, 116, 1, 97, 0]);

const CALLS = [
  ...['/healthz', '/readyz', '/metrics', '/', '/?board=abc', '/mesh', '/pad', '/text', '/inkmesh.js', '/licenses.txt', '/inkmesh-client.tgz',
    '/inkmesh-excalidraw.tgz', '/inkmesh-socketio.tgz', '/boards', '/encrypted', '/inkmesh.py', '/offline.js', '/access', '/access?channel=drawing_http',
    '/welcome'].map((target) => ['GET', target]),
  ['POST', '/channels/drawing_http/strokes', '{"client":"backend","op":1,"data":{"n":1}}'],
  ['POST', '/channels/drawing_http/strokes', '{"client":"backend","op":1,"data":{"n":1},"retry":true}'],
  ['POST', '/channels/drawing_http/strokes', '{"client":"backend","op":1,"data":{"n":2}}'],
  ['GET', '/channels/drawing_http/strokes'],
  ['GET', '/channels/drawing_http/strokes?cursor=%7B%7D'],
  ['GET', '/channels/drawing_http/strokes?cursor%5Bws1~00000000%5D=1'],
  ['GET', '/channels/drawing_http/strokes?since=0'],
  ['DELETE', '/channels/drawing_http/strokes/{author}/1'],
  ['DELETE', '/channels/drawing_http/strokes/{author}/99'],
  ['GET', '/channels/drawing_http/strokes?removed=1'],
  ['GET', '/channels/drawing_http/strokes?last=1'],
  ['GET', '/channels/drawing_http/events?once=1&wait=0'],
  ['HEAD', '/channels/drawing_http/strokes'],
  ['POST', '/channels/drawing_http/files', 'test'],
  ['PUT', `/channels/drawing_http/files/${FILE}`, 'test'],
  ['GET', `/channels/drawing_http/files/${FILE}`],
  ['HEAD', `/channels/drawing_http/files/${FILE}`],
  ['GET', `/channels/drawing_http/files/${OTHER_FILE}`],
  ['DELETE', '/channels/drawing_http'],
  ['GET', '/channels/drawing_http/strokes'],
  ['GET', '/channels/%20/strokes'],
  ['POST', '/documents/room', '{update}'],
  ['POST', '/documents/room', 'nonsense'],
  ['GET', '/documents/room'],
  ['DELETE', '/documents/room'],
  ['GET', '/documents/room'],
  ['POST', '/revocations', '{"sub":"eve","before":"2026-01-01T00:00:00Z","until":"2200-01-01T00:00:00Z"}'],
  ['POST', '/revocations', '{"jti":"lost","until":"2200-01-01T00:00:00Z"}'],
  ['POST', '/revocations', '{}'],
  ['GET', '/changes?cursor=now'],
  ['POST', '/backup', 'nonsense'],
  ['POST', '/give-up?nodes=ws2'],
  ['GET', '/status?node=ws9'],
  ['POST', '/verify'],
  ['GET', '/verify'],
  ['GET', '/nothing'],
  ['GET', '/ws'],
  ['OPTIONS', '/channels/drawing_http/strokes'],
  ...['/status', '/healthz', '/channels/a', '/channels/a/strokes', '/channels/a/strokes/b/1', '/channels/a/files', `/channels/a/files/${FILE}`,
    '/documents/a', '/verify', '/changes', '/channels', '/documents', '/connections', '/revocations', '/give-up',
    '/backup', '/channels/a/events', '/links', '/sign-in', '/sign-in/renew', '/sign-out', '/access'].map((target) => ['PATCH', target]),
];

async function http(node, lines) {
  let author; // as strokes have it: with tokens, it is longer than the name that a client gives
  for (const [method, target, body] of CALLS) {
    const options = { body: body === '{update}' ? UPDATE : body, headers: { origin: 'https://app.example.org' } };
    const answer = await request(node.http + target.replace('{author}', author), method, options);
    const { text } = answer;
    const name = `http ${method} ${target}${body ? ` ${body}` : ''}`.replace(FILE, '{file}').replace(OTHER_FILE, '{unknown file}');
    const type = answer.headers.get('content-type') ?? '';
    lines.add(`${name} -> ${answer.status} ${type}`.trim());
    for (const header of ['allow', 'access-control-allow-methods']) {
      for (const allowed of answer.headers.get(header)?.split(/, ?/) ?? []) lines.add(`${name} ${header} ${allowed}`);
    }
    if (answer.headers.has('access-control-allow-origin')) lines.add(`${name} access-control-allow-origin`);
    if (target.startsWith('/documents/') && answer.headers.has('etag')) lines.add(`${name} etag`);
    if (answer.headers.has('inkmesh-complete')) lines.add(`${name} inkmesh-complete`);
    if (!type.startsWith('application/json') || text === '') continue;
    const json = JSON.parse(text);
    author ??= json.strokes?.[0].client;
    if (json.type === 'error') lines.add(`${name} -> ${json.code}`);
    else for (const member of membersOf(json, '')) lines.add(`${name} -> ${member}`);
  }
}

/** The feed and the lists, from pages that have all drawings, documents, deletions and connections. */
async function listings(node, lines) {
  assert.equal((await request(`${node.http}/documents/listed`, 'POST', { body: UPDATE })).status, 201);
  for (const target of ['/changes', '/channels', '/documents', '/connections']) {
    const page = await until(`${target} is complete`, async () => {
      const answer = await getJson(node, target);
      return answer.complete && !answer.more && answer;
    });
    for (const member of membersOf(page, '')) lines.add(`http GET ${target} -> ${member}`);
  }
}

/** Metrics with their types and labels, and the members of /status, as they are now. */
async function state(node, lines) {
  const text = await (await fetch(`${node.http}/metrics`, { headers: { connection: 'close' } })).text();
  for (const [, name, type] of text.matchAll(/^# TYPE (\S+) (\S+)$/gm)) lines.add(`metric ${name} ${type}`);
  for (const [, name, labels] of text.matchAll(/^(\w+)\{(.*)\}/gm)) {
    for (const [, label] of labels.matchAll(/(\w+)=/g)) lines.add(`metric ${name} {${label}}`);
  }
  const status = await (await fetch(`${node.http}/status?channel=drawing_0`, { headers: { connection: 'close' } })).json();
  for (const member of membersOf(status, '')) lines.add(`status ${member}`);
}

/** The same until these members of /status have been seen: they come and go. `act` is called before each look. */
function stateWith(members, nodes, lines, act = () => {}) {
  return until(`/status has ${members}`, async () => {
    await act();
    for (const node of nodes) await state(node, lines);
    return members.every((member) => lines.has(`status .${member} string`));
  }, undefined, 250);
}

// ---- messages -------------------------------------------------------------------------------------------------------

/** Notes all that a connection has received. */
class Ear {
  constructor(lines) {
    this.lines = lines;
  }
  async open(node, hello) {
    const wire = await Wire.open(node.ws);
    wire.socket.on('message', (bytes) => {
      const message = JSON.parse(bytes);
      // Either form may come at any time.
      for (const member of membersOf(message, message.type)) this.lines.add(`message ${member.replace('strokes.strokes[]', 'stroke')}`);
      if (message.code) this.lines.add(`message error.code ${message.code}`);
      if (message.mode) this.lines.add(`message subscribed.mode ${message.mode}`);
    });
    if (hello) wire.send({ type: 'hello', ...hello });
    return wire;
  }
  /** Sends what ends a connection, until it has ended. */
  async close(node, what, send) {
    const wire = await this.open(node);
    await until(`the connection ends ${what}`, () => wire.closeCode !== undefined || void send(wire), undefined, 250);
    this.lines.add(`close ${(await wire.closed).code} ${what}`);
  }
}

async function messages(cluster, issuer, lines) {
  const [first, second] = cluster.nodes;
  const ear = new Ear(lines);
  const channel = 'drawing_names';
  const token = (right, claims) => issuer.token({ 'drawing_*': right }, { name: 'Ann', color: '#e5383b', ...claims });
  const ann = await ear.open(first, { client: 'ann', name: 'Ann', color: '#e5383b' });
  await ann.next('welcome');
  let id = 0;
  // On a busy machine, a node may take its peers for gone for a moment.
  const ask = (wire, type, members) => until(`${type} is answered`, async () => {
    const answer = await wire.ask({ type, id: ++id, channel, ...members });
    return answer.code !== 'unavailable' && answer;
  });
  await ask(ann, 'subscribe', {});
  await ann.next('live');
  await ask(ann, 'presence', {});
  const { origin, seq, ts } = await ask(ann, 'publish', { op: 1, data: { n: 1 } });
  await ask(ann, 'publish', { op: 1, data: { n: 1 }, retry: true });
  await ask(ann, 'publish', { op: 1, data: { n: 2 } });
  await ask(ann, 'publish', { op: 2, data: { n: 2 } });
  const bob = await ear.open(second, { client: 'bob', token: token('write') });
  await bob.next('welcome');
  for (const begin of [{}, { cursor: { [origin]: seq } }, { since: ts }, { live: true }]) {
    const { mode } = await ask(bob, 'subscribe', begin);
    assert.equal(mode, ['full', 'delta', 'since', 'live'][[undefined, 'cursor', 'since', 'live'].indexOf(Object.keys(begin)[0])]);
    await bob.next('live');
    if (!begin.live) await ask(bob, 'unsubscribe', {});
  }
  await ann.next(({ type, joined }) => type === 'presence' && joined?.length > 0);
  await ask(bob, 'publish', { op: 1, removes: { [origin]: [[seq, seq]] } });
  await ann.next(({ type, removes, strokes }) => (type === 'stroke' && removes) || strokes?.some((stroke) => stroke.removes));
  await until('a signal comes', () => {
    bob.send({ type: 'signal', channel, key: 'pointer', data: [1, 2] });
    return ann.received.some(({ type }) => type === 'signal');
  });
  await ask(bob, 'token', { token: token('read') });
  await ask(bob, 'publish', { op: 2, data: 1 });
  await ask(bob, 'token', { token: 'nonsense' });
  ann.send({ type: 'ping' });
  await ann.next('pong');
  await ask(ann, 'publish', { op: 9, data: 'x'.repeat(70_000) });
  await ask(ann, 'publish', { op: 9 });
  await ask(ann, 'subscribe', { channel: 'not a name' });
  await ask(ann, 'presence', { channel: 'drawing_closed' });
  for (let i = 0; i < 4; ++i) await ask(ann, 'subscribe', { channel: `drawing_${i}` });
  for (let i = 10; i < 80; ++i) ann.send({ type: 'publish', id: i + 1_000, channel: 'drawing_0', op: i, data: i });
  await ann.next(({ code }) => code === 'rate_limited');
  await bob.close();
  await ann.next(({ type, left }) => type === 'presence' && left?.length > 0);
  const cleo = await ear.open(second, { client: 'cleo' });
  await ask(cleo, 'delete', {});
  await ann.next(({ type, id: of }) => type === 'deleted' && of === undefined);
  await ask(cleo, 'publish', { op: 1, data: 1 });
  await ear.close(first, 'after a binary frame', (wire) => wire.socket.send(Buffer.from([1]), { binary: true }));
  await ear.close(first, 'after a frame of 100 KiB', (wire) => wire.send('x'.repeat(102_400)));
  await ear.close(first, 'after 300 pings', (wire) => Array.from({ length: 300 }, () => wire.send({ type: 'ping' })));
  await ear.close(first, 'after a wrong token', (wire) => wire.send({ type: 'hello', token: 'nonsense' }));
  await cleo.close();
  return { ann, ask };
}

/** What a cluster says in trouble: a node that resyncs, strokes from the future, a full store, too few nodes, and the end. */
async function troubles(cluster, { ann, ask }, lines) {
  const [first, second, third] = cluster.nodes;
  const fill = async () => {
    for (let i = 0; i < 100; ++i) {
      const answer = await ask(ann, 'publish', { channel: 'drawing_full', op: 1_000 + i, data: textOfStoredSize(45_000) });
      if (answer.code === 'storage_full') return;
      if (answer.code) await sleep(answer.retry_ms ?? 100);
    }
    assert.fail('the store does not become full');
  };
  await fill();
  await Promise.all([second.kill(), third.kill()]);
  await until('the node is alone', async () => (await first.status()).peers.every(({ state }) => state === 'down'));
  // The full node may have sent Ann to the others.
  const dan = await until('it takes a client', () => new Ear(lines).open(first, { client: 'dan' }));
  assert.equal((await dan.ask({ type: 'delete', id: 1, channel: 'drawing_1' })).code, 'unavailable');
  const stopped = first.stop();
  await dan.next('goaway');
  lines.add(`close ${(await dan.closed).code} when the node stops`);
  await stopped;
}

/** All names of a program, sorted. */
export async function namesOf(program) {
  const lines = new Set();
  const cluster = await Cluster.create({
    settings: { replicas: 2, ack: 2, storage: { map_size: '1MiB' }, limits: { publish_per_s: 5, channels_per_connection: 4 } },
  });
  try {
    await commandLine(program, lines);
    await clusterFileKeys(program, cluster.folder, lines);
    const issuer = await Issuer.create(cluster.folder);
    cluster.settings.auth = { keys: `[${issuer.yaml}]`, anonymous: '{"*": admin}' };
    // A webhook that fails has the same names as one that works.
    await writeFile(path.join(cluster.folder, 'hook.secret'), WEBHOOK_SECRET, { mode: 0o600 });
    cluster.settings.webhooks = `[{id: hook, url: "${cluster.nodes[0].http}/nothing", secret_file: hook.secret, every_s: 3600}]`;
    await cluster.writeConfig();
    const [first, second, third] = cluster.nodes;
    for (const node of cluster.nodes) node.program = program;

    // A clock that is two days ahead, while strokes are drawn.
    const control = Buffer.alloc(64);
    control.writeBigInt64LE(2n * DAY_NS);
    const controlFile = path.join(cluster.folder, 'clock');
    await writeFile(controlFile, control);
    cluster.env = { LD_PRELOAD: await buildShim(cluster.folder), INKMESH_FAULT_CONTROL: controlFile };
    second.start();
    third.start();
    await Promise.all([second.ready(), third.ready()]);
    const body = '{"client":"early","op":1,"data":1}';
    assert.equal((await request(`${second.http}/channels/drawing_early/strokes`, 'POST', { body })).status, 201);
    await Promise.all([second.stop(), third.stop()]);
    cluster.env = {};

    second.start(['--restored']);
    third.start();
    await until('it resyncs', async () => (await second.status()).needs_resync);
    await stateWith(['resync_waits_for[]', 'reasons[]', 'problems[]'], [second], lines);
    first.start();
    await cluster.ready();
    const open = await messages(cluster, issuer, lines);
    let op = 100;
    await stateWith(['busy_channels[].interested[]', 'channel.interested[]', 'strokes_ahead[].node'], cluster.nodes, lines, () =>
      request(`${second.http}/channels/drawing_0/strokes`, 'POST', { body: `{"client":"busy","op":${++op},"data":1}` }));
    await http(first, lines);
    await listings(first, lines);
    await troubles(cluster, open, lines);
    return [...lines].sort();
  } catch (error) {
    console.error(`logs: ${await cluster.keepLogs('names')}`);
    throw error;
  } finally {
    await cluster.stop();
  }
}
