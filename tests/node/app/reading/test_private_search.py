"""What a new record names is looked up in sealed records too, and a node learns no name that it cannot read."""

import re
from contextlib import nullcontext
from unittest.mock import patch

import pytest

from tests.histories.shifts import running
from tests.support.overhearing import overhearing
from tests.support.sealed_town import town

__all__ = ["town"]
PLATES = {"plain": "40C555DA", "for the officer": "30B123CA", "for the node": "10A111AA", "marked": "20D222DD"}
SEIZURE = "add seizure seized_at=2026-03-14 region=Buxoro 'items=heroin 1 kg powder' suspects='Zarbofov Olim'"


def add_known_plates(town):
    town.ok(f"add vehicle plate={PLATES['plain']}", "Karimov")
    town.ok(f"alert send --to scc-hq --target {PLATES['for the officer']} Stop --sealed --yes", "Tosheva")
    town.ok(f"add vehicle plate={PLATES['for the node']} --to scc-hq --yes", "Karimov")
    town.ok(f"add vehicle plate={PLATES['marked']} handling.tlp=AMBER", "Karimov")


def list_warned(town, more):
    said = town.ok(f"{SEIZURE} vehicles='{'; '.join(PLATES.values())}' --yes {more}", "Tosheva")
    return [name for name, plate in PLATES.items() if re.search(f"{plate} is (also known|WANTED)", said)], said


@pytest.mark.medium
def test_a_sealed_alert_that_only_the_officer_reads_warns_as_a_plain_one_does(town):
    add_known_plates(town)
    warned, said = list_warned(town, "")
    assert warned == ["plain", "for the officer", "for the node"]
    assert f"{PLATES['for the officer']} is WANTED: 1 alert" in said


@pytest.mark.live
@pytest.mark.medium
@pytest.mark.parametrize("is_home_closed", [False, True])
def test_a_node_that_cannot_read_a_record_hears_none_of_its_names(town, is_home_closed):
    add_known_plates(town)
    closed = patch("node.app.reading.private_search.is_closed", lambda _home: True) if is_home_closed else nullcontext()
    with running("mia-hq"), overhearing() as sent, closed:
        town.ok("find type:vehicle")  # the index has caught up
        warned, said = list_warned(town, "--to scc-hq --why 'case 7'")
        assert sent
        assert [request for request in sent if any(word in request for word in ("Zarbof", *PLATES.values()))] == []
        assert warned == (["for the officer", "for the node"] if is_home_closed else [*PLATES])
        assert ("NOT searched" in said) == is_home_closed
        assert len(town.json("consultations")["pending"]) == (not is_home_closed)


@pytest.mark.live
@pytest.mark.medium
def test_cards_for_marked_seizures_tell_the_node_no_target_of_an_alert_that_it_cannot_read(town):
    town.ok("alert send --to scc-hq --target 88S888SS --target 'Maxfiyev Sardor' Stop --sealed --yes", "Tosheva")
    town.ok(
        "add seizure seized_at=now region=UZ-SU 'items=opiy 1 g kukun' vehicles=88S888SS handling.tlp=AMBER", "Karimov"
    )
    with running("mia-hq"), overhearing() as sent:
        town.ok("find type:seizure")  # the index has caught up
        assert len(town.json("news --why duty", "Tosheva")["cards"]) == 1
    assert [request for request in sent if re.search("(?i)88S888SS|maxfi", request)] == []
