// One script, on Redis and on inkmesh at the same time.
import { randomUUID } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { PATIENCE_MS, sleep, until, within } from '../../../../../tests/e2e/support/process.mjs';
import { GRACE_MS } from '../../../../packages/socketio/requests.js';
import { isTimeout } from '../allowed.mjs';
import { Difference } from '../ledger.mjs';
import { OnInkmesh, OnRedis } from './fleet.mjs';
import { USUAL_MS } from './script.mjs';

const select = ({ io, clients }, { to }) =>
  to === 'all' ? io : io.to(to === 'own' ? (clients[0]?.id ?? 'nobody') : to);

/** Each returns the names of the clients or servers that it has found. */
export const CALLS = {
  fetchSockets: async (server, step) =>
    (await select(server, step).fetchSockets()).map(({ handshake }) => handshake.auth.name),
  emitWithAck: (server, step) => select(server, step).timeout(step.timeoutMs).emitWithAck('ask', step.answerMs),
  serverSideEmitWithAck: ({ io }, step) => io.serverSideEmitWithAck('ask', step.answerMs),
  // The Redis adapter has listed the sockets of all servers up to its version 7.
  allSockets: async (server, step, fleet) =>
    fleet.isReference
      ? CALLS.fetchSockets(server, step)
      : [...(await select(server, step).allSockets())].flatMap((id) => fleet.nameOf(id) ?? []),
  allRooms: async ({ io }) =>
    [...(await io.of('/').adapter.allRooms())].filter((room) => room.startsWith('only ')).map((room) => room.slice(5)),
  serverCount: async ({ io }) => (await io.of('/').adapter.serverCount()) && [],
};

const outcomeOf = (promise) =>
  promise.then(
    (names) => ({ names }),
    (error) => ({ error, names: error.responses }),
  );

export class Run {
  /** The first one: {kind, message, step}. */
  failure;
  /** Of each server in both fleets: {options, changes, startedIn}, and `isDead` with `diedAt`. A change is its start, its first clients or its death. */
  #servers = [];
  #pending = [];
  #events = [];
  #hasOutage = false;

  constructor(script, stage) {
    const name = `socket.io.${randomUUID()}`;
    Object.assign(this, { script, stage });
    this.fleets = [new OnRedis(stage.redisPort, name), new OnInkmesh(stage.cluster, name)];
  }

  async before() {
    for (const [machine, options] of this.script.servers.entries()) await this.#start({ ...options, machine });
    await this.#steps('before', 0);
    await this.#converge();
  }

  onset() {
    this.#hasOutage = true;
    return this.#steps('onset', 0);
  }

