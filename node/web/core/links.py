"""The graph of records and the people, vehicles, phones and places that they name.

A tie is firm if a field names the entity. It is loose if only a text mentions it, or if the spelling is only similar.
Two people with the same name are one entity here, because the ledger cannot tell them apart either.
"""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field
from itertools import chain
from typing import Final

from ledger.search.language.folding import fold, words_of
from ledger.search.language.selectors import phone_key, phones, plate_key, plates
from node.api.calls.rows import Fields
from node.api.calls.search import SearchMatch
from node.text.entities import entities_in
from node.text.field_lines import lines_of

POINTS_MAX: Final = 250  # records and entities together
KINDS: Final = ("Person", "Vehicle", "Phone", "Location")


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
        return next(_find_numbers(text), None) or cls.named("Person", text)

    @classmethod
    def sought(cls, words: str, hits: Iterable[SearchMatch]) -> "Entity | None":
        """Return what a search was for: a plate or phone in it, or a match's entity that has all its words."""
        query_words = set(words_of(fold(words)))
        named_entities = (entity for hit in hits for _name, entity in entities_of(hit["fields"]))
        return next(
            chain(
                _find_numbers(words), (entity for entity in named_entities if query_words <= set(entity.key.split()))
            ),
            None,
        )

    @property
    def query(self) -> str:
        """The query that finds this entity's records."""
        if self.kind == "Vehicle" and plate_key(self.text):
            return f"plate:{self.key}"
        if self.kind == "Phone" and phone_key(self.text):
            return f"phone:{self.key}"
        return self.text.replace(":", " ").replace('"', " ").replace("@", " ")


def entities_of(fields: Fields) -> Iterator[tuple[str, Entity]]:
    """Yield (field, entity) for each entity in the fields, except regions, which would tie unrelated records."""
    entities = [(name, Entity.named(kind, text)) for name, kind, _tie, text in entities_in(fields) if name != "region"]
    targets = fields.get("targets")
    entities += [("targets", Entity.typed(str(text))) for text in targets] if isinstance(targets, list) else []
    return ((name, entity) for name, entity in entities if entity.key)


def _find_numbers(text: str) -> Iterator[Entity]:
    """Yield the plates and phones that a text mentions."""
    yield from (Entity.named("Vehicle", plate) for plate in plates(text))
    yield from (Entity.named("Phone", phone) for phone in phones(text))


class LinkGraph:
    """Points, numbered as they are added, and the ties between them. A record's point is its id."""

    def __init__(self, start: Entity) -> None:
        self.points: dict[Entity | str, int] = {start: 0}
        self.records: dict[str, SearchMatch] = {}
        self.ties: dict[tuple[int, int], bool] = {}  # two points -> whether their tie is firm
        self.left_out: set[str] = set()  # the ids of records that did not fit

    def add(self, entity: Entity, hit: SearchMatch) -> None:
        """Add a record that a search for `entity` found, with all that it names."""
        fields = hit.get("fields") or {}
        text = "\n".join(line for _name, line in lines_of(fields, ""))
        firmness = dict.fromkeys([entity, *_find_numbers(text)], False) | {
            other: True for _name, other in entities_of(fields)
        }
        if len(self.points.keys() | firmness.keys() | {hit["id"]}) > POINTS_MAX:
            self.left_out.add(hit["id"])
            return
        self.records[hit["id"]] = hit
        for other, is_firm in firmness.items():
            self.ties[self._number(hit["id"]), self._number(other)] = is_firm

    def add_record_links(self) -> None:
        """Add the links that officers have made between the records in the graph."""
        for record, hit in self.records.items():
            for link in hit.get("links") or ():
                if link["to"] in self.records:
                    self.ties[self.points[record], self.points[link["to"]]] = True

    def _number(self, point: Entity | str) -> int:
        """Return the number of a point, adding the point if it is new."""
        return self.points.setdefault(point, len(self.points))
