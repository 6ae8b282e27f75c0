"""Works out what accepting a proposal would write, from the steps that the index lists for its record."""

from functools import cache, partial

from ledger.entries.ledger import Ledger
from ledger.records.document import FIELD, Document, Operation, OperationReader, changes, fold
from ledger.search.operations import step_operations
from protocol.codec import Value
from protocol.entry import EntryId
lazy from ledger.search.sqlite.sqlite_index import SearchIndex


def pack_proposal_merges(ledger: Ledger, index: SearchIndex, document: Document, proposal: EntryId) -> dict[str, Value]:
    """Return `Document.merge_proposal` with each merge packed. Cost: each of its lists' history is replayed."""
    read_operation = _operation_reader(ledger, index, document)
    merges = document.merge_proposal(proposal, read_operation, partial(index.steps_of, document.record))
    return {name: None if merged is None else merged.pack() for name, merged in merges.items()}


def replaced_by_proposals(ledger: Ledger, index: SearchIndex, document: Document) -> dict[EntryId, dict[str, Value]]:
    """Return, for each open proposal, the values from which its own change starts.

    A list or map is given as the proposal's writer saw it, because accepting applies only the difference. Any other
    field has its current value, which accepting overwrites.
    """
    if not document.proposals:
        return {}
    read_operation = _operation_reader(ledger, index, document)
    creation, current = read_operation(document.record), document.fields()

    @cache
    def read_seen_fields(refs: tuple[EntryId, ...]) -> dict[str, Value]:
        return fold(creation, _named_steps(refs, read_operation)).fields() if creation else current

    replaced = {}
    for proposal in filter(None, map(read_operation, sorted(document.proposals))):
        sources = {
            slot.removeprefix(FIELD): read_seen_fields(proposal.refs) if isinstance(value, list | dict) else current
            for slot, value in changes(proposal)
            if slot.startswith(FIELD)
        }
        replaced[proposal.id] = {name: fields[name] for name, fields in sources.items() if name in fields}
    return replaced


def _named_steps(refs: tuple[EntryId, ...], read_operation: OperationReader) -> list[Operation]:
    """Return the operations that a step's `refs` name, directly or through others."""
    steps_by_id: dict[EntryId, Operation] = {}
    unread = [*refs]
    while unread:
        if (ref := unread.pop()) not in steps_by_id and (named := read_operation(ref)) is not None:
            steps_by_id[ref] = named
            unread += named.refs
    return [*steps_by_id.values()]


def _operation_reader(ledger: Ledger, index: SearchIndex, document: Document) -> OperationReader:
    """Return a function that reads each operation on this record once, and gives None for any other id."""
    own_ids = {document.record, *index.steps_of(document.record)}

    @cache
    def read_operation(op: EntryId) -> Operation | None:
        return next(iter(step_operations(ledger, [op])), None) if op in own_ids else None

    return read_operation
