"""The same entries give the same totals and checks: in any order, from a rebuilt index, and whatever the limits."""

import random
from collections import Counter
from unittest.mock import patch

import pytest

from protocol import list_limits
from tests.histories.answers import copy_in_another_order, read_json, read_screens
from tests.histories.machine import ACTIONS
from tests.histories.model import HOME, NODES
from tests.histories.officers import Officers
from tests.support.shrunk_limits import limits_of

_WHOLE = 10_000
_READERS = {"mia-hq": "Karimov", "scc-hq": "Tosheva"}
_NEW_RECORDS = ("add_seizure", "send_alert", "ask", "register_exhibit", "plan_operation")
_PLATE = "01B204CA"


def play_history(draw, rounds):
    """Play a history in which every list grows beyond three rows."""
    officers = Officers()
    for _ in range(rounds):
        for action in (*_NEW_RECORDS * 3, *draw.choices(list(ACTIONS), list(ACTIONS.values()), k=15)):
            getattr(officers, action)(draw, draw.choice(sorted(filter(officers.can_write, HOME))))
        officers.carry(*draw.sample(sorted(NODES), 2))
    for source, target in (("imt-4", "scc-hq"), ("scc-hq", "mia-hq"), ("mia-hq", "scc-hq")):
        officers.carry(source, target)
    return officers


def gather_case(officers, node, officer):
    """Put the plain records into one case, and name one plate in several of its alerts and seizures."""
    town, other_node = officers.town, next(name for name in _READERS if name != node)
    case = town.json("add case title=All --yes", officer, node)["ids"][0]
    members = [record.id for record in officers.view(node).present if not record.is_sealed]
    for number in range(4):
        seizure = (
            f"add seizure seized_at=2026-03-0{number + 1} region=UZ-SU vehicles={_PLATE} 'items=geroin 1 kg kukun'"
        )
        members += town.json(f"{seizure} --yes", officer, node)["ids"]
        members += town.json(f"alert send --to {other_node} --target {_PLATE} Stop --yes", officer, node)["ids"]
    for member in members:
        town.run(f"link {member} {case} --relation=part_of", officer, node)
    return case


def list_differences(screens, whole):
    """Say where a screen disagrees with the one for which nothing was cut."""
    for name, screen in screens.items():
        expected = whole[name]
        figures, expected_figures = Counter(screen.figures), Counter(expected.figures)
        if (screen.status, figures) != (expected.status, expected_figures):
            yield f"{name!r} says {[*figures - expected_figures]} instead of {[*expected_figures - figures]}"
        if wrong_totals := screen.totals - expected.totals:
            yield f"{name!r} has lists of {[*wrong_totals]} rows instead of {[*expected.totals - screen.totals]}"
        for shown, total in screen.remainders:
            if shown >= total or total not in expected.totals:
                yield f"{name!r} says that it shows {shown} of {total}"


@pytest.mark.slow
@pytest.mark.history
@pytest.mark.parametrize("seed", range(1, 9))
def test_totals_and_checks_do_not_depend_on_limits_order_or_index(seed, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    draw = random.Random(seed)
    officers = play_history(draw, rounds=4)
    town, (node, officer) = officers.town, draw.choice(sorted(_READERS.items()))
    words = {"case": gather_case(officers, node, officer), "plate": _PLATE}
    differences = []

    def read(at, *sizes):
        # This one limit cuts no list: it says how long a teammate's alert is news, and so which cards there are.
        with limits_of(*sizes), patch.object(list_limits, "PAGE_RECENT_ALERTS", _WHOLE):
            return read_json(town, at, officer), read_screens(town, at, officer, size=sizes[0], **words)

    def compare(what, reading, whole):
        (answers, screens), (whole_answers, whole_screens) = reading, whole
        differences.extend(f"{what}: {difference}" for difference in list_differences(screens, whole_screens))
        differences.extend(f"{what}: {line} --json" for line in answers if answers[line] != whole_answers[line])

    whole, shrunk = read(node, _WHOLE), read(node, 2)
    compare("limits of 2", shrunk, whole)
    compare("limits of 3 and 2", read(node, 3, 2), whole)
    town.ok("reindex", at=node)
    compare("a rebuilt index", read(node, 2, 3), whole)
    if not copy_in_another_order(town, node, "twin", draw):
        copy_in_another_order(town, node, "other-twin", draw)
        whole = read("other-twin", _WHOLE)
    compare("another order", read("twin", _WHOLE), whole)
    compare("another order and limits of 3", read("twin", 3), whole)
    assert not differences, "\n".join(differences)
    assert not any(screen.remainders for screen in whole[1].values())
    assert sum(bool(screen.remainders) for screen in shrunk[1].values()) >= 10
