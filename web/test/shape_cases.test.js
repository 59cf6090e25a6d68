// Nodes and the Editor each merge the versions of shapes. tests/services/shapes/shapes_test.cpp reads the same cases.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { Editor } from '../packages/client/inkmesh.js';
import { createClient } from './support/client_fixture.mjs';
import { settle } from './support/fake_clock.mjs';

const cases = JSON.parse(readFileSync(new URL('../../tests/node/shape_cases.json', import.meta.url), 'utf8'));

/** The shapes of an Editor that gets these strokes one by one while it is live. */
async function shapesAfter(strokes) {
  const { client, network, violations } = await createClient({ client: 'reader' });
  await client.ready;
  const editor = new Editor(client, 'cards');
  const send = (message) => network.last.take({ channel: 'cards', ...message });
  send({ type: 'subscribed', id: network.last.of('subscribe').pop().id, mode: 'full', cursor: {} });
  send({ type: 'live', cursor: {}, complete: true });
  for (const stroke of strokes) {
    send({ type: 'stroke', ...stroke });
    await settle();
  }
  assert.deepEqual(violations, []);
  return [...editor.shapes];
}

for (const { name, strokes, shapes } of cases) {
  test(name, async () => {
    for (const sign of [1, -1]) {
      const byOrigin = [...strokes].sort((a, b) => sign * a.origin.localeCompare(b.origin));
      assert.deepEqual(await shapesAfter(byOrigin), shapes);
    }
  });
}
