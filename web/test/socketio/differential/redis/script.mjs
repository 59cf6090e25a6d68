// Makes the script of a seed for the comparison with Redis. Three machines each have a node and servers.
import { randomOf } from '../script.mjs';

/** This many consecutive seeds have the same outage, and share a cluster. More would delay each other. */
export const GROUP = 5;
/** The default of `requestsTimeout`. A failover takes less. */
export const USUAL_MS = 5_000;
const ROOMS = ['a', 'b'];
const OUTAGES = ['killMachine', 'killNode', 'freezeNode', 'freezeMachine', 'stopNode', 'cutNode'];
const CALLS = { fetchSockets: 5, emitWithAck: 5, serverSideEmitWithAck: 2, allSockets: 1, allRooms: 1, serverCount: 1 };
const CHANGES = { emit: 3, kill: 1, restart: 2, start: 1 };

/** `adapter`: current, last or mixed. */
export function scriptOf(seed, adapter = seed % 5 === 4 ? 'mixed' : 'current') {
  const group = Math.floor(seed / GROUP);
  const shared = randomOf(`outage ${group}`);
  const { below, chance, pick, weighted } = randomOf(`redis ${seed}`);
  const options = () => ({
    release: adapter === 'mixed' ? pick(['current', 'last']) : adapter,
    requestsTimeout: pick([300, 2_000, USUAL_MS, USUAL_MS]),
    clients: Array.from({ length: 1 + below(2) }, () => ROOMS.filter(() => chance(0.6))),
  });
  const steps = (phase, length, weights) =>
    Array.from({ length }, () => {
      const step = { phase, type: weighted(weights), server: below(12) };
      if (['restart', 'start'].includes(step.type)) return { ...step, options: options() };
      // `own`: a client of the asking server. `answerMs`: the delay of listeners and clients, which never answer without it.
      const answerMs = phase === 'onset' ? 100 : pick([0, 0, 0, 0, 0, 20, 20, undefined]);
      return { ...step, to: pick(['all', 'own', ...ROOMS]), timeoutMs: pick([200, 1_000, 2_000, USUAL_MS]), answerMs };
    });
  return {
    seed,
    adapter,
    fault: { kind: OUTAGES[group % OUTAGES.length], machine: shared.below(3), ms: shared.pick([1_500, 4_000, 8_000]) },
    servers: [0, 1, 2].map(options),
    steps: [
      ...steps('before', 3, { ...CALLS, ...CHANGES }),
      ...steps('onset', 2, CALLS),
      ...steps('fault', 10, { ...CALLS, ...CHANGES }),
      ...steps('healing', 3, { ...CALLS, emit: 3 }),
    ],
  };
}
