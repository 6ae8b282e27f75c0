"""Gathers the content of the report on a period's seizures."""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping, Sequence
from functools import partial
from heapq import merge, nlargest
from typing import TYPE_CHECKING, Final

from ledger.records.field_values import time_ms
from ledger.records.merged_field import ITEM_WORDS
from ledger.search.language.gazetteer import region_codes, region_name, substance_name
from ledger.search.query import parse_query, split_query
from node.api.arguments import MATCHES_MAX
from node.api.calls.rows import Fields
from node.api.calls.search import FindAnswer, FindRequest, SearchMatch
from node.api.calls.seizures import CreditedRow, StatsAnswer, StatsRequest, StatsRow
from node.api.calls.status import StatusAnswer, StatusRequest
from node.api.incomplete import REASONS, Claim
from node.api.request import Purpose, send
from node.app.analysis.figures import name_of
from node.app.analysis.periods import words_for_period_before
from node.app.core.officer_files import officer_of
from node.app.core.session import Session
from node.app.reading.all_matches import find_all
from node.app.reading.reader import agency_titles, open_reading
from node.app.records.find import read_search
from node.app.records.stats import fetch_stats
from node.app.subjects.unfollowed_names import warn_of_unfollowed_names
from node.client import Node
from node.reports.content import EarlierTotals, ReportConflict, ReportContent, ReportRecord, ReportRfi, ReportTotals
from node.system.clock import wall_ms
from node.text.coverage import explain_doubts
from node.text.cut_list import CutList
from node.text.formatting import fit, masked_text
from node.text.i18n import _, language
from node.text.labels import GIST, gist, label
from node.text.queries import describe_values
from node.text.record_state import message_text, state_word
from protocol import list_limits
from protocol.limits import NEVER_MS
from protocol.schema import event_time_fields, happened

if TYPE_CHECKING:
    from node.api.calls.teamwork import RfiRow
    from node.api.calls.upkeep import ConflictRow

COUNTED_BY: Final = ("region", "substance", "month", "agency")
_SUMMARY_CHARS_MAX: Final = 600

_SAID_IN_NOTES = frozenset({"marked", "masked", "not_heard", "stale"})  # the paper has its own words for these reasons


class _Scope(Purpose, total=False):
    """The arguments that all requests of one report share."""

    plain: bool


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
    scope: _Scope = {**session.purpose()}
    if not sealed:
        scope["plain"] = True
    with open_reading(session) as node:
        typed, words = words, read_search(session, node, words, for_figures=True)
        query = parse_query(words, wall_ms())
        status, titles = status or send(node, StatusRequest()), agency_titles(node)
        lists_seizures = not full and not query.types
        is_narrowed = lists_seizures and bool(words) and not counts_all_types
        find = partial(_find, node, scope, brief=lists_seizures, preview_rows=preview_rows)
        search = find(f"type:seizure {words}" if is_narrowed else words or "since:1970")
        is_preview = preview_rows is not None and len(search["hits"]) > preview_rows
        stats = fetch_stats(
            node, StatsRequest(words=words, by=COUNTED_BY[0], also_by=(*COUNTED_BY[1:], "unit"), twins=True, **scope)
        )
        if not lists_seizures:  # only a seizure has drugs; any other record mentions them
            text_query = read_search(session, node, typed, with_phrases=True, may_have_handles=True)
            others = find(text_query)["hits"] if text_query != words else []
            search = _with_matches(search, [match for match in others if match["type"] != "seizure"])
        conflicts, rfis = _fetch_open_matters(node, scope) if full else ([], [])
        repeated_ids = set(stats.get("repeated", ()))  # an older node sends none of the keys that `twins` adds
        match_count = len(search["hits"] if full else _counted_matches(search["hits"], repeated_ids))
        match_count += max(0, search.get("total", 0) - MATCHES_MAX)
        if lists_seizures and not _is_cut(search):
            search = _only_seizures(search)
        elif lists_seizures and not is_narrowed:  # other records may have crowded seizures out of the list
            search = find(f"type:seizure {words}")
        matches = search["hits"]
        covered = matches if full else _counted_matches(matches, repeated_ids)
        total = len(covered) + max(0, search.get("total", 0) - MATCHES_MAX)
        listed = CutList(_select_latest(covered, preview_rows or list_limits.REPORT_ROWS), total)
        # The paper names the drugs of these second reports, so their marks apply to it, too.
        second_reports = tuple(row["report"] for row in (*stats.get("uncounted", ()), *stats.get("differing", ())))
        quoted = [*listed.rows] + [match for match in matches if match["id"].startswith(second_reports)]
        earlier, earlier_words = None, "" if full else words_for_period_before(words, wall_ms())
        if earlier_words:
            earlier = _load_earlier(node, scope, earlier_words, titles)
            if sealed or session.why:  # the marks and readers of its records apply to the paper, too
                request = FindRequest(words=f"type:seizure {earlier_words}", **scope)
                quoted += _counted_matches(find_all(node, request)["hits"], set())
        readers = {match["id"]: _readers_text(node, match["id"], titles) for match in quoted if match.get("sealed")}
        name_notices = warn_of_unfollowed_names(session, node, words)
    session.coverage.claims(Claim.ALL)
    doubts = [*explain_doubts(session.coverage, REASONS.keys() - _SAID_IN_NOTES), *name_notices]
    doubtful_pairs = [*stats["possibly"], *stats.get("alike", ())]
    doubtful_ids = tuple(short for pair in doubtful_pairs for short in pair)
    disclosed: list[SearchMatch | ConflictRow | RfiRow] = [*covered, *quoted, *conflicts, *rfis]
    disclosed = [row for row in disclosed if not row.get("masked")]
    answers: list[FindAnswer | StatsAnswer] = [search, stats]
    cut = "" if is_preview else _cut_sentence(listed)
    officer = officer_of(session)
    return {
        "query": words,
        "selection": _describe_selection(words, titles),
        "since_ms": query.since_ms,
        "until_ms": query.until_ms,
        "made_ms": wall_ms(),
        "maker": f"{officer[1].name}, {titles.get(officer[1].agency, officer[1].agency)}" if officer else "",
        "network": status["network"],
        "node": own_node["name"] if (own_node := status.get("node")) else "",
        "entries": status["entries"],
        "records": [_record_row(match, titles, readers, doubtful_ids) for match in listed.rows],
        "records_total": total,
        "match_count": match_count,
        "cut": cut,
        "is_preview": is_preview,
        "regions": _region_totals(stats["rows"]),
        "substances": [
            {**row, "substance": row["key"], "name": substance_name(row["key"], language())}
            for row in stats["tables"]["substance"]
        ],
        "months": [{**row, "month": row["key"], "name": row["key"]} for row in stats["tables"]["month"]],
        "agencies": [
            {**row, "agency": row["key"], "name": titles.get(row["key"], row["key"])}
            for row in stats["tables"]["agency"]
        ],
        "units": [{**row, "name": name_of("unit", row["key"], titles)} for row in stats["tables"]["unit"]],
        "earlier": earlier,
        "double": {
            "same": len(repeated_ids),
            "possibly": len(doubtful_pairs),
            "compared": stats.get("compared", 0),
            "uncounted": stats.get("uncounted", []),
            "differing": stats.get("differing", []),
            "uncompared": stats.get("uncompared", 0),
        },
        "credited": [_with_titles(row, titles) for row in stats.get("credited", ())],
        "conflicts": [_conflict_row(row, field) for row in conflicts for field in row["conflicts"]],
        "requests": [_rfi_row(row) for row in rfis],
        "not_heard": status.get("not_heard") or session.coverage.not_heard,
        "not_searched": max(answer.get("not_searched") or 0 for answer in answers),
        "doubts": [notice.text for notice in doubts],
        "marked_left_out": max(answer.get("marked_left_out") or 0 for answer in answers),
        "masked": [match for match in matches if match.get("masked")],
        "marked": _strictest_mark([row["marked"] for row in disclosed if row["marked"]]),
        "with_sealed": sealed,
        "sealed": any(row.get("sealed") for row in disclosed) or (sealed and _is_cut(search)),
        "readers": _common_readers(set(readers.values()), is_cut=bool(cut)),
    }


