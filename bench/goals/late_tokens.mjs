// Hocuspocus clients whose first token comes after 45 s keep their connection, and those without a token after 60 s come back.
import assert from 'node:assert/strict';
import { sleep, until, watchMemory } from '../../tests/e2e/support/process.mjs';
import { startWithTokens } from '../../tests/e2e/support/tokens.mjs';
import { HOCUSPOCUS, openPage } from '../../tests/e2e/support/yjs_pages.mjs';
import { figure } from './figure.mjs';

const { cluster, issuer } = await startWithTokens('{}');
const [node] = cluster.nodes;
const token = issuer.token({}, { rooms: { '*': 'write' } });

/** @param {string} client */
async function late(client) {
  const page = openPage(client, node, `late ${client}`, { token: () => sleep(45_000).then(() => token) });
  await page.saved();
  assert.deepEqual(page.closes, [], client);
}

/** The first call of its token function never ends. Resolves with the seconds until it was closed. @param {string} client */
async function tooLate(client) {
  const began = performance.now();
  const page = openPage(client, node, `too late ${client}`, { token: () => (page.closes.length > 0 ? token : new Promise(() => {})) });
  await until(`${client} is closed`, () => page.closes.length > 0, 120_000);
  const seconds = (performance.now() - began) / 1_000;
  assert.equal(page.closes[0].code, 4408, client);
  page.write('typed');
  await page.saved();
  return seconds;
}

try {
  const memory = await watchMemory(node.pid, 1_000);
  const [seconds] = await Promise.all([Promise.all(HOCUSPOCUS.map(tooLate)), ...HOCUSPOCUS.map(late)]);
  figure('a connection without a token stays, shortest', Math.min(...seconds), 's', { atLeast: 59 });
  figure('a connection without a token stays, longest', Math.max(...seconds), 's', { atMost: 70 });
  figure('peak memory of the node', (await memory.stop()).peak, 'MiB', { atMost: 50 });
} finally {
  await cluster.stop();
}
