"""Finds the alerts in force about a plate, phone or person."""

import re

from node.api.calls.search import FindRequest, SearchMatch
from node.app.core.session import Session
from node.app.reading.all_matches import find_all
from node.client import Node
from node.text.record_state import is_alert_in_force


def find_alerts_about(session: Session, node: Node, about: str, text: str) -> list[SearchMatch]:
    """Return the alerts in force that name a subject, newest first. `about` is "plate", "phone" or "name".

    A name is searched without its year of birth, which an alert may not state, and in any spelling or case.
    """
    words = re.sub(r'[\d":@,.]', " ", text).strip() if about == "name" else f"{about}:{text}"
    if not words:
        return []
    request = FindRequest(words=f"type:alert {words}", unexpired_alerts=True, **session.purpose())
    matches = find_all(node, request)["hits"]
    return [match for match in matches if is_alert_in_force(match) and (about == "name" or not match.get("alike"))]
