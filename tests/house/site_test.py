"""The site that scripts/site builds has every page, no broken link, and loads nothing from other sites."""

import json
import re
import subprocess
import tempfile
import unittest
from html import unescape
from html.parser import HTMLParser
from pathlib import Path
from urllib.parse import unquote, urlsplit

ROOT = Path(__file__).resolve().parents[2]


class Page(HTMLParser):
    def __init__(self, path: Path) -> None:
        super().__init__()
        self.ids: set[str | None] = set()
        self.links: list[str] = []
        self.loads: list[str] = []  # what a browser requests without a click
        self.html = path.read_text()
        self.feed(self.html)

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        values = dict(attrs)
        self.ids.add(values.get('id'))
        if address := values.get('href') or values.get('src'):
            (self.links if tag == 'a' else self.loads).append(address)


def is_outside(address: str) -> bool:
    return bool(urlsplit(address).scheme or urlsplit(address).netloc)


class Site(unittest.TestCase):
    folder: Path
    pages: dict[Path, Page]

    @classmethod
    def setUpClass(cls) -> None:
        temporary = tempfile.TemporaryDirectory()
        cls.addClassCleanup(temporary.cleanup)
        cls.folder = Path(temporary.name).resolve()
        subprocess.run([ROOT / 'scripts/site', cls.folder], check=True)
        cls.pages = {path: Page(path) for path in cls.folder.rglob('*.html')}

    def test_each_link_resolves(self) -> None:
        broken = []
        for path, page in self.pages.items():
            for address in page.links + page.loads:
                parts = urlsplit(address)
                name = unquote(parts.path) or path.name
                target = (self.folder / name[1:] if name.startswith('/') else path.parent / name).resolve()
                has_anchor = not parts.fragment or target in self.pages and unquote(parts.fragment) in self.pages[target].ids
                if not is_outside(address) and not (target.is_relative_to(self.folder) and target.exists() and has_anchor):
                    broken.append(f'{path.relative_to(self.folder)}: {address}')
        self.assertGreater(len(self.pages), 50)
        self.assertEqual(broken, [])

    def test_nothing_is_loaded_from_another_site(self) -> None:
        self.assertEqual({address for page in self.pages.values() for address in page.loads if is_outside(address)}, set())
        for path in [*self.folder.rglob('*.css'), *self.folder.rglob('*.svg')]:
            self.assertIsNone(re.search(r'@import|(url\(|href=)["\']?(https?:)?//', path.read_text()), path)
        # With a repository's address, the theme's script asks its host for stars and releases.
        self.assertNotIn('data-md-component="source"', self.pages[self.folder / 'index.html'].html)

    def test_no_markdown_is_left_unrendered(self) -> None:
        for path, page in self.pages.items():
            article = page.html.partition('<article')[2].partition('</article>')[0]
            text = re.sub(r'<code\b.*?</code>|<!--.*?-->', '', article, flags=re.S)
            self.assertEqual(re.findall(r'(?:`|\*\*|\]\(|\| ---|^ *(?:-|\d+\.) \S).*', text, re.M), [], path.name)

    def test_each_example_is_shown_as_it_is_written(self) -> None:
        for example in (path for path in (ROOT / 'docs/examples').iterdir() if path.is_file()):
            code = self.pages[self.folder / f'examples/{example.name}.html'].html.partition('<code>')[2].partition('</code>')[0]
            self.assertEqual(unescape(re.sub('<.*?>', '', code)).split(), example.read_text().split())
            self.assertFalse((self.folder / 'examples' / example.name).exists())

    def test_the_search_has_every_page(self) -> None:
        entries = json.loads((self.folder / 'search/search_index.json').read_text())['docs']
        searched = {self.folder / entry['location'].partition('#')[0] for entry in entries}
        self.assertEqual(set(self.pages) - searched, {self.folder / '404.html'})

    def test_a_folder_with_other_files_is_left_alone(self) -> None:
        with tempfile.TemporaryDirectory() as folder:
            Path(folder, 'notes.txt').touch()
            self.assertEqual(subprocess.run([ROOT / 'scripts/site', folder], capture_output=True).returncode, 2)
            self.assertTrue(Path(folder, 'notes.txt').exists())


if __name__ == '__main__':
    unittest.main()