def _load_earlier(node: Node, scope: _Scope, words: str, titles: Mapping[str, str]) -> EarlierTotals:
    stats = fetch_stats(node, StatsRequest(words=words, by="substance", also_by=("agency", "unit"), **scope))
    query, tables = parse_query(words, wall_ms()), {"substance": stats["rows"], **stats["tables"]}
    return {
        "since_ms": query.since_ms or 0,
        "until_ms": query.until_ms or 0,
        "tables": {
            by: [{**row, "name": name_of(by, row["key"], titles)} for row in rows] for by, rows in tables.items()
        },
    }


def _with_titles(row: CreditedRow, titles: Mapping[str, str]) -> CreditedRow:
    """Return the row with the agencies' titles in place of their codes."""
    agency, reported_by = (titles.get(code, code) for code in (row["agency"], row["reported_by"]))
    return {**row, "agency": agency, "reported_by": reported_by}


def _find(node: Node, scope: _Scope, words: str, *, brief: bool, preview_rows: int | None) -> FindAnswer:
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
        **scope,
    )
    return send(node, request)


def _fetch_open_matters(node: Node, scope: _Scope) -> tuple[list[ConflictRow], list[RfiRow]]:
    """Return the open conflicts and the unanswered requests."""
    from node.api.calls.teamwork import RfisRequest  # imported late: only the working page needs them
    from node.api.calls.upkeep import ConflictsRequest

    return send(node, ConflictsRequest(**scope)), send(node, RfisRequest(due=True, **scope))["rows"]


def _strictest_mark(marks: Sequence[str]) -> str:
    if not marks:
        return ""
    from ledger.records.handling import strictest  # imported late: it is slow to load, and few reports need it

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
    return [
        match
        for match in matches
        if match["status"] == "ok"
        and match["id"] not in repeated_ids
        and not (match.get("retracted") or match.get("masked") or match.get("alike"))
    ]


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


def _readers_text(node: Node, record_id: str, titles: Mapping[str, str]) -> str:
    """Return the readers of a sealed record, with agencies by their titles; "?" if they are not known."""
    from node.api.calls.records import ShowRequest  # imported late: few reports have sealed records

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


def _record_row(
    match: SearchMatch, titles: Mapping[str, str], readers: Mapping[str, str], doubtful_ids: tuple[str, ...]
) -> ReportRecord:
    """Return a record's row. `readers` is by record id; `doubtful_ids` are short ids of possible double reports."""
    fields = match.get("fields") or {}
    text = message_text(match) or gist(fields | {"place": ""}) or _narrative_summary(fields)
    author = match["author"]
    return {
        "id": match["id"],
        "short": match["short"],
        "type": match["type"],
        "time_ms": match["time_ms"],
        "time": happened(fields) or "",
        "region": region_name(str(fields.get("region") or ""), language()),
        "place": fields.get("place", ""),
        "agency": author["agency"],
        "agency_name": titles.get(author["agency"], author["agency"]),
        "unit": author["unit"],
        "author": author["name"],
        "summary": masked_text(match) or text or match.get("summary", ""),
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
    open_states = (unit["state"] for unit in rfi["units"] if unit["state"] not in ("replied", "refused"))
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
