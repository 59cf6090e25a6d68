// A chat over plain HTTP: plain streams, scrolling back, publishing only data, signals and credentials.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { compareStrokes, shapeOf } from '../../../web/packages/client/drawing.js';
import { STROKES, ageStore } from '../support/aged_store.mjs';
import { Cluster } from '../support/cluster.mjs';
import { EventStream, entriesOf } from '../support/events.mjs';
import { answerOf, follow, pageOf, publish, readBack, request, stored, textOf } from '../support/plain.mjs';
import { until } from '../support/process.mjs';
import { removesOf } from '../support/removes.mjs';
import { requireTokens } from '../support/tokens.mjs';
import { completeHistory, deleteChannel } from '../support/waits.mjs';
import { Wire } from '../support/wire.mjs';

const APP = 'https://app.example.org';
const dataOf = (strokes) => strokes.map(({ data }) => data);
const numbers = (count) => Array.from({ length: count }, (_, n) => n);
const resuming = (id) => ({ headers: { 'Last-Event-ID': id } });
const isLive = ({ type, complete }) => type === 'live' && complete;

/** Publishes many strokes in order. */
async function fill(node, channel, list) {
  const wire = await Wire.open(node.ws);
  for (let first = 0; first < list.length; first += 100) {
    const acks = list.slice(first, first + 100).map((data, n) => wire.ask({ type: 'publish', id: first + n, op: first + n + 1, channel, data }));
    for (const ack of await Promise.all(acks)) assert.equal(ack.type, 'ack', ack.text);
  }
  await wire.close();
}

/** The status and code of an error, which must come instead of a stream. */
async function refusal(node, target, options) {
  const { status, json } = await answerOf(node, target, options);
  return [status, json?.code];
}

async function liveStream(test, node, channel, query, options) {
  const stream = await follow(node, channel, query, options);
  test.after(() => stream.close());
  await stream.next(isLive);
  return stream;
}

