"""The jobs of growth_libraries.mjs for the Python library. Each has a process of its own: library_jobs.py JOB URL SIZES."""
import itertools
import json
import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3] / "web/packages/python"))
import inkmesh  # noqa: E402


class CountingStore(inkmesh.SqliteStore):
    saved = 0

    def save(self, row: inkmesh.Row, content: inkmesh.History | inkmesh.Document) -> None:
        self.saved += 1

    def remove(self, row: inkmesh.Row) -> None:
        self.saved -= 1


def run(job: str, client: inkmesh.Client, strokes: int, drawings: int, shapes: int) -> None:
    if job == "publish":
        for number in range(drawings):
            client.publish("from_python", {"n": number})
    elif job == "history":
        assert len(client.history("drawn").visible()) == strokes
    elif job == "events":
        assert sum(1 for _ in itertools.takewhile(lambda event: event.stroke is not None, client.events("drawn"))) == strokes
    elif job == "set shapes":
        with client.batch("python_cards") as step:
            for number in range(shapes):
                step.set_shape(f"card{number}", {"x": number, "title": "Milk"})
    elif job == "read shapes":
        assert len(client.shapes("python_cards")) == shapes
    elif job == "list":
        assert sum(1 for _ in client.channels("small_")) == drawings
    elif job == "follow":
        store = CountingStore(":memory:")
        client.follow(store, prefix="small_", until_idle=True)
        assert store.saved == drawings
    else:
        raise ValueError(f"unknown job: {job}")


run(sys.argv[1], inkmesh.Client(sys.argv[2]), **json.loads(sys.argv[3]))
