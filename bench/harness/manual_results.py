"""The saved results of the manual's set of runs. They all belong to one program on one machine."""
from __future__ import annotations

import json
import statistics
from dataclasses import asdict, dataclass, field
from pathlib import Path

FILE = Path("bench/manual.json")


@dataclass(frozen=True)
class Setup:
    """What was measured, and where."""

    version: str  # as `inkmesh --version` prints it
    sha256: str  # of the program
    commit: str
    build: str
    machine: str
    rivals: str  # their versions

    def continues(self, earlier: Setup) -> bool:
        """True if runs with this setup may be added to those of the earlier one."""
        return (self.sha256, self.machine, self.rivals) == (earlier.sha256, earlier.machine, earlier.rivals)


@dataclass(frozen=True)
class Run:
    part: str
    contestant: str
    round: int
    date: str
    figures: dict[str, float]  # none if the run failed
    units: dict[str, str] = field(default_factory=dict)  # of the figures of a workload in bench/goals
    failure: str = ""


@dataclass
class Results:
    setup: Setup | None = None
    runs: list[Run] = field(default_factory=list)

    def of(self, part: str, contestant: str) -> list[Run]:
        return [run for run in self.runs if (run.part, run.contestant) == (part, contestant)]

    def median(self, part: str, contestant: str, figure: str) -> float | None:
        """Of the valid runs. None if no run has the figure."""
        values = [run.figures[figure] for run in self.of(part, contestant) if figure in run.figures]
        return statistics.median(values) if values else None

    def ratio(self, part: str, contestant: str, against: str, figure: str) -> float | None:
        """The ratio of the medians of two contestants."""
        above, below = self.median(part, contestant, figure), self.median(part, against, figure)
        return above / below if above is not None and below else None


def load(root: Path) -> Results:
    """The results below `root`, or none if there is no such file."""
    if not (root / FILE).exists():
        return Results()
    saved = json.loads((root / FILE).read_text())
    return Results(Setup(**saved["setup"]), [Run(**run) for run in saved["runs"]])


def save(results: Results, root: Path) -> None:
    """Writes one line for each run. An interrupt leaves the previous file."""
    assert results.setup
    runs = ",\n".join(json.dumps({key: value for key, value in asdict(run).items() if value or key == "figures"}) for run in results.runs)
    draft = (root / FILE).with_suffix(".new")
    draft.parent.mkdir(parents=True, exist_ok=True)
    draft.write_text(f'{{"setup": {json.dumps(asdict(results.setup), indent=1)},\n"runs": [\n{runs}\n]}}\n')
    draft.replace(root / FILE)
