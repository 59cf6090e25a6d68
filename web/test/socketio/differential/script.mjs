// Makes the script of a seed. It is plain data, and stays valid when steps are removed.
import { createHash } from 'node:crypto';
import { valuesFor } from './allowed.mjs';

/** This many consecutive seeds have the same fault, so that they can share a cluster. */
export const GROUP = 25;
export const CHILDREN = ['/team-1', '/team-2'];
const ROOMS = ['a', 'b', 'c "\n😀'];
const CLIENTS = 5;
const FAULTS = ['freeze', 'kill', 'cut', 'stall', 'killAll', 'stop', 'killTwo', 'freezeAll'];

const MESSAGES = { emit: 5, burst: 2, volatile: 3, serverSide: 1, parent: 1, emitters: 0.25 };
const REQUESTS = { fetch: 3, acknowledged: 3, askServers: 1 };
const CHANGES = { connect: 5, drop: 2, move: 4, rooms: 4, data: 1, disconnect: 1, remote: 1, stop: 1.5, start: 2 };

/** Whether it matters which of two steps reaches a server first. */
export const mayRace = (...steps) =>
  steps.some(({ type }) => type in CHANGES) && steps.some(({ type }) => type !== 'connect');

export function randomOf(name) {
  let count = 0;
  const next = () => createHash('sha256').update(`${name} ${++count}`).digest().readUInt32BE() / 2 ** 32;
  const below = (end) => Math.floor(next() * end);
  return {
    below,
    chance: (share) => next() < share,
    pick: (list) => list[below(list.length)],
    weighted(weights) {
      let rest = next() * Object.values(weights).reduce((a, b) => a + b);
      return Object.keys(weights).find((key) => (rest -= weights[key]) < 0);
    },
  };
}

function faultOf(group) {
  const { below, pick } = randomOf(`group ${group}`);
  // The client library pings less often on a quiet connection.
  const quietMs = group % (5 * FAULTS.length) === FAULTS.length ? 28_000 : 0;
  const ms = quietMs > 0 ? 13_000 : group === 0 ? 9_000 : pick([300, 2_500, 6_000, 9_000, 13_000]);
  return { kind: FAULTS[group % FAULTS.length], node: below(3), quietMs, ms };
}

/** `adapter`: current, last or mixed. By default every fifth seed is mixed. */
export function scriptOf(seed, adapter = seed % 5 === 4 ? 'mixed' : 'current') {
  const { below, chance, pick, weighted } = randomOf(seed);
  const isMixed = adapter === 'mixed';
  const parser = pick(['default', 'default', 'clone']);
  const recovery = chance(0.75) && { skipMiddlewares: chance(0.4) };
  const namespaces = ['/', '/', '/admin', ...CHILDREN];
  const [usual, other] = [pick(namespaces), pick(namespaces)];
  const nsp = () => (chance(0.85) ? usual : other);
  const value = (use) => {
    const name = pick(Object.keys(valuesFor(parser)[use]));
    return name.startsWith('long') && chance(0.85) ? value(use) : name; // long ones are costly
  };
  // A number stands for the id of that client.
  const rooms = (share) => [...ROOMS, below(CLIENTS)].filter(() => chance(share));
  const targets = () => ({ nsp: nsp(), to: rooms(0.25), except: rooms(0.08) });
  const release = () => (isMixed ? pick(['current', 'last']) : adapter);
  const client = () => below(CLIENTS);
  const options = (node) => ({
    release: release(),
    node,
    stay: chance(0.25),
    requestsTimeout: pick([20_000, 60_000]),
    maxDisconnectionDuration: pick([300_000, 600_000]),
  });
  const event = (via) => ({ via, client: client(), ...targets(), value: value(via === 'emitter' ? via : 'event') });
  const fields = {
    emit: () => ({ ...event(pick(['server', 'server', 'socket', 'local', 'emitter'])), compress: chance(0.5) }),
    volatile: () => event(pick(['server', 'server', 'socket', 'emitter'])),
    burst: () => ({ ...targets(), count: 2 + below(8) }),
    serverSide: () => ({ via: pick(['server', 'emitter']), value: value('serverSide') }),
    parent: () => ({ value: value('event') }),
    emitters: () => ({ ...targets(), count: pick([2, 9, 18]), release: release() }),
    fetch: () => ({ via: pick(['server', 'server', 'server', 'local']), ...targets() }),
    acknowledged: () => event(pick(['server', 'server', 'socket', 'local'])),
    askServers: () => ({ value: value('serverSide') }),
    connect: () => ({ client: client(), refused: chance(0.3) }),
    drop: () => ({ client: client() }),
    move: () => ({ ...fields.connect(), ...fields.burst() }),
    rooms: () => ({
      ...event(pick(['server', 'server', 'local', 'emitter'])),
      call: pick(['socketsJoin', 'socketsJoin', 'socketsLeave']),
      room: pick(ROOMS),
    }),
    data: () => ({ client: client(), value: value('data') }),
    disconnect: () => ({
      via: pick(['server', 'emitter']),
      nsp: nsp(),
      to: [pick([...ROOMS, client()])],
      close: chance(0.5),
    }),
    remote: () => ({ client: client(), room: pick(ROOMS), value: value('event') }),
    stop: () => ({ kill: chance(0.6), nsp: nsp(), lateMs: pick([undefined, 0, 20, 300]) }),
    start: () => ({ options: options(below(3)) }),
  };
  const steps = (phase, length, weights) =>
    Array.from({ length }, () => {
      const type = weighted(weights);
      return { phase, type, server: below(6), ...fields[type]() };
    });
  const all = { ...MESSAGES, ...REQUESTS, ...CHANGES };
  const script = {
    seed,
    adapter,
    parser,
    recovery,
    fault: faultOf(Math.floor(seed / GROUP)),
    emitter: release(),
    servers: [0, 1, 2].map(options),
    clients: Array.from({ length: CLIENTS }, () => ({ nsp: nsp(), rooms: ROOMS.filter(() => chance(0.5)) })),
    steps: [
      ...Array.from({ length: CLIENTS }, (_, i) => ({ phase: 'before', type: 'connect', server: i, client: i })),
      ...steps('before', 10, all),
      ...steps('onset', 1, { burst: 1 }),
      ...steps('fault', 7, { ...MESSAGES, ...REQUESTS, fetch: 10 }),
      ...steps('degraded', 4, all),
      ...steps('healing', 2, { burst: 4, ...REQUESTS }),
      ...steps('after', 6, all),
    ],
  };
  return script.fault.quietMs > 0 || chance(0.2) ? withOneSender(script, below(6)) : script;
}

/** A server that sends notices a failed node by the missing acknowledgement. The idle ones must notice it, too. */
function withOneSender(script, server) {
  const steps = script.steps
    .filter(({ phase, type }) => phase !== 'onset' && (phase !== 'fault' || type in REQUESTS))
    .map((step) => (step.phase === 'fault' ? { ...step, server, via: 'server' } : step));
  return { ...script, steps };
}
