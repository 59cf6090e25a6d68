"""inkmesh for back ends. One file for Python 3.9 or later, on the standard library. Every node serves it at /inkmesh.py.

    mesh = inkmesh.Client(["http://10.0.0.7:8081", "http://10.0.0.8:8081"], secret=open("token.secret").read())
    mesh.publish("drawing_7", {"text": "Hello"})
    for event in mesh.events("drawing_7"):
        print(event.stroke)

docs/apps/back_ends.md and events.md in inkmesh's repository have the guide. MIT license.
"""

from __future__ import annotations

import base64
import bisect
import contextlib
import dataclasses
import datetime
import difflib
import enum
import functools
import hashlib
import hmac
import http.client
import inspect
import itertools
import json
import logging
import math
import os
import random
import re
import secrets
import socket
import ssl
import threading
import time
import urllib.parse
from typing import Any, Callable, ContextManager, Generator, Iterable, Iterator, Protocol, TypeVar, cast

__all__ = ["Blob", "Client", "Document", "Error", "Event", "History", "Row", "SqliteStore", "Step", "Store", "add_changes", "channel_of_room"]

_log = logging.getLogger("inkmesh")

_Call = TypeVar("_Call", bound=Callable[..., Any])

_NOTHING: Any = object()
_EMPTY_VERSION = "0" * 16  # of a drawing or document without strokes
_DOCUMENT_KEY = "-doc"
_LAST_MAX = 10_000  # nodes refuse a higher `last`
_ROWS_AT_ONCE = 200
_WORK_SLICE_S = 2  # then the feed has its turn
_PAUSE_MAX_S = 300
_AVOID_S = 60  # a node that let a request time out, while others are left
_STREAM_SILENCE_S = 12  # the shortest timeout of a stream, because nodes send a comment every 4 s
_POLL_S = 8  # the longest that a poll lasts
_POLL_WAIT_S = 1  # a proxy that holds a response back does not pause for so long within it
_LINE_BYTES_MAX = 2 << 20  # of a stream. The longest lines have a whole cursor
_STATUS_OF_CODE = {"unauthorized": 401, "forbidden": 403, "deleted": 410, "rate_limited": 429}  # for errors within a stream
_TOKEN_BYTES_MAX = 8192
_YEAR_S = 366 * 86_400
_YEAR_1971_S = 31_536_000  # a duration that is taken for a time is in 1970
_YEAR_10000_S = 253_402_300_800
# Nodes ignore these claims. Without ours, the token would be valid at other times than the caller asks for.
_REFUSED_CLAIMS = {"not_before": "nbf", **dict.fromkeys(["ttl", "ttl_s", "ttl_ms", "ttl_seconds", "expires_in"], "ttl_s")}
# These may be the application's own. If not, the token expires at another time, or cannot be revoked.
_DOUBTFUL_CLAIMS = {"expires_at": "ttl_s", "max_age": "ttl_s", "subject": "sub", "user_id": "sub", "jwtid": "jti"}


class Error(Exception):
    """A call failed. `code` is an error code of the protocol, or `unreachable`, `bad_answer`, `incomplete` or `unknown_room`.
    `status` is that of HTTP, or 0. `shape` is the id of the shape that is missing or too large."""

    def __init__(self, code: str, message: str, status: int = 0, shape: str | None = None) -> None:
        super().__init__(code, message, status)
        self.code, self.message, self.status, self.shape = code, message, status, shape

    def __str__(self) -> str:
        return f"{self.code}: {self.message}"


@dataclasses.dataclass(frozen=True)
class History:
    """`strokes` is the log of a drawing, with removals and gaps. Iterating gives it in pages, as in the browser.
    After page() it has only visible strokes, and `before` is None if there are no earlier ones."""

    strokes: list[dict[str, Any]]
    cursor: dict[str, int]
    version: str
    complete: bool
    before: str | None = None

    def __iter__(self) -> Iterator[list[dict[str, Any]]]:
        return (self.strokes[first:first + 1000] for first in range(0, len(self.strokes) or 1, 1000))

    def visible(self) -> list[dict[str, Any]]:
        """The strokes that people see, in painting order: without removed and replaced ones, and second copies.
        Needs a history that was read without a cursor."""
        removed: dict[str, list[list[int]]] = {}  # by origin: sorted ranges that do not overlap
        ranges = ((origin, *one) for stroke in self.strokes for origin, some in stroke.get("removes", {}).items() for one in some)
        for origin, first, last in sorted(ranges):
            joined = removed.setdefault(origin, [])
            if joined and first <= joined[-1][1]:
                joined[-1][1] = max(joined[-1][1], last)
            else:
                joined.append([first, last])

        def is_removed(stroke: dict[str, Any]) -> bool:
            joined = removed.get(stroke["origin"], [])
            after = bisect.bisect_left(joined, [stroke["seq"] + 1])
            return after > 0 and joined[after - 1][1] >= stroke["seq"]

        drawn = sorted((one for one in self.strokes if "data" in one), key=lambda one: (one["ts"], one["origin"], one["seq"]))
        skipped_ops = {(one["client"], one["op"]) for one in drawn if is_removed(one)}
        shown: dict[str, dict[str, Any]] = {}
        for stroke in drawn:
            if (stroke["client"], stroke["op"]) not in skipped_ops:
                skipped_ops.add((stroke["client"], stroke["op"]))
                shape = _shape_of(stroke)
                shown.pop(shape, None)
                shown[shape] = stroke
        return list(shown.values())


def _shape_of(stroke: dict[str, Any]) -> str:
    """The name that strokes share which replace one another, as the JavaScript library makes it."""
    number = 0
    for character in stroke["client"]:
        number = (131 * number + ord(character)) % 10**9
    return next((name for name in stroke.get("removes", {}) if name.endswith("~replaced")), f"{stroke['op']}-{number}~replaced")


@dataclasses.dataclass(frozen=True)
class Document:
    """`update` is the whole document as one update of Yjs, or None if it still has the version that the caller named."""

    update: bytes | None
    version: str
    complete: bool


@dataclasses.dataclass(frozen=True)
class Event:
    """What events() yields.

    stroke    the next entry of the log: a stroke, a removal or a gap. None: the reader has caught up, and new strokes follow
    cursor    the position right after this event. Pass it to events() or history() to continue there
    complete  the reader has caught up, and enough nodes have answered that no acknowledged stroke was missing then
    """

    stroke: dict[str, Any] | None
    cursor: dict[str, int]
    complete: bool


class Blob(bytes):
    """A file, with its content type."""

    type = "application/octet-stream"


class Step:
    """The changes of one batch(), with the calls of a Client but without the channel."""

    def __init__(self) -> None:
        self._changes: list[str] = []  # as JSON, because the caller may change its objects

    def _add(self, method: str, id: str, **more: Any) -> None:
        _check("an id", isinstance(id, str) and id, "a string that is not empty")
        self._changes.append(_json({"method": method, "id": id, **more}))

    def set_shape(self, id: str, fields: dict[str, Any]) -> None:
        self._add("PUT", id, fields=fields)

    def update_shape(self, id: str, fields: dict[str, Any], *, unset: Iterable[str] = ()) -> None:
        _check("unset", not isinstance(unset, str), "a list of names")
        self._add("PATCH", id, fields=fields, unset=list(unset))

    def delete_shape(self, id: str) -> None:
        self._add("DELETE", id)


