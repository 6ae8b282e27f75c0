"""The six laws hold for answers to tasks, sightings and results, after careless writing and withdrawing.

The history is played once for each protection.
"""

import random
import re

import pytest

from tests.support.sealed_town import Town
from tests.support.sealed_town import town as town

PROTECTIONS = ("", "handling.tlp=AMBER", "--to scc-hq")
RECORDS = {
    "task": "add rfi kind=task to=scc-hq urgency=urgent question=Post",
    "alert": "add alert kind=alert status=actual to=scc-hq instruction=Stop targets=70D345EA",
    "exhibit": "add evidence exhibit_no=1 object=bag seal_no=A1 net_mass_g=10",
}
STATEMENTS = (
    "rfi done {task} {word}",
    "rfi refuse {task} {word}",
    "rfi delay {task} --until 2096-01-01 {word}",
    "alert sighting {alert} stopped --place {word}",
    "evidence result {exhibit} --substance opium --left 9 --used 1 --report {word}",
)
WHY = "--why 'case 7'"


def read_outline(town: Town, ids: dict[str, str], at: str = "mia-hq") -> tuple:
    """Return the task's state, the number of stops, and each statement with its unit and its label."""
    [task] = (row for row in town.json(f"rfi list {WHY}", at=at)["rows"] if row["id"] == ids["task"])
    [alert] = (row for row in town.json(f"alert list {WHY}", at=at)["rows"] if row["id"] == ids["alert"])
    steps = (step for id_ in ids.values() for step in town.json(f"show {id_} {WHY}", at=at)["steps"])
    statements = [
        (step["type"], step["author"]["unit"], step.get("caveat"))
        for step in steps
        if step["author"]["name"] == "Tosheva"
    ]
    return task["units"][0]["state"], len(alert.get("stops", ())), statements


def play(town: Town, protection: str, seed: int) -> tuple[dict[str, str], list[tuple]]:
    draw, word = random.Random(seed), "Lochin" if protection else "Open"
    ids = {name: town.json(f"{line} {protection} --yes", "Karimov")["ids"][0] for name, line in RECORDS.items()}
    written = [town.json(line.format(word=word, **ids), "Tosheva")["ids"][0] for line in draw.sample(STATEMENTS, k=5)]
    outlines = [read_outline(town, ids)]
    for _move in range(6):
        line = f"retract {draw.choice(written)} {draw.choice([word, word, '--undo'])}"
        _status, out, err = town.run(line, draw.choice(["Tosheva", "Tosheva", "Tosheva", "Karimov"]))
        outlines.append(read_outline(town, ids))
        assert (outlines[-1] != outlines[-2]) == bool(re.match("[0-9a-f]{10}", out)), ("law 3", line, out, err)
    return ids, outlines


@pytest.mark.slow
@pytest.mark.parametrize("seed", [1, 2, 4, 5])
def test_statements_are_the_same_whatever_their_protection_their_node_and_later_events(town: Town, seed: int) -> None:
    played = [play(town, protection, seed) for protection in PROTECTIONS]
    expected = played[0][1]
    assert all(outlines == expected for _ids, outlines in played), "law 5"
    assert "withdrawn" in str(expected), "nothing was withdrawn, so this shows little"

    town.carry("mia-hq", "scc-hq", "imt-4")
    assert all(read_outline(town, ids, "scc-hq") == expected[-1] for ids, _outlines in played), "law 4"
    outside = "".join(
        town.run(f"{line} --json", "Umarov", "imt-4")[1] for line in ("log --limit 999", "news", "alert list")
    )
    assert ("Open" in outside, "Lochin" in outside) == (True, False), "law 6"

    remarks = [
        town.json(f"comment {id_} seen", "Karimov")["ids"][0] for ids, _outlines in played for id_ in ids.values()
    ]
    for key in ("Karimov", "mia"):
        town.ok(f"erase {' '.join(remarks)} --reason court --yes", key)
    assert all(read_outline(town, ids) == expected[-1] for ids, _outlines in played), "law 2"

    town.ok("revoke Tosheva --reason left --yes --allow void", "scc")
    assert all(read_outline(town, ids) == expected[-1] for ids, _outlines in played), "law 1"
