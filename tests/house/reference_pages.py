"""Makes the manual's generated pages: from the program's own output, or from the tables in its source."""

import os
import re
import subprocess
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

ROOT = Path(__file__).resolve().parents[2]
REWRITE = 'python3 tests/house/reference_test.py --write'


def read(path: str) -> str:
    return (ROOT / path).read_text(encoding='utf-8')


def output_of(*arguments: str) -> str:
    program = os.environ.get('INKMESH_BIN') or str(ROOT / 'build/release/inkmesh')
    return subprocess.run([program, *arguments], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True).stdout


def page(title: str, source: str, *blocks: str) -> str:
    return '\n\n'.join([f'# {title}', f'<!-- Generated from {source} by: {REWRITE} -->', *blocks]) + '\n'


def table(head: tuple[str, ...], rows: list[tuple[str, ...]]) -> str:
    return '\n'.join('| ' + ' | '.join(row) + ' |' for row in [head, ('---',) * len(head), *rows]).replace('|  |', '| |')


# ---- commands ----

def fenced(text: str) -> str:
    return '```text\n' + re.sub(r' +$', '', text.strip('\n'), flags=re.M) + '\n```'


def commands_page() -> str:
    listing, _, rules = output_of('--help').partition('\nCommands:\n')[2].partition('\n\n')
    commands = re.findall(r'^  (\S+) +(.*)', listing, re.M)
    sections = []
    for name, _ in commands:
        summary, _, details = output_of('help', name).partition('\n')
        sections += [f'## inkmesh {name}', f'{summary}.', fenced(details)]
    return page('Commands', "the program's help",
                'These are the texts of `inkmesh help COMMAND`. [Give a command an address](../operating/operations.md#give-a-command-an-address)\n'
                'has the rules for URLs.',
                table(('command', 'purpose'), [(f'[`{name}`](#inkmesh-{name})', summary) for name, summary in commands]),
                '## Channels and exit codes', fenced(rules.partition('\n')[2]), *sections)


# ---- settings ----

# The program lists the keys that it knows wherever it finds the unknown key zz.
PROBE = """zz: 1
nodes: [{id: ws1, client: {zz: 1}, zz: 1}]
storage: {zz: 1}
limits: {zz: 1}
tls: {zz: 1}
auth: {zz: 1, sign_in: {zz: 1}, revoked: [{zz: 1}], keys: [{id: a, algorithm: HS256, zz: 1}, {id: b, algorithm: ES256, zz: 1}]}
keep: [{zz: 1}]
size_limits: [{zz: 1}]
documents: [{zz: 1}]
webhooks: [{zz: 1}]
"""
# The sections of configuration.md whose headings do not have their keys.
HEADING_OF_KEY = {'ack_zones': 'replicas and ack'}
UNITS = {'TiB': 1 << 40, 'GiB': 1 << 30, 'MiB': 1 << 20, 'KiB': 1 << 10}


def setting_keys() -> list[str]:
    """Each key with its path, as `keep[].days`, in the order of the program's lists."""
    with tempfile.NamedTemporaryFile('w', suffix='.yaml') as file:
        file.write(PROBE)
        file.flush()
        lists = re.findall(r': ([\w.[\]]*)zz: unknown key; expected one of (.*)', output_of('check', file.name))
    return list(dict.fromkeys(re.sub(r'\d+', '', place) + key for place, keys in lists for key in keys.split(', ')))


def number_of(expression: str) -> int:
    digits, _, unit = expression.replace("'", '').partition(' * k')
    return int(digits) * (UNITS[unit] if unit else 1)


def numeric_settings() -> dict[str, tuple[str, str]]:
    """The default and the range of each key in numeric_settings.h."""
    found = {}
    storage, limits = read('include/inkmesh/numeric_settings.h').split('#define INKMESH_LIMIT_SETTINGS')
    for section, rows in (('storage', storage), ('limits', limits)):
        for key, unit, values in re.findall(r'^  SETTING\(\w+, \w+, "(\w+)", (\w+), (.*)\)', rows, re.M):
            standard, lowest, highest = map(number_of, values.split(', '))
            found[f'{section}.{key}'] = ('chosen by the node' if standard < lowest else text_of(standard, unit),
                                         f'{text_of(lowest, unit)} to {text_of(highest, unit)}')
    return found