  killMachine(machine, how) {
    for (const index of this.#living) if (this.#servers[index].options.machine === machine) this.#kill(index, how);
  }

  async fault() {
    await this.#steps('fault', this.script.fault.ms);
    await this.#converge();
  }

  async healing() {
    await this.#steps('healing', 1_000);
    await this.#converge();
  }

  end() {
    return within(PATIENCE_MS, Promise.all(this.fleets.map((fleet) => fleet.end())), 'the servers do not close');
  }

  fail(error, step) {
    if (this.failure) return;
    this.failure = { kind: error.kind ?? error.message, message: error.kind ? error.message : error.stack, step };
    this.stage.failed?.(this.script, this.failure);
  }

  get #living() {
    return [...this.#servers.keys()].filter((index) => !this.#servers[index].isDead);
  }

  async #steps(phase, ms) {
    const steps = this.script.steps.filter((step) => step.phase === phase);
    for (const step of steps) {
      if (this.failure) return;
      const index = this.#living[step.server % this.#living.length];
      const { machine } = this.#servers[index].options;
      if (step.type === 'restart' || (step.type === 'kill' && this.#living.length > 2)) this.#kill(index, 'cut');
      if (step.options) await this.#start({ ...step.options, machine }, step);
      else if (step.type === 'emit') this.#emit(index, step);
      else if (step.type in CALLS) this.#call(index, step);
      await sleep(ms / steps.length);
    }
  }

  /** With a step, the server asks before it has joined the others. */
  async #start(options, step) {
    const index = this.#servers.push({ options, changes: 1, startedIn: step?.phase }) - 1;
    await Promise.all(this.fleets.map((fleet) => fleet.start(options)));
    if (step) this.#call(index, { type: 'fetchSockets', to: 'all' }, step);
    const connected = Promise.all(this.fleets.map((fleet) => fleet.connect(index, options.clients)));
    await within(PATIENCE_MS, connected, 'a server does not become ready');
    ++this.#servers[index].changes;
  }

  #kill(index, how) {
    for (const fleet of this.fleets) fleet.kill(index, how);
    Object.assign(this.#servers[index], { isDead: true, diedAt: performance.now() });
    ++this.#servers[index].changes;
  }

  #emit(index, step) {
    for (const fleet of this.fleets) select(fleet.servers[index], step).emit('event', this.#events.length);
    this.#events.push({ index, receivers: this.#living });
  }

  #call(index, call, step = call) {
    const { requestsTimeout } = this.#servers[index].options;
    const limitMs = call.type === 'emitWithAck' ? call.timeoutMs : requestsTimeout;
    const changes = this.#servers.map((server) => server.changes);
    const [theirs, ours] = this.fleets.map((fleet) => outcomeOf(CALLS[call.type](fleet.servers[index], call, fleet)));
    // Timers fire in order, so a busy machine cannot make these two end before that of the call.
    const late = (ms) => sleep(ms).then(() => sleep(500));
    const graceMs = call.type === 'emitWithAck' ? 0 : GRACE_MS;
    const followsDeath = this.#servers.some(({ diedAt }) => performance.now() < diedAt + 1_000);
    const judge = ([expected, actual]) => {
      const isSteady = (name) => changes[parseInt(name)] === this.#servers[parseInt(name)].changes;
      if (!this.#servers[index].isDead)
        this.#judge({ ...call, index, limitMs, isSteady, followsDeath }, expected, actual);
    };
    const judged = Promise.all([
      Promise.race([theirs, late(limitMs)]),
      Promise.race([ours, late(limitMs + graceMs)]),
    ]).then(judge);
    this.#pending.push(judged.catch((error) => this.fail(error, this.script.steps.indexOf(step))));
  }

  /** `isSteady`: whether the server of a name has stayed as it was during the call. */
  #judge({ type, index, limitMs, to, answerMs, isSteady, followsDeath }, expected, actual) {
    const { tally, isStrict } = this.stage;
    const show = (outcome) => outcome?.error?.message ?? `[${outcome?.names}]`;
    const differs = (kind) =>
      new Difference(`${type} ${kind}`, `with Redis ${show(expected)}, but at server ${index} ${show(actual)}`);
    ++tally.calls;
    if (!actual) throw differs('hangs');
    const areAllSteady = this.#servers.every((_, i) => isSteady(i));
    if (actual.error && !isTimeout(actual.error)) throw differs('fails');
    if (!expected || expected.error) {
      if (!actual.error) ++tally.better;
      // A client or listener that never answers is an error, as with Redis, unless `onError` is told of a failure.
      const isSilent = type.endsWith('WithAck') && answerMs === undefined && ['all', 'own'].includes(to);
      if (isSilent && !actual.error && areAllSteady && !this.#servers.some(({ isDead }) => isDead))
        if (this.fleets[1].servers[index].errors.length === 0) throw differs('hides a timeout');
      return;
    }
    const missing = expected.names.filter((name) => isSteady(name) && !actual.names?.includes(name));
    if (actual.error) {
      // A short limit can end before anybody has noticed that a node has failed, and a broadcast cannot outlast a failover.
      // A server that dies during the call may have answered through Redis, and a busy machine notices a death late.
      const isTooShort = limitMs < USUAL_MS || type === 'emitWithAck';
      const isExcused = isStrict ? isTooShort && this.#hasOutage : isTooShort || followsDeath;
      if (areAllSteady && !isExcused) throw differs('rejects');
      ++tally.late;
      return;
    }
    if (new Set(actual.names).size < actual.names.length) throw differs('repeats an answer');
    if (actual.names.some((name) => isSteady(name) && !expected.names.includes(name))) throw differs('has too much');
    if (!missing.every((name) => this.#isReported(index, parseInt(name)))) {
      // With the last release, a server that starts while all others are reconnecting does not wait for them. On a busy machine, servers
      // can be reconnecting at any time.
      const { startedIn } = this.#servers[index];
      const isAlone = startedIn === 'fault' && actual.names.every((name) => parseInt(name) === index);
      if (!(isStrict ? isAlone && this.script.adapter !== 'current' : startedIn))
        throw differs('is silently incomplete');
      ++tally.unknown;
      return;
    }
    // The last release leaves out the servers that miss a short limit.
    const isLenient = this.#servers[index].options.release === 'last' && limitMs < USUAL_MS;
    if (missing.length > 0 && isStrict && !isLenient) throw differs('is incomplete');
    if (missing.length > 0) ++tally.partial;
  }

  #isReported(index, other) {
    const { servers } = this.fleets[1];
    const { uid = '' } = servers[other].io.of('/').adapter;
    return servers[index].errors.some(
      (text) => text.includes(`the server ${uid}`) || text.includes('all other servers'),
    );
  }

  /** Waits until each server finds all clients, and until these have the events that they have with Redis. */
  async #converge() {
    await Promise.all(this.#pending.splice(0));
    const names = this.#living.flatMap((i) => this.#servers[i].options.clients.map((_, k) => `${i}.${k}`)).sort();
    for (const index of this.#living) {
      await until(`server ${index} finds all clients`, async () => {
        const found = this.failure ? names : await CALLS.fetchSockets(this.fleets[1].servers[index], { to: 'all' });
        return isDeepStrictEqual(found.sort(), names);
      });
    }
    const gotAt = (fleet, index) =>
      fleet.servers[index].clients.map(({ got }) =>
        got
          .filter((n) => !this.#servers[this.#events[n].index].isDead && this.#events[n].receivers.includes(index))
          .sort(),
      );
    const hasAll = (index) => isDeepStrictEqual(...this.fleets.map((fleet) => gotAt(fleet, index)));
    await until('the clients have the same events as with Redis', () => this.failure || this.#living.every(hasAll));
  }
}
