"""Works out what accepting a proposal would write, from the steps that the index lists for its record."""

from functools import cache

from ledger.entries.ledger import Ledger
from ledger.records.document import Document, Operation
from ledger.search.index import HISTORY_MAX, Index
from ledger.search.operations import step_operations
from protocol.codec import Value
from protocol.entry import EntryId


def proposal_merges(ledger: Ledger, index: Index, document: Document) -> dict[EntryId, dict[str, Value]]:
    """Return `Document.merge_proposal` for each open proposal, with each merge packed."""
    if not document.proposals:
        return {}
    own_ids = {document.record, *index.steps_of(document.record, HISTORY_MAX)}

    @cache
    def read_operation(op: EntryId) -> Operation | None:
        return next(iter(step_operations(ledger, [op])), None) if op in own_ids else None

    return {
        proposal: {
            name: None if merged is None else merged.pack()
            for name, merged in document.merge_proposal(proposal, read_operation).items()
        }
        for proposal in document.proposals
    }
