"""A back end on urllib, for http_clients.test.mjs."""

import json
import os
import sys
from typing import Any
from urllib.parse import quote, urlencode
from urllib.request import Request, urlopen

node, name, update_file = sys.argv[1:]


def call(target: str, body: Any = None, content_type: str = 'application/json') -> Any:
    headers = {'Authorization': f'Bearer {os.environ["INKMESH_TOKEN"]}', 'Content-Type': content_type}
    with urlopen(Request(node + target, body, headers)) as response:
        answer = json.load(response)
    print(json.dumps(answer))
    return answer


def read_pages(path: str, cursor: dict[str, int], **query: Any) -> None:
    while True:
        page = call(f'{path}?{urlencode({**query, "cursor": json.dumps(cursor)})}')
        if page['complete'] and not page['more']:
            return
        cursor = page['cursor']


def stroke(op: int) -> bytes:
    return json.dumps({'client': name, 'op': op, 'data': '墨'}).encode()


now = call(f'/changes?cursor=now&prefix={name}')['cursor']
call(f'/channels/{name}/strokes', stroke(1))
call(f'/channels/{name}/strokes', iter([stroke(2)]))  # iterators and files are sent in chunks
with open(update_file, 'rb') as update:
    call('/documents/' + quote(f'{name} plan/ä', safe=''), update, 'application/octet-stream')
read_pages('/channels/long/strokes', {})
read_pages('/changes', now, prefix=name, limit=1)
call('/documents?' + urlencode({'prefix': f'{name} plan/'}))
