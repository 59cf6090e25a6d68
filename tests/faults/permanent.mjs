// A run with one permanent fault. Clients of the other nodes must make progress, and no acknowledged stroke may be missing
// on the other nodes.
import { sleep, until } from '../e2e/support/process.mjs';
import { FAULTS } from './faults.mjs';
import { Run } from './run.mjs';

const GRACE_MS = 4_000; // until the other nodes notice the fault
const ACKS_MIN = 20; // for each client after that

export class PermanentFaultRun extends Run {
  get fault() {
    return this.rounds[0].faults[0];
  }
  /** The nodes without the fault. */
  get rest() {
    const affected = FAULTS[this.fault.kind].hosts(this.fault);
    return this.world.hosts.filter((host) => !affected.includes(host.id));
  }

  /** Half of the clients use only the other nodes. The rest use all nodes. */
  async runFaults() {
    const { world, journal, fault, checker } = this;
    checker.hasPermanentFault = true;
    const unaffected = world.drawers.filter((_, i) => i % 2 === 0);
    for (const drawer of unaffected) drawer.moveTo(this.rest.map((host) => host.ws));
    await sleep(fault.atMs);
    await world.begin(fault);
    this.print(`  ${this.clock()}  ${fault.kind} ${fault.drawn.about}, permanently`);
    await sleep(GRACE_MS);
    for (const drawer of world.drawers) drawer.resetWaits();
    journal.lateMsMax = 0;
    const authors = new Map(unaffected.filter(({ everyMs }) => everyMs > 0).map((drawer) => [drawer, drawer.ackCount]));
    this.readHistories();
    await sleep(this.lengthMs);
    for (const drawer of authors.keys()) journal.measured('gap_with_a_fault_that_stays', drawer.waitedMs, { client: drawer.name });
    for (const [drawer, before] of authors) {
      await until(`${ACKS_MIN} acks`, () => drawer.ackCount >= before + ACKS_MIN)
        .catch((error) => checker.violation(`${drawer.name} used only nodes without ${fault.drawn.about}: ${error.message}`));
    }
  }

  /** All clients move to the other nodes, which must converge while the fault is still there. */
  async converge() {
    const { world, checker, journal, rest } = this;
    const fromMs = journal.nowMs;
    this.faultsOverMs = fromMs;
    for (const drawer of world.drawers) {
      drawer.stopDrawing();
      drawer.moveTo(rest.map((host) => host.ws));
    }
    try {
      await until('every stroke acknowledged', () => world.drawers.every((drawer) => drawer.outbox.size === 0), undefined, 50);
    } catch (error) {
      checker.violation(`with ${this.fault.kind} permanently: ${error.message}`);
    }
    await this.finish(rest);
    this.convergedMs = journal.nowMs - fromMs;
    await this.checkStores(rest, Math.min(this.settings.replicas - 1, rest.length));
    const evidence = await world.evidence(this.fault);
    this.evidence.push({ kind: this.fault.kind, about: this.fault.drawn.about, ...evidence });
  }
}
