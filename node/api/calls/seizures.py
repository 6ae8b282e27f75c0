"""Requests that count seizures, and that help to count each one only once (SPEC.md 10.2)."""

from collections.abc import Sequence
from typing import Annotated, Any, Final, NotRequired, TypedDict

from keys.errors import UsageError
from node.api.arguments import RequiredText, Truthy
from node.api.calls.rows import (
    Author,
    Fields,
    FieldValue,
    HeldLog,
    IncomingEntries,
    Maskable,
    SealedCoverage,
    SilentNode,
    StoreDamage,
    UnloggedRecords,
    WrongClock,
)
from node.api.request import NodeRequest
from node.api.table import SELECTING, Joins, RequestSpec
from protocol.codec import Value

PLAIN_GROUPINGS: Final = ("substance", "region", "month", "agency", "unit")  # the index keeps their sums


class StatsRow(TypedDict):
    key: str  # the substance, region, month, agency or unit
    count: int
    mass_g: str  # a decimal number
    other: dict[str, str]  # amounts that have no mass, by unit
    qualified: NotRequired[dict[str, dict[str, str]]]  # the parts that are suspected, approximate or gross, by unit
    sealed: NotRequired[bool]  # only sealed records support it


class UncountedItems(TypedDict):
    """The drugs that only the second report of a seizure names. They are not in the totals."""

    report: str  # short ids
    counted: str
    agency: str  # of the report that is counted
    items: list[Fields]  # "substance", "amount" and "unit", as far as they are given
    sealed: NotRequired[bool]  # it quotes a sealed report


class DifferingAmounts(TypedDict):
    """The drugs of which a seizure has other amounts than the totals count: in a second report, or in a conflict."""

    report: str  # short ids; they are equal for a conflict
    counted: str
    items: list[Fields]  # as in `UncountedItems`
    counted_items: list[Fields]
    sealed: NotRequired[bool]


class MovingConflict(TypedDict):
    """A conflicting correction by which a seizure would be in another row or period."""

    counted: str  # the seizure's short id
    field: str
    value: FieldValue  # that the figures take
    other: FieldValue
    sealed: NotRequired[bool]


class UncountedDrugs(TypedDict):
    """The keys of a `StatsAnswer` on drugs that its figures may lack, as a report repeats them."""

    uncounted: list[UncountedItems]
    uncompared: int
    differing: NotRequired[list[DifferingAmounts]]
    conflicts: NotRequired[list[MovingConflict]]


class CreditedRow(TypedDict):
    """The seizures in one agency's figures that another agency has reported, and has named it as counting them."""

    agency: str
    reported_by: str
    count: int
    mass_g: str


class StatsAnswer(SealedCoverage):
    by: str
    rows: list[StatsRow]
    tables: NotRequired[dict[str, list[StatsRow]]]  # for each grouping in `also_by`
    same: int  # reports that are not counted, because another report of the same seizure is
    possibly: list[list[str]]  # pairs of short ids that only one side calls the same seizure
    marked_left_out: int
    erased: int
    includes_sealed: NotRequired[bool]  # sealed entries have gone into it
    closed: NotRequired[int]  # seizures that a search for words leaves out, because their review is overdue
    credited: NotRequired[list[CreditedRow]]  # only if a grouping is by agency
    not_heard: list[SilentNode]
    not_searched: NotRequired[int]  # entries that the index lacks
    coming: NotRequired[IncomingEntries]
    held_back: NotRequired[list[HeldLog]]
    no_room_to_log: NotRequired[UnloggedRecords]
    damaged: NotRequired[StoreDamage]
    clock: NotRequired[WrongClock]
    # Only with `values_of`. For each item: the record's id, its time, region, agency, unit, whether it is sealed,
    # substance, measure, whole amount, billionths, and the texts of each such field (None if it is closed).
    items: NotRequired[list[list[Any]]]
    own_fields: NotRequired[list[str]]  # that those seizures have
    # Only with `twins`:
    alike: NotRequired[list[list[str]]]  # pairs of short ids that look like one seizure
    compared: NotRequired[int]  # always 0; it is a key of `--json`
    repeated: NotRequired[list[str]]  # the ids of the reports in "same"
    uncounted: NotRequired[list[UncountedItems]]
    differing: NotRequired[list[DifferingAmounts]]
    conflicts: NotRequired[list[MovingConflict]]
    uncompared: NotRequired[int]  # sealed reports that were not compared with the plain one that is counted
    # The node logs and removes these:
    counted: NotRequired[list[bytes]]  # the marked records in the figures
    searched: NotRequired[int]


