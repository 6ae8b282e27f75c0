"""Seizures that are reported twice, and which reports count (SPEC.md 10.2), for `event.json`.

The expected values are written out here; no code computes them.
"""

from collections.abc import Iterator, Sequence

from protocol.entry import EntryId
from protocol.vectors.record_story import RecordStory
from protocol.vectors.vector_cast import Case


class _Story(RecordStory):
    """Each agency writes through one officer."""

    def seizure(self, agency: str, **fields: object) -> EntryId:
        """Report a seizure."""
        return self.record(f"{agency} officer", "seizure", substance="heroin", amount="1", unit="kg", **fields)

    def same(self, agency: str, record: EntryId, other: EntryId, relation: str = "same_event") -> EntryId:
        """Link a record to another."""
        return self.step(f"{agency} officer", record, "link", to=other.hex(), relation=relation)

    def counted(self, name: str, counted: Sequence[EntryId], *possible: tuple[EntryId, EntryId]) -> Case:
        """The case."""
        pairs = sorted(sorted(one.hex() for one in pair) for pair in possible)
        return self.bundle(name) | {"counted": sorted(one.hex() for one in counted), "possible": pairs}


def _sure() -> Iterator[Case]:
    one = _Story()
    ours, theirs = one.seizure("mia"), one.seizure("scc")
    both, first = [ours, theirs], [min(ours, theirs)]
    yield one.counted("two reports without a link", both)
    one.same("mia", ours, theirs)
    yield one.counted("one originator's word makes them possibly the same", both, (ours, theirs))
    one.same("ncdc", theirs, ours)
    yield one.counted("a third agency's word makes nothing sure", both, (ours, theirs))
    said = one.same("scc", theirs, ours)
    yield one.counted("both originators say so, each in its direction: the smallest id counts", first)
    one.same("scc", theirs, ours, "other_event")
    yield one.counted("other_event changes no count", first)
    one.step("scc officer", theirs, "link", [said], to=ours.hex(), relation="same_event", remove=True)
    yield one.counted("a link that was removed says nothing", both, (ours, theirs))
    one.same("scc", ours, theirs)
    yield one.counted("both originators say so on one record", first)
    one.revoke("scc", "scc officer", len(one.entries["scc officer"]) - 1)
    yield one.counted("a void link says nothing", both, (ours, theirs))

    one = _Story()
    ours = one.seizure("mia")
    again = one.seizure("mia", links=[{"relation": "same_event", "to": ours.hex()}])
    yield one.counted("of two records of one agency its word alone, in the creation", [min(ours, again)])

    one = _Story()
    ours, again, intel = one.seizure("mia"), one.seizure("mia"), one.record("mia officer", "intel", narrative="a tip")
    one.same("mia", ours, again, "related")
    one.same("mia", ours, intel)
    one.same("mia", again, intel)
    one.same("mia", ours, ours)
    yield one.counted("another relation, another type and a link to itself join nothing", [ours, again])


def _groups() -> Iterator[Case]:
    one = _Story()
    low, middle, high = sorted(one.seizure("mia") for _ in range(3))
    one.same("mia", middle, low)
    one.same("mia", high, low)
    yield one.counted("sure pairs are joined into a group", [low])
    one.same("scc", middle, high)
    yield one.counted("a pair within a group is not possibly the same", [low])
    one.step("scc officer", low, "retract", reason="doubtful")
    yield one.counted("another agency's retraction is only a proposal", [low])
    back = one.step("mia officer", low, "retract", reason="counted twice")
    yield one.counted("a retracted record does not count, and still joins the others", [middle])
    other = one.seizure("scc")
    one.same("scc", other, low)
    yield one.counted("a retracted record is not possibly the same as another", [middle, other])
    one.step("mia officer", low, "retract", [back], undo=True)
    yield one.counted("a retraction that was undone", [low, other], (low, other))


def _counting_agency() -> Iterator[Case]:
    one = _Story()
    reports = {one.seizure(agency, counting_agency="ncdc"): agency for agency in ("mia", "scc")}
    low, high = sorted(reports)
    for agency in reports.values():
        one.same(agency, low, high)
    yield one.counted("neither originator is the counting agency: the smallest id", [low])
    writer = f"{reports[high]} officer"
    said = one.step(writer, high, "amend", set={"counting_agency": reports[high]})
    yield one.counted("the record whose originator is its counting agency", [high])
    one.step(writer, high, "amend", [said], set={"counting_agency": None})
    yield one.counted("a record that names no counting agency counts for its originator", [high])


def events() -> tuple[str, list[Case], list[Case]]:
    """SPEC.md 10.2."""
    about = (
        "SPEC.md 10.2. Bundles of the network in charter.json. `counted`: the seizures that count, ascending;"
        " `possible`: the pairs that are possibly the same."
    )
    return about, [*_sure(), *_groups(), *_counting_agency()], []
