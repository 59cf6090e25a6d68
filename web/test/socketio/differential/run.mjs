import { PATIENCE_MS, sleep } from '../../../../tests/e2e/support/process.mjs';
import * as allowed from './allowed.mjs';
import { Difference, Ledger, compare } from './ledger.mjs';
import { ManyServers } from './many_servers.mjs';
import { mayRace } from './script.mjs';
import { STEPS } from './steps.mjs';
import { OneServer } from './world.mjs';

/** One script, step by step in both worlds. The stage calls the phases. */
export class Run {
  ledger = new Ledger();
  /** The index of the latest step. */
  step = -1;
  duringFault = false;
  /** The first one: {kind, message, step}. */
  failure;
  #pending = [];

  constructor(script, stage) {
    this.script = script;
    this.stage = stage;
    this.one = new OneServer(this);
    this.many = new ManyServers(this);
  }

  async before() {
    for (const [i, options] of this.script.servers.entries()) {
      for (const world of [this.one, this.many]) await world.start(`server ${i}`, options);
    }
    await this.#oneByOne('before');
    await this.many.acquainted();
  }

  async onset() {
    this.duringFault = true;
    await this.#overlapping('onset', 0);
  }

  async fault() {
    await this.#overlapping('fault', this.script.fault?.ms ?? 0);
    if (!this.stage.canServe(this.many.servers)) return;
    await this.#settle();
    await this.many.acquainted();
    await this.#oneByOne('degraded');
  }

  async healing() {
    await this.#overlapping('healing', this.script.fault ? 1_000 : 0);
  }

  async after() {
    await this.#settle();
    await this.many.acquainted();
    this.duringFault = false;
    await this.#oneByOne('after');
  }

  async end() {
    await this.within('servers close', Promise.all([this.one.end(), this.many.end()]));
  }

  /** The last argument of an event. */
  tag(from, step = this.step) {
    return { from, step, duringFault: this.duringFault };
  }

  fail(error, step = this.step) {
    if (this.failure) return;
    this.failure = { kind: error.kind ?? error.message, message: error.kind ? error.message : error.stack, step };
    this.stage.failed?.(this.script, this.failure);
  }

  /** Throws the error of a request, unless a fault explains it. */
  excuse(error) {
    if (!this.duringFault || !allowed.isTimeout(error)) throw error;
  }

  async until(what, probe, limitMs = PATIENCE_MS) {
    if (!(await this.#poll(probe, limitMs))) throw new Difference('waited in vain', `until ${what}`);
  }

  within(what, promise) {
    return new Promise((resolve, reject) => {
      const timer = setTimeout(() => reject(new Difference('waited in vain', `until ${what}`)), PATIENCE_MS);
      promise.then(resolve, reject).finally(() => clearTimeout(timer));
    });
  }

  async #poll(probe, limitMs) {
    for (let waitedMs = 0; !(await probe()); ) {
      if (this.failure || waitedMs > limitMs) return false;
      const ms = Math.min(10 + Math.floor(waitedMs / 4), 250);
      await sleep(ms);
      waitedMs += ms;
    }
    return true;
  }

  async #oneByOne(phase) {
    const steps = this.script.steps.filter((step) => step.phase === phase);
    for (const [i, step] of steps.entries()) {
      if (this.failure) return;
      await this.#begin(step);
      await this.#settle(i === steps.length - 1 || mayRace(step, steps[i + 1]));
    }
  }

  /** These steps change no socket, so their results do not depend on when they arrive. */
  async #overlapping(phase, ms) {
    const steps = this.script.steps.filter((step) => step.phase === phase);
    for (const step of steps) {
      await sleep(ms / (steps.length + 1));
      await this.#begin(step);
    }
    if (ms > 0) await sleep(ms / (steps.length + 1));
  }

  async #begin(step) {
    const index = (this.step = this.script.steps.indexOf(step));
    const perform = async (world) => STEPS[step.type](world, step, (from) => this.tag(from, index));
    const expected = await perform(this.one);
    const compared = perform(this.many).then(
      (actual) => {
        const mayBePart = ['fault', 'healing'].includes(step.phase) && this.many.hasLeftOut;
        if (!mayBePart || !allowed.isPartOf(expected, actual)) compare(`result of ${step.type}`, expected, actual);
      },
      (error) => (step.phase === 'degraded' ? this.fail(error, index) : this.excuse(error)),
    );
    this.#pending.push(compared.catch((error) => this.fail(error, index)));
  }

  async #settle(withFence = true) {
    await this.within('calls return', Promise.all(this.#pending.splice(0)));
    await this.one.drained();
    // Before the fence, because an event must arrive without a later one to push it.
    await this.#matched();
    if (withFence) await this.many.fenced();
    await this.many.drained();
    await this.#matched();
    compare('sockets', this.one.sockets, this.many.sockets);
  }

  async #matched() {
    await this.#poll(() => this.ledger.unmatched()?.[0] !== 'lost event', this.stage.lostAfterMs);
    const unmatched = this.ledger.unmatched();
    if (unmatched) throw new Difference(...unmatched);
  }
}
