"""What `status` says of logs that a proposal has limited, or could (SPEC.md 4.4.4)."""

from collections.abc import Iterator, Mapping
from typing import Any

from node.text.i18n import _
from protocol.limits import ROOT_ENTRIES_MAX

_Lines = Iterator[tuple[str, str]]


def needs_new_key(answer: Mapping[str, Any]) -> bool:
    """Whether this node's agency still has a limited key in use. No other agency can replace it."""
    return any(row["ours"] and not row["ended"] for row in answer["capped_logs"])


def capped_in_use(answer: Mapping[str, Any]) -> _Lines:
    """A line for each limited key that is not revoked yet."""
    for row in answer["capped_logs"]:
        if not row["ended"]:
            advice = _("Make a new key (hamkor rekey), certify it, and revoke this one.")
            yield _("LIMITED"), f"{_what_happened(row)} {advice}"


def capped_before(answer: Mapping[str, Any]) -> _Lines:
    """A line for each revoked key that has lost entries."""
    for row in answer["capped_logs"]:
        if row["ended"] and row["lost"]:
            yield _("limited"), _what_happened(row)


def long_logs(answer: Mapping[str, Any]) -> _Lines:
    """A line for the keys of this node's agency that have entries to lose, or soon will."""
    if answer["long_logs"]:
        text = _(
            "{names}: any agency can make a key's entries beyond {most} void, by proposing it as a root key; a new "
            "key starts at 0 (hamkor rekey)"
        )
        yield _("long logs"), text.format(names=", ".join(answer["long_logs"]), most=ROOT_ENTRIES_MAX)


def _what_happened(row: Mapping[str, Any]) -> str:
    text = _(
        "{by} proposed the key of {name} ({agency}) as a root key (act {id}), so only {most} of its entries count."
    )
    rest = _("Void for that reason: {lost}; see hamkor log --key {log}.") if row["lost"] else _("Room left: {room}.")
    return f"{text} {rest}".format(most=ROOT_ENTRIES_MAX, id=row["proposal"][:12], log=row["key"][:12], **row)
