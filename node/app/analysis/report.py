"""Gathers the content of the report on a period's seizures."""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping, Sequence
from functools import partial
from heapq import merge, nlargest
from typing import TYPE_CHECKING, Final, NamedTuple

from ledger.records.field_values import time_ms
from ledger.records.merged_field import ITEM_WORDS
from ledger.search.language.gazetteer import region_codes, region_name, substance_name
from ledger.search.query import parse_query, split_query
from node.api.arguments import MATCHES_MAX
from node.api.calls.rows import EntryView, Fields
from node.api.calls.search import FindAnswer, FindRequest, SearchMatch
from node.api.calls.seizures import CreditedRow, StatsAnswer, StatsRequest, StatsRow
from node.api.calls.status import StatusAnswer, StatusRequest
from node.api.incomplete import REASONS
from node.api.request import Purpose, send
from node.api.row_state import has_answered, is_standing
from node.app.analysis.figures import name_of
from node.app.analysis.periods import words_for_period_before
from node.app.core.officer_files import officer_of
from node.app.core.session import Session
from node.app.reading.all_matches import find_all
from node.app.reading.doubts import claim_all_records
from node.app.reading.reader import ReadingNode, agency_titles, open_reading
from node.app.records.contradicted import count_contradicted
from node.app.records.find import read_search
from node.app.subjects.unfollowed_names import warn_of_unfollowed_names
from node.client import Node
from node.reports.content import (
    AgencyTotals,
    DoubleCounts,
    EarlierTotals,
    MonthTotals,
    ReportConflict,
    ReportContent,
    ReportRecord,
    ReportRfi,
    ReportTotals,
    SubstanceTotals,
)
from node.system.clock import wall_ms
from node.text.coverage import explain_doubts
from node.text.cut_list import CutList
from node.text.formatting import fit, masked_text
from node.text.i18n import _, language
from node.text.labels import GIST, gist, label
from node.text.notices import Notice
from node.text.queries import describe_values
from node.text.record_state import message_text, state_word
from protocol import list_limits
from protocol.limits import NEVER_MS
from protocol.schema import event_time_fields, happened
lazy from ledger.records.handling import strictest
lazy from node.api.calls.questions import RfisRequest
lazy from node.api.calls.records import ConflictsRequest, ShowRequest

if TYPE_CHECKING:
    from node.api.calls.questions import RfiRow
    from node.api.calls.records import ConflictRow

COUNTED_BY: Final = ("region", "substance", "month", "agency")
_SUMMARY_CHARS_MAX: Final = 600

_SAID_IN_NOTES = frozenset({"marked", "masked", "not_heard", "stale"})  # the paper has its own words for these reasons


class _Findings(NamedTuple):
    """What the node has answered to a report's query."""

    search: FindAnswer
    stats: StatsAnswer
    conflicts: list[ConflictRow]
    rfis: list[RfiRow]
    match_count: int  # of all types, also those that the paper does not list
    covered: list[SearchMatch]  # the matches that the paper is about
    listed: CutList[SearchMatch]  # the latest of those
    is_preview: bool  # more records match than a preview reads

    @property
    def not_searched(self) -> int:
        return max(self.search.get("not_searched") or 0, self.stats.get("not_searched") or 0)

    @property
    def marked_left_out(self) -> int:
        return max(self.search.get("marked_left_out") or 0, self.stats.get("marked_left_out") or 0)

    @property
    def masked(self) -> list[SearchMatch]:
        return [match for match in self.search["hits"] if match.get("masked")]


