"""What every command and screen costs on a network of a year's age, against a young one (`tests/age/towns.py`).

For a command the node is stopped, so it also pays for opening the store and the sealed records. For the page it runs.
"""

import shlex
import subprocess
import sys
from collections.abc import Mapping
from functools import partial
from pathlib import Path

from tests.age.towns import make_town, running
from tests.age.uses import OUTPUT, USES, Use, in_copy_of, open_page, prepared
from tests.bench.local import Bench
from tests.bench.table import Row, median, rounds, timed
from tests.support.sealed_town import PASSPHRASE

_RATIO_MAX = 3
_MANY_UPDATES = 200
_WHOLE_LEDGER = (
    "as-of", "audit", "backup", "changes", "copy", "export", "export, a table", "heads", "reindex", "report", "restore",
    "stick", "/picture/report?kind=dates&first=20260101",
)  # fmt: skip
_WHOLE_CASE = ("show, a case", "prove, a case", "/r/{case}", "/r/{case}/map", "/r/{case}/paper")


def aged(bench: Bench) -> None:
    """Add a row for the time of each command and screen, and one for the size of each file that a command writes."""
    folders = {"aged": bench.folder / "aged", "young": bench.folder / "young"}
    names = {town: make_town(folder, is_aged=town == "aged") for town, folder in folders.items()}
    for name, use in USES.items():
        sizes: dict[str, float] = {}
        works = {town: partial(_time_command, use, folder, names[town], sizes) for town, folder in folders.items()}
        _add_row(bench, name, f"hamkor {name}", rounds(bench.rounds, **works), "ms")
        if sizes["young"]:
            _add_row(bench, name, "  its file", sizes, "KB")
    times_ms = {town: _time_screens(folder, names[town], bench.rounds) for town, folder in folders.items()}
    for path in times_ms["young"]:
        _add_row(bench, path, f"page {path}", {town: times[path] for town, times in times_ms.items()}, "ms")


def updates(bench: Bench) -> None:
    """Add rows for a look-up and the first screens, after 200 updates of an alert against one."""
    folders = {count: bench.folder / f"updates-{count}" for count in (_MANY_UPDATES, 1)}
    names = {count: make_town(folder, is_aged=False, updates=count) for count, folder in folders.items()}
    times_ms = {count: _time_screens(folder, names[count], bench.rounds) for count, folder in folders.items()}
    figures = {f"page {path}": [times[path] for times in times_ms.values()] for path in ("/", "/found/{plate}")}
    for name in ("find", "", "wanted"):
        works = {str(n): partial(_time_command, USES[name], folder, names[n], {}) for n, folder in folders.items()}
        figures[f"hamkor {name}"] = [*rounds(bench.rounds, **works).values()]
    for work, (many_ms, one_ms) in figures.items():
        title, is_met = f"{_MANY_UPDATES} updates: {work}", many_ms <= 2 * one_ms
        bench.table.add(Row("updates", title, many_ms, "ms", one_ms, "one update", goal="within 2 x", met=is_met))


def _add_row(bench: Bench, name: str, work: str, figures: Mapping[str, float], unit: str) -> None:
    is_met = figures["aged"] <= _RATIO_MAX * figures["young"]
    goal, met = ("", None) if name in (*_WHOLE_LEDGER, *_WHOLE_CASE) else (f"within {_RATIO_MAX} x", is_met)
    bench.table.add(Row("aged", work, figures["aged"], unit, figures["young"], "young", goal=goal, met=met))


def _time_command(use: Use, folder: Path, names: Mapping[str, str], sizes: dict[str, float]) -> float:
    """Return the milliseconds that a command takes as a process, and note in `sizes` the KB that it has written."""
    with in_copy_of(folder), prepared(use, names) as line:
        words = [sys.executable, "-m", "node.cli", "--home", use.at, *shlex.split(line)]
        words += ["--key", f"{use.by}.key"] if use.by else []
        words += ["--passphrase-fd", "0"] if use.by or use.has_passphrase else []
        had_output, passphrases = Path(OUTPUT).exists(), f"{PASSPHRASE}\n".encode() * 2
        seconds = timed(partial(subprocess.run, words, input=passphrases, capture_output=True, check=False))
        written = [] if had_output else [Path(OUTPUT), *Path(OUTPUT).rglob("*")]
        sizes[folder.name] = sum(path.stat().st_size for path in written if path.is_file()) / 1000
    return seconds * 1000


def _time_screens(folder: Path, names: Mapping[str, str], round_count: int) -> dict[str, float]:
    with in_copy_of(folder), running("mia-hq"), open_page(names) as (window, paths):
        visits = {name: partial(window.request, "GET", path) for name, path in paths.items()}
        for visit in visits.values():  # the first loads code and templates
            visit()
        return {name: 1000 * median(timed(visit) for _ in range(round_count)) for name, visit in visits.items()}
