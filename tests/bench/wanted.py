"""What it costs to compare every row of an import with the wanted list, against the last release."""

import json
import os
import random
import subprocess
import sys
from pathlib import Path

from tests.bench.local import Bench
from tests.bench.table import Row, rounds
from tests.support.paths import ROOT
from tests.support.released import released_program
from tests.support.wanted_names import make_people

_TARGETS = 1000
_ROWS = 10_000
# It runs under either program, and prints the seconds of the import.
_IMPORTER = """
import json, subprocess, sys, time
import hamkor.testing
folder = sys.argv[1]
with hamkor.testing.network("mia", "scc") as net:
    net.client("mia").feed("alert", json.load(open(f"{folder}/alerts.json")), source="wanted")
    net.settle()
    for agency in ("mia", "scc"):
        net.client(agency).find("plate:99Z999ZZ")  # it waits for the index
    command = [sys.executable, "-m", "node.cli", "--home", net.home("scc"), "import", f"{folder}/cars.csv", "--yes"]
    start = time.perf_counter()
    subprocess.run([*map(str, command), "--key", str(net.key("scc"))], check=True, capture_output=True)
    print(time.perf_counter() - start)
"""


def wanted(bench: Bench) -> None:
    """Each row has a plate and an owner. Half of the targets are plates, and 1 row in 200 has something wanted."""
    _write_files(bench.folder)
    programs = {"today": ROOT, "release": released_program(bench.folder)}
    seconds = rounds(
        bench.rounds, **{name: lambda at=at: _time_import(at, bench.folder) for name, at in programs.items()}
    )
    today, release = seconds["today"], seconds["release"]
    title = f"import {_ROWS:,} rows beside {_TARGETS:,} targets"
    bench.table.add(Row("wanted", title, today, "s", release, "0.8.0", goal="within 1.1 x", met=today <= 1.1 * release))


def _write_files(folder: Path) -> None:
    draw, people = random.Random(1), make_people(_TARGETS + _ROWS // 4, 1)
    names = [f"{draw.choice(people).full_name} {draw.randint(1950, 2005)}" for _ in range(_ROWS + _TARGETS)]
    plates = [f"{10 + number // 900}A{100 + number % 900}BC" for number in range(_ROWS + _TARGETS)]
    targets = [*plates[_ROWS - 25 :][: _TARGETS // 2], *names[_ROWS - 25 :][: _TARGETS // 2]]
    alert = {
        "kind": "alert",
        "status": "actual",
        "to": ["scc-hq"],
        "instruction": "Задержать и сообщить в дежурную часть",
    }
    (folder / "alerts.json").write_text(json.dumps({at: alert | {"targets": [one]} for at, one in enumerate(targets)}))
    rows = (f"{plate};{name}\n" for plate, name in zip(plates[:_ROWS], names, strict=False))
    (folder / "cars.csv").write_text("Гос. номер;Владелец\n" + "".join(rows))


def _time_import(program: Path, folder: Path) -> float:
    environment = os.environ | {"PYTHONPATH": os.pathsep.join(map(str, (program, program / "node" / "library")))}
    command = [sys.executable, "-c", _IMPORTER, str(folder)]
    return float(subprocess.run(command, cwd=program, env=environment, check=True, stdout=subprocess.PIPE).stdout)
