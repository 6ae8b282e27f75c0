"""Finds the entries that must be erased together, so that a target is gone from every disk (SPEC.md 20.4, rule 8)."""

from collections.abc import Iterable, Iterator
from contextlib import suppress

from keys.errors import FormatError
from keys.signing import PublicKey
from ledger.authority.evaluate import Authority
from ledger.entries.ledger import Arrived
from protocol.entry import EntryId
from protocol.hit import HeardBody, HitBody, TargetBody, parse_hit


def find_entries_erased_together(
    authority: Authority, decrypted: Iterable[Arrived], erased_id: EntryId
) -> dict[EntryId, PublicKey]:
    """Return {id: author} of the entries that must be erased along with a record or a target.

    These are the targets that were made from the record, and the questions that were made from those targets or from
    the erased target. Only a node's entry can tie a question to a target: otherwise an officer could have any text of
    the agency erased along with their target.
    """
    candidates = [
        arrived for arrived in decrypted if arrived.entry.kind in ("target", "heard") and not arrived.disputed
    ]
    authors = {
        arrived.entry.id: arrived.entry.key
        for arrived, body in _find_mentions(candidates, erased_id)
        if isinstance(body, TargetBody) and body.record == erased_id
    }
    for target_id in (erased_id, *authors):
        for arrived, body in _find_mentions(candidates, target_id):
            rows = body.questions if isinstance(body, HeardBody) and authority.is_node(arrived.entry.key) else ()
            authors |= {row.question: arrived.entry.key for row in rows if row.target == target_id}
    return authors


def _find_mentions(candidates: Iterable[Arrived], entry_id: EntryId) -> Iterator[tuple[Arrived, HitBody]]:
    """Yield the candidates whose bodies contain `entry_id`, each with its parsed body."""
    for arrived in candidates:
        if (body := arrived.entry.body or b"").find(entry_id) >= 0:
            with suppress(FormatError):  # a malformed body names nothing
                yield arrived, parse_hit(arrived.entry.kind, body)
