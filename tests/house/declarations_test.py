"""What is declared is also used: the steps of CONTRIBUTING.md's recipes that the compiler does not ask for."""

import glob
import os
import re
import unittest

from rules import ROOT


def read(path):
    with open(os.path.join(ROOT, path), encoding='utf-8') as file:
        return file.read()


def code_in(folder, but=None):
    """All C++ below the folder, without comments."""
    paths = [os.path.relpath(path, ROOT) for path in glob.glob(f'{ROOT}/{folder}/**/*', recursive=True)]
    text = ''.join(read(path) for path in paths if path.endswith(('.h', '.cpp')) and not (but and path.startswith(but)))
    return re.sub(r'//.*', '', text)


def members(code, struct):
    """The (type, name) of each data member."""
    body = re.search(rf'^struct {struct} {{\n(.*?)^}};', code, re.M | re.S).group(1)
    return re.findall(r'^  (?:const )?([\w:]+) (\w+)(?: = [^;]+)?;', body, re.M)


def metric_fields(path):
    """The field of each row METRIC(field, name, help) in the file."""
    return re.findall(r'^  METRIC\((\w+),', read(path), re.M)


def missing(fields, use, code):
    """The fields for which the code has no match of `use`, a pattern with FIELD in place of the name."""
    return [field for field in fields if not re.search(use.replace('FIELD', field), code)]


class Declarations(unittest.TestCase):
    def test_each_setting_is_read(self):
        fields = re.findall(r'^  SETTING\(\w+, (\w+),', read('include/inkmesh/numeric_settings.h'), re.M)
        self.assertIn('idle_ms', fields)
        code = code_in('src', but='src/config/')
        unread = missing(fields, r'(limits|storage)_?(\(\))?(\.|->)FIELD\b', code)
        self.assertEqual(unread, [], 'operators can set these, but no code reads them')

    def test_each_metric_of_the_core_is_filled(self):
        fields = metric_fields('include/inkmesh/core_status.h')
        self.assertIn('forks', fields)
        code = code_in('src/core')
        unfilled = missing(fields, r'status\.FIELD \+?= |\+\+status\.FIELD\b', code)
        self.assertEqual(unfilled, [], 'these are always 0: fill them in Core::Parts::status()')

    def test_each_metric_of_the_server_is_counted(self):
        fields = metric_fields('src/server/server_stats.h')
        self.assertIn('refused', fields)
        code = code_in('src/server')
        uncounted = missing(fields, r'\bFIELD\.add\(', code)
        self.assertEqual(uncounted, [], 'these are always 0: count them in ShardStats')

    def test_each_other_counter_is_filled_and_shown(self):
        code = code_in('src')
        shown = code_in('src/node/status')
        for struct in ('ServerStats', 'MeshStats', 'DocumentStats', 'StoreThreadStats', 'LoopStats'):
            fields = [name for kind, name in members(code, struct) if kind.startswith('std::uint')]
            self.assertNotEqual(fields, [], struct)
            hidden = missing(fields, r'\.FIELD\b', shown)
            self.assertEqual(hidden, [], f'{struct} counts these, but nothing shows them: add them to src/node/status/metrics.cpp')
            unfilled = missing(fields, r'\.FIELD \+?= |\+\+[\w.]+\.FIELD\b', code)
            self.assertEqual(unfilled, [], f'these fields of {struct} are always 0')

    def test_each_part_of_the_core_gets_its_ticks_and_flushes(self):
        code = code_in('src/core')
        parts = [member for group in re.findall(r'^struct (\w+Parts) {', code, re.M) for member in members(code, group)]
        self.assertIn(('PendingAcks', 'acks'), parts)
        for kind, name in parts:
            body = re.search(rf'^class {kind}\b[^;]*?{{\n(.*?)^}};', code, re.M | re.S)
            for function in re.findall(r'^  \S+ (tick|flush)\(', body.group(1), re.M) if body else []:
                # A part above it may make the call, through a reference of another name.
                names = '|'.join([name, *re.findall(rf'\b{kind}& (\w+_);', code)])
                self.assertTrue(re.search(rf'\b({names})\.{function}\(', code), f'nothing calls {name}.{function}()')


if __name__ == '__main__':
    unittest.main()
