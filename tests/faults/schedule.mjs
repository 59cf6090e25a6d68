// The schedule of the faults, computed from the seed before the run starts.
import { Random } from './random.mjs';
import { FAULTS } from './faults.mjs';

const SHORTEST_MS = 300;
const LONGEST_MS = 30_000;
const LONGEST_OF_SHORT_MS = 6_000;
const LONGEST_AIMED_MS = 3_000;
const AIMED = ['partition', 'isolated', 'kill', 'power_cut', 'full_disk'];
const PAUSE_MS = [300, 2_000]; // between two faults of one lane
const ALONE_PAUSE_MS = [2_500, 5_000]; // with one fault at a time: the cluster recovers before the next one

/** True when two faults use the same resource. `host *` means all hosts. */
export function clash(left, right) {
  const takes = (a, b) => a === b || (a === 'host *' && b.startsWith('host '));
  return left.some((a) => right.some((b) => takes(a, b) || takes(b, a)));
}

/**
 * Schedules up to `atOnce` faults at a time within `lengthMs`. Each kind is used before any is repeated. At most `diskLosses`
 * disks are lost, because the promises allow only ack - 1.
 */
export function schedule({ seed, ids, kinds, lengthMs, atOnce = 3, diskLosses = 1, longestMs = LONGEST_MS }) {
  const random = new Random(seed);
  const pauseMs = atOnce === 1 ? ALONE_PAUSE_MS : PAUSE_MS;
  const longest = Math.min(longestMs, Math.max(LONGEST_OF_SHORT_MS, lengthMs * 0.35));
  const faults = [];
  let bag = [];
  let lost = 0;
  const collides = (claims, fromMs, toMs) => faults.some((other) => other.atMs < toMs + SHORTEST_MS &&
    fromMs < other.atMs + other.forMs + SHORTEST_MS && clash(claims, other.claims));
  const lanes = Array.from({ length: atOnce }, (_, lane) => ({ lane, atMs: 500 + lane * random.between(...pauseMs) }));
  while (kinds.length > 0) {
    lanes.sort((a, b) => a.atMs - b.atMs);
    const lane = lanes[0];
    if (lane.atMs + SHORTEST_MS > lengthMs) break;
    if (bag.length === 0) bag = random.shuffled(kinds);
    const kind = bag.shift();
    const plan = FAULTS[kind].plan(random, ids);
    const shortest = Math.min(FAULTS[kind].shortestMs ?? SHORTEST_MS, longest);
    const forMs = Math.round(Math.min(random.spread(shortest, longest), lengthMs - lane.atMs));
    const claims = FAULTS[kind].claims(plan);
    const atMs = Math.round(lane.atMs);
    const exceedsLosses = FAULTS[kind].losesDisk && lost >= diskLosses;
    if (exceedsLosses || collides(claims, atMs, atMs + forMs)) {
      if (!exceedsLosses) bag.push(kind);
      lane.atMs += random.between(...pauseMs);
      continue;
    }
    if (FAULTS[kind].losesDisk) ++lost;
    faults.push({ id: faults.length + 1, kind, atMs, forMs, claims, ...plan });
    lane.atMs += forMs + random.between(...pauseMs);
  }
  return faults.sort((a, b) => a.atMs - b.atMs);
}

/** Up to two faults of these `kinds` that begin together, in the middle of a command. */
export function aimedFaults(random, ids, kinds) {
  const faults = [];
  for (const kind of random.shuffled(kinds.filter((name) => AIMED.includes(name))).slice(0, 2)) {
    const plan = FAULTS[kind].plan(random, ids);
    const claims = FAULTS[kind].claims(plan);
    const forMs = Math.round(random.spread(FAULTS[kind].shortestMs ?? SHORTEST_MS, LONGEST_AIMED_MS));
    if (!faults.some((other) => clash(claims, other.claims))) faults.push({ kind, forMs, claims, ...plan });
  }
  return faults;
}

/** A single fault without an end. */
export function permanentFault({ seed, ids, kind }) {
  const plan = FAULTS[kind].plan(new Random(seed), ids);
  if ('size' in plan) plan.size = 1;
  return { id: 1, kind, atMs: 1_000, forMs: Infinity, claims: FAULTS[kind].claims(plan), ...plan };
}
