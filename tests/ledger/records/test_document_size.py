"""An agency's quota in a record, and the additions that an index stores outside the document."""

from ledger.records.document import AGENCY_BYTES_MAX, FIELD, TAG, Document, fold
from tests.support.numbered_steps import amend, creation, id_of, step

OTHER = id_of(99).hex()
RECORD = creation(place="Denov", tags=["first"])
HALF_OF_QUOTA = "x" * (AGENCY_BYTES_MAX // 2)


def test_value_takes_the_bytes_that_the_specification_says():
    document = fold(RECORD, [step(1, "tag", by="scc-bek", add=["hot", "ёз"])])
    assert document.sizes == {"mia": (6 + 168 + 4 * 5) + (1 + 168 + 4 * 5), "scc": 2 * (1 + 168) + 4 * (3 + 2)}


def test_proposal_that_is_applied_twice_uses_its_room_once_and_frees_it_when_it_is_declined():
    proposal = amend(1, by="scc-bek", place="Termiz", note="moved")
    document = fold(RECORD, [proposal])
    sizes = dict(document.sizes)
    document.apply(proposal)
    assert document.sizes == sizes
    document.apply(step(2, "decline", naming=[proposal], proposal=proposal.id.hex()))
    assert document.sizes == sizes | {"scc": 0}


def test_steps_without_room_are_all_counted_and_one_that_replaces_as_much_still_fits():
    first = amend(1, note=HALF_OF_QUOTA)
    too_large = [amend(number, place=HALF_OF_QUOTA) for number in (2, 3)]
    document = fold(RECORD, [first, *too_large, amend(4, naming=[first], note=HALF_OF_QUOTA)])
    assert (document.left_out, document.live([FIELD + "note", FIELD + "place"])) == (2, [id_of(4)])
    assert Document.from_bytes(document.to_bytes()).left_out == 2


def test_step_that_adds_nothing_is_never_left_out():
    overfull = creation(place=HALF_OF_QUOTA, note=HALF_OF_QUOTA)
    proposal = amend(1, by="scc-bek", place="Termiz")
    decline = step(2, "decline", naming=[proposal], proposal=proposal.id.hex())
    document = fold(overfull, [proposal, decline, step(3, "comment", text="seen")])
    assert (document.left_out, document.proposals) == (0, {})


def test_originator_with_a_full_quota_can_still_remove_what_another_agency_added():
    tag = step(1, "tag", by="scc-bek", add=["hot"])
    filling = amend(2, note="x" * (AGENCY_BYTES_MAX - 600))
    document = fold(RECORD, [tag, filling])
    assert AGENCY_BYTES_MAX - document.sizes["mia"] < 168  # less than the smallest value takes
    document.apply(step(3, "tag", naming=[tag], remove=["hot"]))
    assert (document.left_out, list(document.members(TAG))) == (0, ["first"])
    document.apply(amend(4, never_set=None))  # the removal of a field is a value, which needs room
    assert document.left_out == 1


def list_adding_steps():
    """Return steps that add, replace and remove each kind of addition."""
    tags = step(1, "tag", add=["hot", "cold", "new"])
    proposals = [amend(number, by="scc-bek", place="Termiz", note=str(number)) for number in (2, 3, 4)]
    link = step(5, "link", by="scc-bek", to=OTHER)
    return [
        tags,
        *proposals,
        link,
        step(6, "link", by="sss-jon", to=OTHER),
        step(7, "link", by="scc-bek", naming=[link], to=OTHER),
        step(8, "attach", chunks=OTHER, name="face.jpg"),
        step(9, "withdraw", comment=OTHER),
        step(10, "tag", by="scc-bek", add=["hot", "first"]),
        step(11, "tag", by="mia-vali", seeing=[tags], remove=["hot"]),
        step(12, "decline", naming=proposals[:1], proposal=proposals[0].id.hex()),
    ]


def test_document_is_the_same_if_each_step_is_given_only_the_additions_that_it_needs():
    whole, stored, rows = Document.created(RECORD), Document.created(RECORD), set()
    for op in list_adding_steps():
        whole.apply(op)
        for _ in range(2):  # applying a step twice is the same as once
            needed = stored.list_needed(op)
            fetched = {row for row in rows if row.slot in needed and row.op in (needed[row.slot] or {row.op})}
            stored.attach(fetched)
            stored.apply(op)
            rows = (rows - fetched) | set(stored.detach(needed))
            stored = Document.from_bytes(stored.to_bytes())
            assert (stored.sizes, stored.proposal_count) == (whole.sizes, len(whole.proposals))
            assert (stored.slots, stored.proposals) == (Document.created(RECORD).slots, {})
    assert sorted(row.op[0] for row in rows) == [1, 1, 3, 4, 6, 7, 8, 9, 10, 10]
    stored.attach(rows, is_final=True)
    assert stored.to_bytes() == whole.to_bytes()
