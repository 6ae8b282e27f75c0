"""Reads from an alert the few facts on which the rules of chains depend (SPEC.md 11.2).

The index keeps them for each alert of a chain, so that a long chain can be followed without reading its texts.
"""

from hashlib import sha256
from typing import Final, NamedTuple

from ledger.records.document import ENDED, LINK, Document
from ledger.records.field_values import names
from ledger.records.handling import document_mark
from protocol.codec import encode
from protocol.entry import EntryId

_RELATIONS: Final = {"cancel": "cancels", "update": "updates"}  # an alert's kind -> its link to the earlier alert


class AlertOutline(NamedTuple):
    """An alert, as far as its chain needs it."""

    record: bytes
    agency: str
    author: bytes
    time_ms: int
    relation: str  # see `relation_of`
    earlier: tuple[bytes, ...]  # see `earlier_alerts`
    is_retracted: bool
    is_marked: bool
    addressees: bytes  # encoded, since they are only compared
    targets: bytes  # a digest, for the same reason
    replacers: tuple[bytes, ...]  # the author of each end `replaced` that its own agency wrote
    has_other_ends: bool  # an end `cancelled`, or one by another agency, which may or may not hold

    @classmethod
    def of(cls, alert: Document) -> "AlertOutline":
        ends = [(cause, end) for cause, ends in alert.standing(ENDED) for end in ends]
        replacers = [end.author for cause, end in ends if (cause, end.agency) == ("replaced", alert.agency)]
        return cls(
            record=alert.record,
            agency=alert.agency,
            author=alert.author,
            time_ms=alert.time_ms,
            relation=relation_of(alert),
            earlier=tuple(earlier_alerts(alert)),
            is_retracted=alert.retracted is not None,
            is_marked=bool(document_mark(alert)),
            addressees=encode(sorted(names(alert.fields().get("to")))),
            targets=sha256(encode(list_all_targets(alert))).digest(),
            replacers=tuple(sorted(replacers)),
            has_other_ends=len(replacers) < len(ends),
        )


class PassingUpdate(NamedTuple):
    """An update that its agency has replaced in turn, by one for the same units that has its mark and its links."""

    successor: EntryId
    is_marked: bool
    has_same_targets: bool  # as its successor
    step_names: frozenset[str]  # of the steps on it

    def has_only_routine_steps(self, *others: str) -> bool:
        """Return whether its steps only say that it was received and replaced, or have one of these `others` names."""
        return self.step_names <= {"end", "receipt", "read", "ack", *others}


def relation_of(alert: Document) -> str:
    """Return "cancels" or "updates" for an alert of that kind, and "" for any other."""
    return _RELATIONS.get(str(alert.fields().get("kind")), "")


def earlier_alerts(alert: Document) -> list[bytes]:
    """Return the ids of the alerts that an alert cancels or updates. Links added by other agencies do not count."""
    relation = relation_of(alert) or None
    earlier_ids = []
    for link, versions in alert.members(LINK).items():
        link_relation, _colon, target = link.rpartition(":")
        if link_relation == relation and any(version.agency == alert.agency for version in versions):
            earlier_ids.append(bytes.fromhex(target))
    return earlier_ids


def list_all_targets(alert: Document) -> list[str]:
    """Return an alert's targets. While officers disagree about them, those of all sides are wanted."""
    lists = [alert.fields().get("targets"), *(side.value for side in alert.conflicts().get("targets", ()))]
    return [*dict.fromkeys(target for targets in lists for target in names(targets))]
