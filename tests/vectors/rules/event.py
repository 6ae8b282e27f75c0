"""Generate `event.json`: which reports count when a seizure is reported more than once (SPEC.md 10.2).

The expected values are written out here, not computed.
"""

from collections.abc import Iterator, Sequence

from protocol.entry import EntryId
from tests.vectors.fixtures.record_story import RecordStory
from tests.vectors.fixtures.vector_cast import Case


class _SeizureStory(RecordStory):
    """A story in which each agency reports seizures through one officer."""

    def seizure(self, agency: str, **fields: object) -> EntryId:
        """Let the officer of `agency` report a seizure, and return the record's id."""
        return self.record(f"{agency} officer", "seizure", substance="heroin", amount="1", unit="kg", **fields)

    def link(self, agency: str, record: EntryId, other: EntryId, relation: str = "same_event") -> EntryId:
        """Let the officer of `agency` link `record` to `other`, and return the step's id."""
        return self.step(f"{agency} officer", record, "link", to=other.hex(), relation=relation)

    def to_case(self, name: str, counted: Sequence[EntryId], *possible: tuple[EntryId, EntryId]) -> Case:
        """Return a case in which the `counted` seizures count, and each pair in `possible` may be the same event."""
        pairs = sorted(sorted(record_id.hex() for record_id in pair) for pair in possible)
        return self.bundle(name) | {"counted": sorted(record_id.hex() for record_id in counted), "possible": pairs}


def _make_duplicate_cases() -> Iterator[Case]:
    """Yield cases about when two reports are certainly, or only possibly, the same event."""
    story = _SeizureStory()
    mia_report, scc_report = story.seizure("mia"), story.seizure("scc")
    both, first = [mia_report, scc_report], [min(mia_report, scc_report)]
    yield story.to_case("two reports without a link", both)
    story.link("mia", mia_report, scc_report)
    yield story.to_case("one originator's word makes them possibly the same", both, (mia_report, scc_report))
    story.link("ncdc", scc_report, mia_report)
    yield story.to_case("a third agency's word makes nothing sure", both, (mia_report, scc_report))
    link = story.link("scc", scc_report, mia_report)
    yield story.to_case("both originators say so, each in its direction: the smallest id counts", first)
    story.link("scc", scc_report, mia_report, "other_event")
    yield story.to_case("other_event changes no count", first)
    story.step("scc officer", scc_report, "link", [link], to=mia_report.hex(), relation="same_event", remove=True)
    yield story.to_case("a link that was removed says nothing", both, (mia_report, scc_report))
    story.link("scc", mia_report, scc_report)
    yield story.to_case("both originators say so on one record", first)
    story.revoke("scc", "scc officer", len(story.entries["scc officer"]) - 1)
    yield story.to_case("a void link says nothing", both, (mia_report, scc_report))

    story = _SeizureStory()
    mia_report = story.seizure("mia")
    second_report = story.seizure("mia", links=[{"relation": "same_event", "to": mia_report.hex()}])
    yield story.to_case(
        "of two records of one agency its word alone, in the creation", [min(mia_report, second_report)]
    )

    story = _SeizureStory()
    mia_report = story.seizure("mia")
    second_report = story.seizure("mia")
    intel = story.record("mia officer", "intel", narrative="a tip")
    story.link("mia", mia_report, second_report, "related")
    story.link("mia", mia_report, intel)
    story.link("mia", second_report, intel)
    story.link("mia", mia_report, mia_report)
    yield story.to_case("another relation, another type and a link to itself join nothing", [mia_report, second_report])


def _make_group_cases() -> Iterator[Case]:
    """Yield cases in which several reports of one event form a group."""
    story = _SeizureStory()
    low, middle, high = sorted(story.seizure("mia") for _ in range(3))
    story.link("mia", middle, low)
    story.link("mia", high, low)
    yield story.to_case("sure pairs are joined into a group", [low])
    story.link("scc", middle, high)
    yield story.to_case("a pair within a group is not possibly the same", [low])
    story.step("scc officer", low, "retract", reason="doubtful")
    yield story.to_case("another agency's retraction is only a proposal", [low])
    retraction = story.step("mia officer", low, "retract", reason="counted twice")
    yield story.to_case("a retracted record does not count, and still joins the others", [middle])
    other = story.seizure("scc")
    story.link("scc", other, low)
    yield story.to_case("a retracted record is not possibly the same as another", [middle, other])
    story.step("mia officer", low, "retract", [retraction], undo=True)
    yield story.to_case("a retraction that was undone", [low, other], (low, other))


def _make_counting_agency_cases() -> Iterator[Case]:
    """Yield cases in which the field `counting_agency` decides which report of a group counts."""
    story = _SeizureStory()
    reports = {story.seizure(agency, counting_agency="ncdc"): agency for agency in ("mia", "scc")}
    low, high = sorted(reports)
    for agency in reports.values():
        story.link(agency, low, high)
    yield story.to_case("neither originator is the counting agency: the smallest id", [low])
    writer = f"{reports[high]} officer"
    amendment = story.step(writer, high, "amend", set={"counting_agency": reports[high]})
    yield story.to_case("the record whose originator is its counting agency", [high])
    story.step(writer, high, "amend", [amendment], set={"counting_agency": None})
    yield story.to_case("a record that names no counting agency counts for its originator", [high])


def make_event_vectors() -> tuple[str, list[Case], list[Case]]:
    """Return the description, valid cases and refused cases of `event.json` (SPEC.md 10.2)."""
    about = (
        "SPEC.md 10.2. Bundles of the network in charter.json. `counted`: the seizures that count, ascending;"
        " `possible`: the pairs that are possibly the same."
    )
    return about, [*_make_duplicate_cases(), *_make_group_cases(), *_make_counting_agency_cases()], []
