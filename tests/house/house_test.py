"""Checks the rules in rules.py for every file of the repository, and that each rule finds violations."""

import os
import subprocess
import unittest

import rules

ROOT = rules.ROOT
TEXT = rules.CODE + ('.md', '.txt', '.yaml', '.json', '.cfg', '.html', '.jsx', '.css')
IGNORED = {'.git', 'build', 'data', 'node_modules', 'fixtures', '__pycache__', '.cache'}


def files():
    """The paths and texts of all text files, also of new ones that git does not ignore."""
    listed = subprocess.run(['git', 'ls-files', '-z', '--cached', '--others', '--exclude-standard'], cwd=ROOT,
                            capture_output=True, text=True)
    if listed.returncode == 0:
        paths = listed.stdout.split('\0')
    else:
        paths = []
        for folder, folders, here in os.walk(ROOT):
            folders[:] = [name for name in folders if name not in IGNORED]
            paths += [os.path.relpath(os.path.join(folder, name), ROOT) for name in here]
    for path in sorted(set(paths)):
        full_path = os.path.join(ROOT, path)
        script = path.startswith(('scripts/', '.ci/'))
        if not (path.endswith(TEXT) or script) or path.endswith('package-lock.json') or not os.path.isfile(full_path):
            continue
        if IGNORED & set(path.split('/')):
            continue
        with open(full_path, encoding='utf-8') as file:
            yield path, file.read()


class AllFiles(unittest.TestCase):
    def test_every_file_follows_the_rules(self):
        violations = [f'{path} {violation}' for path, text in files() for rule in rules.RULES
                      for violation in rule(path, text)]
        self.assertEqual(violations, [], '\n' + '\n'.join(violations))

    def test_a_folder_that_lists_its_test_sources_lists_all(self):
        texts = dict(files())
        unlisted = []
        for path in texts:
            if path.startswith('tests/') and path.endswith('_test.cpp'):
                folder = os.path.dirname(path)
                while f'{folder}/CMakeLists.txt' not in texts:
                    folder = os.path.dirname(folder)
                source = os.path.relpath(path, folder)
                words = texts[f'{folder}/CMakeLists.txt'].split()
                if 'SOURCES' in words and source not in words:
                    unlisted.append(path)
        self.assertEqual(unlisted, [], 'these tests are never built')

    def test_the_list_of_files_is_not_empty(self):
        paths = [path for path, _ in files()]
        for path in ('include/inkmesh/core.h', 'src/core/core.cpp', 'scripts/test', 'README.md'):
            self.assertIn(path, paths)


