"""Search the records, and say what the list of matches does not show."""

import json
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Final

from keys.errors import LocalError, UsageError
from keys.files import replace_file
from keys.patterns import LazyPattern
from keys.translatable import translatable
from ledger.search.query_limits import check_query, may_mislead
from node.api.arguments import MATCHES_MAX
from node.api.calls.rows import SilentNode
from node.api.calls.search import FindAnswer, FindRequest, SearchMatch
from node.api.incomplete import Claim
from node.app.core.interaction import notify
from node.app.core.officer_files import saved_searches
from node.app.core.session import Session
from node.app.reading.all_matches import find_all
from node.app.reading.gaps import no_match_notice, nothing_notice
from node.app.reading.reader import add_awaited
from node.app.records.local_cleanup import forget_subjects, note_subjects
from node.client import Node
from node.client.searches import find_either
from node.home import Home
from node.text.cut_list import CutList, cut_by_option
from node.text.formatting import last_heard
from node.text.i18n import _
from node.text.notices import Notice
from node.text.record_state import is_alert_in_force
from protocol import list_limits
lazy from node.app.forms.countries import find_distant_country
lazy from node.client.queries import read_query

_SAVED_SEARCHES_MAX: Final = 200
_NAME_CHARS_MAX: Final = 40
_MAY_BE_COUNTRY: Final = LazyPattern(r"[^\W\d][^\d\"]{3,60}")


@dataclass(frozen=True, slots=True)
class SearchResult:
    """The matches of one search, and the warnings that go with them."""

    answer: FindAnswer
    matches: Sequence[SearchMatch]
    partial_matches: Sequence[SearchMatch]  # they match only some of the words
    older_alerts: Sequence[SearchMatch]  # matching alerts in force that the limit has cut off
    empty_notice: Notice  # what to say if nothing matches; it admits if not everything was searched
    alert_notices: Sequence[Notice]  # a listed alert may have been cancelled by a node that is not heard from
    unlisted_alerts: int = 0  # further `older_alerts`, which are rows of imported wanted lists

    def with_alerts(self, alerts: Sequence[SearchMatch]) -> "SearchResult":
        """Return the result with further matches at its top."""
        answer = self.answer.copy()
        answer["hits"], answer["total"] = [*alerts, *answer["hits"]], answer.get("total", 0) + len(alerts)
        return replace(self, answer=answer, matches=[*alerts, *self.matches])

    @property
    def listed(self) -> CutList[SearchMatch]:
        """The matches, and how many readable ones there are."""
        return cut_by_option(self.matches, self.answer.get("total", 0) - self.answer["unreadable"], MATCHES_MAX)


def read_search(
    session: Session,
    node: Node,
    text: str,
    *,
    for_figures: bool = False,
    with_phrases: bool = False,
    is_standing: bool = False,
    may_have_handles: bool = False,
) -> str:
    """Return the query that typed words mean (`node/client/queries.py`), with their saved searches filled in.

    A search that `is_standing` waits for future records, so it may name a unit that is not known yet. In figures, and
    with `may_have_handles`, an @NAME that is no saved search is text.
    """
    text = expand_saved_searches(session.home, text, keeps_unknown=for_figures or may_have_handles)
    check_query(text)
    if ":" not in text and not may_mislead(text) and not ((for_figures or with_phrases) and text):
        return text  # which spares a look-up the dictionaries
    return read_query(
        node,
        text,
        session.purpose(),
        for_figures=for_figures,
        with_phrases=with_phrases,
        warn=notify if is_standing else None,
    )


def with_country_filter(query: str) -> str:
    """Return a query for a country, if the words are the name of one that the gazetteer lacks; otherwise "".

    Reading all countries' names is slow, so this is only for words that have found nothing.
    """
    name = " ".join(word for word in query.split() if ":" not in word)
    if not _MAY_BE_COUNTRY.fullmatch(name):
        return ""
    code = find_distant_country(name)
    return " ".join([f"country:{code}", *(word for word in query.split() if ":" in word)]) if code else ""


