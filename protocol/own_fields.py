"""An agency's own fields: one map from a label to a text, which hamkor keeps but never interprets (SPEC.md 9.2)."""

from typing import Final

OWN: Final = "own"
OWN_PREFIX: Final = "own."  # all that follows it in a field's name is one label, dots and brackets included


def is_own(name: str) -> bool:
    """Return whether a field's name is that of the whole map, or of one of its labels."""
    return name == OWN or name.startswith(OWN_PREFIX)
