// Calls of inkmesh.py. evaluate.py has the names that they use, and sides.mjs the drawings and documents.

const ON = ["'1'", "'true'", "'True'", "'yes'", "'on'", "'enabled'", "b'1'", '1', '2', 'Decimal(1)', "member('1')", '[1]'];
const OFF = ['False', '0', "''", 'None', '[]'];
const SAYS_OFF = ["'0'", "'False'", "'no'", "'off'", "b'0'"];
const PREFIXES = ["'team:'", "'pl'", "''", 'None', 'False', '()', '7', "Path('pl')", "Text('team:')", "member('team:')"];

export const PYTHON_CALLS = [
  {
    source: "closing(Client($nodes, secret=$secret, key_id=$keyId, audience=$audience, timeout_s=$timeout, retry_s=$retry, tls=$tls)).history('team:1')",
    parts: {
      nodes: ['url', '[url, url]', '(url,)', '{url}', 'iter([url])', "url + '/'", "url + '\\n'", "url + '#node1'", "url + '?'", 'url.upper()', 'member(url)', '[member(url)]', 'Text(url)'],
      secret: ['secret', "secret + '\\r\\n'", 'secret.encode()', 'bytearray(secret.encode())', 'member(secret)'],
      keyId: ['None', "'k1'", "member('k1')"],
      audience: ["'inkmesh'", "['other', 'inkmesh']", "('inkmesh',)"],
      timeout: ['20', '20.5', 'None', '10 ** 9', 'member(20)', "'20'"],
      retry: ['0', '-1', "float('inf')", "float('nan')", 'False', 'Fraction(1, 2)', "'5'"],
      tls: ['None', 'False', 'True', "'/etc/ssl/ca.pem'", "Path('ca.pem')", 'ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)'],
    },
  },
  {
    source: "closing(Client(url, token=$token, key_id=$unused)).history('team:1')",
    parts: { token: ['admin', "admin + '\\n'", 'admin.encode()', 'member(admin)', 'lambda: admin', 'lambda: Text(admin)', 'lambda: admin.encode()'], unused: ['None', '1'] },
  },
  { source: "closing(Client(url, token=$token)).history('public')", parts: { token: ['None', "''", 'lambda: None', 'lambda: False'] } },
  { source: "[mesh.history('team:1'), mesh.close(), mesh.history('team:1').visible()]" },
  { source: "[str(Error('a', 'b', 1)), History([], {}, '1', True), Document(None, '1', True), Row('a-doc').is_document, Store.__name__, SqliteStore.__name__]" },
  { source: 'channel_of_room($room)', parts: { room: ["'plan'", "'Größe 墨/..'", "'x' * 200", "member('plan')"] } },
  {
    source: 'mesh.token($sub, channels=$channels, **{**$claims, **$ttl})',
    effect: 'token',
    parts: {
      sub: ["'ann'", 'None', "''", "member('ann')", "'é' * 64"],
      channels: ["{'a': 'write'}", "{'a': member('write')}", "OrderedDict(a='write')", "{7: 'read'}", '{}', '[]'],
      claims: ['{}', "dict(name='Ann', color='#123456', jti='j')", "dict(rooms={'plan': 'read'})", "dict(id=7, user='u', ts=1, type='t', data=[1], channel={'id': 2})",
        "dict(room={'id': 1}, colour='red', token_id=5, subject='s')", "dict(expires_at='May', expiry=1, max_age=12, valid_until=2, until=3, lifetime=4)", 'dict(user_id=7)',
        "dict(expires_in='1h')", 'dict(ttl=3600)', 'dict(expires_in=60)', 'dict(exp=4e9)', 'dict(iat=now - 5, nbf=now - 5.5)', 'dict(team=None, name=None)',
        "dict(expires_in=3600.0, ttl='60m', ttl_ms=3600000, not_before=0)", 'dict(ttl_ms=3600)', 'dict(ttlSeconds=60)'],
      ttl: ['{}', ...['600', '600.5', "'600'", 'member(600)', 'None', '20 * 366 * 86400', 'now + 600'].map((value) => `dict(ttl_s=${value})`)],
    },
  },
  { source: "mesh.token(channels={'a': 'read'}, user_id=7, color='c' * 40)", effect: 'token' },
  {
    source: 'mesh.publish($name, $data, client=$client, op=$op, removes=$removes)',
    effect: 'strokes',
    parts: {
      name: ['name', 'name.encode()', 'bytearray(name.encode())', 'member(name)'],
      data: ["{'n': 1}", 'None', "'text'", '(1, 2.5, True)', "{1: 'a', None: 'b'}", "member('a')", 'OrderedDict(a=1)', '10 ** 15'],
      client: ["'backend'", "member('importer')", 'None'],
      op: ['7', 'None', '2 ** 53 - 1', 'member(7)', '7.0'],
      removes: ['None', '{}', '[]', 'False', "{'ws9~a': [[1, 2]]}", "OrderedDict({'ws9~a': ((1, 2),)})"],
    },
  },
  {
    source: 'mesh.history($name, cursor=$cursor, partial=$partial)',
    parts: {
      name: ["'team:1'", "b'team:1'", "bytearray(b'team:1')", "member('team:1')"],
      cursor: ['None', 'cursor', 'json.dumps(cursor)', 'json.dumps(cursor).encode()', 'Text(json.dumps(cursor))', '{}', '[]', '0', 'False', "''"],
      partial: ['False', ...ON, ...OFF, ...SAYS_OFF],
    },
  },
  {
    source: "(lambda event: [isinstance(event, Event), event.stroke is None])(next(closing(mesh.events('team:1', $start))))",
    isNew: true,
    parts: { start: ['cursor=None', 'cursor=cursor', 'cursor=json.dumps(cursor)', 'cursor={}, live=True', 'last=1', "last='0'", 'since=datetime(2020, 1, 1)', "live='1'"] },
  },
  {
    source: "mesh.document('plan', version=$version, partial=$partial)",
    parts: {
      version: ['None', 'version', 'Text(version)', 'version.encode()', `f'W/"{version}"'`, `f'"{version}"'`, '3', "'1.2-beta'", 'UUID(int=1)', 'False', "''"],
      partial: ['False', ...ON, ...OFF, ...SAYS_OFF],
    },
  },
  ...["history('team:1'", "document('plan'"].map((read) => (
    { source: `mesh.${read}, partial=$partial)`, isIncomplete: true, parts: { partial: ['True', ...ON, ...OFF, ...SAYS_OFF] } })),
  ...['channels', 'documents'].map((list) => ({ source: `list(mesh.${list}($prefix))`, parts: { prefix: [...PREFIXES, "b'pl'", "('team:', 'pl')"] } })),
  {
    source: 'mesh.connections(user=$user, channel=$channel)',
    parts: { user: ['None', "'42'", '42', '0', 'Decimal(42)', "b'42'", 'UUID(int=1)', 'False', '[]'], channel: ['None', "'team:1'", "'team:2'", "Path('team:1')", 'False'] },
  },
  {
    source: 'mesh.revoke($who, before=$before, until=$until)',
    effect: 'revoked',
    parts: {
      who: ['sub=name', 'jti=name', 'sub=member(name)', 'sub=name, jti=None'],
      before: ['now - 3600', 'now - 3600.5', 'Decimal(now - 3600)', 'Fraction(now - 3600)', 'datetime.fromtimestamp(now) - timedelta(hours=1)',
        'datetime.fromtimestamp(now - 3600, timezone.utc)', 'datetime(2020, 1, 1)', '3600', 'None'],
      until: ['now + 7200', 'Decimal(now + 7200)', 'datetime.fromtimestamp(now) + timedelta(hours=2)', 'datetime(2099, 1, 1)', 'datetime(2099, 1, 1, tzinfo=timezone.utc)', '253402300799'],
    },
  },
  { source: 'mesh.delete($name)', effect: 'deleted', parts: { name: ['name', 'name.encode()', 'bytearray(name.encode())', 'member(name)', 'name, room=None', 'room=name', 'None, room=name.encode()'] } },
  {
    source: '[mesh.follow(store, prefix=$prefix, feed=$feed, until_idle=$untilIdle, every_s=$every, stop=$stop, room_of=$callback, on_error=$callback), store.copies]',
    parts: {
      prefix: PREFIXES,
      feed: ['True', ...ON, ...OFF, ...SAYS_OFF],
      untilIdle: ['True', ...ON],
      every: ['1', '0.01', "'1'", "'1s'", 'Decimal(1)', 'timedelta(seconds=1)', '-1', "float('inf')", 'None'],
      stop: ['None', 'threading.Event()', 'False', 'type("Stop", (), {"is_set": lambda _: False, "wait": later})()', 'type("Stop", (), {"is_set": lambda _: True})()'],
      callback: ['None', 'lambda *_: None', 'False', '{}', "{'a': 'b'}", 'later'],
    },
  },
  {
    source: "[add_changes(store, $list([{'id': '1', 'channel': 'team:1', 'version': '1', 'ts': 1, **$entry}]), reset=$reset), store.rows('', 9, False), store.get_state()]",
    parts: {
      list: ['list', 'tuple', 'iter'],
      entry: ['{}', "{'version': ''}", "{'version': 3}", "{'deleted': True}", "{'deleted': 1}", "{'deleted': 'true'}", "{'deleted': False}", "{'deleted': 'false'}", "{'team': 't'}", "{'channel': 'yjs:plan', 'room': 'plan'}"],
      reset: ['False', 'True', '1', '0', 'None', "'1'"],
    },
  },
  { source: "[store.put_state('s'), store.put(Row('a', 'b')), store.get('a'), store.save(Row('a-doc'), None), store.remove(Row('a-doc')), hasattr(store.transaction(), '__enter__')]" },
];
