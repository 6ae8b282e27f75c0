"""Reports that the target of an alert was seen or stopped. `node/app/writing/rules/sighting.py` has the rules."""

import re
from collections.abc import Mapping
from typing import Final

from keys.errors import UsageError
from keys.translatable import translatable
from node.api.calls.search import FindRequest
from node.app.core.interaction import notify
from node.app.core.results import WriteResult
from node.app.core.session import Session
from node.app.reading.all_matches import find_all
from node.app.reading.reader import open_reading
from node.app.subjects.alert_targets import list_alert_targets, list_meant_targets
from node.app.subjects.identity import read_subject
from node.app.writing.path import write_changes, write_step
from node.app.writing.read import read_step
from node.app.writing.target import target_of
from node.text.i18n import _
from node.text.notices import Notice
from node.text.record_state import is_alert_in_force, sender_name
from node.text.summaries import row_text
from protocol.codec import Value

_ID: Final = re.compile("[0-9a-f]{4,64}")


def report_sighting(session: Session, words: str, fields: Mapping[str, Value]) -> WriteResult:
    """Write a sighting on the alert with this id, or on each alert in force that wants this plate, phone or person.

    A plate such as 01a777bc is a possible id too, so the words are looked up first.
    """
    alert_ids = _find_wanting_alerts(session, words)
    if not alert_ids and _ID.fullmatch(words):
        return write_step(session, target_of(session, words, "alert"), "sighting", fields)
    if not alert_ids:
        raise UsageError(
            "no alert in force that could be searched wants {target}; nothing was written",
            target=words,
            hint=translatable("give the alert's id instead; see: {command}", command="hamkor alert list"),
        )
    alerts = [target_of(session, alert_id, "alert") for alert_id in alert_ids]
    steps = [read_step(session, alert, "sighting", {"target": words, **fields}) for alert in alerts]
    return write_changes(session, steps)


def _find_wanting_alerts(session: Session, words: str) -> list[str]:
    """Return the ids of the alerts in force with this target, and say whose they are."""
    if (subject := read_subject(words)) is None:
        return []
    with open_reading(session) as node:
        request = FindRequest(words=subject.safe_query, unexpired_alerts=True, **session.purpose())
        in_force = filter(is_alert_in_force, find_all(node, request)["hits"])
    alerts = [alert for alert in in_force if list_meant_targets(words, list_alert_targets(alert))]
    for alert in alerts:
        notify(Notice(_("To {unit}, in reply to: {text}").format(unit=sender_name(alert), text=row_text(alert))))
    return [alert["id"] for alert in alerts]
