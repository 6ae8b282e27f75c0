"""The people, vehicles, phones and places that records name, as the chart and the table for i2 identify them.

Two people with the same name are one entity, because the ledger cannot tell them apart either.
"""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field
from itertools import chain

from ledger.search.language.folding import fold, words_of
from ledger.search.language.selectors import phone_key, phones, plate_key, plates
from node.api.calls.rows import Fields
from node.api.calls.search import SearchMatch
from node.text.entities import entities_in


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

    @classmethod
    def typed(cls, text: str) -> "Entity":
        """Return the first plate or phone in a text; if it has none, the person of that name."""
        return next(find_numbers(text), None) or cls.named("Person", text)

    @classmethod
    def sought(cls, words: str, hits: Iterable[SearchMatch]) -> "Entity | None":
        """Return what a search was for: a plate or phone in it, or a match's entity that has all its words."""
        query_words = set(words_of(fold(words)))
        named_entities = (entity for hit in hits for _name, entity in entities_of(hit["fields"]))
        return next(
            chain(find_numbers(words), (entity for entity in named_entities if query_words <= set(entity.key.split()))),
            None,
        )

    @property
    def query(self) -> str:
        """The query that finds this entity's records."""
        if self.kind == "Vehicle" and plate_key(self.text):
            return f"plate:{self.key}"
        if self.kind == "Phone" and phone_key(self.text):
            return f"phone:{self.key}"
        words = self.text.replace(":", " ").replace('"', " ").replace("@", " ").split()
        # A year of birth would hide the records that name the same person without it.
        name_words = [word for word in words if not any(map(str.isdigit, word))] if self.kind == "Person" else []
        return " ".join(name_words if len(name_words) > 1 else words)


def entities_of(fields: Fields) -> Iterator[tuple[str, Entity]]:
    """Yield (field, entity) for each entity in the fields, except regions, which would tie unrelated records."""
    entities = [(name, Entity.named(kind, text)) for name, kind, _tie, text in entities_in(fields) if name != "region"]
    targets = fields.get("targets")
    entities += [("targets", Entity.typed(str(text))) for text in targets] if isinstance(targets, list) else []
    return ((name, entity) for name, entity in entities if entity.key)


def find_numbers(text: str) -> Iterator[Entity]:
    """Yield the plates and phones that a text mentions."""
    yield from (Entity.named("Vehicle", plate) for plate in plates(text))
    yield from (Entity.named("Phone", phone) for phone in phones(text))