class EachRule(unittest.TestCase):
    def refuses(self, rule, path, text):
        self.assertNotEqual(list(rule(path, text)), [], f'{path}: {text}')

    def allows(self, rule, path, text):
        self.assertEqual(list(rule(path, text)), [], f'{path}: {text}')

    def test_dependencies(self):
        self.refuses(rules.dependencies, 'src/core/log.cpp', '#include "store/store.h"\n')
        self.refuses(rules.dependencies, 'src/store/common/store.h', '#include "wire/mesh_codec.h"\n')
        self.refuses(rules.dependencies, 'src/mesh/mesh.cpp', '#include "server/server.h"\n')
        self.refuses(rules.dependencies, 'src/server/server.cpp', '  #  include "mesh/mesh.h"\n')
        self.refuses(rules.dependencies, 'src/cli/drawings/tail.cpp', '#include "node/loop.h"\n')
        self.refuses(rules.dependencies, 'include/inkmesh/core.h', '#include "core/log.h"\n')
        self.refuses(rules.dependencies, 'src/core/log/looks.h', '#include "core/sync/repair.h"\n')
        self.refuses(rules.dependencies, 'src/core/clients/publish.h', '#include "core/rebalance/move.h"\n')
        self.refuses(rules.dependencies, 'src/core/clients/publish.h', '#include "core/parts.h"\n')
        self.refuses(rules.dependencies, 'src/core/clients/publish.h', '#include "../parts.h"\n')
        self.refuses(rules.dependencies, 'src/store/lmdb/lmdb_env.h', '#include "core/cluster/turn.h"\n')
        self.refuses(rules.dependencies, 'src/services/documents/documents.h', '#include "core/cluster/turn.h"\n')
        self.refuses(rules.dependencies, 'src/services/documents/documents.h', '#include "server/limits.h"\n')
        self.refuses(rules.dependencies, 'src/access/token.cpp', '#include "wire/frames.h"\n')
        self.refuses(rules.dependencies, 'src/base/ring.h', '#include "model/gaps.h"\n')
        for line in ('#include <store/verifier.h>', '#include"store/verifier.h"', '#include<wire/mesh_codec.h>',
                     '#include <../src/store/verifier.h>', '#include <web/embedded_files.h>', '#include HEADER',
                     '#include /* why */ "store/verifier.h"'):
            self.refuses(rules.dependencies, 'src/core/core.cpp', f'{line}\n')
        self.allows(rules.dependencies, 'src/mesh/mesh.cpp', '#include <asio/io_context.hpp>\n#include <base/ring.h>\n')
        self.refuses(rules.dependencies, 'src/core/unlisted/part.h', '')
        self.allows(rules.dependencies, 'src/core/retention/deletions.h', '#include "core/cluster/turn.h"\n')
        self.allows(rules.dependencies, 'src/node/loop.cpp', '#include "server/server.h"\n#include <vector>\n')
        self.allows(rules.dependencies, 'src/cli/admin/node.cpp', '#include "node/node.h"\n')

    def test_web_dependencies(self):
        for line in ("import { a } from '../../pages/common/dom.js';", "export * from '../server/index.js';", "import '../history/load.js';",
                     "await import('../history/load.js')", "/** @type {import('../../pages/frame/frame.js').Frame} */"):
            self.refuses(rules.web_dependencies, 'web/packages/client/a.js', line)
        self.refuses(rules.web_dependencies, 'web/pages/pad/pad.css', "@import '../board/board.css';")
        self.refuses(rules.web_dependencies, 'web/pages/common/a.jsx', "import { a } from '../list/links.js';")
        self.refuses(rules.web_dependencies, 'web/pages/unlisted/a.js', '')
        self.allows(rules.web_dependencies, 'web/pages/board/pdf/a.js', "import '../view.js'; import '../../../packages/client/open.js';")

    def test_mirrored_tests(self):
        self.refuses(rules.mirrored_tests, 'tests/core/presence_test.cpp', '')
        self.refuses(rules.mirrored_tests, 'tests/core/unlisted/part_test.cpp', '')
        self.allows(rules.mirrored_tests, 'tests/core/clients/presence_test.cpp', '')

    def test_libraries(self):
        self.refuses(rules.libraries, 'src/node/node.cpp', '#include <websocketpp/server.hpp>\n')
        self.refuses(rules.libraries, 'src/server/shard.cpp', '#include <zmq.hpp>\n')
        self.refuses(rules.libraries, 'src/server/shard.cpp', '#include<lmdb.h>\n')
        self.refuses(rules.libraries, 'include/inkmesh/core.h', '#include <sys/socket.h>\n')
        self.allows(rules.libraries, 'src/server/shard.cpp', '#include <asio/io_context.hpp>\n')

    def test_pure_core(self):
        for header in ('<chrono>', '<random>', '<thread>', '<sys/socket.h>'):
            self.refuses(rules.pure_core, 'src/core/log.cpp', f'#include {header}\n')
        for header in ('"base/mutex.h"', '<base/clock.h>', '"base/timer_scale.h"', '"base/descriptor.h"', '"base/journal.h"'):
            self.refuses(rules.pure_core, 'src/model/gaps.h', f'#include{header}\n')
        self.allows(rules.pure_core, 'src/core/log.cpp', '#include "base/ring.h"\n#include "inkmesh/core.h"\n')
        self.refuses(rules.pure_core, 'src/core/log.cpp', 'auto now = std::chrono::steady_clock::now();')
        self.allows(rules.pure_core, 'src/node/loop.cpp', '#include <chrono>\n')
        self.allows(rules.pure_core, 'src/core/log.cpp', '#include <map>\n')

    def test_other_rules(self):
        self.refuses(rules.guarded, 'src/core/a.h', 'int a();\n')
        self.refuses(rules.marks, 'README.md', 'a TO' 'DO here')
        self.refuses(rules.length, 'src/core/a.cpp', '\n' * 801)
        self.allows(rules.length, 'src/core/a.cpp', '\n' * 800)
        self.refuses(rules.names, 'src/core/a.h', 'class LinkManager {')
        self.refuses(rules.names, 'src/core/a.h', 'int topic = 0;')
        self.allows(rules.names, 'src/core/a.h', 'bool has_room();')
        self.refuses(rules.own_header_first, 'tests/sim/history.cpp', '#include <map>\n#include "history.h"\n')
        self.allows(rules.own_header_first, 'tests/sim/history.cpp', '#include "history.h"\n#include <map>\n')
        self.refuses(rules.plain_words, 'scripts/test', '# Whoever is new')
        self.refuses(rules.safe_store, 'src/store/lmdb/lmdb_env.cpp', 'MDB_NOSYNC')
        self.refuses(rules.checked_mutexes, 'src/node/mailbox.h', 'std::mutex mutex_;')


if __name__ == '__main__':
    unittest.main()
