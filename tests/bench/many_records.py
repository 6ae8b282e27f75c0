"""What a change to a thousand seizures costs, beside importing them. Costs are counted as in `breadth.py`."""

import shutil
from collections.abc import Iterator
from functools import partial
from pathlib import Path
from random import Random
from statistics import median

from tests.age.towns import make_town, running
from tests.age.uses import Use, in_copy_of
from tests.bench.breadth import cost_of, invent_name, type_command
from tests.bench.local import Bench
from tests.bench.table import Row
from tests.support.copied_keys import copy_with_keys
from tests.support.sealed_town import Town

_RECORDS = 1000
_GOAL = 2  # times the import
_IMPORT = "import"
_OWNER, _OTHER = "Karimov", "Tosheva"


def many_records(bench: Bench) -> None:
    """Add a row for each command, with the median of the rounds. Each begins with the newly imported records."""
    folder = bench.folder / "many"
    case_id = make_town(folder, is_aged=False)["case"]
    rounds = [dict(_measure_round(folder, case_id)) for _round in range(bench.rounds)]
    costs = {work: median(one[work] for one in rounds) for work in rounds[0]}
    import_s = costs.pop(_IMPORT)
    bench.table.add(Row("many-records", f"importing {_RECORDS:,} seizures", import_s, "s"))
    for work, cost_s in costs.items():
        is_met = cost_s <= _GOAL * import_s
        bench.table.add(
            Row("many-records", work, cost_s, "s", import_s, "the import", goal=f"within {_GOAL} x", met=is_met)
        )


def _measure_round(folder: Path, case_id: str) -> Iterator[tuple[str, float]]:
    town, chosen = Town(), f"--where 'type:seizure Boysun' --expect {_RECORDS}"

    def measure(line: str, by: str = _OWNER) -> float:
        return cost_of(partial(type_command, Use(line, by), f"{line} --yes"))

    def last_edition(by: str, counted: str) -> str:
        edition = town.json("import --list", by)["editions"][0]
        assert edition[counted] == _RECORDS, edition
        return str(edition["id"])

    imported = folder.with_name("many, imported")
    with in_copy_of(folder):
        _write_journal(Path("journal.csv"))
        with running("mia-hq"):
            yield _IMPORT, measure("import journal.csv --type seizure")
            last_edition(_OWNER, "new")
        for path in map(Path, ("disk", imported)):
            shutil.rmtree(path, ignore_errors=True)
        copy_with_keys(Path.cwd(), imported)
    works = {
        "fix": (f"fix {chosen} region=Buxoro", _OWNER),
        "tag": (f"tag {chosen} autumn", _OWNER),
        "link": (f"link {chosen} {case_id} --relation part_of", _OWNER),
        "retract": (f"retract {chosen} twice", _OWNER),
        "proposals": (f"fix {chosen} region=Buxoro", _OTHER),
    }
    for work, (line, by) in works.items():
        with in_copy_of(imported), running("mia-hq"):
            yield work, measure(line, by)
            yield f"undoing {work}", measure(f"import --undo {last_edition(by, 'changed')}", by)
            assert town.json("import --list", by)["editions"][0]["undone"]
    with in_copy_of(imported), running("mia-hq"):
        measure(*works["proposals"])
        yield "accept", measure(f"accept --edition {last_edition(_OTHER, 'changed')}")
        assert town.json("find Boysun region:Buxoro")["total"] == _RECORDS


def _write_journal(path: Path) -> None:
    draw = Random(1)
    rows = (
        f"{1 + row % 28:02}.{1 + row // 28 % 12:02}.2025 {row // 336 + 8}:15,Сурхандарья,Boysun,"
        f"{invent_name(draw)},80W{100 + row % 900}A{chr(65 + row // 900)},героин,{row + 1} г"
        for row in range(_RECORDS)
    )
    path.write_text("\n".join(["Дата,Область,Место,Задержанный,Гос. номер,Вещество,Вес", *rows, ""]))
