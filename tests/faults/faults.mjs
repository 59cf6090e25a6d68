// All faults. Each one names the resources that it uses, so that conflicting faults never overlap, and reports whether it had an
// effect: a fault without effect proves nothing.
import { DISK, FULL, POWER } from './disk_faults.mjs';
import { IDENTITY } from './identity_faults.mjs';
import { LINKS } from './link_faults.mjs';
import { PROCESSES } from './process_faults.mjs';
import { ROLLBACKS } from './rollback_faults.mjs';

/**
 * summary: one line for --list. plan(random, ids): the random details. claims(plan): used resources. hosts(plan): affected
 * nodes. about(plan): text for the output. begin(world, fault). heal(world, fault): ends it and returns {hadEffect, how}.
 * losesDisk: strokes on one disk are lost. canBePermanent: for --stay. shortestMs: the least time for an effect.
 * usesOtherStore: a process starts without its node's store. needsIdleOperator: only in rounds without a procedure.
 * beforeRound(world, fault) and afterRound(world, fault, operator) run while no fault is active.
 */
export const FAULTS = { ...PROCESSES, ...LINKS, ...POWER, ...FULL, ...DISK, ...ROLLBACKS, ...IDENTITY };
