// Each public call of the libraries gives what it gave in the kept releases: README.md.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { withPackages, withPrograms, withoutReleased } from '../released.mjs';
import { Comparison, variations } from './comparison.mjs';
import { CLIENT_CALLS } from './libraries/client_calls.mjs';
import { CORRECTED } from './libraries/corrected.mjs';
import { NODE_CALLS } from './libraries/node_calls.mjs';
import { PYTHON_CALLS } from './libraries/python_calls.mjs';
import { Side } from './libraries/sides.mjs';

/** Puts a value in the place of each `$part`. Calls without an effect come first, so that their lists stay short. */
function callsOf(templates) {
  return [...templates.filter(({ effect }) => !effect), ...templates.filter(({ effect }) => effect)]
    .flatMap((template) => [...variations(template.parts ?? {})].slice(0, template.parts ? undefined : 1).map(({ seed, choice }, i) =>
      ({ template, effect: template.effect, seed, isUsual: i === 0, source: template.source.replace(/\$(\w+)/g, (_, part) => choice[part]) })))
    .map((call, i) => ({ ...call, name: `own_${i}` }));
}

async function compare(test, library, templates, releases) {
  const sides = [new Side(), ...releases.map((release) => new Side(release))];
  const comparison = new Comparison(CORRECTED[library]);
  const sources = callsOf(templates).map(({ source }) => source).join('\n');
  for (const isIncomplete of new Set(templates.map((template) => template.isIncomplete))) {
    const calls = callsOf(templates.filter((template) => template.isIncomplete === isIncomplete));
    const jobs = calls.map(({ source, name, effect }) => ({ source, name, effect }));
    const results = await Promise.allSettled(sides.map((side) => side.evaluate(library, jobs, isIncomplete)));
    for (const side of sides) await side.stop();
    const [today, ...released] = results.map(({ value, reason }) => value ?? assert.fail(reason));

    const unknown = [today, ...released].flatMap(({ names }) => names).filter((name) => !new RegExp(`${name.startsWith('.') ? '\\' : '\\b'}${name}\\b`).test(sources));
    assert.deepEqual([...new Set(unknown)], [], 'no call of the test uses these public names');
    for (const [i, { template, seed, source, isUsual }] of calls.entries()) {
      // A mistake in the test would fail on all sides, and so compare nothing.
      // `isNew`: no kept release has the call yet.
      if (template.isNew) assert.equal(today.outcomes[i].error, undefined, source);
      else if (isUsual) assert.ok(released.some(({ outcomes }) => !outcomes[i].error), `${source}: ${released.at(-1).outcomes[i].error}`);
      for (const [side, { outcomes }] of released.entries()) {
        comparison.add({ release: sides[side + 1].name, seed, call: source.replace(/\s+/g, ' '), released: outcomes[i], today: today.outcomes[i] });
      }
    }
  }
  test.diagnostic(`${comparison.finish()} outcomes of releases were compared`);
}

const skip = withoutReleased;
it('the library for Node.js back ends', { skip }, (test) => compare(test, 'server', NODE_CALLS, withPrograms));
it('the library for Python', { skip }, (test) => compare(test, 'python', PYTHON_CALLS, withPrograms));
it('the client library', { skip }, (test) => compare(test, 'client', CLIENT_CALLS, withPackages));
