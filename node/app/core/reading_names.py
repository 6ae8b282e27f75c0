"""Chooses the command that the public list of readings names (SPEC.md 12).

Everybody sees on which plain records steps are written. So a reading by `same` that no step follows would betray a tie
from a sealed record, and a reading by `add` that a sealed record has something in common with the marked one.
"""

from typing import Final

_LOOKING: Final = "show"
# What these write on a plain record is plain too, so their name says nothing new.
_CORRECTING_COMMANDS: Final = frozenset({"accept", "conflicts", "fix"})
WRITING_COMMANDS: Final = _CORRECTING_COMMANDS | {
    "add", "alert ack", "alert cancel", "alert send", "alert sighting", "ask", "asset add", "asset move",
    "asset service", "attach", "comment", "erase", "evidence decline", "evidence give", "evidence result",
    "evidence record",
    "evidence take", "evidence withdraw", "import", "link", "new", "op add", "reply", "retract",
    "review erase", "review keep", "review terms", "rfi ack", "rfi delay", "rfi done", "rfi new", "rfi refuse",
    "rfi reply", "rfi task", "roster add", "same", "seizure", "sitrep add", "sop ack", "sop publish", "step", "tag",
    "tell", "case open", "case add", "case remove", "case give", "case take", "case decline", "case withdraw",
    "case close",
}  # fmt: skip


def name_reading(command: str, *, has_sealed_target: bool) -> str:
    """Return the name under which a command's readings are listed. One that may write in secret only looks."""
    if command in _CORRECTING_COMMANDS and not has_sealed_target:
        return command
    if command in WRITING_COMMANDS:
        return _LOOKING
    return command or "hamkor"  # the first screen has no name
