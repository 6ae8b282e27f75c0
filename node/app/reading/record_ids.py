"""Resolves short forms of a record's id: its first digits in any field, a plate or phone on the command line."""

from collections.abc import Mapping
from typing import Any, Final

from keys.errors import UsageError
from ledger.search.language.selectors import phones, plates
from node.app.core.interaction import choose
from node.app.core.session import Session
from node.app.reading.reader import answer_map, answer_rows, open_reading
from node.cli.views.gaps import tell_left_out, tell_unread
from node.client import Node
from node.text.formatting import fit, gist
from node.text.i18n import _
from node.text.labels import type_label
from node.text.record_state import days_of, state_word
from protocol.codec import Value
from protocol.schema import Schema, resolve, type_names, type_schema

_SHOWN: Final = 9  # records to choose from
_ID_DIGITS: Final = 64


def record_named(session: Session, given: str) -> str:
    """The id of the record that has this plate or phone; any other text is returned as it is.

    Also of a marked one, for a purpose, and of a sealed one that the node or the officer's own key opens.
    """
    words = [f"plate:{plate}" for plate in plates(given)] or [f"phone:{phone}" for phone in phones(given)]
    if len(words) != 1:
        return given  # the caller reports an invalid id
    with open_reading(session) as node:
        answer = answer_map(node.ask("find", words=words[0], limit=_SHOWN, **session.purpose()))
        hits = [hit for hit in answer_rows(answer["hits"]) if not hit.get("alike")]
    if not hits:
        tell_unread(answer)
        tell_left_out(answer)
        raise UsageError("{what}: not known here", what=given)
    hits = [hit for hit in hits if not hit.get("retracted")] or hits
    parts = [(hit["short"], state_word(hit), type_label(hit["type"]), days_of(hit)[0], gist(hit)) for hit in hits]
    options = [fit(" ".join(filter(None, words)), 68) for words in parts]
    asked = _("{what}: which record?").format(what=given)
    return str(hits[0 if len(hits) == 1 else choose(asked, options)]["id"])


def whole_ids(session: Session, type_name: str, fields: dict[str, Value]) -> dict[str, Value]:
    """The fields of a record with whole ids where the first digits of one were given."""
    if type_name not in type_names() or not _short_ones(type_schema(type_name), fields):
        return fields
    with session.node() as node:
        filled = _expand_ids(node, type_schema(type_name), fields)
    return filled if isinstance(filled, dict) else fields


def _is_id(schema: Schema) -> bool:
    return str(schema.get("$ref", "")).endswith("/record")


def _parts(schema: Schema, value: Value) -> list[tuple[Schema, Value]]:
    full: Mapping[str, Any] = resolve(schema)
    if isinstance(value, dict):
        return [(full.get("properties", {}).get(name, {}), item) for name, item in value.items()]
    return [(full.get("items", {}), item) for item in value] if isinstance(value, list) else []


def _short_ones(schema: Schema, value: Value) -> bool:
    if _is_id(schema):
        return isinstance(value, str) and len(value) < _ID_DIGITS
    return any(_short_ones(part, item) for part, item in _parts(schema, value))


def _expand_ids(node: Node, schema: Schema, value: Value) -> Value:
    if _is_id(schema) and isinstance(value, str) and len(value) < _ID_DIGITS:
        found = node.ask("record", prefix=value.strip().lower())
        record = found.get("record") if isinstance(found, dict) else None
        if not isinstance(record, bytes):
            raise UsageError("no entry here begins with {id}; look for it with: hamkor find WORDS", id=value)
        return record.hex()
    items = [_expand_ids(node, part, item) for part, item in _parts(schema, value)]
    if isinstance(value, dict):
        return dict(zip(value, items, strict=True))
    return items if isinstance(value, list) else value
