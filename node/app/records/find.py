"""Search the records."""

from typing import Any

from keys.errors import UsageError
from node.app.core.officer_files import saved_searches
from node.cli.terminal.output import note
from node.home import Home
from node.text.i18n import _


def tell_unsearched(answer: dict[str, Any]) -> None:
    """Say how many records are closed to searches, and how many cannot be read."""
    if answer.get("closed"):
        told = _("closed to searches, as nobody has reviewed them: {count} (hamkor review)")
        note(told.format(count=answer["closed"]))
    if answer.get("unreadable"):
        note(_("{count} more cannot be read: the store is damaged (hamkor status)").format(count=answer["unreadable"]))


def with_saved(home: Home, words: str) -> str:
    """The query with each @NAME replaced by the search that was saved so."""
    if "@" not in words:
        return words
    known = saved_searches(home)
    parts = []
    for word in words.split(" "):
        if word.startswith("@") and word[1:] not in known:
            raise UsageError("there is no saved search {name}; see: hamkor searches", name=word)
        parts.append(known[word[1:]] if word.startswith("@") else word)
    return " ".join(parts)
