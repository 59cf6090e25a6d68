// inkmesh-socketio at its limits, on two nodes with tokens.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { after, before, test } from 'node:test';
import { Cluster } from '../../../tests/e2e/support/cluster.mjs';
import { until } from '../../../tests/e2e/support/process.mjs';
import { requireTokens } from '../../../tests/e2e/support/tokens.mjs';
import { Wire } from '../../../tests/e2e/support/wire.mjs';
import { Application, arrived } from './application.mjs';

/** With its envelope, it just fits into 64 MiB. */
const LONGEST = randomBytes((48 << 20) - 750).toString('base64');
const TOO_LONG = LONGEST.padEnd(64 << 20);

let cluster;
before(async () => {
  cluster = await Cluster.start({ nodes: 2, prepare: requireTokens });
});
after(() => cluster?.stop());

async function start(t, count, server) {
  const application = new Application({ adapter: { token: cluster.adminToken }, server });
  t.after(() => application.stop());
  const servers = await application.serveAll(Array.from({ length: count }, (_, i) => cluster.nodes[i % 2]));
  const reported = (pattern) => until(`${pattern}`, () => application.errors.some((text) => pattern.test(text)));
  return { application, servers, reported };
}

test('an event of 64 MiB arrives with recovery on, and a longer one is reported', async (t) => {
  const { application, servers, reported } = await start(t, 2, { connectionStateRecovery: {} });
  const client = await application.connect(servers[1]);
  servers[0].emit('event', LONGEST);
  assert.ok((await until('the event arrives', () => client.got[0])) === LONGEST);
  assert.deepEqual(application.errors, []);
  servers[0].emit('event', TOO_LONG);
  await reported(/64 MiB/);
  servers[0].emit('event', 'end');
  await arrived([client], 'end');
  assert.equal(client.got.length, 2);
});

test('an answer of 64 MiB arrives, and a longer one is reported', async (t) => {
  const { application, servers, reported } = await start(t, 2);
  servers[1].on('ask', (fits, answer) => answer(fits ? LONGEST : TOO_LONG));
  assert.ok((await servers[0].serverSideEmitWithAck('ask', true))[0] === LONGEST);
  assert.deepEqual(application.errors, []);
  await assert.rejects(servers[0].serverSideEmitWithAck('ask', false));
  await reported(/64 MiB/);
});

test('with 200 processes on the channel all servers answer a request, and one more is reported', async (t) => {
  const { application, servers, reported } = await start(t, 10);
  // The others only subscribe, because the greetings of 200 servers would stall this one process.
  for (let i = 0; i < 190; ++i) {
    const wire = await Wire.open(cluster.urls[i % 2], { hello: `other${i}`, token: cluster.adminToken });
    wire.send({ type: 'subscribe', id: 1, channel: application.channel });
    await wire.next('live');
  }
  servers.forEach((io, i) => io.on('ask', (answer) => answer(i)));
  assert.equal(new Set(await servers[0].serverSideEmitWithAck('ask')).size, 9);
  assert.deepEqual(application.errors, []);
  await application.serve(cluster.nodes[0]);
  await reported(/more than 200 processes/);
});
