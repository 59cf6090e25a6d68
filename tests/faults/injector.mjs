// Begins and ends faults: those that a round has scheduled, and those that are aimed at a step of the operator.
import { sleep } from '../e2e/support/process.mjs';
import { FAULTS } from './faults.mjs';
import { aimedFaults } from './schedule.mjs';

const named = (fault, error) => new Error(`fault ${fault.id}, ${fault.kind}: ${error.message}`, { cause: error });

export class Injector {
  #aimed = 0;

  /** `evidence`: gets an entry for each fault. `report(text)` prints a line. `kinds`: the faults that the run may use. */
  constructor({ world, evidence, report, kinds }) {
    Object.assign(this, { world, evidence, report, kinds });
  }

  /** Begins and ends each fault of a round at its time. */
  async follow({ faults, lengthMs }) {
    const inject = async (fault) => {
      await sleep(fault.atMs);
      await (await this.begin(fault)).over;
    };
    for (const { reason } of await Promise.allSettled([sleep(lengthMs), ...faults.map(inject)])) if (reason) throw reason;
  }

  /** Returns once the fault has begun. The promise `over` resolves at its end. */
  async begin(fault) {
    const fail = (error) => Promise.reject(named(fault, error));
    if (!(await this.world.begin(fault).catch(fail))) return {};
    const { kind, about } = fault.drawn;
    this.report(`${kind} ${about} for ${(fault.forMs / 1000).toFixed(1)} s`);
    const heal = async () => this.evidence.push({ kind, about, ...(await this.world.heal(fault)) });
    return { over: sleep(fault.forMs).then(heal).catch(fail) };
  }

  /** Faults of the members that can begin at once. */
  drawAimed(random) {
    const ids = this.world.members.map(({ id }) => id);
    const faults = aimedFaults(random, ids, this.kinds).filter(({ claims }) => this.world.isFree(claims));
    return faults.map((fault) => this.#numbered(fault));
  }

  /** The fault that isolates this host, or none if the run may not use it. */
  cutOff({ id: node }, forMs) {
    const fault = { kind: 'isolated', node, forMs, claims: FAULTS.isolated.claims({ node }) };
    return this.kinds.includes(fault.kind) ? [this.#numbered(fault)] : [];
  }

  #numbered(fault) {
    return { ...fault, id: `aimed${++this.#aimed}` };
  }
}
