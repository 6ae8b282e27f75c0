"""Lets the gate read the marked records on which a plan has an effect, whether or not the officer gives a purpose."""

from collections.abc import Iterator, Sequence
from contextlib import contextmanager, suppress
from copy import copy
from itertools import batched
from typing import Final

from keys.errors import LocalError, UsageError
from node.api.calls.search import FindRequest, SearchMatch
from node.api.incomplete import Coverage
from node.app.core.session import Session
from node.app.reading.all_matches import find_all
from node.app.reading.purpose import looking_aside, to_write
from node.app.reading.reader import ReadingNode, open_reading
from node.app.writing.target import Target, load_plain_targets, target_of

_IDS_PER_SEARCH: Final = 200


@contextmanager
def open_all_records(session: Session) -> Iterator[tuple[Session, ReadingNode]]:
    """Provide a session that reads marked records too, with its node. What it leaves out is in its own coverage."""
    reading = copy(session)
    reading.why, reading.coverage = to_write(session)["why"], Coverage()
    session.memory.opened.clear()
    try:
        with looking_aside(session), open_reading(reading) as node:
            yield reading, node
    finally:
        session.memory.opened.clear()  # what is decrypted now will be outdated by the write


def find_naming(reading: Session, node: ReadingNode, type_name: str, records: Sequence[bytes]) -> list[SearchMatch]:
    """Return the standing records of a type, or of any, that have the id of one of these, in a field or in a link."""
    rows: dict[str, SearchMatch] = {}
    for batch in batched(records, _IDS_PER_SEARCH, strict=False):
        # The ids take the place of any words, but a query cannot be empty.
        request = FindRequest(
            words=f"type:{type_name}" if type_name else "any", of_records=batch, links=True, **reading.purpose()
        )
        rows |= {row["id"]: row for row in find_all(node, request)["hits"]}
    return [row for row in rows.values() if row["status"] == "ok" and not row.get("retracted")]


def load_targets(session: Session, ids: Sequence[str]) -> list[Target]:
    """Return these records as they are now, with their content. One that is gone or cannot be read is left out."""
    with looking_aside(session):
        targets = load_plain_targets(session, ids, content=True)
        for id_ in ids:
            if id_ not in targets:
                with suppress(UsageError, LocalError):
                    targets[id_] = target_of(session, id_, content=True)
    return [targets[id_] for id_ in ids if id_ in targets]
