// One run: clients draw on a cluster while the faults of the seed come and go. Then all faults end, and the final checks run.
import { mkdir, copyFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { sleep, until } from '../e2e/support/process.mjs';
import { FaultChecker, Drawer } from './clients.mjs';
import { Journal } from './journal.mjs';
import { Lab } from './lab.mjs';
import { buildShim } from './host.mjs';
import { Random } from './random.mjs';
import { World } from './world.mjs';
import { writeTimeline } from './timeline.mjs';

const WARM_UP_MS = 2_000;
/** It only ends a run that has failed. */
const CONVERGE_MS = 180_000;
const ASK_MS = 1_000;
const CHANNELS = 4;

export class Run {
  constructor({ seed, nodes, faults, settings, folder, lengthMs, print, drawers = 2 * nodes, stroke = {} }) {
    Object.assign(this, { seed, faults, settings, folder, lengthMs, print });
    this.ids = Array.from({ length: nodes }, (_, i) => `ws${i + 1}`);
    this.drawerCount = drawers;
    this.stroke = { everyMs: 70, bytes: 16_000, ...stroke };
    this.channels = Array.from({ length: CHANNELS }, (_, i) => `drawing_${seed}_${i}`);
    this.evidence = [];
  }

  async prepare() {
    await mkdir(this.folder, { recursive: true });
    this.lab = await Lab.create(this.ids);
    this.journal = new Journal(path.join(this.folder, 'history.jsonl'));
    this.journal.note('run', { seed: this.seed, nodes: this.ids, settings: this.settings, length_ms: this.lengthMs });
    this.checker = new FaultChecker({ ack: this.settings.ack, journal: this.journal });
    const shim = await buildShim(this.lab.folder);
    this.world = new World({
      lab: this.lab, ids: this.ids, shim, journal: this.journal, checker: this.checker, settings: this.settings,
    });
    await this.world.start();
    const random = new Random(this.seed ^ 0x5eed);
    for (let i = 0; i < this.drawerCount; ++i) {
      // One client in five only reads.
      const drawer = new Drawer({
        urls: this.world.urls, name: `d${i}`, start: i, checker: this.checker, journal: this.journal,
        channels: random.shuffled(this.channels).slice(0, 2), everyMs: i % 5 === 4 ? 0 : this.stroke.everyMs,
        bytes: this.stroke.bytes, random: new Random(this.seed * 1000 + i),
      });
      drawer.draw();
      this.world.drawers.push(drawer);
    }
    await sleep(WARM_UP_MS);
  }

  /** Begins and ends each fault at its time. */
  async runFaults() {
    const began = Date.now();
    const errors = [];
    await Promise.all([this.readHistories(began), ...this.faults.map(async (fault) => {
      try {
        await sleep(Math.max(0, began + fault.atMs - Date.now()));
        await this.world.begin(fault);
        this.print(`  ${this.clock()}  ${fault.drawn.kind} ${fault.drawn.about} for ${(fault.forMs / 1000).toFixed(1)} s`);
        await sleep(fault.forMs);
        const evidence = await this.world.heal(fault);
        this.evidence.push({ kind: fault.kind, about: fault.drawn.about, ...evidence });
      } catch (error) {
        errors.push(new Error(`fault ${fault.id}, ${fault.kind}: ${error.message}`, { cause: error }));
      }
    })]);
    if (errors.length > 0) throw errors[0];
    const left = began + this.lengthMs - Date.now();
    if (left > 0) await sleep(left);
  }

  clock() {
    return `${(this.journal.nowMs / 1000).toFixed(1).padStart(6)} s`;
  }

  /** Reads a history every second. A complete one must have all strokes that were acknowledged before. */
  async readHistories(began) {
    const random = new Random(this.seed ^ 0xa5c);
    while (Date.now() < began + this.lengthMs) {
      await sleep(ASK_MS);
      const host = random.pick(this.world.hosts);
      const channel = random.pick(this.channels);
      if (!host.running || host.paused) continue;
      const acked = this.checker.ackedSoFar(channel);
      try {
        const { cursor, complete } = await host.history(channel);
        this.journal.note('asked', { node: host.id, channel, complete });
        if (complete) this.checker.complete(`GET at ${host.id} of ${channel}`, cursor, acked);
      } catch (error) {
        this.journal.note('asked', { node: host.id, channel, failed: error.message }); // the node may be killed at any moment
      }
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
    await attempt('every node ready', async () => (await Promise.all(world.hosts.map((host) => host.isReady()))).every(Boolean));
    await attempt('every stroke acknowledged', () => world.drawers.every((drawer) => drawer.outbox.size === 0));
    await this.finish(world.hosts);
    this.convergedMs = journal.nowMs - fromMs;
    await this.checkStores(world.hosts, Math.min(this.settings.replicas, this.ids.length));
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

  verdict() {
    const { checker, journal } = this;
    return {
      seed: this.seed,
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

  /** The whole run. Always removes its namespaces and mounts. */
  async go() {
    try {
      this.preparing = this.prepare();
      await this.preparing;
      await this.runFaults();
      await this.converge();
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
    if (this.journal) {
      await writeTimeline(path.join(this.folder, 'timeline.html'), this);
      await this.journal.end();
      await writeFile(path.join(this.folder, 'verdict.json'), `${JSON.stringify(this.verdict(), null, 1)}\n`);
    }
    for (const host of this.world?.hosts ?? []) {
      await copyFile(host.logFile, path.join(this.folder, `${host.id}.log`)).catch(() => {});
    }
    await this.lab?.remove();
  }
}