def channel_of_room(room: str) -> str:
    """The `channel` that lists and the feed give a document. For a long name it is all that they have."""
    name = room.encode()
    escaped = re.sub(rb"[^\w.-]", lambda byte: b":%02x" % byte[0][0], name).decode()
    return f"yjs:{escaped}" if len(escaped) <= 124 else f"yjs:::{hashlib.sha256(name).hexdigest()}"


def _json(value: Any) -> str:
    return json.dumps(value, separators=(",", ":"), allow_nan=False, ensure_ascii=False)


def _part(name: str | bytes, kind: str = "a channel or room") -> str:
    _check(kind, isinstance(name, (str, bytes, bytearray)) and name, "a string that is not empty")
    return urllib.parse.quote(name, safe="")


def _target(path: str, **query: Any) -> str:
    given = {name: _json(value) if isinstance(value, dict) else value for name, value in query.items() if value not in (None, "", {})}
    return f"{path}?{urllib.parse.urlencode(given, quote_via=urllib.parse.quote)}" if given else path


def _check(name: str, is_valid: object, expected: str) -> None:
    """For arguments with which a call would not do what it asks. The error never shows the value, which may be a misplaced secret."""
    if not is_valid:
        raise ValueError(f"{name} must be {expected}")


def _names_nearest_option(call: _Call) -> _Call:
    """Python before 3.13 names an unknown keyword argument, but not the nearest known one."""
    known = [name for name in inspect.signature(call).parameters if name != "self"]

    @functools.wraps(call)
    def checked(*arguments: Any, **options: Any) -> Any:
        for name in options:
            if name not in known:
                near = difflib.get_close_matches(name, known, 1)
                hint = f"nearest: {near[0]}" if near else f"known: {' '.join(known)}"
                raise TypeError(f"unknown option {name}, {hint}")
        return call(*arguments, **options)

    return cast(_Call, checked)


@functools.lru_cache(maxsize=None)  # bounded, because the texts contain only names from this file
def _warn_once(text: str) -> None:
    _log.warning("%s", text)  # warnings.warn() would raise under -W error


def _flag(name: str, value: Any) -> bool:
    """Environment variables, forms and some databases have only strings."""
    value = value.value if isinstance(value, enum.Enum) else value.decode("latin-1") if isinstance(value, bytes) else value
    _check(name, not isinstance(value, (list, tuple, set, dict)), "true or false")
    word = value.strip().lower() if isinstance(value, str) else "1" if value else "0"
    is_off = word in ("", "0", "false", "f", "no", "n", "off", "none", "null", "undefined")
    _check(name, is_off or word in ("1", "true", "t", "yes", "y", "on"), "true or false")
    return not is_off


def _number(value: Any) -> float:
    with contextlib.suppress(TypeError, ValueError, OverflowError):
        return float(value)
    return math.nan  # fails every comparison


def _duration(name: str, value: Any, default_s: float, max_s: float = _YEAR_S) -> float:
    seconds = _number(value.total_seconds() if isinstance(value, datetime.timedelta) else value)
    _check(name, not math.isnan(seconds) or value in (None, ""), "a number of seconds")
    return default_s if math.isnan(seconds) else min(max(seconds, 0), max_s)


def _whole(name: str, value: Any, expected: str) -> int | None:
    if value is None or value is False or value == "":
        return None
    _check(name, value is not True and 0 <= _number(value) < 2**53 and _number(value) % 1 == 0, expected)
    return int(_number(value))


def _name(name: str, value: Any) -> Any:
    """A prefix or a filter, as str or bytes."""
    value = value.value if isinstance(value, enum.Enum) else value
    _check(name, not isinstance(value, (bool, list, tuple, set, frozenset, dict)), "one string")
    return value if isinstance(value, bytes) else str(value)


def _callback(name: str, value: Any) -> Any:
    # Calling an async function would not run it.
    _check(name, not value or (callable(value) and not inspect.iscoroutinefunction(value)), "a function that is not async")
    return value or None


def _check_claims(claims: dict[str, Any]) -> None:
    """A token that nodes would refuse or misread is reported here, because otherwise only a user's page would notice."""
    for name, value in claims.items():
        if name in ("sub", "name", "color", "jti"):
            _check(name, isinstance(value, str), "a string")
        elif name in ("exp", "iat", "nbf"):
            _check(name, isinstance(value, (int, float)) and 0 <= value <= _YEAR_10000_S, "seconds since 1970 (not milliseconds)")
        elif name in ("channels", "rooms") and value not in ([], ()):  # nodes take an empty list, as PHP writes an empty map
            _check(name, isinstance(value, dict) and all(right in ("read", "write", "admin") for right in value.values()),
                   "rights such as {'drawing_7': 'write'}, with read, write or admin")
        snake = re.sub(r"(?<=[a-z])[A-Z]", lambda letter: "_" + letter[0].lower(), name)
        ours = _REFUSED_CLAIMS.get(snake) or _DOUBTFUL_CLAIMS.get(snake)
        if ours and ours not in claims and not (ours == "ttl_s" and "exp" in claims):
            if snake in _REFUSED_CLAIMS:
                raise ValueError(f"nodes would ignore the claim {name}: use {ours}")
            _warn_once(f"nodes would ignore the claim {name}: use {ours}")
    for name, most in (("sub", 128), ("color", 32)):
        _check(name, not claims.get("sub") or len(claims.get(name, "").encode()) <= most, f"a string of up to {most} bytes")
    if "channels" not in claims and "rooms" not in claims:
        raise ValueError("a token needs channels or rooms")
    if "exp" in claims and "ttl_s" in claims:
        raise ValueError("token() takes either exp or ttl_s")


def _is_address(url: str) -> bool:
    with contextlib.suppress(ValueError):  # its message may contain a part of a password
        parts = urllib.parse.urlsplit(url)
        return bool(parts.scheme in ("http", "https") and parts.hostname and parts.port != 0 and not parts.query
                    and "@" not in parts.netloc and not re.search(r"(?i)[,\s]https?:", url))
    return False


def _rfc3339(name: str, moment: datetime.datetime | float) -> str:
    if isinstance(moment, datetime.datetime):
        if moment.utcoffset() is None and time.localtime().tm_gmtoff:
            _warn_once("revoke() takes a datetime without a time zone as local time. Do not pass one from utcnow()")
        moment = moment.timestamp()
    seconds = _number(moment)
    _check(name, _YEAR_1971_S <= seconds <= _YEAR_10000_S - 1,
           "a datetime or seconds since 1970 (not milliseconds), in the years 1971 to 9999")
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(math.ceil(seconds)))


def _object_of(response: http.client.HTTPResponse, body: bytes) -> dict[str, Any]:
    """The JSON of a successful answer. Raises Error for every other answer."""
    try:
        # A stroke may have an integer with more digits than Python converts. It becomes a float, as in JavaScript.
        value = json.loads(body, parse_int=lambda digits: int(digits) if len(digits) <= 640 else float(digits))
    except ValueError:
        value = None
    if isinstance(value, dict) and 200 <= response.status < 300:
        return value
    if isinstance(value, dict) and "code" in value:
        raise Error(value["code"], value.get("message", ""), response.status, value.get("shape"))
    raise Error("bad_answer", f"the answer with status {response.status} is not from an inkmesh node", response.status)


