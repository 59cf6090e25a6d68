// The command line as people use it: a local cluster by one command, and the tools for it.
import assert from 'node:assert/strict';
import { lookup } from 'node:dns/promises';
import { readFileSync } from 'node:fs';
import { access, readFile, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import { Wire } from '../support/wire.mjs';
import { httpGet, inkmesh, projectRoot, temporaryFolder } from '../support/cluster.mjs';
import { startDev } from '../support/dev.mjs';
import { alive, Child, freePort, run, until } from '../support/process.mjs';
import { removesOf } from '../support/removes.mjs';

const STROKES = 5;
let folder;
let strokesFile;
const children = [];

before(async () => {
  folder = await temporaryFolder();
  strokesFile = path.join(folder, 'strokes.jsonl');
  await writeFile(strokesFile, Array.from({ length: STROKES }, (_, i) => `{"t":"pen","p":[[${i},0],[${i},9]]}\n`).join(''));
});
after(async () => {
  for (const child of children) await child.stop();
  await rm(folder, { recursive: true, force: true });
});

/** Runs a subcommand to its end, in a folder that has nothing to do with the cluster's. */
const tool = (...args) => run(inkmesh, args, { cwd: folder });

async function start(name, nodes) {
  const cluster = await startDev(folder, name, { nodes });
  children.push(cluster.dev);
  return cluster;
}

const allGone = (pids) => until(`processes ${pids} are gone`, async () => {
  for (const pid of pids) if (await alive(pid)) return false;
  return true;
});

/** The strokes of a channel, as soon as the node at `url` knows that none is missing. */
const history = (url, channel) => until(`${url} has all of ${channel}`, async () => {
  const page = JSON.parse((await httpGet(`${url}/channels/${channel}/strokes`)).text);
  return page.complete && page.strokes;
});

describe('inkmesh dev', () => {
  let cluster;
  before(async () => {
    cluster = await start('dev');
  });

  it('runs each node as a process of its own and prints the addresses', async () => {
    assert.equal(new Set([cluster.dev.pid, ...cluster.pids]).size, 4);
    for (const url of cluster.urls) await until(`${url} is printed`, () => cluster.output().includes(url));
  });

  it('answers at each address that localhost has', async () => {
    const { port } = new URL(cluster.urls[0]);
    for (const { address } of await lookup('localhost', { all: true })) {
      const host = address.includes(':') ? `[${address}]` : address;
      assert.equal((await httpGet(`http://${host}:${port}/healthz`)).status, 200, address);
    }
  });

  it('lets a page without an origin draw, but destroy nothing, because any site can frame one', async () => {
    const headers = { Origin: 'null' };
    const drawing = `${cluster.urls[0]}/channels/from_a_file`;
    const drawn = await fetch(`${drawing}/strokes`, { method: 'POST', headers, body: '{"data":1}' });
    assert.equal(drawn.status, 201);
    const removes = removesOf(await drawn.json(), { permanently: true });
    for (const [url, method, body] of [[drawing, 'DELETE'], [`${drawing}/strokes`, 'POST', JSON.stringify({ removes })]]) {
      const answer = await fetch(url, { method, headers, body });
      assert.equal(answer.status, 403, method);
      assert.match(await answer.text(), /serve the page from localhost/);
    }
    const page = await Wire.open(`${cluster.urls[0].replace('http', 'ws')}/ws`, { headers, hello: 'page' });
    assert.equal((await page.ask({ type: 'publish', id: 1, channel: 'from_a_file', op: 1, removes })).code, 'forbidden');
    await page.close();
    assert.equal((await fetch(drawing, { method: 'DELETE' })).status, 200);
  });

  it('writes DIR/cluster.yaml, which check accepts', async () => {
    const text = await readFile(cluster.file, 'utf8');
    for (const id of ['ws1', 'ws2', 'ws3']) assert.match(text, new RegExp(`\\b${id}\\b`));
    const check = await tool('check', cluster.file);
    assert.equal(check.code, 0, check.stdout + check.stderr);
  });

  it('reports a node that dies and does not restart it; started by hand, the node catches up', async () => {
    const [, url] = cluster.urls;
    process.kill(cluster.pids[1], 'SIGKILL');
    await allGone([cluster.pids[1]]);
    const reported = () => cluster.output().split('\n').some((line) => /ws2/.test(line) && /kill|signal|died|ended|SIGKILL/i.test(line));
    await until('the death is reported', reported);
    const draw = await tool('draw', cluster.urls[0], 'drawing_missed', strokesFile);
    assert.equal(draw.code, 0, draw.stderr);
    await assert.rejects(httpGet(`${url}/healthz`), 'it was not restarted');
    assert.ok(cluster.dev.running);

    const byHand = new Child(inkmesh, ['node', '--config', cluster.file, '--node', 'ws2'], { cwd: '/' });
    children.push(byHand);
    await until('ws2 is ready again', async () => (await httpGet(`${url}/readyz`)).status === 200);
    assert.equal(JSON.parse((await httpGet(`${url}/status`)).text).pid, byHand.pid, 'no other process has taken its place');
    assert.equal((await history(url, 'drawing_missed')).length, STROKES);
    cluster.byHand = byHand;
  });

  it('Ctrl-C stops the nodes that it has started, and no others', async () => {
    const mine = [cluster.pids[0], cluster.pids[2]];
    const exit = await cluster.dev.stop('SIGINT');
    assert.ok(exit.code === 0 || exit.code === 130, JSON.stringify(exit));
    await allGone(mine);
    assert.ok(cluster.byHand.running);
    assert.equal((await cluster.byHand.stop()).code, 0);
  });

  it('a second start continues with the data in the folder', async () => {
    const again = await start('dev');
    assert.equal((await history(again.urls[2], 'drawing_missed')).length, STROKES);
    const exit = await again.dev.stop('SIGTERM');
    assert.equal(exit.code, 0);
    await allGone(again.pids);
  });

  it('its nodes end when it is killed', async () => {
    const { dev, pids } = await start('killed', 2);
    await dev.stop('SIGKILL');
    await allGone(pids);
  });

  it('a cluster of one and of five work too', async () => {
    for (const nodes of [1, 5]) {
      const { dev, urls, pids } = await start(`dev_${nodes}`, nodes);
      const draw = await tool('draw', urls.at(-1), 'drawing_any', strokesFile);
      assert.equal(draw.code, 0, draw.stderr);
      assert.equal((await dev.stop('SIGTERM')).code, 0);
      await allGone(pids);
    }
  });

  it('refuses ports that are in use and names them', async () => {
    const taken = await start('taken', 1);
    const port = new URL(taken.urls[0]).port;
    const second = await tool('dev', '--nodes', '1', '--port', port, '--data', path.join(folder, 'second'));
    assert.notEqual(second.code, 0);
    assert.match(second.stdout + second.stderr, new RegExp(port));
    await assert.rejects(access(path.join(folder, 'second')), { code: 'ENOENT' });
    const same = await tool('dev', '--nodes', '1', '--port', port, '--data', path.join(folder, 'taken'));
    assert.equal(same.code, 1);
    assert.match(same.stderr, /in use by another inkmesh dev\. Stop that one with Ctrl-C/);
    await taken.dev.stop('SIGTERM');
  });
});

describe('inkmesh dev --tokens', () => {
  /** Starts the cluster and returns the tokens of its links, for `write`, `read` and `admin`. */
  async function startWithLinks(options = []) {
    const cluster = await startDev(folder, 'tokens', { options: ['--tokens', ...options] });
    children.push(cluster.dev);
    await until('the links are printed', () => cluster.output().includes('Ctrl-C'));
    const links = [...cluster.output().matchAll(/(http:\S+)#token=(\S+)/g)];
    assert.deepEqual(links.map(([, link]) => link.replace(cluster.urls[0], '')), ['/?board=demo', '/?board=demo', '/boards', '/mesh']);
    const [write, read, , admin] = links.map(([, , token]) => token);
    return { ...cluster, write, read, admin };
  }
  const ask = async (url, token, options = {}) =>
    (await fetch(url, { ...options, headers: { connection: 'close', ...(token && { Authorization: `Bearer ${token}` }) } })).status;

  it('prints links for a writer, a reader and the cluster page, which a later start accepts', async () => {
    const first = await startWithLinks();
    const strokes = `${first.urls[1]}/channels/drawing_mine/strokes`;
    const stroke = { method: 'POST', body: '{"client":"app","op":1,"data":1}' };
    assert.deepEqual([await ask(strokes), await ask(strokes, first.read), await ask(strokes, first.read, stroke)], [401, 200, 403]);
    assert.deepEqual([await ask(strokes, first.write, stroke), await ask(`${first.urls[2]}/metrics`, first.write)], [201, 403]);
    assert.equal(await ask(`${first.urls[2]}/metrics`, first.admin), 200);
    await first.dev.stop();

    const again = await startWithLinks(['--replicas', '3', '--durability', 'async']);
    assert.equal(await ask(`${again.urls[0]}/channels/drawing_mine/strokes`, first.read), 200);
    const { stdout } = await tool('token', '--key', path.join(again.data, 'token.secret'), '--channel', 'drawing_mine=read');
    assert.equal(await ask(`${again.urls[0]}/channels/drawing_mine/strokes`, stdout.trim()), 200, 'a back end signs tokens with the secret');
    await again.dev.stop();
  });
});

describe('the buttons for nodes that inkmesh dev runs', () => {
  let cluster;
  let controls;
  let key;
  const page = () => ({ Origin: cluster.urls[0] });
  const ask = (target, { method = 'GET', headers = page() } = {}) =>
    fetch(controls + target, { method, headers: { ...headers, connection: 'close' } });
  const press = (node, action) =>
    ask(`/${node}/${action}`, { method: 'POST', headers: { ...page(), Authorization: `Bearer ${key}` } });
  const status = async (i) => JSON.parse((await httpGet(`${cluster.urls[i]}/status`)).text);
  const sees = async (i, peer) => (await status(i)).peers.find(({ id }) => id === peer).state;
  before(async () => {
    cluster = await start('buttons');
    controls = (await status(0)).dev_controls;
    ({ key } = await (await ask('/')).json());
  });
  after(() => cluster.dev.stop());

  it('answer only to pages of the cluster, and act only with the key', async () => {
    const port = new URL(cluster.urls[0]).port;
    const strangers = [undefined, 'null', 'http://evil.example', `http://evil.example:${port}`, 'http://127.0.0.1:1',
      `https://127.0.0.1:${port}`, controls, `${cluster.urls[0]}.evil.example`];
    for (const origin of strangers) {
      const headers = origin ? { Origin: origin } : {};
      for (const request of [{ headers }, { method: 'OPTIONS', headers },
        { method: 'POST', headers: { ...headers, Authorization: `Bearer ${key}` } }]) {
        const answer = await ask(request.method === 'POST' ? '/ws1/kill' : '/', request);
        assert.equal(answer.status, 403, `${request.method} from ${origin}`);
        assert.equal(answer.headers.get('access-control-allow-origin'), null);
        assert.ok(!(await answer.text()).includes(key));
      }
    }
    for (const host of ['127.0.0.1', 'localhost', '[::1]']) {
      assert.equal((await ask('/', { headers: { Origin: `http://${host}:${port}` } })).status, 200, host);
    }
    for (const authorization of [undefined, 'Bearer ', `Bearer ${key}x`, key]) {
      const headers = { ...page(), ...(authorization && { Authorization: authorization }) };
      assert.equal((await ask('/ws1/kill', { method: 'POST', headers })).status, 401, `${authorization}`);
    }
    assert.equal((await press('ws9', 'kill')).status, 409);
    assert.equal((await press('ws1', 'explode')).status, 409);
    assert.deepEqual((await (await ask('/')).json()).nodes.map(({ running }) => running), [true, true, true]);
  });

  it('have an address that only this machine reaches', async () => {
    assert.equal(new URL(controls).hostname, '127.0.0.1');
    const port = Number(new URL(controls).port).toString(16).toUpperCase().padStart(4, '0');
    // The kernel can skip a line of this file while other sockets close. In Node.js 18, readFile() returns only its first page.
    const addresses = await until('the kernel lists the port', () => {
      const listening = readFileSync('/proc/net/tcp', 'utf8').split('\n').filter((line) => line.includes(' 0A '));
      const found = listening.map((line) => line.trim().split(/\s+/)[1]).filter((at) => at.endsWith(`:${port}`));
      return found.length > 0 && new Set(found);
    });
    assert.deepEqual([...addresses], [`0100007F:${port}`]);
  });

  it('cut: clients of both sides go on, and the strokes meet after heal', async () => {
    assert.equal((await press('ws2', 'cut')).status, 200);
    await until('both sides notice', async () =>
      (await sees(0, 'ws2')) === 'down' && (await sees(1, 'ws1')) === 'down' && (await sees(0, 'ws3')) === 'up');
    const channel = 'drawing_apart';
    const publish = async (i, client) => {
      const wire = await Wire.open(`${cluster.urls[i].replace('http', 'ws')}/ws`, { hello: client });
      await wire.send({ type: 'publish', id: 1, channel, op: 1, data: client });
      return wire;
    };
    const wires = [await publish(0, 'ann'), await publish(1, 'bob')];
    const drawn = async (i) =>
      JSON.parse((await httpGet(`${cluster.urls[i]}/channels/${channel}/strokes`)).text).strokes.map(({ data }) => data).sort();
    await until('each side has its own stroke', async () => `${await drawn(0)} ${await drawn(1)}` === 'ann bob');
    assert.equal((await press('ws2', 'heal')).status, 200);
    for (const i of [0, 1, 2]) await until('all strokes are there', async () => `${await drawn(i)}` === 'ann,bob');
    for (const wire of wires) await wire.close();
  });

  it('a node that was stopped or killed starts again, also while it is cut off', async () => {
    const running = async () => (await (await ask('/')).json()).nodes.find(({ id }) => id === 'ws3').running;
    for (const action of ['stop', 'kill']) {
      assert.equal((await press('ws3', 'start')).status, 409, 'it runs');
      assert.equal((await press('ws3', action)).status, 200);
      await until('it has ended', async () => !(await running()));
      assert.equal((await press('ws3', action)).status, 409, 'it has ended');
      await press('ws3', action === 'kill' ? 'cut' : 'heal');
      assert.equal((await press('ws3', 'start')).status, 200);
      await until('it answers', async () => (await status(2)).ready);
    }
    await until('it is cut off', async () => (await sees(0, 'ws3')) === 'down');
    await press('ws3', 'heal');
    await until('it is back', async () => (await sees(0, 'ws3')) === 'up');
    await until('its end was printed', () => /ws3 .*as the cluster page asked for/.test(cluster.output()));
  });
});

describe('the tools', () => {
  let cluster;
  before(async () => {
    cluster = await start('tools');
  });
  after(() => cluster.dev.stop());

  it('status shows the nodes, their peers and what they hold, as a table', async () => {
    await tool('draw', cluster.urls[0], 'drawing_status', strokesFile);
    // New nodes compare their stores first. Until then the table names that as a problem.
    let stdout;
    await until('the cluster has no problems', async () => {
      const status = await tool('status', cluster.urls[1], '--details');
      assert.equal(status.code, 0, status.stderr);
      stdout = status.stdout;
      return /No problems\./.test(stdout);
    });
    for (const id of ['ws1', 'ws2', 'ws3']) assert.match(stdout, new RegExp(`\\b${id}\\b`));
    assert.match(stdout, /\bup\b/);
    assert.match(stdout, /lag/i);
    assert.match(stdout, /channels/i);
    assert.match(stdout, /connections/i);
  });

  it('draw publishes lines of JSON as they are, tail prints them as lines of JSON', async () => {
    const file = path.join(folder, 'lines.jsonl');
    const lines = Array.from({ length: 50 }, (_, i) => `{"n":${i},"raw":1.50}`);
    await writeFile(file, `${lines.join('\n')}\n`);
    const tail = new Child(inkmesh, ['tail', cluster.urls[2], 'drawing_lines']);
    children.push(tail);
    const draw = await tool('draw', cluster.urls[0], 'drawing_lines', file);
    assert.equal(draw.code, 0, draw.stderr);
    const printed = () => tail.stdout.split('\n').slice(0, -1);
    await until('tail printed all', () => printed().length === lines.length);
    const strokes = printed().map((line) => JSON.parse(line));
    assert.deepEqual(strokes.map((stroke) => stroke.seq), strokes.map((_, i) => i + 1));
    assert.deepEqual(strokes.map((stroke) => stroke.data.n), lines.map((_, i) => i));
    assert.ok(printed().every((line) => line.includes('"raw":1.50')), 'numbers are printed as they came');
    const exit = await tail.stop('SIGINT');
    assert.ok(exit.code === 0 || exit.code === 130, JSON.stringify(exit));
  });

  it('draw again with the same client draws nothing twice', async () => {
    for (let i = 0; i < 2; ++i) {
      const draw = await tool('draw', cluster.urls[i], 'drawing_again', strokesFile, '--client', 'same');
      assert.equal(draw.code, 0, draw.stderr);
      assert.equal((await history(cluster.urls[i + 1], 'drawing_again')).length, STROKES);
    }
  });

  it('tail follows a node that is killed to another, with every stroke once', async () => {
    const tail = new Child(inkmesh, ['tail', cluster.urls[1], 'drawing_follow']);
    children.push(tail);
    const author = await Wire.open(`${cluster.urls[0].replace('http', 'ws')}/ws`, { hello: 'follow' });
    const draw = async (first, last) => {
      for (let op = first; op <= last; ++op) {
        const ack = await author.ask({ type: 'publish', id: op, channel: 'drawing_follow', op, data: op });
        assert.equal(ack.type, 'ack', ack.text);
      }
    };
    await draw(1, 10);
    const numbers = () => tail.stdout.split('\n').slice(0, -1).map((line) => JSON.parse(line).data);
    await until('the first are printed', () => numbers().length === 10);
    process.kill(cluster.pids[1], 'SIGKILL');
    await draw(11, 20);
    await until('all are printed', () => numbers().length === 20);
    assert.deepEqual(numbers(), Array.from({ length: 20 }, (_, i) => i + 1));
    await tail.stop('SIGINT');
    await author.close();
  });

  it('status explains the problem once, although two nodes report it', async () => {
    await until('ws2 is reported', async () =>
      (await tool('status', cluster.urls[0])).stdout.match(/^- ws2 does not answer/gm)?.length === 1);
    await until('the first node reports it as well', async () =>
      JSON.parse((await tool('status', cluster.urls[0], '--json')).stdout).problems
        .some((text) => text.startsWith('ws2 does not answer')));
  });

  it('--help teaches, --version names the version, a wrong command is refused with 2', async () => {
    const help = await tool('--help');
    assert.equal(help.code, 0);
    for (const command of ['node', 'dev', 'check', 'status', 'tail', 'draw', 'export', 'import', 'clear',
      'delete']) {
      assert.match(help.stdout, new RegExp(`\\b${command}\\b`));
      const own = await tool(command, '--help');
      assert.equal(own.code, 0);
      assert.ok(own.stdout.length > 200, `${command} --help teaches`);
    }
    assert.match((await tool('--version')).stdout, /\d+\.\d+\.\d+/);
    for (const args of [['fly'], ['node'], ['draw', cluster.urls[0]], ['dev', '--nodes', '0'], ['dev', '--nodes', 'x'],
      ['dev', '--data', '']]) {
      assert.equal((await tool(...args)).code, 2, args.join(' '));
    }
  });

  it('an unreachable node is a clear failure', async () => {
    const port = await freePort();
    const status = await tool('status', `http://127.0.0.1:${port}`);
    assert.equal(status.code, 1);
    assert.match(status.stderr, new RegExp(`${port}`));
  });
});

describe('inkmesh check', () => {
  it('accepts the repository\'s cluster.yaml', async () => {
    const { code, stdout, stderr } = await tool('check', path.join(projectRoot, 'cluster.yaml'));
    assert.equal(code, 0, stdout + stderr);
  });

  const good = ['nodes:', '  - id: ws1', '    client: 127.0.0.1:1', '    gossip: 127.0.0.1:2', '    mesh: 127.0.0.1:3',
    'replicas: 1', 'ack: 1'];
  const wrong = {
    'an unknown key': [[...good, 'replicass: 2'], 8, /replicass/],
    'a missing key': [good.filter((line) => !line.includes('mesh')), 2, /mesh/],
    'a number out of range': [good.map((line) => line.replace('replicas: 1', 'replicas: 99')), 6, /replicas/],
    'an ack that cannot be': [good.map((line) => line.replace('ack: 1', 'ack: 3')), 7, /ack/],
    'the same address twice': [good.map((line) => line.replace('127.0.0.1:2', '127.0.0.1:1')), 4, /127\.0\.0\.1:1/],
    'an id twice': [[...good.slice(0, 5), ...good.slice(1, 5).map((line) => line.replace(/1:(\d)/, '2:$1')), ...good.slice(5)], 6, /ws1/],
    'no YAML': [['nodes: [', '  - {'], 0, /./],
  };
  for (const [name, [lines, line, pattern]] of Object.entries(wrong)) {
    it(`refuses ${name} with file, line and key, exit 2`, async () => {
      const file = path.join(folder, 'wrong.yaml');
      await writeFile(file, `${lines.join('\n')}\n`);
      const { code, stdout, stderr } = await tool('check', file);
      assert.equal(code, 2, stdout + stderr);
      assert.match(stderr, pattern);
      assert.ok(stderr.includes(line > 0 ? `wrong.yaml:${line}:` : 'wrong.yaml:'), stderr);
      const node = await tool('node', '--config', file, '--node', 'ws1');
      assert.equal(node.code, 2);
    });
  }
});
