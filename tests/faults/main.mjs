// scripts/faults: parses the options, runs the clusters and prints the results.
import { rm } from 'node:fs/promises';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { projectRoot } from '../e2e/support/cluster.mjs';
import { FAULTS } from './faults.mjs';
import { distribution } from './journal.mjs';
import { MISTAKES, STEPS } from './kubernetes/steps.mjs';
import { enterOwnNetwork, obstacleToLab, removeLeftovers } from './lab.mjs';
import { nodeIds, planRounds } from './plan.mjs';
import { PROCEDURES } from './procedures.mjs';
import { permanentFault } from './schedule.mjs';
import { SETUPS, describeSetup, drawSetup } from './setup.mjs';

const HELP = `Real faults on real processes

Starts a cluster of inkmesh nodes, each in its own network namespace and on its own small disk. Clients use it while an
operator follows the procedures of the manual, and faults come and go. The seed decides the set-up, the procedures and the
faults. Each procedure must end, and the promises in docs/reference/protocol.md must hold. Needs root.

  scripts/faults                              one run with 60 s of faults, seed 1
  scripts/faults --seed 7 --seconds 30        another seed, 30 s
  scripts/faults --minutes 60                 one run after the other, each with the next seed
  scripts/faults --setup production --procedures upgrade,replace
  scripts/faults --setup plain --procedures none --only kill,partition --at-once 1 --longest 3 --nodes 3 --minutes 10
                                              recovery times with one fault at a time
  scripts/faults --stay clock                 one permanent fault: the other nodes must make progress
  scripts/faults --stay all --seconds 15      each fault that can be permanent, one run after the other
  scripts/faults --steady --minutes 120       mixed load without faults: memory, descriptors and stores must stop growing
  scripts/faults --false-peer --minutes 30    one node sends well-formed but false messages: no node may crash or hang
  scripts/faults --kubernetes                 deploy/kubernetes by the rules of a StatefulSet: new addresses, lagging names

  --seed N        decides all that no other option sets (default 1)
  --seconds N     length of the faulty part of a run (default 60)
  --minutes N     repeat with the seeds N, N+1, ... for this time
  --setup NAME    production: as in docs/operating/production.md; plain: five nodes without tokens or a balancer
  --procedures A,B  what the operator does; none: only faults
  --nodes N       at the start, 2 to 9
  --replicas N    homes of a channel
  --at-once N     the most faults at a time, 1 to 3 (default 3)
  --longest N     the longest fault in seconds, 1 to 30 (default 30)
  --only A,B      use only these faults
  --stay FAULT    one permanent fault; all: each of them in turn
  --steady        one run of --minutes (default 120) in the production set-up. Takes only --seed and --out besides
  --false-peer    runs of a few seconds on loopback, without root. Takes only --seed, --minutes and --out besides
  --kubernetes    runs of some minutes. Takes only --seed, --minutes, --out and these three besides:
  --steps A,B     what happens to the StatefulSet; by default all steps but upgrade, in a random order
  --lag N         the longest time in seconds until a name has a pod's new address, 0 to 50 (default 30)
  --mistakes A,B  one run with each deliberate mistake, or with all: exits with 0 if each run finds its mistake
  --list          print all faults and procedures
  --out FOLDER    for history.jsonl, verdict.json, timeline.html and the logs of the nodes (default build/faults)
  --help          print this text

Several runs end with a table: how often each fault was tried, and how often it had an effect. Commands with different
seeds can run side by side.
Exits with 0 when all promises held, 1 when one was broken, 2 for invalid options, 3 when the harness failed, and 77 when
the machine does not allow network namespaces or mounts.
`;

const SKIPPED = 77;
/** A search gives up after the harness has failed in so many runs. */
const UNFINISHED_MAX = 10;

/** The options that each kind of run takes beside --minutes, --seed and --out. */
const MODES = { steady: [], 'false-peer': [], kubernetes: ['steps', 'lag', 'mistakes'] };

class UsageError extends Error {}

function whole(values, name, low, high) {
  const value = Number(values[name]);
  if (!Number.isInteger(value) || value < low || value > high) {
    throw new UsageError(`--${name} ${values[name]}: expected a whole number from ${low} to ${high}`);
  }
  return value;
}

