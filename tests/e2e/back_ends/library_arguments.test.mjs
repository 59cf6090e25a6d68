// What the libraries for back ends refuse, and what they warn about.
// The cases are source text, because JSON lacks the wrong types.
import assert from 'node:assert/strict';
import path from 'node:path';
import { describe, it } from 'node:test';
import { projectRoot } from '../support/cluster.mjs';
import { run } from '../support/process.mjs';
import { NODE, PYTHON, mockServer } from './libraries.mjs';

const SECRET = 'hush'.repeat(8);

/** For each language: a command that prints the result or the whole error of each expression, as one line of JSON. */
const COMMANDS = {
  Python: (url, calls) => [PYTHON, ['-W', 'error', '-Bc', `
import json, traceback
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
const [url, secret, rights, store] = ['${url}', '${SECRET}', { a: 'read' }, { transaction: async () => [] }];
const mesh = new Client(url, { secret, retryMs: 0 });
for (const call of [${calls.map((call) => `async () => ${call}`)}])
  console.log(JSON.stringify(await call().then((value) => ({ value }), (error) => ({ error: error.message, logged: inspect(error) }))));`]],
};

/** The message, the call in Python, and the call in JavaScript. */
const REFUSED = [
  [/^nodes must/, 'Client([])', 'new Client([])'],
  [/^nodes must/, 'Client(None)', 'new Client()'],
  ...["url + ',' + url", "url + '/, ' + url", "url + '?token=' + secret", "url.replace('//', '//:' + secret + '@')", 'url + secret', 'secret']
    .map((nodes) => [/^nodes must/, `Client(${nodes})`, `new Client(${nodes})`]),
  [/^secret must/, 'Client(url, secret=[secret])', 'new Client(url, { secret: Promise.resolve(secret) })'],
  [/^token must|Invalid character/, "Client(url, token=lambda: secret + '\\n' + secret).delete_channel('a')", "new Client(url, { token: () => secret + '\\n' + secret }).deleteChannel('a')"],

  ...[
    [/claim expires\w+: use ttl/, 'expires_in=60', 'expiresIn: 60'],
    [/claim ttl\w*: use ttl/, 'ttl=60', 'ttlMs: 60_000'],
    [/claim ttl\w*: use ttl/, 'ttlSeconds=60', 'ttl_seconds: 60'],
    [/claim ttl\w*: use ttl/, 'ttl_ms=3600', 'ttlMs: 3600'],
    [/claim expires\w+: use ttl/, "expires_in='60ms'", "expiresIn: '60ms'"],
    [/^rooms must/, "rooms={'a*': 'write', 'ab': 'none'}", "rooms: { 'a*': 'write', ab: 'none' }"],
    [/use nbf/, 'not_before=2e9', 'notBefore: 2e9'],
    [/^ttl\w+ must/, 'ttl_s=timedelta(hours=1)', "ttlS: '1h'"],
    [/not a point in time/, 'ttl_s=time() + 60', 'ttlS: Date.now() / 1000 + 60'],
    [/^exp must be seconds/, 'exp=1000 * time()', 'exp: Date.now()'],
    [/^nbf must be seconds/, 'nbf=datetime.now()', 'nbf: new Date()'],
    [/^sub must/, 'sub=42', 'sub: 42'],
    [/128 bytes/, "sub='é' * 65", "sub: 'é'.repeat(65)"],
    [/32 bytes/, "sub='u', color='c' * 33", "sub: 'u', color: 'c'.repeat(33)"],
    [/^rooms must/, "rooms={'a': secret}", 'rooms: { a: secret }'],
    [/^rooms must/, "rooms=['a']", "rooms: new Map([['a', 'read']])"],
    [/nodes accept 8192/, "own='x' * 6100", "own: 'x'.repeat(6100)"],
  ].map(([message, python, js]) => [message, `mesh.token(channels=rights, ${python})`, `mesh.token({ channels: rights, ${js} })`]),
  [/positional|one argument, and no expiresIn/, "mesh.token('u', rights)", 'mesh.token({ channels: rights }, { expiresIn: 60, algorithm: "HS256" })'],

  ...[
    [/^before must.*\(not \w*seconds/, 'until=2e9, before=1000 * time()', 'until: 2e12, before: Date.now() / 1000'],
    [/^before must/, 'until=2e9, before=True', 'until: 2e12, before: new Date(Date.now() / 1000)'],
    [/^before must/, 'until=2e9, before=0', 'until: 2e12, before: 0'],
    [/^before must/, "until=2e9, before='1'", "until: 2e12, before: '1'"],
    [/issuedBefore/, 'until=2e9, issuedBefore=1e9', 'until: 2e12, issuedBefore: 1e12'],
    [/^until must/, 'until=3600', 'until: 3_600_000'],
    [/^until must/, 'until=1e6 * time()', 'until: 1000 * Date.now()'],
    [/^unknown option channel/, "until=2e9, channel='a'", "until: 2e12, channel: 'a'"],
  ].map(([message, python, js]) => [message, `mesh.revoke(sub='u', ${python})`, `mesh.revoke({ sub: 'u', ${js} })`]),

  ...['ifMatch', 'if_none_match', 'dryRun', 'ttl']
    .map((name) => [new RegExp(name), `mesh.publish('a', 1, ${name}=1)`, `mesh.publish('a', 1, { ${name}: 1 })`]),
  [/expectedSeq/, "mesh.publish('a', 1, expectedSeq=0)", "mesh.publish('a', 1, { expectedSeq: 0 })"],
  [/remove, nearest: removes/, "mesh.publish('a', 1, remove={})", "mesh.publish('a', 1, { id: undefined, remove: {} })"],
  [/curser, nearest: cursor/, "mesh.history('a', curser={})", "mesh.history('a', { curser: {} })"],
  [/prefx, nearest: prefix/, "mesh.follow(store(), prefx='a')", "mesh.follow(store, { prefx: 'a' })"],
  [/^partial must/, "mesh.document('a', partial=[])", "mesh.document('a', { partial: [] })"],
  [/JSON/, "mesh.publish('a', 1, removes={'o': {(1, 1)}})", "mesh.publish('a', 1, { removes: new Map([['o', [[1, 1]]]]) })"],
  [/channel or room must/, 'mesh.history(7)', 'mesh.history(7)'],
  [/since/, "mesh.history('a', since=1)", "mesh.history('a', { since: 1, limit: 5 })"],
  ...[['True', 'true'], ['-1', '-1'], ['1.5', '1.5'], ['secret', 'secret'], ["' '", "' '"], ['[5]', '[5]'], ['datetime.now()', 'new Date()'], ['1e999', 'Infinity']]
    .map(([python, js]) => [/^last must/, `mesh.history('a', last=${python})`, `mesh.history('a', { last: ${js} })`]),
  [/^before must.*with last/, "mesh.history('a', before='b')", "mesh.history('a', { before: 'b' })"],
  [/^before must.*without a cursor/, "mesh.history('a', last=5, before='b', cursor={})", "mesh.history('a', { last: 5, before: 'b', cursor: {} })"],
  ...[['0', '0'], ['datetime.now()', 'new Date()']]
    .map(([python, js]) => [/^before must.*earlier result/, `mesh.history('a', last=5, before=${python})`, `mesh.history('a', { last: 5, before: ${js} })`]),
  [/^last must/, "mesh.events('a', last=True)"],
  [/^last must/, "mesh.events('a', last=-1)"],
  [/^since must/, "mesh.events('a', since=secret)"],
  [/only one of/, "mesh.events('a', last=0, live=True)"],
  [/^stop must/, "mesh.events('a', stop=60)"],
  [/positional|unknown option ws1/, "mesh.history('a', {'ws1~a': 1})", "mesh.history('a', { 'ws1~a': 1 })"],
  [/^prefix must/, "list(mesh.documents(('a', 'b')))", "mesh.documents({ prefix: 'a' }).next()"],
  [/after/, "mesh.channels('a', after='b')", "mesh.channels('a', { after: 'b' })"],
  [/^user must/, 'mesh.connections(user=[])', 'mesh.connections({ user: NaN })'],
  [/^user must/, "mesh.connections(user='')", "mesh.connections({ user: '' })"],
  [/limit, known: .*user/, 'mesh.connections(limit=1)', 'mesh.connections({ limit: 1 })'],
  [/usr, nearest: user/, "mesh.connections(usr='u')", "mesh.connections({ usr: 'u' })"],
  ...["{ client: 'c', op: 1, reason: 'r' }", "{ channel: 'a', origin: 'ws1~a', seq: 1 }", "{ 'ws1~a': [[1, 1]] }", '[1]']
    .map((strokes) => [/positional|only one argument/, "mesh.delete_channel('a', [1])", `mesh.deleteChannel('a', ${strokes})`]),
  [/positional|^options must/, "mesh.connections('u')", "mesh.connections('u')"],
  [/version/, "mesh.delete_channel(room='a', version='1')", "mesh.deleteChannel({ room: 'a', version: '1' })"],
  [/version/, "mesh.delete_channel('a', version='1')", "mesh.deleteChannel('a', { version: '1', force: true })"],
  [/user/, "mesh.delete_channel('a', user='u')", "mesh.deleteChannel('a', { user: 'u' })"],
  [/before/, "mesh.delete_channel('a', before=0)", "mesh.deleteChannel('a', { before: 0 })"],
  [/permanent/, "mesh.delete_channel('a', permanent='false')", "mesh.deleteChannel('a', { permanent: 'false' })"],
  ...['olderThan', 'before', 'ifEmpty', 'dry_run', 'soft', 'expectedVersion']
    .map((name) => [new RegExp(name), `mesh.delete_channel(room='a', ${name}=1)`, `mesh.deleteChannel({ room: 'a', ${name}: '1' })`]),

  [/sameStep/, "mesh.set_shape('a', 'b', {}, sameStep=True)", "mesh.setShape('a', 'b', {}, { sameStep: true })"],
  [/positional|no unset/, "mesh.update_shape('a', 'b', {}, ['x'])", "mesh.updateShape('a', 'b', {}, { unset: ['x'] })"],
  [/dryRun/, "mesh.delete_shape('a', 'b', dryRun=True)", "mesh.deleteShape('a', 'b', { dryRun: true })"],
  [/ifMatch/, "mesh.batch('a', ifMatch='1')", "mesh.batch('a', () => {}, { ifMatch: '1' })"],
  [/(option|no) to/, "mesh.signal('a', 1, 'k', to='bob')", "mesh.signal('a', 1, 'k', { to: 'bob' })"],
  [/Blob with a type/, undefined, "mesh.upload('a', Buffer.from('<svg/>'), 'image/svg+xml')"],
  [/ttl/, "mesh.freeze('a', ttl=60)", "mesh.freeze('a', { ttl: 60 })"],
  [/ttl/, "mesh.unfreeze(room='a', ttl=60)", "mesh.unfreeze({ room: 'a', ttl: 60 })"],

  [/^store/, "mesh.follow(SqliteStore(':memory:'))", "mesh.follow({ prefix: 'a' })"],
  [/^store/, 'mesh.follow(store(later))', 'mesh.follow({ transaction: true })'],
  [/^retry needs the op/, "mesh.publish('a', 1, retry=True)", "mesh.publish('a', 1, { retry: true })"],
  [/^(stop|signal) must/, 'mesh.follow(store(), stop=60)', 'mesh.follow(store, { signal: 60 })'],
  [/^changes must/, "add_changes(store(), {'changes': []})", 'addChanges(store, { changes: [] })'],
  [/^changes must/, "add_changes(store(), [{'id': 'a', 'deleted': '0'}])", "addChanges(store, [{ id: 'a', deleted: '0' }])"],
  [/positional|^options must/, 'add_changes(store(), [], True)', 'addChanges(store, [], true)'],

  [/either exp or ttl/, 'mesh.token(rooms=rights, exp=2e9, ttl_s=60)', 'mesh.token({ rooms: rights, exp: 2e9, ttlS: 60 })'],
  [/^partial must/, "mesh.history('a', partial=secret)", "mesh.history('a', { partial: secret })"],
  [/^retry\w+ must/, "Client(url, retry_s='5s').close()", "new Client(url, { retryMs: '5s' })"],
  [/^room\w+ must/, 'mesh.follow(store(), feed=False, until_idle=True, room_of=later)', "mesh.follow(store, { signal: AbortSignal.abort(), roomOf: new Map() })"],
  [/timeout, nearest: timeout(_s|Ms)/, 'Client(url, timeout=5)', 'new Client(url, { timeout: 5 })'],
  [/until_idle, nearest: untilIdle/, undefined, 'mesh.follow(store, { until_idle: true, signal: AbortSignal.abort() })'],
  [/^options must/, undefined, 'new Client(url, secret)'],
  [/JSON has no NaN/, undefined, "mesh.publish('a', [NaN, { n: NaN }])"],
  [/JSON has no Set/, undefined, "mesh.publish('a', { tags: new Set([1]) })"],
  [/^ca must/, undefined, "new Client(url, { ca: 'ca.pem' })"],
];

/** What the request contains, the call in Python, and the call in JavaScript. */
const HONOURED = [
  [/^\/documents\/b /, "Client(url, token=mesh.token('', channels=rights, room='b', exp=2e9, expires_at='May')).delete_channel(room='b')",
    "new Client(url, { token: mesh.token({ sub: '', channels: rights, room: 'b', exp: 2e9, expiresAt: 'May' }) }).deleteChannel({ room: 'b' })"],
  [/"before":"2026-12-01T08:00:00(.000)?Z","until":"2033-05-18T03:33:20/,
    "mesh.revoke(sub='u', jti=None, until=2e9, before=datetime.fromisoformat('2026-12-01T10:00+02:00'))",
    "mesh.revoke({ sub: 'u', jti: null, until: new Date(2e12), before: '2026-12-01T10:00+02:00' })"],
  [/"until":"9999-12-31T23:59:59/, "mesh.revoke(jti='j', until=253402300799, before=1e9)", "mesh.revoke({ jti: 'j', until: 253402300799e3, before: 1e12 })"],
  [/ Bearer abc $/, "Client(url.upper(), token=lambda: b'abc\\n').delete_channel('a')", "new Client(new URL(url), { timeoutMs: '60000', token: async () => 'abc\\n' }).deleteChannel('a')"],
  [/^\/connections\?user=0 /, 'mesh.connections(user=0, room=None)', 'mesh.connections({ user: 0, room: null, other: undefined })'],
  [/"op":9007199254740991/, "mesh.publish('a', 1, op=2 ** 53 - 1)", "mesh.publish('a', 1, { op: 2 ** 53 - 1 })"],
  [/cursor=%7B%22o%22%3A1%7D /, `mesh.history('a', cursor='{"o":1}')`,
    "mesh.history('a', { cursor: { o: 1 }, x_own: 1 })"],
  [/^\/documents\/a /, "mesh.delete_channel(room=b'a')", "mesh.deleteChannel({ room: 'a' })"],
  [/"before":"2026-12-01T09:00:00(.000)?Z","until":"2033-05-18T03:33:20/,
    "mesh.revoke(sub='u', until='2000000000', before=datetime(2026, 12, 1, 10))", "mesh.revoke({ sub: 'u', until: '2000000000000', before: '2026-12-01T10:00' })"],
];

/** The warning, the call in Python, and the call in JavaScript. */
const WARNED = [
  [/claim user_id: use sub/, "mesh.token(rooms=rights, user_id='u')", "mesh.token({ rooms: rights, user_id: 'u' })"],
  [/as local time/, "mesh.revoke(sub='u', until=2e9, before=datetime.now() - timedelta(hours=1))"],
];

async function evaluate(test, language, calls) {
  const { url, requests } = await mockServer(test, () => [200, { strokes: [], cursor: {}, more: false, complete: true, version: '1' }]);
  const { code, stdout, stderr } = await run(...COMMANDS[language](url, calls), { cwd: path.join(projectRoot, 'web/packages/python'), env: { TZ: 'CET-1' } });
  assert.equal(code, 0, stderr);
  const sent = requests.map(({ target, headers, body }) => `${target} ${headers.authorization} ${body}`);
  return { results: stdout.trim().split('\n').map((line) => JSON.parse(line)), sent, stderr };
}

for (const [language, column] of [['Python', 1], ['JavaScript', 2]]) {
  describe(language, () => {
    it('names each mistake, shows no secret, and sends nothing', async (test) => {
      const rows = REFUSED.filter((row) => row[column]);
      const { results, sent } = await evaluate(test, language, rows.map((row) => row[column]));
      for (const [i, row] of rows.entries()) {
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

    it('warns once for each cause, and shows no secret', async (test) => {
      const rows = WARNED.filter((row) => row[column]);
      const { results, stderr } = await evaluate(test, language, rows.flatMap((row) => [row[column], row[column]]));
      assert.deepEqual(results.filter(({ error }) => error), []);
      for (const [warning] of rows) assert.equal(stderr.split('\n').filter((line) => warning.test(line)).length, 1, `${warning}: ${stderr}`);
      assert.doesNotMatch(stderr, /hush/);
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

it('JavaScript takes a received stroke as the options of publish()', async (test) => {
  const stroke = "{ type: 'stroke', channel: 'a', origin: 'ws1~a', seq: 1, ts: 2, client: 'ann', op: 3, user: 'u', data: 4 }";
  const { sent } = await evaluate(test, 'JavaScript', [`mesh.publish('b', 4, ${stroke})`]);
  assert.match(sent[0], /{"retry":true,"client":"ann","op":3,"data":4}$/);
});
