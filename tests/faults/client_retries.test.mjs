// The harness's client must not subscribe twice on one connection: the node would replay strokes, and the checker would blame it.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Client } from '../e2e/support/client.mjs';

/** Has no socket: the test plays the node. */
class ScriptedClient extends Client {
  sent = [];
  async run() {}
  send(message) {
    this.sent.push(message);
  }
}

for (const [where, reconnects] of Object.entries({ 'the same': false, 'the next': true })) {
  test(`a refused subscription is repeated once on ${where} connection`, (t) => {
    const timers = [];
    t.mock.method(globalThis, 'setTimeout', (run) => timers.push(run));
    const client = new ScriptedClient({ urls: [] });
    client.subscriptions.set('drawing_a', { channel: 'drawing_a', begin: {} });
    client.take({ type: 'welcome' });
    client.take({ type: 'error', code: 'unavailable', id: client.sent.pop().id });
    if (reconnects) client.take({ type: 'welcome' });
    for (const run of timers) run();
    assert.equal(client.sent.length, 1);
  });
}
