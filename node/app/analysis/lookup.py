"""Gives the whole answer to a look-up. The terminal, the page and the library all call `look_up`, and only display.

They differ in the list of matches that they need: the latest few, a sorted page, one subject's, or every record. So
each passes a function that makes its list. What is found beyond that list is decided here, for all of them.
"""

import re
from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING, Final, NamedTuple, cast

from keys.patterns import LazyPattern
from node.api.arguments import MATCHES_MAX
from node.api.calls.search import SearchMatch
from node.api.calls.states import StateRow
from node.app.core.interaction import notify
from node.app.core.session import Session
from node.app.reading.all_matches import AllMatches
from node.app.records.find import SearchResult, search, with_country_filter
from node.client import Node
from node.client.searches import find_phrase_query
from node.text.notices import Notice, notice_of
lazy from ledger.search.best_fit import list_telling_words
lazy from ledger.search.language import misread_words
lazy from node.app.analysis.connections import add_own_alerts, load_connections
lazy from node.app.analysis.wanted_alerts import compare_look_up
lazy from node.app.records.empty_answer import explain_empty_search
lazy from node.app.subjects.other_names import read_subject_query

if TYPE_CHECKING:
    from node.app.analysis.connections import Connections
    from node.app.subjects.former_targets import FormerTarget
    from node.app.subjects.wanted import WantingAlert

# Reading a subject loads the search code, which takes longer than most searches. These patterns often spare that.
_FILTER: Final = LazyPattern(r"\b(?!plate:|phone:|name:|text:|place:)[a-z]+:\S+", re.IGNORECASE)
_MAY_BE_NAME: Final = LazyPattern(r"[^\W\d]{2}\W*[\s,].*[^\W\d]{2}")
_NUMBER_DIGITS_MIN: Final = 3  # of any plate, phone or number that the wanted list compares
_TWO_WORDS: Final = LazyPattern(r"[^\W\d]+ [^\W\d]+")


class MatchList[Listing](NamedTuple):
    """The matches of a query, in the form that one front end shows."""

    listing: Listing
    rows: Sequence[SearchMatch | StateRow]  # the matches that it shows
    all_matches: AllMatches | None = None  # if they are at hand
    search: SearchResult | None = None  # of the typed words, with partial matches
    phrase_query: str = ""  # the words' other reading
    empty_query: str = ""  # the query whose lack of matches needs explaining, if there is one
    rows_max: int = MATCHES_MAX  # how many matches it would show
    # Returns the listing with marked alerts at its top, which no words find. Otherwise they are connections.
    with_alerts: Callable[[Sequence[SearchMatch]], Listing] | None = None


class Lookup[Listing](NamedTuple):
    """All that is known about some words."""

    query: str
    phrase_query: str
    listing: Listing
    partial_matches: Sequence[SearchMatch]
    older_alerts: Sequence[SearchMatch]  # matching alerts in force that are cut off the list
    why_empty: Sequence[Notice]
    connections: "Connections | None"  # if the words are a plate, phone or person that a record names
    wanting: "Sequence[WantingAlert]" = ()  # what the wanted list says. The rows of the alerts above are labelled by it
    former_target: "FormerTarget | None" = None

    @property
    def has_unlisted_alert(self) -> bool:
        """Whether an alert certainly wants something that the words name, although it does not match them all."""
        alerts = self.connections.alerts if self.connections else ()
        return any(alert.lead.is_own and not alert.has_doubt for alert in alerts)


def look_up[Listing](
    session: Session,
    node: Node,
    query: str,
    list_matches: Callable[[Session, Node, str], MatchList[Listing]],
    *,
    may_respell: bool = True,
) -> Lookup[Listing]:
    """Return the whole answer to a query. Typed words must have gone through `read_search`.

    If they match nothing, but are the name of a wanted person, the answer is that for the alert's spelling of it.
    """
    matches = list_matches(session, node, query)
    by_country = "" if matches.rows else with_country_filter(query)
    if by_country and (of_country := list_matches(session, node, by_country)).rows:
        query, matches = by_country, of_country
    partial_matches = matches.search.partial_matches if matches.search else []
    older_alerts = matches.search.older_alerts if matches.search else []
    absent_words = _list_absent_words(query, matches)
    why_empty = _explain_empty(session, node, matches, absent_words)
    connections = _load_connections(session, node, query, matches, absent_words)
    found_rows = [
        *matches.rows,
        *(matches.all_matches.rows if matches.all_matches else ()),
        *partial_matches,
        *older_alerts,
    ]
    found_rows += matches.search.matches if matches.search else ()
    wanting: Sequence[WantingAlert] = ()
    former = None
    if _may_be_wanted(query, found_rows):
        found = cast("list[SearchMatch]", found_rows)
        wanting, own_alerts, respelt, former = compare_look_up(session, node, query, found)
        is_missed = own_alerts and not matches.rows and '"' not in query  # words in quotes are meant as they are
        if may_respell and is_missed and respelt:
            return look_up(session, node, respelt, list_matches, may_respell=False)
        connections = add_own_alerts(connections, own_alerts)
    if not (wanting or connections or any(row["type"] == "alert" for row in found_rows)):
        _report_misread_words(query, matches.empty_query)
    listing, listed_ids = matches.listing, {row["id"] for row in (*matches.rows, *older_alerts)}
    marked_alerts = [row for row, _match in wanting if row.get("masked") and row["id"] not in listed_ids]
    if marked_alerts and matches.with_alerts:
        listing, why_empty = matches.with_alerts(marked_alerts), []
        listed_ids.update(row["id"] for row in marked_alerts)
    if connections is not None:
        connections = connections.without(listed_ids)
    return Lookup(
        query, matches.phrase_query, listing, partial_matches, older_alerts, why_empty, connections, wanting, former
    )