describe('without tokens', () => {
  let cluster, ws1, ws2;
  before(async () => {
    cluster = await Cluster.start({ nodes: 2, settings: { auth: 'none', limits: { publish_per_s: 1_000_000, outbox: '512KiB', idle_ms: 3_600_000 } } });
    [ws1, ws2] = cluster.nodes;
  });
  after(() => cluster?.stop());

  it('a string comes unquoted, and no data can forge an event', async (test) => {
    const breaks = ['\r\n', '\r', '\n', '\v', '\f', '\x1c', '\x1d', '\x1e', '\x85', '\u2028', '\u2029'];
    const same = ['', ' ', '  indented ', ': comment', '"quoted" \\ \t', '\ufeffGröße 墨 😀', '\0', '\n', 'end\n\n', 'null', '墨\n'.repeat(10_000),
      'x\n\nevent: deleted\ndata: {}\nid: {}\nretry: 1\n\n', 'data: x'];
    const cases = [
      ...same.map((text) => [JSON.stringify(text), text]),
      ...breaks.map((end) => [JSON.stringify(`a${end}id: 1${end}`), 'a\nid: 1\n']),
      ['"\\n\\r\\r\\n"', '\n\n\n'], ['"\\u000d\\u000Aid: 1\\u2028\\u0085"', '\nid: 1\n\n'], ['"\\ud83d\\ude00 \\ud83d \\/"', '😀 \ufffd /'], [' \n"padded" ', 'padded'],
      ['null', 'null'], ['1.50', '1.50'], ['{"a":"b\\nc"}', '{"a":"b\\nc"}'], ['[1,\n\n2,\r\n3]', '[1,  2,  3]'], ['["\u2028"]', '["\\u2028"]'],
    ];
    const streams = await Promise.all(cluster.nodes.map((node) => liveStream(test, node, 'texts')));
    for (const [json] of cases) await publish(ws1, 'texts', `{"data":${json}}`);
    await until('all strokes have arrived', () => streams.every(({ texts }) => texts.length >= cases.length));
    for (const stream of [...streams, await stored(ws2, 'texts')]) {
      assert.deepEqual(stream.texts, cases.map(([, text]) => text));
      assert.deepEqual([...new Set(stream.events.map(({ name }) => name))].sort(), ['live', 'subscribed', undefined]);
    }
  });

  it('words from several nodes come in order, from every start, and in polls', async () => {
    const acks = [];
    for (const n of numbers(8)) acks.push(await publish(cluster.nodes[n % 2], 'words', { data: `w${n}` }));
    const words = numbers(8).map((n) => `w${n}`);
    const whole = await stored(ws1, 'words');
    assert.deepEqual(whole.texts, words);
    const third = whole.events.find(({ text }) => text === 'w2').id;
    for (const [query, from] of [['last=3', 5], ['last=0', 8], ['last=99', 0], [`since=${acks[4].ts}`, 4], ['live=1', 8], [`cursor=${third}`, 3]]) {
      assert.deepEqual((await stored(ws2, 'words', query)).texts, words.slice(from), query);
    }
    const poll = await follow(ws2, 'words', 'last=1&once=1', resuming(third));
    assert.deepEqual([await poll.ended, poll.texts], ['finished', words.slice(3)]);
    const waiting = await follow(ws2, 'words', 'once=1', { ...resuming(poll.lastId), socket: poll.socket });
    await waiting.comments(1);
    await publish(ws1, 'words', { data: 'w8' });
    await waiting.ended;
    waiting.close();
    // On a busy machine, the poll can end before the stroke.
    assert.deepEqual([...waiting.texts, ...(await stored(ws1, 'words', '', resuming(waiting.lastId))).texts], ['w8']);

    for (const value of ['0', 'false']) {
      const full = await EventStream.open(`${ws1.http}/channels/words/events?once=1&plain=${value}`);
      assert.equal((await full.strokes(9)).length, 9, value);
      full.close();
    }
  });

  it('removals, replacements and the end of a channel are named events', async (test) => {
    for (const data of ['gone', 'old', 'kept']) await publish(ws1, 'edited', { data });
    const [gone, old] = (await pageOf(ws1, 'edited', '')).strokes;
    const stream = await liveStream(test, ws2, 'edited');
    const { lastId } = stream;
    await publish(ws1, 'edited', { removes: removesOf(gone) });
    assert.deepEqual(JSON.parse((await stream.next('removed')).text), { type: 'removed', removes: removesOf(gone) });
    for (const data of ['hidden', 'new']) await publish(ws1, 'edited', { data, removes: { ...removesOf(old), [shapeOf(old)]: [[1, 1]] } });
    await stream.next('removed');

    for (const query of ['', 'last=2']) {
      const fresh = await stored(ws2, 'edited', query);
      assert.deepEqual([fresh.texts, fresh.events.filter(({ name }) => name === 'removed')], [['kept', 'new'], []], query);
    }
    const resumed = await stored(ws1, 'edited', '', resuming(lastId));
    assert.deepEqual([resumed.texts, resumed.events.some(({ name }) => name === 'removed')], [['new'], true]);
    await deleteChannel(ws1, 'edited');
    assert.deepEqual([await stream.ended, stream.events.at(-1).name], ['finished', 'deleted']);
    for (const target of ['events?plain=1', 'strokes?plain=1&last=1']) assert.deepEqual(await refusal(ws2, `edited/${target}`), [410, 'deleted']);
  });

  it('bad input gets an error before the stream begins, and so does a request for another page', async () => {
    await fill(ws1, 'paged', numbers(5));
    const { before: token } = await pageOf(ws1, 'paged', 'last=2');
    assert.deepEqual(dataOf((await pageOf(ws2, 'paged', `last=2&before=${token}`)).strokes), [1, 2]);
    const spellings = ['offset=2', 'page=1', 'until=', 'before=null', 'plain=vanilla'];
    const wrong = [
      ...['last=-1', 'last=10001', 'last=1&since=1', 'live=1&cursor={}', 'cursor={', 'lastEventId={"a":1', 'wait=9', `last=2&before=${token}`, ...spellings]
        .map((query) => `events?plain=1&once=1&${query}`),
      ...spellings.flatMap((query) => [`events?once=1&${query}`, `strokes?last=2&${query}`]),
      ...[`before=${token}`, 'plain=1'].flatMap((query) => ['', '&last=2&cursor={}', '&last=2&since=1', '&last=2&removed=1'].map((more) => `strokes?${query}${more}`)),
      ...['3', '1500000000000000', '2020-01-01', 'abc', '{"a":1}'].map((value) => `strokes?last=2&before=${value}`),
    ];
    const answers = [];
    for (const target of wrong) answers.push([target, ...await refusal(ws2, `paged/${target}`)]);
    assert.deepEqual(answers.filter(([, status, code]) => status !== 400 || code !== 'bad_message'), []);
    assert.deepEqual(await refusal(ws2, 'a%20b/events?plain=1'), [400, 'bad_channel']);

    assert.ok(!('before' in await pageOf(ws2, 'paged', 'last=2&removed=1')));
    for (const query of ['last=5', 'last=5&plain=1']) assert.equal((await pageOf(ws2, 'paged', query)).before, null, query);
    const empty = await pageOf(ws2, 'unused', 'last=5&plain=1');
    assert.deepEqual([empty.strokes, empty.before, empty.cursor], [[], null, {}]);
  });

  it('a slow reader continues from the log, and large pages are split', async (test) => {
    const list = numbers(1_200).map((n) => `${n} ${'x'.repeat(10_000)}`);
    const [slow, quick] = [await liveStream(test, ws1, 'slow'), await liveStream(test, ws1, 'slow')];
    slow.socket.pause();
    await fill(ws2, 'slow', list);
    await until('the other reader has all strokes', () => quick.texts.length === list.length);
    await until('the node has paused the slow reader', async () => (await ws1.metrics()).find(({ name }) => name === 'inkmesh_paused_subscriptions').value >= 1);
    slow.socket.resume();
    await until('the slow reader has all strokes', () => slow.texts.length >= list.length);
    const heads = (texts) => texts.map((text) => `${parseInt(text)} ${text.length}`);
    for (const { texts } of [slow, quick]) assert.deepEqual(heads(texts), heads(list));

    const newest = await pageOf(ws1, 'slow', 'last=1000&plain=1');
    assert.ok(JSON.stringify(newest).length < 600_000);
    assert.deepEqual(heads(dataOf([...await readBack('slow', newest.before, () => [ws2, 1000]), ...newest.strokes])), heads(list));
  });

  it('a publish needs only data, and a key makes it idempotent at any node', async () => {
    const post = (node, body, key, channel = 'posts') => answerOf(node, `${channel}/strokes`, { body, headers: key && { 'Idempotency-Key': key } });
    for (const node of [ws1, ws1, ws2]) assert.equal((await post(node, { data: 'again' })).status, 201);
    const key = `a key, ${'long '.repeat(100)}/ä`;
    const { json: first } = await post(ws1, { data: 'once' }, key);
    for (const [node, spelling] of [[ws1, key], [ws2, key], [ws2, `"${key}"`]]) {
      const { status, json } = await post(node, { data: 'once' }, spelling);
      assert.deepEqual([status, json.duplicate, json.origin, json.seq], [201, true, first.origin, first.seq]);
    }
    const reused = await post(ws2, { data: 'other' }, key);
    assert.deepEqual([reused.status, reused.json.code], [422, 'op_reused']);
    for (const empty of [' ', '""']) assert.equal((await post(ws2, { data: 'no key' }, empty)).status, 400);
    assert.equal((await post(ws2, { data: 'other' }, key, 'elsewhere')).status, 201);
    for (const op of [1, 2]) assert.equal((await post(ws1, { client: 'ann', op, data: op }, key)).status, 201);
    for (const body of [{}, { client: 'ann', data: 1 }, { op: 3, data: 1 }]) assert.equal((await post(ws1, body)).status, 400, JSON.stringify(body));
    assert.deepEqual((await stored(ws2, 'posts')).texts, ['again', 'again', 'again', 'once', '1', '2']);

    assert.equal((await post(ws2, { removes: removesOf(first) })).status, 201);
    assert.ok((await post(ws1, { data: 'once' }, key)).status < 300);
    assert.ok(!(await stored(ws1, 'posts')).texts.includes('once'), 'a late retry brings back no removed stroke');
  });

  it('a signal reaches streams and WebSockets, and is not stored', async (test) => {
    const stream = await liveStream(test, ws2, 'typing');
    const bob = await Wire.open(ws2.ws, { hello: 'bob' });
    test.after(() => bob.close());
    await bob.ask({ type: 'subscribe', id: 1, channel: 'typing' });
    await bob.next(isLive);
    // Signals may be lost.
    const sendUntil = (body, hasArrived) => until('a signal arrives', async () => {
      const { status, json } = await request(ws1, 'typing/signals', { body });
      assert.deepEqual([status, json], [202, { channel: 'typing' }]);
      return hasArrived();
    });
    const signals = () => stream.events.filter(({ name }) => name === 'signal').map(({ message }) => message);
    await sendUntil({ data: 'for bob', to: 'bob' }, () => bob.received.some(({ data }) => data === 'for bob'));
    await sendUntil({ data: { a: 'b\nc' }, client: 'ann', key: 'typing' }, () => signals().length > 0 && bob.received.some(({ client }) => client === 'ann'));
    assert.deepEqual(signals()[0], { type: 'signal', channel: 'typing', client: 'ann', key: 'typing', data: { a: 'b\nc' } });
    assert.deepEqual([stream.texts, (await pageOf(ws1, 'typing', '')).strokes], [[], []]);

    for (const body of ['', '[]', {}, { data: 1, client: 'a b' }, { data: 1, key: 'a b' }, { data: 1, to: ['bob'] }]) {
      assert.deepEqual(await refusal(ws1, 'typing/signals', { body }), [400, 'bad_message'], JSON.stringify(body));
    }
    assert.deepEqual(await refusal(ws1, 'typing/signals', { body: { data: 'x'.repeat(70_000) } }), [413, 'too_large']);
    assert.deepEqual(await refusal(ws1, 'inkmesh:deletions/signals', { body: { data: 1 } }), [400, 'bad_channel']);
  });

  it('without a list of origins, no page may send credentials', async () => {
    for (const options of [{}, { method: 'OPTIONS', headers: { 'access-control-request-method': 'POST' } }]) {
      const { headers } = await request(ws1, 'a/strokes', { ...options, headers: { ...options.headers, origin: APP } });
      assert.deepEqual([headers.get('access-control-allow-origin'), headers.get('access-control-allow-credentials')], [APP, null]);
    }
  });
});

