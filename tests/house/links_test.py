"""Every relative link in the Markdown files resolves, and so does every page of the manual that another file names."""

import os
import posixpath
import re
import subprocess
import unicodedata
import unittest
from collections.abc import Iterator
from pathlib import Path
from urllib.parse import unquote

ROOT = Path(__file__).resolve().parents[2]
# Released files never change, and this test names missing pages on purpose.
UNCHECKED = ('tests/compat/releases/', 'tests/house/links_test.py')
UNTRACKED = {'.git', 'build', 'data', 'node_modules', '__pycache__', '.cache'}

FENCED = re.compile(r'^[ \t]*(`{3,}(?=[^`\n]*$)|~{3,}).*?^[ \t]*\1[`~]*[ \t]*$', re.M | re.S)
CODE_SPAN = re.compile(r'(?<!`)(`+)(?!`)(?:(?!\n\n).)+?(?<!`)\1(?!`)', re.S)
HEADING = re.compile(r'^ {0,3}#{1,6}[ \t]+(.*?)(?:[ \t]+#+)?[ \t]*$', re.M)
# An inline link or image, the definition of a reference link, or an HTML attribute.
LINK = re.compile(r'\]\(\s*(?:<([^>\n]+)>|([^\s)]+))|^ {0,3}\[(?!\^)[^\]\n]+\]:[ \t]*<?([^\s>]+)|\b(?:href|src)="([^"]+)"', re.M)
ABSOLUTE = re.compile(r'[a-z][a-z0-9+.-]*:|//', re.I)
NAMED_PAGE = re.compile(r'(?<![\w-])(docs/[\w./-]+\.md)\b(?:#([\w-]+))?')


def repository() -> dict[str, str]:
    """The text of each file by its path, including new files that git does not ignore. Binary files have no text."""
    if (ROOT / '.git').exists():
        paths = subprocess.check_output(['git', 'ls-files', '-z', '--cached', '--others', '--exclude-standard'], cwd=ROOT, text=True).split('\0')
    else:
        paths = []
        for folder, folders, names in os.walk(ROOT):
            folders[:] = [name for name in folders if name not in UNTRACKED]
            paths += [os.path.relpath(os.path.join(folder, name), ROOT) for name in names]
    contents = {path: (ROOT / path).read_bytes() for path in paths if (ROOT / path).is_file()}
    return {path: '' if b'\0' in content else content.decode(errors='replace') for path, content in contents.items()}


def without(pattern: re.Pattern[str], text: str) -> str:
    """Removes the matches, but keeps the line numbers."""
    return pattern.sub(lambda found: ' ' + '\n' * found.group().count('\n'), text)


def slug(heading: str) -> str:
    """GitHub's rule: the visible text in lower case, without punctuation other than - and _, and with a hyphen for each space."""
    visible = re.sub(r'\[([^\]]*)\]\([^)]*\)', r'\1', heading).lower()
    return ''.join(char for char in visible if char in ' -_' or unicodedata.category(char)[0] in 'LMN').replace(' ', '-')


def anchors(text: str) -> set[str]:
    """GitHub numbers repeated headings: limits, limits-1, limits-2."""
    found: set[str] = set()
    for heading in HEADING.findall(without(FENCED, text)):
        anchor, repeats = slug(heading), 0
        while anchor in found:
            repeats += 1
            anchor = f'{slug(heading)}-{repeats}'
        found.add(anchor)
    return found


def references(path: str, text: str) -> Iterator[tuple[int, str, str]]:
    """The line, the target's path from the root, and the anchor of each reference in a file."""
    if not path.endswith('.md'):
        for found in NAMED_PAGE.finditer(text):
            yield text.count('\n', 0, found.start()) + 1, found[1], found[2] or ''
        return
    prose = without(CODE_SPAN, without(FENCED, text))
    for found in LINK.finditer(prose):
        link = next(group for group in found.groups() if group)
        if ABSOLUTE.match(link):
            continue
        address, _, anchor = link.partition('#')
        name = unquote(address.partition('?')[0]) or posixpath.basename(path)
        target = posixpath.normpath(posixpath.join(posixpath.dirname(path), name)).lstrip('/')
        yield prose.count('\n', 0, found.start()) + 1, target, unquote(anchor)


