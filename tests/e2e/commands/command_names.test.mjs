// Channels as people name them: the commands take a board's name and the address of its page, and say when a name is wrong.
import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import { readAddress } from '../../../web/pages/common/address.js';
import { Cluster, inkmesh } from '../support/cluster.mjs';
import { Child, run, until } from '../support/process.mjs';
import { Issuer } from '../support/tokens.mjs';

let cluster;
let url;
let ops = 0;
before(async () => {
  cluster = await Cluster.start({ nodes: 1 });
  url = cluster.nodes[0].http;
});
after(() => cluster?.stop());

const tool = (...args) => run(inkmesh, args, { cwd: cluster.folder });
const channelOf = (board) => readAddress(`?board=${encodeURIComponent(board)}`).channel;

async function draw(channel, data = { n: 1 }) {
  const { status } = await fetch(`${url}/channels/${channel}/strokes`, {
    method: 'POST', body: JSON.stringify({ client: 'ann', op: ++ops, data }), headers: { connection: 'close' },
  });
  assert.equal(status, 201);
}
const stored = async (channel) => (await cluster.nodes[0].history(channel)).strokes;

describe('a wrong name', () => {
  it('an export of an unused channel ends with 3, names the drawing that was meant, and leaves no file', async () => {
    await draw('drawing_plan');
    const file = path.join(cluster.folder, 'plan.jsonl');
    const wrong = await tool('export', url, 'plan', '--output', file);
    assert.equal(wrong.code, 3, wrong.stderr);
    assert.match(wrong.stderr, /nobody has ever drawn on the channel plan.*drawing_plan.*Nothing was written/);
    assert.equal((await tool('export', url, 'plan', '--quiet')).code, 3);
    const right = await tool('export', url, 'drawing_plan', '--output', file);
    assert.equal(right.code, 0, right.stderr);
    const unknown = await tool('export', url, 'nothing');
    assert.equal(unknown.code, 3);
    assert.match(unknown.stderr, /nobody has ever drawn on the channel nothing\. Is the name right\?/);
    assert.equal(unknown.stdout, '');
  });

  it('other commands say it, too', async () => {
    await draw('drawing_other');
    for (const args of [['tail', url, 'other', '--once'], ['clear', url, 'other', '--yes'], ['delete', url, 'other', '--yes']]) {
      const { code, stderr } = await tool(...args);
      assert.equal(code, args[0] === 'delete' ? 1 : 3, stderr);
      assert.match(stderr, /The board "other" is the channel drawing_other/, args[0]);
    }
    const file = path.join(cluster.folder, 'one.jsonl');
    await writeFile(file, '{"n":1}\n');
    const drawn = await tool('draw', url, 'other', file);
    assert.equal(drawn.code, 0, 'any channel can be drawn on');
    assert.match(drawn.stderr, /The board "other" is the channel drawing_other/);
  });

  it('a drawing command says where it draws, and how to undo that', async () => {
    await draw('drawing_undo');
    const file = path.join(cluster.folder, 'one.jsonl');
    await writeFile(file, '{"n":1}\n');
    const { stderr } = await tool('draw', url, 'undo', file);
    const [, undo] = /draws into undo all the same.*`inkmesh (.*)` removes the strokes again/.exec(stderr);
    assert.equal((await tool(...undo.split(' '), '--yes')).code, 0);
    assert.match((await tool('export', url, 'undo')).stderr, /wrote 0 strokes/);
  });

  it('a tail that waits for the first stroke says so', async () => {
    const child = new Child(inkmesh, ['tail', url, 'silent'], { cwd: cluster.folder, dieWithParent: false });
    try {
      await until('the line', () => /nobody has ever drawn on the channel silent\. Is the name right\? This command waits/.test(child.stderr));
      await draw('silent');
      await until('the stroke', () => child.stdout.includes('"channel":"silent"'));
    } finally {
      await child.stop();
    }
  });

  it('the help says how a deletion of an unknown name ends', async () => {
    assert.equal((await tool('delete', url, 'nothing', '--yes')).code, 1);
    assert.match((await tool('delete', '--help')).stdout, /exit code is 1 if nothing was deleted, also if nobody has ever drawn/);
    assert.match((await tool('--help')).stdout, /'inkmesh delete' exits with 1/);
  });

  it('what worked before still ends with 0', async () => {
    await draw('drawing_cleared');
    assert.equal((await tool('clear', url, 'drawing_cleared', '--yes')).code, 0);
    const empty = await tool('export', url, 'drawing_cleared');
    assert.equal(empty.code, 0, empty.stderr);
    assert.match(empty.stderr, /wrote 0 strokes/);
    assert.equal((await tool('tail', url, 'drawing_fresh', '--once')).code, 0);
    assert.equal((await tool('clear', url, 'drawing_fresh', '--yes')).code, 0);
  });
});

describe('a board with other characters', () => {
  // The tests ChannelName and BoardName have more names.
  it('is found by its name, and by the address of its page', async () => {
    const [board, encoded] = ['Café 会议', 'Cafe%CC%81%20%E4%BC%9A%E8%AE%AE'];
    const channel = channelOf(board);
    const file = path.join(cluster.folder, `strokes.jsonl`);
    await writeFile(file, '{"n":1}\n');
    const copy = path.join(cluster.folder, `${encoded}.jsonl`);
    const ways = [board, `https://draw.example.org/?board=${encoded}`, `http://10.0.0.1:8081/draw/pad?stay=1&board=${encoded}#token=x`];
    for (const name of ways) assert.equal((await tool('draw', url, name, file)).code, 0);
    assert.equal((await stored(channel)).length, ways.length);
    const exported = await tool('export', url, board, '--output', copy);
    assert.equal(exported.code, 0, exported.stderr);
    const tailed = await tool('tail', url, ways[1], '--once');
    assert.equal(tailed.stdout.trim().split('\n').length, ways.length);
    assert.equal((await tool('clear', url, ways[2], '--yes')).code, 0);
    const imported = await tool('import', url, board, copy);
    assert.match(imported.stderr, new RegExp(`added 3 strokes to ${channel}`));
    assert.equal((await tool('delete', url, board, '--yes')).code, 0);
    assert.match((await tool('export', url, board)).stderr, /deleted/);
  });

  it('a token names its channel', async () => {
    const issuer = await Issuer.create(cluster.folder);
    const made = await tool('token', '--key', issuer.file, '--channel', 'class 7b=write', '--channel', 'https://a.example/?board=plan=read',
      '--channel', 'drawing_x*=read');
    assert.equal(made.code, 0, made.stderr);
    const { channels } = JSON.parse(Buffer.from(made.stdout.split('.')[1], 'base64url'));
    assert.deepEqual(channels, { [channelOf('class 7b')]: 'write', drawing_plan: 'read', 'drawing_x*': 'read' });
    const refused = await tool('token', '--key', issuer.file, '--channel', '会议*=write');
    assert.equal(refused.code, 2);
    assert.match(refused.stderr, /\* stands only behind A-Z/);
  });

  it('a name that is too long is explained', async () => {
    const { code, stderr } = await tool('export', url, 'é'.repeat(100));
    assert.equal(code, 2);
    assert.match(stderr, /too long/);
  });
});
