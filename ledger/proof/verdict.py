"""Verifies a proof with the charter alone (SPEC.md 16). No ledger, no clock, no network.

    verdict = verify_file(raw, charter)         # "proven", "unproven" or "refused", with the reason

A proof is checked in the order of REASONS, and the first check that fails gives the reason:

| reason       | it holds when                                                                                    |
|--------------|--------------------------------------------------------------------------------------------------|
| `form`       | the file and its payload have the size, form and order of a proof                                |
| `page`       | the page is the one of which the payload holds the hash                                          |
| `network`    | the proof is of the charter's network                                                            |
| `entry`      | every header is one, every body has its size and hash, what follows an entry is linked to it     |
| `signature`  | every entry is signed by itself, or by one that follows it in its log                            |
| `act`        | every act has an effect when it is read                                                          |
| `standing`   | nothing lies after a cutoff; the authors are certified, those who attest certified as nodes      |
| `sealed`     | what was sealed was so for whom it is said, and opens with the one key that is given for it      |
| `record`     | the first entry creates the record, the others are steps on it; or its text was erased by them   |
| `checkpoint` | who attests does so by a whole checkpoint, whose note holds                                      |
| `path`       | every path leads from its entry to the root of its checkpoint                                    |

Then the record is proven when nodes of enough agencies attest its creation; else it is not (`threshold`).
"""

from collections.abc import Callable, Mapping
from dataclasses import dataclass
from hashlib import sha256
from itertools import pairwise
from typing import Final, TypeVar

from keys.errors import FormatError
from keys.signing import verify
from keys.translatable import told
from ledger.authority.erasure_orders import KEYS_MIN
from ledger.proof.acts import ProofActs
from ledger.proof.sealed_entries import in_plain
from protocol.body import parse_record, parse_step
from protocol.charter import Charter
from protocol.checkpoint import Checkpoint, note_holds, parse_checkpoint
from protocol.compartment import Definition, parse_definition
from protocol.entry import Entry, EntryId, NetworkId, open_header, signed_bytes
from protocol.erasure import ERASABLE, Erasure, parse_erasure
from protocol.merkle import log_leaf, root_from
from protocol.proof import Attestation, Item, Path, Proof, read_proof

REASONS: Final = (
    "form",
    "page",
    "network",
    "entry",
    "signature",
    "act",
    "standing",
    "sealed",
    "record",
    "checkpoint",
    "path",
)
PROVEN, UNPROVEN, REFUSED = "proven", "unproven", "refused"
T = TypeVar("T")


@dataclass(frozen=True, slots=True)
class Witness:
    """One attestation: the checkpoint's entry, its content, and its paths to the proof's entries."""

    entry: Entry
    checkpoint: Checkpoint
    paths: tuple[Path, ...]


@dataclass(frozen=True, slots=True)
class Proved:
    """One entry of the record, its author's agency, and the agencies whose nodes attest it."""

    entry: Entry  # of one that was sealed its kind, refs and body as they would be in plain
    agency: str
    agencies: tuple[str, ...]  # ascending
    sealed: Definition | None = None  # for whom it was sealed; None: it was written in plain
    erasure: Erasure | None = None  # it is one, of the first entry's text


@dataclass(frozen=True, slots=True)
class Verdict:
    """The result of verifying a proof. A refused one has only `reason` and `detail`."""

    verdict: str  # PROVEN, UNPROVEN or REFUSED
    reason: str | None  # None where it is proven; "threshold"; else one of REASONS
    detail: str = ""  # why it was refused, in words
    network: NetworkId | None = None
    record: EntryId | None = None
    threshold: int = 0
    entries: tuple[Proved, ...] = ()
    witnesses: tuple[Witness, ...] = ()
    acts: ProofActs | None = None
    erased: bool = False  # the first entry's text is erased

    def to_json(self) -> dict[str, object]:
        """The same map that every verifier of proofs gives."""
        found: dict[str, object] = {"verdict": self.verdict, "reason": self.reason}
        if self.network is None or self.record is None:
            return found
        return (
            found
            | {
                "network": self.network.hex(),
                "record": self.record.hex(),
                "threshold": self.threshold,
                "entries": [
                    {
                        "id": one.entry.id.hex(),
                        "author": one.entry.key.hex(),
                        "agency": one.agency,
                        "agencies": list(one.agencies),
                    }
                    | ({"sealed": True} if one.sealed else {})
                    | ({"ground": one.erasure.ground, "reason": one.erasure.reason} if one.erasure else {})
                    for one in self.entries
                ],
            }
            | ({"erased": True} if self.erased else {})
        )


