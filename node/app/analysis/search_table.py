"""A search as a table: one page of its matches in a chosen order, and the filters that would narrow it."""

import re
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Final, NamedTuple, cast

from keys.errors import UsageError
from ledger.search.query import join_query, split_query
from node.api.calls.match_table import MatchTableAnswer, MatchTableRequest, SortedMatch
from node.api.calls.rows import EntryView
from node.api.calls.search import FindRequest, SearchMatch
from node.api.request import send
from node.app.analysis.lookup import MatchList
from node.app.core.session import Session
from node.app.reading.all_matches import AllMatches
from node.app.reading.linked import load_linked
from node.app.records.find import SearchResult, search, search_alerts
from node.app.records.local_cleanup import note_subjects
from node.client import Node
from node.client.searches import find_either, find_phrase_query
from node.system.clock import wall_ms
from node.text.cut_list import CutList, cut_list
from node.text.i18n import _
from node.text.labels import label
from node.text.notices import Notice
from node.text.queries import describe_query, describe_values
from node.text.record_state import is_alert_in_force
from protocol import list_limits

_QUARTER_MONTHS: Final = 3


@dataclass(frozen=True, slots=True)
class FilterChoice:
    """A filter, and the query that results from adding it, or from dropping it if the search has it."""

    text: str
    query: str
    count: int = 0


@dataclass(frozen=True, slots=True)
class SearchTable:
    search: SearchResult  # says what could not be searched
    alerts: Sequence[EntryView]  # the matching alerts in force, on whichever page they are
    rows: Sequence[EntryView]
    page: int  # from 1
    total: int
    is_one_type: str  # the type of all matches; "" if they have several
    filters: Sequence[FilterChoice]  # that the search has
    choices: Mapping[str, CutList[FilterChoice]]  # by the filter's title

    @property
    def is_corrected_away(self) -> bool:
        """Whether the words are only in values that were later corrected."""
        matches = self.search.matches
        return bool(matches) and all(match.get("only_in") == "earlier" for match in matches)


class QueryReading(NamedTuple):
    """The one query whose table is shown for some words."""

    query: str
    phrase_query: str = ""  # the words with their period and lists as filters, whether that is `query` or not
    notices: Sequence[Notice] = ()  # about the reading that was not chosen


def list_table(
    session: Session, node: Node, query: str, *, order: str, ascending: bool, page: int
) -> MatchList[tuple[QueryReading, SearchTable]]:
    """Return the list of a look-up as one page of a table."""
    reading = choose_reading(session, node, query)
    table = load_table(session, node, reading.query, order=order, ascending=ascending, page=page)
    rows = cast("Sequence[SearchMatch]", table.rows)
    return MatchList(
        listing=(reading, table),
        rows=rows,
        all_matches=AllMatches(reading.query, rows) if len(rows) == table.total else None,
        search=table.search,
        phrase_query=reading.phrase_query,
        empty_query="" if rows else reading.query,
        rows_max=list_limits.PAGE_SEARCH_ROWS,
    )


def choose_reading(session: Session, node: Node, query: str) -> QueryReading:
    """Read a period or a list of names as such, unless only the words as text match anything.

    Typed words must have gone through `read_search`.
    """
    purpose = session.purpose()
    phrase_query = find_phrase_query(node, query, purpose)
    if not phrase_query:
        return QueryReading(query)
    request = FindRequest(words=query, limit=1, total=True, **purpose)
    total = find_either(node, request, phrase_query).get("total", 0)
    phrase_total = send(node, FindRequest(words=phrase_query, limit=1, total=True, **purpose)).get("total", 0)
    if total == phrase_total:
        return QueryReading(phrase_query, phrase_query)
    if not phrase_total:
        text = _("Nothing was found for: {query}. The records below match only the words as text.")
        return QueryReading(query, phrase_query, [Notice(text.format(query=describe_query(phrase_query, wall_ms())))])
    text = _("Other records that have these words as text: {count}. To list them, put the words in quotation marks.")
    return QueryReading(phrase_query, phrase_query, [Notice(text.format(count=total - phrase_total))])


def load_table(session: Session, node: Node, query: str, *, order: str, ascending: bool, page: int) -> SearchTable:
    """Return one page of the matches. A page beyond the last gives the last. Raises UsageError as `search` does."""
    request = MatchTableRequest(
        words=query,
        order=order,
        ascending=ascending,
        limit=page * list_limits.PAGE_SEARCH_ROWS,
    )
    if session.why:  # each request is logged, so an empty table must take only one
        search_result = search(session, node, query, limit=list_limits.PAGE_SEARCH_ROWS, is_for_person=True)
        answer = _sort_matches(session, node, request) if search_result.matches else None
    else:
        answer = _sort_matches(session, node, request)
        if answer is not None and (table := _load_without_search(session, node, query, answer)):
            return table
        search_result = search(
            session, node, query, limit=list_limits.PAGE_SEARCH_ROWS, total=answer is None, is_for_person=True
        )
    if answer is None or not search_result.matches:
        count, filters = search_result.listed.total, [*_list_filters(query)]
        return SearchTable(
            search_result,
            _list_alerts(search_result),
            search_result.matches,
            1,
            count,
            "",
            filters,
            {},
        )
    return _build_table(
        query, answer, search_result, _load_rows(session, node, _last_page(answer), search_result.matches)
    )


