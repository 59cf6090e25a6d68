"""The project's commands explain themselves, refuse what they do not know, and do not depend on what ran before."""

import json
import os
import re
import subprocess
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
SCRIPTS = sorted(path.name for path in (ROOT / 'scripts').iterdir() if path.is_file() and os.access(path, os.X_OK))
# A script that begins its work calls one of these.
TOOLS = ('apt-get', 'clang++', 'clang-format', 'clang-tidy', 'cmake', 'cpack', 'dpkg-query', 'git', 'ninja', 'npm')
# It notes the call and fails. Its output makes scripts/install believe that all packages are there.
FAKE_TOOL = '#!/bin/sh\necho "${0##*/} $*" >>"${0%/*}/calls"\necho install ok installed\n[ "${0##*/}" = dpkg-query ]\n'


class Scripts(unittest.TestCase):
    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.tools = Path(folder.name)
        for tool in TOOLS:
            (self.tools / tool).write_text(FAKE_TOOL)
            (self.tools / tool).chmod(0o755)

    def call(self, script: str, *arguments: str) -> tuple[subprocess.CompletedProcess[str], str]:
        """Calls a script by a relative path from another folder. Returns its result, and its calls of TOOLS."""
        calls = self.tools / 'calls'
        calls.write_text('')
        environment = {**os.environ, 'PATH': f'{self.tools}:{os.environ["PATH"]}', 'INKMESH_BIN': ''}
        done = subprocess.run([f'../{script}', *arguments], cwd=ROOT / 'docs', env=environment, capture_output=True, text=True)
        return done, calls.read_text()

    def test_each_answers_help(self) -> None:
        self.assertIn('test', SCRIPTS)
        for name in SCRIPTS:
            with self.subTest(name):
                done, calls = self.call(f'scripts/{name}', '--help')
                self.assertEqual((done.returncode, done.stderr, calls), (0, '', ''))
                self.assertIn(name, done.stdout)
        self.assertIn('.ci/run --all', self.call('.ci/run', '--help')[0].stderr)

    def test_each_refuses_what_it_does_not_know(self) -> None:
        for line in (*(f'{name} --bogus' for name in SCRIPTS), 'build -v', 'build release --bogus', 'demo --nodes 5 --node=3',
                     'format --check --bogus', 'format README.md', 'install --build --bogus', 'lint absent.py', 'package deb',
                     'release riscv64', 'release arm64 --fresh=yes', 'install --list-libraries cmake',
                     'test --quick --bogus', 'test --quick --soak', 'test --preset', 'test -R Cursor --verbos', 'test quick',
                     'test -L', 'test -R -j2', 'test --tests-regex=', 'test -L stoer', 'test -L foreach', 'test -L e2e_stoer'):
            with self.subTest(line):
                done, calls = self.call(*f'scripts/{line}'.split())
                self.assertEqual((done.returncode, done.stdout, calls), (2, '', ''), done.stderr)
                self.assertRegex(done.stderr, '(?m)^usage: ')

    def test_known_options_reach_the_build(self) -> None:
        for line, preset in (('build debug -j1 -k 0 inkmesh', 'debug'), ('faults --seed=7 --at-once 1', 'release'),
                             ('test --quick -LE web -j4 --repeat until-fail:2 --preset tsan', 'tsan'),
                             ('test --preset=tsan -L threads', 'tsan'), ('test -L e2e_yjs', 'release')):
            with self.subTest(line):
                self.assertIn(f'cmake --preset {preset} ', self.call(*f'scripts/{line}'.split())[1])

    def test_the_labels_that_the_project_names_are_accepted(self) -> None:
        named = set(re.findall(r'-L ([a-z0-9_]+)\b', ' '.join((ROOT / name).read_text() for name in ('.ci/run', 'CONTRIBUTING.md'))))
        self.assertIn('floods', named)
        for label in named:
            with self.subTest(label):
                self.assertIn('cmake --preset release ', self.call('scripts/test', '-L', label)[1])

    def test_only_a_selection_from_all_tests_installs_their_packages(self) -> None:
        short, everything = {'chromium-driver'}, {'chromium-driver', 'clang', 'nginx'}
        for line, packages in (('', short), ('-j 2 --repeat until-fail:2', short), ('--preset coverage -L short', short),
                               ('--quick', set()), ('-L store', set()), ('--all', everything), ('--all -LE ^short$', everything),
                               ('--tests-regex=Cursor', everything), ('-L house', set()), ('-L web', everything),
                               ('-R Cursor', everything), ('-E walk', everything), ('-L e2e', everything), ('--soak', everything),
                               ('--preset debug', everything), ('--preset tsan -L store', everything)):
            with self.subTest(line):
                self.assertEqual(set(self.call('scripts/test', *line.split())[1].split()) & everything, packages)

    def test_the_demo_knows_the_options_of_inkmesh_dev(self) -> None:
        described = (ROOT / 'src/cli/program.cpp').read_text().partition('void describe_dev(')[2].partition('\n}\n')[0]
        usage = self.call('scripts/demo', '--bogus')[0].stderr
        self.assertEqual(set(re.findall(r'\[(--[a-z-]+)', usage)), set(re.findall(r'[",](--[a-z-]+)"', described)))


class Presets(unittest.TestCase):
    def test_they_set_each_option_to_its_default(self) -> None:
        """CMake's cache would keep the value of an earlier command line."""
        defaults = dict(re.findall(r'(?m)^option\((\w+) ".*" (ON|OFF)\)', (ROOT / 'CMakeLists.txt').read_text()))
        base, *others = json.loads((ROOT / 'CMakePresets.json').read_text())['configurePresets']
        self.assertIn('INKMESH_WERROR', defaults)
        self.assertEqual({name: base['cacheVariables'].get(name) for name in defaults}, defaults)
        self.assertTrue(all('inherits' in preset for preset in others))


class NpmPackages(unittest.TestCase):
    def test_commands_that_start_together_install_once(self) -> None:
        with tempfile.TemporaryDirectory() as name:
            folder = Path(name)
            (folder / 'package-lock.json').write_text('{}')
            (folder / 'npm').write_text('#!/bin/sh\necho "$1" >>calls\nsleep 0.5\n')
            (folder / 'npm').chmod(0o755)
            command = ['cmake', f'-DFOLDER={folder}', '-P', str(ROOT / 'web/npm_ci.cmake')]
            env = {**os.environ, 'PATH': f'{folder}:{os.environ["PATH"]}'}
            runs = [subprocess.Popen(command, env=env) for _ in range(3)]
            self.assertEqual([run.wait() for run in runs], [0, 0, 0])
            self.assertEqual((folder / 'calls').read_text(), 'ci\n')


if __name__ == '__main__':
    unittest.main()