function options() {
  const text = (value) => ({ type: 'string', ...(value === undefined ? {} : { default: value }) });
  const { values, tokens } = parseArgs({
    tokens: true,
    options: {
      seed: text('1'), seconds: text('60'), minutes: text(), nodes: text(), replicas: text(), 'at-once': text('3'), longest: text('30'),
      setup: text(), procedures: text(), only: text(), stay: text(), out: text(path.join(projectRoot, 'build/faults')),
      kubernetes: { type: 'boolean' }, steps: text(), lag: text('30'), mistakes: text(),
      steady: { type: 'boolean' }, 'false-peer': { type: 'boolean' }, list: { type: 'boolean' }, help: { type: 'boolean', short: 'h' },
    },
  });
  const mode = Object.keys(MODES).find((name) => values[name]);
  const unused = mode && tokens.find(({ name }) => ![mode, ...MODES[mode], 'minutes', 'seed', 'out', 'help'].includes(name));
  if (unused) throw new UsageError(`--${mode} does not take ${unused.rawName}`);
  const stray = !mode && tokens.find(({ name }) => MODES.kubernetes.includes(name));
  if (stray) throw new UsageError(`${stray.rawName} needs --kubernetes`);
  if (values.setup !== undefined && !SETUPS[values.setup]) throw new UsageError(`--setup ${values.setup}: expected production or plain`);
  const sizes = ['nodes', 'replicas'].filter((name) => values[name] !== undefined).map((name) => [name, whole(values, name, 2, 9)]);
  return {
    ...values,
    seed: whole(values, 'seed', 0, 2 ** 31),
    seconds: whole(values, 'seconds', 1, 300),
    minutes: values.minutes === undefined ? undefined : whole(values, 'minutes', 1, 10_000),
    settings: { ...SETUPS[values.setup], ...Object.fromEntries(sizes) },
    procedures: values.procedures?.split(',').map(procedureOf),
    steps: namesIn(STEPS, 'steps', values.steps),
    mistakes: values.mistakes === 'all' ? Object.keys(MISTAKES) : namesIn(MISTAKES, 'mistakes', values.mistakes),
    lag: whole(values, 'lag', 0, 50),
    longest: whole(values, 'longest', 1, 30),
    atOnce: whole(values, 'at-once', 1, 3),
    stay: values.stay === undefined ? undefined : permanentKinds(values.stay),
    kinds: kindsOf(values.only ? values.only.split(',') : Object.keys(FAULTS)),
  };
}

function namesIn(table, option, list) {
  const names = list?.split(',');
  const unknown = names?.find((name) => !Object.hasOwn(table, name));
  if (unknown !== undefined) throw new UsageError(`--${option} ${unknown}: expected one of ${Object.keys(table).join(', ')}`);
  return names;
}

/** Checks the names of faults. */
function kindsOf(names) {
  for (const name of names) {
    if (!FAULTS[name]) throw new UsageError(`unknown fault ${name}: scripts/faults --list prints all`);
  }
  return names;
}

function procedureOf(name) {
  if (!PROCEDURES[name]) throw new UsageError(`unknown procedure ${name}: scripts/faults --list prints all`);
  return name;
}

function permanentKinds(kind) {
  if (kind === 'all') return Object.keys(FAULTS).filter((name) => FAULTS[name].canBePermanent);
  kindsOf([kind]);
  if (!FAULTS[kind].canBePermanent) throw new UsageError(`--stay ${kind}: this fault cannot be permanent`);
  return [kind];
}

function print(line) {
  process.stdout.write(`${line}\n`);
}

/** Adds to `kinds` how often each kind was tried, and how often it had an effect. */
function countKinds(evidence, kinds = new Map()) {
  for (const { kind, hadEffect } of evidence) {
    const count = kinds.get(kind) ?? { times: 0, withEffect: 0 };
    ++count.times;
    if (hadEffect) ++count.withEffect;
    kinds.set(kind, count);
  }
  return kinds;
}

function reportTotals({ runs, failed, unfinished, published, acks, deliveries, violations, kinds, procedures }) {
  print('\nfault             tried    with effect');
  for (const [kind, { times, withEffect }] of [...kinds].sort()) print(`${kind.padEnd(16)} ${String(times).padStart(6)} ${String(withEffect).padStart(14)}`);
  print(`procedures that ended: ${[...new Set(procedures)].sort().map((name) => `${name} ${procedures.filter((other) => other === name).length}`).join(', ')}`);
  if (failed.length > 0) print(`failed seeds: ${failed.join(', ')}`);
  if (unfinished.length > 0) print(`seeds without a verdict, because the harness failed: ${unfinished.join(', ')}`);
  print(`${runs} runs, ${runs - failed.length} passed: ${published} strokes published, ${acks} acknowledgements, ${deliveries} deliveries, ${violations} promises broken`);
}

