"""python3 evaluate.py JOB_FILE: evaluates calls with one version of inkmesh.py, and replaces the job with its public names and their outcomes."""

import asyncio
import base64
import collections
import concurrent.futures
import datetime
import decimal
import enum
import fractions
import json
import pathlib
import ssl
import sys
import threading
import types
import uuid
from typing import Any

job = json.loads(pathlib.Path(sys.argv[1]).read_text())
values = job['values']
sys.path.insert(0, str(pathlib.Path(job['modules'][0]).parent))
import inkmesh  # noqa: E402


class Copies(inkmesh.SqliteStore):
    def __init__(self, path: Any = ':memory:') -> None:
        super().__init__(path)
        self.copies: dict[str, Any] = {}

    def save(self, row: inkmesh.Row, content: Any) -> None:
        self.copies[row.key] = 'document' if row.is_document else len(content.visible())

    def remove(self, row: inkmesh.Row) -> None:
        del self.copies[row.key]


class Text:
    """Such as the token classes of JWT libraries."""

    def __init__(self, text: str) -> None:
        self.text = text

    def __str__(self) -> str:
        return self.text


def member(value: Any) -> Any:
    return enum.Enum('Choice', {'ONE': value}, type=type(value)).ONE  # type: ignore


async def later(*_: Any) -> None:
    pass


def plain(value: Any) -> Any:
    if isinstance(value, inkmesh.History):
        released = {name: one for name, one in vars(value).items() if name != 'before' or one is not None}
        return {**released, 'visible': value.visible()}
    if isinstance(value, bytes):
        return base64.b64encode(value).decode()
    return list(value) if isinstance(value, types.GeneratorType) else vars(value)


def evaluate(source: str, name: str) -> dict[str, Any]:
    opened: list[Any] = []

    def closing(client: Any) -> Any:
        opened.append(client)
        return client

    store = Copies()
    closing(store.db)
    scope = {**vars(datetime), **{one: getattr(inkmesh, one) for one in inkmesh.__all__}, **values,
             'Decimal': decimal.Decimal, 'Fraction': fractions.Fraction, 'Path': pathlib.PurePosixPath, 'UUID': uuid.UUID,
             'OrderedDict': collections.OrderedDict, 'asyncio': asyncio, 'threading': threading, 'ssl': ssl, 'json': json,
             'Copies': Copies, 'Text': Text, 'member': member, 'later': later, 'closing': closing, 'name': name, 'store': store,
             'mesh': closing(inkmesh.Client(values['url'], secret=values['secret'], retry_s=0))}
    try:
        return {'value': json.loads(json.dumps(eval(source, scope), default=plain))}
    except Exception as error:
        return {'error': repr(error)}
    finally:
        for client in opened:
            client.close()


exports = [getattr(inkmesh, name) for name in inkmesh.__all__]
members = [f'.{name}' for one in exports if isinstance(one, type) for name, value in vars(one).items()
           if not name.startswith('_') and (callable(value) or isinstance(value, property))]
with concurrent.futures.ThreadPoolExecutor(len(job['calls']) if job['atOnce'] else 1) as pool:
    outcomes = list(pool.map(lambda call: evaluate(call['source'], call['name']), job['calls']))
pathlib.Path(sys.argv[1]).write_text(json.dumps({'names': inkmesh.__all__ + members, 'outcomes': outcomes}))
