// Copying whole drawings with the command line, on a running cluster of three nodes.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import { Cluster, httpGet, inkmesh } from '../support/cluster.mjs';
import { Child, run, until } from '../support/process.mjs';
import { Splitter } from '../support/splitter.mjs';
import { requireTokens } from '../support/tokens.mjs';
import { Wire } from '../support/wire.mjs';
import { docWith, updateOf } from '../support/yjs_documents.mjs';
import { completeHistory, nameMissingFiles, stallingLine } from './scenarios.mjs';

let cluster;
let channels = 0;
const freshChannel = () => `drawings_${++channels}`;
const fileOf = (name) => path.join(cluster.folder, `${name}.jsonl`);
const tool = (...args) => run(inkmesh, args, { cwd: cluster.folder });

/** Draws from several nodes, so that the strokes have several origins. Returns their data in the order of painting. */
async function draw(channel, count, offset = 0) {
  const wires = await Promise.all(cluster.nodes.map((node, i) => Wire.open(node.ws, { hello: `author-${i}-${offset}` })));
  for (const wire of wires) {
    wire.send({ type: 'subscribe', id: 0, channel });
    await wire.next('live');
  }
  const drawn = [];
  for (let i = 1; i <= count; ++i) {
    const ack = await wires[i % wires.length].ask({ type: 'publish', id: i, channel, op: i, data: { n: offset + i } });
    assert.equal(ack.type, 'ack', ack.text);
    drawn.push({ ...ack, n: offset + i });
  }
  await Promise.all(wires.map((wire) => wire.close()));
  return inOrder(drawn).map(({ n }) => n);
}

const inOrder = (strokes) => [...strokes].sort((a, b) =>
  a.ts - b.ts || (a.origin < b.origin ? -1 : a.origin > b.origin ? 1 : a.seq - b.seq));
/** What is on a drawing: the numbers in the data, in the order of painting. Of duplicates the first counts. */
async function numbers(channel) {
  const seen = new Set();
  return inOrder(await completeHistory(cluster.nodes[0], channel))
    .filter(({ client, op }) => !seen.has(`${client} ${op}`) && seen.add(`${client} ${op}`))
    .map((stroke) => stroke.data.n);
}

/** Stands in front of a node, and holds back requests for files until open(). */
class FileGate extends Splitter {
  held = [];
  isOpen = false;

  forward(request, response) {
    if (this.isOpen || !request.url.includes('/files/')) super.forward(request, response);
    else this.held.push([request, response]);
  }

  open() {
    this.isOpen = true;
    for (const [request, response] of this.held) super.forward(request, response);
  }
}

before(async () => {
  cluster = await Cluster.start({ settings: { limits: { publish_per_s: 100_000 }, size_limits: '[{channels: "limited_*", size: 64KiB}]' } });
});
after(() => cluster?.stop());

