// Event streams on real nodes: what a reader may see, what ends a stream, and what readers cost other people.
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { Cluster } from '../support/cluster.mjs';
import { EventStream } from '../support/events.mjs';
import { until } from '../support/process.mjs';
import { ask, inSeconds } from '../support/revocations.mjs';
import { Issuer } from '../support/tokens.mjs';
import { Wire } from '../support/wire.mjs';

let cluster, issuer, admin, ws1, ws2;
let op = 0;

before(async () => {
  cluster = await Cluster.create({ nodes: 2 });
  [ws1, ws2] = cluster.nodes;
  issuer = await Issuer.create(cluster.folder);
  admin = issuer.token({ '*': 'admin' }, { sub: 'back end' });
  cluster.settings.auth = { keys: `[${issuer.yaml}]` };
  await cluster.writeConfig();
  ws1.start();
  ws2.start(['--threads', '2']);
  await Promise.all(cluster.nodes.map((node) => node.ready()));
});
after(() => cluster?.stop());

const reader = (claims) => issuer.token({ '*': 'read' }, claims);
const follow = (node, channel, query, headers) => EventStream.open(`${node.http}/channels/${channel}/events?${new URLSearchParams(query)}`, { headers });

async function publish(channel, data) {
  const { status, text } = await ask(ws1, `/channels/${channel}/strokes`, admin, { client: 'ann', op: ++op, data });
  assert.equal(status, 201, text);
}

async function refusal(opening) {
  const stream = await opening;
  await stream.ended;
  stream.close();
  return [stream.status, JSON.parse(stream.body).code];
}

async function lastMessage(stream) {
  assert.equal(await stream.ended, 'finished');
  return stream.events.at(-1).message;
}

it('bad input gets an HTTP error before the stream begins, and no log has the token', async () => {
  const token = reader();
  await publish('plan', 1);
  for (const [channel, query, headers, expected] of [
    ['plan', {}, {}, [401, 'unauthorized']],
    ['plan', { token: `${token}x` }, { authorization: `Bearer ${token}` }, [401, 'unauthorized']],
    ['plan', { token: issuer.token({ other: 'admin' }) }, {}, [403, 'forbidden']],
    ['a%20b', { token }, {}, [400, 'bad_channel']],
    ['inkmesh:deletions', { token: admin }, {}, [400, 'bad_channel']],
    ['plan', { token, since: 1, last: 1 }, {}, [400, 'bad_message']],
    ['plan', { token, live: 1, cursor: '{}' }, {}, [400, 'bad_message']],
    ['plan', { token, last: -1, acess_token: token }, {}, [400, 'bad_message']],
    ['plan', { token }, { 'last-event-id': '{"a":1' }, [400, 'bad_message']],
    ['plan', { token, lastEventId: '{"a":1' }, {}, [400, 'bad_message']],
    ['plan', { token }, { 'last-event-id': 'x'.repeat(513 << 10) }, [431, 'too_large']],
  ]) assert.deepEqual(await refusal(follow(ws2, channel, query, headers)), expected, `${channel} ${Object.keys(query)}`);
  assert.equal((await fetch(`${ws2.http}/channels/plan/strokes?token=${token}`)).status, 401, 'only this route takes a token in its URL');
  assert.ok(!(await ws2.log()).includes(token.slice(-20)));
});

it('a polyfill resumes by an id in the query', async () => {
  for (const data of [1, 2, 3]) await publish('resumed', data);
  const { origin } = JSON.parse((await ask(ws1, '/channels/resumed/strokes', admin)).text).strokes[0];
  const [first, second] = [1, 2].map((seq) => JSON.stringify({ [origin]: seq }));
  const long = JSON.stringify({ ...Object.fromEntries(Array.from({ length: 17_000 }, (_, i) => [`ws1~${String(i).padStart(8, '0')}`, 1])), [origin]: 2 });
  for (const [query, header, expected] of [
    ...['lastEventId', 'lastEventID', 'last_event_id', 'Last-Event-Id', 'evs_last_event_id'].map((name) => [`live=1&${name}=${first}`, '', [2, 3]]),
    [`cursor={}&lastEventId=${second}`, '', [3]],
    [`last=3&lastEventId=${long}`, '', [3]],
    ...['', 'null', 'undefined', '0'].map((unset) => [`last=1&lastEventId=${unset}`, '', [3]]),
    [`lastEventId=&lastEventId=${first}&lastEventId=${second}`, '', [3]],
    [`lastEventId=${first}`, second, [3]],
    [`lastEventId=${second}`, first, [3]],
    ['live=1', `${first}, ${second}`, [3]],
    ['live=1', `null, ${first}`, [2, 3]],
    ['last=1', 'undefined', [3]],
  ]) {
    const headers = { authorization: `Bearer ${reader()}`, ...(header && { 'last-event-id': header }) };
    const poll = await follow(ws1, 'resumed', `${query}&once=1`, headers);
    await poll.ended;
    poll.close();
    assert.deepEqual(poll.entries.map(({ data }) => data), expected, `${query.slice(0, 100)} ${header}`);
  }
});

