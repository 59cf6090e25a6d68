// compose.yaml with real containers, as a newcomer uses it. It compiles the program, so only `.ci/run --all` runs it.
// INKMESH_COMPOSE="docker compose" tests Docker instead of Podman. Exits with status 77 where containers cannot run.
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, it } from 'node:test';
import { BoardWindow, allHold } from '../e2e/support/board.mjs';
import { launch } from '../e2e/support/browser.mjs';
import { httpGet, projectRoot } from '../e2e/support/cluster.mjs';
import { run, until } from '../e2e/support/process.mjs';

const BALANCER = 'http://127.0.0.1:8090';
const BUILD_MS = 3_600_000;
const COMMAND_MS = 300_000;
const [program, ...words] = (process.env.INKMESH_COMPOSE ?? 'podman-compose').split(' ');
const engine = path.basename(program).startsWith('docker') ? 'docker' : 'podman';

const [, debian] = /^ARG DEBIAN=(.*)/m.exec(await readFile(path.join(projectRoot, 'deploy/compose/Containerfile'), 'utf8'));
for (const [command, ...args] of [[program, ...words, 'version'], [engine, 'run', '--rm', debian, 'true']]) {
  const { code, stderr } = await run(command, args, { timeoutMs: COMMAND_MS });
  if (code === 0) continue;
  console.log(`Skipped: \`${command} ${args.join(' ')}\` fails here: ${stderr.trim()}`);
  process.exit(77);
}

/**
 * Runs a command of Compose, in a project that shares no volume with that of a developer. Returns its standard output.
 * @param {string} line
 */
async function compose(line, timeoutMs = COMMAND_MS) {
  const args = [...words, '-p', 'inkmesh-test', ...line.split(' ')];
  const { code, stdout, stderr } = await run(program, args, { cwd: projectRoot, timeoutMs });
  // Debian 12's podman-compose only prints the exit code of a failed build.
  const hasFailed = code !== 0 || (line === 'build' && /^exit code: [1-9]/m.test(stderr));
  assert.ok(!hasFailed, `${line}: ${(stdout + stderr).slice(-5_000)}`);
  return stdout;
}

async function becomesHealthy() {
  const output = await compose('exec -T ws1 inkmesh status http://balancer:8090 --wait 120');
  assert.match(output, /No problems/, output);
  assert.equal((await httpGet(`${BALANCER}/readyz`)).status, 200);
}

async function up() {
  await compose('up -d');
  await until('the balancer reaches a node', async () => (await httpGet(`${BALANCER}/readyz`)).status === 200);
  await becomesHealthy();
}

let browser;
const hosts = new Set();

async function openBoard() {
  const window = await BoardWindow.lean(browser);
  for (const event of ['request', 'websocket']) window.page.on(event, (each) => hosts.add(new URL(each.url()).host));
  return window.show(BALANCER, 'demo');
}

before(async () => {
  await compose('build', BUILD_MS);
  await compose('down -v');
  browser = await launch();
});
after(async () => {
  await browser?.close();
  await compose('down -v');
});

it('two windows draw while a node stops and returns, and the drawing survives down and up', async () => {
  await up();
  const windows = [await openBoard(), await openBoard()];
  await windows[0].draw('r', [300, 300], [400, 400]);
  await allHold(windows, 1);

  // The balancer now passes every request to the node without a window.
  const mesh = await browser.newPage();
  await mesh.goto(`${BALANCER}/mesh`);
  await mesh.getByText('All 3 nodes answer').waitFor();
  await mesh.close();

  const { node } = await windows[1].state();
  await compose(`stop ${node}`);
  await windows[1].draw('o', [500, 300], [600, 400]);
  const scene = await allHold(windows, 2);
  assert.notEqual((await windows[1].state()).node, node);
  await compose(`start ${node}`);
  await becomesHealthy();
  for (const window of windows) await window.leave();

  await compose('down');
  await up();
  assert.deepEqual(await allHold([await openBoard()], 2), scene);
  assert.deepEqual([...hosts].filter(Boolean), [new URL(BALANCER).host]);
});
