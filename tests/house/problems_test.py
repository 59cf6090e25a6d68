"""Holds the manual, openapi.yaml and the sources to the catalogue of problems. With --write, writes the manual's page first."""

import glob
import os
import re
import sys
import unittest
from typing import NamedTuple

from rules import ROOT

CATALOGUE = 'include/inkmesh/problem_codes.h'
PAGE = 'docs/reference/problems.md'

INTRODUCTION = """# Problem codes

<!-- Generated from include/inkmesh/problem_codes.h by: python3 tests/house/problems_test.py --write -->

Scripts should react to these codes, and only show the texts. A text may be reworded in any release, and later releases
may add codes.

In `GET /status`, the arrays `reason_codes`, `problem_codes` and `note_codes` have one code for each text in `reasons`, `problems` and `notes`, in the
same order. `problem_peers` names the other node that each problem is about, or has an empty string:

```json
{"problems": ["ws2 does not answer other nodes. …"], "problem_codes": ["peer_down"], "problem_peers": ["ws2"]}
```

The text has the details and the full remedy. [`inkmesh status`](status.md#the-verdict) also compares the nodes with each
other, and those findings have no codes.
"""

SECTIONS = {
    'reason': ('Reasons to accept no clients', 'These are in `reason_codes` of `/readyz` and `/status`. They can also be in `problem_codes`.'),
    'problem': ('Problems', 'These are in `problem_codes`, and fail `inkmesh status --check`.'),
    'note': ('Notes', 'These are in `note_codes`. A healthy cluster can have notes.'),
    'refusal': ('Refusals', 'The field `problem` of an error, over HTTP or a WebSocket, tells these from other errors with the same `code`.\n\n'
                'Close frames and the `authenticationFailed` of Hocuspocus have only a `reason`. It ends with the code in brackets, as in\n'
                '`the token has expired [token_expired]` or `the drawing is full: … [drawing_full 1048576]`.'),
}


class Row(NamedTuple):
    code: str
    kind: str
    meaning: str
    remedy: str


def read(path: str) -> str:
    with open(os.path.join(ROOT, path), encoding='utf-8') as file:
        return file.read()


def catalogue() -> list[Row]:
    return [Row(*fields) for fields in re.findall(r'^  X\(([a-z_]+), (\w+), "([^"|]+)", "([^"|]+)"\)', read(CATALOGUE), re.M)]


def page_of(rows: list[Row]) -> str:
    text = INTRODUCTION
    for kind, (title, lead) in SECTIONS.items():
        text += f'\n## {title}\n\n{lead}\n\n| code | meaning | remedy |\n| --- | --- | --- |\n'
        text += ''.join(f'| `{row.code}` | {row.meaning} | {row.remedy} |\n' for row in rows if row.kind == kind)
    return text


def dropped_codes(page: str, rows: list[Row]) -> set[str]:
    return set(re.findall(r'^\| `(\w+)` \|', page, re.M)) - {row.code for row in rows}


def openapi_examples(key: str) -> set[str]:
    found = re.search(rf'^ +{key}:\n(?:.*\n)*? +examples: \[([^]]*)\]', read('docs/openapi.yaml'), re.M)
    return set(re.findall(r'\w+', found.group(1))) if found else set()


def sources() -> dict[str, str]:
    return {path: read(path) for path in glob.glob('src/**/*.[ch]*', root_dir=ROOT, recursive=True)}


class Catalogue(unittest.TestCase):
    def test_each_row_is_complete_and_has_its_own_code(self) -> None:
        rows = catalogue()
        self.assertEqual(len({row.code for row in rows}), len(re.findall(r'^ +X\(', read(CATALOGUE), re.M)))
        self.assertEqual({row.kind for row in rows}, set(SECTIONS))

    def test_no_published_code_is_renamed_or_removed(self) -> None:
        self.assertEqual(dropped_codes(read(PAGE), catalogue()), set(), 'scripts may rely on these codes')
        self.assertEqual(dropped_codes(read(PAGE), catalogue()[1:]), {catalogue()[0].code}, 'the check must notice a missing row')

    def test_the_manual_has_each_row(self) -> None:
        self.assertEqual(read(PAGE), page_of(catalogue()), 'run: python3 tests/house/problems_test.py --write')

    def test_openapi_names_codes_of_the_catalogue(self) -> None:
        refusals = {row.code for row in catalogue() if row.kind == 'refusal'}
        self.assertEqual(openapi_examples('problem'), refusals)
        self.assertTrue(openapi_examples('ProblemCodes'))
        self.assertLessEqual(openapi_examples('ProblemCodes'), {row.code for row in catalogue()} - refusals)

    def test_a_node_reports_each_code(self) -> None:
        code = ''.join(text for path, text in sources().items() if not path.startswith('src/cli/'))
        reported = set(re.findall(r'(?<![=!]= )ProblemCode::(\w+)', code))
        self.assertEqual({row.code for row in catalogue()} - reported, set())

    def test_no_command_reads_the_sentences_of_a_node(self) -> None:
        matching = re.compile(r'(?:starts_with|ends_with|\.r?find)\([^;"()]*"[ A-Za-z]*[A-Za-z] [A-Za-z]|(?:starts|ends)_with\(\w+\.message\(\)')
        folders = ('src/cli/admin/', 'src/cli/backup/', 'src/cli/common/', 'src/cli/drawings/', 'src/core/', 'src/node/')
        of_restic = 'src/cli/backup/generations.cpp'  # before 0.17, its exit code is always 1
        readers = {path for path, text in sources().items() if path.startswith(folders) and matching.search(text)}
        self.assertEqual(readers, {of_restic})


if __name__ == '__main__':
    if '--write' in sys.argv:
        sys.argv.remove('--write')
        # The page is the record of published codes, so it keeps one that the catalogue has lost, and the tests fail.
        if not dropped_codes(read(PAGE), catalogue()):
            with open(os.path.join(ROOT, PAGE), 'w', encoding='utf-8') as page_file:
                page_file.write(page_of(catalogue()))
    unittest.main()
