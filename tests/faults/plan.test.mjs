// What seeds choose: every set-up and procedure occurs, and no round loses more than the promises allow.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { FAULTS } from './faults.mjs';
import { planRounds } from './plan.mjs';
import { PROCEDURES } from './procedures.mjs';
import { SETUPS, drawSetup } from './setup.mjs';

const seeds = Array.from({ length: 100 }, (_, i) => i);
const plan = (seed) => planRounds({ seed, settings: drawSetup(seed), lengthMs: 60_000, kinds: Object.keys(FAULTS) });

it('the production set-up is the most likely one, and every setting varies', () => {
  const setups = seeds.map(drawSetup);
  assert.ok(setups.filter((setup) => setup === SETUPS.production).length >= 30);
  const constant = Object.keys(SETUPS.production).filter((name) =>
    setups.every((setup) => setup[name] === setups[0][name]),
  );
  assert.deepEqual(constant, ['ack']);
});

it('a seed decides the rounds, which use every procedure and fault, and lose at most one disk each', () => {
  assert.deepEqual(plan(5), plan(5));
  const rounds = seeds.flatMap(plan);
  assert.deepEqual(new Set(rounds.map(({ procedure }) => procedure)), new Set(Object.keys(PROCEDURES)));
  assert.deepEqual(
    new Set(rounds.flatMap(({ faults }) => faults.map(({ kind }) => kind))),
    new Set(Object.keys(FAULTS)),
  );
  for (const { procedure, nodes, ids, faults } of rounds) {
    assert.ok(
      nodes.every((id) => ids.includes(id)),
      procedure,
    );
    const takesDisk = ['remove_dead', 'give_up', 'replace', 'restore', 'put_back', 'lose_disks'].includes(procedure);
    assert.ok(faults.filter(({ kind }) => FAULTS[kind].losesDisk).length <= (takesDisk ? 0 : 1), procedure);
  }
  const rollsBackPair = ({ ids, faults }) =>
    ids.length === 2 && faults.some(({ kind, down }) => kind === 'snapshot' && down.length === 2);
  assert.ok(rounds.some(rollsBackPair));
});
