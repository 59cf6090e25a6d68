"""python3 manual_program.py FOLDER SECRET URL...

A back end as the last release's manual shows it, with the inkmesh.py in FOLDER. It runs in an empty directory, and prints its results as JSON.
"""

import json
import sys
import time
from typing import Any

sys.dont_write_bytecode = True
sys.path.insert(0, sys.argv[1])
import inkmesh  # noqa: E402


class Index(inkmesh.SqliteStore):
    def save(self, row: inkmesh.Row, content: Any) -> None:
        self.db.execute('REPLACE INTO sizes VALUES (?, ?)', (row.key, len(content.visible())))

    def remove(self, row: inkmesh.Row) -> None:
        self.db.execute('DELETE FROM sizes WHERE key = ?', (row.key,))


def data_of(strokes: list[dict[str, Any]]) -> list[Any]:
    return [stroke['data'] for stroke in strokes]


mesh = inkmesh.Client(sys.argv[3:], secret=sys.argv[2])
for text in ['one', 'two', 'three']:
    mesh.publish('python_chat', text)
mesh.publish('python_gone', 1)
newest = mesh.history('python_chat', last=2)
index = Index('index.db', 'CREATE TABLE IF NOT EXISTS sizes (key PRIMARY KEY, size)')
mesh.follow(index, prefix='python_', until_idle=True)
results = {
    'newest': data_of(newest.strokes),
    'earlier': data_of(mesh.history('python_chat', last=2, before=newest.before).strokes),
    'channels': sorted(entry['channel'] for entry in mesh.channels('python_')),
    'connections': mesh.connections(user='nobody')['total'],
    'document': len(mesh.document('plan').update) > 2,
    'mirrored': sorted(size for size, in index.db.execute('SELECT size FROM sizes')),
    'event': next(event.stroke['data'] for event in mesh.events('python_chat', last=1) if event.stroke),
    'tokens': [mesh.token(sub, channels={'python_chat': 'read'}) for sub in ['python_kept', 'python_revoked']],
}
mesh.revoke(sub='python_revoked', until=time.time() + 7200)
mesh.delete('python_gone')
print(json.dumps(results))
