// Files that people have saved again on Windows: another encoding, other line ends, a byte order mark.
import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, it } from 'node:test';
import { Cluster, inkmesh } from '../support/cluster.mjs';
import { run } from '../support/process.mjs';

let cluster;
let url;
let channels = 0;
before(async () => {
  cluster = await Cluster.start({ nodes: 1, settings: { replicas: 1, ack: 1 } });
  url = cluster.nodes[0].http;
});
after(() => cluster?.stop());

const tool = (...args) => run(inkmesh, args, { cwd: cluster.folder });
const words = ['ä', '会议', '🖊', 'plain'];

const big = (text) => Buffer.from(text, 'utf16le').swap16();
const MARK = '\ufeff';
/** How editors and shells save a text again. */
const saved = {
  'byte order mark': (text) => MARK + text,
  'UTF-16 LE of Notepad and PowerShell': (text) => Buffer.from(MARK + text, 'utf16le'),
  'UTF-16 BE': (text) => big(MARK + text),
  'UTF-16 LE without a mark': (text) => Buffer.from(text, 'utf16le'),
  'Windows line ends': (text) => text.replaceAll('\n', '\r\n'),
  'all of them': (text) => Buffer.from(MARK + text.replaceAll('\n', '\r\n'), 'utf16le'),
  'no last line end': (text) => text.trimEnd(),
  'blank lines': (text) => `\n${text.replaceAll('\n', '\n\n')}\n \n`,
};

async function drawn(channel) {
  return (await cluster.nodes[0].history(channel)).strokes.map(({ data }) => data.e?.text ?? data.word);
}

for (const [name, change] of Object.entries(saved)) {
  it(`${name}: an exported drawing, strokes and a drawing of Excalidraw`, async () => {
    const file = path.join(cluster.folder, 'saved');
    const lines = words.map((word) => JSON.stringify({ word })).join('\n');
    await writeFile(file, change(`${lines}\n`));
    const from = `files_${++channels}`;
    const first = await tool('draw', url, from, file);
    assert.equal(first.code, 0, first.stderr);
    assert.deepEqual(await drawn(from), words);

    const exported = await tool('export', url, from);
    await writeFile(file, change(exported.stdout));
    const to = `files_${++channels}`;
    const imported = await tool('import', url, to, file);
    assert.equal(imported.code, 0, imported.stderr);
    assert.deepEqual(await drawn(to), words);

    const elements = words.map((text, i) => ({ id: `e${i}`, type: 'text', x: i, y: 0, text }));
    await writeFile(file, change(`${JSON.stringify({ type: 'excalidraw', version: 2, elements }, null, 2)}\n`));
    for (const command of ['import', 'draw']) {
      const board = `drawing_${++channels}`;
      const { code, stderr } = await tool(command, url, board, file);
      assert.equal(code, 0, stderr);
      assert.deepEqual(await drawn(board), words, command);
    }
  });
}

it('another encoding is named, and nothing is drawn', async () => {
  const file = path.join(cluster.folder, 'ansi.jsonl');
  await writeFile(file, Buffer.from('{"format":"inkmesh drawing","version":1}\n{"data":"caf\xe9"}\n', 'latin1'));
  for (const command of ['import', 'draw']) {
    const { code, stderr } = await tool(command, url, 'files_ansi', file);
    assert.equal(code, 2);
    assert.match(stderr, /ansi\.jsonl: line 2 is not UTF-8, and probably "ANSI" \(Windows-1252\)\. Save the file again/);
  }
  assert.deepEqual(await drawn('files_ansi'), []);
  assert.ok((await readFile(file)).length > 0);
});
