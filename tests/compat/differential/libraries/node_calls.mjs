// Calls of inkmesh-client/server. evaluate.mjs has the names that they use, and sides.mjs the drawings and documents.

const ON = ["'1'", "'true'", "'TRUE'", "'yes'", "'on'", "'enabled'", '1', '2', '{}'];
const OFF = ['false', '0', "''", 'null', 'undefined', 'NaN'];
const SAYS_OFF = ["'0'", "'false'", "'no'", "'off'"];
/** Fields of the application's own records. */
const FIELDS = ['{}', 'row', '{ ...row, channel: "other" }', '{ id: 7 }', '{ team: "t" }', '{ ts: 1, type: "stroke" }', '{ data: 1 }',
  '{ id: 7, version: 3, user: "u1", since: 2020, until: "May", limit: 5, ttl: 9, etag: "e" }', '{ options: 1, client_id: 2, currency: "EUR", partner: 1, verified: true }',
  '{ dryRun: false, ifMatch: undefined, if_none_match: "" }', '{ signal: new AbortController().signal, timeout: 5000 }', '{ constructor: 1, toString: 2 }'];
const SHAPES = ['', 'model', '((fields) => Object.assign(Object.create(null), fields))', 'Object.freeze'];
/** In place of options, as from map() and forEach(). */
const SURPLUS = ['undefined', '0, [name]', '3, [name]', 'name, new Set([name])', 'null', 'false', '[]', '() => {}', 'row', 'model(row)', 'new Date(0)', '{ reason: "r", force: true }'];

