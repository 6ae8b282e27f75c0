"""What must be erased together, so that a target is gone from every disk (SPEC.md 20.4, rule 8)."""

from collections.abc import Iterable, Iterator
from contextlib import suppress

from keys.errors import FormatError
from keys.signing import PublicKey
from ledger.authority import Authority
from ledger.entries.ledger import Arrived
from protocol.entry import EntryId
from protocol.hit import HeardBody, HitBody, TargetBody, parse_hit


def companions(authority: Authority, opened: Iterable[Arrived], erased: EntryId) -> dict[EntryId, PublicKey]:
    """The targets that were made of a record, and the questions made of these or of a target, by their authors.

    Only a node's word names a question: else an officer could have any text of the agency erased with their target.
    """
    items = [item for item in opened if item.entry.kind in ("target", "heard") and not item.disputed]
    found = {
        item.entry.id: item.entry.key
        for item, body in _naming(items, erased)
        if isinstance(body, TargetBody) and body.record == erased
    }
    for target in (erased, *found):
        for item, body in _naming(items, target):
            rows = body.questions if isinstance(body, HeardBody) and authority.is_node(item.entry.key) else ()
            found |= {row.question: item.entry.key for row in rows if row.target == target}
    return found


def _naming(items: Iterable[Arrived], known: EntryId) -> Iterator[tuple[Arrived, HitBody]]:
    for item in items:
        if (body := item.entry.body or b"").find(known) >= 0:
            with suppress(FormatError):  # a malformed body names nothing
                yield item, parse_hit(item.entry.kind, body)
