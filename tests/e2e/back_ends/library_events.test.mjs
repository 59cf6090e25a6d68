// events() of the Python library: against scripted nodes for what real ones rarely do, and against a cluster.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import http from 'node:http';
import { after, before, describe, it } from 'node:test';
import { Random } from '../../faults/random.mjs';
import { Cluster } from '../support/cluster.mjs';
import { startCutter } from '../support/cutter.mjs';
import { until } from '../support/process.mjs';
import { requireTokens } from '../support/tokens.mjs';
import { completeHistory, eventually, freeze } from '../support/waits.mjs';
import { Library } from './libraries.mjs';

/** A library that gives a silent node up after half a second, in place of 12. */
const IMPATIENT = { timeout_s: 0.5, constants: { _STREAM_SILENCE_S: 0.5, _POLL_WAIT_S: 0.1 } };

/** Starts Python. The result calls events(), and returns the generator's remote control. library.py explains `take`. */
function python(test, nodes, settings) {
  const library = new Library('Python', { nodes, store: ':memory:', ...settings });
  test.after(() => library.kill());
  let names = 0;
  return async (channel, start) => {
    const name = ++names;
    await library.call('events', [name, channel], start);
    return {
      take: (strokes) => library.call('take', [name], { strokes }),
      close: () => library.call('close_events', [name]),
      stop: () => library.call('stop_events', [name]),
    };
  };
}

async function serve(test, handle) {
  const server = http.createServer(handle);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  test.after(() => {
    server.close();
    server.closeAllConnections();
  });
  return `http://127.0.0.1:${server.address().port}`;
}

const dataOf = (events) => events.filter(({ stroke }) => stroke).map(({ stroke }) => stroke.data);

