"""Applies the limits on sharing of a record's sources, such as an exhibit's seizure, to the record itself."""

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from keys.errors import LocalError
from ledger.compartments.lists import members_of
from ledger.compartments.scope import compartment
from ledger.records.handling import handling_level
from ledger.records.sharing_limits import needs_consent
from node.api.calls.records import HistoryRequest, ShowRequest
from node.api.request import send
from node.api.source_ids import list_linked_ids, list_source_ids, list_source_ids_ever
from node.app.core.session import Session
from node.app.reading.sealed import decrypt_thread
from node.client.connection import open_node
from node.client.sealed_access import DecryptedView
from node.text.consent import warn_of_limit
from node.text.notices import Notice
from protocol.body import parse_record
from protocol.compartment import Definition, Grantee
from protocol.entry import EntryId


def check_inherited_limits(
    session: Session, view: DecryptedView, record: EntryId, audiences: Sequence[Definition]
) -> None:
    """Raise LocalError if another agency's mark on a sealed source forbids the officer to add these audiences."""
    for source in _list_sealed_sources(session, view, record):
        if needs_consent(source.mark, source.agency, session.officer.agency, _judge_further(view, source, audiences)):
            raise LocalError(
                "{id} comes from {source}, which is marked {mark}. {agency} must share that with them first.",
                id=record.hex()[:7],
                source=source.id.hex()[:7],
                mark=source.mark,
                agency=source.agency,
            )


def warn_of_mentioned_limits(
    session: Session, view: DecryptedView, record: EntryId, audiences: Sequence[Definition]
) -> Iterator[Notice]:
    """Only warn of the records that one was written from without being their part: nothing may have been copied."""
    fields = parse_record(view.opened.records.items[record].entry.body or b"").fields
    for id_ in list_linked_ids(fields, ("mentions",)):
        source = (
            _load_source(session, view, record, EntryId(bytes.fromhex(id_))) if len(id_) == 2 * len(record) else None
        )
        if source is not None:
            further = _judge_further(view, source, audiences)
            yield from warn_of_limit(id_[:7], source.mark, source.agency, session.officer.agency, further)


def _judge_further(view: DecryptedView, source: "_SealedSource", audiences: Sequence[Definition]) -> Iterator[bool]:
    """Yield, for each audience that adds readers to a source, whether it stays in the officer's agency."""
    return (
        stays_in_agency(view, audience) for audience in audiences if adds_readers(source.view, source.read_as, audience)
    )


def stays_in_agency(view: DecryptedView, audience: Definition) -> bool:
    """Return whether an audience has only the officer's own agency. A list does not: it can gain readers later."""
    own_root = view.sealed.held.people.agency(view.ring.public)
    return audience.owner is None and all(reader.agency == own_root for reader in audience.readers)


class _SealedSource(NamedTuple):
    id: EntryId
    agency: str
    mark: str
    view: DecryptedView
    read_as: EntryId  # the record in `view` whose readers count: itself, or if it cannot be read, the one made from it


def _list_sealed_sources(session: Session, view: DecryptedView, record: EntryId) -> Iterator[_SealedSource]:
    """Yield the sealed sources that a record has or had, and their sources in turn."""
    derived_records, seen_ids = [(view, record)], {record}
    for made_view, made_id in derived_records:  # the list grows
        for source_id in _list_own_source_ids(made_view, made_id):
            if source_id in seen_ids:
                continue
            seen_ids.add(source_id)
            if (source := _load_source(session, made_view, made_id, source_id)) is not None:
                yield source
                derived_records += [(source.view, source.id)] if source.read_as == source.id else []


def _list_own_source_ids(view: DecryptedView, record: EntryId) -> list[EntryId]:
    """Another agency's link does not count, or it could keep a record from being shared."""
    request = HistoryRequest(prefix=record.hex())
    answer = request.answer_from(view.desk.look_up(request.as_map()))
    steps = answer["history"] if answer is not None and "history" in answer else []
    agency, body = _find_agency(view, record), view.opened.records.items[record].entry.body
    own_steps = (step for step in steps if step["author"]["agency"] == agency)
    ids = list_source_ids_ever(parse_record(body or b"").type, own_steps)
    return [EntryId(bytes.fromhex(id_)) for id_ in ids if len(id_) == 2 * len(record)]


def _load_source(session: Session, view: DecryptedView, made_id: EntryId, source: EntryId) -> _SealedSource | None:
    """Return a source of the record `made_id`, or None if it is plain or not here."""
    if source in view.opened.records.items:  # as the earlier alerts of a chain are
        return _SealedSource(source, _find_agency(view, source), view.opened.mark(source), view, source)
    with open_node(session.home) as node:
        entry = send(node, ShowRequest(prefix=source.hex(), is_unshown=True))
        if entry is None or not (entry["kind"] == "sealed" or entry.get("sealed")):
            return None
        source_view = None if "gone" in entry else decrypt_thread(session, node, source)
    agency = entry["author"]["agency"]
    if source_view is not None and source in source_view.opened.records.items:
        return _SealedSource(source, agency, source_view.opened.mark(source), source_view, source)
    return _SealedSource(source, agency, _read_inherited_mark(view, made_id, source), view, made_id)


def _find_agency(view: DecryptedView, record: EntryId) -> str:
    author = view.sealed.held.people.authority.of(view.opened.records.items[record].entry.key)
    return author.agency if author else ""


def _read_inherited_mark(view: DecryptedView, record: EntryId, source: EntryId) -> str:
    """Return the mark that a record took from a source which is erased, or not for this officer."""
    created = parse_record(view.opened.records.items[record].entry.body or b"")
    if source.hex() in list_source_ids(created.type, created.fields):
        return handling_level(created.fields.get("handling"))
    return view.opened.mark(record)  # a correction has tied it to that source


def adds_readers(view: DecryptedView, record: EntryId, audience: Definition) -> bool:
    """Return whether an audience has somebody who does not read a record, or may get such a one later.

    Any other list may. So may an agency or a unit that is not a reader as a whole.
    """
    present, catalogue = view.opened.list_compartments(record), view.sealed.held
    if audience in present:
        return False
    named = {grantee for where in present for grantee in members_of(catalogue, where)}
    if any(named.isdisjoint((circle, Grantee(circle.agency))) for circle in audience.readers if not circle.name):
        return True
    readers = {key for where in present for key in compartment(catalogue, where).people}
    return audience.owner is not None or not readers.issuperset(compartment(catalogue, audience).people)
