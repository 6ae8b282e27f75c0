"""The content of a report on seizures. `node/app/analysis/report.py` gathers it; two modules here render it."""

from typing import TypedDict

from node.api.calls.rows import FieldValue, SilentNode
from node.api.calls.search import SearchMatch
from node.api.calls.seizures import CreditedRow, StatsRow, UncountedDrugs


class ReportTotals(StatsRow):
    """The seizures of one region, substance, month or agency."""

    name: str  # in the reader's language


class SubstanceTotals(ReportTotals):
    substance: str


class MonthTotals(ReportTotals):
    month: str  # as "2026-03"


class AgencyTotals(ReportTotals):
    agency: str


class EarlierTotals(TypedDict):
    """The period that a report is compared with."""

    since_ms: int
    until_ms: int
    tables: dict[str, list[ReportTotals]]  # by "substance", "agency" and "unit"


class ReportRecord(TypedDict):
    id: str
    short: str
    type: str
    time_ms: int  # when it was written
    time: FieldValue  # when it happened; "" if the record does not say
    region: str
    place: FieldValue
    agency: str
    agency_name: str
    unit: str
    author: str
    summary: str
    conflicts: int
    state: str  # translated, such as "retracted"
    status: str
    marked: str
    sealed: bool
    readers: str  # of a sealed record
    doubtful: bool  # another unit may have reported the same seizure


class ConflictingValue(TypedDict):
    value: FieldValue
    who: str
    time_ms: int


class ReportConflict(TypedDict):
    id: str
    short: str
    type: str
    field: str
    values: list[ConflictingValue]


ReportRfi = TypedDict(
    "ReportRfi",
    {
        "id": str,
        "short": str,
        "question": FieldValue,
        "from": str,
        "to": list[str],
        "urgency": FieldValue,
        "due_ms": int | None,
        "state": str,
    },
)


class DoubleCounts(UncountedDrugs):
    """How far seizures that were reported twice affect the figures."""

    same: int  # second reports, which are not counted
    possibly: int  # pairs of reports that may be of one seizure, and are both counted
    compared: int  # always 0, as all reports are compared; it is a key of `--json`


class ReportContent(TypedDict):
    query: str
    selection: str  # what the query asks for besides its period, in words
    since_ms: int | None
    until_ms: int | None
    made_ms: int
    maker: str
    network: str
    node: str
    entries: int
    records: list[ReportRecord]
    records_total: int  # including those beyond the list's limit
    match_count: int  # records of any type that match
    cut: str  # a sentence that says so if the list is incomplete
    is_preview: bool  # only the first few records were read, and the others were not counted
    regions: dict[str, ReportTotals]
    substances: list[SubstanceTotals]
    months: list[MonthTotals]
    agencies: list[AgencyTotals]
    units: list[ReportTotals]
    earlier: EarlierTotals | None  # None if the period has no beginning
    credited: list[CreditedRow]  # the part of an agency's figures that another has reported
    double: DoubleCounts
    conflicts: list[ReportConflict]
    requests: list[ReportRfi]  # the unanswered ones
    not_heard: list[SilentNode]
    not_searched: int  # entries that the search index lacks
    doubts: list[str]  # a sentence for each grave reason to doubt the figures, including that one
    marked_left_out: int
    masked: list[SearchMatch]  # marked records whose content is hidden
    marked: str  # the strictest mark of any content in the report
    with_sealed: bool  # sealed records were searched
    sealed: bool  # the report contains sealed content
    readers: str  # who may read it then
