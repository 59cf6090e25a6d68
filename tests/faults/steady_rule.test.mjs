// The rule for a steady state finds leaks, and accepts what a healthy node does.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { judgeGauge, keptWorking } from './steady_rule.mjs';

/** @param {(minute: number) => number} at */
const twoHours = (at) => Array.from({ length: 720 }, (_, i) => at(i / 6));

/** @type {[string, import('./steady_rule.mjs').Gauge, (minute: number) => number, boolean][]} */
const SERIES = [
  ['a cache that fills in half an hour', 'memory_mib', (minute) => 10 + Math.min(minute, 30), true],
  ['a late peak', 'memory_mib', (minute) => (minute > 115 ? 90 : 30), true],
  ['a sawtooth', 'store_used_mib', (minute) => 10 + (minute % 5), true],
  ['a leak of 3 MiB an hour', 'memory_mib', (minute) => 30 + minute / 20, false],
  ['a leak under a sawtooth', 'store_used_mib', (minute) => 10 + (minute % 5) + minute / 20, false],
  ['a leak that begins after 90 minutes', 'memory_mib', (minute) => 30 + Math.max(0, minute - 90), false],
  ['a file that grows in steps', 'store_files_mib', (minute) => 16 * Math.ceil(minute / 35), false],
  ['a descriptor lost every five minutes', 'descriptors', (minute) => 60 + Math.floor(minute / 5), false],
  ['a gauge that the node does not report', 'store_used_mib', () => NaN, false],
];
for (const [name, gauge, at, isSteady] of SERIES) {
  test(`${name} is ${isSteady ? 'steady' : 'not steady'}`, () => {
    assert.equal(judgeGauge(gauge, twoHours(at)).isSteady, isSteady);
  });
}

test('a load that fades, or never began, proves nothing', () => {
  assert.equal(keptWorking(twoHours((minute) => minute)), true);
  assert.equal(keptWorking(twoHours((minute) => Math.min(minute, 90))), false);
  assert.equal(keptWorking(twoHours(() => 0)), false);
});

test('a few samples get no verdict', () => {
  assert.throws(() => judgeGauge('threads', [9, 9, 9]), /too few/);
});
