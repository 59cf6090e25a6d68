"""A reader for search_index.mjs: `reader.py FILE PORT URL...` copies the cluster into an SQLite file until it is killed.

With PORT 0 it follows the feed. Otherwise it takes the calls of a webhook there. Without a URL it prints its copies as JSON.
"""

import base64
import http.server
import json
import sys
import threading
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[3] / "web/packages/python"))
import inkmesh  # noqa: E402


class Copies(inkmesh.SqliteStore):
    def save(self, row: inkmesh.Row, content: inkmesh.History | inkmesh.Document) -> None:
        copy = base64.b64encode(content.update).decode() if row.is_document else sorted(one["data"] for one in content.visible())
        self.db.execute("REPLACE INTO copies VALUES (?, ?)", (row.channel, json.dumps(copy)))

    def remove(self, row: inkmesh.Row) -> None:
        self.db.execute("DELETE FROM copies WHERE channel = ?", (row.channel,))


class Receiver(http.server.BaseHTTPRequestHandler):
    """Checks no signature: tests/e2e/operations/webhooks.test.mjs does."""

    def do_POST(self) -> None:
        data = json.loads(self.rfile.read(int(self.headers["Content-Length"])))["data"]
        inkmesh.add_changes(copies, data["changes"], reset=data.get("reset", False))
        self.send_response_only(204)
        self.end_headers()


file, port, *urls = sys.argv[1:]
# Only processes are killed, so no commit needs a flush.
copies = Copies(file, "PRAGMA synchronous = OFF; CREATE TABLE IF NOT EXISTS copies (channel TEXT PRIMARY KEY, copy TEXT)")
if not urls:
    json.dump({channel: json.loads(copy) for channel, copy in copies.db.execute("SELECT * FROM copies")}, sys.stdout)
    sys.exit()
if port != "0":
    threading.Thread(target=http.server.ThreadingHTTPServer(("127.0.0.1", int(port)), Receiver).serve_forever, daemon=True).start()
inkmesh.Client(urls, timeout_s=5).follow(copies, feed=port == "0", on_error=lambda error, row: None)
