"""Finds the alerts in force that nearly match a search, to show them before "not on record"."""

from node.api.calls.search import FindRequest, SearchMatch
from node.app.core.session import Session
from node.app.reading.all_matches import find_all
from node.client import Node
from node.text.record_state import is_alert_in_force


def find_near_alerts(node: Node, words: str, session: Session | None = None) -> list[SearchMatch]:
    """Return the alerts in force that have all of these words, or else all but one.

    Whatever says "not on record" without a search for partial matches shows these first. Marked alerts are searched
    only for the purpose of a `session`.
    """
    if len(words.split()) < 2:
        return []
    request = FindRequest(words=words, partly=True, unexpired_alerts=True)
    matches = find_all(node, request.with_purpose(session.purpose()) if session else request)["hits"]
    return [match for match in matches if is_alert_in_force(match) and _lacks_at_most_one_word(match)]


def _lacks_at_most_one_word(match: SearchMatch) -> bool:
    is_partial = "fits" in match
    return not is_partial or "near_alert" in match
