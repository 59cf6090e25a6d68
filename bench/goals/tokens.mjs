// The tokens of 1,000 clients expire in one second, and an operator revokes another one.
import assert from 'node:assert/strict';
import { expireTogether, sayHello } from '../../tests/e2e/access/scenarios.mjs';
import { startWithTokens } from '../../tests/e2e/support/tokens.mjs';
import { figure } from './figure.mjs';

const { cluster, issuer } = await startWithTokens('{}');
try {
  const [node] = cluster.nodes;
  figure('slowest acknowledgement while 1,000 tokens expire', await expireTogether(node, issuer, 1_000), 'ms', { atMost: 500 });

  const revoked = await sayHello(node, issuer.token({ a: 'read' }, { sub: 'eve' }));
  await revoked.next('welcome');
  cluster.settings.auth.revoked = '[{sub: eve}]';
  await cluster.writeConfig();
  const begin = performance.now();
  node.reload();
  assert.deepEqual(await revoked.closed, { code: 4401, reason: 'the token was revoked' });
  figure('from SIGHUP until a revoked client is closed', performance.now() - begin, 'ms', { atMost: 1_500 });
} finally {
  await cluster.stop();
}
