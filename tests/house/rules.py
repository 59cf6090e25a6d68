"""The rules for all files. A rule takes a file's path and text, and yields a message for each violation."""

import functools
import glob
import os
import re
from collections.abc import Iterator

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
LINES_MAX = 800

STANDARD = re.compile(r'^<[a-z_0-9]+>$')

# What the files of each folder of src/ may include, besides their own folder and FOUNDATION. A folder brings along all that it may
# include itself. A header stands only for itself.
FOUNDATION = ('inkmesh', 'base', 'model')
LAYERS: dict[str, tuple[str, ...]] = {
    'inkmesh': (),
    'base': (),
    'model': (),
    'model/state': (),
    'core/cluster': (),
    'core/log': ('core/cluster',),
    'core/replication': ('core/log',),
    'core/sync': ('core/replication',),
    'core/clients': ('core/sync',),
    'core/rebalance': ('core/sync',),
    'core/retention': ('core/clients',),
    'core': ('core/rebalance', 'core/retention'),
    'store/common': (),
    'store/lmdb': ('store/common',),
    'store/wal': ('store/lmdb',),
    'store': ('store/wal',),
    'wire': (),
    'access': (),
    'http_client': ('access/certificate.h', 'access/openssl.h', 'access/tls.h'),
    'generator': ('access/openssl.h',),
    'services/yjs': ('access/encoding.h',),
    'net': ('access',),
    'mesh': ('net', 'wire'),
    'server': ('net', 'wire', 'config/config_values.h'),
    'config': ('access/board_name.h',),
    'services/documents': ('services/yjs', 'node/status/document_stats.h'),
    'services/surveys': (),
    'node/process': ('config',),
    'node/status': ('node/process', 'server', 'store', 'mesh'),
    'node/http': ('node/status',),
    'node': ('node/http',),
    'services/backups': ('node',),
    'services/files': ('node',),
    'services/histories': ('services/rooms',),
    'services/listings': ('services/backups', 'services/documents', 'services/surveys'),
    'services/pages': ('server', 'web/embedded_files.h'),
    'services/public_address': ('node', 'http_client'),
    'services/rooms': ('node', 'services/documents'),
    'services/shapes': ('node',),
    'services/tokens': ('node', 'services/yjs'),
    'services/webhooks': ('node', 'http_client', 'services/surveys'),
    'wiring': ('services/files', 'services/histories', 'services/listings', 'services/pages', 'services/public_address',
               'services/shapes', 'services/tokens', 'services/webhooks'),
    'cli/common': ('access', 'http_client', 'services/yjs', 'config', 'node/node.h', 'node/process/process.h', 'node/process/version.h'),
    'cli/formats': ('cli/common', 'services/shapes/shape_format.h'),
    'cli/drawings': ('cli/formats',),
    'cli/admin': ('cli/common', 'wiring/wiring.h', 'node/process/host_names.h', 'node/status/backup_record.h'),
    'cli/init': ('cli/common', 'cli/backup/nightly_settings.h', 'node/process/host_names.h'),
    'cli/apply': ('cli/init', 'cli/admin'),
    'cli/dev': ('cli/common', 'server/http_reader.h'),
    'cli/backup': ('cli/drawings', 'cli/admin', 'store', 'wire', 'node/status/backup_record.h'),
    'cli/bench': ('cli/admin', 'generator'),
    'cli': ('cli/backup', 'cli/bench', 'cli/drawings', 'cli/admin', 'cli/dev', 'cli/apply'),
    '': ('cli/program.h',),
}

# The same for web/, whose imports of types and styles count, too. The subfolders of a page or package belong to it.
WEB_LAYERS: dict[str, tuple[str, ...]] = {
    'packages/client': (),
    'packages/encrypted': ('packages/client',),
    'packages/excalidraw': ('packages/client',),  # only its entry, which pack.mjs turns into inkmesh-client
    'packages/history': ('packages/client',),
    'packages/react': ('packages/client',),
    'packages/server': ('packages/client',),
    'packages/socketio': ('packages/client',),
    'pages/common': ('packages/encrypted', 'packages/excalidraw', 'packages/history'),
    'pages/list': ('pages/common',),
    'pages/removal': ('pages/list',),
    'pages/frame': ('pages/removal',),
    'pages/history': ('pages/frame',),
    'pages/board': ('pages/history',),
    'pages/pad': ('pages/history',),
    'pages/text': ('pages/history',),
    'pages/start': ('pages/list',),
    'pages/mesh': ('pages/common',),
}

# The folders that may include a library's headers.
LIBRARIES = {
    'websocketpp/': ('src/server/',),
    'asio': ('src/net/', 'src/server/', 'src/mesh/', 'src/node/', 'src/cli/dev/'),
    'zmq': ('src/mesh/',),
    'curl/': ('src/http_client/',),
    'lmdb.h': ('src/store/',),
    'cereal/': ('src/wire/',),
    'uninorm.h': ('src/access/',),
    'yaml-cpp/': ('src/config/',),
    'CLI/': ('src/cli/program.cpp',),
    'openssl/': ('src/access/', 'src/server/transport.cpp', 'src/model/deleted_channels.cpp'),
}

