// Runs the examples of docs/apps/events.md. Each follower starts at ws1, which is killed.
import assert from 'node:assert/strict';
import { cp, readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, it } from 'node:test';
import { EventSource } from 'eventsource';
import { launch } from '../support/browser.mjs';
import { Cluster, projectRoot } from '../support/cluster.mjs';
import { entriesOf } from '../support/events.mjs';
import { Child, run, until } from '../support/process.mjs';
import { requireTokens } from '../support/tokens.mjs';
import { completeHistory } from '../support/waits.mjs';
import { PYTHON, mockServer } from './libraries.mjs';

const ENV = { no_proxy: '127.0.0.1', PYTHONUNBUFFERED: '1' };

let cluster, blocks;
before(async () => {
  const prepare = async (created) => {
    await requireTokens(created);
    created.settings.auth.anonymous = '{chat: write}';
  };
  cluster = await Cluster.start({ prepare });
  const page = await readFile(path.join(projectRoot, 'docs/apps/events.md'), 'utf8');
  const local = page.replace(/http:\/\/127\.0\.0\.1:808([123])/g, (_, node) => cluster.nodes[node - 1].http);
  blocks = {};
  for (const [, language, code] of local.matchAll(/^```(\w+)\n(.*?)^```/gms)) (blocks[language] ??= []).push(code);
  assert.deepEqual(Object.entries(blocks).map(([language, all]) => `${all.length} ${language}`), ['6 sh', '1 text', '1 js', '2 python']);
});
after(() => cluster.stop());

function start(test, command) {
  const child = new Child('sh', ['-c', `exec ${command}`], { cwd: cluster.folder, env: ENV });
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
const dataOf = (messages) => messages.flatMap(entriesOf).map(({ data }) => data);
/** The messages in the whole lines of an output. */
const messagesIn = (output) => [...output.matchAll(/^(?:data: )?(\{.*)\n/gm)].map(([, json]) => JSON.parse(json));

it('curl follows, resumes at another node, and polls', async (test) => {
  const [follow, hello, resume, , poll, newest] = blocks.sh;
  const following = start(test, follow);
  await until('curl is live', () => following.stdout.includes('"complete":true'));
  const { origin, ts } = JSON.parse((await run('sh', ['-c', hello], { env: ENV })).stdout);
  const real = (text) => text.replaceAll('ws2~h80c3jzt', origin).replace('1795500186979104', ts);
  // With tokens, a client's name gets a suffix. A busy machine can add comments, and a `live` that is not complete.
  const usual = (text) => text.replace(/^retry: \d+/m, 'retry').replace(/"ann\w+"/, '"ann"')
    .replace(/^(:|data: .*"complete":false\}\nid: .*)\n\n/gm, '').trim();
  await until('curl has the stroke', () => following.stdout.includes(`id: {"${origin}":1}\n\n`));
  assert.equal(usual(following.stdout), usual(real(blocks.text[0])));

  await publish(cluster.nodes[0], 'Missed');
  await completeHistory(cluster.nodes[2], 'chat');
  const resumed = start(test, real(resume));
  await until('curl has resumed', () => resumed.stdout.includes('"complete":true'));
  assert.deepEqual(dataOf(messagesIn(resumed.stdout)), ['Missed']);
  for (const command of [poll, newest]) {
    const { code, stdout } = await run('sh', ['-c', real(command)], { env: ENV });
    assert.deepEqual([code, dataOf(messagesIn(stdout))], [0, ['Missed']], command);
  }
});

it('EventSource and both Python programs get each stroke once although their node is killed', async (test) => {
  const [ws1, ws2, ws3] = cluster.nodes;
  const nodes = cluster.nodes.map((node) => node.http);
  await writeFile(path.join(cluster.folder, 'follow.py'), blocks.python[0]);
  await writeFile(path.join(cluster.folder, 'example.py'), blocks.python[1]);
  await cp(path.join(projectRoot, 'web/python/inkmesh.py'), path.join(cluster.folder, 'inkmesh.py'));
  const plain = start(test, blocks.sh[3].replace('python3', PYTHON));
  const pythons = [start(test, `${PYTHON} example.py`)];

  const browser = await launch();
  test.after(() => browser.close());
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

  const expected = ['Hello', 'Missed'];
  /** The lists that a run of the library's example has printed. */
  const listsOf = ({ stdout }) => [...stdout.matchAll(/^(\[.*)\n/gm)].map(([, list]) => JSON.parse(list.replaceAll("'", '"')));
  const received = () => ({
    Chromium: dataOf(inChromium),
    npm: dataOf(inNode),
    urllib: dataOf(messagesIn(plain.stdout)),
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
  await Promise.all(Array.from({ length: tokens }, (_, n) => call(ws2, 'POST', '/revocations', { jti: `token${n + 1}`, until: end })));
  await until('the streams have ended', () => [inChromium, inNode].every((messages) => messages.some(({ code }) => code === 'unauthorized')));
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
  assert.deepEqual([inChromium, inNode].map((messages) => messages.at(-1).type), ['deleted', 'deleted']);
  await Promise.all([plain, ...pythons].map(({ exited }) => exited));
  assert.match(plain.stderr, /HTTPError: HTTP Error 410/);
  assert.match(pythons[1].stderr, /inkmesh\.Error: deleted/);
});
