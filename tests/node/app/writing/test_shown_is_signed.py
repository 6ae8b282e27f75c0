"""Law 3 for every writing command, on a current, an ended and a retracted record.

What a command shows is the difference that it makes. If it fails, or says that the state holds, it leaves none.
"""

import json
import re
from pathlib import Path
from unittest.mock import patch

import pytest

from node.text.changes import change_lines
from node.text.labels import is_bookkeeping
from tests.support.command_table import list_writing_commands
from tests.support.record_examples import add_example
from tests.support.writing_cases import CASES, CONFLICT, MAP, TABLE

ENDINGS = {  # the ways in which a record of a type ends
    "alert": [
        "alert cancel {id} Found",
        "alert send --update {id} Armed",
        "fix {id} valid_until=2025-01-01 --allow not-wanted",
    ],
    "case": ["fix {id} status=closed --allow open-items"],
    "intel": ["fix {id} expires_at=2025-01-01"],
    "operation": ["fix {id} 'window.from=2025-01-01 01:00' 'window.to=2025-01-01 06:00'"],
    "rfi": ["fix {id} due_at=2025-01-01"],
}
REFUSED = {  # the cases that must fail even on a current record
    "accept": {2}, "conflicts": {0}, "evidence give": {1}, "fix": {7}, "link": {2, 3, 4, 5, 6}, "step": {1, 2},
    "tag": {2}, "tell": {0},
}  # fmt: skip
QUICK = {"link"}


def test_every_writing_command_has_a_case():
    assert list_writing_commands() == CASES.keys()


def read_all(town):
    """Every record as it is exported, by id."""
    lines = []
    for words in ("", "status:retracted"):
        Path("all.jsonl").unlink(missing_ok=True)
        assert town.run(f"export all.jsonl {words} --format jsonl --sealed")[0] in (0, 1)
        lines += Path("all.jsonl").read_text().splitlines()
    return {row["id"]: row for row in map(json.loads, lines)}


def holds(town, case, record):
    return case.aim(town.json(f"show {record}") | {"wanted": town.run("wanted")[1]})


def make_conflict(town, record):
    town.carry("mia-hq", "imt-4")
    town.ok(f"fix {record} instruction=Wait", "Karimov")
    town.ok(f"fix {record} instruction=Follow", "Yusupov", "imt-4")
    town.carry("imt-4", "mia-hq")


def play(town, case, ending):
    ids = {"id": add_example(town, case.type, case.more), "other": add_example(town, case.type, "tags=other")}
    if case.type == "alert":
        town.ok(f"retract {ids['other']} Twice", "Karimov")

    def fill(line):
        return re.sub(r"\{(id|other)\}", lambda match: ids[match[1]], line)

    for line, by in filter(None, [case.first, ending and (ending, "Karimov")]):
        if (line, by) == CONFLICT:
            make_conflict(town, ids["id"])
        else:
            with patch("node.app.writing.rules.common.wall_ms", return_value=0):  # so that an end may be in the past
                town.ok(fill(line), by)
    before, entries = read_all(town), town.json("status")["entries"]
    status, out, err = town.run(fill(case.line), case.by)
    after, is_signed = read_all(town), town.json("status")["entries"] > entries
    if status != 0 or not is_signed:
        assert (is_signed, after) == (False, before)
        assert out + err, "it says why"
    for record in before.keys() & after.keys():
        old, new = before[record]["fields"], after[record]["fields"]
        if before[record] != after[record]:
            assert record in fill(case.line) or record[:7] in out + err, "it changes only what it names"
        if (
            record == ids["id"]
            and case.line.startswith(("fix", "amend", "accept", "conflicts"))
            and "proposal" not in err
            and "--allow" not in err
        ):
            changed = {name: new.get(name) for name in {**old, **new} if not is_bookkeeping(name)}
            assert (
                {line for line in err.splitlines() if "→" in line and "factor" not in line}
                <= {*change_lines(old, changed)}
                <= {*err.splitlines()}
            )
    if status == 0 and case.aim is not None:
        assert holds(town, case, ids["id"]), "it has missed its aim"
        entries = town.json("status")["entries"]
        assert town.run(fill(case.line), case.by)[0] == 0
        assert town.json("status")["entries"] == entries, "the state held already"
    for alert in (row for row in after.values() if row["type"] == "alert" and row["record_state"] == "stands"):
        # So that its plates are not wanted in the next round.
        town.ok(f"retract {alert['id']} Done --allow not-wanted", "Karimov")
    return status


@pytest.mark.parametrize(
    ("command", "number"),
    [
        pytest.param(command, number, marks=[] if command in QUICK and number < 2 else [pytest.mark.medium])
        for command, cases in CASES.items()
        for number in range(len(cases))
    ],
)
def test_a_command_makes_the_difference_that_it_shows(town, command, number):
    case = CASES[command][number]
    Path("table.csv").write_text(TABLE)
    Path("map.toml").write_text(MAP)
    for ending in [None, *ENDINGS.get(case.type, ()), "retract {id} Wrong --allow open-items --allow custody"]:
        try:
            status = play(town, case, ending)
        except AssertionError as error:
            error.add_note(f"{case.line}, after: {ending}")
            raise
        if ending is None:
            assert (status != 0) == (number in REFUSED.get(command, ()))