# The core has no clocks, random numbers, threads, sockets or files. (The simulator checks that it does not depend on the
# order of hash tables: the same seed gives the same trace.)
PURE_FOLDERS = ('core/', 'model/', 'services/surveys/')
IMPURE_HEADERS = re.compile(
    r'<(chrono|ctime|time\.h|random|thread|mutex|shared_mutex|condition_variable|future|atomic|stop_token|semaphore|'
    r'barrier|latch|fstream|filesystem|iostream|unistd\.h|fcntl\.h|pthread\.h|sys/.*|netinet/.*|arpa/.*|poll\.h)>')
IMPURE_CALLS = re.compile(
    r'\b(steady_clock|system_clock|high_resolution_clock|gettimeofday|clock_gettime|std::time|std::rand|random_device|'
    r'mt19937|std::thread|std::mutex|std::atomic|getenv)\b')

MARKS = re.compile(r'\b(TO' r'DO|FIX' r'ME|XX' r'X|HA' r'CK)\b')
EMPTY_NAMES = re.compile(r'\b(class|struct)\s+\w*(Manager|Handler|Utils?|Helpers?)\b')
OTHER_WORDS = re.compile(r'\b(topics?|topic_\w+|\w+_topic|room_id|chat_room|message_bus)\b')
# Words that readers had to learn before they could read the code. docs/concepts.md has the glossary.
PRIVATE_WORDS = re.compile(
    r'\b(whoever|who is there|twins?|life|hollow|settled|reborn|at home|said|heard of|gone quiet)\b', re.I)
PLAIN_FOLDERS = ('src/', 'include/', 'web/', 'docs/', 'tests/', 'scripts/', 'README.md')
# These still have such words. Remove an entry when it has none.
PRIVATE_WORDS_LEFT = ()
CHECKED_MUTEXES = ('src/access/', 'src/base/', 'src/config/', 'src/mesh/', 'src/node/', 'src/server/', 'src/services/', 'src/store/')
UNSAFE_LMDB = re.compile(r'\bMDB_(NOSYNC|MAPASYNC|WRITEMAP|NOMETASYNC|NOLOCK)\b')
INCLUDE = re.compile(r'^\s*#\s*include\s*([<"][^>"]+[>"])', re.M)
UNREADABLE_INCLUDE = re.compile(r'^[ \t]*#[ \t]*include(?![ \t]*[<"]).*', re.M)
WEB_IMPORT = re.compile(r'''(?:\bfrom|\bimport)[\s(]*['"`](\.[^'"`]*)''')
# What the path of a header of the project begins with.
PROJECT_FOLDERS = {layer.partition('/')[0] for layer in LAYERS} | {'src', 'include', 'web', 'tests', 'bench', '.', '..'}

CODE = ('.h', '.cpp', '.js', '.mjs', '.py', '.cmake')


def is_cpp(path):
    return path.endswith(('.h', '.cpp'))


def includes(text):
    return INCLUDE.findall(text)


def project_headers(text: str) -> list[str]:
    """The paths of the project's own headers that a text includes. The compiler finds them in angle brackets, too."""
    names = [name for name in includes(text) if name != '<net/if.h>']  # the C library also has a folder `net`
    return [name[1:-1] for name in names if name.startswith('"') or name[1:].partition('/')[0] in PROJECT_FOLDERS]


def allowed_in(folder: str) -> set[str]:
    """The folders and single headers that the files of a folder may include."""
    below = FOUNDATION[:FOUNDATION.index(folder)] if folder in FOUNDATION else FOUNDATION
    allowed = {folder, *below}
    for entry in LAYERS[folder]:
        allowed |= allowed_in(entry) if entry in LAYERS else {entry}
    return allowed


def dependencies(path, text):
    if not is_cpp(path) or not path.startswith(('src/', 'include/')):
        return
    folder = os.path.dirname(path.partition('/')[2])
    if folder not in LAYERS:
        yield 'is in a folder that LAYERS in tests/house/rules.py does not list'
        return
    allowed = allowed_in(folder)
    for header in project_headers(text):
        if header not in allowed and os.path.dirname(header) not in allowed - {''}:
            yield f'includes {header}, but {os.path.dirname(path)} must not depend on it'
    for line in UNREADABLE_INCLUDE.findall(text):
        yield f'has "{line.strip()}": name the header directly after #include, so that its layer can be checked'


def importable_in(layer: str) -> set[str]:
    return {layer}.union(*map(importable_in, WEB_LAYERS[layer]))