describe('with scripted nodes', { concurrency: 3 }, () => {
  const event = (type, fields) => `data: ${JSON.stringify({ type, channel: 'a', ...fields })}\nid: {}\n\n`;
  const entry = (seq) => ({ origin: 'o', seq, data: seq });
  const subscribed = (cursor = {}) => `${event('subscribed', { cursor })}retry: 5\n\n:\n\n`;
  const live = (complete = true) => event('live', { complete });
  const stroke = (seq) => event('stroke', entry(seq));
  const failure = (code) => event('error', { code, message: code });

  const open = (response, text) => response.writeHead(200, { 'content-type': 'text/event-stream' }).write(text);
  const stays = (...texts) => (response) => open(response, texts.join(''));
  const ends = (...texts) => (response) => response.writeHead(200, { 'content-type': 'text/event-stream' }).end(texts.join(''));
  const refuses = (status, code) => (response) => response.writeHead(status).end(JSON.stringify({ code, message: code }));

  /** Two nodes that share one list of answers. Each request is noted as "node query token". */
  async function script(test, answers) {
    const requests = [];
    const responses = [];
    const nodes = await Promise.all([1, 2].map((node) => serve(test, (request, response) => {
      const query = decodeURIComponent(new URL(request.url, 'http://127.0.0.1').search);
      requests.push(`${node} ${query} ${request.headers.authorization?.slice('Bearer '.length) ?? ''}`.trim());
      responses.push(response);
      (answers.shift() ?? refuses(400, 'not_scripted'))(response);
    })));
    return { nodes, requests, responses };
  }

  it('drops half an event, resumes from its cursor, and tells each time that it has caught up', async (test) => {
    const { nodes, requests, responses } = await script(test, [
      ends(subscribed().slice(0, 30)),
      ends(subscribed(), stroke(1).slice(0, -1)), // the channel was empty, so last=2 must not be asked again
      stays(subscribed(), event('strokes', { strokes: [entry(1), entry(2)] }), live(false), live(false), live(), live(false), event('goaway')),
      refuses(503, 'unavailable'),
      stays(subscribed({ o: 2 }), event('signal', { data: 1 }), event('later'), stroke(3).replaceAll('\n', '\r\n'), live()),
    ]);
    const events = await (await python(test, nodes))('a', { last: 2 });
    const at = (seq, isStroke, complete) => ({ stroke: isStroke ? entry(seq) : null, cursor: { o: seq }, complete });
    assert.deepEqual(await events.take(), [at(1, true, false), at(2, true, false), at(2, false, false), at(2, false, true)]);
    assert.deepEqual(await events.take(), [at(3, true, false), at(3, false, true)]);
    assert.deepEqual(requests, ['1 ?last=2', '2 ?last=2', '1', '2 ?cursor={"o":2}', '1 ?cursor={"o":2}']);
    await events.close();
    await until('all sockets are closed', () => [responses[2], responses[4]].every(({ req }) => req.socket.destroyed));
  });

  it('asks for a new token once, and raises what another node would answer too', async (test) => {
    const { nodes, requests } = await script(test, [
      refuses(401, 'unauthorized'), ends(subscribed(), live(), failure('unauthorized')),
      ends(subscribed(), stroke(1), failure('rate_limited')), ends(subscribed({ o: 1 }), failure('unauthorized')), refuses(401, 'unauthorized'),
      stays(subscribed(), failure('forbidden')), stays(subscribed(), event('deleted')), refuses(410, 'deleted'),
    ]);
    const follow = await python(test, nodes, { tokens: [...'abcde'] });
    const events = await follow('a');
    assert.deepEqual(dataOf(await events.take(1)), [1]);
    await assert.rejects(events.take(), { code: 'unauthorized', status: 401 });
    assert.deepEqual(requests.map((request) => request.at(-1)), [...'abcde']);
    for (const error of [{ code: 'forbidden', status: 403 }, { code: 'deleted', status: 410 }, { code: 'deleted', status: 410 }]) {
      await assert.rejects((await follow('a')).take(), error);
    }
    assert.equal(requests.length, 8);
  });

  it('raises an error if a node starts again at the first stroke in place of its cursor', async (test) => {
    const { nodes } = await script(test, [ends(subscribed(), stroke(1)), stays(event('subscribed', { mode: 'full', cursor: {} }), stroke(1))]);
    const events = await (await python(test, nodes))('a');
    assert.deepEqual(dataOf(await events.take(1)), [1]);
    await assert.rejects(events.take(), { code: 'bad_message', status: 400 });
  });

  it('gives up after retry_s, once it has asked each node, if the answers are not streams of inkmesh', async (test) => {
    const wrong = [
      [/more than \d+ bytes/, stays(subscribed(), 'data: ', 'x'.repeat(3 << 20))],
      [/not an event stream/, (response) => response.end('<html>')],
      [/not from an inkmesh node/, stays('data: hello\n\n')],
      [/status 502/, (response) => response.writeHead(502).end('<html>')],
    ];
    const { nodes, requests } = await script(test, wrong.flatMap(([, answer]) => [answer, answer]));
    const follow = await python(test, nodes, { retry_s: 0 });
    for (const [message] of wrong) await assert.rejects((await follow('a')).take(), { code: 'bad_answer', message });
    assert.equal(requests.length, 2 * wrong.length);
  });

  it('polls if a proxy gives up on the response that it holds back before the library does', async (test) => {
    const endings = [(response) => response.writeHead(504).end('<html>'), (response) => response.destroy(), ends()];
    await Promise.all(endings.map(async (end) => {
      const node = await serve(test, (request, response) => {
        if (request.url.includes('once=1')) ends(subscribed(), stroke(1), live())(response);
        else setTimeout(end, 300, response);
      });
      const events = await (await python(test, [node], { constants: { _POLL_S: 0.1 }, retry_s: 0 }))('a');
      assert.deepEqual(dataOf(await events.take(1)), [1]);
    }));
  });

  it('polls after silence, streams again when nothing is held back, and stops on request', async (test) => {
    const requests = [];
    const node = await serve(test, (request, response) => {
      const isPoll = request.url.includes('once=1');
      requests.push(isPoll ? 'poll' : 'stream');
      if (requests.length === 1) return;
      open(response, subscribed() + live());
      const timer = setInterval(() => (isPoll ? response.end() : response.write(':\n\n')), 250);
      response.on('close', () => clearInterval(timer));
    });
    const events = await (await python(test, [node], { ...IMPATIENT, retry_s: 60 }))('a');
    const taken = events.take(1);
    await until('it streams again', () => requests.lastIndexOf('stream') > 0);
    assert.deepEqual(requests.slice(0, 2), ['stream', 'poll']);
    await events.stop();
    assert.deepEqual((await taken)[0], { stroke: null, cursor: {}, complete: true });
  });
});

