// Runs the examples of docs/apps/events.md. Each follower starts at ws1, which is killed.
import assert from 'node:assert/strict';
import { cp, readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, it } from 'node:test';
import { pathToFileURL } from 'node:url';
import { EventSource } from 'eventsource';
import { launch } from '../support/browser.mjs';
import { Cluster, projectRoot } from '../support/cluster.mjs';
import { Child, run, until } from '../support/process.mjs';
import { requireTokens } from '../support/tokens.mjs';
import { completeHistory, eventually } from '../support/waits.mjs';
import { PYTHON, mockServer } from './libraries.mjs';

const ENV = { no_proxy: '127.0.0.1', PYTHONUNBUFFERED: '1' };

let cluster, blocks, browser;
before(async () => {
  const prepare = async (created) => {
    await requireTokens(created);
    created.settings.auth.anonymous = '{chat: write, short: write, spare: write}';
  };
  cluster = await Cluster.start({ prepare });
  const page = await readFile(path.join(projectRoot, 'docs/apps/events.md'), 'utf8');
  const local = page.replace(/http:\/\/127\.0\.0\.1:808([123])/g, (_, node) => cluster.nodes[node - 1].http);
  blocks = {};
  for (const [, language, code] of local.matchAll(/^```(\w+)\n(.*?)^```/gms)) (blocks[language] ??= []).push(code);
  assert.deepEqual(Object.entries(blocks).map(([language, all]) => `${all.length} ${language}`), ['1 html', '12 sh', '2 text', '2 js', '2 python']);
  browser = await launch();
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
});

function start(test, code) {
  const child = new Child('sh', ['-c', `exec ${code}`], { cwd: cluster.folder, env: ENV });
  test.after(() => child.stop('SIGKILL'));
  return child;
}

function call(node, method, target, body) {
  return until(`${method} ${target}`, async () => {
    const headers = { authorization: `Bearer ${cluster.adminToken}`, connection: 'close' };
    const answer = await fetch(node.http + target, { method, headers, body: JSON.stringify(body) });
    return answer.ok ? answer.json() : assert.fail(await answer.text());
  });
}

let ops = 0;
const publish = (node, data) => call(node, 'POST', '/channels/chat/strokes', { client: 'bob', op: ++ops, data, retry: true });
/** The strokes in the output of a plain stream. */
const strokesIn = (output) => [...output.matchAll(/^(event: .*\n)?data: (.*)\n/gm)].filter(([, name]) => !name).map(([, , data]) => data);
/** The only shell command that has this text. */
function command(part) {
  const found = blocks.sh.filter((code) => code.includes(part));
  assert.equal(found.length, 1, part);
  return found[0];
}

async function outputOf(code, env = {}) {
  const done = await run('sh', ['-c', code], { env: { ...ENV, ...env } });
  assert.equal(done.code, 0, done.stderr);
  return done.stdout;
}

it('curl follows, resumes at another node, polls, scrolls back, retries and signals', async (test) => {
  const following = start(test, command("events?plain=1'\n"));
  const full = start(test, command('/events\n'));
  await until('curl is live', () => [following, full].every(({ stdout }) => stdout.includes('"complete":true')));
  const { origin, ts } = JSON.parse(await outputOf(command('"Hello"')));
  const real = (text) => text.replaceAll('ws2~h80c3jzt', origin).replace('1795500186979104', ts);
  // A busy machine can add comments, and a `live` that is not complete.
  const usual = (text) => text.replace(/^retry: \d+/m, 'retry').replace(/"client":"[^"]+","op":\d+/, 'author')
    .replace(/^(:|(event: live\n)?data: .*"complete":false\}\nid: .*\n)\n/gm, '').trim();
  await until('curl has the stroke', () => [following, full].every(({ stdout }) => stdout.includes(`id: {"${origin}":1,"d69325d8~identity":0}\n\n`)));
  assert.equal(usual(following.stdout), usual(real(blocks.text[0])));
  assert.equal(usual(full.stdout).split('\n\n').at(-1), usual(real(blocks.text[1])));

  const { seq } = JSON.parse(await outputOf(command('Idempotency-Key')));
  const repeated = JSON.parse(await outputOf(command('Idempotency-Key')));
  assert.deepEqual([repeated.seq, repeated.duplicate], [seq, true]);
  for (const node of cluster.nodes) await until(`${node.id} has both strokes`, async () => (await completeHistory(node, 'chat')).strokes.length === 2);
  const resumed = start(test, real(command("plain=1' -H 'Last-Event-ID")));
  await until('curl has resumed', () => resumed.stdout.includes('"complete":true'));
  assert.deepEqual(strokesIn(resumed.stdout), ['Only once']);
  for (const part of ["once=1'", 'wait=0']) assert.deepEqual(strokesIn(await outputOf(real(command(part)))), ['Only once'], part);

  const newest = JSON.parse(await outputOf(command('strokes?last=50&plain=1').replace('last=50', 'last=1')));
  const older = JSON.parse(await outputOf(command('$BEFORE'), { BEFORE: newest.before }));
  assert.deepEqual([[...older.strokes, ...newest.strokes].map(({ data }) => data), older.before], [['Hello', 'Only once'], null]);

  await until('curl has a signal', async () => await outputOf(command('/signals')) && /^event: signal\ndata: .*"Ann is typing"/m.test(following.stdout));
});

it('curl removes a message', async () => {
  const inSpare = (part) => command(part).replace('channels/chat', 'channels/spare');
  const { origin } = JSON.parse(await outputOf(inSpare('"Hello"')));
  await outputOf(inSpare('"removes"').replace('ws2~h80c3jzt', origin));
  await until('the page is empty', async () => JSON.parse(await outputOf(inSpare('strokes?last=50&plain=1'))).strokes.length === 0);
});

