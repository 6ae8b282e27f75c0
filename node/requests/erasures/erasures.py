"""Answers about erasing a text: its steps, links and readers, and which nodes have erased it (SPEC.md 14)."""

from __future__ import annotations

from collections import Counter
from typing import TYPE_CHECKING, NamedTuple

from keys.errors import FormatError, UsageError
from keys.signing import PublicKey
from keys.translatable import translatable
from ledger.authority.erasure_orders import KEYS_MIN, ErasureOrder, agencies_of, agreed, may_erase
from ledger.entries.eraser import goes_with, is_erased, text_state, void_texts, words_on
from ledger.entries.versions import versions
from ledger.records.custody_tags import PLAIN_SECRET
from ledger.records.view import short_id
from ledger.search.marked_records import record_marks
from node.api.calls.erasures import GoneRequest, VoidRequest
from node.requests.core.key_lookup import best_matching_keys, key_name_error
from node.requests.core.rows import author_row, reader_row, writer_row
from node.requests.core.sources import Handlers
from node.requests.erasures.order_tags import find_pending_way, make_chain_tags, make_custody_tags
from node.requests.erasures.repeated_exports import group_entries
from protocol.body import parse_consultation
from protocol.erasure import TEXTS, parse_erasure
from protocol.limits import CLOCK_QUIET_MS, SEQ_MAX
from protocol.version import FIRST_RELEASE

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator

    from ledger.entries.ledger import Ledger
    from ledger.search.sqlite.sqlite_index import SearchIndex
    from node.api.calls.erasures import (
        ErasureAnswer,
        LinkingRecord,
        LostNode,
        NodeErasureState,
        PastReading,
        SealedStepRow,
        VoidAnswer,
    )
    from node.api.calls.records import ErasedState, ErasureOrderRow
    from protocol.entry import Entry, EntryId
    from protocol.erasure import Erasure


class _TextState(NamedTuple):
    """Whether a text is "kept", "closed" or "erased", and by which orders."""

    state: str
    agencies: frozenset[str]  # that are responsible for the text
    orders: list[tuple[PublicKey, int, EntryId]]  # the log, seq and id of each erasure that names it


def erasure_view(
    ledger: Ledger, search: SearchIndex, entry: Entry, me: PublicKey | None, key: bytes | None
) -> ErasureAnswer:
    """Return the facts to review before erasing a text, and the progress afterwards. They never include the text.

    `key` is the caller's: "may" says whether it may order the erasure.
    """
    agencies = agencies_of(ledger.authority, entry.key, ledger.acts)
    text = _read_text_state(ledger, entry)
    return {
        "id": entry.id.hex(),
        "short": short_id(ledger, entry.id),
        "kind": entry.kind,
        "time_ms": entry.time_ms,
        "author": writer_row(ledger, entry.key, entry.id),
        "can_go": entry.kind in TEXTS,
        "state": text.state,
        "words": _order_rows(ledger, text),
        "steps": len(search.steps_of(entry.id)),
        "links": _list_unmarked_links(ledger, search, entry.id),
        "steps_by_others": _count_steps_by_others(ledger, search, entry),
        "read_by": list(_past_readings(ledger, search, entry)),
        "nodes": list(_node_states(ledger, search, text, me)),
        "lost_nodes": list(_lost_nodes(ledger, search, text, entry)),
        "may": key is not None and may_erase(ledger.authority, PublicKey(key), agencies),
        "sealed_steps": _erased_together(ledger, entry, [order_id for _, _, order_id in text.orders]),
        "custody_tags": make_custody_tags(ledger, search, entry.id, key, PLAIN_SECRET),
        "pending_way": find_pending_way(ledger, search, entry.id, key),
        "chain_tags": make_chain_tags(ledger, search, entry.id, PLAIN_SECRET),
    }


def _list_unmarked_links(ledger: Ledger, search: SearchIndex, record: EntryId) -> list[LinkingRecord]:
    """Return the links to a record. Those of marked records are their content, and this answer is not logged."""
    links = search.links_to(record)
    marks = record_marks(ledger, search, [source for source, _relation in links])
    return [
        {"id": source.hex(), "short": short_id(ledger, source), "relation": relation}
        for source, relation in links
        if not marks[source]
    ]


def _count_steps_by_others(ledger: Ledger, search: SearchIndex, entry: Entry) -> dict[str, int]:
    """Count, for each other agency, the steps that are erased together with a plain record. Nodes' steps stay."""
    authority, counts = ledger.authority, Counter[str]()
    owner = authority.first_root(entry.key)
    for step_id in search.all_steps_of(entry.id) if entry.kind == "record" else ():
        step = ledger.entry(step_id)
        standing = authority.of(step.key) if step is not None and step.kind == "step" else None
        if standing is not None and standing.rank != "node" and authority.first_root(standing.key) != owner:
            counts[standing.agency] += 1
    return dict(sorted(counts.items()))