function report(verdict, folder) {
  print(`  ${verdict.published} strokes published, ${verdict.acks} acknowledgements, ${verdict.deliveries} deliveries, ` +
    `${verdict.complete_answers} complete histories`);
  print(`  acknowledged: ${Object.entries(verdict.writes).map(([kind, count]) => `${count} ${kind}`).join(', ')}`);
  if (verdict.backups) print(`  backups: ${Object.entries(verdict.backups).map(([outcome, count]) => `${count} ${outcome}`).join(', ')}`);
  for (const [kind, counts] of Object.entries(verdict.readers ?? {})) {
    print(`  ${kind} readers: ${Object.entries(counts).map(([name, count]) => `${count} ${name}`).join(', ')}`);
  }
  if (verdict.readers && !process.env.INKMESH_HTTPX_PYTHON) print('  httpx_stream readers: left out, because INKMESH_HTTPX_PYTHON is not set');
  for (const counts of verdict.blocked_clients ?? []) {
    const parts = Object.entries(counts).map(([transport, { acks, strokes }]) => `${acks} acks and ${strokes} strokes over ${transport}`);
    print(`  a library client with blocked WebSockets: ${parts.join(', ')}`);
  }
  const kinds = countKinds(verdict.evidence);
  print(`  faults: ${[...kinds].map(([kind, { times, withEffect }]) => `${kind} ${withEffect}/${times}`).join(', ')} (with effect/tried)`);
  for (const text of verdict.violations) print(`  BROKEN  ${text}`);
  print(`  ${verdict.passed ? 'every promise held' : `${verdict.violations.length} promises broken`}: ${folder}/timeline.html`);
}

const MEASURES = {
  death_to_ack: 'from a crash until a client of that node has an ack elsewhere',
  death_to_retries_acked: 'the same, until its publishes in flight have acks',
  restart_to_ready: 'from a restart until the node is ready',
  restart_to_level: 'from a restart until the node has all strokes',
  second_process_refused: 'from the start of a second process until it ends',
  gap_with_a_fault_that_stays: 'longest wait for an ack away from a permanent fault',
  healed_to_converged: 'from the end of a partition until all clients have converged',
};

function reportSamples(all) {
  print('\n                                                                         n     p50     p99     max  ms');
  for (const [measure, title] of Object.entries(MEASURES)) {
    const samples = all.get(measure) ?? [];
    if (samples.length === 0) continue;
    const { n, p50, p99, max } = distribution(samples);
    print(`${title.padEnd(68)} ${[n, p50, p99, max].map((value) => String(value).padStart(7)).join(' ')}`);
  }
}

function mayNeedRelease({ kubernetes, steps, steady, stay, procedures }) {
  if (kubernetes) return steps?.includes('upgrade');
  return !steady && !stay && (procedures?.includes('upgrade') ?? true);
}

