// `inkmesh restore FOLDER URL` and `inkmesh retire`, with faults in the middle. Both last less than a second, so scheduled faults rarely
// begin while they run. The command is therefore paused at a random moment, and continues once an aimed fault has begun.
import { existsSync } from 'node:fs';
import { readFile, stat } from 'node:fs/promises';
import path from 'node:path';
import { sleep } from '../e2e/support/process.mjs';
import { Stuck, eventually } from './operator.mjs';

/** The moment of an interruption, in the number of times that the command has waited for an answer or a disk. Other load does not change it. */
const WAITS = [3, 50];
const POLL_MS = 2;
const RETRY_MS = 500;
const STORE_FILES = ['data.mdb', 'journal.0', 'journal.1'];

/** What can happen to a paused command. Each function returns once the command has been killed or may continue. */
const INTERRUPTIONS = {
  killed: (operator, command) => command.stop('SIGKILL'),
  faults: (operator) => operator.strike(operator.injector.drawAimed(operator.random)),
  async power_cut({ world }, command, server) {
    await server.cutPower([command]);
    await world.lab.mount(server.id);
  },
  async full_disk(operator, command, server) {
    await server.fillDisk();
    operator.expectFaults(command.result.then(() => server.freeDisk()));
  },
};
const FATAL = ['killed', 'power_cut'];

/** 0 once the process has ended. */
async function waitsOf({ pid }) {
  const status = await readFile(`/proc/${pid}/status`, 'utf8').catch(() => '');
  return Number(/^voluntary_ctxt_switches:\s+(\d+)/m.exec(status)?.[1] ?? 0);
}

/** Returns whether the command was still running. */
async function interrupt(operator, command, { name, interruption, server }) {
  const { random, injector } = operator;
  const waits = random.whole(...WAITS);
  let seen = 0;
  while (command.running && (seen = Math.max(seen, await waitsOf(command))) < waits) await sleep(POLL_MS);
  const hadEffect = command.process.kill('SIGSTOP');
  injector.evidence.push({ kind: `${name}_${interruption}`, about: `after ${seen} waits`, hadEffect });
  if (!hadEffect) return false;
  injector.report(`inkmesh ${name} after ${seen} waits: ${interruption}`);
  try {
    await INTERRUPTIONS[interruption](operator, command, server);
  } finally {
    command.process.kill('SIGCONT');
  }
  return true;
}

/**
 * Repeats a command until it passes. It may fail with exit code 1 during faults, but its first call after them must pass. Each of the
 * first calls meets one of the `interruptions`. `isOver(result)` checks the folder after a failed call, and tells whether nothing is left to do.
 */
export async function insist(operator, { args, server, interruptions, isOver }) {
  for (let call = 0; ; ++call) {
    const { isCalm } = operator;
    const [name, ...rest] = args();
    const command = operator.launch([name, ...rest], server);
    const interruption = interruptions[call];
    const wasInterrupted = interruption && (await interrupt(operator, command, { name, interruption, server }));
    const result = await command.result;
    const { code, signal, output } = result;
    if (code === 0) return operator.injector.report(output.split('\n').find((line) => /(gave|needed) /.test(line)) ?? `inkmesh ${name} has ended`);
    const isExcused = code === 1 ? wasInterrupted || !isCalm : wasInterrupted && FATAL.includes(interruption) && signal === 'SIGKILL';
    const when = isCalm && !wasInterrupted ? 'without any fault' : 'during a fault';
    if (!isExcused) throw new Stuck(`inkmesh ${name} ${rest.join(' ')} ended with ${code ?? signal} ${when}: ${output}`);
    if (await isOver(result)) return undefined;
    await sleep(RETRY_MS);
  }
}

const storeFilesIn = (folder) => STORE_FILES.filter((name) => existsSync(path.join(folder, name)));

/** The names, sizes and modification times. */
async function describeFiles(folder) {
  const describe = async (name) => {
    const { size, mtimeMs } = await stat(path.join(folder, name));
    return `${name} ${size} ${mtimeMs}`;
  };
  return (await Promise.all(storeFilesIn(folder).map(describe))).join(', ');
}

export async function restoreFolder(operator, folder, options = []) {
  const { world, random } = operator;
  const before = await describeFiles(folder);
  await operator.step(`restore ${folder}`);
  await insist(operator, {
    // Without tokens, only the admin addresses take a restore from another machine.
    args: () => ['restore', folder, world.settings.tokens ? operator.url : random.pick(world.members).admin, ...options],
    interruptions: random.pick([['killed', 'faults'], ['faults']]),
    isOver: () => false,
  });
  const after = await describeFiles(folder);
  if (after !== before) world.checker.violation(`inkmesh restore has changed its folder from ${before} to ${after}`);
}

/** On the removed server, whose cluster file gives the command its address and token. */
export async function retire(operator, host) {
  const { world, random } = operator;
  // The command disables the node's service, which the harness plays.
  await operator.at(host, 'retire', async () => {
    await host.started();
    host.enabled = false;
  });
  const wasRunning = host.running;
  const accident = random.pick(wasRunning ? ['killed'] : ['killed', 'power_cut', 'full_disk']);
  let files = storeFilesIn(host.dataFolder);
  let wasKilled = false;
  await insist(operator, {
    // The machines of the lab see each other's disks.
    args: () => ['retire', '--config', host.configFile, '--node', host.id],
    server: host,
    interruptions: random.pick([[accident, 'faults'], ['faults']]),
    isOver({ signal, output }) {
      wasKilled ||= Boolean(signal);
      const erased = files.filter((name) => !storeFilesIn(host.dataFolder).includes(name));
      // A killed command may have had its proof, which the audit then confirms.
      if (!signal && erased.length > 0) world.checker.violation(`inkmesh retire has failed, but erased ${erased} of ${host.id}: ${output}`);
      files = storeFilesIn(host.dataFolder);
      return files.length === 0;
    },
  });
  const left = storeFilesIn(host.dataFolder);
  if (left.length > 0) world.checker.violation(`${host.id} is retired, but still has ${left}`);
  await eventually(`the retired ${host.id} has stopped`, () => !host.running);
  // After a killed command, the next one may send a second SIGTERM, which ends the node at once.
  if (wasRunning && !(wasKilled && host.child.exit.signal === 'SIGTERM')) await world.stopGracefully(host);
}
