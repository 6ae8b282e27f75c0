"""What the index keeps of a record for figures and rankings, as pure functions of its fields.

Reading ten thousand records takes a second, and reading these takes a tenth of that.
"""

from collections.abc import Iterable, Iterator, Mapping
from typing import Final, NamedTuple

from ledger.search.language.selectors import phone_written, plate_key
from ledger.search.language.targets import read_target
from ledger.search.record_persons import describe_field_text
from protocol.codec import Value
from protocol.entry import EntryId
from protocol.field_meanings import FieldText, is_never_matched, list_field_texts, texts_holding

SUBJECT_KINDS: Final = ("plate", "phone", "person")
# The fields of a seizure that are kept, beside its own fields and tags. Time, region and agency have columns.
KEPT_FIELDS: Final = (
    "place", "producing_country", "departure_country", "destination_country", "route", "transport", "concealment",
    "detection", "hs_code", "declaration_no", "legal_act", "suspects", "vehicles", "phones", "participating_agencies",
    "narrative", "import_file", "import_source",
)  # fmt: skip
ITEM_FIELDS: Final = ("form", "purity_pct")  # they have one text for each item
_TEXT_CHARS_MAX: Final = 120


class SeizedItem(NamedTuple):
    """One item of a seizure that the figures count. A seizure without items has one without a substance."""

    record: EntryId
    at_ms: int
    region: str
    agency: str  # that counts it
    unit: str  # that has reported it
    is_marked: bool
    is_closed: bool  # to searches, because its review is overdue
    number: int
    substance: str
    measure: str  # "" for grams; otherwise a space and the item's unit
    whole: int  # of the amount
    billionths: int
    values: str | None  # the result of `list_seizure_values`, as JSON


class SubjectMention(NamedTuple):
    """A plate, phone or person in a field of a record that stands."""

    record: EntryId
    key: str  # equal for all spellings of a number, and for the names that differ only in script, order and ё
    text: str
    born: str  # from another field than the name
    type: str
    agency: str  # of the record's author
    at_ms: int
    is_marked: bool


def list_seizure_values(fields: Mapping[str, Value], tags: Iterable[str]) -> dict[str, Value]:
    """Return the texts by which a seizure can be grouped, under the names of their fields."""
    own, items = fields.get("own"), fields.get("items")
    texts = {name: list_field_texts(fields[name]) for name in KEPT_FIELDS if name in fields} | {"tags": sorted(tags)}
    texts |= {f"own.{label}": list_field_texts(text) for label, text in own.items()} if isinstance(own, dict) else {}
    for name in ITEM_FIELDS if isinstance(items, list) else ():
        texts[name] = [str(item.get(name, "")) if isinstance(item, dict) else "" for item in items]  # type: ignore[union-attr]
    return {name: [text[:_TEXT_CHARS_MAX] for text in values] for name, values in texts.items() if any(values)}


def list_mentions(type_name: str, fields: Mapping[str, Value]) -> Iterator[tuple[str, str, str, str]]:
    """Yield (kind, key, text, date of birth) for each subject in a record's fields.

    A witness or a victim gives none. Nor does a cancellation, which would count its alert's targets again.
    """
    if is_never_matched(type_name, fields) or (type_name == "alert" and fields.get("kind") == "cancel"):
        return
    for field, whole_text in texts_holding(fields, "plate", "phone", "own_name", "person", "target"):
        text = whole_text[:_TEXT_CHARS_MAX]
        if field.kind in ("plate", "phone"):
            key = (plate_key(text) if field.kind == "plate" else phone_written(text)) or text
            yield field.kind, key, key, ""
        elif field.kind == "target":
            target = read_target(text)
            numbers = target.numbers[:1] if target.is_ambiguous else target.numbers
            yield from ((kind, number, number, "") for kind, number in numbers if kind != "number")
            yield from (("person", person.key, person.text, person.born) for person in target.persons)
        elif (person := describe_field_text(fields, FieldText(field, text))).readings:  # a lone name joins strangers
            yield "person", person.key, text, person.born