def _shapes_of(response: http.client.HTTPResponse, body: bytes) -> dict[str, Any]:
    """As _object_of(), but a node of a release without shapes counts as failed."""
    try:
        return _object_of(response, body)
    except Error as error:
        if error.status not in (404, 405) or error.shape:
            raise
    raise Error("bad_answer", "the node has no route for shapes: upgrade it", response.status)


@contextlib.contextmanager
def _ignoring_missing() -> Iterator[None]:
    try:
        yield
    except Error as error:
        if error.code != "not_found":
            raise


def _complete(page: dict[str, Any], may_lack: object = False) -> dict[str, Any]:
    if not (page.get("complete") or may_lack):
        raise Error("incomplete", "nodes that may have more do not answer")
    return page


def _is_final(error: Error) -> bool:
    """True if every node would give this answer."""
    return error.code != "bad_answer" and 400 <= error.status < 500 and error.status not in (408, 429)


class _Nodes:
    """HTTP with failover. http.client, unlike urllib, gives the token neither to proxies of the environment nor to redirects."""

    def __init__(self, urls: Iterable[str], token: Callable[[], str | None], timeout_s: float | None,
                 tls: ssl.SSLContext | None) -> None:
        addresses = [(url if isinstance(url, str) else str(url)).strip() for url in urls]  # str() would name an enum's member
        _check("nodes", addresses and all(map(_is_address, addresses)),
               "an address such as http://127.0.0.1:8081 or a list of them, without password or query")
        self._urls = [urllib.parse.urlsplit(address) for address in addresses]
        _check("tls", tls is None or hasattr(tls, "wrap_socket") or all(url.scheme == "http" for url in self._urls),
               "an SSLContext, such as ssl.create_default_context(cafile=FILE)")
        self._token, self.timeout_s, self._tls = token, timeout_s, tls
        self._current = 0
        self._avoid_until = [0.0] * len(self._urls)
        self._kept = threading.local()

    def next(self) -> None:
        self._current = (self._current + 1) % len(self._urls)

    def close(self) -> None:
        if getattr(self._kept, "owner", None):
            self._kept.connection.close()
            self._kept.owner = None

    def connect(self, url: urllib.parse.SplitResult, timeout_s: float | None) -> http.client.HTTPConnection:
        if url.scheme == "https":
            return http.client.HTTPSConnection(url.netloc, timeout=timeout_s, context=self._tls)
        return http.client.HTTPConnection(url.netloc, timeout=timeout_s)

    def authorization(self) -> dict[str, str]:
        token = self._token()
        return {"Authorization": f"Bearer {token}"} if token else {}

    def in_turn(self) -> list[urllib.parse.SplitResult]:
        """All addresses, beginning with the node that answered last."""
        first = self._current
        return self._urls[first:] + self._urls[:first]

    def call(self, method: str, target: str, retry_s: float, read: Callable[[http.client.HTTPResponse, bytes], Any] = _object_of,
             body: Callable[[bool], Any] | None = None, headers: dict[str, str] | None = None) -> Any:
        """Asks each node once, and goes on for `retry_s`. `body` is told whether an earlier attempt may have arrived."""
        deadline = time.monotonic() + retry_s
        pause_s, is_repeat = 0.1, False
        reached: set[int] = set()  # the nodes at which an attempt may have arrived
        while True:
            first = self._current
            nodes = [(first + step) % len(self._urls) for step in range(len(self._urls))]
            responsive = [node for node in nodes if self._avoid_until[node] <= time.monotonic()]
            for node in nodes if is_repeat or not responsive else responsive:
                try:
                    answer = read(*self._send(node, method, target, body, reached, headers or {}))
                    self._current = node
                    return answer
                except Error as error:
                    if _is_final(error):
                        raise
                    failure, is_repeat = error, True
            if time.monotonic() + pause_s > deadline:
                raise failure
            time.sleep(pause_s * random.uniform(0.5, 1))
            pause_s = min(pause_s * 2, 2)

    def _send(self, node: int, method: str, target: str, body: Callable[[bool], Any] | None, reached: set[int],
              headers: dict[str, str]) -> tuple[http.client.HTTPResponse, bytes]:
        url = self._urls[node]
        owner = (os.getpid(), node)  # a forked process must not share its parent's connection
        was_open = getattr(self._kept, "owner", None) == owner
        if not was_open:
            self.close()
            self._kept.connection = self.connect(url, self.timeout_s)
        content = body(bool(reached)) if body else None
        sent = {**({"Content-Type": "application/json"} if body else {}), **headers, **self.authorization()}
        if body and not isinstance(content, bytes):
            # Half of a surrogate pair has no UTF-8, so it becomes an escape of JSON.
            content = (content if isinstance(content, str) else _json(content)).encode(errors="backslashreplace")
        self._kept.owner = None
        try:
            self._kept.connection.request(method, url.path.rstrip("/") + target, content, sent)
            response = self._kept.connection.getresponse()
            answer = response.read()
        except (OSError, http.client.HTTPException) as error:
            self._kept.connection.close()
            if not isinstance(error, (ConnectionRefusedError, socket.gaierror)):
                reached.add(node)
            if was_open and isinstance(error, (ConnectionError, ssl.SSLError)):  # nodes close idle connections
                return self._send(node, method, target, body, reached, headers)
            if isinstance(error, (socket.timeout, TimeoutError)):
                self._avoid_until[node] = time.monotonic() + _AVOID_S
            raise Error("unreachable", f"{url.netloc}: {error!r}") from error
        reached.add(node)
        self._kept.owner = owner
        return response, answer


