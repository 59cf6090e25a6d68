// Typed codes on three real nodes.
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { sleep } from '../support/process.mjs';
import { invite, makeLink, post, startWithSignIn } from '../support/sign_in.mjs';
import { filesWith } from '../support/store_files.mjs';

const LINK = '/?board=maths#token="a secret" für alle';

let cluster;
let lee;
let channel;

before(async () => {
  cluster = await startWithSignIn({ nodes: 3 });
  lee = await invite(cluster, 'Ms Lee');
  channel = `drawing_${lee.prefix}maths`;
});
after(() => cluster?.stop());

const show = (node, body, token = lee.token) => post(`${node.http}/codes`, token, body);
const open = (node, code) => post(`${node.http}/codes/open`, undefined, { code });

/** Shows the code until `work` has ended. */
async function whileShown(node, code, work) {
  let isDone = false;
  const result = work().finally(() => (isDone = true));
  for (; !isDone; await sleep(100)) assert.equal((await show(node, { channel, code, link: LINK })).status, 202);
  return result;
}

it('a code works at every node while it is shown, and leaves nothing behind', async () => {
  const [ws1] = cluster.nodes;
  const everywhere = (code) => Promise.all(cluster.nodes.map((node) => open(node, code)));
  const [right, wrong] = await whileShown(ws1, 'BCDFGHJKL', () => Promise.all([everywhere('BCDFGHJKL'), everywhere('BCDFGHJKM')]));
  assert.deepEqual(right.map(({ link }) => link), [LINK, LINK, LINK]);
  assert.deepEqual(wrong.map(({ status }) => status), [404, 404, 404]);
  assert.deepEqual((await everywhere('BCDFGHJKL')).map(({ status }) => status), [404, 404, 404]);
  assert.deepEqual(await filesWith(cluster.folder, ['a secret', 'BCDFGHJK', 'inkmesh:codes']), []);
});

it('only those who may make links can show a code', async () => {
  const [ws1] = cluster.nodes;
  const body = { channel, code: 'BCDFGHJKL', link: LINK };
  const guest = await makeLink(ws1, lee.token, { channel, right: 'write' });
  assert.equal((await show(ws1, body, guest)).status, 403);
  assert.equal((await show(ws1, body, (await invite(cluster, 'Mr Cho')).token)).status, 403);
  assert.equal((await show(ws1, body, '')).status, 401);
  assert.equal((await show(ws1, { room: `${lee.prefix}essay`, code: 'BCDFGHJKL', link: LINK })).status, 202);
  for (const [wrong, message] of [[{ code: 'SHORT' }, /code must/], [{ code: 'BCD FGH JKL' }, /code must/], [{ link: '' }, /link must/],
    [{ link: 'x'.repeat(4097) }, /link must/], [{ room: 'a' }, /either channel or room/]]) {
    const answer = await show(ws1, { ...body, ...wrong });
    assert.deepEqual([answer.status, message.test(answer.message)], [400, true], answer.message);
  }
});

it('an address gets 429 while 50 of its guesses wait', async () => {
  const answers = await Promise.all(Array.from({ length: 80 }, (_, i) => open(cluster.nodes[1], `GUESS-00${i}`)));
  assert.deepEqual(answers.map(({ status }) => status).sort(), [...Array(50).fill(404), ...Array(30).fill(429)]);
});

it('more links pass than a connection of the core has credit for', async () => {
  const [ws1] = cluster.nodes;
  for (let round = 0; round < 4; round++) {
    assert.equal((await whileShown(ws1, `ROUND-00${round}`, () => open(ws1, `ROUND-00${round}`))).status, 200);
    for (let i = 0; i < 100; i++) await show(ws1, { channel, code: `OTHER-00${i}`, link: '\u0001'.repeat(4096) });
    await sleep(500); // the address's rate of signals
  }
});

it('a code works with any one node down', async () => {
  for (const [at, down] of cluster.nodes.entries()) {
    const [showing, asked] = cluster.others(down);
    await down.kill();
    assert.equal((await whileShown(showing, `DOWN-000${at}`, () => open(asked, `DOWN-000${at}`))).link, LINK);
    down.start();
    await cluster.ready();
  }
});
