"""Checks each absent body: either two keys of its agency erased it, or it is missing (SPEC.md 14 and 17).

The absent bodies and the orders to erase are collected in scratch space while the logs are read.
"""

from collections.abc import Callable, Collection, Iterable, Iterator, Mapping
from functools import cache
from struct import Struct
from typing import Final, NamedTuple

from keys.errors import FormatError
from keys.signing import PublicKey
from keys.translatable import TranslatableMessage, translatable
from ledger.audit.authority import AuditedStanding
from ledger.audit.finding import Findings
from ledger.audit.scratch import Scratch, ScratchList, ScratchMap
from protocol.entry import EntryId, Facts
from protocol.erasure import ERASABLE, parse_erasure

_HOLE: Final = Struct(">32sQ32s?Q32s32p")  # its refs follow
_ORDER: Final = Struct(">32sQI")  # the key that gave it, and the offset and size of its reason
_ID_BYTES: Final = 32

type IsOwner = Callable[[PublicKey, PublicKey], bool]  # whether a key's agency owns the texts of an author
# For those of these ids whose entries count: whether each is a record.
type FindRecords = Callable[[Collection[EntryId]], Mapping[EntryId, bool]]


class AbsentBody(NamedTuple):
    """An entry whose body is absent. A `sealed` entry may travel without its body, so there it is no fault."""

    key: PublicKey
    seq: int
    id: EntryId
    kind: str
    refs: tuple[EntryId, ...]
    found: TranslatableMessage
    sealed: bool = False
    body_size: int = 0
    body_hash: bytes = b""


def make_hole(key: PublicKey, seq: int, fact: Facts) -> AbsentBody:
    """Return what the audit keeps of an entry whose body is absent."""
    description, is_sealed = describe_absent_body(fact), fact.space is not None
    return AbsentBody(
        key, seq, fact.id, fact.kind, tuple(fact.refs), description, is_sealed, fact.body_size, fact.body_hash
    )


def describe_absent_body(fact: Facts) -> TranslatableMessage:
    """Return the message which says that an entry's body is absent, with its size and hash."""
    return _describe(fact.body_size, fact.body_hash)


def _describe(body_size: int, body_hash: bytes) -> TranslatableMessage:
    return translatable("the body ({size} bytes, SHA-256 {hash}) is missing", size=body_size, hash=body_hash.hex())


class AbsentBodies:
    """The entries of a source that lack their body, and all its orders to erase, void ones too."""

    def __init__(self, scratch: Scratch) -> None:
        self.holes = ScratchList(scratch, _encode_hole, _decode_hole)
        self._scratch = scratch
        self._orders = ScratchList[bytes](scratch, bytes, bytes)  # an erased id, and an _ORDER

    def take_order(self, key: PublicKey, fact: Facts) -> None:
        """Keep an entry of `key` if it is a well-formed order to erase, and ignore any other."""
        if fact.kind != "erasure" or fact.plain is None:
            return
        try:
            erasure = parse_erasure(fact.plain)
        except FormatError:
            return  # a malformed order has no effect
        if erasure.ground is None:
            return
        reason = erasure.reason.encode()
        order = _ORDER.pack(key, self._scratch.add(reason), len(reason))
        for erased_id in erasure.entries:
            self._orders.append(erased_id + order)

    def judge(
        self,
        list_holes: Callable[[], Iterable[AbsentBody]],
        standing: Mapping[PublicKey, AuditedStanding],
        is_owner: IsOwner,
        find_records: FindRecords,
        findings: Findings,
    ) -> None:
        """Note the erased bodies among `list_holes()`, and report other missing ones as faults.

        `find_records` is called only if a step may have been erased with a record that does not count.
        """
        orders = ScratchMap(self._scratch, len(self._orders))
        for order in self._orders:
            orders.add(order[:_ID_BYTES], order[_ID_BYTES:])
        record_authors = ScratchMap(self._scratch, sum(hole.kind == "record" for hole in list_holes()))
        for hole in list_holes():
            if hole.kind == "record":
                record_authors.add(hole.id, hole.key)
        erasures = _Erasures(self._scratch, orders, record_authors, standing, cache(is_owner))
        doubtful_refs = {ref for hole in list_holes() if erasures.is_doubtful(hole) for ref in hole.refs}
        is_record = find_records(doubtful_refs) if doubtful_refs else {}
        for hole in list_holes():
            reason = erasures.explain(hole) or erasures.explain_by_void_record(hole, is_record)
            if reason is None and hole.sealed:
                reason = translatable("it was erased or is withheld")
            if reason is not None:
                findings.note("erased", hole.key, hole.seq, hole.id, hole.found, reason)
                continue
            expected = translatable("the body, or erasure orders signed by two keys of the author's agency")
            means = translatable("the body was lost or is withheld; other nodes may have it")
            findings.fault("missing", hole.key, hole.seq, hole.id, hole.found, expected, means)


