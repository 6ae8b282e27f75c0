"""A proof always says whether its record is retracted, and its maker learns what it leaves out (SPEC.md 16)."""

from contextlib import closing

import pytest

from ledger.proof.selection import select_steps
from node.home.derived import build_index
from node.requests.router import RequestRouter
from protocol.body import encode_record
from protocol.entry import sign_row
from protocol.frame import Run
from tests.support.ledgers import World


@pytest.fixture
def world():
    return World()


@pytest.fixture
def officer(world):
    return world.certify(world.key("mia"), "officer", "mia")


@pytest.mark.parametrize(
    ("count", "chosen", "included"),
    [(1, [], [0]), (2, [], []), (2, [0], [0, 1]), (3, [], [2]), (3, [1], [1, 2]), (4, [0], [0, 1, 2, 3])],
)
def test_retraction_that_stands_is_included_and_an_included_one_brings_its_undo(
    world, officer, count, chosen, included
):
    record = world.record(officer)
    steps = [world.step(officer, record, "retract", **fields) for fields in [{"reason": "false"}, {"undo": True}] * 2]
    selection = select_steps(world.ledger, record, steps[:count], [steps[number] for number in chosen], {})
    assert selection.included_ids == {steps[number] for number in included}
    assert set(selection.added_ids) == {steps[number] for number in included if number not in chosen}
    assert len(selection.omitted) == count - len(included)


def test_void_undo_and_another_agencys_retraction_decide_nothing_and_are_named(world, officer):
    thief, stranger = (world.certify(world.key(agency), "officer", agency, 2) for agency in ("mia", "scc"))
    record = world.record(officer)
    retraction = world.step(officer, record, "retract", reason="false")
    undo = world.step(thief, record, "retract", [retraction], undo=True)
    proposal = world.step(stranger, record, "retract", reason="doubtful")
    world.revoke(world.key("mia"), thief.public, None)
    selection = select_steps(world.ledger, record, [retraction, undo, proposal], [undo], {})
    assert selection.included_ids == {retraction}
    assert {step.entry.id: step.reason for step in selection.omitted} == {undo: "void", proposal: "not_selected"}


def test_step_on_a_forked_log_is_named_as_disputed_by_the_proof_and_the_list(world, officer, tmp_path):
    [exhibit] = world.write(officer, [("record", encode_record("evidence", {}), ())])
    place = world.place(officer.public)
    give = world.step(officer, exhibit, "give", to="lab")
    rival = sign_row(
        officer, world.ledger.network_id, place, kind="record", body=b"\x80", time_ms=world.now_ms, refs=()
    )
    world.ledger.apply(world.ledger.commit([(Run(officer.public, place.seq, place.prev, (rival,)),)]))
    [omitted] = select_steps(world.ledger, exhibit, [give], [give], {}).omitted
    assert (omitted.step, omitted.reason) == ("give", "disputed")
    with closing(build_index(tmp_path / "search.db", world.ledger, lambda *_: None)) as index:
        router = RequestRouter(world.ledger, index)
        [row] = router.answer({"op": "custody"})["rows"]
        log = router.answer({"op": "log", "key": officer.public.hex()})
    assert [(step["step"], step["status"]) for step in row["uncounted"]] == [("give", "disputed")]
    assert (row["moves"], log["incomplete"]) == ([], ["forked"])


def test_only_the_withdrawal_of_a_chosen_comment_is_added(world, officer):
    record = world.record(officer)
    comments = [world.step(officer, record, "comment", text=text) for text in ("dry", "wet")]
    withdrawals = [world.step(officer, record, "withdraw", comment=comment.hex()) for comment in comments]
    selection = select_steps(world.ledger, record, [*comments, *withdrawals], comments[:1], {})
    assert selection.included_ids == {comments[0], withdrawals[0]}
