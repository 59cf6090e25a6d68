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
  assert.deepEqual(Object.entries(blocks).map(([language, all]) => `${all.length} ${language}`), ['6 sh', '1 text', '1 js', '1 java', '1 python']);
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

it('EventSource, Java and Python get each stroke once although their node is killed', async (test) => {
  const [ws1, ws2, ws3] = cluster.nodes;
  const nodes = cluster.nodes.map((node) => node.http);
  await writeFile(path.join(cluster.folder, 'Follow.java'), blocks.java[0]);
  await writeFile(path.join(cluster.folder, 'example.py'), blocks.python[0]);
  await cp(path.join(projectRoot, 'web/python/inkmesh.py'), path.join(cluster.folder, 'inkmesh.py'));
  const java = start(test, blocks.sh[3].replace('java ', 'java -XX:TieredStopAtLevel=1 '));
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
  const ended = [];
  await page.addScriptTag({ content: blocks.js[0] });
  page.evaluate(`follow(${JSON.stringify(nodes)}, 'chat', getToken, onMessage)`).then(() => ended.push('Chromium'), (error) => ended.push(error));
  follow(nodes, 'chat', () => (isOver ? forever : getToken()), (message) => inNode.push(message)).then(() => ended.push('npm'));

  const expected = ['Hello', 'Missed'];
  const received = () => ({
    Chromium: dataOf(inChromium),
    npm: dataOf(inNode),
    Java: dataOf(messagesIn(java.stdout)),
    Python: pythons.flatMap(({ stdout }) => stdout.match(/^\w+$/gm) ?? []),
  });
  async function allReceive(node, data) {
    expected.push(data);
    await publish(node, data);
    await until(`all have ${data}`, () => Object.values(received()).every((list) => list.includes(data)) || assert.fail(JSON.stringify(received())));
    for (const [name, list] of Object.entries(received())) assert.deepEqual(list.sort(), expected.toSorted(), name);
  }
  await allReceive(ws1, 'Before');
  await ws1.kill();
  await allReceive(ws3, 'Killed');

  // The Python program restarts, and the tokens of the EventSources are revoked.
  const { cursor } = await ws3.history('chat');
  await until('the cursor is saved', async () => {
    assert.deepEqual(JSON.parse(await readFile(path.join(cluster.folder, 'chat.cursor'), 'utf8')), cursor);
    return true;
  });
  await pythons[0].stop('SIGKILL');
  const end = new Date(Date.now() + 3_600_000);
  await Promise.all(Array.from({ length: tokens }, (_, n) => call(ws2, 'POST', '/revocations', { jti: `token${n + 1}`, until: end })));
  await until('the streams have ended', () => [inChromium, inNode].every((messages) => messages.some(({ code }) => code === 'unauthorized')));
  pythons.push(start(test, `${PYTHON} example.py`));
  await allReceive(ws2, 'Revoked');
  await until('Python has caught up', () => pythons[1].stdout.includes('caught up'));

  await call(ws2, 'DELETE', '/channels/chat');
  await until('both have ended', () => ended.length === 2);
  assert.deepEqual(ended.sort(), ['Chromium', 'npm']);
  assert.deepEqual([inChromium, inNode].map((messages) => messages.at(-1).type), ['deleted', 'deleted']);
  await follow([ws2.http], 'chat', () => (isOver ? forever : getToken()), assert.fail); // returns, although it gets no event
  await pythons[1].exited;
  assert.match(pythons[1].stderr, /inkmesh\.Error: deleted/);
});