class _Refused(Exception):  # noqa: N818  it never leaves this file
    def __init__(self, reason: str, detail: str) -> None:
        super().__init__(reason)
        self.reason, self.detail = reason, detail


def verify_file(raw: bytes, charter: Charter) -> Verdict:
    """Verify the proof in a file against a complete charter. Raises nothing. Cost: about 60 us a signature."""
    try:
        proof, page = read_proof(raw)
    except FormatError as error:
        return Verdict(REFUSED, "form", error.told)
    if sha256(page).digest() != proof.page:
        return Verdict(REFUSED, "page", "the page was changed after the proof was made; what it says may be false")
    return verify_proof(proof, charter)


def verify_proof(proof: Proof, charter: Charter) -> Verdict:
    """The same from check 3 on: of a proof that has no page yet."""
    try:
        return _check_all(proof, charter)
    except _Refused as refused:
        return Verdict(REFUSED, refused.reason, refused.detail)


def _check_all(proof: Proof, charter: Charter) -> Verdict:
    if proof.network != charter.network_id:
        raise _Refused(
            "network",
            told(
                "it is of network {network}, the charter of {charter}",
                network=proof.network.hex()[:12],
                charter=charter.network_id.hex()[:12],
            ),
        )
    items = [*proof.acts, *proof.entries, *(one.item for one in proof.attestations)]
    opened = [_open_item(item) for item in items]
    for item, chain in zip(items, opened, strict=True):
        _check_signature(item, chain, proof.network)
    every = [chain[0] for chain in opened]
    acts, entries = every[: len(proof.acts)], every[len(proof.acts) : len(proof.acts) + len(proof.entries)]
    attesting = every[len(acts) + len(entries) :]
    authority = ProofActs(charter)
    for act in acts:
        why = authority.take(act)
        if why:
            raise _Refused("act", told("act {id} has no effect where it stands: {why}", id=_short(act), why=why))
    _check_standing(authority, acts, entries, attesting)
    shown = [_in_plain(entry, item, proof.network) for entry, item in zip(entries, proof.entries, strict=True)]
    erasures = _erasures(proof, authority, shown) if proof.erased else {}
    _check_record(proof, [entry for entry in shown if entry.id not in erasures])
    witnesses = tuple(
        Witness(entry, _checkpoint(entry, proof.network), one.paths)
        for entry, one in zip(attesting, proof.attestations, strict=True)
    )
    for witness, attestation in zip(witnesses, proof.attestations, strict=True):
        _check_paths(witness, attestation, entries)
    return _verdict(proof, authority, shown, witnesses, erasures)


# -- entries (checks 4 and 5) ---------------------------------------------------------------------


def _open_item(item: Item) -> list[Entry]:
    """The entry, and those after it that are there to prove it."""
    try:
        chain = [open_header(item.header, item.signature, item.body)]
        chain += [open_header(header, signature, None) for header, signature in item.rest]
    except FormatError as error:
        raise _Refused("entry", told("entry {id}: {error}", id=item.id.hex()[:12], error=error)) from None
    for before, entry in pairwise(chain):
        if (entry.key, entry.seq, entry.prev) != (before.key, before.seq + 1, before.id):
            raise _Refused("entry", told("what should follow entry {id} does not", id=item.id.hex()[:12]))
    return chain


def _check_signature(item: Item, chain: list[Entry], network: NetworkId) -> None:
    last = chain[-1]
    if not verify(last.key, signed_bytes(network, last.header), last.signature):
        raise _Refused("signature", told("the signature on entry {id} does not hold", id=item.id.hex()[:12]))


# -- what the proof shows (checks 7 to 11) --------------------------------------------------------


def _check_standing(known: ProofActs, acts: list[Entry], entries: list[Entry], attesting: list[Entry]) -> None:
    for entry in [*acts, *entries, *attesting]:
        if not known.counts(entry):
            raise _Refused(
                "standing", told("entry {id} lies after the end of its author's log: it is void", id=_short(entry))
            )
    for entry in entries:
        if known.agency_of(entry.key) is None:
            raise _Refused("standing", told("the author of entry {id} is certified by nobody here", id=_short(entry)))
    for entry in attesting:
        node = known.certified.get(entry.key)
        if node is None or node.rank != "node":
            raise _Refused(
                "standing", told("the key that attests in entry {id} is not certified as a node", id=_short(entry))
            )


