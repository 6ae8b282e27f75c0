"""Checks each absent body: either two keys of its agency erased it, or it is missing (SPEC.md 14 and 17).

This runs only if a body is absent, because finding the erasures means reading all entries again.
"""

from collections.abc import Callable, Iterable, Mapping
from functools import cache
from typing import NamedTuple, TypeAlias

from keys.errors import FormatError
from keys.signing import PublicKey
from keys.translatable import TranslatableMessage, translatable
from ledger.audit.authority import AuditedStanding
from ledger.audit.finding import Findings
from protocol.codec import unpack_row
from protocol.entry import EntryId, Facts
from protocol.erasure import ERASABLE, Erasure, parse_erasure


class AbsentBody(NamedTuple):
    """An entry whose body is absent. A `sealed` entry may travel without its body, so there it is no fault."""

    key: PublicKey
    seq: int
    id: EntryId
    kind: str
    refs: tuple[EntryId, ...]
    found: TranslatableMessage
    sealed: bool = False


_Row: TypeAlias = tuple[PublicKey, int, EntryId | None, EntryId, bytes]  # as `Source.rows` yields it


def describe_absent_body(fact: Facts) -> TranslatableMessage:
    """Return the message which says that an entry's body is absent, with its size and hash."""
    return translatable(
        "the body ({size} bytes, SHA-256 {hash}) is missing", size=fact.body_size, hash=fact.body_hash.hex()
    )


def judge_holes(
    holes: list[AbsentBody],
    rows: Iterable[_Row],
    standing: Mapping[PublicKey, AuditedStanding],
    findings: Findings,
    is_owner: Callable[[PublicKey, PublicKey], bool] | None = None,
    sizes: Mapping[PublicKey, int] | None = None,
) -> None:
    """Note the erased bodies, and report other missing ones as faults. Even a void erasure explains a missing body.

    `rows` are all rows of the source. `is_owner(key, author)` returns True if `key` belongs to an agency that owns the
    author's texts; by default their agency codes are compared. `sizes` says how many entries of each log count; by
    default all do. Memory: 200 bytes per entry that an erasure or an absent step names.
    """
    if not holes:
        return
    erasures: dict[EntryId, dict[PublicKey, Erasure]] = {}
    named_by_steps = {ref for hole in holes if hole.kind == "step" for ref in hole.refs}
    is_record: dict[EntryId, bool] = {}  # for those of them that count
    for key, seq, _, entry_id, row in rows:
        if entry_id in named_by_steps and (sizes is None or seq < sizes[key]):
            is_record[entry_id] = row[1:8] == b"\xa6record"
        if (
            row[1:9] == b"\xa7erasure"
            and (erasure := _parse_erasure_row(row)) is not None
            and erasure.ground is not None
        ):
            for erased_id in erasure.entries:
                erasures.setdefault(erased_id, {})[key] = erasure
    owns = cache(is_owner or (lambda key, author: standing[key].agency == standing[author].agency))
    explanations = {
        hole.id: explanation
        for hole in holes
        if hole.kind in ERASABLE
        and (explanation := _explain_erasure(hole.key, erasures.get(hole.id, {}), standing, owns))
    }
    erased_records = {hole.id for hole in holes if hole.kind == "record" and hole.id in explanations}
    explained_absent = {  # An entry that does not count may not be here, so any one agency is taken to own it.
        ref: explanation
        for ref in named_by_steps - is_record.keys()
        for key in erasures.get(ref, ())
        if (explanation := _explain_erasure(key, erasures[ref], standing, owns))
    }
    for hole in holes:
        reason = explanations.get(hole.id)
        if reason is None and hole.kind == "step" and not (hole.key in standing and standing[hole.key].rank == "node"):
            reason = next((explanations[ref] for ref in hole.refs if ref in erased_records), None)
            if reason is None and not any(map(is_record.get, hole.refs)):  # its record became void after the erasure
                reason = next(filter(None, map(explained_absent.get, hole.refs)), None)
        if reason is None and hole.sealed:
            reason = translatable("it was erased or is withheld")
        if reason is not None:
            findings.note("erased", hole.key, hole.seq, hole.id, hole.found, reason)
            continue
        expected = translatable("the body, or erasure orders signed by two keys of the author's agency")
        means = translatable("the body was lost or is withheld; other nodes may have it")
        findings.fault("missing", hole.key, hole.seq, hole.id, hole.found, expected, means)


def _explain_erasure(
    author: PublicKey,
    erasures: Mapping[PublicKey, Erasure],
    standing: Mapping[PublicKey, AuditedStanding],
    is_owner: Callable[[PublicKey, PublicKey], bool],
) -> TranslatableMessage | None:
    """Return a message on who erased a text and why, or None unless two authorized keys have `erasures` of it."""
    if author not in standing:
        return None
    authorized_keys = [
        key
        for key in sorted(erasures)
        if key in standing and _may_order_erasure(standing[key]) and is_owner(key, author)
    ]
    if len(authorized_keys) < 2:
        return None
    names = ", ".join(standing[key].name for key in authorized_keys)
    return translatable("erased by {names}: {why}", names=names, why=erasures[authorized_keys[0]].reason)


def _may_order_erasure(standing: AuditedStanding) -> bool:
    """Return True for a root key, an admin or a coordinator, which are the keys that may order an erasure."""
    return standing.rank in ("agency", "admin") or (standing.rank == "officer" and "coordinator" in standing.roles)


def _parse_erasure_row(row: bytes) -> Erasure | None:
    """Return the erasure in a row of kind `erasure`, or None if it is sealed, has no body or is malformed."""
    space, body = unpack_row(row)[3:5]
    try:
        return parse_erasure(body) if space is None and isinstance(body, bytes) else None
    except FormatError:
        return None
