// One run: clients use a cluster while the operator and the faults of each round act on it. Then the final checks run.
import { mkdir, copyFile, readdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { inkmeshReleased } from '../compat/released.mjs';
import { inkmesh } from '../e2e/support/cluster.mjs';
import { sleep, until } from '../e2e/support/process.mjs';
import { Access } from './access.mjs';
import { Chromium } from './chromium.mjs';
import { FaultChecker, Drawer } from './clients.mjs';
import { FAULTS } from './faults.mjs';
import { HttpxSources } from './httpx_sources.mjs';
import { Injector } from './injector.mjs';
import { Journal } from './journal.mjs';
import { Lab } from './lab.mjs';
import { buildShim } from './host.mjs';
import { restoreFolder } from './merges.mjs';
import { Operator, Stuck } from './operator.mjs';
import { PROCEDURES } from './procedures.mjs';
import { Random } from './random.mjs';
import { World } from './world.mjs';
import { writeTimeline } from './timeline.mjs';
import { Backups } from './workloads/backups.mjs';
import { Documents } from './workloads/documents.mjs';
import { Feed } from './workloads/feed.mjs';
import { Notes } from './workloads/notes.mjs';
import { Readers } from './workloads/readers.mjs';
import { Removals } from './workloads/removals.mjs';
import { Revocations } from './workloads/revocations.mjs';
import { everywhere } from './workloads/workload.mjs';

const WARM_UP_MS = 2_000;
/** It only ends a run that has failed. */
const CONVERGE_MS = 180_000;
const ASK_MS = 1_000;
const CHANNELS = 4;
const DRAWERS = 5;
const STROKE = { everyMs: 300, bytes: 4_000 };
/** The operator's longest pause between two steps, as a share of the round. */
const PAUSE_SHARE = 0.25;
/** The index of the first restored node's address in the lab. */
const RESTORED_PLACE = 40;
/** After the loss of all disks, the other runs restore each node before its first start. */
const RUNNING_RESTORE_SHARE = 0.75;

export class Run {
  constructor({ seed, rounds, settings, folder, lengthMs, print }) {
    Object.assign(this, { seed, rounds, settings, folder, lengthMs, print });
    this.ids = [...new Set(rounds.flatMap(({ ids }) => ids))];
    this.procedures = []; // those that have ended
    this.channels = Array.from({ length: CHANNELS }, (_, i) => `drawing_${seed}_${i}`);
    this.evidence = [];
  }

  async startCluster() {
    await mkdir(this.folder, { recursive: true });
    this.lab = await Lab.create(this.ids);
    this.journal = new Journal(path.join(this.folder, 'history.jsonl'));
    this.journal.note('run', { seed: this.seed, nodes: this.ids, settings: this.settings, length_ms: this.lengthMs, began: new Date() });
    this.checker = new FaultChecker({ ack: this.settings.ack, journal: this.journal });
    const shim = await buildShim(this.lab.folder);
    const program = this.rounds[0].procedure === 'upgrade' ? inkmeshReleased : inkmesh;
    this.world = new World({
      lab: this.lab, ids: this.ids, shim, journal: this.journal, checker: this.checker, settings: this.settings, program,
      access: await Access.create(this.lab, this.settings),
    });
    await this.world.start();
    this.operator = this.#newOperator(new Random(this.seed ^ 0x09e7));
    await this.operator.status();
  }

  #newOperator(random) {
    const { world, evidence, rounds } = this;
    const report = (text) => this.print(`  ${this.clock()}  ${text}`);
    return new Operator(world, random, new Injector({ world, evidence, report, kinds: rounds[0].kinds }));
  }

  clock() {
    return `${(this.journal.nowMs / 1000).toFixed(1).padStart(6)} s`;
  }

  async prepare() {
    await this.startCluster();
    const random = new Random(this.seed ^ 0x5eed);
    for (let i = 0; i < DRAWERS; ++i) {
      // One client in five only reads.
      const drawer = new Drawer({
        world: this.world, name: `d${i}`, start: i,
        channels: random.shuffled(this.channels).slice(0, 2), everyMs: i % 5 === 4 ? 0 : STROKE.everyMs,
        bytes: STROKE.bytes, random: new Random(this.seed * 1000 + i),
      });
      drawer.draw();
      this.world.drawers.push(drawer);
    }
    await sleep(WARM_UP_MS);
  }

  async runFaults() {
    const { world } = this;
    const random = new Random(this.seed ^ 0x10ad);
    this.chromium = new Chromium();
    await this.chromium.start(world);
    if (process.env.INKMESH_HTTPX_PYTHON) this.httpx = new HttpxSources(process.env.INKMESH_HTTPX_PYTHON, world);
    this.readers = new Readers(world, new Random(this.seed ^ 0x55e), this.chromium, this.httpx);
    world.readers = this.readers;
    const notes = new Notes(world, random);
    this.removals = new Removals(world, random);
    this.workloads = [this.readers, notes, new Feed(world, random, notes.notes), this.removals, new Documents(world, random)];
    if (this.settings.tokens) this.workloads.push(new Revocations(world, random));
    this.backups = new Backups(world, new Random(this.seed ^ 0xbac));
    this.workloads.push(this.backups);
    world.workloads = this.workloads;
    for (const workload of this.workloads) workload.start();
    this.readHistories();
    for (const round of this.rounds) await this.runRound(round);
    await Promise.all(this.workloads.map((workload) => workload.finish()));
    await this.audit();
  }

  /** A round starts and ends with a healthy cluster, so each one may lose a disk. */
  async runRound(round) {
    const { world, operator, journal } = this;
    const { procedure, nodes, faults } = round;
    for (const fault of faults) await FAULTS[fault.kind].beforeRound?.(world, fault);
    const bar = { kind: 'operator', about: [procedure, ...nodes].join(' '), hosts: nodes, fromMs: journal.nowMs };
    journal.faults.push(bar);
    journal.note('round', { procedure, nodes });
    this.print(`  ${this.clock()}  PROCEDURE ${bar.about}`);
    const hosts = nodes.map((id) => world.host(id));
    const prepared = await PROCEDURES[procedure].beforeFaults?.(operator, hosts);
    operator.pauseMs = round.lengthMs * PAUSE_SHARE;
    operator.expectFaults(operator.injector.follow(round));
    const losesDisk = faults.some(({ kind }) => FAULTS[kind].losesDisk);
    try {
      await PROCEDURES[procedure].run(operator, hosts, { ...round, ...prepared, losesDisk });
    } finally {
      await operator.calm;
    }
    for (const fault of faults.filter(({ drawn }) => drawn)) await FAULTS[fault.kind].afterRound?.(world, fault, operator);
    await operator.status();
    await everywhere(world.members, 'no warning of lost disks is left', async (host) => !(await host.status()).disk_loss);
    bar.toMs = journal.nowMs;
    this.procedures.push(procedure);
    await this.audit();
    for (const host of world.hosts) host.wentBack = false;
  }

  audit() {
    return Promise.all(this.workloads.map((workload) => workload.audit?.(this.world.members)));
  }

  /** Reads a history every second, until the final checks. */
  async readHistories() {
    const random = new Random(this.seed ^ 0xa5c);
    while (this.faultsOverMs === undefined && !this.world.stopping) {
      const host = random.pick(this.world.members);
      if (host.running && !host.paused) await this.world.readHistory(host, random.pick(this.channels));
      await sleep(ASK_MS);
    }
  }

  /** After all faults, every node and every client must converge. */
  async converge() {
    const { world, checker, journal } = this;
    const fromMs = journal.nowMs;
    journal.note('faults_over');
    this.faultsOverMs = fromMs;
    for (const drawer of world.drawers) drawer.stopDrawing();
    const attempt = async (what, probe) => {
      try {
        await until(what, probe, CONVERGE_MS, 50);
      } catch (error) {
        checker.violation(`after all faults: ${error.message}`);
      }
    };
    await attempt('every node ready', async () => (await Promise.all(world.members.map((host) => host.isReady()))).every(Boolean));
    await attempt('every stroke acknowledged', () => world.drawers.every((drawer) => drawer.outbox.size === 0));
    await this.finish(world.members);
    this.convergedMs = journal.nowMs - fromMs;
    await this.checkStores(world.members, Math.min(this.settings.replicas, world.members.length));
  }

  async finish(hosts) {
    try {
      const { histories, ...figures } = await this.checker.finish(hosts, { timeoutMs: CONVERGE_MS, copiesMax: this.ids.length });
      this.figures = figures;
    } catch (error) {
      this.journal.note('unmet', { text: error.message });
    }
  }

  /** Cuts all links, so that each node can answer only from its own store, and counts the copies. */
  async checkStores(hosts, homes) {
    const { world, checker, lab } = this;
    let missing = [];
    for (const endMs = Date.now() + CONVERGE_MS; Date.now() < endMs;) {
      const addresses = world.hosts.map((host) => host.address);
      await Promise.all(hosts.map((host) => lab.filter(host.id, { drop: addresses.filter((a) => a !== host.address) })));
      await sleep(3_000);
      const own = await this.ownStrokes(hosts).catch((error) => error);
      await Promise.all(hosts.map((host) => lab.filter(host.id, {})));
      // A node may find damage in its store only now, and end. It then starts on an empty disk.
      missing = own instanceof Error ? [own.message] : checker.replicas(own, homes);
      if (missing.length === 0) return;
      await sleep(5_000); // replication may still be running
    }
    checker.violation(`${missing.length} acknowledged strokes are in fewer than ${homes} stores: ${missing.slice(0, 3).join('; ')}`);
  }

  /** node -> channel -> strokes in its own store. */
  async ownStrokes(hosts) {
    const own = new Map();
    for (const host of hosts) {
      own.set(host.id, new Map());
      for (const channel of this.checker.channels) own.get(host.id).set(channel, (await host.history(channel)).strokes);
    }
    return own;
  }

  /** Destroys all machines, restores a backup on new ones, and audits what was acknowledged before that backup began. */
  async restoreEverything({ folder, began, beganMs }) {
    const { lab, journal, checker, world: lost } = this;
    const random = new Random(this.seed ^ 0xd15a);
    const ids = Array.from({ length: Math.max(this.settings.replicas, random.whole(2, 4)) }, (_, i) => `new${i + 1}`);
    const isRunning = random.next() < RUNNING_RESTORE_SHARE;
    this.print(`  ${this.clock()}  ALL DISKS ARE LOST: ${ids.length} new, ${isRunning ? 'running' : 'stopped'} nodes get the backup of ${(beganMs / 1000).toFixed(1)} s`);
    journal.note('restore', { nodes: ids, backup_ms: beganMs, running: isRunning });
    for (const [i, id] of ids.entries()) await lab.place(id, RESTORED_PLACE + i);
    // The certificate does not name the new addresses.
    const settings = { ...this.settings, nodes: ids.length, tls: false, balancer: false, ackZones: 0, init: false };
    this.world = new World({ lab, ids, shim: lost.hosts[0].shim, journal, checker, settings, program: inkmesh, access: lost.access });
    this.ids = [...this.ids, ...ids];
    await lost.stop();
    await Promise.all(lost.ids.map((id) => lab.displace(id)));
    checker.restoredTo = began;
    const operator = this.#newOperator(random);
    if (isRunning) {
      for (const host of this.world.hosts) host.lostAt = checker.tick();
      await this.world.start();
      await restoreFolder(operator, folder, ['--yes']);
      await operator.calm;
    } else {
      await this.world.start(async ({ id, configFile }) => {
        const { code, output } = await operator.inkmesh(['restore', folder, '--config', configFile, '--node', id]);
        if (code !== 0) throw new Stuck(`inkmesh restore failed for ${id} (exit code ${code}): ${output}`);
      });
    }
    await operator.status();
    await Promise.all(this.workloads.map((workload) => workload.auditRestored(this.world.members)));
    journal.note('restored');
  }

  verdict() {
    const { checker, journal } = this;
    return {
      seed: this.seed,
      settings: this.settings,
      procedures: this.procedures,
      writes: checker.writes,
      backups: this.backups?.outcomes,
      readers: this.readers?.counts,
      blocked_clients: this.removals?.blocked?.map(({ counts }) => counts),
      passed: checker.violations.length === 0,
      violations: checker.violations,
      published: checker.publishes.size,
      acks: checker.acks,
      deliveries: checker.deliveries,
      complete_answers: checker.completes,
      ...this.figures,
      harness_late_ms_max: journal.lateMsMax,
      converged_ms: this.convergedMs,
      evidence: this.evidence,
      samples: Object.fromEntries(journal.samples),
    };
  }

  async exercise() {
    await this.runFaults();
    await this.converge();
    if (this.backups) await this.restoreEverything(this.backups.kept);
  }

  /** The whole run. Always removes its namespaces and mounts. */
  async go() {
    try {
      this.preparing = this.prepare();
      await this.preparing;
      await this.exercise();
      return this.verdict();
    } catch (error) {
      if (!(error instanceof Stuck)) throw error;
      const statuses = await Promise.all(this.world.hosts.map((host) => host.status().catch(({ message }) => message)));
      this.checker.violation(error.message, { statuses });
      return this.verdict();
    } finally {
      await this.clear();
    }
  }

  /** Cleans up once: at the end of the run, after a failure or on Ctrl-C. */
  clear() {
    this.clearing ??= this.#clear();
    return this.clearing;
  }
  async #clear() {
    await this.preparing?.catch(() => {}); // go() reports the error; wait, because a half-finished setup cannot be removed
    await this.world?.stop();
    await this.chromium?.stop();
    await this.httpx?.stop();
    if (this.journal) {
      await writeTimeline(path.join(this.folder, 'timeline.html'), this);
      await this.journal.end();
      await writeFile(path.join(this.folder, 'verdict.json'), `${JSON.stringify(this.verdict(), null, 1)}\n`);
    }
    for (const name of this.lab ? await readdir(this.lab.folder) : []) {
      if (/\.(log|yaml)$/.test(name)) await copyFile(path.join(this.lab.folder, name), path.join(this.folder, name));
    }
    await this.lab?.remove();
  }
}