def gone_view(ledger: Ledger, entry: Entry) -> ErasedState | None:
    """Return whether a text is erased or closed, and on whose order; None if it is neither."""
    if entry.body is not None:
        return None
    text = _read_text_state(ledger, entry)
    return None if text.state == "kept" else {"state": text.state, "words": _order_rows(ledger, text)}


def check_there(ledger: Ledger, entry: Entry) -> None:
    """Raise UsageError if an entry's text was erased, or is closed until it is."""
    state = "kept" if entry.body is not None else _read_text_state(ledger, entry).state
    if state not in ("erased", "closed"):
        return
    short = short_id(ledger, entry.id)
    hint = translatable("to see who ordered it, and why: hamkor erased {id}", id=short)
    if state == "erased":
        raise UsageError("the text of {id} was erased", id=short, hint=hint)
    raise UsageError("the text of {id} is closed and will be erased", id=short, hint=hint)


def _read_text_state(ledger: Ledger, entry: Entry) -> _TextState:
    """Return the state of an entry's text. A step that was erased with its record has the record's orders."""
    with ledger.storage.read() as view:
        state = text_state(view, entry.id, entry.kind, entry.refs)
        ordered_id = goes_with(view, entry.id, entry.refs if entry.kind == "step" else ())
        orders = [(log.key, seq, order_id) for log, seq, order_id in words_on(view, ordered_id)]
    ordered_entry = ledger.entry(ordered_id) or entry
    return _TextState(state, agencies_of(ledger.authority, ordered_entry.key, ledger.acts), orders)


def _erased_together(ledger: Ledger, entry: Entry, erasure_ids: Iterable[EntryId]) -> list[SealedStepRow]:
    """Return the other sealed entries that these erasures closed with `entry`. Nobody can open them to find out.

    These are the entries of its compartment. An order that names a desk's question is about one record or target
    alone, so all of it belongs together. A question is recognised by a compartment of which the order names only
    entries that nodes wrote.
    """
    if entry.space is None:
        return []
    rows: dict[EntryId, SealedStepRow] = {}
    for erasure_id in erasure_ids:
        erasure = read_erasure(ledger.entry(erasure_id))
        named_entries = map(ledger.entry, erasure.entries if erasure is not None else ())
        sealed_entries = [named for named in named_entries if named is not None and named.kind == "sealed"]
        people_spaces = {sealed.space for sealed in sealed_entries if not _is_by_node(ledger, sealed)}
        is_hit = entry.space in people_spaces and any(sealed.space not in people_spaces for sealed in sealed_entries)
        for other in sealed_entries:
            if other.id != entry.id and other.body is None and (is_hit or other.space == entry.space):
                rows[other.id] = {"id": other.id.hex(), "agency": author_row(ledger.authority, other.key)["agency"]}
                if other.space != entry.space:
                    rows[other.id]["hit"] = True
    return [rows[entry_id] for entry_id in sorted(rows)]


def _is_by_node(ledger: Ledger, entry: Entry) -> bool:
    standing = ledger.authority.of(entry.key)
    return standing is not None and standing.rank == "node"


def read_erasure(entry: Entry | None) -> Erasure | None:
    """Parse an erasure entry. Return None if it is missing or malformed: such an entry orders nothing."""
    try:
        return None if entry is None else parse_erasure(entry.body or b"")
    except FormatError:
        return None


def gone(ledger: Ledger, ids: Iterable[bytes]) -> list[bytes]:
    """Return those of these entries whose texts were erased here."""
    with ledger.storage.read() as view:
        return [entry_id for entry_id in ids if is_erased(view, entry_id)]


def void_view(ledger: Ledger, name: str, key: bytes | None) -> VoidAnswer:
    """Return the void entries of a revoked key whose texts are still here.

    `name` is the revoked key's owner or its first digits, and `key` is the caller's.
    """
    log = ledger.log(_find_revoked_key(ledger, name))
    agencies = agencies_of(ledger.authority, log.key, ledger.acts) if log is not None else frozenset()
    with ledger.storage.read() as view:
        texts = list(void_texts(view, log)) if log is not None else []
    counts_by_kind = Counter(kind for _, kind, _ in texts)
    may_order = key is not None and may_erase(ledger.authority, PublicKey(key), agencies)
    return {
        "author": author_row(ledger.authority, log.key) if log is not None else None,
        "kinds": dict(sorted(counts_by_kind.items())),
        "ids": [entry_id for entry_id, _, _ in texts],
        "closed": sum(is_closed for _, _, is_closed in texts),
        "agencies": sorted(agencies),
        "may": may_order,
    }


