"""The people, vehicles, phones and places that records name, as the table for i2 identifies them.

Two people with the same name are one entity, because the ledger cannot tell them apart either.
"""

from dataclasses import dataclass, field

from ledger.search.language.folding import fold, words_of
from ledger.search.language.selectors import phone_key, plate_key


@dataclass(frozen=True, slots=True)
class Entity:
    """A person, vehicle, phone or place. Those that differ only in script, spaces or the order of words are equal."""

    kind: str
    key: str
    text: str = field(compare=False)

    @classmethod
    def named(cls, kind: str, text: str) -> "Entity":
        """Return the entity of a given kind for the text in a field."""
        number = plate_key(text) if kind == "Vehicle" else phone_key(text) if kind == "Phone" else None
        return cls(kind, number or " ".join(sorted(words_of(fold(text)))), number or text)