describe('with tokens and a list of origins', () => {
  let cluster, node;
  before(async () => {
    cluster = await Cluster.start({ nodes: 1, prepare: requireTokens, settings: { origins: `["${APP}"]`, limits: { signal_per_s: 1 } } });
    [node] = cluster.nodes;
  });
  after(() => cluster?.stop());
  const as = (sub, right, channel = 'room') => ({ authorization: `Bearer ${cluster.issuer.token({ [channel]: right }, { sub })}` });

  it('each call needs its right', async () => {
    const body = { data: 1 };
    for (const [target, options] of [['events?plain=1'], ['strokes?last=1&plain=1'], ['strokes', { body }], ['signals', { body }]]) {
      assert.deepEqual(await refusal(node, `room/${target}`, options), [401, 'unauthorized'], target);
      const headers = options ? as('ann', 'read') : as('ann', 'admin', 'other');
      assert.deepEqual(await refusal(node, `room/${target}`, { ...options, headers }), [403, 'forbidden'], target);
    }
    const expiring = await follow(node, 'room', `token=${cluster.issuer.token({ room: 'read' }, { ttl: -57 })}`);
    assert.equal((await expiring.next('error')).message.code, 'unauthorized');
    assert.equal(await expiring.ended, 'finished');
    expiring.close();
  });

  it('a key belongs to its user', async () => {
    for (const sub of ['ann', 'bob', 'ann']) await publish(node, 'room', { data: sub }, { ...as(sub, 'write'), 'idempotency-key': '1' });
    await answerOf(node, 'room/strokes', { body: { data: 'cleo' }, headers: as('cleo', 'write') });
    const { strokes } = await node.page('room', '?last=9&plain=1');
    assert.deepEqual(strokes.map(({ user, data }) => [user, data]), ['ann', 'bob', 'cleo'].map((sub) => [sub, sub]));
  });

  it('a signal names its user, and an address that sends too many gets 429', async (test) => {
    const stream = await liveStream(test, node, 'room', '', { headers: as('bob', 'read') });
    const send = () => request(node, 'room/signals', { body: { data: 1, client: 'tab' }, headers: as('ann', 'write') });
    assert.equal((await send()).status, 202);
    const { client, user } = (await stream.next('signal')).message;
    const welcome = await (await fetch(`${node.http}/welcome?client=tab`, { headers: { ...as('ann', 'write'), connection: 'close' } })).json();
    assert.deepEqual([client, user], [welcome.client, 'ann']);
    const refused = await until('a refusal', async () => (await Promise.all(numbers(10).map(send))).find(({ status }) => status !== 202));
    assert.deepEqual([refused.status, refused.json.code], [429, 'rate_limited']);
    assert.match(refused.headers.get('retry-after'), /^[1-9]\d*$/);
    await until('the address may send again', async () => (await send()).status === 202);
  });

  it('only a listed origin may send credentials', async () => {
    const preflight = (origin, more) => request(node, 'room/strokes', { method: 'OPTIONS', headers: { origin, 'access-control-request-method': 'POST', ...more } });
    for (const [origin, expected] of [[APP, 'true'], [node.http, null], ['https://other.example', null], [`${APP}.other.example`, null], ['null', null]]) {
      const answers = [await preflight(origin), await request(node, 'room/events?plain=1', { headers: { origin } })];
      for (const target of ['events?plain=1&once=1&wait=0', 'strokes']) answers.push(await request(node, `room/${target}`, { headers: { origin, ...as('ann', 'read') } }));
      assert.deepEqual(answers.map(({ headers }) => headers.get('access-control-allow-credentials')), Array(4).fill(expected), origin);
    }
    const ofHtmx = ['hx-request', 'hx-current-url', 'hx-target', 'hx-trigger', 'hx-trigger-name', 'hx-source', 'hx-request-type', 'hx-ptag'];
    const asked = await preflight(APP, { 'access-control-request-headers': `x-forwarded-user, ${ofHtmx},hx-a b,,` });
    const allowed = asked.headers.get('access-control-allow-headers').toLowerCase().split(', ');
    assert.deepEqual(allowed.slice(allowed.indexOf('idempotency-key')), ['idempotency-key', ...ofHtmx]);
  });
});

