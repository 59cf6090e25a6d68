"""The manual's tables say what the saved runs say, and a set of runs has one program. No server is started."""

import sys
import tempfile
import unittest
from collections import Counter
from dataclasses import replace
from pathlib import Path
from xml.etree import ElementTree

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / 'bench/harness'))

import manual
import manual_pages
import manual_results
import run
from manual_parts import COUNTS, PARTS, Part
from manual_results import Results, Run, Setup

SETUP = Setup('inkmesh 1.2.3', 'ab' * 32, 'c0ffee', "the package's program", '2 cores', 'NATS 2.9')
COUNTED = ('instructions', 'allocations', 'lookups by name', 'system calls', 'wakeups', 'flushes', 'frames between nodes', 'bytes between nodes')


def rounds(part: str, contestant: str, *values: float | str, figure: str = 'cpu_us_per_delivery') -> list[Run]:
    """A run for each value. A text is the reason of a failure."""
    return [Run(part, contestant, number, '2030-01-02', {}, failure=value) if isinstance(value, str)
            else Run(part, contestant, number, '2030-01-02', {figure: value, 'latency_p50': value / 100})
            for number, value in enumerate(values, 1)]


def complete_set() -> Results:
    figures = dict.fromkeys((*manual.SAVED, *COUNTED), 7.0)
    return Results(SETUP, [Run(part.name, name, number, '2030-01-02', figures, {'wakeups': 'ms'})
                           for part, number, name in manual.missing_turns(list(PARTS), Results())])


def block(name: str, runs: list[Run]) -> str:
    return manual_pages.BLOCKS[name](Results(SETUP, runs))


class Pages(unittest.TestCase):
    def test_the_repository_has_what_the_saved_results_give(self) -> None:
        for path, text in manual_pages.files(manual_results.load(ROOT), ROOT).items():
            found = (ROOT / path).read_text() if (ROOT / path).exists() else None
            self.assertEqual(found, text, f'{path} differs from the saved results: run scripts/bench --manual --write')

    def test_a_complete_set_fills_every_table_and_chart(self) -> None:
        files = manual_pages.files(complete_set(), ROOT)
        pages = ''.join(files.pop(page) for page in manual_pages.PAGES)
        self.assertEqual({found[2] for found in manual_pages.MARKED.finditer(pages)}, set(manual_pages.BLOCKS))
        self.assertNotIn('not measured', pages)
        self.assertIn("on 2030-01-02 with inkmesh 1.2.3 at commit c0ffee, the package's program", pages)
        self.assertEqual(len(files), 2)
        for path, chart in files.items():
            self.assertIn(f'(../images/{path.name})', pages)
            self.assertIn('core NATS', ''.join(ElementTree.fromstring(chart).itertext()))
        self.assertNotIn('no result', manual_pages.goals_table(complete_set()))

    def test_every_run_of_the_set_is_shown_if_it_fails(self) -> None:
        runs = [replace(one, figures={}, units={}, failure=f'reason {i}.') for i, one in enumerate(complete_set().runs)]
        page = manual_pages.files(Results(SETUP, runs), ROOT)[Path('docs/reference/performance.md')]
        self.assertEqual([one for one in runs if one.failure not in page], [])

    def test_a_cell_is_the_median_of_the_valid_rounds(self) -> None:
        text = block('mesh', [*rounds('mesh', 'inkmesh', 90, 'a stroke was lost', 60, 62), *rounds('mesh', 'nats', 'no start')])
        self.assertIn('| **inkmesh** | flushed to two disks | 62 µs | 0.62 ms | not measured | 3 of 4 |', text)
        self.assertIn('| core NATS | not stored | failed | failed | failed | 0 of 1 |', text)
        self.assertIn('Round 2 of `mesh` failed for `inkmesh`: `a stroke was lost`', text)

    def test_a_backlog_beyond_the_full_speed_is_an_overload_and_no_loss(self) -> None:
        def cells(failure: str, full_speed: float) -> str:
            return block('mesh', [*rounds('mesh', 'inkmesh', failure),
                                  *rounds('mesh-closed', 'inkmesh', full_speed, figure='deliveries_per_s')])

        backlog = 'deliveries: 300 lost; 100 strokes were not acknowledged'
        self.assertIn('| overloaded | 0 of 1 |', cells(backlog, 5_000))
        self.assertIn('need 13,500 deliveries a second, and inkmesh reaches 5,000', cells(backlog, 5_000))
        self.assertIn(backlog, cells(backlog, 14_000))
        self.assertIn('301 lost', cells('deliveries: 301 lost; 100 strokes were not acknowledged', 5_000))

    def test_the_headline_covers_only_loads_at_which_both_ran(self) -> None:
        runs = [*rounds('mesh-100', 'inkmesh', 110), *rounds('mesh-100', 'nats', 100), *rounds('mesh-600', 'inkmesh', 40),
                *rounds('mesh-600', 'nats', 50), *rounds('mesh-1000', 'inkmesh', 30), *rounds('mesh-1000', 'nats', 'overloaded')]
        self.assertIn('With 100 to 600 drawings on three nodes, inkmesh uses 0.80 to 1.10 times', block('headline', runs))

    def test_writes_are_extrapolated_for_one_node(self) -> None:
        text = block('sizing', rounds('mesh', 'inkmesh', 3 * 6.2e6 / 1024, figure='written_kib_per_s'))
        self.assertIn('| 900 | 4,500 | not measured | 0.54 TB | not measured | 3.1 years | 1 |', text)

    def test_a_goal_is_judged_by_the_ratio_of_medians(self) -> None:
        runs = [*rounds('mesh-100', 'inkmesh', 100.4), *rounds('mesh-100', 'nats', 100),
                *rounds('mesh-closed', 'inkmesh', 10, 11, 90, figure='deliveries_per_s'),
                *rounds('mesh-closed', 'nats', 20, 10, 5, figure='deliveries_per_s'),
                *rounds('mesh-closed', 'ws-redis-flushed', 10, figure='deliveries_per_s')]
        text = manual_pages.goals_table(Results(SETUP, runs))
        self.assertIn('| mesh-100 | cpu_us_per_delivery, to nats | 1.004 | at most 1 | 1 and 1 | MISSED |', text)
        self.assertIn('| mesh-closed | deliveries_per_s, to nats | 1.100 | at least 1 | 3 and 3 | met |', text)
        self.assertIn('| mesh-closed | deliveries_per_s, to ws-redis-flushed | 1.100 | at least 2 | 3 and 1 | MISSED |', text)

    def test_only_the_text_between_markers_changes(self) -> None:
        page = 'before\n<!-- bench:setup -->\nold\n<!-- /bench -->\nafter\n'
        self.assertEqual(manual_pages.filled(page, Results()), page.replace('old', '\nNothing has been measured yet.\n'))
        for wrong in (page.replace('setup', 'other'), page.replace('<!-- /bench -->', ''), '<!-- bench:mesh -->\n' + page):
            self.assertRaises(ValueError, manual_pages.filled, wrong, Results())

    def test_numbers_are_rounded(self) -> None:
        for amount, text in ((0, '0'), (0.0996, '0.10'), (0.456, '0.46'), (2, '2.0'), (9.96, '10'), (83.4, '83'), (168.7, '169'),
                             (43_812, '43,800'), (-1.26, '-1.3')):
            self.assertEqual(manual_pages.rounded(amount), text)