describe('with real nodes', () => {
  let cluster, first, second, third, secret;
  let ops = 0;
  before(async () => {
    cluster = await Cluster.start({ prepare: requireTokens });
    [third, first, second] = cluster.nodes;
    ({ secret } = cluster.issuer);
  });
  after(() => cluster.stop());

  function post(node, target, body) {
    return until(`${node.id} stores it`, async () => {
      const headers = { authorization: `Bearer ${cluster.adminToken}`, connection: 'close' };
      const answer = await fetch(node.http + target, { method: 'POST', headers, body: JSON.stringify(body) });
      return answer.ok ? answer.json() : assert.fail(await answer.text());
    });
  }
  const publish = (node, channel, data) => post(node, `/channels/${channel}/strokes`, { client: 'c', op: ++ops, data, retry: true });

  it('starts where it is asked to', async (test) => {
    const acks = [];
    for (let n = 0; n < 6; ++n) {
      acks.push(await publish(cluster.nodes[n % 3], 'starts', n));
      for (const node of cluster.nodes) await until('it has the stroke', async () => (await node.history('starts')).strokes.length > n);
    }
    const follow = await python(test, [third.http, first.http], { secret });
    const cursor = Object.fromEntries(acks.slice(0, 3).map(({ origin, seq }) => [origin, seq]));
    const strangers = Object.fromEntries(Array.from({ length: 15_000 }, (_, n) => [`ws9~${n}`, 1]));
    const cases = [
      [{}, [0, 1, 2, 3, 4, 5]], [{ last: 2 }, [4, 5]], [{ last: '0' }, []], [{ live: true }, []], [{ since: acks[4].ts }, [4, 5]],
      [{ since_iso: `${new Date(Math.floor(acks[5].ts / 1000)).toISOString().slice(0, -1)}${String(acks[5].ts).slice(-3)}+00:00` }, [5]],
      [{ cursor, last: 1 }, [3, 4, 5]], [{ cursor: {}, live: true }, [0, 1, 2, 3, 4, 5]], [{ cursor: '{}' }, [0, 1, 2, 3, 4, 5]],
      [{ cursor: { ...strangers, ...cursor } }, [3, 4, 5]],
    ];
    const streams = await Promise.all(cases.map(async ([start, expected]) => {
      const events = await follow('starts', start);
      assert.deepEqual(dataOf(await events.take()).sort(), expected, JSON.stringify(start).slice(0, 100));
      return events;
    }));
    await publish(third, 'starts', 'new');
    const stored = (await third.history('starts')).strokes.find(({ data }) => data === 'new');
    for (const events of streams) assert.deepEqual((await events.take(1)).at(-1).stroke, stored);
    const labelled = (await third.history('starts')).cursor;
    await assert.rejects((await follow('starts', { cursor: { ...labelled, 'ws9~1': 1 } })).take(), { message: /strokes that the cluster has lost/ });
    await assert.rejects((await follow('starts', { last: 10_001 })).take(), { code: 'bad_message', message: /last/ });
    await assert.rejects((await follow('starts', { since: Date.now() })).take(), { code: 'bad_message', message: /since/ });
  });

  it('yields each stroke once, although connections are cut and the caller stops within batches', async (test) => {
    const random = new Random(Number(process.env.INKMESH_SEED ?? 1));
    await Promise.all(cluster.nodes.map(async (node) => {
      for (let n = 0; n < 12; ++n) await publish(node, 'cut', '墨'.repeat(2_000));
    }));
    const { strokes } = await completeHistory(first, 'cut');
    const cutters = await Promise.all([first, second].map(({ port }) => startCutter(port, () => random.whole(1, 70_000))));
    test.after(() => cutters.forEach((cutter) => cutter.close()));
    const follow = await python(test, cutters.map(({ port }) => `http://127.0.0.1:${port}`), { secret });
    const received = [];
    for (let cursor = null; received.length < strokes.length;) {
      const events = await follow('cut', { cursor });
      const taken = await events.take(Math.min(random.whole(1, 12), strokes.length - received.length));
      await events.close();
      received.push(...taken.flatMap(({ stroke }) => stroke ?? []));
      ({ cursor } = taken.at(-1));
    }
    const byOrigin = (list) => [...list].sort((a, b) => a.origin.localeCompare(b.origin));
    assert.deepEqual(byOrigin(received), byOrigin(strokes));
  });

  it('follows through a proxy that holds responses back', async (test) => {
    const proxy = await serve(test, (request, response) => {
      const forwarded = http.get(first.http + request.url, { headers: request.headers, agent: false }, (answer) => {
        const chunks = [];
        answer.on('data', (chunk) => chunks.push(chunk));
        answer.on('end', () => response.writeHead(answer.statusCode, { 'content-type': answer.headers['content-type'] }).end(Buffer.concat(chunks)));
      }).on('error', () => response.destroy());
      response.on('close', () => forwarded.destroy());
    });
    const events = await (await python(test, [proxy], { ...IMPATIENT, secret, retry_s: 60 }))('held');
    for (const data of [1, 2, 3]) {
      const taken = events.take(1);
      await publish(second, 'held', data);
      assert.deepEqual(dataOf(await taken), [data]);
    }
  });

  it('continues with a new token after a revocation, and ends when the channel is deleted', async (test) => {
    const tokens = ['revoked', 'valid'].map((jti) => cluster.issuer.token({ doomed: 'read' }, { jti }));
    const follow = await python(test, [first.http], { tokens });
    const events = await follow('doomed');
    await events.take();
    await post(first, '/revocations', { jti: 'revoked', until: new Date(Date.now() + 3_600_000) });
    await events.take();
    await assert.rejects((await follow('other')).take(), { code: 'forbidden', status: 403 });
    const headers = { authorization: `Bearer ${cluster.adminToken}`, connection: 'close' };
    await eventually('it is deleted', async () => assert.equal((await fetch(`${second.http}/channels/doomed`, { method: 'DELETE', headers })).status, 200));
    await assert.rejects(events.take(1), { code: 'deleted', status: 410 });
  });

  it('leaves a node that is frozen, and one that stops', async (test) => {
    const events = await (await python(test, [first.http, second.http], { ...IMPATIENT, secret, retry_s: 60 }))('moves');
    await events.take();
    await freeze(first);
    await publish(second, 'moves', 1);
    assert.deepEqual(dataOf(await events.take(1)), [1]);
    first.resume();
    await second.stop();
    await publish(first, 'moves', 2);
    assert.deepEqual(dataOf(await events.take(1)), [2]);
  });
});
