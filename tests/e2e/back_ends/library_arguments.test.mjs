// Each argument of the libraries for back ends is honoured or refused. The cases are source text, because JSON lacks the wrong types.
import assert from 'node:assert/strict';
import path from 'node:path';
import { describe, it } from 'node:test';
import { projectRoot } from '../support/cluster.mjs';
import { run } from '../support/process.mjs';
import { NODE, PYTHON, mockServer } from './libraries.mjs';

const SECRET = 'hush'.repeat(8);

/** For each language: a command that prints the result or the whole error of each expression, as one line of JSON. */
const COMMANDS = {
  Python: (url, calls) => [PYTHON, ['-Bc', `
import asyncio, json, traceback
from datetime import *
from time import time
from inkmesh import *
url, secret, rights = '${url}', '${SECRET}', {'a': 'read'}
mesh = Client(url, secret=secret, retry_s=0)
async def later(*_): pass
def store(save=print): return type('Own', (SqliteStore,), {'save': save})(':memory:')
for call in ${JSON.stringify(calls)}:
    try: print(json.dumps({'value': eval(call)}, default=str))
    except Exception as error: print(json.dumps({'error': str(error), 'logged': repr(error) + traceback.format_exc()}))`]],
  JavaScript: (url, calls) => [NODE, ['--input-type=module', '-e', `
import { inspect } from 'node:util';
import { Client, addChanges } from '../server/index.js';
const [url, secret, rights, store] = ['${url}', '${SECRET}', { a: 'read' }, { transaction() {} }];
const mesh = new Client(url, { secret, retryMs: 0 });
for (const call of [${calls.map((call) => `async () => ${call}`)}])
  console.log(JSON.stringify(await call().then((value) => ({ value }), (error) => ({ error: error.message, logged: inspect(error) }))));`]],
};