export const NODE_CALLS = [
  {
    source: 'closing(new Client($nodes, $shape({ ...$fields, secret: $secret, keyId: $keyId, audience: $audience, timeoutMs: $timeoutMs, retryMs: $retryMs, ca: $ca }))).history("team:1")',
    parts: {
      nodes: ['url', '[url, url]', 'url + "/"', 'url + "\\n"', 'new String(url)', 'new URL(url)', 'url.toUpperCase()'],
      shape: SHAPES,
      fields: FIELDS,
      secret: ['secret', '" " + secret + "\\r\\n"', 'new String(secret)', 'Buffer.from(secret)'],
      keyId: ['undefined', '"k1"', 'null', 'new Id("k1")'],
      audience: ['undefined', '"inkmesh"', '["other", "inkmesh"]', 'null'],
      timeoutMs: ['undefined', '60000', '"60000"', '0', '2 ** 32', '60000.5', 'null'],
      retryMs: ['0', '"5000"', '"1e3"', '"5s"', '""', '-1', 'NaN', 'Infinity', 'null', 'false'],
      ca: ['undefined', '""', 'false', '"/etc/ssl/ca.pem"', '[]'],
    },
  },
  {
    source: 'closing(new Client(url, { token: $token, keyId: $unused, audience: $unused })).history("team:1")',
    parts: {
      token: ['admin', 'admin + "\\n"', 'new String(admin)', 'Buffer.from(admin)', '() => admin', 'async () => admin', '() => new Id(admin)', '() => Buffer.from(admin)'],
      unused: ['undefined', '1', 'false'],
    },
  },
  {
    source: 'closing(new Client(url, $options)).history("public")',
    parts: { options: ['undefined', '0', '{ token: "" }', '{ token: () => null }', '{ token: () => false }', '{ secret: null }', 'row', 'new Map()'] },
  },
  { source: '{ await mesh.history("team:1"); mesh.close(); return mesh.history("team:1"); }' },
  { source: '{ const error = await mesh.history("a/b").catch((one) => one); return [error instanceof CallError, error.code, error.status, new CallError("a", "b", 1).message]; }' },
  { source: '[$room].map(channelOfRoom)', parts: { room: ['"plan"', '"Größe 墨/.."', '"x".repeat(200)', 'Buffer.from([255])', '""'] } },
  {
    source: 'mesh.token($shape({ ...$fields, sub: $sub, channels: $channels, ...$claims, ttlS: $ttlS }), $surplus)',
    effect: 'token',
    parts: {
      shape: ['', 'Object.freeze', '((fields) => Object.assign(model({}), fields))'],
      fields: FIELDS.filter((fields) => !fields.includes('ttl')),
      sub: ['"ann"', 'undefined', '""', 'new Id("ann")', 'new String("ann")', '"é".repeat(64)'],
      channels: ['{ a: "write" }', '{ a: "write", b: undefined }', '{ a: new Id("write") }', '{ a: "read", b: "none" }', '{ "*": "write", a: "none" }', '[]', '{}', 'new Map([["a", "write"]])'],
      claims: ['{}', '{ name: "Ann", color: "#123456", jti: new Id("j") }', '{ sub: undefined, color: "c".repeat(40) }', '{ rooms: { plan: "read" } }',
        '{ room: { id: 1 }, channel: { id: 2 }, colour: "red", tokenId: 5 }', '{ expiresAt: "May", expiry: 1, maxAge: 12, validUntil: 2, until: 3, lifetime: 4 }',
        '{ userId: 7, sub: undefined }', '{ expiresIn: "1h" }', '{ ttl: 3600 }', '{ expiresIn: 60 }', '{ exp: 4e9 }', '{ iat: now - 5, nbf: now - 5 }',
        '{ score: NaN, tags: new Set([1]), born: new Date(0) }', '{ team: null }', '{ expiresIn: "60 minutes", ttlMs: 3600000, notBefore: 0 }', '{ ttlMs: 3600 }',
        '{ aud: ["inkmesh", "api"] }'],
      ttlS: ['undefined', '600', '600.5', '"600"', 'new Number(600)', '20 * 366 * 86400', 'now + 600'],
      surplus: [...SURPLUS, '{ algorithm: "HS256" }'],
    },
  },
  {
    source: 'mesh.token({ channels: { a: "read" }, ...$claims }, { algorithm: "HS256", ...$options })',
    effect: 'token',
    parts: { claims: ['{}', '{ ttlS: 600 }'], options: ['{}', '{ expiresIn: "1h" }', '{ expiresIn: 600 }', '{ subject: "ann" }'] },
  },
  {
    source: 'mesh.publish(name, $data, $shape({ ...$fields, client: $client, op: $op, removes: $removes }))',
    effect: 'strokes',
    parts: {
      data: ['{ n: 1 }', 'null', '"text"', '{ a: undefined, b: [undefined], c() {} }', 'new Date(0)', '{ n: NaN }', '[Infinity, -Infinity, -0]',
        '{ tags: new Map([[1, 2]]) }', '{ tags: new Set() }', '{ loaded: Promise.resolve(1), bytes: new ArrayBuffer(1) }', 'Buffer.from("ab")', 'new Uint8Array(2)',
        'new Id("a")', 'new Date(NaN)', 'model(row)', 'row'],
      shape: SHAPES,
      fields: [...FIELDS, '{ origin: "ws9~a", seq: 4, ts: 5, user: "u", retry: true, copies: 2 }', '{ idempotencyKey: "k" }', '{ ifMatch: "1" }'],
      client: ['undefined', '"importer"', 'new Id("importer")', 'null'],
      op: ['7', 'undefined', 'null', '2 ** 53 - 1', 'new Number(7)', '{ toJSON: () => 7 }'],
      removes: ['undefined', '{}', '{ "ws9~a": [[1, 2]] }', 'null', 'new Map()', '{ toJSON: () => ({ "ws9~a": [[1, 2]] }) }', 'new Map([["ws9~a", [[1, 2]]]])'],
    },
  },
  { source: 'mesh.publish(name, 1, $surplus)', effect: 'strokes', parts: { surplus: SURPLUS } },
  {
    source: 'mesh.history("team:1", $shape({ ...$fields, cursor: $cursor, partial: $partial }))',
    parts: {
      shape: SHAPES.filter((shape) => shape !== 'model'),
      fields: [...FIELDS, 'await mesh.history("team:1")', '{ limit: 100 }', '{ retryMs: 5 }', '{ since: 0, removed: false }', '{ since: 1000 * Date.now() }'],
      cursor: ['undefined', 'cursor', 'JSON.stringify(cursor)', '{}', 'null', 'false', '0', '""', 'new Map()', '{ toJSON: () => cursor }', 'new Map(Object.entries(cursor))'],
      partial: ['undefined', ...ON, ...OFF, ...SAYS_OFF],
    },
  },
  { source: 'mesh.history("team:1", $surplus)', parts: { surplus: [...SURPLUS, 'cursor'] } },
  { source: 'Promise.all(["team:1", "team:2"].map(mesh.$read, mesh))', parts: { read: ['history', 'document'] } },
  {
    source: 'mesh.document("plan", { ...$fields, version: $version, partial: $partial })',
    parts: {
      fields: [...FIELDS, 'await mesh.document("plan")', '{ room: "plan", channel: "yjs:plan", id: "1", ts: 1 }', '{ ifNoneMatch: "1" }'],
      version: ['undefined', 'version', 'new Id(version)', '"W/" + JSON.stringify(version)', 'JSON.stringify(version)', '"0"', '3', '"1.2-beta"', 'null', 'false', '""', 'new Date(0)'],
      partial: ['undefined', ...ON, ...OFF, ...SAYS_OFF],
    },
  },
  { source: 'mesh.document("plan", $surplus)', parts: { surplus: [...SURPLUS, 'version'] } },
  ...['history("team:1"', 'document("plan"'].map((read) => (
    { source: `mesh.${read}, { partial: $partial })`, isIncomplete: true, parts: { partial: ['true', ...ON, ...OFF, ...SAYS_OFF] } })),
  ...['channels', 'documents'].map((list) => ({
    source: `all(mesh.${list}($prefix, $surplus))`,
    parts: { prefix: ['"team:"', '"pl"', '7', 'undefined', 'null', 'false', '""', '{ prefix: "team:" }'], surplus: [...SURPLUS, '{ limit: 100 }'] },
  })),
  {
    source: 'mesh.connections({ ...$fields, user: $user, channel: $channel, room: undefined })',
    parts: {
      fields: [...FIELDS, '{ node: "ws1", client: "page", open: [], open_count: 1 }', '{ sub: "42" }'],
      user: ['undefined', '"42"', '42', '0', '"nobody"', 'null', 'false'],
      channel: ['undefined', '"team:1"', '"team:2"', 'null', 'false'],
    },
  },
  { source: 'mesh.connections($surplus)', parts: { surplus: ['undefined', '0', 'false', 'null', '[]', '{ user: "42" }, 1, []', '{ sub: "42", name: "Ann" }', '"42"'] } },
  {
    source: 'mesh.revoke($shape({ ...$fields, ...$who, before: $before, until: $until }), $surplus)',
    effect: 'revoked',
    parts: {
      shape: SHAPES,
      fields: [...FIELDS, '{ channels: { a: "write" }, name: "Ann", iat: 1, exp: 2 }', '{ copies: 1 }', '{ dryRun: true }', '{ channel: "a" }'],
      who: ['{ sub: name }', '{ jti: name }', '{ sub: new Id(name) }', '{ sub: name, jti: null }'],
      before: ['1000 * (now - 3600)', 'new Date(1000 * (now - 3600))', 'new Date(1000 * (now - 3600)).toISOString()', 'new Date(1000 * (now - 3600)).toString()',
        'new Date(1000 * (now - 3600)).toLocaleString("sv")', '{ valueOf: () => 1000 * (now - 3600) }', '"2020-01-01"', '"2020-01-01T10:00"', 'now - 3600', '"1"', 'undefined'],
      until: ['1000 * (now + 7200)', 'new Date(1000 * (now + 7200))', '"2099-01-01T10:00:00"', '"Jan 1 2099"', '"2099"', '"9999-12-31T23:59:59Z"'],
      surplus: SURPLUS,
    },
  },
  { source: 'mesh.delete(name, $surplus)', effect: 'deleted', parts: { surplus: [...SURPLUS, '{ permanent: true }', '{ user: "admin", reason: "r" }', '{ ...row, version: 3 }', '{ ifMatch: "1" }', '{ user: "u1" }', '{ version: "1", reason: "r" }',
    '{ ...row, origin: "import", seq: 4, op: "delete" }', '{ client: "backend", op: 1 }', 'await mesh.publish(name, 1)', '[1, 2]', '{ keep: 10 }'] } },
  {
    source: 'mesh.delete($shape({ ...$fields, room: name }), $surplus)',
    effect: 'deleted',
    parts: {
      shape: SHAPES,
      fields: [...FIELDS, '{ channel: "other" }', '{ permanent: false, dryRun: "0" }', '{ id: "1", channel: "yjs:" + name, version: "1", ts: 1 }', '{ key: "k", channel: "c", version: "1", listed: 1, done: 1, deleted: false }', '{ olderThan: 5 }'],
      surplus: SURPLUS,
    },
  },
  {
    source: '{ await mesh.follow(store, { ...$fields, prefix: $prefix, feed: $feed, untilIdle: $untilIdle, everyMs: $everyMs, signal: $signal, roomOf: $callback, onError: $callback }); return store.read().copies; }',
    parts: {
      fields: [...FIELDS, '{ cursor: null, from: "x", every_ms: 5 }'],
      prefix: ['"team:"', '"pl"', '7', 'undefined', 'null', 'false'],
      feed: ['undefined', ...ON, ...OFF, ...SAYS_OFF],
      untilIdle: ['true', ...ON],
      everyMs: ['undefined', '10', '"10"', '"0.5"', '"1s"', '-1', 'NaN', 'Infinity', 'null'],
      signal: ['undefined', 'new AbortController().signal', 'AbortSignal.abort()', 'new AbortController()', 'null', 'false'],
      callback: ['undefined', '() => {}', 'null', 'false', 'new Map()'],
    },
  },
  { source: '{ await mesh.follow(store, { feed: false, fromNow: true, untilIdle: true }); return store.read(); }' },
  {
    source: '{ await addChanges(store, $list([{ id: "1", channel: "team:1", version: "1", ts: 1, ...$entry }]), $options); return store.read(); }',
    parts: {
      list: ['', 'new Set', '((list) => list.values())'],
      entry: ['{}', '{ id: 7 }', '{ version: undefined }', '{ version: 3 }', '{ deleted: true }', '{ deleted: 1 }', '{ deleted: "true" }', '{ deleted: false }', '{ deleted: "false" }', '{ team: "t" }', '{ channel: "yjs:plan", room: "plan" }'],
      options: [...SURPLUS, ...FIELDS, 'true', '{ node: "ws1", changes: [], reset: true, user: 1 }', ...[...ON, ...OFF, ...SAYS_OFF].map((value) => `{ reset: ${value} }`)],
    },
  },
];