describe('export and import', () => {
  it('a drawing is copied into another channel with its strokes in order', async () => {
    const [from, to] = [freshChannel(), freshChannel()];
    const drawn = await draw(from, 20);
    const began = Date.now();
    const file = fileOf(from);
    const exported = await tool('export', cluster.nodes[1].http, from, '--output', file);
    assert.equal(exported.code, 0, exported.stderr);
    assert.match(exported.stderr, /wrote 20 strokes/);

    const [first, ...lines] = (await readFile(file, 'utf8')).trimEnd().split('\n');
    const about = JSON.parse(first);
    assert.deepEqual([about.format, about.channel, about.strokes, about.complete], ['inkmesh drawing', from, 20, true]);
    assert.ok(Date.parse(about.time) > began - 2_000 && Date.parse(about.time) <= Date.now(), about.time);
    const page = (await httpGet(`${cluster.nodes[1].http}/channels/${from}/strokes`)).text;
    for (const line of lines) assert.ok(page.includes(line), `the history has the same text: ${line}`);
    assert.deepEqual(lines.map((line) => JSON.parse(line).data.n), drawn);

    const imported = await tool('import', cluster.nodes[2].http, to, file);
    assert.equal(imported.code, 0, imported.stderr);
    assert.match(imported.stderr, /added 20 strokes/);
    assert.deepEqual(await numbers(to), drawn);
  });

  it('images are copied with their drawing, and a copy survives its deletion', async () => {
    const [from, to] = [freshChannel(), freshChannel()];
    const image = randomBytes(300_000);
    const [first, second, third] = cluster.nodes;
    const stored = await fetch(`${first.http}/channels/${from}/files`, { method: 'POST', headers: { 'Content-Type': 'image/png' }, body: image });
    const { file: hash } = await stored.json();
    const names = { f: { id: '7', hash, notAFile: 'a'.repeat(64) } };
    const stroke = JSON.stringify({ client: 'ann', op: 1, data: names });
    assert.equal((await fetch(`${second.http}/channels/${from}/strokes`, { method: 'POST', body: stroke })).status, 201);

    const deleted = await tool('delete', third.http, from, '--export', fileOf(from), '--yes');
    assert.equal(deleted.code, 0, deleted.stderr);
    assert.match(deleted.stderr, /wrote 1 stroke and 1 file to/);
    await writeFile(fileOf('one_stroke'), '{"format":"inkmesh drawing","version":1}\n{"data":1}\n');
    const box = { id: 'box', type: 'rectangle', x: 0, y: 0, width: 9, height: 9, version: 1, versionNonce: 1 };
    await writeFile(fileOf('scene'), JSON.stringify({ type: 'excalidraw', version: 2, elements: [box] }));
    await writeFile(fileOf('document'), updateOf(docWith('title', 'plan')));
    assert.equal((await tool('import', third.http, `yjs/${from}`, fileOf('document'))).code, 0);
    assert.equal((await tool('delete', third.http, `yjs/${from}`, '--yes')).code, 0);
    for (const [command, target, name] of [
      ['import', from, 'one_stroke'], ['import', from, from], ['import', from, 'scene'], ['draw', from, 'scene'], ['import', `yjs/${from}`, 'document'],
    ]) {
      assert.match((await tool(command, third.http, target, fileOf(name))).stderr, /import under another name/);
    }
    const imported = await tool('import', second.http, to, fileOf(from));
    assert.equal(imported.code, 0, imported.stderr);
    assert.match(imported.stderr, /added 1 stroke and 1 file to/);
    const copy = await until('an answer other than 503', async () => {
      const answer = await fetch(`${first.http}/channels/${to}/files/${hash}`);
      return answer.status !== 503 && answer;
    });
    assert.equal(copy.headers.get('content-type'), 'image/png');
    assert.ok(image.equals(Buffer.from(await copy.arrayBuffer())));
    assert.deepEqual((await completeHistory(first, to)).map(({ data }) => data), [names]);
  });

  it('an export asks for several files at once, and leaves out those that do not exist', async (test) => {
    const channel = freshChannel();
    const [node] = cluster.nodes;
    await nameMissingFiles(node, channel, 40);
    const front = await FileGate.listen(() => node);
    test.after(() => front.close());
    const exporting = tool('export', front.http, channel, '--stay');
    await until('eight requests wait at once', () => front.held.length >= 8);
    front.open();
    const { code, stdout, stderr } = await exporting;
    assert.equal(code, 0, stderr);
    const about = JSON.parse(stdout.split('\n')[0]);
    assert.deepEqual([about.strokes, about.files, about.complete], [1, 0, true]);
  });

  it('an import that is interrupted and repeated at other nodes adds each stroke once', async (test) => {
    const channel = freshChannel();
    const count = 100;
    const file = fileOf(channel);
    const lines = Array.from({ length: count }, (_, i) => `{"data":{"n":${i}}}\n`);
    await writeFile(file, `{"format":"inkmesh drawing","version":1}\n${lines.join('')}`);
    const line = await stallingLine(cluster.nodes[0]);
    test.after(line.close);
    const first = new Child(inkmesh, ['import', line.url, channel, file, '--stay']);
    await until('a part is imported', async () => (await cluster.nodes[1].page(channel)).strokes.length > 10);
    const exit = await first.stop('SIGINT');
    assert.equal(exit.code, 1, first.stderr);
    assert.match(first.stderr, /stopped \(\d+ of 100 strokes are acknowledged\. The same command continues/);
    const before = (await completeHistory(cluster.nodes[1], channel)).length;
    assert.ok(before < count, 'the import was interrupted');

    const second = await tool('import', cluster.nodes[1].http, channel, file);
    assert.equal(second.code, 0, second.stderr);
    const [, added] = /added (\d+) strokes/.exec(second.stderr);
    const [, known] = /(\d+) strokes had been imported before/.exec(second.stderr);
    assert.equal(Number(added) + Number(known), count);
    assert.ok(known >= before, `${known} of ${before} strokes were recognized`);
    assert.deepEqual(await numbers(channel), lines.map((_, i) => i));
  });

  it('an import goes on at another node when its node is killed', async (test) => {
    const channel = freshChannel();
    const count = 100;
    const input = `{"format":"inkmesh drawing","version":1}\n${Array.from({ length: count }, (_, i) => `{"data":{"n":${i}}}\n`).join('')}`;
    await writeFile(fileOf(channel), input);
    const node = cluster.nodes[2];
    const line = await stallingLine(node);
    test.after(line.close);
    const importing = new Child(inkmesh, ['import', line.url, channel, fileOf(channel)]);
    await until('a part is imported', async () => (await cluster.nodes[0].page(channel)).strokes.length > 10);
    assert.ok(importing.running);
    await node.kill();
    const exit = await importing.exited;
    node.start();
    assert.equal(exit.code, 0, importing.stderr);
    assert.match(importing.stderr, /lost the connection to ws3/);
    await cluster.ready();
    assert.deepEqual(await numbers(channel), Array.from({ length: count }, (_, i) => i));
  });

  it('an import stores nothing behind a stroke that is refused', async () => {
    const strokes = Array.from({ length: 200 }, (_, n) => ({ data: { n, text: 'x'.repeat(n === 100 ? 60_000 : 0) } }));
    const lines = [{ format: 'inkmesh drawing', version: 1 }, ...strokes].map((line) => `${JSON.stringify(line)}\n`);
    await writeFile(fileOf('limited'), lines);
    const { code, stderr } = await tool('import', cluster.nodes[0].http, 'limited_import', fileOf('limited'));
    assert.equal(code, 1);
    assert.match(stderr, /the drawing is full/);
    await until('the accepted strokes are stored', async () => (await numbers('limited_import')).length >= 100);
    assert.deepEqual(await numbers('limited_import'), strokes.slice(0, 100).map(({ data }) => data.n));
  });

  it('a drawing that outgrows the buffers is copied through a pipe', async () => {
    const [from, to] = [freshChannel(), freshChannel()];
    const [node] = cluster.nodes;
    const image = randomBytes(1_500_000);
    const { file } = await (await fetch(`${node.http}/channels/${from}/files`, { method: 'POST', body: image })).json();
    const strokes = Array.from({ length: 300 }, (_, n) => ({ n, file, text: '会'.repeat(2_000) }));
    await writeFile(fileOf(from), strokes.map((data) => `${JSON.stringify(data)}\n`));
    assert.equal((await tool('draw', node.http, from, fileOf(from))).code, 0);
    const copied = await run('sh', ['-c', '"$0" export "$1" "$2" | "$0" import "$1" "$3"', inkmesh, node.http, from, to]);
    assert.equal(copied.code, 0, copied.stderr);
    assert.match(copied.stderr, /added 300 strokes and 1 file/);
    assert.deepEqual(await numbers(to), await numbers(from));
    assert.ok(image.equals(Buffer.from(await (await fetch(`${node.http}/channels/${to}/files/${file}`)).arrayBuffer())));
  });

  it('a file with a mistake is refused with file, line and field before anything is drawn', async () => {
    const channel = freshChannel();
    const file = fileOf(channel);
    await writeFile(file, '{"format":"inkmesh drawing","version":1}\n{"data":1}\n{"dota":2}\n');
    const refused = await tool('import', cluster.nodes[0].http, channel, file);
    assert.equal(refused.code, 2);
    assert.ok(refused.stderr.includes(`${file}:3: data: expected the data of a stroke, found nothing`), refused.stderr);
    assert.deepEqual(await numbers(channel), []);
  });

  // The tests TextDecoder have more encodings.
  it('files that were saved again on Windows are read, and an unknown encoding is named', async () => {
    const [node] = cluster.nodes;
    const words = ['ä', '会议', '🖊', 'plain'];
    const file = fileOf('saved');
    const wordsOf = async (channel) => inOrder(await completeHistory(node, channel)).map(({ data }) => data.e?.text ?? data.word);
    /** With a byte order mark, in UTF-16, with blank lines, and without a last line end. */
    async function assertRead(command, text, channel = freshChannel()) {
      await writeFile(file, Buffer.from(`\ufeff\r\n${text.trimEnd().replaceAll('\n', '\r\n \r\n')}`, 'utf16le'));
      const { code, stderr } = await tool(command, node.http, channel, file);
      assert.equal(code, 0, stderr);
      assert.deepEqual(await wordsOf(channel), words, command);
      return channel;
    }
    const drawn = await assertRead('draw', words.map((word) => JSON.stringify({ word })).join('\n'));
    await assertRead('import', (await tool('export', node.http, drawn)).stdout);
    const elements = words.map((text, i) => ({ id: `e${i}`, type: 'text', x: i, y: 0, text }));
    for (const command of ['import', 'draw']) {
      await assertRead(command, JSON.stringify({ type: 'excalidraw', version: 2, elements }, null, 2), `drawing_saved_${command}`);
      await writeFile(file, Buffer.from('{"format":"inkmesh drawing","version":1}\n{"data":"caf\xe9"}\n', 'latin1'));
      const { code, stderr } = await tool(command, node.http, 'in_ansi', file);
      assert.equal(code, 2);
      assert.match(stderr, /saved\.jsonl:2: not text in UTF-8 or UTF-16\. Save the file as UTF-8/);
    }
    assert.deepEqual(await wordsOf('in_ansi'), []);
  });

  it('an export that may lack strokes says so and ends with 1, and its import warns too', async () => {
    const channel = freshChannel();
    const drawn = await draw(channel, 6);
    await Promise.all(cluster.nodes.slice(1).map((node) => node.kill()));
    const partial = await tool('export', cluster.nodes[0].http, channel);
    for (const node of cluster.nodes.slice(1)) node.start();
    assert.equal(partial.code, 1);
    assert.match(partial.stderr, /STROKES OR FILES MAY BE MISSING/);
    const [about, ...strokes] = partial.stdout.trimEnd().split('\n').map((line) => JSON.parse(line));
    assert.equal(about.complete, false);
    assert.ok(strokes.every((stroke) => drawn.includes(stroke.data.n)));
    await cluster.ready();
    const file = fileOf('partial');
    await writeFile(file, partial.stdout);
    const imported = await tool('import', '--quiet', cluster.nodes[0].http, freshChannel(), file);
    assert.equal(imported.code, 0);
    assert.match(imported.stderr, /MAY BE MISSING, because .*partial.jsonl is an incomplete export/);
  });

  it('the import of a failed export says that its input is empty', async () => {
    const { code, stderr } = await tool('import', cluster.nodes[0].http, freshChannel(), '/dev/null');
    assert.equal(code, 2);
    assert.match(stderr, /is empty, so nothing was imported/);
  });
});

/** What `inkmesh export` finds on a drawing: the numbers in the data. */
async function exported(channel) {
  const { code, stdout, stderr } = await tool('export', cluster.nodes[2].http, channel);
  assert.equal(code, 0, stderr);
  return stdout.trimEnd().split('\n').slice(1).map((line) => JSON.parse(line).data.n);
}

/** Runs a command at a terminal and gives an answer to its question. */
async function answered(answer, ...args) {
  const terminal = spawn('script', ['-qec', [inkmesh, ...args].join(' '), '/dev/null'], { stdio: ['pipe', 'pipe', 'inherit'] });
  const closed = once(terminal, 'close');
  let stdout = '';
  terminal.stdout.on('data', (bytes) => { stdout += bytes; });
  try {
    await until('the question', () => stdout.includes('[y/N]'));
  } catch (error) {
    terminal.kill();
    throw new Error(`${error.message}: ${stdout}`);
  }
  terminal.stdin.write(`${answer}\n`);
  const [code] = await closed;
  return { code, stdout };
}

describe('clear', () => {
  it('removes what is on the drawing, and people go on drawing', async () => {
    const channel = freshChannel();
    const drawn = await draw(channel, 20);
    const file = fileOf(channel);
    assert.equal((await tool('export', cluster.nodes[0].http, channel, '-o', file)).code, 0);
    const cleared = await tool('clear', cluster.nodes[1].http, channel, '--yes');
    assert.equal(cleared.code, 0, cleared.stderr);
    assert.match(cleared.stderr, /removed 20 strokes/);
    assert.deepEqual(await exported(channel), []);
    const later = await draw(channel, 5, 100);
    assert.deepEqual(await exported(channel), later);

    assert.equal((await tool('import', cluster.nodes[0].http, channel, file)).code, 0);
    assert.equal((await tool('import', cluster.nodes[0].http, channel, file)).code, 0, 'its strokes are there');
    assert.deepEqual(await exported(channel), [...later, ...drawn]);
    assert.equal((await tool('clear', cluster.nodes[1].http, channel, '--yes')).code, 0);
    const known = await tool('import', cluster.nodes[0].http, channel, file);
    assert.equal(known.code, 1);
    assert.match(known.stderr, /nothing was drawn.*another --client/);
    assert.deepEqual(await exported(channel), [], 'removed strokes stay removed');
    assert.equal((await tool('import', cluster.nodes[0].http, channel, file, '--client', 'again')).code, 0);
    assert.deepEqual(await exported(channel), drawn);
  });

  it('asks first', async () => {
    const channel = freshChannel();
    const drawn = await draw(channel, 3);
    const refused = await tool('clear', cluster.nodes[0].http, channel);
    assert.equal(refused.code, 2);
    assert.match(refused.stderr, /--yes/);
    const no = await answered('n', 'clear', cluster.nodes[0].http, channel);
    assert.match(no.stdout, /Remove 3 strokes from .*inkmesh export.*\[y\/N\]/);
    assert.equal(no.code, 1);
    assert.deepEqual(await exported(channel), drawn);
    const yes = await answered('y', 'clear', cluster.nodes[0].http, channel);
    assert.equal(yes.code, 0, yes.stdout);
    assert.deepEqual(await exported(channel), []);
  });
});

describe('delete', () => {
  it('names what will be gone for good; without a yes it deletes nothing, with one it makes a copy first', async () => {
    const channel = freshChannel();
    const drawn = await draw(channel, 4);
    const file = fileOf(channel);
    const no = await answered('n', 'delete', cluster.nodes[0].http, channel, '--export', file);
    assert.equal(no.code, 1);
    assert.match(no.stdout, /with 4 strokes permanently\? No drawing can ever have this name again\. \[y\/N\]/);
    assert.match(no.stdout, /nothing was deleted/);
    assert.deepEqual(await exported(channel), drawn);
    const yes = await answered('y', 'delete', cluster.nodes[0].http, channel, '--export', file);
    assert.equal(yes.code, 0, yes.stdout);
    assert.equal((await readFile(file, 'utf8')).trimEnd().split('\n').length, 5);
  });
});

// A command that has read only a part of a drawing must not claim anything about all of it, even with --quiet.
describe('while a node that may have acknowledged strokes is down', { concurrency: true }, () => {
  let pair;

  async function expectOf([command, ...args], expectedCode, message) {
    const env = { INKMESH_TOKEN: pair.adminToken };
    const all = [command, '--quiet', pair.nodes[0].http, ...args];
    const { code, stderr } = await run(inkmesh, all, { cwd: pair.folder, env });
    assert.match(stderr, message);
    assert.equal(code, expectedCode, stderr);
  }

  before(async () => {
    pair = await Cluster.start({ nodes: 2, settings: { ack: 1 }, prepare: requireTokens });
    await writeFile(path.join(pair.folder, 'strokes.jsonl'), '{"n":1}\n');
    await expectOf(['draw', 'drawn', 'strokes.jsonl'], 0, /^$/);
    await pair.nodes[1].kill();
    await pair.nodes[0].stop();
    pair.nodes[0].start();
    await pair.nodes[0].ready();
  });
  after(() => pair?.stop());

  it('clear fails if it finds no strokes', () => expectOf(['clear', 'unknown', '--yes'], 1, /clear it again/));

  it('clear also fails after it has removed some', () => expectOf(['clear', 'drawn', '--yes'], 1, /clear it again/));

  it('the import of a scene fails, because it has compared only a part of the board', async () => {
    const elements = [{ id: 'box', type: 'rectangle', x: 0, y: 0, width: 10, height: 10, version: 1 }];
    await writeFile(path.join(pair.folder, 'plan.excalidraw'), JSON.stringify({ type: 'excalidraw', elements }));
    await expectOf(['import', 'drawing_plan', 'plan.excalidraw'], 1, /may lack shapes/);
  });
});
