"""A void record is written again as its author last had it."""

import pytest

from node.api.calls.status import WRITTEN_AGAIN
from tests.support.sealed_town import town
from tests.support.writing_officers import TOSHEVA

__all__ = ["town"]


def write(town, line, by="Saidov"):
    return town.json(line, by)["ids"][0]


def revoke(town, last):
    town.ok(f"revoke Saidov --last {last} --reason left --yes", "mia")


@pytest.mark.parametrize("readers", ["", "--to scc-hq"])
def test_copy_has_the_corrections_and_the_mark_and_its_exhibits_are_not_lost(town, readers):
    last = town.report("Earlier", "Saidov")
    seizure = write(town, f"add seizure seized_at=2026-03-14 region=UZ-SU items='geroin 700 kg kukun' {readers} --yes")
    own = write(town, f"add evidence exhibit_no=1 object=bag record={seizure}")
    other = write(town, f"add evidence exhibit_no=2 object=box record={seizure}", "Karimov")
    write(town, f"comment {seizure} weighed")
    write(town, f"fix {seizure} items='geroin 700 g kukun' handling.tlp=AMBER --allow amount")
    revoke(town, last)
    _status, copy, said = town.run(f"add --again {seizure}", "Karimov")
    shown = town.json(f"show {copy} --why 'case 7'", "Karimov")
    assert (shown["fields"]["items"][0]["mass_g"], shown["marked"]) == ("700", "AMBER")
    assert "not copied: comment" in said
    assert f"hamkor fix {other[:7]} record={copy[:7]}" in said
    assert "already been written" in town.refused(f"add --again {seizure}", "Karimov")
    exhibit = write(town, f"add --again {own}", "Karimov")
    assert town.json(f"show {exhibit} --why 'case 7'", "Karimov")["fields"]["record"] == shown["id"]


def test_what_its_author_took_back_is_neither_offered_nor_written_again(town):
    last = town.report("Earlier", "Saidov")
    alert, person = write(town, "alert send --to scc-hq --target 20J777JJ Stop"), write(town, "add person names=Olimov")
    write(town, f"alert cancel {alert} Found")
    write(town, f"retract {person} Mistake")
    revoke(town, last)
    status = town.run("status --json")[1]
    assert '"unexamined"' in status
    for record in (alert, person):
        assert record not in status
        assert "is not written again" in town.refused(f"add --again {record}", "Karimov")


def test_void_receipt_is_named_with_its_alert(town):
    alert = write(town, "alert send --to mia-hq --target 20J777JJ Stop", "Tosheva")
    last = town.report("Earlier", "Saidov")
    receipt = write(town, f"alert ack {alert}")
    revoke(town, last)
    assert receipt[:7] in town.ok("alert list --all")


def test_exhibit_is_written_again_for_its_seizure_if_that_still_counts(town):
    seizure = write(town, "add seizure seized_at=2026-03-14 region=UZ-SU items='opium 7 g'")
    exhibit = write(town, f"add evidence exhibit_no=1 object=bag record={seizure}")
    revoke(town, seizure)
    TOSHEVA.add("vehicle", plate="20J777JJ", links=[{"to": seizure, "relation": WRITTEN_AGAIN}])
    copy = write(town, f"add --again {exhibit}", "Karimov")
    assert town.json(f"show {copy}")["fields"]["record"] == seizure