/** The message, the call in Python, and the call in JavaScript. */
const REFUSED = [
  [/^nodes must/, 'Client([])', 'new Client([])'],
  [/^nodes must/, 'Client(None)', 'new Client()'],
  ...["url + ',' + url", "url + '#' + secret", "url + '?token=' + secret", "url.replace('//', '//:' + secret + '@')", 'url + secret', 'secret']
    .map((nodes) => [/^nodes must/, `Client(${nodes})`, `new Client(${nodes})`]),
  [/positional|as an object/, 'Client(url, secret)', 'new Client(url, secret)'],
  [/argument 'timeout'|no option timeout,/, 'Client(url, timeout=5)', 'new Client(url, { timeout: 5 })'],
  [/^timeout\w+ must/, 'Client(url, timeout_s=0)', 'new Client(url, { timeoutMs: 2 ** 31 })'],
  [/^retry\w+ must/, "Client(url, retry_s=float('nan'))", "new Client(url, { retryMs: '5s' })"],
  [/^(tls|ca) must/, "Client(url, tls='ca.pem')", "new Client(url, { ca: 'ca.pem' })"],
  [/^secret must/, 'Client(url, secret=[secret])', 'new Client(url, { secret: Promise.resolve(secret) })'],
  [/^key\w+ must/, 'Client(url, key_id=1)', 'new Client(url, { keyId: 1 })'],
  ...["secret + '\\n' + secret", "'Bearer ' + secret", "secret + '\\u2026'", "({'token': secret})"]
    .map((token) => [/^token must/, `Client(url, token=lambda: ${token}).delete('a')`, `new Client(url, { token: () => ${token} }).delete('a')`]),

  ...[
    [/claim expires\w+: use ttl/, 'expires_in=60', 'expiresIn: 60'],
    [/claim ttl\w*: use ttl/, 'ttl=60', 'ttlMs: 60_000'],
    [/use rooms/, 'room=rights', 'room: rights'],
    [/^ttl\w+ must/, 'ttl_s=timedelta(hours=1)', "ttlS: '60'"],
    [/not a point in time/, 'ttl_s=time() + 60', 'ttlS: Date.now() / 1000 + 60'],
    [/^exp must be seconds/, 'exp=1000 * time()', 'exp: Date.now()'],
    [/^nbf must be seconds/, 'nbf=datetime.now()', 'nbf: new Date()'],
    [/either exp or ttl/, 'exp=2e9, ttl_s=60', 'exp: 2e9, ttlS: 60'],
    [/^sub must/, 'sub=42', 'sub: 42'],
    [/128 bytes/, "sub='é' * 65", "sub: 'é'.repeat(65)"],
    [/32 bytes/, "color='c' * 33", "color: 'c'.repeat(33)"],
    [/^rooms must/, "rooms={'a': secret}", 'rooms: { a: secret }'],
    [/^rooms must/, "rooms=['a']", "rooms: new Map([['a', 'read']])"],
    [/nodes accept 8192/, "own='x' * 6100", "own: 'x'.repeat(6100)"],
  ].map(([message, python, js]) => [message, `mesh.token(channels=rights, ${python})`, `mesh.token({ channels: rights, ${js} })`]),
  [/positional|expiresIn would have no effect/, "mesh.token('u', rights)", 'mesh.token({ channels: rights }, { expiresIn: 60 })'],

  ...[
    [/^before must.*time zone/, 'until=2e9, before=datetime.utcnow()', "until: 2e12, before: '2026-12-01T10:00:00'"],
    [/^before must.*time zone/, 'until=2e9, before=datetime(2026, 1, 1)', "until: 2e12, before: '2026-01-01 10:00'"],
    [/^before must.*\(not \w*seconds/, 'until=2e9, before=1000 * time()', 'until: 2e12, before: Date.now() / 1000'],
    [/^before must/, 'until=2e9, before=True', 'until: 2e12, before: new Date(Date.now() / 1000)'],
    [/^before must/, 'until=2e9, before=0', 'until: 2e12, before: 0'],
    [/^until must.*time zone/, 'until=datetime.utcnow() + timedelta(hours=1)', "until: '2033-01-01T10:00:00'"],
    [/issuedBefore/, 'until=2e9, issuedBefore=1e9', 'until: 2e12, issuedBefore: 1e12'],
    [/^until must/, 'until=3600', 'until: 3_600_000'],
    [/^until must/, 'until=1e6 * time()', 'until: 1000 * Date.now()'],
    [/^until must/, 'until=None', 'until: null'],
    [/argument 'channel'|no option channel/, "until=2e9, channel='a'", "until: 2e12, channel: 'a'"],
  ].map(([message, python, js]) => [message, `mesh.revoke(sub='u', ${python})`, `mesh.revoke({ sub: 'u', ${js} })`]),

  [/idempotencyKey/, "mesh.publish('a', 1, idempotencyKey='k')", "mesh.publish('a', 1, { idempotencyKey: 'k' })"],
  [/^op must/, "mesh.publish('a', 1, op=2 ** 53)", "mesh.publish('a', 1, { op: 2 ** 53 })"],
  [/^removes must/, "mesh.publish('a', 1, removes=[1])", "mesh.publish('a', 1, { removes: new Map() })"],
  [/JSON/, "mesh.publish('a', [float('nan')])", "mesh.publish('a', [NaN])"],
  [/JSON/, "mesh.publish('a', {'tags': {1}})", "mesh.publish('a', { tags: new Set([1]) })"],
  [/JSON/, "mesh.publish('a', b'bytes')", "mesh.publish('a', Promise.resolve(1))"],
  [/channel or room must/, 'mesh.history(7)', 'mesh.history(7)'],
  [/argument 'since'|no option since/, "mesh.history('a', since=1)", "mesh.history('a', { since: 1 })"],
  [/positional|no option ws1~a/, "mesh.history('a', {'ws1~a': 1})", "mesh.history('a', { 'ws1~a': 1 })"],
  [/^cursor must/, "mesh.history('a', cursor=7)", "mesh.history('a', { cursor: new Map([['ws1~a', 1]]) })"],
  [/^partial must/, "mesh.history('a', partial='false')", "mesh.history('a', { partial: 'false' })"],
  [/^version must/, `mesh.document('a', version='W/"1"')`, `mesh.document('a', { version: 'W/"1"' })`],
  [/^prefix must/, "list(mesh.documents(('a', 'b')))", "mesh.documents({ prefix: 'a' }).next()"],
  [/limit/, "mesh.channels('a', limit=1)", "mesh.channels('a', { limit: 1 })"],
  [/^user must/, 'mesh.connections(user=[])', 'mesh.connections({ user: NaN })'],
  [/version/, "mesh.delete(room='a', version='1')", "mesh.delete({ room: 'a', version: '1' })"],
  [/version/, "mesh.delete('a', version='1')", "mesh.delete('a', { version: '1' })"],
  ...['olderThan', 'ifEmpty', 'permanent', 'expectedVersion']
    .map((name) => [new RegExp(name), `mesh.delete(room='a', ${name}=1)`, `mesh.delete({ room: 'a', ${name}: 1 })`]),
  [/channel/, "mesh.delete('a', room='b')", "mesh.delete({ channel: 'a', room: 'b' })"],

  [/^store/, "mesh.follow(SqliteStore(':memory:'))", "mesh.follow({ prefix: 'a' })"],
  [/^(save|roomOf) must be a function/, 'mesh.follow(store(later))', 'mesh.follow(store, { roomOf: new Map() })'],
  [/^(stop|signal) must/, 'mesh.follow(store(), stop=asyncio.Event())', 'mesh.follow(store, { signal: new AbortController() })'],
  [/^every\w+ must/, 'mesh.follow(store(), every_s=-1)', 'mesh.follow(store, { everyMs: Infinity })'],
  [/argument 'untilIdle'|no option until_idle/, 'mesh.follow(store(), untilIdle=True)', 'mesh.follow(store, { until_idle: true })'],
  [/needs the feed/, 'mesh.follow(store(), feed=False, from_now=True)', 'mesh.follow(store, { feed: false, fromNow: true })'],
  [/^changes must/, "add_changes(store(), {'changes': []})", 'addChanges(store, { changes: [] })'],
  [/positional|as an object/, 'add_changes(store(), [], True)', 'addChanges(store, [], true)'],
];

/** What the request contains, the call in Python, and the call in JavaScript. */
const HONOURED = [
  [/^\/documents\/b /, "Client(url, token=mesh.token('', channels=rights, room='b', exp=2e9, expires_at='May')).delete(room='b')",
    "new Client(url, { token: mesh.token({ sub: '', channels: rights, room: 'b', exp: 2e9, expiresAt: 'May' }) }).delete({ room: 'b', title: 'B' })"],
  [/"before":"2026-12-01T08:00:00(.000)?Z","until":"2033-05-18T03:33:20/,
    "mesh.revoke(sub='u', jti=None, until=2e9, before=datetime.fromisoformat('2026-12-01T10:00+02:00'))",
    "mesh.revoke({ sub: 'u', jti: null, until: new Date(2e12), before: '2026-12-01T10:00+02:00' })"],
  [/"until":"9999-12-31T23:59:59/, "mesh.revoke(jti='j', until=253402300799, before=1e9)", "mesh.revoke({ jti: 'j', until: 253402300799e3, before: 1e12 })"],
  [/ Bearer abc $/, "Client(url.upper(), token=lambda: b'abc\\n').delete('a')", "new Client(new URL(url), { timeoutMs: '60000', token: async () => 'abc\\n' }).delete('a')"],
  [/^\/connections\?user=0 /, 'mesh.connections(user=0, room=None)', 'mesh.connections({ user: 0, room: null, other: undefined })'],
  [/"op":9007199254740991/, "mesh.publish('a', 1, op=2 ** 53 - 1)", "mesh.publish('a', 1, { op: 2 ** 53 - 1 })"],
  [/cursor=%7B%22o%22%3A1%7D /, `mesh.history('a', cursor='{"o":1}')`,
    "mesh.history('a', { strokes: [], visible() {}, cursor: { o: 1 }, version: '1', complete: true })"],
  [/^\/documents\/a /, "mesh.delete(room=b'a')", "mesh.delete({ id: '1', channel: 'yjs:a', room: 'a', version: '1', ts: 1 })"],
];

async function evaluate(test, language, calls, zone = 'CET-1') {
  const { url, requests } = await mockServer(test, () => [200, { strokes: [], cursor: {}, more: false, complete: true, version: '1' }]);
  const { code, stdout, stderr } = await run(...COMMANDS[language](url, calls), { cwd: path.join(projectRoot, 'web/python'), env: { TZ: zone } });
  assert.equal(code, 0, stderr);
  const sent = requests.map(({ target, headers, body }) => `${target} ${headers.authorization} ${body}`);
  return { results: stdout.trim().split('\n').map((line) => JSON.parse(line)), sent, stderr };
}

for (const [language, column] of [['Python', 1], ['JavaScript', 2]]) {
  describe(language, () => {
    it('names each mistake, shows no secret, and sends nothing', async (test) => {
      const { results, sent } = await evaluate(test, language, REFUSED.map((row) => row[column]));
      for (const [i, row] of REFUSED.entries()) {
        assert.match(results[i].error ?? '', row[0], `${row[column]}: ${results[i].error}`);
        assert.doesNotMatch(results[i].logged, /hush/, row[column]);
      }
      assert.deepEqual(sent, []);
    });

    it('honours other forms that have only one meaning', async (test) => {
      const { results, sent } = await evaluate(test, language, HONOURED.map((row) => row[column]));
      assert.deepEqual(results.filter(({ error }) => error), []);
      for (const [i, [expected]] of HONOURED.entries()) assert.match(sent[i], expected);
    });

    it('signs a user claim without sub as 0.3.0 did, but warns', async (test) => {
      const call = language === 'Python' ? "mesh.token(rooms=rights, user_id='u')" : "mesh.token({ rooms: rights, user_id: 'u' })";
      const { results: [{ value }], stderr } = await evaluate(test, language, [call]);
      assert.equal(JSON.parse(Buffer.from(value.split('.')[1], 'base64url')).user_id, 'u');
      assert.match(stderr, /ignore the claim user_id: use sub/);
    });

    it("signs the application's own claims, with a secret as text or bytes", async (test) => {
      const calls = language === 'Python'
        ? ['mesh', "Client(url, secret=secret.encode() + b'\\r\\n')"].map((mesh) => `${mesh}.token('u', rooms=rights, user_id=7, name=None, iat=1, exp=2)`)
        : ['mesh', "new Client(url, { secret: Buffer.from(secret + '\\r\\n') })"]
          .map((mesh) => `${mesh}.token({ sub: 'u', rooms: rights, user_id: 7, name: null, iat: 1, exp: 2 })`);
      const { results: [first, second] } = await evaluate(test, language, calls);
      assert.deepEqual(second, first);
      assert.deepEqual(JSON.parse(Buffer.from(first.value.split('.')[1], 'base64url')),
        { aud: 'inkmesh', iat: 1, exp: 2, sub: 'u', rooms: { a: 'read' }, user_id: 7 });
    });
  });
}

it('Python takes a naive datetime only where it cannot be mistaken for UTC', async (test) => {
  const calls = ["mesh.revoke(sub='u', until=2e9, before=datetime(2026, 12, 1))"];
  assert.match((await evaluate(test, 'Python', calls, 'UTC0')).sent[0], /"before":"2026-12-01T00:00:00Z"/);
  assert.match((await evaluate(test, 'Python', calls, 'GMT0BST,M3.5.0/1,M10.5.0')).results[0].error, /time zone/);
  const local = ["mesh.revoke(sub='u', until=datetime(2033, 1, 1, 1), before=datetime.now())"];
  assert.match((await evaluate(test, 'Python', local, 'CET-1')).sent[0], /"until":"2033-01-01T00:00:00Z"/);
});