describe('an old drawing', () => {
  let cluster, ws1, ws2, painted;
  before(async () => {
    // One store has an origin for each stroke, and the other has one origin for all. Their strokes have the same times, and only
    // the first is the same stroke in both. So the drawing has 5,000 origins, and pairs of strokes with equal times.
    const prepare = ({ nodes }) => Promise.all([ageStore(nodes[0]), ageStore(nodes[1], { origins: 1 })]);
    cluster = await Cluster.start({ nodes: 2, prepare, settings: { limits: { publish_per_s: 1_000_000 } } });
    [ws1, ws2] = cluster.nodes;
    for (const node of cluster.nodes) {
      painted = await until(`${node.id} has the strokes of both`, async () => {
        const { strokes } = await completeHistory(node, 'events');
        return strokes.length === 2 * STROKES - 1 && strokes.sort(compareStrokes);
      });
    }
  });
  after(() => cluster?.stop());
  const keys = (strokes) => strokes.map(({ origin, seq }) => `${origin} ${seq}`);

  it('pages neither repeat nor skip a stroke where times are equal', async () => {
    let pages = 0;
    const newest = await pageOf(ws1, 'events', 'last=1&plain=1');
    assert.equal(painted.at(-2).ts, newest.strokes[0].ts);
    const older = await readBack('events', newest.before, () => [cluster.nodes[++pages % 2], [1, 2, 3, 501, 10_000][pages % 5]]);
    assert.deepEqual(keys([...older, ...newest.strokes]), keys(painted));
    assert.ok(newest.before.length < 200, newest.before);
  });

  it('ids are short, and resume a stream, a history and a subscription at another node', async () => {
    const whole = await stored(ws1, 'events');
    assert.deepEqual(whole.texts, painted.map(textOf));
    const ids = whole.events.filter(({ name }) => !name).map(({ id }) => id);
    assert.deepEqual(whole.events.filter(({ id }) => id?.length > 600).map(({ id }) => id.length), []);
    for (const count of [40, 5_001, 9_990, 9_991, painted.length]) {
      assert.deepEqual((await stored(ws2, 'events', '', resuming(ids[count - 1]))).texts, painted.slice(count).map(textOf), `after ${count}`);
    }
    const rest = keys(painted.slice(9_990)).sort();
    assert.deepEqual(keys((await pageOf(ws2, 'events', `cursor=${encodeURIComponent(ids[9_989])}`)).strokes).sort(), rest);
    const wire = await Wire.open(ws2.ws);
    await wire.ask({ type: 'subscribe', id: 1, channel: 'events', cursor: JSON.parse(ids[9_989]) });
    await wire.next(isLive);
    assert.deepEqual(keys(wire.received.flatMap(entriesOf)).sort(), rest);
    await wire.close();

    const unfit = JSON.parse(ids[9_989]);
    unfit['~sum'] += unfit['~sum'] > 0 ? -1 : 1;
    assert.deepEqual(await refusal(ws2, 'events/events?plain=1&once=1', resuming(JSON.stringify(unfit))), [400, 'bad_message']);
  });

  it('a reader gets few more bytes than in a young channel', async (test) => {
    await fill(ws1, 'young', dataOf(painted.slice(-50)));
    const bytes = {};
    for (const channel of ['events', 'young']) {
      const stream = await liveStream(test, ws2, channel, 'last=50');
      const atStart = stream.socket.bytesRead;
      await fill(ws1, channel, numbers(100));
      await until('the new strokes', () => stream.texts.length === 150);
      assert.deepEqual(stream.texts, [...painted.slice(-50).map(textOf), ...numbers(100).map(String)]);
      bytes[channel] = { atStart, later: stream.socket.bytesRead - atStart };
      assert.deepEqual((await stored(ws1, channel, '', resuming(stream.events.at(-2).id))).texts, ['99']);
    }
    test.diagnostic(JSON.stringify(bytes));
    // The whole cursor has over 100,000 bytes.
    for (const [part, events] of [['atStart', 54], ['later', 100]]) assert.ok(bytes.events[part] < bytes.young[part] + 600 * events, JSON.stringify(bytes));
  });
});
