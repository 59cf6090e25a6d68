// Divides a run into rounds, by its seed. A round is one procedure of the operator, and the faults that interfere with it.
import { FAULTS } from './faults.mjs';
import { PROCEDURES } from './procedures.mjs';
import { Random } from './random.mjs';
import { schedule } from './schedule.mjs';
import { zoneOf } from './setup.mjs';

const PROCEDURE_MS = 20_000;
const NODES_TO_SHRINK = 4;
/** Of the removals: the leaving node is cut off right when the change can begin. */
const CUT_OFF_SHARE = 0.5;

export const nodeIds = (count) => Array.from({ length: count }, (_, i) => `ws${i + 1}`);

/** `wanted`: see `procedures` of planRounds(). */
function chooseProcedures(random, settings, lengthMs, wanted) {
  const possible = Object.keys(PROCEDURES).filter((name) => PROCEDURES[name].isPossible?.(settings) ?? true);
  if (wanted) return wanted.map((name) => (possible.includes(name) ? name : 'none'));
  // Most procedures leave no disk to lose, so rounds without a procedure get more weight.
  return random.shuffled([...possible, 'none', 'none']).slice(0, Math.ceil(lengthMs / PROCEDURE_MS));
}

/** The rounds of one procedure, without their faults. Updates `members`. `ids` are the nodes that take part, `nodes` the procedure's subjects. */
function roundsOf(procedure, { random, members, newId, ack }) {
  const rounds = [];
  const round = (name, nodes, fields) => rounds.push({ procedure: name, nodes, ids: [...members], ...fields });
  const add = () => {
    members.push(newId());
    round('add', members.slice(-1));
  };
  const { removes } = PROCEDURES[procedure];
  while (removes && members.length < NODES_TO_SHRINK) add();
  while (procedure === 'lose_disks' && members.length <= ack) add();
  const [first, ...others] = random.shuffled(members);
  if (procedure === 'add') add();
  else if (procedure === 'upgrade') for (const id of [first, ...others]) round(procedure, [id]);
  // A change does not wait for nodes of a single zone.
  else if (procedure === 'give_up') round(procedure, [first, others.find((id) => zoneOf(id) !== zoneOf(first))]);
  else if (procedure === 'lose_disks') round(procedure, others.slice(0, random.whole(ack, others.length)));
  else if (procedure === 'remove') round(procedure, [first], { isCutOff: random.next() < CUT_OFF_SHARE });
  else round(procedure, PROCEDURES[procedure].hasNoSubject ? [] : [first]);
  const { nodes } = rounds.at(-1);
  if (removes) for (const id of nodes) members.splice(members.indexOf(id), 1);
  return rounds;
}

/**
 * Returns the rounds: {procedure, nodes, ids, lengthMs, kinds, faults}. `procedures`: their names, or undefined to draw them. One that is
 * impossible in this set-up becomes `none`. `limits` go to schedule().
 */
export function planRounds({ seed, settings, lengthMs, kinds, procedures, ...limits }) {
  const random = new Random(seed ^ 0x91a2);
  // A cluster can only start with the previous release.
  const names = chooseProcedures(random, settings, lengthMs, procedures).sort(
    (a, b) => (b === 'upgrade') - (a === 'upgrade'),
  );
  let count = settings.nodes;
  const cluster = { random, members: nodeIds(count), newId: () => `ws${++count}`, ack: settings.ack };
  const rounds = names.flatMap((name) => roundsOf(name, cluster));
  for (const round of rounds) {
    const { allowsDiskLoss, removes } = PROCEDURES[round.procedure];
    round.lengthMs = Math.round(lengthMs / rounds.length);
    round.kinds = kinds;
    round.faults = schedule({
      ...limits,
      seed: random.whole(0, 2 ** 31),
      ids: round.ids,
      kinds: kinds.filter((kind) => round.procedure === 'none' || !FAULTS[kind].needsIdleOperator),
      lengthMs: round.lengthMs,
      diskLosses: allowsDiskLoss ? settings.ack - 1 : 0,
    });
    // A node that its cluster file no longer lists can start only on its own store.
    const takesStore = ({ kind, node }) =>
      round.nodes.includes(node) && (FAULTS[kind].losesDisk || FAULTS[kind].usesOtherStore);
    if (removes) round.faults = round.faults.filter((fault) => !takesStore(fault));
  }
  rounds.flatMap(({ faults }) => faults).forEach((fault, i) => Object.assign(fault, { id: i + 1 }));
  return rounds;
}
