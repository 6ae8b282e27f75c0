"""Lists for the review what will be signed, with the typed words beside each value that was read from them.

Wording has no end, so no reader is always right. The schema says which fields are read, and the officer is their last
guard.
"""

from collections.abc import Iterator, Mapping
from typing import Final, NamedTuple

from ledger.records.qualifiers import with_qualifiers
from node.app.writing.change import RecordChange
from node.text.formatting import shorten_ids
from node.text.i18n import _
from node.text.labels import (
    amount_text,
    code_label,
    describe_item,
    is_bookkeeping,
    label_beside,
    relation_label,
    value_text,
)
from protocol.codec import Value
from protocol.field_meanings import declared_kind
from protocol.schema import Schema, resolve, step_schemas, type_names, type_schema

_READ_DEFINITIONS: Final = ("time", "date", "amount", "decimal", "region")


class SignedValue(NamedTuple):
    label: str
    value: str
    words: str  # as they were typed; "" unless the value was read from them

    @property
    def text(self) -> str:
        return f"{self.label}: {with_words(' '.join(self.value.split()), self.words)}"


def with_words(value: str, words: str) -> str:
    return f"{value}  ← «{words}»" if words not in ("", value) else value


def summarize(change: RecordChange, form_words: Mapping[str, str]) -> Iterator[SignedValue]:
    """Yield a row for each field that a change signs. `form_words` are those that a form has read into its fields."""
    properties = _find_schema(change).get("properties", {})
    fields = change.assigned or change.fields
    shown = with_qualifiers({**change.after, **fields} if change.assigned else fields)
    for name in sorted(fields, key=lambda name: [*properties, name].index(name)):
        schema, typed = properties.get(name, {}), form_words.get(name, change.typed.get(name))
        if not (is_bookkeeping(name) or declared_kind(schema) == "filled"):
            words = " ".join(value_text(typed).split()) if typed and was_read(schema, typed, fields[name]) else ""
            yield SignedValue(_name_field(name, fields[name]), _describe(name, shown.get(name)), words)


def was_read(schema: Schema, typed: Value, value: Value) -> bool:
    """Return whether a time, an amount, a drug or a place in a value is not simply what was typed."""
    resolved = resolve(schema)
    if declared_kind(schema) == "position":  # a town or a map's link, and not two numbers
        return isinstance(typed, str) and any(map(str.isalpha, typed))
    if isinstance(value, dict) and "items" in resolved:  # a form has one answer for each element
        return was_read(resolved["items"], typed, value)
    if isinstance(value, dict):
        parts, properties = (
            typed if isinstance(typed, dict) else dict.fromkeys(value, typed),
            resolved.get("properties", {}),
        )
        return any(was_read(properties.get(name, {}), parts[name], value[name]) for name in value.keys() & parts.keys())
    if isinstance(value, list):
        is_paired = isinstance(typed, list) and len(typed) == len(value)
        pairs = zip(typed if isinstance(typed, list) and is_paired else [typed] * len(value), value, strict=True)
        return any(was_read(resolved.get("items", {}), words, element) for words, element in pairs)
    definition = str(schema.get("$ref", "")).rpartition("/")[2]
    is_read = definition in _READ_DEFINITIONS or resolved.get("format") == "date-time" or "words" in resolved
    return is_read and str(typed) != str(value)


def _find_schema(change: RecordChange) -> Schema:
    if change.assigned:
        return type_schema(change.type) if change.type in type_names() else {}
    return step_schemas(change.type).get(change.step, {})


def _name_field(name: str, value: Value) -> str:
    """The label of a mass ends with its unit, which here is the one that suits the value."""
    title = label_beside(name, value)
    return title.rpartition(",")[0] or title if name.endswith("_g") else title


def _describe(name: str, value: Value) -> str:
    if value is None:
        return _("removed")
    if name == "links" and isinstance(value, list):
        links = [link for link in value if isinstance(link, dict)]
        return "; ".join(
            f"{relation_label(str(link.get('relation')))} {shorten_ids(str(link.get('to')))}" for link in links
        )
    if name == "items" and isinstance(value, list):
        return "; ".join(map(describe_item, value))
    return amount_text(value, "g") if name.endswith("_g") and isinstance(value, str) else code_label(name, value)