def _in_plain(entry: Entry, item: Item, network: NetworkId) -> Entry:
    try:
        return in_plain(entry, item.seal, network)
    except FormatError as error:
        raise _Refused("sealed", told("entry {id}: {error}", id=_short(entry), error=error)) from None


def _check_record(proof: Proof, entries: list[Entry]) -> None:
    record, first = proof.record, entries[0]
    if first.id != record or (first.kind != "record" and not proof.erased):
        raise _Refused("record", told("the first entry does not create the record that the proof is about"))
    if not proof.erased:
        _body(parse_record, first.body, told("the record"))
    for entry in entries[1:]:
        step = None if entry.body is None else _body(parse_step, entry.body, told("step {id}", id=_short(entry)))
        if entry.kind != "step" or record not in entry.refs or (step is not None and step.record != record):
            raise _Refused("record", told("entry {id} is no step on that record", id=_short(entry)))


def _erasures(proof: Proof, known: ProofActs, entries: list[Entry]) -> dict[EntryId, Erasure]:
    """The words by which the text of the first entry went, by the rules of SPEC.md 14."""
    first, found = entries[0], {}
    for entry in entries[1:]:
        if entry.kind != "erasure":
            continue
        said = _body(parse_erasure, entry.plain, told("erasure {id}", id=_short(entry)))
        if proof.record not in said.entries or said.ground is None or not known.may_erase(entry.key, first.key):
            raise _Refused("record", told("erasure {id} says nothing on that text", id=_short(entry)))
        found[entry.id] = said
    if first.kind not in ERASABLE or len({entry.key for entry in entries if entry.id in found}) < KEYS_MIN:
        raise _Refused("record", told("the text is not there, and no two keys of its author's agency erased it"))
    return found


def _body(parse: Callable[[bytes], T], body: bytes | None, what: str) -> T:
    try:
        return parse(body or b"")
    except FormatError as error:
        raise _Refused("record", told("{what} cannot be read: {error}", what=what, error=error)) from None


def _checkpoint(entry: Entry, network: NetworkId) -> Checkpoint:
    short = _short(entry)
    try:
        checkpoint = parse_checkpoint(entry.plain or b"")
    except FormatError as error:
        raise _Refused("checkpoint", told("{id} is no checkpoint: {error}", id=short, error=error)) from None
    if entry.kind != "checkpoint" or checkpoint.rest:
        raise _Refused("checkpoint", told("{id} is no checkpoint, or not the last entry of one", id=short))
    if not note_holds(entry.key, network, checkpoint):
        raise _Refused("checkpoint", told("the note of checkpoint {id} is not signed by its node", id=short))
    return checkpoint


def _check_paths(witness: Witness, attestation: Attestation, entries: list[Entry]) -> None:
    for path in attestation.paths:
        entry = entries[path.entry]
        log_root = root_from(path.size, entry.seq, entry.id, path.log)
        found = None
        if log_root is not None:
            found = root_from(witness.checkpoint.logs, path.leaf, log_leaf(entry.key, path.size, log_root), path.ledger)
        if found != witness.checkpoint.root:
            why = told(
                "the path from entry {id} does not lead to the root that checkpoint {checkpoint} attests",
                id=_short(entry),
                checkpoint=_short(witness.entry),
            )
            raise _Refused("path", why)


def _short(entry: Entry) -> str:
    return entry.id.hex()[:12]


def _verdict(
    proof: Proof,
    known: ProofActs,
    entries: list[Entry],
    witnesses: tuple[Witness, ...],
    erasures: Mapping[EntryId, Erasure],
) -> Verdict:
    agencies: list[set[str]] = [set() for _ in entries]
    for witness in witnesses:
        agency = known.certified[witness.entry.key].agency
        for path in witness.paths:
            if agency in known.members:
                agencies[path.entry].add(agency)
    proved = tuple(
        Proved(
            entry,
            known.agency_of(entry.key) or "",
            tuple(sorted(names)),
            None if item.seal is None else parse_definition(item.seal.definition),
            erasures.get(entry.id),
        )
        for entry, names, item in zip(entries, agencies, proof.entries, strict=True)
    )
    enough = len(agencies[0]) >= known.threshold
    return Verdict(
        PROVEN if enough else UNPROVEN,
        None if enough else "threshold",
        "",
        proof.network,
        proof.record,
        known.threshold,
        proved,
        witnesses,
        known,
        proof.erased,
    )
