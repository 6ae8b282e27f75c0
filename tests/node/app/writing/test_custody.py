"""Who may hand an exhibit over, accept it, call a handover off, or undo one that was made in their place."""

from dataclasses import replace

import pytest

from keys.errors import UsageError
from node.app.core.session import Session
from node.app.writing.custody import check_calling_off, check_holder, check_taker, is_holder, list_reclaimable
from node.app.writing.target import target_of
from protocol.body import encode_step
from tests.support.raw_writing import sign
from tests.support.typed_seizure import OWNER
from tests.support.write_path import CONDITION, EXHIBIT, RECORD, add, add_step, make_target, session_of


def make_move(give_id, unit="mia-hq", **details):
    give = {"id": give_id, "to": "scc-hq", "author": {"unit": unit, "agency": "mia"}}
    return {"give": give, "take": None, "called_off": [], **details}


def exhibit_with(*moves):
    return make_target("evidence", loaded_exhibits={RECORD: {"moves": [*moves]}})


@pytest.mark.parametrize(
    ("own_unit", "holders_unit", "holds"),
    [("imt-4", "imt-4", True), ("imt-4", "scc-hq", False), ("", "", True), ("imt-4", "", False), ("", "imt-4", False)],
)
def test_exhibit_is_held_by_a_unit_or_by_the_agency_of_an_officer_without_one(own_unit, holders_unit, holds):
    holders = [{"unit": "", "agency": "mia"}, {"unit": holders_unit, "agency": "scc"}]
    assert is_holder(replace(OWNER, unit=own_unit), holders) == holds


def test_taker_is_refused_only_for_a_handover_that_they_name_and_that_is_for_somebody_else():
    exhibit = exhibit_with(make_move("ours", may_take=True), make_move("theirs", unit="", may_take=False))
    check_taker(Session(), exhibit, "ours")
    with pytest.raises(UsageError, match=r"^mia gave this exhibit to scc-hq\. Only the receiver"):
        check_taker(Session(), exhibit, "theirs")


@pytest.mark.parametrize(
    ("details", "refusal"),
    [
        ({"take": {"author": {"name": "Tosheva"}}}, "Tosheva has already signed"),
        ({"called_off": [{"id": "recall"}]}, "no handover is pending"),
        ({"doubt": "reclaimed"}, "no handover is pending"),
    ],
)
def test_handover_that_is_no_longer_pending_cannot_be_withdrawn(details, refusal):
    exhibit = exhibit_with(make_move("over", may_recall=True, **details), make_move("pending", may_recall=True))
    check_calling_off(Session(), exhibit, "recall", "pending")
    with pytest.raises(UsageError, match=refusal):
        check_calling_off(Session(), exhibit, "recall", "over")


def test_unit_can_undo_all_handovers_in_its_place_or_the_one_that_it_names():
    first, second = make_move("first", may_reclaim=True), make_move("second", may_reclaim=True)
    exhibit = exhibit_with(first, make_move("ordinary"), second)
    assert list_reclaimable(Session(), exhibit) == [first["give"], second["give"]]
    assert list_reclaimable(Session(), exhibit, "second") == [second["give"]]
    with pytest.raises(UsageError, match="no handover of this exhibit"):
        list_reclaimable(Session(), exhibit, "ordinary")


@pytest.mark.medium
def test_only_a_coordinator_of_its_agency_hands_on_for_a_dissolved_unit_and_names_how_that_got_the_exhibit(town):
    town.hire("Last", "mia", "imt-7")
    town.card("Uncertified", "mia", "mia-hq", more="--role coordinator")
    exhibit, foreign_exhibit = add("evidence", EXHIBIT), add("evidence", EXHIBIT, "Umarov")
    give = add_step(exhibit, "give", {"to": "imt-7", **CONDITION})
    take = add_step(exhibit, "take", {"give": give, **CONDITION}, "Last")
    record = bytes.fromhex(exhibit)
    not_held = sign("Aliyev", "step", encode_step(record, "give", {"to": "scc-hq", **CONDITION}), (record,))
    add_step(exhibit, "take", {"give": not_held.hex(), **CONDITION}, "Tosheva")  # this moves nothing
    add_step(exhibit, "give", {"to": "scc-hq", **CONDITION}, "Last")  # nor does this, since nobody takes it
    town.ok("revoke Last --reason left --yes", "mia")
    town.ok("revoke Umarov --reason left --yes", "sss")

    def check(officer, record_id):
        session = session_of(officer)
        return check_holder(session, target_of(session, record_id))[1]

    assert check("Karimov", exhibit) == {"for_unit": "imt-7", "after": take}
    for officer in ("Saidov", "Uncertified"):
        with pytest.raises(UsageError, match="A coordinator of mia can pass it on"):
            check(officer, exhibit)
    with pytest.raises(UsageError, match="A coordinator of sss can pass it on"):
        check("Karimov", foreign_exhibit)
