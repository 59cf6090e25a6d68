// docs/examples/follow.py knows nothing but docs/reference/protocol.md. It shows the right drawing while strokes are removed, nodes
// delete them, and its node is killed.
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { spawn } from 'node:child_process';
import path from 'node:path';
import { createInterface } from 'node:readline';
import { after, before, it } from 'node:test';
import { Cluster, projectRoot } from '../support/cluster.mjs';
import { until } from '../support/process.mjs';
import { deleteChannel } from '../support/waits.mjs';

const CHANNEL = 'drawing_foreign';

/** A run of follow.py, and the texts of the strokes that it shows. */
class Follower {
  constructor(urls) {
    this.texts = [];
    this.errors = '';
    this.process = spawn('/usr/bin/python3', [path.join(projectRoot, 'docs/examples/follow.py'), CHANNEL, ...urls]);
    this.process.stderr.on('data', (text) => (this.errors += text));
    createInterface({ input: this.process.stdout }).on('line', (line) => {
      const [, sign, text] = /^([+-]) \S+ \d+ "(.*)"$/.exec(line);
      if (sign === '+') this.texts.push(text);
      else this.texts.splice(this.texts.indexOf(text), 1);
    });
  }
  type(...lines) {
    for (const line of lines) this.process.stdin.write(`${line}\n`);
  }
  async shows(...texts) {
    const expected = [...texts].sort().join();
    await until(`it shows ${expected}`, () => [...this.texts].sort().join() === expected).catch((error) => {
      throw new Error(`${error.message}, but: ${this.texts}. ${this.errors}`);
    });
  }
}

let cluster;
let followers;
before(async () => {
  cluster = await Cluster.start({ timerScale: 10, settings: { storage: { compact_after_minutes: 0 } } });
  followers = [0, 1].map((first) => new Follower([...cluster.urls.slice(first), ...cluster.urls.slice(0, first)]));
});
after(async () => {
  for (const { process } of followers ?? []) process.kill();
  await cluster?.stop();
});

it('the functions on the page are those of the program', async () => {
  const page = await readFile(path.join(projectRoot, 'docs/reference/protocol.md'), 'utf8');
  const program = await readFile(path.join(projectRoot, 'docs/examples/follow.py'), 'utf8');
  const [, example] = /```python\n(cursor, removals, drawing = [^`]*)```/.exec(page);
  const lines = new Set(program.split('\n'));
  for (const line of example.split('\n')) assert.ok(lines.has(line), line);
});

it('a foreign client keeps its drawing right', async () => {
  const [ann, bob] = followers;
  ann.type('one', 'two', 'three');
  for (const follower of [ann, bob]) await follower.shows('one', 'two', 'three');
  ann.type('undo');
  bob.type('four');
  await ann.shows('one', 'two', 'four');
  await bob.shows('one', 'two', 'four');

  // The nodes delete the removed stroke, and the clients return to other nodes.
  await until('the stroke is deleted', async () => (await cluster.nodes[0].status()).deletions.strokes > 0);
  await cluster.nodes[0].kill();
  bob.type('five');
  for (const follower of [ann, bob]) await follower.shows('one', 'two', 'four', 'five');
  bob.type('undo', 'six');
  await ann.shows('one', 'two', 'four', 'six');
  cluster.nodes[0].start();
  await cluster.ready();
  const late = new Follower(cluster.urls);
  followers.push(late);
  await late.shows('one', 'two', 'four', 'six');
  late.type('clear', 'seven');
  for (const follower of followers) await follower.shows('seven');
});

it('it learns that the drawing was deleted', async () => {
  const ends = followers.map(({ process }) => new Promise((resolve) => process.once('close', resolve)));
  await deleteChannel(cluster.nodes[1], CHANNEL);
  assert.deepEqual(await Promise.all(ends), followers.map(() => 1));
  for (const { errors } of followers) assert.match(errors, /the drawing was deleted/);
});