class Client:
    """The calls of a back end. Threads may share one client. A call that fails at one node is repeated at the others.

    nodes      the client addresses of some nodes, or of a load balancer
    secret     the text of an HS256 `secret_file`. The client signs its own tokens with it, and those of token()
    key_id     the `id` of that key
    audience   `auth.audience` of the cluster
    token      in place of `secret`: a token with `admin` on `*`, or a function that returns a valid one
    timeout_s  how long a node may be silent. events() allows at least 12 s, and 20 s in place of None
    retry_s    no further round of attempts begins after this time
    tls        for https with a certificate authority of your own
    """

    @_names_nearest_option
    def __init__(self, nodes: str | Iterable[str], *, secret: str | bytes | None = None, key_id: str | None = None,
                 audience: str = "inkmesh", token: str | Callable[[], str] | None = None, timeout_s: float = 20,
                 retry_s: float = 30, tls: ssl.SSLContext | None = None) -> None:
        _check("secret", secret is None or isinstance(secret, (str, bytes, bytearray)), "a string or bytes")
        _check("token", not inspect.iscoroutinefunction(token), "a string, or a function that is not async")
        self._secret = secret.strip().encode(errors="surrogateescape") if isinstance(secret, str) else secret and secret.strip()
        if self._secret is not None and len(self._secret) < 32:
            raise ValueError("the secret must have at least 32 bytes: pass the text of the file, not its name")
        self._key_id, self._audience, self._given_token = key_id, audience, token
        self._retry_s = _duration("retry_s", retry_s, 30, math.inf)
        silence_s = None if timeout_s is None else _duration("timeout_s", timeout_s, 20) or None
        self._nodes = _Nodes(nodes if isinstance(nodes, Iterable) and not isinstance(nodes, str) else [nodes], self._own_token, silence_s, tls)

    def close(self) -> None:
        """Closes the connection of this thread. A later call opens another one."""
        self._nodes.close()

    def _own_token(self) -> str | None:
        if self._given_token is None:
            return self.token("inkmesh:backend", channels={"*": "admin"}, ttl_s=600) if self._secret else None
        token: Any = self._given_token() if callable(self._given_token) else self._given_token
        text = (token.decode("latin-1") if isinstance(token, bytes) else token if isinstance(token, str) else str(token or "")).strip()
        _check("token", re.fullmatch(r"[\t -\xff]*", text), "one line of ASCII")  # the error of http.client would show it
        return text

    def token(self, sub: str | None = None, *, channels: dict[str, str] | None = None, rooms: dict[str, str] | None = None,
              ttl_s: float | None = None, **claims: Any) -> str:
        """Signs a token for a user or a link, valid for `ttl_s` or an hour.
        Rights are `read`, `write` and `admin`. Further claims: `name`, `color`, `jti`."""
        if self._secret is None:
            raise ValueError("token() needs a client with a secret")
        wanted: dict[str, Any] = {"sub": sub, "channels": channels, "rooms": rooms, "ttl_s": ttl_s, **claims}
        given = {name: value for name, value in wanted.items() if value is not None}
        _check_claims(given)
        now, valid_s = int(time.time()), _number(3600 if given.pop("ttl_s", "") == "" else ttl_s)
        _check("ttl_s", -now <= valid_s <= _YEAR_10000_S - now and abs(valid_s - now) >= _YEAR_S,
               "a number of seconds from now, not a point in time")

        def encoded(data: bytes) -> str:
            return base64.urlsafe_b64encode(data).rstrip(b"=").decode()

        parts: list[dict[str, Any]] = [
            {"alg": "HS256", "typ": "JWT", "kid": self._key_id},
            {"aud": self._audience, "iat": now, "exp": now + (valid_s if valid_s % 1 else int(valid_s)), **given}]
        signed = ".".join(encoded(_json({name: value for name, value in part.items() if value is not None}).encode())
                          for part in parts)
        token = f"{signed}.{encoded(hmac.digest(self._secret, signed.encode(), 'sha256'))}"
        if len(token) > _TOKEN_BYTES_MAX:
            raise ValueError(f"the token has {len(token)} bytes, but nodes accept {_TOKEN_BYTES_MAX}: grant a prefix such as team7:*")
        return token

    @_names_nearest_option
    def shapes(self, channel: str, *, partial: bool = False) -> dict[str, dict[str, Any]]:
        """The fields of a drawing's shapes by id, in the order of their creation. With `partial`, an incomplete read is no Error."""
        return {shape["id"]: shape["fields"] for shape in self._read_shapes(channel, "", _flag("partial", partial))["shapes"]}

    @_names_nearest_option
    def shape(self, channel: str, id: str, *, partial: bool = False) -> dict[str, Any] | None:
        """The fields of one shape, or None."""
        with _ignoring_missing():
            return self._read_shapes(channel, f"/{_part(id, 'an id')}", _flag("partial", partial))["fields"]
        return None

    def _read_shapes(self, channel: str, path: str, partial: bool) -> dict[str, Any]:
        target = f"/channels/{_part(channel)}/shapes{path}"
        return self._nodes.call("GET", target, self._retry_s, lambda *answer: _complete(_shapes_of(*answer), partial))

    def set_shape(self, channel: str, id: str, fields: dict[str, Any]) -> None:
        """Creates a shape, or makes it have exactly these fields."""
        with self.batch(channel) as step:
            step.set_shape(id, fields)

    @_names_nearest_option
    def update_shape(self, channel: str, id: str, fields: dict[str, Any], *, unset: Iterable[str] = ()) -> bool:
        """Changes some fields, and removes those in `unset`. Returns False if there is no such shape."""
        with _ignoring_missing():
            with self.batch(channel) as step:
                step.update_shape(id, fields, unset=unset)
            return True
        return False

    def delete_shape(self, channel: str, id: str) -> None:
        """Deletes a shape, if there is one."""
        with self.batch(channel) as step:
            step.delete_shape(id)

    @contextlib.contextmanager
    def batch(self, channel: str) -> Iterator[Step]:
        """`with mesh.batch(channel) as step:` makes up to 10,000 changes as one step, at the end of the block.
        If a shape to update is missing, it changes nothing and raises the Error `not_found`."""
        target, step = f"/channels/{_part(channel)}/shapes", Step()
        yield step
        self._nodes.call("POST", target, self._retry_s, _shapes_of, lambda _: f'{{"changes":[{",".join(step._changes)}]}}')

    @_names_nearest_option
    def signal(self, channel: str, data: Any, key: str | None = None) -> None:
        """Sends a signal to the channel's subscribers. It is never stored and may be lost. A later one with its `key` may replace it."""
        body = {"client": "backend", "data": data, "key": key}
        self._nodes.call("POST", f"/channels/{_part(channel)}/signals", self._retry_s, body=lambda _: body)

    @_names_nearest_option
    def upload(self, channel: str, blob: bytes, type: str | None = None) -> str:
        """Stores a file with the drawing, and returns its SHA-256 for download(). `type`: such as image/png."""
        _check("a file", isinstance(blob, (bytes, bytearray, memoryview)), "bytes")
        content, headers = bytes(blob), {"Content-Type": type or (blob.type if isinstance(blob, Blob) else Blob.type)}
        return self._nodes.call("POST", f"/channels/{_part(channel)}/files", self._retry_s, body=lambda _: content, headers=headers)["file"]

    def download(self, channel: str, hash: str) -> Blob:
        """The file with this SHA-256."""
        def read(response: http.client.HTTPResponse, body: bytes) -> Blob:
            if response.status != 200:
                _object_of(response, body)
            if hashlib.sha256(body).hexdigest() != hash:
                raise Error("bad_answer", "the bytes of the file have another hash")
            blob = Blob(body)
            blob.type = response.getheader("Content-Type", Blob.type)
            return blob

        return self._nodes.call("GET", f"/channels/{_part(channel)}/files/{_part(hash, 'a hash')}", self._retry_s, read)

    @_names_nearest_option
    def publish(self, channel: str, data: Any = _NOTHING, *, removes: dict[str, list[list[int]]] | None = None,
                replace: bool = True, client: str = "backend", op: int | None = None, retry: bool = False) -> dict[str, Any]:
        """Adds a stroke, and returns its ack. All attempts have the same op, so the stroke is drawn once.
        Without `op` it is random. To repeat a publish safely after an Error or a crash, pass your own, and `retry=True` with the repetition.
        With `data` and `removes` it is a new version of the removed shape, unless `replace` is False."""
        is_retry = _flag("retry", retry)
        if is_retry and op is None:
            raise ValueError("retry needs the op of the first attempt")
        stroke: dict[str, Any] = {"client": client, "op": secrets.randbelow(2**53 - 1) + 1 if op is None else op}
        if data is not _NOTHING:
            stroke["data"] = data
        if removes:
            stroke["removes"] = removes
            if data is not _NOTHING and _flag("replace", replace):
                stroke["replace"] = True

        def body(is_repeat: bool) -> dict[str, Any]:
            nonlocal is_retry
            is_retry = is_retry or is_repeat
            # With `retry` the node asks its peers for the op, so even an undeclared repetition is drawn once.
            return {**stroke, "retry": is_retry or op is not None}

        target = f"/channels/{_part(channel)}/strokes"
        ack = {**self._nodes.call("POST", target, self._retry_s, body=body), "op": stroke["op"]}
        if not ack.get("removed") or is_retry or op is None:
            return ack
        # A version of a permanently removed shape is `removed` too. Without `retry`, the node tells the two apart.
        if data is not _NOTHING and removes:
            return {**self._nodes.call("POST", target, self._retry_s, body=lambda _: stroke), "op": op}
        raise Error("op_reused", f"op {op} of this client was used for a stroke that was removed. "
                                 "Use a new op or client, or pass retry=True with a repetition", 409)

    @_names_nearest_option
    def history(self, channel: str, *, cursor: dict[str, int] | None = None, last: int | None = None, before: str | None = None,
                removed: bool = False, partial: bool = False) -> History:
        """All strokes of a drawing, or those after a cursor.

        last, before  as for page(). A cursor that is not None overrides `last`
        removed       with the removed strokes that nodes still keep
        partial       an incomplete read is no Error"""
        last = _whole("last", last, "a number of strokes")
        _check("before", before is None or before is False or isinstance(before, str), "the `before` of an earlier result")
        if cursor or isinstance(cursor, dict):  # the cursor of a channel that was empty is {}
            last = None
        return self._history(channel, self._retry_s, cursor or None, last, before, _flag("removed", removed), _flag("partial", partial))

    @_names_nearest_option
    def page(self, channel: str, *, last: int, before: str | None = None, partial: bool = False) -> History:
        """The newest `last` visible strokes in painting order, or those before the `before` of an earlier result.
        Only the newest come with a `cursor` and `version`."""
        _check("last", _whole("last", last, "a number of strokes") is not None, "a number of strokes")
        return self.history(channel, last=last, before=before, partial=partial)

    def _history(self, channel: str, retry_s: float, cursor: dict[str, int] | None = None, last: int | None = None,
                 before: str | None = None, removed: bool = False, partial: bool = False) -> History:
        def ask(**query: Any) -> dict[str, Any]:
            def read(response: http.client.HTTPResponse, body: bytes) -> dict[str, Any]:
                page = _object_of(response, body)
                if "version" not in page and "before" not in query:
                    raise Error("bad_answer", "the history has no version", response.status)
                return _complete(page, page["more"] or partial)

            return self._nodes.call("GET", _target(f"/channels/{_part(channel)}/strokes", **query), retry_s, read)

        wanted = None if removed else last  # visible strokes
        _check("before", not before or wanted is not None, "passed with last, and without a cursor or removed")
        mode = {"removed": 1} if removed else {} if last is None else {"plain": 1}
        page = ({"strokes": [], "cursor": {}, "version": "", "complete": True, "before": before} if before
                else ask(cursor=cursor, last=last and min(last, _LAST_MAX), **mode))
        strokes = page["strokes"]
        while wanted and len(strokes) < wanted and page.get("before"):
            earlier = ask(last=min(wanted - len(strokes), _LAST_MAX), before=page["before"])
            strokes[:0] = earlier["strokes"]
            page.update(before=earlier["before"], complete=earlier["complete"] and page["complete"])
        while page.get("more"):
            page = ask(cursor=page["cursor"], **mode)
            strokes += page["strokes"]
        return History(strokes, page["cursor"], page["version"], page["complete"], page.get("before"))

    @_names_nearest_option
    def events(self, channel: str, *, cursor: dict[str, int] | None = None, since: datetime.datetime | int | None = None,
               last: int | None = None, live: bool = False, stop: threading.Event | None = None) -> Generator[Event, None, None]:
        """Follows a channel: its stored strokes, an Event without a stroke, and then new strokes. Each entry of the log comes once, in
        the order of its origin, also across reconnects to other nodes. The Event without a stroke comes again after a reconnect, and
        when `complete` turns true. The first next() connects, and close() disconnects.

        cursor  continues after an Event or a History. Unless it is None, it overrides since, last and live
        since   starts at this datetime, or at this `ts` in microseconds since 1970
        last    starts at this number of the newest strokes that are not removed, up to 10,000. Removed ones can still follow
        live    starts with new strokes
        stop    set it, from any thread, to end the generator. That takes up to 8 s, or `timeout_s` at a silent node

        Raises Error if the channel is deleted, if the nodes refuse the call or its cursor, or if none has served it for `retry_s`."""
        _check("stop", not stop or hasattr(stop, "is_set"), "a threading.Event")
        since_us = round(since.timestamp() * 1e6) if isinstance(since, datetime.datetime) else since
        start: dict[str, Any] = {"since": _whole("since", since_us, "a datetime or microseconds since 1970"),
                                 "last": _whole("last", last, "a number of strokes"), "live": 1 if _flag("live", live) else None}
        if sum(value is not None for value in start.values()) > 1:
            raise ValueError("events() takes only one of since, last and live")
        if cursor or isinstance(cursor, dict):  # the cursor of a channel that was empty is {}
            start = {"cursor": dict(cursor) if isinstance(cursor, dict) else cursor}
        return _Stream(self._nodes, f"/channels/{_part(channel)}/events", start, stop or threading.Event()).run(self._retry_s)

    @_names_nearest_option
    def document(self, room: str, *, version: str | None = None, partial: bool = False) -> Document:
        """A document of Yjs. `version`: that of the caller's copy. With `partial`, an incomplete read is no Error."""
        # Also as an ETag. Any other version, such as that of the caller's own record, differs from the document's.
        ours = re.fullmatch(r'(?:W/)?"?(\w+)"?', f"{version or ''}", re.ASCII)
        return self._document(room, ours[1] if ours else None, _flag("partial", partial), self._retry_s)

    def _document(self, room: str | bytes, version: str | None, partial: bool, retry_s: float) -> Document:
        def read(response: http.client.HTTPResponse, body: bytes) -> Document:
            if response.status not in (200, 304):
                _object_of(response, body)
            tag = re.fullmatch(r'(?:W/)?"(\w+)"', response.getheader("ETag", ""))
            complete = response.getheader("Inkmesh-Complete")
            if not tag or not complete:
                raise Error("bad_answer", "the document has no ETag or Inkmesh-Complete", response.status)
            update = body if response.status == 200 else None
            return Document(**_complete({"update": update, "version": tag[1], "complete": complete == "true"}, partial))

        headers = {"If-None-Match": f'W/"{version}"'} if version else {}
        return self._nodes.call("GET", f"/documents/{_part(room)}", retry_s, read, headers=headers)

    @_names_nearest_option
    def channels(self, prefix: str = "") -> Iterator[dict[str, Any]]:
        """All drawings, by name: {id, channel, version, ts, size}."""
        return self._list("/channels", prefix, self._retry_s)

    @_names_nearest_option
    def documents(self, prefix: str = "") -> Iterator[dict[str, Any]]:
        """All documents: {id, channel, room, version, ts, size}. `room` is None for a name that is too long or not UTF-8."""
        return self._list("/documents", prefix, self._retry_s)

    def _list(self, path: str, prefix: str, retry_s: float) -> Iterator[dict[str, Any]]:
        page: dict[str, Any] = {"more": True, "after": None}
        while page["more"]:
            target = _target(path, prefix=_name("prefix", prefix or ""), after=page["after"])
            page = self._nodes.call("GET", target, retry_s, lambda *answer: _complete(_object_of(*answer)))
            yield from page["entries"]

    @_names_nearest_option
    def connections(self, *, channel: str | None = None, room: str | None = None, user: str | None = None) -> dict[str, Any]:
        """{connections, total, complete}, with up to 200 connections."""
        given = {"channel": channel, "room": room, "user": user}
        filters = {name: _name(name, value) for name, value in given.items() if value is not None and value is not False}
        for name, value in filters.items():
            _check(name, value, "a string that is not empty")  # it would list everybody
        return self._nodes.call("GET", _target("/connections", **filters), self._retry_s)

    @_names_nearest_option
    def revoke(self, *, sub: str | None = None, jti: str | None = None, until: datetime.datetime | float | None = None,
               before: datetime.datetime | float | None = None) -> dict[str, Any]:
        """Ends the tokens of a user, or those with an id, that were issued before `before`: a datetime, or seconds since 1970.
        A datetime without a time zone is local time. A revocation never ends, and `until` has no effect.

        `iat` has whole seconds. So without `before` it is the next whole second, and the call returns when that has begun: all
        earlier tokens are revoked, and new ones are valid."""
        if (sub is None) == (jti is None):
            raise ValueError("revoke() needs either sub or jti")
        next_second = int(time.time()) + 1
        body = {"jti" if sub is None else "sub": jti if sub is None else sub,
                "before": _rfc3339("before", next_second if before is None else before)}
        if until is not None:
            body["until"] = _rfc3339("until", until)
        answer = self._nodes.call("POST", "/revocations", self._retry_s, body=lambda _: body)
        while before is None and (left_s := next_second - time.time()) > 0:
            time.sleep(left_s)
        return answer

    @_names_nearest_option
    def delete_channel(self, channel: str | None = None, *, room: str | None = None) -> None:
        """Deletes a drawing or a document permanently. Its name can never be used again."""
        if (channel is None) == (room is None):
            raise ValueError("delete_channel() needs either a channel or a room")
        target = f"/documents/{_part(room or '')}" if channel is None else f"/channels/{_part(channel)}"
        self._nodes.call("DELETE", target, self._retry_s)

    @_names_nearest_option
    def freeze(self, channel: str | None = None, *, room: str | None = None) -> None:
        """Freezes a drawing or a document: until unfreeze(), only callers with `admin` on it change it."""
        self._post("freeze", channel, room)

    @_names_nearest_option
    def unfreeze(self, channel: str | None = None, *, room: str | None = None) -> None:
        """Ends freeze(). The changes that have waited in clients are stored then."""
        self._post("unfreeze", channel, room)

    def _post(self, action: str, channel: str | None, room: str | None) -> None:
        if bool(channel) == bool(room):
            raise ValueError(f"{action}() needs either a channel or a room")
        self._nodes.call("POST", f"/channels/{_part(channel or channel_of_room(room or ''))}/{action}", self._retry_s)

    @_names_nearest_option
    def follow(self, store: Store, *, prefix: str = "", feed: bool = True, from_now: bool = False, until_idle: bool = False,
               every_s: float = 1, stop: threading.Event | None = None, room_of: Callable[[str], str | None] | None = None,
               on_error: Callable[[Exception, Row | None], None] | None = None) -> None:
        """Keeps a store equal to the cluster. The process may be killed at any moment.

        prefix      only channels and rooms that begin so
        feed        False: only does the work that add_changes() has stored, for example in a receiver of webhooks
        from_now    a new store skips what has changed before the call. A store with a cursor continues from there
        until_idle  returns when the store has all that was acknowledged before the call, and no work is left
        every_s     the pause while there is nothing to do
        stop        set it to make the call return
        room_of     returns the room for a channel_of_room() whose name is too long for the feed
        on_error    is told of each failure that will be tried again, and of each unknown room. By default they are logged

        Raises Error if the nodes refuse the feed, for example for a wrong token."""
        _check("store", hasattr(store, "save") and not any(map(inspect.iscoroutinefunction, [store.save, getattr(store, "remove", None)])),
               "a Store whose save() and remove() are not async")
        _check("stop", not stop or (hasattr(stop, "is_set") and _callback("stop.wait", getattr(stop, "wait", None))), "a threading.Event")
        reader = _Reader(self, store, _name("prefix", prefix or ""), _callback("room_of", room_of),
                         _callback("on_error", on_error) or _log_failure, stop or threading.Event())
        reader.run(_flag("feed", feed), _flag("from_now", from_now), _flag("until_idle", until_idle), _duration("every_s", every_s, 1))


