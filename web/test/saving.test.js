// editor.saving. tests/frameworks/hooks.test.mjs has the states that need real nodes.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Editor } from '../packages/client/inkmesh.js';
import { URLS, createClient } from './support/client_fixture.mjs';
import { settle } from './support/fake_clock.mjs';

/** Two Editors of one client, with the states that each has emitted, and the node's side of the connection. */
async function editing() {
  const { client, network, clock } = await createClient();
  await client.ready;
  const editors = ['a', 'b'].map((channel) => new Editor(client, channel));
  const told = editors.map((editor) => [editor.saving]);
  for (const [i, editor] of editors.entries()) editor.on('saving', (saving) => told[i].push(saving));
  let seq = 0;
  const unanswered = (type, channel) =>
    network.last.of(type).filter((request) => !request.isAnswered && (!channel || request.channel === channel));
  const reply = (request, answer) => {
    request.isAnswered = true;
    network.last.take({ id: request.id, channel: request.channel, ...answer });
  };
  const node = {
    async open() {
      await settle();
      for (const request of unanswered('subscribe')) {
        reply(request, { type: 'subscribed', mode: 'full', cursor: {} });
        network.last.take({ type: 'live', channel: request.channel, cursor: {}, complete: true });
      }
      await settle();
    },
    /** Answers the channel's oldest publish, with an ack unless there is an error. */
    async answer(channel, error) {
      await settle();
      const [request] = unanswered('publish', channel);
      const ack = { type: 'ack', origin: 'ws1~aaaaaaaa', seq: ++seq, ts: 1, copies: 2 };
      if (request) reply(request, error ? { type: 'error', message: 'no', ...error } : ack);
      await settle();
    },
  };
  const statuses = () => told.map((all) => all.map(({ status }) => status).join(' '));
  return { client, network, clock, editors, told, statuses, node };
}

const ERRORS = {
  full: { code: 'storage_full', limit: 1_000 },
  frozen: { code: 'unavailable', problem: 'drawing_frozen' },
  refused: { code: 'forbidden' },
};

for (const [status, error] of Object.entries(ERRORS)) {
  test(`a drawing stays ${status} while another one is saved`, async () => {
    const { editors, statuses, node } = await editing();
    await node.open();
    editors[0].setShape('x', {});
    assert.deepEqual(editors[0].saving, { status: 'saving', error: undefined, hasUnsaved: true });
    await node.answer('a', error);
    editors[1].setShape('x', {});
    await node.answer('b');
    assert.deepEqual(statuses(), [`loading saved saving ${status}`, 'loading saved saving saved']);
  });
}

test('a failover does not show, but a longer time without a node does', async () => {
  const { network, clock, statuses, node } = await editing();
  await node.open();
  network.kill(network.last.url);
  await clock.advance(1_000);
  await node.open();
  assert.equal(statuses()[0], 'loading saved');
  for (const url of URLS) network.kill(url);
  await clock.advance(5_000);
  assert.equal(statuses()[0], 'loading saved offline');
});

test('in random sessions, the last event has the state, and only a drawing without waiting changes is saved', async () => {
  let seed = 1;
  const pick = (list) => list[(seed = (seed * 48_271) % 0x7fffffff) % list.length];
  for (let session = 0; session < 40; ++session) {
    const { client, network, clock, editors, told, node } = await editing();
    const actions = [
      (editor) => editor.setShape(pick(['x', 'y']), { seed }),
      (editor) => editor.deleteShape(pick(['x', 'y'])),
      (editor) => editor.undo(),
      ({ channel }) => client.publish(channel, seed),
      () => client.cancel(client.waiting[0]?.op),
      ...Array(4).fill(({ channel }) => node.answer(channel)),
      ({ channel }) => node.answer(channel, pick([...Object.values(ERRORS), { code: 'op_reused' }])),
      () => network.last.die(1006),
      () => node.open(),
      () => clock.advance(pick([200, 1_500])),
    ];
    for (let step = 0; step < 60; ++step) {
      await pick(actions)(pick(editors));
      await settle();
      for (const [i, { channel, saving }] of editors.entries()) {
        const hasUnsaved = client.waiting.some((publish) => publish.channel === channel);
        assert.equal(told[i].at(-1), saving, `session ${session}, step ${step}`);
        assert.equal(saving.hasUnsaved, hasUnsaved, `session ${session}, step ${step}`);
        assert.ok(!(hasUnsaved && saving.status === 'saved'));
      }
    }
  }
});
