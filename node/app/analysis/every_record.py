"""The list of a program's look-up: the state of every record that a query selects."""

from collections.abc import Iterator, Sequence
from typing import cast

from node.api.calls.search import SearchMatch
from node.api.calls.states import StateRow
from node.app.analysis.lookup import MatchList
from node.app.core.session import Session
from node.app.reading.all_matches import AllMatches
from node.app.records.find import search
from node.app.records.selection import fetch_states, load_selected
from node.client import Node
from node.client.searches import find_phrase_query
from protocol import list_limits


def list_every_record(session: Session, node: Node, query: str) -> MatchList[list[StateRow]]:
    """Return what `load_selected` does, with the partial matches that the terminal shows."""
    phrase_query = find_phrase_query(node, query, session.purpose())
    search_result = None
    if " " in query.strip():  # a single word has no parts
        search_result = search(
            session, node, query, limit=list_limits.FIND_ROWS, total=False, phrase_query=phrase_query
        )
    # Only with filters can statistics, and so a selection, take a record that a search does not.
    is_surely_empty = search_result is not None and not search_result.matches and ":" not in query + phrase_query
    states = [] if is_surely_empty else load_selected(session, node, query, phrase_query)
    is_empty = not states and not (search_result and search_result.matches)
    return MatchList(
        listing=states,
        rows=states,
        all_matches=AllMatches(query, states),
        search=search_result,
        phrase_query=phrase_query,
        empty_query=(phrase_query or query) if is_empty else "",
        with_alerts=lambda alerts: [*_load_labelled(session, node, alerts), *states],
    )


def _load_labelled(session: Session, node: Node, alerts: Sequence[SearchMatch]) -> Iterator[StateRow]:
    """Yield the states of alerts, with what the wanted list has said of each."""
    states = fetch_states(node, [bytes.fromhex(alert["id"]) for alert in alerts], session.purpose())
    for state, alert in zip(states, alerts, strict=True):
        yield cast("StateRow", state | {name: alert.get(name) for name in ("wanted", "comparison") if name in alert})