def _report_misread_words(query: str, empty_query: str) -> None:
    if " " not in (empty_query or _FILTER.sub("", query).strip()):
        return
    if empty_query:
        misread_words.refuse_misread_words(query)
        return
    if doubt := misread_words.doubt_matches(query):
        notify(notice_of(doubt))


def _may_be_wanted(query: str, found: Sequence[SearchMatch | StateRow]) -> bool:
    """Return False if the list surely has nothing to say.

    A short number finds its alerts, unless it is in quotes. A plate, phone or passport does not find those that want
    only a part of it.
    """
    words = _FILTER.sub("", query)
    has_alerts = any(row["type"] == "alert" for row in found)
    may_need_list = has_alerts or '"' in words or sum(map(str.isdigit, words)) >= _NUMBER_DIGITS_MIN
    may_be_name = _MAY_BE_NAME.search(words) or (has_alerts and " " in words.strip())  # as "Tursunov B." is
    return bool(may_be_name) or (may_need_list and any(map(str.isdigit, words)))


def list_latest(
    session: Session, node: Node, query: str, *, limit: int, is_for_person: bool = False
) -> MatchList[SearchResult]:
    """Return the latest matches of both readings of a query. A person's list is not filled up with old updates."""
    phrase_query = find_phrase_query(node, query, session.purpose())
    updates_max = limit if is_for_person and not phrase_query else None
    search_result = search(
        session,
        node,
        query,
        limit=limit,
        phrase_query=phrase_query,
        updates_max=updates_max,
        is_for_person=is_for_person,
    )
    replaced_count = sum(len(match.get("replaced_updates", ())) for match in search_result.matches)
    is_whole = len(search_result.matches) + replaced_count >= search_result.listed.total
    return MatchList(
        listing=search_result,
        rows=search_result.matches,
        all_matches=AllMatches(query, search_result.matches) if is_whole else None,
        search=search_result,
        phrase_query=phrase_query,
        empty_query="" if search_result.matches else phrase_query or query,
        rows_max=limit,
        with_alerts=search_result.with_alerts,
    )


def _list_absent_words[Listing](query: str, matches: MatchList[Listing]) -> list[str]:
    """Return words that no record has, as far as the lack of even a partial match shows. They need no more searches."""
    has_nothing = matches.search is not None and not matches.search.answer["hits"]
    if not has_nothing or matches.phrase_query or not re.fullmatch(r'[^:"]+ [^:"]+', query):
        return []
    return list_telling_words(query)


def _explain_empty[Listing](
    session: Session, node: Node, matches: MatchList[Listing], absent_words: Sequence[str]
) -> list[Notice]:
    query = matches.empty_query
    if " " not in query or {*absent_words} >= {*query.split()}:
        return []
    return explain_empty_search(session, node, query, limit=matches.rows_max, absent_words=absent_words)


def _load_connections[Listing](
    session: Session, node: Node, query: str, matches: MatchList[Listing], absent_words: Sequence[str]
) -> "Connections | None":
    """Return what the subject of either reading of the words leads to. A period may also be a date of birth."""
    if not _may_have_subject(query, matches):
        return None
    for reading in filter(None, (query, matches.phrase_query)):
        subject_query = read_subject_query(reading)
        if subject_query is None or not {*absent_words}.isdisjoint(subject_query.subject.name.split()):
            continue
        if connections := load_connections(session, node, subject_query, matches.rows, matches.all_matches):
            return connections
    return None


def _may_have_subject[Listing](query: str, matches: MatchList[Listing]) -> bool:
    """Return False if the words are surely no plate, phone or name, or surely one that no record has."""
    words = _FILTER.sub("", query)
    may_be_name = bool(_MAY_BE_NAME.search(words))
    if not may_be_name and not any(map(str.isdigit, words)):
        return False
    is_bare = words == query and (not may_be_name or _TWO_WORDS.fullmatch(query))  # no year or filter hides a record
    has_no_matches = matches.all_matches is not None and not matches.all_matches.rows
    return not (is_bare and has_no_matches)
