"""Says which of an alert's targets a plate, phone or person is."""

from collections.abc import Iterable
from typing import NamedTuple

from ledger.records.field_values import names
from ledger.search.language.folding import fold
from ledger.search.language.targets import read_alert_target
from ledger.search.record_persons import find_person
from node.api.calls.search import SearchMatch
from node.api.calls.states import StateRow
from node.app.subjects.identity import Likeness, Subject, grade_verdict, read_subject
from protocol.codec import Value


class TargetMatch(NamedTuple):
    likeness: Likeness
    target: str  # as the alert has it


def list_alert_targets(alert: StateRow | SearchMatch) -> list[str]:
    """Return an alert's targets, those of all sides if officers disagree."""
    sides = alert.get("conflicts", {}).get("targets", ())
    return join_targets([alert["fields"].get("targets"), *(side.get("value") for side in sides)])


def join_targets(versions: Iterable[Value]) -> list[str]:
    """Return each target that any of these values of the field "targets" has, once."""
    return [*dict.fromkeys(target for targets in versions for target in names(targets))]


def compare_with_target(subject: Subject, target: str) -> Likeness:
    """Return how surely a target, which is typed freely, names a subject."""
    if subject.person is not None:
        return grade_verdict(find_person(subject.person, [{"targets": [target]}]))
    is_named = any(value == subject.key for _kind, value in read_alert_target(target))
    return Likeness.SAME if is_named else Likeness.OTHER


def find_target_of(subjects: Iterable[Subject], targets: Iterable[str]) -> TargetMatch | None:
    """Return the target that most surely names one of the subjects; None if none has even a similar name."""
    subjects = [*subjects]
    matches = [TargetMatch(compare_with_target(subject, target), target) for target in targets for subject in subjects]
    surest = max(matches, key=lambda match: match.likeness, default=None)
    return surest if surest is not None and surest.likeness >= Likeness.SIMILAR else None


def list_meant_targets(words: str, targets: Iterable[str]) -> list[str]:
    """Return the targets that typed words mean: the one that is written so, or else those of that plate or person."""
    targets = [*targets]
    if written_so := [target for target in targets if fold(target) == fold(words)]:
        return written_so[:1]
    if (subject := read_subject(words)) is None:
        return []
    return [target for target in targets if compare_with_target(subject, target) > Likeness.SIMILAR]
