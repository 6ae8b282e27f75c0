"""Explains absent bodies: erased by two keys of their agency, or missing without a reason (SPEC.md 17, 14).

Runs only if a body is absent, because finding the erasures means reading all entries again.
"""

from collections.abc import Callable, Iterable, Mapping
from functools import cache
from typing import NamedTuple, TypeAlias

from keys.errors import FormatError
from keys.signing import PublicKey
from keys.translatable import Told, told
from ledger.audit.authority import AuditedStanding
from ledger.audit.finding import Findings
from protocol.codec import unpack_row
from protocol.entry import EntryId, Facts
from protocol.erasure import ERASABLE, Erasure, parse_erasure


class Hole(NamedTuple):
    """An entry whose body is not here. sealed: it may travel without, so it is no fault."""

    key: PublicKey
    seq: int
    id: EntryId
    kind: str
    refs: tuple[EntryId, ...]
    found: Told
    sealed: bool = False


_Row: TypeAlias = tuple[PublicKey, int, EntryId | None, EntryId, bytes]  # as `Source.rows` gives it


def without(fact: Facts) -> Told:
    """The finding's text for an entry without its body."""
    return told("the body ({size} bytes, SHA-256 {hash}) is not here", size=fact.body_size, hash=fact.body_hash.hex())


def judge_holes(
    holes: list[Hole],
    rows: Iterable[_Row],
    standing: Mapping[PublicKey, AuditedStanding],
    findings: Findings,
    is_owner: Callable[[PublicKey, PublicKey], bool] | None = None,
) -> None:
    """Note erased bodies, and report other missing ones as faults. Even a void erasure explains a missing body.

    is_owner: whether a key is of an agency that owns an author's texts; by default their codes are compared.
    Memory: 200 bytes for each entry that an erasure names.
    """
    if not holes:
        return
    said: dict[EntryId, dict[PublicKey, Erasure]] = {}
    for key, _, _, _, row in rows:
        if row[1:9] == b"\xa7erasure" and (erasure := _read(row)) is not None and erasure.ground is not None:
            for known in erasure.entries:
                said.setdefault(known, {})[key] = erasure
    owns = cache(is_owner or (lambda key, author: standing[key].agency == standing[author].agency))
    erased = {hole.id: found for hole in holes if (found := _erasure_note(hole, said.get(hole.id, {}), standing, owns))}
    records = {hole.id for hole in holes if hole.kind == "record" and hole.id in erased}
    for hole in holes:
        why = erased.get(hole.id)
        if why is None and hole.kind == "step" and not (hole.key in standing and standing[hole.key].rank == "node"):
            why = next((erased[ref] for ref in hole.refs if ref in records), None)
        if why is None and hole.sealed:
            why = told("it was erased or is withheld")
        if why is not None:
            findings.note("erased", hole.key, hole.seq, hole.id, hole.found, why)
            continue
        expected = told("the body, or erasures by two keys of its author's agency")
        means = told("it was lost or is kept back; other nodes may have it")
        findings.fault("missing", hole.key, hole.seq, hole.id, hole.found, expected, means)


def _erasure_note(
    hole: Hole,
    said: Mapping[PublicKey, Erasure],
    standing: Mapping[PublicKey, AuditedStanding],
    is_owner: Callable[[PublicKey, PublicKey], bool],
) -> Told | None:
    """A sentence on who erased a text and why; None if it was not erased."""
    if hole.key not in standing or hole.kind not in ERASABLE:
        return None
    able = [key for key in sorted(said) if key in standing and _may_order(standing[key]) and is_owner(key, hole.key)]
    if len(able) < 2:
        return None
    names = ", ".join(standing[key].name for key in able)
    return told("erased by {names}: {why}", names=names, why=said[able[0]].reason)


def _may_order(one: AuditedStanding) -> bool:
    return one.rank in ("agency", "admin") or (one.rank == "officer" and "coordinator" in one.roles)


def _read(row: bytes) -> Erasure | None:
    space, body = unpack_row(row)[3:5]
    try:
        return parse_erasure(body) if space is None and isinstance(body, bytes) else None
    except FormatError:
        return None  # it says nothing
