// docs/examples/follow.py knows nothing but docs/reference/protocol.md. It shows the right drawing while strokes are removed, nodes
// delete them, and its node is killed.
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { execFileSync, spawn } from 'node:child_process';
import path from 'node:path';
import { createInterface } from 'node:readline';
import { after, before, it } from 'node:test';
import { Drawing, shapeOf } from '../../../web/packages/client/drawing.js';
import { Client } from '../support/client.mjs';
import { Cluster, projectRoot } from '../support/cluster.mjs';
import { until } from '../support/process.mjs';
import { deleteChannel } from '../support/waits.mjs';

const CHANNEL = 'drawing_foreign';
const page = await readFile(path.join(projectRoot, 'docs/reference/protocol.md'), 'utf8');
const [, pageCode] = /```python\n(cursor, removals, [^`]*)```/.exec(page);

/** For each log, the `data` that the page's code paints after each entry. */
function paintedByPage(logs) {
  const program = `
import json, sys
def steps(log):
    client = {}
    exec(sys.argv[1], client)
    for entry in log:
        client["receive"](entry)
        yield [stroke["data"] for stroke in client["drawing"]()]
print(json.dumps([list(steps(log)) for log in json.load(sys.stdin)]))`;
  return JSON.parse(execFileSync('/usr/bin/python3', ['-c', program, pageCode], { input: JSON.stringify(logs) }));
}

function paintedByLibrary(log) {
  const drawing = new Drawing();
  return log.map((entry) => {
    drawing.add([entry]);
    return drawing.strokes.map(({ data }) => data);
  });
}

/** Strokes, duplicates, versions, removals and gaps of three origins. `data` tells the copies apart. */
function randomLog(seed) {
  let state = seed;
  const below = (limit) => (state = (state * 48271) % 2147483647) % limit;
  const pick = (list) => list[below(list.length)];
  const heads = ['ws1~a', 'ws10~b', 'ws2~c'].map((origin) => ({ origin, seq: 0, ts: 0 }));
  const published = [];
  return Array.from({ length: 30 }, (_, i) => {
    const head = pick(heads);
    const place = { origin: head.origin, seq: ++head.seq };
    const first = 1 + below(10);
    const removes = { [pick(heads).origin]: [[first, first + below(2)]] };
    const kind = i === 0 ? 'stroke' : pick(['stroke', 'stroke', 'duplicate', 'duplicate', 'version', 'removal', 'gap']);
    if (kind === 'gap') return { ...place, first: place.seq, removes };
    place.ts = head.ts += 1 + below(3);
    const fresh = { client: pick(['ann', 'bob:tablet-7f3k']), op: i + 1 };
    if (kind === 'removal') return { ...place, ...fresh, removes };
    if (kind === 'version') fresh.removes = { ...removes, [shapeOf(pick(published))]: [[1, 1]] };
    published.push(kind === 'duplicate' ? pick(published) : fresh);
    return { ...place, ...published.at(-1), data: i === 0 ? null : i };
  });
}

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
  const program = await readFile(path.join(projectRoot, 'docs/examples/follow.py'), 'utf8');
  assert.ok(program.includes(pageCode));
});

it('the worked example on the page is right', () => {
  const rows = [...page.matchAll(/^\| `(\{"origin".*?)` \| `(.*?)` \|/gm)];
  const [log, expected] = [1, 2].map((column) => rows.map((row) => JSON.parse(row[column])));
  assert.equal(log.length, 6);
  assert.deepEqual(paintedByPage([log]), [expected]);
  assert.equal(shapeOf(log[3]), shapeOf(log[4]));
});

it('the code on the page paints what the library paints', () => {
  const logs = Array.from({ length: 200 }, (_, i) => randomLog(i + 1));
  const painted = paintedByPage(logs);
  logs.forEach((log, i) => assert.deepEqual(painted[i], paintedByLibrary(log), `seed ${i + 1}`));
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

it('it drops the strokes that the cluster has lost', async (test) => {
  const single = await Cluster.start({ nodes: 1 });
  const follower = new Follower(single.urls);
  test.after(() => {
    follower.process.kill();
    return single.stop();
  });
  const [node] = single.nodes;
  const author = new Client({ urls: single.urls });
  await author.publish(CHANNEL, 'lost');
  await author.close();
  await follower.shows('lost');
  await node.kill();
  await node.removeData();
  node.start();
  follower.type('new');
  await follower.shows('new');
});

it('it learns that the drawing was deleted', async () => {
  const ends = followers.map(({ process }) => new Promise((resolve) => process.once('close', resolve)));
  await deleteChannel(cluster.nodes[1], CHANNEL);
  assert.deepEqual(await Promise.all(ends), followers.map(() => 1));
  for (const { errors } of followers) assert.match(errors, /the drawing was deleted/);
});