def _read_grouping(raw: Value, _name: str) -> str:
    if raw not in PLAIN_GROUPINGS:
        raise UsageError("statistics can be grouped by substance, region, month or agency")
    return str(raw)


def _read_groupings(raw: Value, name: str) -> list[str]:
    return [*dict.fromkeys(_read_grouping(grouping, name) for grouping in raw)] if isinstance(raw, list) else []


class StatsRequest(NodeRequest[StatsAnswer]):
    """Count the seizures that match a query. A joint seizure is counted once."""

    op = "stats"
    spec = RequestSpec(
        answered_in="search.search",
        counts=True,
        patient=True,
        searches=True,
        sums_up=True,
        join="totals",
        joins=SELECTING,
    )
    by: Annotated[str, _read_grouping]
    also_by: Annotated[Sequence[str], _read_groupings] = ()  # further groupings, which cost less than a request each
    words: str = ""
    twins: bool = False  # also compare the reports with each other
    values_of: Sequence[str] | None = None  # also list each counted item with these fields, to be grouped by anything


class SameSeizureRow(Maskable):
    record: bytes
    agency: str
    same: list[list[Any]]  # [id of a sealed report, the agencies that call it the same seizure]
    counted_as: NotRequired[bytes | None]  # the plain report that counts in its place
    group: NotRequired[bytes | None]  # the least id among the plain reports of the same seizure, if there are several
    is_retracted: NotRequired[bool | None]
    # Only for a sealed report, whose "same" has all links on it:
    sealed: NotRequired[bool]
    denied: NotRequired[list[list[Any]]]  # like "same", for the links that say that it is another seizure
    is_counting: NotRequired[bool | None]  # its agency is the counting agency
    # Only with `words`:
    matches: NotRequired[bool | None]  # they select it
    speaks: NotRequired[bool | None]  # they would without their period and drugs, so they select its other reports
    items: NotRequired[list[Fields]]  # with `with_items`; as in `UncountedItems`


class SameAnswer(SealedCoverage):
    rows: list[SameSeizureRow]
    facts: NotRequired[list[list[Any]]]  # of the counted seizures on the request's days; see `SeizureFactsAnswer`


class SameRequest(NodeRequest[SameAnswer]):
    """List the seizures that are among `records`, or that are linked to a report which the node cannot read."""

    op = "same"
    spec = RequestSpec("rows", answered_in="search.seizures", answers=False, join="same", joins=Joins.LINKED_REPORTS)
    records: Sequence[bytes] = ()
    with_retracted: bool = False  # also list retracted reports, which still join the others
    words: str = ""  # a query for statistics
    with_items: bool = False
    days: Sequence[int] = ()  # since 1970


class SeizureFactsAnswer(TypedDict):
    rows: list[list[Any]]  # the fields of `ledger.search.likeness.SeizureFacts`, with the amounts as text
    more: bool  # the list was cut


class SeizureFactsRequest(NodeRequest[SeizureFactsAnswer]):
    """Get the facts by which seizures are compared, except for those that `unit` of `agency` reported."""

    op = "seizure_facts"
    spec = RequestSpec(
        answered_in="search.seizures",
        answers=False,
        no_join="a new plain record gets a link to what it finds, which would reveal a sealed one",
    )
    days: Sequence[int]  # since 1970
    agency: str | None = None
    unit: str | None = None


class SeizureBrief(TypedDict):
    """Who reported a seizure, and when, where and what was seized."""

    id: str
    short: str
    author: Author
    fields: Fields
    marked: NotRequired[str]  # only if it is


class SeizureBriefsRequest(NodeRequest[list[SeizureBrief | None]]):
    """Get a brief of each seizure, in the same order; None if it is unreadable or retracted.

    A marked one needs a purpose.
    """

    op = "seizure_briefs"
    spec = RequestSpec("[]", answered_in="search.seizures", answers=False, join="briefs")
    records: Sequence[bytes]


class MarkedReport(Maskable):
    id: str


class SeizureQuestionsAnswer(SealedCoverage):
    pairs: list[list[SeizureBrief]]  # [ours, theirs]
    more: bool  # there may be further pairs
    rows: NotRequired[list[MarkedReport]]  # the marked ones among them, whose reading is logged


class SeizureQuestionsRequest(NodeRequest[SeizureQuestionsAnswer]):
    """List the seizures of `agency` that another agency calls the same as its own, where `agency` has not answered."""

    op = "seizure_questions"
    spec = RequestSpec("rows", answered_in="search.seizures", join="pairs")
    agency: RequiredText
    alike: Truthy = False  # also list the pairs that look the same and that nobody has linked