def gather_report(
    session: Session,
    words: str,
    *,
    sealed: bool,
    full: bool,
    counts_all_types: bool = True,
    preview_rows: int | None = None,
    status: StatusAnswer | None = None,
) -> ReportContent:
    """Return the figures and records that match the query `words`.

    `sealed` includes sealed records. `full` is for the working page: it adds conflicts and open requests, and lists
    every matching record, not only the seizures that count. Without `counts_all_types`, records that the paper does
    not list are not read, so "match_count" may lack them. With `preview_rows`, only so many records are read and the
    others are not counted, but the figures include them all. `status` is the node's, if the caller has it already.
    """
    session, purpose = session if sealed else session.without_sealed(), session.purpose()
    session.memory.purpose_use.is_about_sealed |= sealed and bool(purpose)
    if purpose:  # merely counting a marked plain record of another type would publish the purpose
        counts_all_types = False
    with open_reading(session) as node:
        typed, words = words, read_search(session, node, words, for_figures=True)
        query = parse_query(words, wall_ms())
        status, titles = status or send(node, StatusRequest()), agency_titles(node)
        lists_seizures = not full and not query.types
        findings = _load_findings(
            session,
            node,
            purpose,
            typed,
            words,
            full=full,
            lists_seizures=lists_seizures,
            counts_all_types=counts_all_types,
            preview_rows=preview_rows,
        )
        quoted = _list_quoted(node, purpose, findings)
        earlier, earlier_words = None, "" if full else words_for_period_before(words, wall_ms())
        if earlier_words:
            earlier = _load_earlier(node, purpose, earlier_words, titles)
            if sealed or purpose:  # the marks and readers of its records apply to the paper, too
                request = FindRequest(words=f"type:seizure {earlier_words}", **purpose)
                quoted += _counted_matches(find_all(node, request)["hits"], set())
        readers = _load_readers(node, quoted, titles)
        notices = [*warn_of_unfollowed_names(session, node, words), *_note_contradicted(session, node, words)]
    claim_all_records(session, findings.stats.get("marked_left_out") or 0)
    doubts = [*explain_doubts(session.coverage, REASONS.keys() - _SAID_IN_NOTES), *notices]
    stats, listed = findings.stats, findings.listed
    records = _record_rows(findings, titles, readers)
    cut = "" if findings.is_preview else _cut_sentence(listed)
    own_node = status.get("node")
    node_name = own_node["name"] if own_node else ""

    disclosed = _list_disclosed(findings, quoted)
    marks = [row["marked"] for row in disclosed if row["marked"]]
    may_count_unseen_sealed = sealed and _is_cut(findings.search)
    is_sealed = any(row.get("sealed") for row in disclosed) or may_count_unseen_sealed
    return {
        "query": words,
        "selection": _describe_selection(words, titles),
        "since_ms": query.since_ms,
        "until_ms": query.until_ms,
        "made_ms": wall_ms(),
        "maker": _describe_maker(session, titles),
        "network": status["network"],
        "node": node_name,
        "entries": status["entries"],
        "records": records,
        "records_total": listed.total,
        "match_count": findings.match_count,
        "cut": cut,
        "is_preview": findings.is_preview,
        "regions": _region_totals(stats["rows"]),
        "substances": _substance_totals(stats["tables"]["substance"]),
        "months": _month_totals(stats["tables"]["month"]),
        "agencies": _agency_totals(stats["tables"]["agency"], titles),
        "units": _named_totals("unit", stats["tables"]["unit"], titles),
        "earlier": earlier,
        "double": _count_double_reports(stats),
        "credited": [_with_titles(row, titles) for row in stats.get("credited", ())],
        "conflicts": _conflict_rows(findings.conflicts),
        "requests": [*map(_rfi_row, findings.rfis)],
        "not_heard": status.get("not_heard") or session.coverage.not_heard,
        "not_searched": findings.not_searched,
        "doubts": [notice.text for notice in doubts],
        "marked_left_out": findings.marked_left_out,
        "masked": findings.masked,
        "marked": _strictest_mark(marks),
        "with_sealed": sealed,
        "sealed": is_sealed,
        "readers": _common_readers(set(readers.values()), is_cut=bool(cut)),
    }


def _note_contradicted(session: Session, node: Node, words: str) -> list[Notice]:
    paper = session.for_paper()  # the report does not bear the marks of exhibits
    count = count_contradicted(paper, ReadingNode(paper, node), words)
    text = _(
        "Seizures that are counted as reported, although a laboratory has found something else: {count}. Results on "
        "marked or sealed exhibits were not looked at."
    )
    return [Notice(text.format(count=count))] if count else []


