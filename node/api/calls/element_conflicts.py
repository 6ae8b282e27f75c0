"""The parts of answers that describe conflicts about single elements of a list or map (SPEC.md 10.1.1)."""

from typing import NotRequired, TypedDict

from node.api.calls.rows import FieldValue, FieldVersion


class ElementVersion(FieldVersion):
    """One of the values of an element, or its removal."""

    repeat: NotRequired[bool]  # nobody removed the element, but the list has this value already


class ElementConflict(TypedDict):
    name: str  # such as "items[0]" or "handling.tlp"
    path: list[str | int]  # the same without the field's name: [0] or ["tlp"]
    versions: list[ElementVersion]  # the first one counts


class PartlyMergedField(TypedDict):
    """A list or map that has merged, except for some elements."""

    agreed: FieldValue  # the field without these elements
    elements: list[ElementConflict]
    sides: list[str]  # the operations whose values were merged