it('a preflight allows the headers of polyfills', async () => {
  const headers = { origin: ws1.http, 'access-control-request-method': 'GET' };
  const allowed = (await fetch(`${ws1.http}/channels/plan/events`, { method: 'OPTIONS', headers })).headers.get('access-control-allow-headers').split(', ');
  for (const name of ['Authorization', 'Cache-Control', 'Last-Event-ID', 'X-Requested-With']) assert.ok(allowed.includes(name), name);
});

it('a stream ends when its token expires or is revoked, and when its drawing is deleted', async () => {
  const [expiring, revoked, staying] = await Promise.all([{ ttl: -57 }, { sub: 'eve' }, { sub: 'bob' }].map((claims) => follow(ws2, 'ends', { token: reader(claims) })));
  await ask(ws1, '/revocations', admin, { sub: 'eve', before: inSeconds(600), until: inSeconds(3600) });
  for (const [stream, reason] of [[expiring, /expired/], [revoked, /revoked/]]) {
    const { code, message } = await lastMessage(stream);
    assert.equal(code, 'unauthorized');
    assert.match(message, reason);
  }
  await publish('ends', 'still here');
  assert.equal((await staying.strokes(1))[0].data, 'still here');
  await fetch(`${ws1.http}/channels/ends`, { method: 'DELETE', headers: { authorization: `Bearer ${admin}` } });
  assert.equal((await lastMessage(staying)).type, 'deleted');
  assert.deepEqual(await refusal(follow(ws2, 'ends', { token: reader() })), [410, 'deleted']);
});

it('readers get signals and are listed for back ends, but are not in presence', async (test) => {
  const stream = await follow(ws2, 'room', { token: reader({ sub: 'cleo' }) });
  test.after(() => stream.close());
  await stream.next('live');
  const wire = await Wire.open(ws1.ws, { headers: { Origin: ws1.http } });
  test.after(() => wire.close());
  wire.send({ type: 'hello', client: 'tab', token: admin });
  const welcome = await wire.next('welcome');
  assert.deepEqual({ ...JSON.parse((await ask(ws1, '/welcome?client=tab', admin)).text), token_expires_in_s: 0 }, { ...welcome, token_expires_in_s: 0 });
  await wire.ask({ type: 'subscribe', id: 1, channel: 'room' });
  await wire.next('live');
  wire.send({ type: 'signal', channel: 'room', data: 'pointer' });
  assert.equal((await stream.next('signal')).message.data, 'pointer');
  assert.equal((await wire.ask({ type: 'presence', id: 2, channel: 'room' })).total, 1);
  const { connections } = JSON.parse((await ask(ws1, '/connections?channel=room', admin)).text);
  assert.deepEqual(connections.map(({ user }) => user).sort(), ['back end', 'cleo']);
});

it('the node stays interested between the polls of a reader, and does not count that as a subscriber', async () => {
  await publish('polled', 1);
  const poll = await follow(ws2, 'polled', { token: reader(), once: 1 });
  assert.equal((await lastMessage(poll)).type, 'live');
  poll.close();
  const channel = await until('the poll has ended', async () => {
    const status = JSON.parse((await ask(ws2, '/status?channel=polled', admin)).text);
    return status.channel.subscribers === 0 && status.channel;
  });
  assert.deepEqual(channel.interested, ['ws2']);
});

it('the cursor of a very old drawing resumes, as a stream and as a poll', async () => {
  const cursor = Object.fromEntries(Array.from({ length: 25_000 }, (_, i) => [`ws1~${String(i).padStart(8, '0')}`, 1]));
  for (const data of [1, 2, 3]) await publish('old', String(data).repeat(60_000));
  for (const once of [0, 1]) {
    let id = JSON.stringify(cursor);
    const seen = [];
    while (seen.length < 3) {
      const stream = await follow(ws2, 'old', { token: reader(), once }, { 'last-event-id': id });
      await (once ? stream.ended : stream.next('live'));
      stream.close();
      assert.ok(stream.entries.length > 0);
      seen.push(...stream.entries.map(({ data }) => data[0]));
      id = stream.lastId;
    }
    assert.deepEqual(seen, ['1', '2', '3']);
    assert.equal(Object.keys(JSON.parse(id)).length, 25_001);
  }
});