class Sets(unittest.TestCase):
    def test_the_parts_name_workloads_and_contestants_that_exist(self) -> None:
        options = run.parse(['--encrypted', '--streams', '--against', ','.join(run.KNOWN)])
        servers = {each.name: each for each in run.contestants(options)}
        workloads = {each.name: each for each in run.WORKLOADS}
        for part in PARTS:
            with self.subTest(part.name):
                if part.name in workloads:
                    self.assertEqual([name for name in part.rounds if not workloads[part.name].takes(servers[name])], [])
                else:
                    self.assertIn(part.name, [COUNTS, *(goal.name for goal in run.GOALS)])

    def test_a_share_of_the_full_speed_becomes_a_rate_for_each_person(self) -> None:
        workload = next(each for each in run.WORKLOADS if each.name == 'mesh-fast')
        results = Results(SETUP, rounds('mesh-closed', 'inkmesh', 1, 162_000, 200_000, figure='deliveries_per_s'))
        self.assertEqual(manual.at_share_of_full_speed(workload, 2 / 3, results).options, ['mesh', '--drawings', '300', '--rate', '40.0'])
        self.assertRaises(ValueError, manual.at_share_of_full_speed, workload, 2 / 3, Results())

    def test_contestants_take_turns(self) -> None:
        self.assertEqual(Part('x', {'a': 3, 'b': 3, 'c': 1}).turns(), [(1, 'a'), (1, 'b'), (2, 'c'), (2, 'b'), (2, 'a'), (3, 'a'), (3, 'b')])
        for part in PARTS:
            self.assertEqual(Counter(name for _, name in part.turns()), part.rounds)

    def test_an_interrupted_set_continues_and_keeps_its_failures(self) -> None:
        *made, last = complete_set().runs
        made[0] = replace(made[0], figures={}, units={}, failure='lost')
        with tempfile.TemporaryDirectory() as folder:
            manual_results.save(Results(SETUP, made), Path(folder))
            results = manual.results_for(replace(SETUP, commit='later'), manual_results.load(Path(folder)), [])
        self.assertEqual(results, Results(SETUP, made))
        self.assertEqual(manual.missing_turns(list(PARTS), results), [(PARTS[-1], last.round, last.contestant)])

    def test_a_repeated_part_loses_its_runs(self) -> None:
        results = manual.results_for(SETUP, complete_set(), ['mesh'])
        self.assertEqual({part.name for part, _, _ in manual.missing_turns(list(PARTS), results)}, {'mesh'})

    def test_results_of_different_setups_are_never_mixed(self) -> None:
        for other in (replace(SETUP, sha256='cd' * 32), replace(SETUP, machine='8 cores'), replace(SETUP, rivals='NATS 2.10')):
            self.assertEqual(manual.results_for(other, complete_set(), []), Results(other))
            self.assertRaises(ValueError, manual.results_for, other, complete_set(), ['mesh'])


if __name__ == '__main__':
    unittest.main()