def text_of(number: int, unit: str) -> str:
    if unit == 'count':
        return f'{number:,}'
    return next((f'{number // size}{name}' for name, size in UNITS.items() if number % size == 0), f'{number}B')


def heading_of(key: str) -> str:
    """The heading of configuration.md under which a key is explained."""
    top = re.split(r'[.[]', key)[0]
    for heading in re.findall(r'^## (.*)', read('docs/reference/configuration.md'), re.M):
        if heading == HEADING_OF_KEY.get(top) or top in re.split(r', | and ', heading):
            return heading
    raise LookupError(f'docs/reference/configuration.md has no heading for the key {top}: add one, or add the key to HEADING_OF_KEY')


def settings_page() -> str:
    numbers = numeric_settings()
    groups: dict[str, list[str]] = {}
    keys = setting_keys()
    for key in keys:
        group = groups.setdefault(heading_of(key), [])
        if not any(other.startswith((f'{key}.', f'{key}[')) for other in keys) or key == 'nodes[].client':
            group.append(key)
    sections = []
    for heading, group in groups.items():
        anchor = heading.replace(',', '').replace(' ', '-')
        sections.append(f'## [{heading}](configuration.md#{anchor})')
        if plain := sorted(f'- `{key}`' for key in group if key not in numbers):
            sections.append('\n'.join(plain))
        if rows := [(f'`{key}`', *numbers[key]) for key in group if key in numbers]:
            sections.append(table(('key', 'default', 'range'), list(rows)))
    return page('Index of settings', "the program's parser and include/inkmesh/numeric_settings.h",
                'These are all keys that `cluster.yaml` may have. `[]` stands for each entry of a list. Each heading leads to their explanation in\n'
                '[Configuration](configuration.md), which also lists [the changes that need a restart](configuration.md#what-a-reload-applies).', *sections)


# ---- metrics ----

METRICS_SOURCE = 'src/node/status/metrics.cpp'
METRIC_TABLES = {'INKMESH_CORE_METRICS': 'include/inkmesh/core_status.h', 'INKMESH_SERVER_METRICS': 'src/server/server_stats.h'}
# The title for each function of metrics.cpp whose name does not give a good one.
METRIC_TITLES = {'add_mesh': 'Links between nodes', 'add_documents': 'Yjs documents', 'add_backup': 'Backups', 'add_disk_state': 'Disk',
                 'metrics_text': 'Revocations'}
TEXT = r'((?:"(?:[^"\\]|\\.)*"\s*)+)'  # adjacent string literals
METRIC_CALL = re.compile(rf'(text\.)?\b(gauge|counter|histogram|family|each_peer|add)\(\s*"(\w+)",\s*(?:"(gauge|counter)",\s*)?{TEXT}')


class Metric(NamedTuple):
    name: str
    kind: str
    labels: list[str]
    help: str


def joined(literals: str) -> str:
    return ''.join(re.findall(r'"((?:[^"\\]|\\.)*)"', literals)).replace('\\"', '"')


def metrics_in(function: str) -> Iterator[Metric]:
    for macro, path in METRIC_TABLES.items():
        for name, text in re.findall(rf'METRIC\(\w+,\s*"(\w+)",\s*{TEXT}', read(path).replace('\\\n', '')) if macro in function else []:
            yield Metric(name, 'counter' if name.endswith('_total') else 'gauge', [], joined(text))
    for constant, name in re.findall(r'string_view (k\w+) = ("\w+");', function):
        function = function.replace(f'{constant},', f'{name},')
    calls = list(METRIC_CALL.finditer(function))
    for call, end in zip(calls, [call.start() for call in calls[1:]] + [len(function)]):
        is_direct, method, name, kind, text = call.groups()
        # A function's own lambda adds the labels before its first call. Those of a family follow it.
        code = function[call.end():end] if is_direct else function[:calls[0].start()]
        labels = ['peer'] if method == 'each_peer' or 'each_peer(name' in code else re.findall(r'(\w+)=(?:\\"|";)', code)
        yield Metric(name, kind or method, labels, joined(text))


def metric_groups() -> dict[str, list[Metric]]:
    functions = re.findall(r'^\S+ (add_\w+|metrics_text)\((.*?)^}', read(METRICS_SOURCE), re.M | re.S)
    return {METRIC_TITLES.get(name) or name[4:].replace('_', ' ').capitalize(): list(metrics_in(body)) for name, body in functions}


