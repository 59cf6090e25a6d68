#!/usr/bin/env python3
"""The back end of htmx_chat.html: INKMESH_TOKEN=... htmx_chat.py CLUSTER_URL PORT. docs/apps/htmx.md explains it.

Run it in a folder where `npm install htmx.org@4` has put its package.
"""

import html
import json
import os
import re
import sys
from http.client import HTTPException
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from urllib.parse import parse_qs
from urllib.request import Request, urlopen

CLUSTER, PORT, TOKEN = sys.argv[1], int(sys.argv[2]), os.environ["INKMESH_TOKEN"]
PAGE = Path(__file__).with_suffix(".html").read_bytes().replace(b"http://127.0.0.1:8081", CLUSTER.encode())
FILES = {
    "/": ("text/html", PAGE),
    "/htmx.js": ("text/javascript", Path("node_modules/htmx.org/dist/htmx.min.js").read_bytes()),
    "/sse.js": ("text/javascript", Path("node_modules/htmx.org/dist/ext/hx-sse.min.js").read_bytes()),
}


def publish(text: str, key: str) -> bool:
    """Publishes a message as HTML, once for each key. Returns False if the cluster refuses it or does not answer."""
    item = f"<li>{html.escape(text)}</li>"  # html.escape() keeps the text from becoming markup
    request = Request(f"{CLUSTER}/channels/html_chat/strokes", json.dumps({"data": item}).encode(),
                      {"Authorization": f"Bearer {TOKEN}", "Idempotency-Key": key})
    try:
        with urlopen(request, timeout=12):
            return True
    except (OSError, HTTPException) as error:
        print(error, file=sys.stderr)
        return False


class Chat(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        if self.path not in FILES:
            return self.send_error(404)
        content_type, content = FILES[self.path]
        self.send_response(200)
        self.send_header("Content-Type", content_type)
        self.end_headers()
        self.wfile.write(content)

    def do_POST(self) -> None:
        length = self.headers.get("Content-Length", "")
        if not length.isdecimal() or int(length) > 30_000:
            return self.send_error(413)
        form = parse_qs(self.rfile.read(int(length)).decode(errors="replace"))
        text, key = form.get("text", [""])[0], form.get("key", [""])[0]
        if self.path != "/" or not text or not re.fullmatch("[0-9a-f-]{36}", key):
            return self.send_error(400)
        self.send_response(200 if publish(text, key) else 503)  # after 503, the page posts the message again
        self.end_headers()


ThreadingHTTPServer(("127.0.0.1", PORT), Chat).serve_forever()