def _load_findings(
    session: Session,
    node: Node,
    purpose: Purpose,
    typed: str,
    words: str,
    *,
    full: bool,
    lists_seizures: bool,
    counts_all_types: bool,
    preview_rows: int | None,
) -> _Findings:
    """Ask for the records and figures of the query `words`, which was read from the text `typed`.

    With `lists_seizures`, the paper lists no record of another type. The other options are those of `gather_report`.
    """
    is_narrowed = lists_seizures and not counts_all_types and bool(words or session.purpose())
    find = partial(_find, node, purpose, brief=lists_seizures, preview_rows=preview_rows)
    search = find(f"type:seizure {words}" if is_narrowed else words or "since:1970")
    is_preview = preview_rows is not None and len(search["hits"]) > preview_rows
    stats = send(
        node, StatsRequest(words=words, by=COUNTED_BY[0], also_by=(*COUNTED_BY[1:], "unit"), twins=True, **purpose)
    )
    if not lists_seizures:  # only a seizure has drugs; any other record mentions them
        text_query = read_search(session, node, typed, with_phrases=True, may_have_handles=True)
        others = find(text_query)["hits"] if text_query != words else []
        search = _with_matches(search, [match for match in others if match["type"] != "seizure"])
    conflicts, rfis = _fetch_open_matters(node, purpose) if full else ([], [])

    repeated_ids = set(stats.get("repeated", ()))
    match_count = len(search["hits"] if full else _counted_matches(search["hits"], repeated_ids))
    match_count += max(0, search.get("total", 0) - MATCHES_MAX)

    if lists_seizures and not _is_cut(search):
        search = _only_seizures(search)
    elif lists_seizures and not is_narrowed:  # other records may have crowded seizures out of the list
        search = find(f"type:seizure {words}")
    covered = search["hits"] if full else _counted_matches(search["hits"], repeated_ids)
    total = len(covered) + max(0, search.get("total", 0) - MATCHES_MAX)
    listed = CutList(_select_latest(covered, preview_rows or list_limits.REPORT_ROWS), total)
    return _Findings(search, stats, conflicts, rfis, match_count, covered, listed, is_preview)


def _list_quoted(node: Node, purpose: Purpose, findings: _Findings) -> list[EntryView]:
    """Return the listed records, and those of which the paper's notes tell something: their marks apply to it, too."""
    stats = findings.stats
    second_reports = tuple(row["report"] for row in (*stats.get("uncounted", ()), *stats.get("differing", ())))
    short_ids = (*second_reports, *(row["counted"] for row in stats.get("conflicts", ())))
    named = [match for match in findings.search["hits"] if match["id"].startswith(short_ids)]
    # A conflict is named even if the side that counts puts its seizure outside the query.
    unlisted = (short for short in short_ids if not any(match["id"].startswith(short) for match in named))
    shown = (send(node, ShowRequest(prefix=short, **purpose)) for short in dict.fromkeys(unlisted))
    return [*findings.listed.rows, *named, *filter(None, shown)]


def _list_disclosed(findings: _Findings, quoted: Sequence[EntryView]) -> list[EntryView | ConflictRow | RfiRow]:
    """Return every record of which the paper tells something. It must be as protected as they are."""
    rows: list[EntryView | ConflictRow | RfiRow] = [*findings.covered, *quoted, *findings.conflicts, *findings.rfis]
    return [row for row in rows if not row.get("masked")]


def _describe_maker(session: Session, titles: Mapping[str, str]) -> str:
    """Return the officer's name and agency, or "" if the session has no officer."""
    officer = officer_of(session)
    if not officer:
        return ""
    owner = officer[1]
    return f"{owner.name}, {titles.get(owner.agency, owner.agency)}"


def _list_doubtful_pairs(stats: StatsAnswer) -> list[list[str]]:
    """Return the pairs of short ids that may be two reports of one seizure."""
    return [*stats["possibly"], *stats.get("alike", ())]


def _count_double_reports(stats: StatsAnswer) -> DoubleCounts:
    return {
        "same": len(set(stats.get("repeated", ()))),
        "possibly": len(_list_doubtful_pairs(stats)),
        "compared": 0,
        "uncounted": stats.get("uncounted", []),
        "differing": stats.get("differing", []),
        "uncompared": stats.get("uncompared", 0),
        "conflicts": stats.get("conflicts", []),
    }


def _load_earlier(node: Node, purpose: Purpose, words: str, titles: Mapping[str, str]) -> EarlierTotals:
    stats = send(node, StatsRequest(words=words, by="substance", also_by=("agency", "unit"), **purpose))
    query, tables = parse_query(words, wall_ms()), {"substance": stats["rows"], **stats["tables"]}
    return {
        "since_ms": query.since_ms or 0,
        "until_ms": query.until_ms or 0,
        "tables": {by: _named_totals(by, rows, titles) for by, rows in tables.items()},
    }


def _with_titles(row: CreditedRow, titles: Mapping[str, str]) -> CreditedRow:
    """Return the row with the agencies' titles in place of their codes."""
    agency, reported_by = (titles.get(code, code) for code in (row["agency"], row["reported_by"]))
    return {**row, "agency": agency, "reported_by": reported_by}


