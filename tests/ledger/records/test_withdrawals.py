"""Which comments and files of a record are withdrawn, and who may withdraw them (SPEC.md 10.1)."""

from dataclasses import replace

from ledger.records.document import fold
from ledger.records.withdrawals import find_withdrawn, list_withdrawing_agencies
from protocol.schema import step_schemas, type_names
from tests.support.numbered_steps import amend, creation, id_of, step
from tests.support.sealed_town import town

__all__ = ["town"]


def list_withdrawn(*steps):
    return [step_id[0] for step_id in find_withdrawn(fold(creation(place="Denov"), steps), steps)]


def test_comment_is_its_writers_to_withdraw_and_a_file_also_the_originators():
    agencies = {
        kind: list_withdrawing_agencies(kind, "scc", "mia") for kind in ("comment", "result", "account", "attach")
    }
    assert agencies == {"comment": {"scc"}, "result": {"scc"}, "account": {"scc"}, "attach": {"scc", "mia"}}
    assert list_withdrawing_agencies("amend", "scc", "mia") == set()


def test_every_step_can_be_withdrawn_or_says_why_it_is_final():
    for name, schema in (pair for type_name in type_names() for pair in step_schemas(type_name).items()):
        assert bool(schema.get("statement")) != bool(schema.get("final")), name
        assert (list_withdrawing_agencies(name, "scc", "mia") == {"scc"}) == ("statement" in schema), name


def test_comment_is_withdrawn_only_while_its_own_agency_says_so():
    comments = [step(number, "comment", by="scc-bek", text="seen") for number in (1, 2, 3, 4)]
    undone = step(5, "withdraw", by="scc-bek", comment=id_of(3).hex())
    withdrawals = [
        undone,
        step(6, "withdraw", by="scc-bek", naming=[undone], comment=id_of(3).hex(), undo=True),
        step(7, "withdraw", by="mia-ali", comment=id_of(1).hex()),
        step(8, "withdraw", by="scc-nur", comment=id_of(1).hex()),
        step(9, "withdraw", by="mia-ali", comment=id_of(2).hex()),
    ]
    assert list_withdrawn(*comments, *withdrawals) == [1]


def test_only_the_step_that_attached_a_file_which_is_gone_is_withdrawn():
    gone, tag = step(1, "attach", chunks=id_of(91).hex()), step(2, "tag", add=["hot"])
    others = [
        step(3, "attach", naming=[gone], chunks=id_of(91).hex(), detach=True),
        step(4, "attach", chunks=id_of(92).hex()),
        replace(step(5, "attach", chunks=id_of(93).hex()), apart=True),
        step(6, "tag", naming=[tag], remove=["hot"]),
        amend(7, by="scc-bek", note="only proposed"),
    ]
    assert list_withdrawn(gone, tag, *others) == [1]


def test_officer_withdraws_a_comment_by_its_id_and_the_record_stays(town):
    seizure = "add seizure seized_at=2026-03-14 region=UZ-SU 'items=geroin 2 kg kukun' place=Denov --yes"
    record = town.json(seizure, "Karimov")["ids"][0]
    comment = town.json(f"comment {record} Zulfiya", "Karimov")["ids"][0]
    town.ok(f"retract {comment} 'wrong record'", "Karimov")
    assert "[WITHDRAWN] comment: Zulfiya" in town.ok(f"history {record}")
    assert town.json(f"show {record}")["retracted"] is None