async function main() {
  const wanted = options();
  if (wanted.help) {
    process.stdout.write(HELP);
    return 0;
  }
  if (wanted.list) {
    for (const [kind, { summary }] of Object.entries(FAULTS)) print(`${kind.padEnd(14)} ${summary}`);
    print('\nProcedures:');
    for (const [name, { summary }] of Object.entries(PROCEDURES)) print(`${name.padEnd(14)} ${summary}`);
    return 0;
  }
  if (wanted['false-peer']) return (await import('./false_peer/search.mjs')).search(wanted, print);
  const obstacle = await obstacleToLab();
  if (obstacle) {
    process.stderr.write(`scripts/faults: cannot run here: ${obstacle}\n`);
    return SKIPPED;
  }
  // A build may need the network.
  if (mayNeedRelease(wanted)) (await import('../compat/released.mjs')).providePrograms();
  await enterOwnNetwork();
  // Imported here because they need npm packages, which --help and --list do not.
  const [{ Run }, { PermanentFaultRun }, { SteadyRun }] = await Promise.all([import('./run.mjs'), import('./permanent.mjs'), import('./steady.mjs')]);
  await removeLeftovers();
  const untilMs = Date.now() + (wanted.minutes ?? 0) * 60_000;
  const samples = new Map();
  const totals = { runs: 0, failed: [], unfinished: [], procedures: [], published: 0, acks: 0, deliveries: 0, violations: 0, kinds: new Map() };
  let current;
  let interrupted = false;
  for (const signal of ['SIGINT', 'SIGTERM']) {
    process.on(signal, () => {
      interrupted = true;
      print(`\n${signal}`);
      leave(130);
    });
  }
  const leave = (code) => {
    const done = () => process.exit(code);
    (current ? current.clear() : Promise.resolve()).then(done, done);
  };
  process.on('uncaughtException', (error) => {
    process.stderr.write(`scripts/faults: ${error.stack}\n`);
    leave(3);
  });
  // After a signal, leave() ends the process.
  const verdictOf = (run) => (current = run).go().finally(() => interrupted && new Promise(() => {}));
  if (wanted.kubernetes) return (await import('./kubernetes/search.mjs')).search(wanted, verdictOf, print);
  if (wanted.steady) {
    const { seed, minutes = 120 } = wanted;
    const folder = path.join(wanted.out, `steady-${seed}`);
    await rm(folder, { recursive: true, force: true });
    print(`${minutes} minutes of mixed load: ${describeSetup(SETUPS.production)}`);
    const { passed, violations } = await verdictOf(new SteadyRun({ seed, folder, lengthMs: minutes * 60_000, print }));
    for (const text of violations) print(`BROKEN  ${text}`);
    print(`${passed ? 'steady' : 'FAILED'}: the samples are in ${folder}/history.jsonl`);
    return passed ? 0 : 1;
  }
  for (let n = 0; ; ++n) {
    const seed = wanted.seed + n;
    const stays = wanted.stay?.[n % wanted.stay.length];
    const settings = { ...drawSetup(seed), ...wanted.settings };
    const ids = nodeIds(settings.nodes);
    const lengthMs = wanted.seconds * 1000;
    const rounds = stays ? [{ ids, faults: [permanentFault({ seed, ids, kind: stays })] }] : planRounds({
      seed, settings, procedures: wanted.procedures, kinds: wanted.kinds, lengthMs, atOnce: wanted.atOnce, longestMs: wanted.longest * 1000,
    });
    const folder = path.join(wanted.out, stays ? `stay-${stays}-${seed}` : `seed-${seed}`);
    await rm(folder, { recursive: true, force: true });
    print(`seed ${seed}: ${describeSetup(settings)}; ${stays ? `${stays} permanently` : `${rounds.length} rounds`}, ${wanted.seconds} s`);
    let verdict;
    try {
      verdict = await verdictOf(new (stays ? PermanentFaultRun : Run)({ seed, rounds, settings, folder, lengthMs, print }));
    } catch (error) {
      if (!wanted.minutes) throw error;
      print(`  THE HARNESS FAILED  ${error.stack}`);
      if (totals.unfinished.push(seed) === UNFINISHED_MAX || Date.now() >= untilMs) break;
      continue;
    }
    report(verdict, folder);
    ++totals.runs;
    if (!verdict.passed) totals.failed.push(seed);
    if (wanted.minutes) print(`  ${totals.runs} runs, ${totals.failed.length} failed, ${Math.max(0, Math.ceil((untilMs - Date.now()) / 60_000))} minutes left`);
    totals.procedures.push(...verdict.procedures);
    for (const count of ['published', 'acks', 'deliveries']) totals[count] += verdict[count];
    totals.violations += verdict.violations.length;
    countKinds(verdict.evidence, totals.kinds);
    for (const [measure, values] of Object.entries(verdict.samples)) {
      samples.set(measure, [...(samples.get(measure) ?? []), ...values]);
    }
    if (Date.now() >= untilMs && n + 1 >= (wanted.stay?.length ?? 1)) break;
  }
  if (totals.runs > 1 || wanted.minutes) reportTotals(totals);
  reportSamples(samples);
  if (totals.failed.length > 0) return 1;
  return totals.unfinished.length > 0 ? 3 : 0;
}

try {
  process.exit(await main());
} catch (error) {
  const isUsage = error instanceof UsageError || error.code?.startsWith?.('ERR_PARSE_ARGS');
  process.stderr.write(`scripts/faults: ${isUsage ? `${error.message}\nscripts/faults --help explains the options.` : error.stack}\n`);
  process.exit(isUsage ? 2 : 3);
}
