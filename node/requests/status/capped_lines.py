"""The lines of `status` about logs that a proposal has limited in length, or could limit (SPEC.md 4.4.4)."""

from collections.abc import Iterator

from node.api.calls.status import CappedLogRow, StatusAnswer
from node.text.i18n import _
from node.text.notices import Notice
from protocol.limits import ROOT_ENTRIES_MAX

type _Lines = Iterator[tuple[str, Notice]]


def needs_new_key(answer: StatusAnswer) -> bool:
    """Return whether this node's agency still uses a key whose log is limited. No other agency can replace it."""
    return any(row["ours"] and not row["ended"] for row in answer["capped_logs"])


def capped_in_use(answer: StatusAnswer) -> _Lines:
    """Yield a line for each limited key that is not revoked yet."""
    for row in answer["capped_logs"]:
        if not row["ended"]:
            limit = _describe_limit(row)
            remedy = _("Create a new key (hamkor rekey), certify it, and revoke this one.")
            yield _("LIMITED"), Notice(limit.text, remedy, limit.command)


def capped_before(answer: StatusAnswer) -> _Lines:
    """Yield a line for each revoked key that has lost entries to the limit."""
    for row in answer["capped_logs"]:
        if row["ended"] and row["lost"]:
            yield _("limited"), _describe_limit(row)


def long_logs(answer: StatusAnswer) -> _Lines:
    """Yield a line about the keys of this node's agency that could lose entries to the limit, now or soon."""
    if answer["long_logs"]:
        template = _(
            "{names}: any agency could make a key's entries after the first {most} void, by proposing the key as a "
            "root key; a new key starts again at 0"
        )
        text = template.format(names=", ".join(answer["long_logs"]), most=ROOT_ENTRIES_MAX)
        yield _("long logs"), Notice(text, command="hamkor rekey")


def _describe_limit(row: CappedLogRow) -> Notice:
    """Say who caused the limit, and how many entries it has made void or how many can still be written."""
    cause = _(
        "{by} proposed the key of {name} ({agency}) as a root key (act {id}), so only {most} of its entries are valid."
    )
    effect = _("Entries void for that reason: {lost}.") if row["lost"] else _("Entries it can still write: {room}.")
    text = f"{cause} {effect}".format(most=ROOT_ENTRIES_MAX, id=row["proposal"][:12], **row)
    return Notice(text, command=f"hamkor log --key {row['key'][:12]}" if row["lost"] else "")
