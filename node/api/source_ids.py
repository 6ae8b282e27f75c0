"""Says from which other records a record is made. It takes their marks, and their limits on sharing."""

from collections.abc import Iterable, Mapping, Sequence
from typing import Final

from keys.patterns import ID_PREFIX
from ledger.records.case_words import CONTINUES
from ledger.records.causes import ENDING_RELATIONS
from ledger.records.field_values import names
from ledger.records.same_person import PERSON_RELATIONS
from node.api.calls.records import FieldChange, HistoryRow
from node.api.calls.status import WRITTEN_AGAIN
from node.api.request import as_value
from protocol.codec import Value

_SOURCE_RELATIONS: Final = (*ENDING_RELATIONS, WRITTEN_AGAIN, *PERSON_RELATIONS)


def list_source_ids(type_name: str, fields: Mapping[str, Value]) -> list[str]:
    """Return the ids of what a new record is made from, such as an exhibit's seizure, or an earlier alert or case.

    A person that is tied to another record counts too, so that the tie is never in the less protected one.
    """
    ids = names(fields.get("record")) if type_name == "evidence" else []
    relations = (*_SOURCE_RELATIONS, CONTINUES) if type_name == "case" else _SOURCE_RELATIONS
    return [*filter(ID_PREFIX.fullmatch, map(str.lower, ids)), *list_linked_ids(fields, relations)]


def list_linked_ids(fields: Mapping[str, Value], relations: Sequence[str]) -> list[str]:
    """Return the ids to which a new record has links of these relations."""
    stated = fields.get("links")
    links = [link for link in stated if isinstance(link, dict)] if isinstance(stated, list) else []
    ids = (str(link.get("to")).lower() for link in links if link.get("relation") in relations)
    return [*filter(ID_PREFIX.fullmatch, ids)]


def list_source_ids_ever(type_name: str, history: Iterable[HistoryRow]) -> list[str]:
    """Return every source that these steps of a record have given it. Untying one does not take back what it gave."""
    versions = (_as_fields(change) for step in history if not step["state"] for change in step["changes"])
    return [*dict.fromkeys(id_ for fields in versions for id_ in list_source_ids(type_name, fields))]


def _as_fields(change: FieldChange) -> dict[str, Value]:
    """Return a change in a record's history as the fields of a new record."""
    name, _space, link = change["field"].partition(" ")
    if name != "link":
        return {name: as_value(change.get("value"))}
    relation, _colon, to = link.rpartition(":")
    return {"links": [{"to": to, "relation": relation}]}