def metrics_page() -> str:
    sections = []
    for title, metrics in metric_groups().items():
        rows = [(f'`{one.name}`' + (' by `' + '`, `'.join(one.labels) + '`' if one.labels else ''), one.kind, one.help) for one in metrics]
        sections += [f'## {title}', table(('metric', 'type', 'meaning'), list(rows))] if rows else []
    return page('Metrics', METRICS_SOURCE,
                "`GET /metrics` has these in Prometheus' text format. Each name begins with `inkmesh_`, as in `inkmesh_ready`. A metric is absent while it\n"
                'does not apply, such as those of webhooks at a node without any. [Set up alerts](../operating/alerts.md) says which to watch.', *sections)


# ---- HTTP routes ----

ROUTES_SOURCE = 'src/wiring/routes.cpp'
ROUTE_TITLES = {'documents': 'Yjs documents', 'websockets': 'WebSockets'}
RIGHTS = {
    'kAnyone': 'none',
    'on_channel': '`{}` on the channel',
    'on_room': '`{}` on the room',
    'on_channel_or_room': '`{}` on the channel or its room',
    'on_all': '`{}` on `*`',
    'kListing': '[`admin` on `*`](../apps/back_ends.md#who-may-call)',
    'signed_in': '[depends on the token](http_access.md#signing-in)',
}
TOKEN_SOURCES = {
    'header': 'header',
    'header_or_query': 'header or `?token=`',
    'header_if_valid': 'header, if valid',
    'nowhere': 'ignored',
    'proxy': 'a proxy names the user',
    'protocol': 'checked by the protocol',
}


class Route(NamedTuple):
    method: str
    pattern: str
    right: str
    token: str
    at_admin_address: bool

    def fits(self, method: str, path: str) -> bool:
        return method == self.method and (path.startswith(self.pattern[:-1]) if self.pattern.endswith('*') else path == self.pattern)


def routes() -> list[Route]:
    found = []
    for method, pattern, kind, right, token, rest in re.findall(r'^ +\{"([A-Z]+)", +"(\S+)", +(\w+)(?:\((\w*)[^)]*\))?, +(\w+),(.*)', read(ROUTES_SOURCE), re.M):
        if kind not in RIGHTS or token not in TOKEN_SOURCES:
            raise LookupError(f'{method} {pattern} has a new kind of right or token: describe it in RIGHTS or TOKEN_SOURCES')
        found.append(Route(method, pattern, RIGHTS[kind].format(right), TOKEN_SOURCES[token], 'kAtAdminAddress' in rest or 'kMonitoring' in rest))
    return found


def operations() -> Iterator[tuple[str, str, str, str]]:
    """The method, path, tag and summary of each operation in openapi.yaml."""
    paths = re.split(r'\n\w', read('docs/openapi.yaml').partition('\npaths:\n')[2])[0]
    for path, item in re.findall(r'^  (/\S*):\n((?:(?:   .*)?\n)*)', paths + '\n', re.M):
        for method, tag, summary in re.findall(r'^    (get|put|post|patch|delete):\n.*?tags: \[(\w+).*?summary: ([^\n]*)', item, re.M | re.S):
            yield method.upper(), path, tag, summary


def routes_page() -> str:
    known = routes()
    groups: dict[str, list[tuple[str, ...]]] = {}
    for method, path, tag, summary in operations():
        first = next(route for route in known if route.fits(method, path))
        has_lesser_answer = sum(route[:2] == first[:2] for route in known) > 1
        right = 'depends on the message' if tag == 'websockets' else first.right + (' for the full answer' if has_lesser_answer else '')
        row = (f'`{method} {path}`' + (' †' if first.at_admin_address else ''), summary, right, first.token)
        groups.setdefault(ROUTE_TITLES.get(tag) or tag.capitalize(), []).append(row)
    return page('HTTP routes', f'{ROUTES_SOURCE} and docs/openapi.yaml',
                'Every node serves these routes at its client port. The [protocol](protocol.md#http) explains them, and [openapi.yaml](../openapi.yaml) has\n'
                'their parameters and answers.',
                'With `auth`, a caller needs the [right](tokens.md#rights) in the table, and usually sends its token in the header `Authorization`. A\n'
                "node's [`admin` address](configuration.md#nodes) serves the routes marked † without a token.",
                *(block for title, rows in groups.items() for block in (f'## {title}', table(('route', 'purpose', 'right', 'token'), rows))))
