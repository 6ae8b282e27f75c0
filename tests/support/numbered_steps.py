"""Operations on one record, written by hand. An operation's number gives its id, its place in its log and its time."""

from itertools import permutations

from ledger.records.document import Operation, fold
from protocol.entry import EntryId


def id_of(number):
    return EntryId(bytes([number]) * 32)


RECORD_ID = id_of(0)


def creation(**fields):
    """Return the entry with which an officer of the agency mia creates the record."""
    return Operation(RECORD_ID, b"mia-registrar", "mia", 0, "", fields)


def step(number, kind, *, by="mia-ali", naming=(), seeing=(), **fields):
    """Return a step that has the steps `naming` in its `refs`, and has seen the steps `seeing` by position.

    `by` is the writer, whose name begins with the agency. With `seeing=None` the step has no `saw`.
    """
    agency = by.partition("-")[0]
    refs = (RECORD_ID, *(named.id for named in naming))
    saw = None
    if seeing is not None:
        saw = {seen.author: seen.seq for seen in seeing}
    return Operation(id_of(number), by.encode(), agency, number, kind, fields, refs, seq=number, saw=saw)


def amend(number, *, by="mia-ali", naming=(), seeing=(), **changed):
    return step(number, "amend", by=by, naming=naming, seeing=seeing, set=changed)


def fold_in_every_order(record, *steps):
    """Return the document, after checking that every order of arrival gives the same one."""
    document = fold(record, steps)
    for order in permutations(steps):
        assert fold(record, order) == document, [op.seq for op in order]
    return document
