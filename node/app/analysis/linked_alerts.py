"""Finds the alerts in force on a person's vehicles and phones, and on the people of a vehicle or a phone."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import Final

from node.api.calls.search import FindRequest, SearchMatch
from node.app.analysis.dossier import Dossier, SubjectEvent, judge_match
from node.app.core.session import Session
from node.app.reading.all_matches import find_all
from node.app.subjects.identity import Likeness, Subject, mentions_in
from node.client import Node
from node.text.i18n import _
from node.text.record_state import is_alert_in_force

_BATCH_TARGETS: Final = 100  # whose alerts one search finds


@dataclass(frozen=True, slots=True)
class LinkedAlert:
    """An alert on `target`, which some record names together with the subject."""

    row: SearchMatch
    target: Subject
    caveat: str  # why the link or the alert may be about a namesake; "" if both are certain

    @property
    def title(self) -> str:
        titles = {
            "Vehicle": _("Alert in force on a linked vehicle"),
            "Phone": _("Alert in force on a linked phone"),
            "Person": _("Alert in force on a linked person"),
        }
        return titles[self.target.kind]


def find_linked_alerts(session: Session, node: Node, dossier: Dossier) -> list[LinkedAlert]:
    """Return the alerts that the dossier lacks, each once, the certain ones first."""
    is_person = dossier.subject.kind == "Person"
    targets = [other.subject for other in dossier.associates if (other.subject.kind == "Person") != is_person]
    own_ids, alerts = {alert.row["id"] for alert in dossier.alerts}, list[LinkedAlert]()
    for start in range(0, len(targets), _BATCH_TARGETS):
        batch = targets[start : start + _BATCH_TARGETS]
        queries = [target.safe_query for target in batch]
        request = FindRequest(words="type:alert", any_words=queries, unexpired_alerts=True, **session.purpose())
        rows = [row for row in find_all(node, request)["hits"] if is_alert_in_force(row) and row["id"] not in own_ids]
        alerts += _match_targets(dossier, batch, rows) if rows else []
    by_id: dict[str, LinkedAlert] = {}
    for alert in sorted(alerts, key=lambda alert: (bool(alert.caveat), -alert.row["time_ms"])):
        by_id.setdefault(alert.row["id"], alert)
    return [*by_id.values()]


def _match_targets(dossier: Dossier, targets: Sequence[Subject], rows: Sequence[SearchMatch]) -> Iterator[LinkedAlert]:
    """Yield each alert with each of the targets that it is about. A similar number is another vehicle or phone."""
    certain = {mention.subject for row in dossier.certain for mention in mentions_in(row["fields"])}
    for row in rows:
        mentions = [*mentions_in(row["fields"])]
        for target in targets:
            likeness = judge_match(target, row, mentions)
            if likeness > Likeness.SIMILAR or (likeness and target.kind == "Person"):
                weakest = min(likeness, Likeness.SAME if target in certain else Likeness.NAME_ONLY)
                yield LinkedAlert(row, target, SubjectEvent(row, weakest).caveat)