it('the minimal chat shows text as text', async (test) => {
  const file = path.join(cluster.folder, 'chat.html');
  await writeFile(file, blocks.html[0].replace('channels/chat', 'channels/short'));
  const pages = [await browser.newPage(), await browser.newPage()];
  test.after(() => Promise.all(pages.map((page) => page.close())));
  const sent = ['<b>Größe</b>', 'second'];
  for (const [i, page] of pages.entries()) {
    await page.goto(pathToFileURL(file).href);
    await page.fill('input', sent[i]);
    await page.press('input', 'Enter');
    await page.locator('#messages li').nth(i).waitFor();
  }
  for (const page of pages) await eventually('both messages', async () => assert.deepEqual(await page.locator('li').allTextContents(), sent));
});

it('EventSource and both Python programs get each stroke once although their node is killed', async (test) => {
  const [ws1, ws2, ws3] = cluster.nodes;
  const nodes = cluster.nodes.map((node) => node.http);
  await writeFile(path.join(cluster.folder, 'follow.py'), blocks.python[0]);
  await writeFile(path.join(cluster.folder, 'example.py'), blocks.python[1]);
  await cp(path.join(projectRoot, 'web/packages/python/inkmesh.py'), path.join(cluster.folder, 'inkmesh.py'));
  const plain = start(test, command('follow.py').replace('python3', PYTHON));
  const pythons = [start(test, `${PYTHON} example.py`)];

  const page = await browser.newPage();
  await page.goto((await mockServer(test, () => [200, 'An app'])).url);
  let tokens = 0;
  const getToken = () => cluster.issuer.token({ '*': 'read' }, { jti: `token${++tokens}`, sub: undefined });
  const [inChromium, inNode] = [[], []];
  await page.exposeFunction('getToken', getToken);
  await page.exposeFunction('onMessage', (message) => inChromium.push(message));
  // In Node.js, the loop must end with a test that has failed.
  const forever = new Promise(() => {});
  let isOver = false;
  test.after(() => (isOver = true));
  const follow = new Function('EventSource', 'console', `${blocks.js[0]} return follow;`)(EventSource, { warn: (error) => test.diagnostic(String(error)) });
  await page.addScriptTag({ content: blocks.js[0] });
  const errorOf = (following) => following.catch((error) => /cannot follow .*/.exec(error.message)?.[0] ?? error);
  const inPage = (channel, token) => errorOf(page.evaluate(`follow(${JSON.stringify(nodes)}, '${channel}', ${token}, onMessage)`));
  const ended = [inPage('chat', 'getToken'), errorOf(follow(nodes, 'chat', () => (isOver ? forever : getToken()), (message) => inNode.push(message)))];
  const forChat = cluster.issuer.token({ chat: 'read' });
  const refused = [inPage('a b', `() => '${cluster.adminToken}'`), inPage('other', "() => 'wrong'"), inPage('other', `() => '${forChat}'`)];

  const expected = ['Hello', 'Only once'];
  /** The lists that a run of the library's example has printed. */
  const listsOf = ({ stdout }) => [...stdout.matchAll(/^(\[.*)\n/gm)].map(([, list]) => JSON.parse(list.replaceAll("'", '"')));
  const received = () => ({
    Chromium: [...inChromium],
    npm: [...inNode],
    urllib: plain.stdout.split('\n').slice(0, -1),
    library: listsOf(pythons.at(-1)).at(-1) ?? [],
  });
  async function allReceive(node, data) {
    expected.push(data);
    const ack = await publish(node, data);
    await until(`all have ${data}`, () => Object.values(received()).every((list) => list.includes(data)) || assert.fail(JSON.stringify(received())));
    for (const [name, list] of Object.entries(received())) assert.deepEqual(list.sort(), [...expected].sort(), name);
    return ack;
  }
  await allReceive(ws1, 'Before');
  await ws1.kill();
  const { origin, seq } = await allReceive(ws3, 'Killed');

  // The tokens of the EventSources are revoked.
  const end = new Date(Date.now() + 3_600_000);
  const revoked = tokens;
  await Promise.all(Array.from({ length: revoked }, (_, n) => call(ws2, 'POST', '/revocations', { jti: `token${n + 1}`, until: end })));
  await until('both have asked for a new token', () => tokens >= revoked + 2);
  await allReceive(ws2, 'Revoked');

  // A removed message leaves the list of the running program, and a program that starts later never prints it.
  await call(ws2, 'POST', '/channels/chat/strokes', { client: 'bob', op: ++ops, removes: { [origin]: [[seq, seq]] }, retry: true });
  pythons.push(start(test, `${PYTHON} example.py`));
  await until('both lists lack it', () => pythons.every((python) => listsOf(python).at(-1)?.includes('Killed') === false));
  const left = expected.filter((data) => data !== 'Killed');
  assert.deepEqual([listsOf(pythons[0]).at(-1), listsOf(pythons[1])[0]], [left, left]);

  assert.deepEqual(await Promise.all(refused), ['a b: status 400', 'other: status 401', 'other: status 403'].map((text) => `cannot follow ${text}`));
  await call(ws2, 'DELETE', '/channels/chat');
  assert.deepEqual(await Promise.all(ended), Array(2).fill('cannot follow chat: status 410'));
  await Promise.all([plain, ...pythons].map(({ exited }) => exited));
  assert.match(plain.stderr, /HTTPError: HTTP Error 410/);
  assert.match(pythons[1].stderr, /inkmesh\.Error: deleted/);
});