def web_dependencies(path: str, text: str) -> Iterator[str]:
    if not path.startswith('web/') or path.startswith('web/test/') or not path.endswith(('.js', '.jsx', '.css')):
        return
    layer = '/'.join(path.split('/')[1:3])
    if layer not in WEB_LAYERS:
        yield 'is in a folder that WEB_LAYERS in tests/house/rules.py does not list'
        return
    for name in WEB_IMPORT.findall(text):
        imported = os.path.normpath(os.path.join(os.path.dirname(path), name))
        if '/'.join(imported.split('/')[1:3]) not in importable_in(layer):
            yield f'imports {imported}, but web/{layer} must not depend on it'


def mirrored_tests(path: str, text: str) -> Iterator[str]:
    """A test that is named after a module is in the folder that mirrors the module's."""
    top = path.split('/')[1] if path.startswith('tests/') and path.endswith('_test.cpp') else ''
    if not top or top not in LAYERS:
        return
    folder = os.path.dirname(path).removeprefix('tests/')
    name = os.path.basename(path).removesuffix('_test.cpp')
    homes = [layer for layer in LAYERS if layer.partition('/')[0] == top
             and glob.glob(os.path.join(ROOT, 'src', layer, f'{name}.*'))]
    if folder not in LAYERS:
        yield 'is in a folder that mirrors none of src/'
    elif homes and folder not in homes:
        yield f'tests src/{homes[0]}/{name}: move it to tests/{homes[0]}'


def own_header_first(path, text):
    """A header that a source includes first must compile without help from other headers."""
    if not path.endswith('.cpp') or not os.path.isfile(os.path.join(ROOT, path[:-4] + '.h')):
        return
    own = os.path.basename(path)[:-4] + '.h'
    if not includes(text) or os.path.basename(includes(text)[0].strip('"<>')) != own:
        yield f'does not include its own header {own} first'


def libraries(path, text):
    if not is_cpp(path) or not path.startswith(('src/', 'include/')):
        return
    for name in includes(text):
        if path.startswith('include/') and name.startswith('<') and not STANDARD.match(name):
            yield f'includes {name}: public headers include only the standard library'
        for library, folders in LIBRARIES.items():
            if name[1:].startswith(library) and not path.startswith(folders):
                yield f'includes {name}, which only {" and ".join(folders)} may include'


@functools.cache
def header_text(header: str) -> str:
    """Empty for a header that is neither in src/ nor in include/."""
    for folder in ('src', 'include'):
        if os.path.isfile(path := os.path.join(ROOT, folder, header)):
            with open(path, encoding='utf-8') as file:
                return file.read()
    return ''


def side_effects(text: str, seen: set[str]) -> Iterator[str]:
    """Those of a text, and of the headers that it reaches outside the core. Adds these headers to `seen`."""
    yield from (f'includes {name}' for name in includes(text) if IMPURE_HEADERS.match(name))
    yield from (f'uses {found.group()}' for found in IMPURE_CALLS.finditer(text))
    for header in project_headers(text):
        if header not in seen and not header.startswith(PURE_FOLDERS):
            seen.add(header)
            yield from (f'includes {header}, which {effect}' for effect in side_effects(header_text(header), seen))


def pure_core(path, text):
    if path.startswith('src/') and path.removeprefix('src/').startswith(PURE_FOLDERS):
        for effect in side_effects(text, set()):
            yield f'{effect}: the core has no side effects'


def guarded(path, text):
    if path.endswith('.h') and '#pragma once' not in text:
        yield 'has no #pragma once'


def marks(path, text):
    for found in MARKS.finditer(text):
        yield f'has the mark {found.group()}: do the work, or remove the mark'


def length(path, text):
    lines = text.count('\n')
    is_download = path == 'web/packages/python/inkmesh.py'  # users get the whole library as this one file
    if path.endswith(CODE) and lines > LINES_MAX and not is_download:
        yield f'has {lines} lines, more than {LINES_MAX}: a file has one purpose'


def names(path, text):
    if not is_cpp(path):
        return
    for found in EMPTY_NAMES.finditer(text):
        yield f'"{found.group()}" says nothing about its purpose: choose a specific name'
    if path.startswith(('src/', 'include/')):
        for found in OTHER_WORDS.finditer(text):
            yield f'"{found.group()}": the term is channel'


def plain_words(path, text):
    if not path.startswith(PLAIN_FOLDERS) or path.startswith(PRIVATE_WORDS_LEFT + ('tests/house/',)):
        return
    for number, line in enumerate(text.split('\n'), 1):
        for found in PRIVATE_WORDS.finditer(line):
            yield f'line {number} has "{found.group()}": use the terms of the glossary'


def safe_store(path, text):
    if not path.startswith('src/'):
        return
    for found in UNSAFE_LMDB.finditer(text):
        yield f'uses {found.group()}: a power failure would lose acknowledged strokes'


def checked_mutexes(path, text):
    if path.startswith(CHECKED_MUTEXES) and path != 'src/base/mutex.h' and 'std::mutex' in text:
        yield 'uses std::mutex: with the Mutex of base/mutex.h, clang checks what it guards'


RULES = (dependencies, web_dependencies, mirrored_tests, own_header_first, libraries, pure_core, guarded, marks, length, names,
         plain_words, safe_store, checked_mutexes)
