"""Holds the manual's generated pages to the program and its source. With --write, writes them first.

The program is INKMESH_BIN, or else build/release/inkmesh.
"""

import re
import sys
import unittest

import reference_pages as pages
from reference_pages import ROOT, read

PAGES = {
    'docs/reference/commands.md': pages.commands_page,
    'docs/reference/settings.md': pages.settings_page,
    'docs/reference/metrics.md': pages.metrics_page,
    'docs/reference/routes.md': pages.routes_page,
}


class Pages(unittest.TestCase):
    def test_each_is_current(self) -> None:
        for path, make in PAGES.items():
            with self.subTest(path):
                self.assertEqual(read(path), make(), f'{path} is outdated. Build the program, and run: {pages.REWRITE}')

    def test_each_command_is_found(self) -> None:
        self.assertIn('\n## inkmesh status\n', pages.commands_page())

    def test_each_setting_is_found_and_explained(self) -> None:
        keys = pages.setting_keys()
        self.assertIn('limits.memory', keys)
        self.assertEqual(set(pages.numeric_settings()) - set(keys), set())
        example = set(re.findall(r'(\w+):\s', read('tests/compat/cluster.yaml')))
        self.assertEqual(example ^ {key.rpartition('.')[2] for key in keys}, set(), 'tests/compat/cluster.yaml must have every key')
        words = set(re.findall(r'\w+', read('docs/reference/configuration.md') + read('docs/operating/revoking.md')))
        self.assertEqual([key for key in keys if key.rpartition('.')[2] not in words], [], 'explain these in docs/reference/configuration.md')

    def test_each_metric_is_found(self) -> None:
        names = [metric.name for metrics in pages.metric_groups().values() for metric in metrics]
        self.assertEqual(len(names), len(set(names)))
        self.assertIn('ready', names)
        literals = set(re.findall(r'[(=]\s*"([a-z_]+)"[,;]', read(pages.METRICS_SOURCE).partition('void add_node(')[2])) - {'up'}
        self.assertEqual(literals - set(names), set(), 'these look like metrics that METRIC_CALL does not find')

    def test_each_route_is_found(self) -> None:
        routes = pages.routes()
        self.assertEqual(len(routes), len(re.findall(r'^ +\{"[A-Z]+",', read(pages.ROUTES_SOURCE), re.M)))
        described = list(pages.operations())
        missing = [route[:2] for route in routes if not any(route.fits(method, path) for method, path, _, _ in described)]
        self.assertEqual(missing, [], 'describe these in docs/openapi.yaml')


if __name__ == '__main__':
    if '--write' in sys.argv:
        sys.argv.remove('--write')
        for page, make_page in PAGES.items():
            (ROOT / page).write_text(make_page(), encoding='utf-8')
    unittest.main()
