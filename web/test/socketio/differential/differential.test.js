import assert from 'node:assert/strict';
import { describe as suite, test } from 'node:test';
import { GROUP, scriptOf } from './script.mjs';
import { describe } from './shrink.mjs';
import { play } from './stage.mjs';

suite('several Socket.IO servers behave as one', { concurrency: true }, () => {
  for (const first of [20, 2 * GROUP, 4 * GROUP + 2]) {
    const scripts = Array.from({ length: 3 }, (_, i) => scriptOf(first + i));
    test(`three seeds from ${first}, with the fault ${scripts[0].fault.kind}`, async () => {
      const failures = await play(scripts);
      assert.equal(failures.flatMap((failure, i) => (failure ? describe(scripts[i], failure) : [])).join('\n'), '');
    });
  }

  test('the scripts find the known bugs of the adapter of 0.3.0', async () => {
    const scripts = [5, 17].map((seed) => ({ ...scriptOf(seed, 'released'), fault: undefined }));
    const [lateEvent, refusedClient] = await play(scripts, { lostAfterMs: 15_000 });
    assert.match(lateEvent.message, /^lost event: .* while closing|until serverSideEmit\(\) arrives/);
    assert.equal(scripts[0].steps[lateEvent.step].type, 'stop');
    assert.match(refusedClient.message, /several have .*refused.*recovered: false/);
  });
});
