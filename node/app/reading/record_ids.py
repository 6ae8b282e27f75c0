"""Resolve the short ways to name a record: the first digits of its id, or a plate or phone that it contains."""

from typing import Final

from keys.errors import UsageError
from keys.quoting import quoted_line
from keys.translatable import translatable
from ledger.search.language.selectors import phones, plates
from node.api.calls.records import RecordRequest
from node.api.calls.search import FindRequest, SearchMatch
from node.api.incomplete import Claim
from node.api.request import send
from node.app.core.interaction import choose, offer_first
from node.app.core.session import Session
from node.app.reading.all_matches import find_all
from node.app.reading.reader import open_reading
from node.app.reading.typed_ids import typed_id
from node.client import Node
from node.text.formatting import fit
from node.text.i18n import _
from node.text.labels import summary_text, type_label
from node.text.record_state import event_and_writing_days, state_word
from protocol.codec import Value
from protocol.schema import Schema, resolve, type_names, type_schema
lazy from node.app.reading.sealed import find_sealed_record

_OPTION_CHARS_MAX: Final = 68
_ID_DIGITS: Final = 64


def resolve_plate_or_phone(session: Session, text: str) -> str:
    """Return the id of the record that has this plate or phone, and ask if several do. Other text is returned as it is.

    Marked records are included if a purpose was given, and sealed ones if the node or the officer's key opens them.
    One short id in seventy, such as d0236ce, also reads as a plate. It means the record that begins with it, if any.
    """
    queries = [f"plate:{plate}" for plate in plates(text)] or [f"phone:{phone}" for phone in phones(text)]
    if len(queries) != 1:
        return text  # the caller reports an invalid id
    if prefix := typed_id(session, text):
        return prefix
    with open_reading(session) as node:
        answer = find_all(node, FindRequest(words=queries[0], **session.purpose()))
    matches = [match for match in answer["hits"] if not match.get("alike")]
    if not matches:
        session.coverage.claims(Claim.ALL)
        raise UsageError("{what}: not known here", what=quoted_line(text))
    matches = [match for match in matches if not match.get("retracted")] or matches
    if len(matches) == 1:
        return matches[0]["id"]
    question = _("{what}: which record?").format(what=text)
    return matches[choose(question, [*map(_describe_option, offer_first(matches))])]["id"]


def _describe_option(match: SearchMatch) -> str:
    parts = (
        match["short"],
        state_word(match),
        type_label(match["type"]),
        event_and_writing_days(match)[0],
        summary_text(match),
    )
    return fit(" ".join(filter(None, parts)), _OPTION_CHARS_MAX)


def whole_ids(session: Session, type_name: str, fields: dict[str, Value]) -> dict[str, Value]:
    """Return a record's fields with each id prefix replaced by the whole id. Raises UsageError if one is unknown."""
    if type_name not in type_names() or not _has_id_prefix(type_schema(type_name), fields):
        return fields
    with session.node() as node:
        expanded_fields = _expand_ids(session, node, type_schema(type_name), fields)
    return expanded_fields if isinstance(expanded_fields, dict) else fields


def _is_record_id(schema: Schema) -> bool:
    return str(schema.get("$ref", "")).endswith("/record")


def _split_value(schema: Schema, value: Value) -> list[tuple[Schema, Value]]:
    """Return the elements of a map or list, each with its schema. Any other value has none."""
    resolved = resolve(schema)
    if isinstance(value, dict):
        return [(resolved.get("properties", {}).get(name, {}), element) for name, element in value.items()]
    return [(resolved.get("items", {}), element) for element in value] if isinstance(value, list) else []


def _has_id_prefix(schema: Schema, value: Value) -> bool:
    """Return whether a value is, or contains, only the beginning of a record's id."""
    if _is_record_id(schema):
        return isinstance(value, str) and len(value) < _ID_DIGITS
    return any(_has_id_prefix(*part) for part in _split_value(schema, value))


def _expand_ids(session: Session, node: Node, schema: Schema, value: Value) -> Value:
    if _is_record_id(schema) and isinstance(value, str) and len(value) < _ID_DIGITS:
        answer = send(node, RecordRequest(prefix=value.strip().lower()))
        if answer is not None and "record" not in answer:
            return find_sealed_record(session, node, answer["sealed"]).hex()
        if answer is None:
            hint = translatable("search for it with: hamkor find WORDS")
            raise UsageError("no entry on this node has an id that begins with {id}", hint=hint, id=value)
        return answer["record"].hex()
    elements = [_expand_ids(session, node, *part) for part in _split_value(schema, value)]
    if isinstance(value, dict):
        return dict(zip(value, elements, strict=True))
    return elements if isinstance(value, list) else value