def _find(node: Node, purpose: Purpose, words: str, *, brief: bool, preview_rows: int | None) -> FindAnswer:
    """Search for the records to list. With `brief`, ask only for the fields that the paper shows of a seizure."""
    time_fields = [name for name, _part in event_time_fields()]
    fields = [*GIST, ITEM_WORDS, "region", "place", *time_fields] if brief else []
    request = FindRequest(
        words=words,
        limit=preview_rows + 1 if preview_rows else MATCHES_MAX,
        total=preview_rows is None,
        counted_seizures=brief and preview_rows is not None,
        earlier=False,
        brief_fields=fields,
        **purpose,
    )
    return send(node, request)


def _fetch_open_matters(node: Node, purpose: Purpose) -> tuple[list[ConflictRow], list[RfiRow]]:
    """Return the open conflicts and the unanswered requests."""
    return send(node, ConflictsRequest(**purpose)), send(node, RfisRequest(due=True, **purpose))["rows"]


def _strictest_mark(marks: Sequence[str]) -> str:
    if not marks:
        return ""
    return strictest(*marks)


def _is_cut(search: FindAnswer) -> bool:
    return search.get("total", 0) > len(search["hits"])


def _with_matches(search: FindAnswer, more: Sequence[SearchMatch]) -> FindAnswer:
    """Return a search's answer with further matches, the newest first."""
    known_ids = {match["id"] for match in search["hits"]}
    new = [match for match in more if match["id"] not in known_ids]
    hits = [*merge(search["hits"], new, key=lambda match: -match["time_ms"])]
    return {**search, "hits": hits, "total": search.get("total", 0) + len(new)}


def _only_seizures(search: FindAnswer) -> FindAnswer:
    seizures = [match for match in search["hits"] if match["type"] == "seizure"]
    return {**search, "hits": seizures, "total": len(seizures)}


def _counted_matches(matches: Iterable[SearchMatch], repeated_ids: set[str]) -> list[SearchMatch]:
    """Return the matches that the figures count: no second report, and none that only sounds like the query."""
    return [match for match in matches if match["id"] not in repeated_ids and _is_countable(match)]


def _is_countable(match: SearchMatch) -> bool:
    return is_standing(match) and not (match.get("masked") or match.get("alike"))


def _select_latest(matches: Sequence[SearchMatch], count: int) -> list[SearchMatch]:
    """Return the matches whose events are the latest, in their present order."""

    def recency_of(match: SearchMatch) -> tuple[int, str]:
        return time_ms(happened(match["fields"])) or match["time_ms"], match["id"]

    latest = {match["id"] for match in nlargest(count, matches, key=recency_of)}
    return [match for match in matches if match["id"] in latest]


def _cut_sentence(listed: CutList[SearchMatch]) -> str:
    """Return what to say of a list that is incomplete, or "" if it is complete."""
    rest = _("These are the latest records. The figures include all of them, and an export lists them all.")
    return f"{listed.sentence}. {rest}" if listed.is_cut else ""


def _load_readers(node: Node, matches: Iterable[EntryView], titles: Mapping[str, str]) -> dict[str, str]:
    """Return the readers of each sealed one of these records, by its id."""
    return {match["id"]: _readers_text(node, match["id"], titles) for match in matches if match.get("sealed")}


def _readers_text(node: Node, record_id: str, titles: Mapping[str, str]) -> str:
    """Return the readers of a sealed record, with agencies by their titles; "?" if they are not known."""
    record = send(node, ShowRequest(prefix=record_id))
    access = record.get("sealed") if record else None
    rows = access["readers"] if isinstance(access, dict) else []
    readers = [re.split("[/ ]", row["reader"], maxsplit=1) for row in rows]
    return "; ".join(", ".join([titles.get(agency, agency), *rest]) for agency, *rest in readers) or "?"


def _common_readers(reader_lists: set[str], *, is_cut: bool) -> str:
    """Return who may read the whole paper. A reader of one record need not be a reader of the others."""
    if len(reader_lists) == 1 and not is_cut:
        return reader_lists.pop()
    return _("those who may read every sealed record in it")


def _describe_selection(words: str, titles: Mapping[str, str]) -> str:
    """Describe what a query asks for besides its period, with names in place of codes."""
    terms, selectors = split_query(words)
    parts = [f"«{' '.join(word for word, _phrase in terms)}»"] if terms else []
    for name, values in selectors:
        if name in ("type", "agency", "region", "substance"):
            parts.append(describe_values(name, values, titles))
        elif name not in ("since", "until"):
            parts.append(f"{label(name)} {describe_values(name, values)}")
    return "; ".join(parts)