class _Erasures(NamedTuple):
    """Says who erased a text and why. Each method returns None unless two authorized keys have ordered that."""

    scratch: Scratch
    orders: ScratchMap  # an erased id -> each _ORDER
    record_authors: ScratchMap  # the id of a record whose body is absent -> its author
    standing: Mapping[PublicKey, AuditedStanding]
    is_owner: IsOwner

    def explain(self, hole: AbsentBody) -> TranslatableMessage | None:
        """Explain an absent body by the orders for it, or for a step by those for its record."""
        if hole.kind in ERASABLE and (reason := self._explain_text(hole.id, hole.key)):
            return reason
        for ref in self._list_erasable_refs(hole):
            for author in self.record_authors.get(ref):
                if reason := self._explain_text(ref, PublicKey(author)):
                    return reason
        return None

    def is_doubtful(self, hole: AbsentBody) -> bool:
        """Return whether the explanation of an absent body depends on which of the entries that it names count."""
        return hole.kind == "step" and not self.explain(hole) and bool(self.explain_by_void_record(hole, {}))

    def explain_by_void_record(self, hole: AbsentBody, is_record: Mapping[EntryId, bool]) -> TranslatableMessage | None:
        """Explain a step whose record became void after the erasure. `is_record` has the refs that count."""
        if any(map(is_record.get, hole.refs)):
            return None
        for ref in self._list_erasable_refs(hole):
            # An entry that does not count may not be here, so any one agency is taken to own it.
            for key in () if ref in is_record else reversed(self._find_reasons(ref)):
                if reason := self._explain_text(ref, key):
                    return reason
        return None

    def _list_erasable_refs(self, hole: AbsentBody) -> Iterator[EntryId]:
        """Yield the refs of a step that is erased with its record. A node's steps are not."""
        if hole.kind == "step" and not (hole.key in self.standing and self.standing[hole.key].rank == "node"):
            yield from hole.refs

    def _find_reasons(self, erased_id: EntryId) -> dict[PublicKey, tuple[int, int]]:
        """Return the offset and size of the latest reason of each key that ordered a text erased."""
        return {key: (offset, size) for key, offset, size in map(_ORDER.unpack, self.orders.get(erased_id))}

    def _explain_text(self, erased_id: EntryId, author: PublicKey) -> TranslatableMessage | None:
        if author not in self.standing:
            return None
        reasons = self._find_reasons(erased_id)
        certified_keys = [key for key in sorted(reasons) if key in self.standing]
        authorized_keys = [
            key for key in certified_keys if _may_order_erasure(self.standing[key]) and self.is_owner(key, author)
        ]
        if len(authorized_keys) < 2:
            return None
        names = ", ".join(self.standing[key].name for key in authorized_keys)
        why = self.scratch.read(*reasons[authorized_keys[0]]).decode()
        return translatable("erased by {names}: {why}", names=names, why=why)


def _may_order_erasure(standing: AuditedStanding) -> bool:
    """Return True for a root key, an admin or a coordinator, which are the keys that may order an erasure."""
    return standing.rank in ("agency", "admin") or (standing.rank == "officer" and "coordinator" in standing.roles)


def _encode_hole(hole: AbsentBody) -> bytes:
    fields = hole.key, hole.seq, hole.id, hole.sealed, hole.body_size, hole.body_hash, hole.kind.encode()
    return _HOLE.pack(*fields) + b"".join(hole.refs)


def _decode_hole(raw: bytes) -> AbsentBody:
    key, seq, entry_id, is_sealed, body_size, body_hash, kind = _HOLE.unpack_from(raw)
    refs = tuple(EntryId(raw[start : start + _ID_BYTES]) for start in range(_HOLE.size, len(raw), _ID_BYTES))
    description = _describe(body_size, body_hash)
    return AbsentBody(key, seq, entry_id, kind.decode(), refs, description, is_sealed, body_size, body_hash)
