"""Makes the change between two values of a field in a third one, which somebody else may have changed meanwhile.

Lists are compared by element and maps by key, and elements are paired as in the ledger's own merge.
"""

from collections.abc import Sequence
from typing import Final

from ledger.records.merge import shape_of
from ledger.records.pairing import ElementId, identify, substance_and_amount
from protocol.codec import Value, encode

_AMOUNT_PARTS: Final[Sequence[str]] = ("amount", "unit", "mass_g", "mass_from")  # of an item; they change together


class ThreeWayMerge:
    """Where both sides changed the same thing, `has_clash` is set, and the current value stays unless `overrides`."""

    def __init__(self, *, overrides: bool = False) -> None:
        self._overrides = overrides
        self.has_clash = False

    def apply(self, name: str, old: Value, new: Value, current: Value) -> Value:
        """Return `current` with the change from `old` to `new`. None stands for no value."""
        if new in (old, current) or old == current:
            return current if new == old else new
        shape = shape_of(name, (old, new, current))
        if shape is list:
            return self._apply_to_list(*(side if isinstance(side, list) else [] for side in (old, new, current)))
        if shape is dict and (name or (new and current)):  # an element that one side removed stays whole or gone
            return self._apply_to_map(*(side if isinstance(side, dict) else {} for side in (old, new, current)))
        self.has_clash = True
        return new if self._overrides else current

    def _apply_to_map(self, *sides: dict[str, Value]) -> Value:
        merged = {
            key: self.apply(key, *(side.get(key) for side in sides))
            for key in sides[2] | sides[1]
            if key not in _AMOUNT_PARTS
        }
        amounts = ({key: side[key] for key in _AMOUNT_PARTS if key in side} for side in sides)
        if isinstance(amount := self.apply("point", *amounts), dict):  # like a point, it is never split
            merged |= amount
        return {key: value for key, value in merged.items() if value is not None} or None

    def _apply_to_list(self, old: list[Value], new: list[Value], current: list[Value]) -> Value:
        before = {(encode(element), index): element for index, element in enumerate(old)}
        incoming_by_id, current_by_id = _by_id(before, new), _by_id(before, current)
        additions = [key for key in current_by_id if key not in before]
        for key in [key for key in incoming_by_id if key not in before]:  # what both sides added must not count twice
            twins = [other for other in additions if self._is_twin(current_by_id[other], incoming_by_id[key])]
            if twins:
                additions.remove(twin := key if key in twins else twins[0])
                incoming_by_id[twin] = incoming_by_id.pop(key)
        merged: list[Value] = []
        for key in current_by_id | incoming_by_id:
            element = self.apply("", before.get(key), incoming_by_id.get(key), current_by_id.get(key))
            if element is not None and (substance_and_amount(element) or element not in merged):
                merged.append(element)
        return merged or None

    def _is_twin(self, ours: Value, theirs: Value) -> bool:
        if self._overrides or not (isinstance(ours, dict) and isinstance(theirs, dict) and "substance" in ours):
            return ours == theirs
        return ours["substance"] == theirs.get("substance")


def _by_id(before: dict[ElementId, Value], elements: Sequence[Value]) -> dict[ElementId, Value]:
    encoded = [encode(element) for element in elements]
    decoded = {key[0]: element for key, element in before.items()} | dict(zip(encoded, elements, strict=True))
    return dict(zip(identify({key: [key[0]] for key in before}, encoded, decoded), elements, strict=True))