def _region_totals(rows: Sequence[StatsRow]) -> dict[str, ReportTotals]:
    """Return the totals of every region, including those without a seizure."""
    rows_by_code = {row["key"]: row for row in rows}
    totals: dict[str, ReportTotals] = {}
    for code in region_codes():
        row = rows_by_code.get(code) or StatsRow(key=code, count=0, mass_g="0", other={})
        totals[code] = {**row, "name": region_name(code, language())}
    return totals


def _substance_totals(rows: Sequence[StatsRow]) -> list[SubstanceTotals]:
    return [{**row, "substance": row["key"], "name": substance_name(row["key"], language())} for row in rows]


def _month_totals(rows: Sequence[StatsRow]) -> list[MonthTotals]:
    return [{**row, "month": row["key"], "name": row["key"]} for row in rows]


def _agency_totals(rows: Sequence[StatsRow], titles: Mapping[str, str]) -> list[AgencyTotals]:
    return [{**row, "agency": row["key"], "name": titles.get(row["key"], row["key"])} for row in rows]


def _named_totals(by: str, rows: Sequence[StatsRow], titles: Mapping[str, str]) -> list[ReportTotals]:
    """Return the totals of the grouping `by`, each with the name of its key."""
    return [{**row, "name": name_of(by, row["key"], titles)} for row in rows]


def _record_rows(findings: _Findings, titles: Mapping[str, str], readers: Mapping[str, str]) -> list[ReportRecord]:
    doubtful_ids = tuple(short for pair in _list_doubtful_pairs(findings.stats) for short in pair)
    return [_record_row(match, titles, readers, doubtful_ids) for match in findings.listed.rows]


def _record_row(
    match: SearchMatch, titles: Mapping[str, str], readers: Mapping[str, str], doubtful_ids: tuple[str, ...]
) -> ReportRecord:
    """Return a record's row. `readers` is by record id; `doubtful_ids` are short ids of possible double reports."""
    fields = match.get("fields") or {}
    text = message_text(match) or gist(fields | {"place": ""}) or _narrative_summary(fields)
    summary = masked_text(match) or text or match.get("summary", "")
    region_code = str(fields.get("region") or "")
    author = match["author"]
    return {
        "id": match["id"],
        "short": match["short"],
        "type": match["type"],
        "time_ms": match["time_ms"],
        "time": happened(fields) or "",
        "region": region_name(region_code, language()),
        "place": fields.get("place", ""),
        "agency": author["agency"],
        "agency_name": titles.get(author["agency"], author["agency"]),
        "unit": author["unit"],
        "author": author["name"],
        "summary": summary,
        "conflicts": len(match.get("conflicts") or {}),
        "state": state_word(match),
        "status": match["status"],
        "marked": "" if match.get("masked") else match["marked"],
        "sealed": bool(match.get("sealed")),
        "readers": readers.get(match["id"], ""),
        "doubtful": match["id"].startswith(doubtful_ids),
    }


def _narrative_summary(fields: Fields) -> str:
    """Return the number, synopsis and narrative of a record, shortened to fit the page."""
    parts = [str(fields[name]) for name in ("report_no", "synopsis", "narrative") if fields.get(name)]
    return fit(", ".join(parts), _SUMMARY_CHARS_MAX)


def _conflict_rows(records: Sequence[ConflictRow]) -> list[ReportConflict]:
    """Return a row for each field that is in conflict."""
    return [_conflict_row(record, field) for record in records for field in record["conflicts"]]


def _conflict_row(record: ConflictRow, field: str) -> ReportConflict:
    return {
        "id": record["id"],
        "short": record["short"],
        "type": record["type"],
        "field": field,
        "values": [
            {"value": version.get("value"), "who": version["author"]["name"], "time_ms": version["time_ms"]}
            for version in record["conflicts"][field]
        ],
    }


def _rfi_row(rfi: RfiRow) -> ReportRfi:
    open_states = (unit["state"] for unit in rfi["units"] if not has_answered(unit))
    return {
        "id": rfi["id"],
        "short": rfi["short"],
        "question": masked_text(rfi) or rfi["question"],
        "from": rfi["author"]["unit"],
        "to": rfi["to"],
        "urgency": rfi["urgency"],
        "due_ms": None if rfi["due_ms"] == NEVER_MS else rfi["due_ms"],
        "state": "overdue" if rfi["late"] else next(open_states, ""),
    }