# ---- the events of a channel ----------------------------------------------------------------------------------------------


class _Stream:
    """One call of events(), with a connection of its own.

    A proxy that holds responses back looks like a frozen node. So each timeout switches to long polling, which works in both cases.
    So does any failure after more silence than a poll has, because the proxy's own timeout may be the shorter one.
    A poll whose first events arrive well before its end shows that nothing is held back, and switches to a stream again."""

    def __init__(self, nodes: _Nodes, path: str, start: dict[str, Any], stop: threading.Event) -> None:
        self._nodes, self._path, self._stop = nodes, path, stop
        self._start = start  # the query of the next request. It has only the cursor once a node has named one
        self._complete: bool | None = None  # None: not caught up since the last failure
        self._polls = False
        self._asked_at = 0.0  # when the latest wait for the node began
        self._was_served = False  # the current connection has brought a stroke or `live`

    def run(self, retry_s: float) -> Generator[Event, None, None]:
        urls = self._nodes.in_turn()
        deadline = time.monotonic() + retry_s
        failures, was_unauthorized = 0, False  # since a node last served the stream
        for url in itertools.cycle(urls):
            polled, self._complete, self._was_served = self._polls, None, False
            try:
                yield from self._follow(url)
                return
            except Error as error:
                if self._stop.is_set():
                    return
                self._polls = self._polls or time.monotonic() - self._asked_at > _POLL_S
                if self._was_served:
                    deadline, failures, was_unauthorized = time.monotonic() + retry_s, 0, False
                elif polled or not self._polls:  # the first timeout does not count, so that a poll is always tried
                    failures += 1
                if error.code == "unauthorized" and not was_unauthorized:
                    was_unauthorized = True  # the next request has a new token
                elif _is_final(error) or (failures >= len(urls) and time.monotonic() >= deadline):
                    raise
                _log.info("%s continues at the next node after %s", self._path, error)
            self._pause(failures // len(urls))

    def _pause(self, rounds: int) -> None:
        time.sleep(min(0.1 * 2 ** min(rounds, 5), 2) * random.uniform(0.5, 1))

    def _follow(self, url: urllib.parse.SplitResult) -> Iterator[Event]:
        """Reads from one node until it fails, which raises Error, or until `stop` is set."""
        with contextlib.closing(self._nodes.connect(url, max(self._nodes.timeout_s or 20, _STREAM_SILENCE_S))) as connection:
            while not self._stop.is_set():
                is_poll, is_answered = self._polls, False
                target = url.path.rstrip("/") + _target(self._path, **self._start, once=1 if is_poll else None)
                with contextlib.closing(self._messages(connection, target, self._nodes.authorization())) as messages:
                    for message in messages:
                        is_answered = is_answered or message.get("type") in ("stroke", "strokes", "live")
                        self._was_served = self._was_served or is_answered
                        for event in self._take(message):
                            if self._stop.is_set():
                                return
                            yield event
                if not (is_poll and is_answered):
                    raise Error("unreachable", f"{url.netloc}: the stream has ended")
                self._pause(0)

    def _messages(self, connection: http.client.HTTPConnection, target: str,
                  headers: dict[str, str]) -> Generator[dict[str, Any], None, None]:
        """Those of one response. An event counts only once its blank line has arrived."""
        self._asked_at = time.monotonic()
        try:
            connection.request("GET", target, headers={"Accept": "text/event-stream", **headers})
            with connection.getresponse() as response:
                _check_stream(response)
                data, has_begun = b"", False
                while not self._stop.is_set():
                    if has_begun:
                        self._asked_at = time.monotonic()
                    line = response.readline(_LINE_BYTES_MAX)
                    if has_begun and time.monotonic() - self._asked_at > _POLL_WAIT_S:
                        self._polls = False
                    if len(line) >= _LINE_BYTES_MAX:  # readline() can exceed its limit by one buffer
                        raise Error("bad_answer", f"a line of the stream has more than {_LINE_BYTES_MAX} bytes", response.status)
                    if not line:
                        return
                    if line.startswith(b"data:"):
                        data = line[len(b"data:"):]
                    elif data and line in (b"\n", b"\r\n"):
                        yield _object_of(response, data)
                        data, has_begun = b"", True
        except (OSError, http.client.HTTPException) as error:
            self._polls = self._polls or isinstance(error, (socket.timeout, TimeoutError))
            raise Error("unreachable", f"{connection.host}:{connection.port}: {error!r}") from error

    def _take(self, message: dict[str, Any]) -> Iterator[Event]:
        kind = message.pop("type", None)
        if kind == "subscribed":
            asked = self._start.get("cursor", {})
            if message.get("mode") == "full" and any((asked if isinstance(asked, dict) else json.loads(asked)).values()):
                raise Error("bad_message", "the cursor belongs to another channel, or has strokes that the cluster has lost. "
                            "Discard what you have read, and start again without it", 400)
            self._start = {"cursor": message["cursor"]}
        elif kind in ("stroke", "strokes"):
            del message["channel"]
            for stroke in message["strokes"] if kind == "strokes" else [message]:
                self._start["cursor"][stroke["origin"]] = stroke["seq"]
                yield Event(stroke, dict(self._start["cursor"]), bool(self._complete))
        elif kind == "live" and self._complete not in (True, message["complete"]):  # with distant zones, each poll begins incomplete
            self._complete = message["complete"]
            yield Event(None, dict(self._start["cursor"]), message["complete"])
        elif kind == "deleted":
            raise Error("deleted", "the channel was deleted", 410)
        elif kind == "goaway":
            raise Error("unavailable", "the node is stopping or has a health problem", 503)
        elif kind == "error":
            raise Error(message["code"], message["message"], _STATUS_OF_CODE.get(message["code"], 503))


def _check_stream(response: http.client.HTTPResponse) -> None:
    if response.status != 200:
        _object_of(response, response.read(_LINE_BYTES_MAX))
    if response.headers.get_content_type() != "text/event-stream":
        raise Error("bad_answer", f"the answer with status {response.status} is not an event stream", response.status)


# ---- the reader of the feed -----------------------------------------------------------------------------------------------


@dataclasses.dataclass
class Row:
    """What a reader knows of one drawing or document."""

    key: str  # the feed's id, with "-doc" behind it for a document: a drawing can have the same id
    channel: str = ""  # empty if only the deletion is known
    room: str | None = None  # of a document, if the feed has its name
    version: str | None = None  # of the last read. None: the application has no copy
    listed: int = 0  # counts the entries that were taken as work
    done: int = 0  # `listed` as it was before the last read. Work is left while it is lower
    deleted: bool = False  # until the next reset

    @property
    def is_document(self) -> bool:
        return self.key.endswith(_DOCUMENT_KEY)


class Store(Protocol):
    """The database of a reader. All other methods are called within transaction()."""

    def transaction(self) -> ContextManager[Any]:
        """Commits at its end, rolls back after an exception, and excludes other transactions of the store."""

    def get_state(self) -> str | None:
        """The text of the last put_state()."""

    def put_state(self, state: str) -> None:
        """Keeps a text with the cursor."""

    def get(self, key: str) -> Row | None:
        """The row with this key."""

    def put(self, row: Row) -> None:
        """Adds or replaces a row."""

    def rows(self, after: str, limit: int, only_work: bool) -> list[Row]:
        """The first rows with a key above `after`, by key. `only_work`: those with done < listed."""

    def save(self, row: Row, content: History | Document) -> None:
        """Adds or replaces the application's copy."""

    def remove(self, row: Row) -> None:
        """Removes the application's copy."""


class SqliteStore:
    """A Store in a file that threads and processes may share. A subclass adds save() and remove(), which write to `db` and do
    not commit. `schema`: SQL for the application's tables, which runs at each start."""

    def __init__(self, path: str | os.PathLike[str], schema: str = "") -> None:
        import sqlite3  # some builds of Python lack it, and only this class needs it

        self._lock = threading.Lock()
        self.db = sqlite3.connect(path, timeout=60, isolation_level=None, check_same_thread=False)
        self.db.executescript("""
            PRAGMA journal_mode = WAL;
            CREATE TABLE IF NOT EXISTS inkmesh_state (one INTEGER PRIMARY KEY, state TEXT);
            CREATE TABLE IF NOT EXISTS inkmesh_rows (
                key TEXT PRIMARY KEY, channel TEXT, room TEXT, version TEXT, listed INTEGER, done INTEGER, deleted INTEGER);
            CREATE INDEX IF NOT EXISTS inkmesh_work ON inkmesh_rows (key) WHERE done < listed;
        """ + schema)

    @contextlib.contextmanager
    def transaction(self) -> Iterator[None]:
        with self._lock, self.db:
            self.db.execute("BEGIN IMMEDIATE")
            yield

    def get_state(self) -> str | None:
        return self.db.execute("SELECT max(state) FROM inkmesh_state").fetchone()[0]

    def put_state(self, state: str) -> None:
        self.db.execute("REPLACE INTO inkmesh_state VALUES (1, ?)", (state,))

    def get(self, key: str) -> Row | None:
        return next(iter(self._select("key = ?", key)), None)

    def put(self, row: Row) -> None:
        self.db.execute("REPLACE INTO inkmesh_rows VALUES (?, ?, ?, ?, ?, ?, ?)", dataclasses.astuple(row))

    def rows(self, after: str, limit: int, only_work: bool) -> list[Row]:
        return self._select(f"{'done < listed AND' if only_work else ''} key > ? ORDER BY key LIMIT ?", after, limit)

    def _select(self, condition: str, *values: Any) -> list[Row]:
        return [Row(key, channel, room, version, listed, done, bool(deleted)) for key, channel, room, version, listed, done, deleted
                in self.db.execute(f"SELECT * FROM inkmesh_rows WHERE {condition}", values)]


@_names_nearest_option
def add_changes(store: Store, changes: Iterable[dict[str, Any]], *, reset: bool = False) -> None:
    """Stores entries, such as those of a webhook, as work for follow(). `reset`: also has it compare all rows with the lists."""
    entries = list(changes)
    for entry in entries:
        _check("changes", hasattr(entry, "get") and entry.get("id") and (_flag("deleted", entry.get("deleted")) or entry.get("channel")),
               "a list of entries, each with id, and with deleted or channel")
    with store.transaction():
        _add(store, entries, _flag("reset", reset))


def _state_of(store: Store) -> dict[str, Any]:
    """`resets` and `compared` are for the comparison with the lists what `listed` and `done` are for a row."""
    return {"cursor": None, "prefix": "", "resets": 0, "compared": 0, **json.loads(store.get_state() or "{}")}


def _key_of(entry: dict[str, Any]) -> str:
    # Models of a webhook's body often give drawings a room of None.
    return entry["id"] + (_DOCUMENT_KEY if "room" in entry and entry["channel"].startswith("yjs:") else "")


def _named(row: Row, entry: dict[str, Any]) -> Row:
    return dataclasses.replace(row, channel=entry["channel"], room=entry.get("room"))


def _add(store: Store, changes: Iterable[dict[str, Any]], reset: bool, **position: Any) -> None:
    for entry in changes:
        if _flag("deleted", entry.get("deleted")):
            for key in (entry["id"], entry["id"] + _DOCUMENT_KEY):
                row = store.get(key) or Row(key)
                if not row.deleted:
                    store.put(dataclasses.replace(row, deleted=True, listed=row.listed + 1 if row.channel else 0))
            continue
        row = _named(store.get(_key_of(entry)) or Row(_key_of(entry)), entry)
        # While work is left, a read may be under way that will replace the row's version. So no entry is skipped then.
        if not row.deleted and (row.done < row.listed or not entry.get("version") or row.version != entry["version"]):
            store.put(dataclasses.replace(row, listed=row.listed + 1))
    state = _state_of(store)
    changed = {**state, **position, "resets": state["resets"] + reset}
    if changed != state:
        store.put_state(_json(changed))


def _log_failure(error: Exception, row: Row | None) -> None:
    _log.warning("%s: %r", f"could not copy {row.channel}" if row else "could not read the feed or the lists", error,
                 exc_info=None if isinstance(error, Error) else error)


class _Reader:
    """One call of follow(). Each request gets one round of attempts, so that a failure delays the other work only briefly."""

    def __init__(self, client: Client, store: Store, prefix: str, room_of: Callable[[str], str | None] | None,
                 on_error: Callable[[Exception, Row | None], None], stop: threading.Event) -> None:
        self._client, self._store, self._prefix = client, store, prefix
        self._room_of, self._on_error, self._stop = room_of, on_error, stop
        self._after = ""  # where the pass over the work goes on
        self._failed: dict[str, tuple[float, float]] = {}  # for rows with work: the last pause, and its end
        self._seen: set[str] = set()  # the keys of _failed that still had work in this pass

    def run(self, feed: bool, from_now: bool, until_idle: bool, every_s: float) -> None:
        while not self._stop.is_set():
            more, is_current = False, False
            try:
                more, complete = self._take_page(from_now) if feed else (False, True)
                if not more:
                    self._compare()
                    is_current = complete
            except Error as error:
                if error.status in (400, 401, 403) and error.code != "bad_answer":
                    raise
                self._on_error(error, None)
            if self._work() or more:
                continue
            if until_idle and is_current and not self._rows("", True):
                return
            self._stop.wait(every_s)

    def _rows(self, after: str, only_work: bool) -> list[Row]:
        with self._store.transaction():
            return self._store.rows(after, _ROWS_AT_ONCE, only_work)

    def _take_page(self, from_now: bool) -> tuple[bool, bool]:
        with self._store.transaction():
            state = _state_of(self._store)
        cursor = state["cursor"] if state["prefix"] == self._prefix else None  # it has passed the entries of other prefixes
        if cursor is None and from_now:
            cursor = "now"
        page = self._client._nodes.call("GET", _target("/changes", cursor=cursor, prefix=self._prefix), 0)
        with self._store.transaction():
            _add(self._store, page["changes"], page.get("reset", False), cursor=page["cursor"], prefix=self._prefix)
        if not page["complete"]:
            self._client._nodes.next()  # this node may be cut off
        return page["more"], page["complete"]

    def _compare(self) -> None:
        """After a reset the store may have strokes and deletions that the cluster has lost. So rows that differ from the lists are
        read again, and deletions are forgotten: one that still holds makes the next read fail with 410."""
        with self._store.transaction():
            state = _state_of(self._store)
        if state["compared"] == state["resets"]:
            return
        can_be_channel = re.fullmatch(r"[\w.:-]*", self._prefix, re.ASCII)
        entries = {_key_of(entry): entry for path in ["/documents"] + ["/channels"] * bool(can_be_channel)
                   for entry in self._client._list(path, self._prefix, 0)}
        after = ""
        while True:
            with self._store.transaction():
                rows = self._store.rows(after, _ROWS_AT_ONCE, False)
                for row in rows:
                    entry = entries.get(row.key)
                    differs = row.version != (entry["version"] if entry else None)
                    if differs or row.deleted:
                        known = _named(row, entry) if entry else row
                        self._store.put(dataclasses.replace(known, listed=row.listed + differs, deleted=False))
                if not rows:
                    self._store.put_state(_json({**_state_of(self._store), "compared": state["resets"]}))
                    return
            after = rows[-1].key

    def _work(self) -> bool:
        """Goes on with the pass over all rows with work. True: it was interrupted."""
        deadline = time.monotonic() + _WORK_SLICE_S
        while rows := self._rows(self._after, True):
            for row in rows:
                if self._stop.is_set() or time.monotonic() > deadline:
                    return True
                self._after = row.key
                self._try(row)
        self._failed = {key: self._failed[key] for key in self._seen}
        self._after, self._seen = "", set()
        return False

    def _try(self, row: Row) -> None:
        task = f"{row.key} {row.deleted}"  # a deletion does not wait for the pause after a failed read
        pause_s, retry_at = self._failed.get(task, (0.5, 0))
        if time.monotonic() >= retry_at:
            try:
                self._copy(row)
                return
            except Exception as error:  # also of the application's save(): one drawing must not stop the others
                pause_s = min(pause_s * 2, _PAUSE_MAX_S)
                self._failed[task] = (pause_s, time.monotonic() + pause_s)
                self._on_error(error, row)
        self._seen.add(task)

    def _copy(self, before: Row) -> None:
        content, deleted = None, False
        try:
            content = None if before.deleted else self._read(before)
        except Error as error:
            if error.code == "unknown_room":
                self._on_error(error, before)
            elif error.status == 410 and error.code != "bad_answer":
                deleted = True
            else:
                raise
        with self._store.transaction():
            row = self._store.get(before.key)
            # Meanwhile another process may have read it, or forgotten its deletion.
            if row is None or row.done != before.done or (before.deleted and not row.deleted):
                return
            row.deleted = row.deleted or deleted
            if row.deleted or (content and content.version == _EMPTY_VERSION):
                if row.version is not None:
                    self._store.remove(row)
                row.version = None
            elif content and content.version != row.version:
                row.version = content.version
                self._store.save(row, content)
            row.done = row.listed if row.deleted else before.listed
            self._store.put(row)

    def _read(self, row: Row) -> History | Document:
        if not row.is_document:
            return self._client._history(row.channel, 0)
        room: str | bytes | None = row.room
        if room is None and not row.channel.startswith("yjs:::"):  # the name is not UTF-8
            room = urllib.parse.unquote_to_bytes(row.channel[len("yjs:"):].replace(":", "%"))
        elif room is None and self._room_of:
            room = self._room_of(row.channel)
        if room is None:
            raise Error("unknown_room", "the room's name is too long for the feed, so it is left out: pass room_of to follow()")
        return self._client._document(room, row.version, False, 0)
