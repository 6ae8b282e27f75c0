"""An agency's own fields: one map from a label to a text, which hamkor keeps but never interprets (SPEC.md 9.2)."""

from collections.abc import Collection, Mapping
from typing import Final

OWN: Final = "own"
OWN_PREFIX: Final = "own."  # all that follows it in a field's name is one label, dots and brackets included
_APOSTROPHES: Final = str.maketrans(dict.fromkeys("`´‘’ʻʼʽ", "'"))


def is_own(name: str) -> bool:
    """Return whether a field's name is that of the whole map, or of one of its labels."""
    return name == OWN or name.startswith(OWN_PREFIX)


def spell_label(label: str, known: Collection[str]) -> str:
    """Return the known label that differs from this one only in case, spaces or apostrophes, or else itself."""
    return (
        label if label in known else next((other for other in known if fold_label(other) == fold_label(label)), label)
    )


def fold_label(label: str) -> str:
    return "".join(label.translate(_APOSTROPHES).casefold().split())


def with_known_labels[Text](own: Mapping[str, Text], known: Collection[str] = ()) -> dict[str, Text]:
    """Return own fields with each label as it is known, or as it first occurs. A new spelling brings the text."""
    spelled = {label: text for label, text in own.items() if label in known}
    for label in (label for label in own if label not in known):
        spelled[spell_label(label, [*known, *spelled])] = own[label]
    return spelled
