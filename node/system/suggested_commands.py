"""Adapts the commands that messages suggest, so that they reach the same node when they are pasted.

A message simply says "start it with: hamkor run". While a command line runs, the word `--home` and its folder are
added as the message is translated. That happens before the placeholders are filled, so users' text is never changed.
For the same reason, a command that is meant for another computer is passed to its message as a value.
"""

import re
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from typing import Final

# The commands that manage an existing node or its keys. Those that create a node, or need none, are not among them.
_NODE_COMMAND: Final = (
    r"\bhamkor (add|certify|checkpoint|conflicts|council|desk|evidence|export|forks|hits|import|invite|log|officer"
    r"|offline|online|peers|reindex|rekey|review|revoke|run|status|stolen|team|unlink|unlock|who)(?![\w-])"
)
_command_builder: Final[ContextVar[Callable[[str], str] | None]] = ContextVar("command_builder", default=None)


@contextmanager
def suggesting_with(build_command: Callable[[str], str]) -> Iterator[None]:
    """Replace `hamkor NAME` in messages by `build_command(NAME)` while the block runs."""
    token = _command_builder.set(build_command)
    try:
        yield
    finally:
        _command_builder.reset(token)


def for_this_node(text: str) -> str:
    """Return a text of our own with its commands adapted to the node in use. The result is safe for `str.format`."""
    build_command = _command_builder.get()
    if build_command is None or "hamkor " not in text:
        return text
    return re.sub(_NODE_COMMAND, lambda match: _escape_braces(build_command(match[1])), text)


def _escape_braces(command: str) -> str:
    """Spell the braces in a quoted path as shell escapes, so that they cannot be taken for a placeholder."""
    return command.replace("{", r"'$'\x7b''").replace("}", r"'$'\x7d''")
