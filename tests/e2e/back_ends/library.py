"""Makes the calls of inkmesh.py that libraries.mjs sends, one JSON line each, and each in a thread of its own."""

import base64
import datetime
import itertools
import json
import ssl
import sys
import threading
import types
from pathlib import Path
from typing import Any

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[3] / 'web/packages/python'))
import inkmesh  # noqa: E402


def plain(value: Any) -> Any:
    if isinstance(value, inkmesh.History):
        return {**vars(value), 'visible': value.visible()}
    if isinstance(value, inkmesh.Document):
        return {**vars(value), 'update': value.update and base64.b64encode(value.update).decode()}
    return list(value) if isinstance(value, types.GeneratorType) else value


class Copies(inkmesh.SqliteStore):
    def save(self, row: inkmesh.Row, content: Any) -> None:
        self.db.execute('REPLACE INTO copies VALUES (?, ?)', (row.key, json.dumps(plain(content))))
        if row.channel == 'poison':
            raise RuntimeError('the application cannot save this')

    def remove(self, row: inkmesh.Row) -> None:
        self.db.execute('DELETE FROM copies WHERE key = ?', (row.key,))


settings = json.loads(sys.argv[1])
store = Copies(settings.pop('store'), 'CREATE TABLE IF NOT EXISTS copies (key TEXT PRIMARY KEY, copy TEXT)')
if 'ca' in settings:
    settings['tls'] = ssl.create_default_context(cadata=settings.pop('ca'))
if 'tokens' in settings:  # one for each request, and then the last one again
    tokens = settings.pop('tokens')
    settings['token'] = itertools.chain(tokens, itertools.repeat(tokens[-1])).__next__
for name, value in settings.pop('constants', {}).items():  # shorter times
    assert hasattr(inkmesh, name), name
    setattr(inkmesh, name, value)
client = inkmesh.Client(**settings)
errors: list[str] = []
output = threading.Lock()
streams: dict[str, tuple[Any, threading.Event]] = {}


def copies() -> dict[str, Any]:
    with store.transaction():
        return {key: json.loads(copy) for key, copy in store.db.execute('SELECT * FROM copies')}


def follow(rooms: tuple[str, ...] = (), **options: Any) -> None:
    client.follow(store, every_s=0.1, room_of={inkmesh.channel_of_room(room): room for room in rooms}.get, **options,
                  on_error=lambda error, row: errors.append(f'{row.channel if row else "feed"} {getattr(error, "code", "own")}'))


def events(name: str, channel: str, since_iso: str = '', **start: Any) -> None:
    """Keeps the generator under a name. The calls that use it run in other threads."""
    stop = threading.Event()
    if since_iso:
        start['since'] = datetime.datetime.fromisoformat(since_iso)
    streams[name] = client.events(channel, stop=stop, **start), stop


def take(name: str, strokes: int = 0) -> list[dict[str, Any]]:
    """The events up to this number of strokes, or else up to one that is complete and has no stroke."""
    taken = []
    for event in streams[name][0]:
        taken.append({**vars(event), 'cursor': dict(event.cursor)})
        event.cursor.clear()  # it is the caller's own
        if sum(one['stroke'] is not None for one in taken) == strokes if strokes else event.complete and not event.stroke:
            break
    return taken


def batch(channel: str, changes: list[list[Any]]) -> None:
    with client.batch(channel) as step:
        for name, shape, *values in changes:
            if name == 'unset':
                step.update_shape(shape, {}, unset=values)
            else:
                getattr(step, name)(shape, *values)


def download(channel: str, name: str) -> list[str]:
    blob = client.download(channel, name)
    return [blob.hex(), blob.type]


OWN: dict[str, Any] = {'copies': copies, 'follow': follow, 'errors': lambda: errors, 'events': events, 'take': take,
                       'close_events': lambda name: streams[name][0].close(), 'stop_events': lambda name: streams[name][1].set(),
                       'add_changes': lambda changes: inkmesh.add_changes(store, changes), 'batch': batch, 'download': download,
                       'upload': lambda channel, digits, kind: client.upload(channel, bytes.fromhex(digits), kind),
                       'pages': lambda channel, **options: list(client.history(channel, **options)),
                       'shapes': lambda channel, **options: list(client.shapes(channel, **options).items())}


def answer(number: int, name: str, arguments: list[Any], options: dict[str, Any]) -> None:
    try:
        result = {'value': plain((OWN.get(name) or getattr(client, name))(*arguments, **options))}
    except Exception as error:
        result = {'error': {'message': repr(error), **vars(error)}}
    with output:
        print(json.dumps({'number': number, **result}).replace('Infinity', '1e999'), flush=True)


for line in sys.stdin:
    threading.Thread(target=answer, args=json.loads(line), daemon=True).start()
