#!/usr/bin/env python3
"""Prints the licenses of what we pass on. They come from the copyright files of the Debian packages that own the code, so there is no
list to keep up to date.

  notices.py program BUILD    of the program in this build folder: its own, those of all headers that its compiler read, and the pages'
  notices.py files FILE...    of these files, such as shared libraries
  notices.py sources FILE...  instead, the source packages of these files, as NAME=VERSION

A file may be this machine's, or in a folder of deploy/release/sysroot.
"""

import argparse
import functools
import os
import re
import subprocess
import sys
from collections.abc import Iterable
from dataclasses import dataclass
from pathlib import Path

PROJECT = Path(__file__).resolve().parents[2]
RULE = f'\n\n{"=" * 100}\n'
COMMON_LICENSES = Path('/usr/share/common-licenses')
COMMON_LICENSE = re.compile(r'/usr/share/common-licenses/([A-Za-z0-9.-]*[A-Za-z0-9])')


@dataclass(frozen=True, order=True)
class Package:
    source: str
    source_version: str
    name: str
    root: Path

    def copyright(self) -> str:
        file = self.root / 'usr/share/doc' / self.name / 'copyright'
        if not file.is_file():
            sys.exit(f'notices.py: {file} is missing. Let dpkg install copyright files, and run: apt install --reinstall {self.name}')
        return file.read_text(encoding='utf-8', errors='replace').strip()


def output_of(command: list[str], accepted: tuple[int, ...] = (0,)) -> str:
    try:
        done = subprocess.run(command, capture_output=True, text=True, env={**os.environ, 'LC_ALL': 'C'})
    except FileNotFoundError:
        sys.exit(f'notices.py: {command[0]} is not installed. Licenses can be collected only on Debian, after a build with Ninja.')
    if done.returncode not in accepted:
        sys.exit(f'notices.py: {command[0]} failed: {done.stderr.strip()}')
    return done.stdout


@functools.cache
def root_of(folder: Path) -> Path:
    """The nearest folder with a database of dpkg."""
    return folder if folder == folder.parent or (folder / 'var/lib/dpkg/status').exists() else root_of(folder.parent)


def packages_in(root: Path, files: list[Path]) -> set[Package]:
    query = ['dpkg-query', f'--admindir={root / "var/lib/dpkg"}']
    # dpkg knows some files of /usr/lib by their earlier place in /lib.
    names = {file: (str(file), str(file).replace('/usr/lib', '/lib', 1)) for file in files}
    found = output_of([*query, '--search', *{name for both in names.values() for name in both}], accepted=(0, 1))
    owners = {path: listed.split(', ') for listed, path in re.findall(r'(?m)^(?!diversion |local diversion )(.+?): (/.*)$', found)}
    unknown = [file for file, both in names.items() if owners.keys().isdisjoint(both)]
    if unknown:
        sys.exit(f'notices.py: no Debian package has {unknown[0]}, so its license is unknown. Build with the packages of scripts/install.')
    shown = output_of([*query, '--show', '--showformat=${source:Package} ${source:Version} ${Package}\n',
                       *{name for listed in owners.values() for name in listed}])
    return {Package(source, version, name, root) for source, version, name in map(str.split, shown.splitlines())}


def packages_of(files: Iterable[Path]) -> list[Package]:
    by_root: dict[Path, list[Path]] = {}
    for file in sorted({file.resolve() for file in files}):
        by_root.setdefault(root_of(file.parent), []).append(file)
    return sorted(package for root, there in by_root.items() for package in packages_in(root, there))


def foreign_headers(build: Path) -> list[Path]:
    # With -n, Ninja does not rewrite its logs, which another build may be using.
    ninja = ['ninja', '-C', str(build), '-n', '-t']
    objects = [name for name in output_of([*ninja, 'inputs', 'inkmesh']).splitlines() if name.endswith('.o')]
    listed = output_of([*ninja, 'deps', *objects])
    if not objects or ': deps not found' in listed:
        sys.exit(f'notices.py: the program in {build} is not built. Build the target inkmesh first.')
    headers = {(build / name).resolve() for name in set(re.findall(r'(?m)^    (.+)$', listed))}
    own = (PROJECT / 'src', PROJECT / 'include', PROJECT / 'cmake', PROJECT / 'web', build)
    return [header for header in headers if not any(header.is_relative_to(folder) for folder in own)]


def notices(packages: list[Package]) -> str:
    """Each text once, and then the standard licenses to which these texts only refer."""
    titles: dict[str, list[str]] = {}
    for package in packages:
        titles.setdefault(package.copyright(), []).append(f'{package.name}, from {package.source} {package.source_version}')
    parts = ['\n'.join([*names, '', text]) for text, names in titles.items()]
    named = {(COMMON_LICENSES / name).resolve() for text in titles for name in COMMON_LICENSE.findall(text)}
    # Some texts misspell a name, or name a license that Debian has never had in that folder.
    parts += [f'{file}\n\n{file.read_text().rstrip()}' for file in sorted(named) if file.is_file()]
    return RULE + RULE.join(parts)


def of_program(build: Path) -> str:
    compiled_in = notices(packages_of(foreign_headers(build)))
    pages = (build / 'web/files/licenses.txt').read_text(encoding='utf-8').strip()
    return (f'{(PROJECT / "LICENSE").read_text().strip()}{RULE}The program was compiled with the headers of the following Debian '
            f'packages, and contains code from them.{compiled_in}{RULE}The pages that the program serves contain the following.\n\n{pages}')


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('what', choices=('program', 'files', 'sources'))
    parser.add_argument('paths', nargs='+', type=Path, metavar='PATH')
    arguments = parser.parse_args()
    for path in arguments.paths:
        if not path.exists():
            parser.error(f'{path} does not exist')
    if arguments.what == 'program':
        if len(arguments.paths) > 1:
            parser.error('name one build folder')
        text = of_program(arguments.paths[0].resolve())
    elif arguments.what == 'files':
        text = f'{RULE}Unchanged files of the following Debian packages come with the program.{notices(packages_of(arguments.paths))}'
    else:
        text = '\n'.join(sorted({f'{package.source}={package.source_version}' for package in packages_of(arguments.paths)}))
    sys.stdout.buffer.write(f'{text}\n'.encode())


main()