def _find_revoked_key(ledger: Ledger, name: str) -> PublicKey:
    """Return the revoked key that `name` means. Raises UsageError if it means none or several, or a valid key."""
    with ledger.storage.read() as view:
        by_digits = [PublicKey(key) for key, _ in view.scan("logs") if key.hex().startswith(name.lower())]
    standings = ledger.authority.standings.values()
    by_name = [standing for standing in standings if name.casefold() in standing.name.casefold()]
    keys = list(dict.fromkeys([*by_digits, *sorted(best_matching_keys(by_name, name))]))
    revoked = [key for key in keys if not ledger.authority.may_write(key)]
    if len(revoked) == 1:
        return revoked[0]
    if keys and not revoked:
        raise UsageError("{name} is not revoked; only a revoked key has void entries", name=repr(name))
    raise key_name_error(name, several=bool(keys))


def _order_rows(ledger: Ledger, text: _TextState) -> list[ErasureOrderRow]:
    """Return a row for each erasure that names a text."""
    rows: list[ErasureOrderRow] = []
    for key, seq, order_id in text.orders:
        entry, log = ledger.entry(order_id), ledger.log(key)
        erasure = read_erasure(entry)
        counts = may_erase(ledger.authority, key, text.agencies) and log is not None and seq < log.size
        rows.append(
            {
                "id": order_id.hex(),
                "author": writer_row(ledger, key, order_id),
                "seq": seq,
                "time_ms": entry.time_ms if entry is not None else 0,
                "ground": erasure.ground if erasure is not None else None,
                "reason": erasure.reason if erasure is not None else "",
                "counts": counts,
            }
        )
    return rows


def _past_readings(ledger: Ledger, search: SearchIndex, entry: Entry) -> Iterator[PastReading]:
    """Yield the logged readings of a marked record, newest first, with the exports that may have held it."""
    ids = search.consultations(entry.id, None, "", 0, SEQ_MAX, SEQ_MAX, record_ms=entry.time_ms)
    for consultation in ledger.entries_of(series.latest for series in group_entries(ledger, search, ids)):
        if consultation.kind != "search" and consultation.body is not None:
            reading = parse_consultation(consultation.body)
            officer = reader_row(ledger, reading.officer, consultation.time_ms)
            yield {"user": reading.user, "officer": officer, "time_ms": consultation.time_ms}


def _parse_orders(ledger: Ledger, text: _TextState) -> list[ErasureOrder]:
    """Return the well-formed erasures that name a text."""
    return [
        ErasureOrder(key, seq, erasure)
        for key, seq, order_id in text.orders
        if (erasure := read_erasure(ledger.entry(order_id))) is not None
    ]


def _node_states(
    ledger: Ledger, search: SearchIndex, text: _TextState, me: PublicKey | None
) -> Iterator[NodeErasureState]:
    """Yield each node's progress. It is "gone" once the node has attested the orders and its program obeys them."""
    orders = _parse_orders(ledger, text)
    wiped_node = me if text.state == "erased" and search.is_wiped(ledger) else None
    for key, version in versions(ledger).items():
        log = ledger.log(key)
        last_ms = log.time_ms if log is not None and log.size else None
        is_gone = key == wiped_node or (
            text.state == "erased"
            and version != FIRST_RELEASE
            and _has_attested(ledger, search, key, text.agencies, orders)
        )
        yield {
            "node": author_row(ledger.authority, key),
            "program": version.program,
            "state": "gone" if is_gone else "unheard",
            "last_ms": last_ms,
        }


def _lost_nodes(ledger: Ledger, search: SearchIndex, text: _TextState, entry: Entry) -> Iterator[LostNode]:
    """Yield the revoked and removed nodes that may have the text. No node links to them, so no erasure reaches them."""
    orders = _parse_orders(ledger, text)
    for key, standing in sorted(ledger.authority.standings.items()):
        if standing.rank != "node" or standing.ended is None:
            continue
        if _has_attested(ledger, search, key, text.agencies, orders):
            continue
        act = ledger.entry(standing.ended.act)
        if act is None or act.time_ms + CLOCK_QUIET_MS > entry.time_ms:  # else all nodes had shut it out by then
            yield {"node": author_row(ledger.authority, key), "ended_ms": None if act is None else act.time_ms}


def _has_attested(
    ledger: Ledger, search: SearchIndex, node: PublicKey, agencies: frozenset[str], orders: list[ErasureOrder]
) -> bool:
    """Return whether one checkpoint of a node attests enough orders. A text stays erased even if they become void."""
    attestations = [search.first_attesting(node, order.key, order.seq) for order in orders]
    for checkpoint_seq in {attested.checkpoint.seq for attested in attestations if attested is not None}:
        included = [order for order in orders if search.attested_size(node, order.key, checkpoint_seq) > order.seq]
        if len(agreed(ledger.authority, agencies, included)) >= KEYS_MIN:
            return True
    return False


HANDLERS: Handlers = [
    VoidRequest.answered_by(lambda sources, request: void_view(sources.ledger, request.name, request.key)),
    GoneRequest.answered_by(lambda sources, request: gone(sources.ledger, request.ids)),
]