def broken_links(files: dict[str, str]) -> list[str]:
    existing = set(files) | {str(folder) for path in files for folder in Path(path).parents}
    pages = {path: anchors(text) for path, text in files.items() if path.endswith('.md')}
    broken = []
    for path in sorted(path for path in files if not path.startswith(UNCHECKED)):
        for line, target, anchor in references(path, files[path]):
            if target not in existing:
                broken.append(f'{path}:{line}: {target} does not exist')
            elif anchor and target in pages and anchor not in pages[target]:
                broken.append(f'{path}:{line}: {target} has no heading #{anchor}')
    return broken


class AllFiles(unittest.TestCase):
    def test_every_link_resolves(self) -> None:
        files = repository()
        self.assertIn('docs/concepts.md', [target for _, target, _ in references('README.md', files['README.md'])])
        if broken := broken_links(files):
            self.fail('\n' + '\n'.join(broken))

    def test_the_index_lists_every_page_of_the_manual(self) -> None:
        listed = {target for _, target, _ in references('docs/README.md', (ROOT / 'docs/README.md').read_text())}
        pages = {path.relative_to(ROOT).as_posix() for path in ROOT.glob('docs/**/*.md')}
        self.assertEqual(pages - listed, set(), "add these to docs/README.md, which is also the site's navigation")


class TheCheck(unittest.TestCase):
    def broken(self, text: str, path: str = 'docs/apps/a.md') -> list[str]:
        return broken_links({'docs/b.md': '# B\n\n## Two words\n\n```sh\n# comment\n```\n', 'docs/images/c d.svg': '', path: text})

    def test_accepts_links_that_resolve(self) -> None:
        self.assertEqual(self.broken('# Own\n[a](#own) [b](../b.md#two-words "title") [c](../images/) [d](/docs/b.md)\n'
                                     '![e](../images/c%20d.svg) ![f](<../images/c d.svg>) [g](https://example.org/x.md#y)'), [])

    def test_finds_a_wrong_file(self) -> None:
        for link in ('[b](b.md)', '![b](b.md)', '[`b`](b.md#b)', '[two words](b.md "title")', '[b]: b.md', '<img src="b.md">'):
            self.assertEqual(self.broken(f'```\ncode\n```\n{link}'), ['docs/apps/a.md:4: docs/apps/b.md does not exist'], link)
        self.assertEqual(self.broken('[b](../B.md)'), ['docs/apps/a.md:1: docs/B.md does not exist'])

    def test_finds_a_wrong_anchor(self) -> None:
        for anchor in ('two', 'Two-words', 'two-words-1', 'comment'):
            self.assertEqual(self.broken(f'[two\nlines](../b.md#{anchor})'), [f'docs/apps/a.md:2: docs/b.md has no heading #{anchor}'])
        self.assertEqual(self.broken('[b](#b)'), ['docs/apps/a.md:1: docs/apps/a.md has no heading #b'])

    def test_finds_a_wrong_page_in_a_source_file(self) -> None:
        self.assertEqual(self.broken('// See docs/b.md#two-words, and docs/b.md.', 'src/a.h'), [])
        self.assertEqual(self.broken("\nread('../docs/c.md')", 'tests/a.mjs'), ['tests/a.mjs:2: docs/c.md does not exist'])
        self.assertEqual(self.broken('# docs/b.md#c', 'scripts/a'), ['scripts/a:1: docs/b.md has no heading #c'])

    def test_skips_code_and_released_files(self) -> None:
        self.assertEqual(self.broken('`f[0](x)` and ``g[`0`](x)``\n\n1. Step\n   ```js\n   f[0](x)\n\n   ```\n'), [])
        self.assertEqual(self.broken('[a](missing.md)', 'tests/compat/releases/README.md'), [])

    def test_anchors_are_those_of_github(self) -> None:
        headings = {'From release 0.1.0': 'from-release-010', '`log_level` and **log_format**': 'log_level-and-log_format',
                    'Where do I change …?': 'where-do-i-change-', 'Draw, erase & undo ##': 'draw-erase--undo', '[Größe](b.md)': 'größe'}
        for heading, anchor in headings.items():
            self.assertEqual(anchors(f'## {heading}\n'), {anchor})
        self.assertEqual(anchors('# Limits\n## Limits\n### Limits\n#hashtag\n'), {'limits', 'limits-1', 'limits-2'})


if __name__ == '__main__':
    unittest.main()
