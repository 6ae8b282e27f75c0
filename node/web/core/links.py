"""The graph of records and the people, vehicles, phones and places that they name.

A tie is firm if a field names the entity. It is loose if only a text mentions it, or if the spelling is only similar.
"""

from typing import Final

from node.api.calls.search import SearchMatch
from node.app.records.entity import Entity, entities_of, find_numbers
from node.text.field_lines import lines_of

__all__ = ["KINDS", "POINTS_MAX", "Entity", "LinkGraph", "entities_of"]

POINTS_MAX: Final = 250  # records and entities together
KINDS: Final = ("Person", "Vehicle", "Phone", "Location")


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
        firmness = dict.fromkeys([entity, *find_numbers(text)], False) | {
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
