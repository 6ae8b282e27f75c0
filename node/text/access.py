"""Sentences about who can read sealed entries, and who is waiting for keys."""

import shlex
from collections.abc import Iterator
from typing import TYPE_CHECKING

from node.text.formatting import abbreviate_list
from node.text.i18n import _
from protocol import list_limits

if TYPE_CHECKING:
    from node.api.calls.rows import Author, KeysAwaited, SealedAccess
    from node.api.calls.sealed import CrossedListChange, ListChange
    from node.api.calls.status import SoleReader


def reader_lines(view: "SealedAccess") -> Iterator[str]:
    """Yield two lists: the present readers of a sealed record, and former readers, who keep what they had."""
    yield _("can read it, including later additions:")
    for row in view["readers"]:
        ways = [_("list {name}").format(name=row["list"])] if row.get("list") else []
        ways += [_("shared by {name}").format(name=_name_person(row["told_by"]))] if "told_by" in row else []
        yield f"  {row['reader']}: {', '.join(row['people']) or '-'}" + (f" ({'; '.join(ways)})" if ways else "")
    if view.get("former"):
        yield _("former readers, who keep what they already received:")
        for person in view["former"]:
            ended = _("key {key} was revoked").format(key=person["key"][:8])
            reason = ended if person["ended"] else _("no longer a reader")
            yield f"  {_name_person(person)}: {reason}"


def describe_awaited_keys(awaited: "KeysAwaited") -> str:
    """Say that the keys of some sealed entries have not reached their reader yet, and what will bring them."""
    if awaited["helpers"]:
        text = _("sealed entries for you: {count}; you get their key when {names} is running and connected")
    elif awaited["people"]:
        text = _("sealed entries for you: {count}; you get their key when {names} next reads or adds to them")
    else:
        text = _("sealed entries for you: {count}; no current reader is known to have their key")
    names = abbreviate_list(awaited["helpers"] or awaited["people"], list_limits.NAMES, " / ")
    return text.format(count=awaited["count"], names=names)


def describe_sole_reader(row: "SoleReader") -> str:
    """Warn that some sealed entries would be lost with one person's key."""
    ids = ", ".join(entry_id[:7] for entry_id in row["ids"][: list_limits.SOLE_READER_IDS]) + (
        ", …" if row["count"] > list_limits.SOLE_READER_IDS else ""
    )
    text = _("sealed entries that only {name} can still read: {count} ({ids}). To share one: hamkor tell ID --to WHO")
    return text.format(name=row["name"], count=row["count"], ids=ids)


def describe_crossed_change(row: "CrossedListChange") -> str:
    """Say that one person added a reader to a list while another removed them, and how to settle it."""
    text = _(
        "{list}: {adder} added {reader} while {remover} removed them. The removal applies. To resolve this, repeat "
        "--add or --remove: {command}"
    )
    return text.format(
        list=row["list"],
        reader=row["reader"],
        adder=row["added_by"]["name"],
        remover=row["removed_by"]["name"],
        command=shlex.join(["hamkor", "readers", row["list"], "--add", row["reader"]]),
    )


def describe_list_change(row: "ListChange") -> str:
    """Say that somebody put this officer on a list of readers, or took them off it."""
    if row["added"]:
        text = _("{name} added you to the list {list}: you can read everything written for it")
    else:
        text = _("{name} removed you from the list {list}: you cannot read its new entries")
    return text.format(name=_name_person(row["author"]), list=row["list"])


def _name_person(author: "Author") -> str:
    """Return an author's agency and name, or the beginning of the key if it is not certified."""
    return f"{author['agency']} {author['name']}" if author["name"] else author["key"][:12]
