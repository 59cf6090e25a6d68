"""Each tool of scripts/lint, and scripts/mutexes, finds a fault in a file, and none in the file without it."""

import re
import subprocess
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent.parent

# For each tool: the name of its finding, a file, a line with a fault and the same line without it.
SAMPLES = (
    ('bugprone-use-after-move', 'moved.cpp',
     '#include <string>\n#include <utility>\nvoid take(std::string text);\n'
     'void twice(std::string text) {{\n  take(std::move(text));\n  {}\n}}\n', 'take(text);', 'take("");'),
    ('TS2551', 'types.js', "/** @param {{string}} text */\nexport const size = (text) => text.{};\n", 'lenght', 'length'),
    ('no-floating-promises', 'promises.js',
     'const load = async () => 1;\nexport async function twice() {{\n  {}\n}}\n', 'load();', 'await load();'),
    ('no-restricted-properties', 'newer.mjs', 'export const sorted = [2, 1].{}();\n', 'toSorted', 'sort'),
    ('compat/compat', 'web/page/recent.js', 'export const stream = new {};\n', "CompressionStream('gzip')", 'TransformStream()'),
    ('no-unsupported-browser-features', 'recent.css', '{} {{\n  color: light-dark(red, blue);\n}}\n', 'p:has(a)', 'p a'),
    ('F821', 'names.py', 'size = 1\nprint({})\n', 'sise', 'size'),
    ('arg-type', 'types.py', 'def half(size: int) -> int:\n    return size // 2\n\n\nprint(half({}))\n', '"1"', '1'),
)


def lint(folder: str, samples: list[tuple[str, str]]) -> subprocess.CompletedProcess[str]:
    files = []
    for name, text in samples:
        files.append(Path(folder, name))
        files[-1].parent.mkdir(parents=True, exist_ok=True)
        files[-1].write_text(text)
    return subprocess.run([ROOT / 'scripts/lint', *files], capture_output=True, text=True)


class Lint(unittest.TestCase):
    def setUp(self) -> None:
        # Within the repository, because .clang-tidy applies to the folders below it.
        folder = tempfile.TemporaryDirectory(dir=ROOT / 'build')
        self.addCleanup(folder.cleanup)
        self.folder = folder.name

    def test_each_tool_finds_a_fault(self) -> None:
        done = lint(self.folder, [(name, text.format(fault)) for _, name, text, fault, _ in SAMPLES])
        self.assertEqual(done.returncode, 1, done.stderr)
        for finding, name, *_ in SAMPLES:
            self.assertRegex(done.stdout, rf'(?m)^.*{name}:\d+.*{finding}', finding)

    def test_sources_that_are_read_together_keep_their_names_and_lines(self) -> None:
        _, name, text, fault, _ = SAMPLES[0]
        header = '#pragma once\ninline bool same(int one) {\n  return one == one;\n}\n'
        done = lint(self.folder, [('first.cpp', 'int first();\n\n'), (name, text.format(fault)), ('same.h', header)])
        places = set(re.findall(r'(\w+\.\w+:\d+):\d+: warning', done.stdout))
        self.assertEqual(places, {f'{name}:6', 'same.h:3'}, done.stdout)

    def test_templates_and_code_in_macros_of_system_headers_are_checked(self) -> None:
        text = ('#include <gtest/gtest.h>\n'
                'template <class T> T twice(T one) { T two = std::move(one); return one + two; }\n'
                'TEST(A, B) { std::string one; twice(std::move(one)); EXPECT_TRUE(one.empty()); }\n')
        done = lint(self.folder, [('inner.cpp', text)])
        self.assertEqual(re.findall(r'inner.cpp:(\d+):.*use-after-move', done.stdout), ['2', '3'], done.stdout)

    def test_files_without_faults_pass(self) -> None:
        done = lint(self.folder, [(name, text.format(right)) for _, name, text, _, right in SAMPLES])
        self.assertEqual((done.returncode, done.stdout), (0, 'No findings.\n'), done.stderr)

    def test_a_built_page_may_use_only_what_the_oldest_browsers_have(self) -> None:
        page = Path(self.folder, 'page.html')
        page.write_text('<style>p:has(a){color:light-dark(red,blue);inset:0}</style><script type="module">'
                        'a.showPopover();indexedDB.databases();new Intl.Segmenter;a.toSorted();URL.canParse(a);a.ariaLabel=1;'
                        'new RegExp("(?<=a)b");a.at(-1);Object.hasOwn(a,"b");structuredClone(a)</script>')
        done = subprocess.run(['node', ROOT / 'tests/lint/bundles.mjs', page], capture_output=True, text=True)
        self.assertEqual(done.returncode, 1)
        self.assertEqual(set(re.findall(r'lacks (\S+)', done.stdout)),
                         {'css-has', 'light-dark', '.showPopover', '.databases', 'Intl.Segmenter', '.toSorted', 'URL.canParse',
                          '.ariaLabel', 'lookbehind'}, done.stderr)

    def test_a_use_without_the_lock_is_found(self) -> None:
        text = """#include "base/mutex.h"
struct Counter {{
  inkmesh::Mutex mutex;
  int value GUARDED_BY(mutex) = 0;
  void raise() {{
    {}
    ++value;
  }}
}};
"""
        source = Path(self.folder, 'counter.cpp')
        for lock, is_right in (('', False), ('const inkmesh::MutexLock lock(mutex);', True)):
            source.write_text(text.format(lock))
            done = subprocess.run([ROOT / 'scripts/mutexes', source], capture_output=True, text=True)
            self.assertEqual(done.returncode == 0, is_right, done.stderr)
            self.assertEqual('requires holding mutex' in done.stderr, not is_right, done.stderr)


if __name__ == '__main__':
    unittest.main()