def _sort_matches(session: Session, node: Node, request: MatchTableRequest) -> MatchTableAnswer | None:
    try:
        return send(node, request.with_purpose(session.purpose()))
    except UsageError:  # the query is malformed, which `search` says; or the node still runs a version without this
        return None


def _load_without_search(session: Session, node: Node, query: str, answer: MatchTableAnswer) -> SearchTable | None:
    """Return the table from the records of its page alone, or None if `search` may have something to add.

    That reads the matches that arrived last, which need not be on the page. It adds partial matches, remarks, void
    records, where corrected words were, and which alerts a search for their type shows first.
    """
    matches = _last_page(answer)
    if (
        answer["total"] <= list_limits.PAGE_SEARCH_ROWS
        or answer["has_steps"]
        or any(match["rank"] > 1 for match in matches)
    ):
        return None
    search_result = search_alerts(session, node, query)
    if search_result.older_alerts and "type:" in query:
        return None
    rows = _load_rows(session, node, matches, ())
    if len(rows) < len(matches):
        return None
    note_subjects(session, query, cast("list[SearchMatch]", rows))
    return _build_table(query, answer, search_result, rows)


def _build_table(query: str, answer: MatchTableAnswer, found: SearchResult, rows: Sequence[EntryView]) -> SearchTable:
    steps = [match for match in found.matches if match["kind"] != "record"]  # their records cannot be read here
    page, total, type_counts = _count_pages(answer), answer["total"], answer["counts"]["type"]
    types = {*type_counts, *(row["type"] for row in rows)}
    return SearchTable(
        search=found,
        alerts=_list_alerts(found),
        rows=[*rows, *steps] if page * list_limits.PAGE_SEARCH_ROWS >= total else rows,
        page=page,
        total=total + len(steps),
        is_one_type=types.pop() if len(types) == 1 and not steps else "",
        filters=[*_list_filters(query)],
        choices=_list_choices(query, answer["counts"], sum(type_counts.values())),
    )


def _count_pages(answer: MatchTableAnswer) -> int:
    return max(1, -(-len(answer["matches"]) // list_limits.PAGE_SEARCH_ROWS))


def _last_page(answer: MatchTableAnswer) -> list[SortedMatch]:
    return answer["matches"][(_count_pages(answer) - 1) * list_limits.PAGE_SEARCH_ROWS :]


def _list_alerts(found: SearchResult) -> list[EntryView]:
    return [match for match in (*found.matches, *found.older_alerts) if is_alert_in_force(match)]


def _load_rows(
    session: Session, node: Node, matches: Sequence[SortedMatch], loaded: Sequence[SearchMatch]
) -> list[EntryView]:
    """Return the records of one page. Those that are already `loaded` are not asked for again."""
    rows: dict[str, EntryView] = {match["id"]: match for match in loaded}
    ranks = {match["id"]: match["rank"] for match in matches if match["id"] not in rows}
    for row in load_linked(session, node, ranks):
        rank = ranks[row["id"]]
        rows[row["id"]] = cast("EntryView", {**row, "alike": rank == 1, "only_in": "earlier" if rank == 2 else ""})
    return [rows[match["id"]] for match in matches if match["id"] in rows]


def without_filters(query: str) -> str:
    """Return the words of a query, for a screen that shows its filters separately, in the reader's language."""
    words, filters = split_query(query)
    return join_query(words, ()) if filters else query


def _list_filters(query: str) -> Iterator[FilterChoice]:
    titles = _filter_titles() | {"since": _("From"), "until": _("Up to the day")}
    for name, values in split_query(query)[1]:
        text = describe_values(name, values)
        yield FilterChoice(f"{titles.get(name) or label(name)}: {text}", _replace_filters(query, {name: ""}))


def _list_choices(query: str, counts: Mapping[str, dict[str, int]], total: int) -> dict[str, CutList[FilterChoice]]:
    """Return the filters that would leave some of the matches, but not all."""
    choices = {}
    for name, title in _filter_titles().items():
        values = _count_periods(counts[name]) if name == "month" else sorted(counts[name].items(), key=_most_first)
        names = ("since", "until") if name == "month" else (name,)
        choices[title] = [
            FilterChoice(describe_values(name, value), _replace_filters(query, dict.fromkeys(names, value)), count)
            for value, count in values
            if count < total and re.fullmatch(r"[\w.-]{1,60}", value)  # another agency may write any text there
        ]
    return {title: cut_list(options, list_limits.PAGE_FILTER_CHOICES) for title, options in choices.items() if options}


def _most_first(value_and_count: tuple[str, int]) -> tuple[int, str]:
    return -value_and_count[1], value_and_count[0]


def _count_periods(months: Mapping[str, int]) -> list[tuple[str, int]]:
    """Return the matches of each month if they lie in one year, and otherwise of the latest months and each year."""
    years = Counter[str]()
    for month, count in months.items():
        years[month[:4]] += count
    latest = sorted(months.items(), reverse=True)
    return latest if len(years) == 1 else [*latest[:_QUARTER_MONTHS], *sorted(years.items(), reverse=True)]


def _filter_titles() -> dict[str, str]:
    return {
        "type": _("Type"),
        "month": _("When"),
        "substance": _("Drug"),
        "region": label("region"),
        "unit": _("Written by"),
    }


def _replace_filters(query: str, changes: Mapping[str, str]) -> str:
    """Return the query with other values for some filters. An empty value drops the filter."""
    words, filters = split_query(query)
    filters = [*((name, value) for name, value in filters if name not in changes), *changes.items()]
    return join_query(words, filters)
