"""Load one entry or record as it stands now."""

from collections.abc import Sequence
from dataclasses import dataclass

from ledger.records.merged_field import ITEM_WORDS, ITEMS
from ledger.records.qualifiers import qualify_like, with_qualifiers
from node.api.calls.records import ErasedState, ShowAnswer, ShowRequest
from node.api.calls.rows import Fields
from node.api.errors import not_understood
from node.api.request import send
from node.app.core.input_errors import parse_id_prefix
from node.app.core.session import Session
from node.app.reading.gaps import not_found_notices
from node.app.reading.purpose import read_one
from node.client import Node, open_node
from node.home import Home
from node.home.layout import Past, is_closed
from node.text.i18n import _
from node.text.labels import is_bookkeeping
from node.text.notices import Notice
from node.text.record_state import clock_notices, exposure_notices, fault_notices, review_notices
from node.text.summaries import overlap_sentences
lazy from node.app.operations.overlaps import load_overlaps_of
lazy from node.app.reading.suggestions import nearest_ids
lazy from node.files.store import FileStore


@dataclass(frozen=True, slots=True)
class ShowResult:
    """An entry with the warnings about it; or None, with the reasons why it may exist all the same."""

    entry: ShowAnswer | None
    notices: Sequence[Notice]


def load_entry(
    session: Session, node: Node, id_prefix: str, *, with_history: bool = False, asks_purpose: bool = True
) -> ShowResult:
    """Return the entry whose id begins with `id_prefix`. It takes one request, so a reading is logged once.

    If the record is marked and no purpose was given, the person is asked for one. Without `asks_purpose`, the record
    is returned masked instead.
    """
    request = ShowRequest(prefix=parse_id_prefix(id_prefix), history=with_history)
    if asks_purpose:
        entry = request.answer_from(read_one(session, node, request.op, **request.fields()))
    else:
        entry = send(node, request.with_purpose(session.purpose()))
    if entry is None:
        return ShowResult(None, _explain_missing(node, request.prefix))
    home = session.home
    if entry["kind"] == "sealed" and "gone" not in entry:
        entry["note"], entry["told"] = _("only its readers can see its content"), None
    if "gone" in entry and home.past is not None:
        entry["gone"] = _load_later_erasure(home.past, entry["id"])
    _note_stored_files(home, entry)
    if entry["kind"] == "record" and entry["type"] == "operation":
        entry["meets"], entry["meets_total"] = load_overlaps_of(node, entry["id"])
    notices = [*clock_notices(entry), *exposure_notices(entry), *review_notices(entry), *fault_notices(entry)]
    return ShowResult(entry, [*(Notice(text, is_alarm=True) for text in overlap_sentences(entry)), *notices])


def displayed_fields(record: ShowAnswer, *, with_bookkeeping: bool = False) -> Fields:
    """Return the fields that are worth showing. That a seizure is counted by its own agency is not.

    Of a list or map with a conflict, they include the elements that are not in conflict.
    """
    merged_fields = record.get("element_conflicts") or {}
    agreed = {name: merged["agreed"] for name, merged in merged_fields.items() if merged["agreed"] is not None}
    own_count = ("counting_agency", record["author"]["agency"])
    fields = with_qualifiers(record["fields"]) | agreed
    if ITEMS in agreed:
        fields[ITEMS] = qualify_like(agreed[ITEMS], record["conflicts"][ITEMS][0]["value"], fields.get(ITEM_WORDS))
    if not with_bookkeeping:
        fields = {name: value for name, value in fields.items() if not is_bookkeeping(name)}
    return {name: value for name, value in fields.items() if (name, value) != own_count}


def _explain_missing(node: Node, id_prefix: str) -> list[Notice]:
    """Say that no entry was found, which nodes are not heard from, and which ids are similar."""
    notices = not_found_notices(node)
    if similar_ids := nearest_ids(node, id_prefix):
        notices.append(Notice(_("the nearest id is {ids}").format(ids=similar_ids)))
    return notices


def _load_later_erasure(past: Past, entry_id: str) -> ErasedState:
    """Ask today's ledger about the erasure of a text that still existed at the time that is being viewed."""
    with open_node(past.open_present()) as node:
        entry = send(node, ShowRequest(prefix=entry_id))
    if entry is None:
        raise not_understood()
    return entry["gone"]


def _note_stored_files(home: Home, entry: ShowAnswer) -> None:
    """Set "here" in the row of each attached file."""
    if not entry.get("files"):
        return
    store = FileStore(home.files_path, is_foreign=home.source is not None)
    for file in entry["files"]:
        file["here"] = None if is_closed(home) else store.is_whole(bytes.fromhex(file["chunks"]))
