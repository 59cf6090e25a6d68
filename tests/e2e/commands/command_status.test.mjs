// inkmesh status as a gate for scripts, and the help that the commands give.
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { Cluster, inkmesh } from '../support/cluster.mjs';
import { Child, freePorts, run, until } from '../support/process.mjs';
import { deleteChannel, reloadAll } from '../support/waits.mjs';
import { serve } from './fixed_answer.mjs';

let cluster;
before(async () => {
  cluster = await Cluster.create({
    settings: { auth: 'none', insecure: 'true' }, timerScale: 10, withoutKeys: 'insecure: true must be a note, and no problem',
  });
  // All nodes advertise an address at which only the first one answers, as behind a sticky load balancer.
  const yaml = cluster.yaml.bind(cluster);
  cluster.yaml = (...given) => yaml(...given).replace(/client: (\S+)/g, `client: {listen: "$1", advertise: "${cluster.nodes[0].http}"}`);
  await cluster.writeConfig();
  for (const node of cluster.nodes) node.start();
  await cluster.ready();
});
after(() => cluster?.stop());

const status = (node, ...options) => run(inkmesh, ['status', node.http, ...options]);

it('a healthy cluster with chosen settings passes, through an address that leads to one node', async () => {
  const { code, stdout } = await status(cluster.nodes[0], '--wait', '60');
  assert.equal(code, 0, stdout);
  assert.match(stdout, /^No problems\. 3 of 3 nodes answered\.\n0 of 1 machine may be down, and 0 may be lost\. Each reboot.*\n\nNotes:\n- .*auth: none.*\n- .*insecure: true.*\n\nNODE .*\n(ws\d .*\n){3}$/);
});

it('a setting that needs a restart fails the gate, and waiting outlasts the restart of the asked node', async () => {
  const [node] = cluster.nodes;
  await deleteChannel(node, 'drawing_gone');
  cluster.settings.storage.commit_interval_ms = 7;
  await cluster.writeConfig();
  await reloadAll([node]);
  const waiting = new Child(inkmesh, ['status', node.http, '--wait', '120', '--json']);
  await until('it asks for the restart', () => /- ws1 needs a restart .*: storage\.commit_interval_ms\./.test(waiting.stderr));
  assert.equal((await status(cluster.nodes[1], '--check')).code, 4);
  await node.stop();
  await until('it misses the node', () => /No node listens there/.test(waiting.stderr));
  node.start();
  assert.equal((await waiting.exited).code, 0, waiting.stderr);
  const { verdict, nodes } = JSON.parse(waiting.stdout);
  assert.equal(verdict, 'ok');
  assert.deepEqual(nodes.map((each) => [each.id, each.state, each.status.deletions.channels]), cluster.nodes.map(({ id }) => [id, 'ready', 1]));
});

it('dead nodes fail the gate, and the plain command still ends with 0', async () => {
  const [node, ...others] = cluster.nodes;
  await Promise.all(others.map((other) => other.kill()));
  assert.notEqual((await status(node, '--check')).code, 0);
  await until('the problems are known', async () => (await status(node, '--check')).code === 4);
  const plain = await status(node);
  assert.equal(plain.code, 0);
  assert.match(plain.stdout, /^\d+ problems?\. 1 of 3 nodes answered\./);
  assert.equal((await status(others[0], '--check')).code, 5);
});

it('the commands show a way forward', async () => {
  assert.equal((await run(inkmesh, ['help'])).stdout, (await run(inkmesh, ['--help'])).stdout);
  const help = await run(inkmesh, ['help', 'status']);
  assert.deepEqual([help.code, help.stdout], [0, (await run(inkmesh, ['status', '--help'])).stdout]);
  const unknown = await run(inkmesh, ['help', 'fly']);
  assert.equal(unknown.code, 2);
  assert.match(unknown.stderr, /unknown command fly/);
  assert.match((await run(inkmesh, ['export'])).stderr, /CHANNEL is required\nExample: inkmesh export http:/);
  const [port] = await freePorts(1);
  for (const [command, ...rest] of [['status'], ['verify'], ['export', 'drawing_a']]) {
    const bare = await run(inkmesh, [command, ...rest]);
    assert.equal(bare.code, 2);
    assert.match(bare.stderr, /URL is required, such as http:/);
    const refused = await run(inkmesh, [command, `http://127.0.0.1:${port}`, ...rest]);
    assert.equal(refused.code, 1);
    assert.match(refused.stderr, /No node listens there/);
  }
});

it('an answer from something other than a working node is explained', async (t) => {
  for (const [httpStatus, body, explanation] of [
    [200, '<html>Welcome</html>', /this is not an inkmesh node/],
    [404, 'not found', /this is not an inkmesh node .*404/],
    [503, '<html>No server is available</html>', /503\. If this is a load balancer, it reaches no node/],
    [502, '{"message":"no upstream"}', /502 \(no upstream\)/],
  ]) {
    const { code, stderr } = await status({ http: await serve(t, httpStatus, body) });
    assert.equal(code, 1, stderr);
    assert.match(stderr, explanation);
  }
});
