"""Adapts the manual to MkDocs while the site is built, so that its pages can stay plain Markdown as GitHub reads it."""

import posixpath
import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from mkdocs.structure.files import File, Files

ROOT = Path(__file__).resolve().parents[1]
INDEX = ROOT / 'docs/README.md'
EXAMPLES = 'docs/examples/'
ASSETS = {'assets/icon.svg': 'web/pages/board/icon.svg', 'assets/manual.css': 'docs_site/manual.css'}

ENTRY = re.compile(r'^(#{2,3}) (.*)|^- \[([^]]+)\]\(([^)]+)\)', re.M)
CODE_OR_LINK = re.compile(r'(?s:^ *```.*?^ *```)|`[^`\n]*`|(!?)\[((?:[^][`]|`[^`]*`)*)\]\(([^)\s]+)\)', re.M)
LIST_MARKER = re.compile(r'(?:[-*]|\d+\.) +')
# Version 8 of the theme splits a query only at spaces, and reads some punctuation as operators. It would find neither limits.memory nor --ttl.
QUERY_AS_WORDS = r'<script>var __search = {transform: (query) => query.replace(/\binkmesh_|[^\p{L}\d_]+/gu, " ").trim()};</script>'


def outside_pages() -> list[str]:
    """The pages that the index lists, but that are not in docs. They keep their path from the repository's root."""
    return [path.removeprefix('../') for _, _, _, path in ENTRY.findall(INDEX.read_text()) if path.startswith('../')]


def on_config(config: Any) -> None:
    config['nav'] = [{'Contents': 'README.md'}]
    sections = {'#': config['nav']}
    current = config['nav']
    for level, heading, title, path in ENTRY.findall(INDEX.read_text()):
        if heading:
            current = sections[level] = []
            sections[level[:-1]].append({heading: current})
        else:
            current.append({title: path.removeprefix('../')})


def on_files(files: Files, config: Any) -> None:
    for path, source in {**{page: page for page in outside_pages()}, **ASSETS}.items():
        file = File(path, str(ROOT), config['site_dir'], config['use_directory_urls'])
        file.abs_src_path = str(ROOT / source)
        files.append(file)
    # A browser would run an example, or download it. So each gets a page that shows it.
    for example in sorted(path for path in (ROOT / EXAMPLES).iterdir() if path.is_file()):
        files.remove(next(file for file in files if file.src_uri == f'examples/{example.name}'))
        file = File(f'examples/{example.name}.md', str(ROOT), config['site_dir'], config['use_directory_urls'])
        file.abs_src_path = str(example)
        files.append(file)


def on_page_read_source(page: Any, **_: Any) -> str | None:
    source = Path(page.file.abs_src_path)
    if source.parent != ROOT / EXAMPLES:
        return None
    return f'# {source.name}\n\n```{source.suffix[1:].replace("mjs", "js").replace("jsx", "js")}\n{source.read_text()}```\n'


def on_page_markdown(markdown: str, page: Any, **_: Any) -> str:
    source = Path(page.file.abs_src_path).relative_to(ROOT).as_posix()
    linked = CODE_OR_LINK.sub(lambda found: link_for_site(found, source, page.file.src_uri), markdown)
    return '\n'.join(with_strict_lists(linked.split('\n')))


def on_page_content(html: str, **_: Any) -> str:
    """In a table, GitHub shows \\| as | even in code."""
    return re.sub(r'<td.*?</td>', lambda cell: cell[0].replace('\\|', '|'), html)


def on_post_page(html: str, **_: Any) -> str:
    return html.replace('</head>', f'{QUERY_AS_WORDS}</head>', 1)


def link_for_site(found: re.Match[str], source: str, place: str) -> str:
    """A link to a file that the site lacks becomes its path, as in the installed manual."""
    image, text, target = found.groups()
    if target is None or re.match(r'\w+:|#', target):
        return found[0]
    name, mark, anchor = target.partition('#')
    path = posixpath.normpath(posixpath.join(posixpath.dirname(source), name))
    if not path.startswith('docs/') and path not in outside_pages():
        return f'`{path}`' if text.strip('`') == path else f'{text} (`{path}` in the source code)'
    if path.startswith(EXAMPLES):
        path += '.md'
    return f'{image}[{text}]({posixpath.relpath(path.removeprefix("docs/"), posixpath.dirname(place) or ".")}{mark}{anchor})'


def with_strict_lists(lines: list[str]) -> Iterator[str]:
    """Python-Markdown needs four spaces for each level of a list, and blank lines around the items and their blocks of code."""
    columns: list[int] = []  # where the text of each open item begins
    in_code = False
    for line in lines:
        text = line.lstrip(' ')
        indent = len(line) - len(text)
        while text and not in_code and columns and indent < columns[-1]:
            columns.pop()
        moved = '    ' * len(columns) + line[columns[-1]:] if columns and text else line
        if text.startswith('```'):
            in_code = not in_code
            yield from ('', moved) if in_code else (moved, '')
        elif not in_code and (marker := LIST_MARKER.match(text)):
            columns.append(indent + marker.end())
            yield from ('', moved)
        else:
            yield moved
