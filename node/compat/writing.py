"""Released functions that returned or printed ids, where today's return a `WriteResult`."""

from collections.abc import Mapping, Sequence

from node.app.core.plain_text_rules import Readers
from node.app.core.results import WriteResult
from node.app.core.session import Session
from node.app.records import write
from node.app.sealing import seal
from node.cli.views.written import print_ids
from protocol.codec import Value
from protocol.frame import Draft
from protocol.ids import EntryId


def tell_ids(session: Session, ids: Sequence[EntryId]) -> int:
    print_ids(session, WriteResult(tuple(ids)))
    return 0


def write_records(
    session: Session, type_name: str, records: Sequence[tuple[Mapping[str, Value], Draft]], *, readers: Readers = None
) -> list[EntryId]:
    return list(write.write_records(session, type_name, records, readers=readers).ids)


def write_steps(session: Session, target: write.Target, drafts: list[Draft]) -> list[EntryId]:
    return list(write.write_steps(session, target, drafts).ids)


def write_sealed(
    session: Session, type_name: str, records: Sequence[tuple[Mapping[str, Value], Draft]], *, readers: Readers = None
) -> list[EntryId]:
    return list(seal.write_sealed(session, type_name, records, readers=readers).ids)