def search(
    session: Session,
    node: Node,
    query: str,
    *,
    limit: int,
    total: bool = True,
    partly: bool = True,
    links: bool = False,
    phrase_query: str = "",
    updates_max: int | None = None,
    is_for_person: bool = False,
) -> SearchResult:
    """Return at most `limit` records that match `query`, newest first.

    `total` also counts the matches beyond the limit. `partly` adds partial matches.
    A full list costs a second request, for the alerts that it cuts off. `links` adds the links of each match.
    The records that match `phrase_query`, the words' other reading, are listed too.
    If more than `updates_max` are replaced updates of alerts, their successors stand for them.
    A person gets only the first rows of a wanted list among the alerts that are cut off, and the number of the others.
    Raises UsageError if the query is malformed. Typed words must have gone through `read_search`.
    """
    request = FindRequest(words=query, limit=limit, total=total, partly=partly, links=links, updates_max=updates_max)
    answer = find_either(node, request.with_purpose(session.purpose()), phrase_query)
    matches = [row for row in answer["hits"] if "fits" not in row]
    note_subjects(session, query, matches)
    add_awaited(session, node, answer)
    node.coverage.keys_awaited = answer.get("keys_awaited")
    node.coverage.claims(Claim.MATCHES if matches else Claim.ALL)
    may_hide_alerts = len(matches) + answer["unreadable"] >= limit and "type:" not in query
    older_alerts: list[SearchMatch] = []
    unlisted_count, rows_max = 0, limit + list_limits.OLDER_LIST_ROWS if is_for_person and not phrase_query else None
    for words in filter(None, (query, phrase_query)) if may_hide_alerts else ():
        alerts, unlisted_count = _find_older_alerts(session, node, words, [*matches, *older_alerts], rows_max)
        older_alerts += alerts
    return SearchResult(
        answer,
        matches,
        [row for row in answer["hits"] if "fits" in row],
        older_alerts,
        nothing_notice(node) if matches else no_match_notice(node, phrase_query or query),
        _warn_of_unheard_senders([*answer["hits"], *older_alerts], answer["not_heard"]),
        unlisted_count,
    )


def search_alerts(session: Session, node: Node, query: str) -> SearchResult:
    """Return the warnings that `search` would, and the matching alerts in force as older ones, but no matches."""
    rows_max = list_limits.PAGE_SEARCH_ROWS + list_limits.OLDER_LIST_ROWS
    answer = find_all(
        node, FindRequest(words=query, unexpired_alerts=True, list_rows_max=rows_max, **session.purpose())
    )
    add_awaited(session, node, answer)
    node.coverage.keys_awaited = answer.get("keys_awaited")
    alerts = [*filter(is_alert_in_force, answer["hits"])]
    return SearchResult(
        answer=answer,
        matches=[],
        partial_matches=[],
        older_alerts=alerts,
        empty_notice=nothing_notice(node),
        alert_notices=_warn_of_unheard_senders(alerts, answer["not_heard"]),
        unlisted_alerts=answer.get("list_rows_left_out", 0),
    )


def _find_older_alerts(
    session: Session, node: Node, query: str, matches: Sequence[SearchMatch], list_rows_max: int | None
) -> tuple[list[SearchMatch], int]:
    """Return the matching alerts in force that `matches` lacks, and how many more there are without a row."""
    listed_ids = {match["id"] for match in matches}
    request = FindRequest(words=f"type:alert {query}", unexpired_alerts=True, list_rows_max=list_rows_max)
    answer = find_all(node, request.with_purpose(session.purpose()))
    alerts = [alert for alert in answer["hits"] if alert["id"] not in listed_ids and is_alert_in_force(alert)]
    return alerts, answer.get("list_rows_left_out", 0)


def _warn_of_unheard_senders(rows: Sequence[SearchMatch], unheard_nodes: Sequence[SilentNode]) -> list[Notice]:
    """Warn of each alert in force whose cancellation could not have arrived."""
    units = {row["author"]["unit"] for row in rows if is_alert_in_force(row)}
    text = _("the alert may have changed since: {heard}")
    return [Notice(text.format(heard=last_heard(node))) for node in unheard_nodes if node["unit"] in units]


def expand_saved_searches(home: Home, words: str, *, keeps_unknown: bool = False) -> str:
    """Replace each @NAME in a query with the saved search of that name. An unknown one is kept or refused."""
    if "@" not in words:
        return words
    queries = saved_searches(home)
    parts = []
    for word in words.split(" "):
        if word.startswith("@") and word[1:] not in queries and not keeps_unknown:
            raise UsageError(
                "there is no saved search {name}; to look up a user name, leave out the @",
                hint=translatable("see: hamkor searches"),
                name=word,
            )
        parts.append(queries.get(word[1:], word) if word.startswith("@") else word)
    return " ".join(parts)


def save_search(home: Home, name: str, words: str) -> None:
    """Save a query, so that it can be used as @NAME."""
    queries = saved_searches(home)
    if not name.isidentifier() or len(name) > _NAME_CHARS_MAX or len(queries) >= _SAVED_SEARCHES_MAX:
        raise UsageError("the name of a saved search must be short and made of letters and digits, such as surxon")
    forget_subjects(home, name)
    _write_searches(home, queries | {name: words})


def forget_search(home: Home, name: str) -> None:
    """Delete a saved search. Raises UsageError if there is none of that name."""
    queries = saved_searches(home)
    if queries.pop(name, None) is None:
        raise _unknown_search_error(name)
    forget_subjects(home, name)
    _write_searches(home, queries)


def _write_searches(home: Home, queries: Mapping[str, str]) -> None:
    try:
        text = json.dumps(dict(sorted(queries.items())), ensure_ascii=False, indent=1)
        replace_file(home.searches_path, (text + "\n").encode())
    except OSError as error:
        raise LocalError("{searches_path}: {strerror}", searches_path=home.searches_path, strerror=error) from None


def _unknown_search_error(name: str) -> UsageError:
    return UsageError("there is no saved search {name}", hint=translatable("see: hamkor searches"), name=name)
