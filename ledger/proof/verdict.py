"""Verifies a proof with only the charter (SPEC.md 16). It needs no ledger, clock or network.

    verdict = verify_file(raw, charter)         # "proven", "unproven" or "refused", with the reason

The checks run in the order of REASONS, and the first that fails gives the reason for refusing the proof:

| reason       | the check passes if                                                                              |
|--------------|--------------------------------------------------------------------------------------------------|
| `form`       | the file and its payload have the size, form and order of a proof                                |
| `page`       | the HTML page has the hash that the payload states                                               |
| `network`    | the proof belongs to the charter's network                                                       |
| `entry`      | headers are valid, bodies have their size and hash, and each successor links to its entry        |
| `signature`  | every entry has a valid signature, or is followed in its log by an entry that has one            |
| `act`        | every act has an effect when it is read                                                          |
| `standing`   | nothing lies after a cutoff, authors are certified, and attesting keys are certified as nodes    |
| `sealed`     | each sealed entry was sealed for the stated readers, and decrypts with the key given for it      |
| `record`     | the first entry creates the record, and the others are steps on it or erasures of its text       |
| `checkpoint` | each attestation is the last entry of a checkpoint, and its note is validly signed               |
| `path`       | every Merkle path leads from its entry to the root of its checkpoint                             |

A proof that passes them all is proven if nodes of enough agencies attest the record's creation. Otherwise it is
unproven, with the reason `threshold`.
"""

from collections.abc import Callable, Mapping
from dataclasses import dataclass
from hashlib import sha256
from itertools import pairwise
from typing import Final

from keys.errors import FormatError
from keys.signing import verify
from keys.translatable import translatable
from ledger.authority.erasure_orders import KEYS_MIN
from ledger.proof.acts import ProofActs
from ledger.proof.sealed_entries import decrypt_entry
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


@dataclass(frozen=True, slots=True)
class Witness:
    """One attestation: the checkpoint's entry, its content, and its paths to the proof's entries."""

    entry: Entry
    checkpoint: Checkpoint
    paths: tuple[Path, ...]


@dataclass(frozen=True, slots=True)
class Proved:
    """One entry of the record, its author's agency, and the agencies whose nodes attest it."""

    entry: Entry  # for a sealed entry, with the decrypted kind, refs and body
    agency: str
    agencies: tuple[str, ...]  # ascending
    sealed: Definition | None = None  # the compartment that it was sealed for, or None if it was unencrypted
    erasure: Erasure | None = None  # the parsed body, if this entry is an erasure of the first entry's text


@dataclass(frozen=True, slots=True)
class Verdict:
    """The result of verifying a proof. For a refused proof only `verdict`, `reason` and `detail` are set."""

    verdict: str  # PROVEN, UNPROVEN or REFUSED
    reason: str | None  # None if proven, "threshold" if unproven, otherwise one of REASONS
    detail: str = ""  # a message that says why it was refused
    network: NetworkId | None = None
    record: EntryId | None = None
    threshold: int = 0
    entries: tuple[Proved, ...] = ()
    witnesses: tuple[Witness, ...] = ()
    acts: ProofActs | None = None
    erased: bool = False  # the first entry's text is erased

    def is_attested(self, proved: Proved) -> bool:
        """Return whether enough agencies attest one of the entries. PROVEN covers only those."""
        return len(proved.agencies) >= self.threshold

    def list_unattested(self) -> list[Proved]:
        """Return the entries that are signed, but that too few agencies attest."""
        return [proved for proved in self.entries if not self.is_attested(proved)]

    def to_json(self) -> dict[str, object]:
        """Return the verdict as the JSON map that all verifiers of proofs have in common."""
        summary: dict[str, object] = {"verdict": self.verdict, "reason": self.reason}
        if self.network is None or self.record is None:
            return summary
        summary["network"] = self.network.hex()
        summary["record"] = self.record.hex()
        summary["threshold"] = self.threshold
        summary["entries"] = [_describe_proved(proved) for proved in self.entries]
        if self.erased:
            summary["erased"] = True
        return summary


def _describe_proved(proved: Proved) -> dict[str, object]:
    """Return the JSON map of one entry in a verdict."""
    row: dict[str, object] = {
        "id": proved.entry.id.hex(),
        "author": proved.entry.key.hex(),
        "agency": proved.agency,
        "agencies": list(proved.agencies),
    }
    if proved.sealed:
        row["sealed"] = True
    if proved.erasure:
        row |= {"ground": proved.erasure.ground, "reason": proved.erasure.reason}
    return row


class _Refusal(Exception):  # noqa: N818  it never leaves this file
    """Raised by a check that fails. `reason` is one of REASONS."""

    def __init__(self, reason: str, detail: str) -> None:
        super().__init__(reason)
        self.reason, self.detail = reason, detail


def verify_file(raw: bytes, charter: Charter) -> Verdict:
    """Verify a proof file against a complete charter. Never raises. Cost: about 60 us per signature."""
    try:
        proof, page = read_proof(raw)
    except FormatError as error:
        return Verdict(REFUSED, "form", error.told)
    if sha256(page).digest() != proof.page:
        return Verdict(REFUSED, "page", "the page was changed after the proof was made; its text may be false")
    return verify_proof(proof, charter)


def verify_proof(proof: Proof, charter: Charter) -> Verdict:
    """Verify a parsed proof, skipping the checks of its file (`form` and `page`). It need not have a page yet."""
    try:
        return _check_all(proof, charter)
    except _Refusal as refusal:
        return Verdict(REFUSED, refusal.reason, refusal.detail)


def _check_all(proof: Proof, charter: Charter) -> Verdict:
    """Run checks 3 to 11 of SPEC.md 16 and return the verdict. Raises `_Refusal` at the first check that fails."""
    if proof.network != charter.network_id:
        raise _Refusal(
            "network",
            translatable(
                "the proof belongs to network {network}, but the charter to network {charter}",
                network=proof.network.hex()[:12],
                charter=charter.network_id.hex()[:12],
            ),
        )
    items = [*proof.acts, *proof.entries, *(attestation.item for attestation in proof.attestations)]
    chains = [_parse_item(item) for item in items]
    for item, chain in zip(items, chains, strict=True):
        _check_signature(item, chain, proof.network)
    all_entries = [chain[0] for chain in chains]
    acts, entries = all_entries[: len(proof.acts)], all_entries[len(proof.acts) : len(proof.acts) + len(proof.entries)]
    attesting = all_entries[len(acts) + len(entries) :]
    authority = ProofActs(charter)
    for act in acts:
        reason = authority.take(act)
        if reason:
            raise _Refusal(
                "act",
                translatable(
                    "act {id} has no effect at its position in the proof: {why}", id=_shorten_id(act), why=reason
                ),
            )
    _check_standing(authority, acts, entries, attesting)
    decrypted = [_decrypt(entry, item, proof.network) for entry, item in zip(entries, proof.entries, strict=True)]
    erasures = _check_erasures(proof, authority, decrypted) if proof.erased else {}
    _check_record(proof, [entry for entry in decrypted if entry.id not in erasures])
    witnesses = tuple(
        Witness(entry, _check_checkpoint(entry, proof.network), attestation.paths)
        for entry, attestation in zip(attesting, proof.attestations, strict=True)
    )
    for witness, attestation in zip(witnesses, proof.attestations, strict=True):
        _check_paths(witness, attestation, entries)
    return _make_verdict(proof, authority, decrypted, witnesses, erasures)


# -- entries (checks 4 and 5) ---------------------------------------------------------------------


def _parse_item(item: Item) -> list[Entry]:
    """Return an item's entry, followed by the successors that prove it. Refuses the proof if they form no chain."""
    try:
        chain = [open_header(item.header, item.signature, item.body)]
        chain += [open_header(header, signature, None) for header, signature in item.rest]
    except FormatError as error:
        raise _Refusal("entry", translatable("entry {id}: {error}", id=item.id.hex()[:12], error=error)) from None
    for previous, entry in pairwise(chain):
        if (entry.key, entry.seq, entry.prev) != (previous.key, previous.seq + 1, previous.id):
            raise _Refusal(
                "entry", translatable("the entries given after entry {id} are not consecutive", id=item.id.hex()[:12])
            )
    return chain


def _check_signature(item: Item, chain: list[Entry], network: NetworkId) -> None:
    """Refuse the proof unless the last entry of the item's `chain` has a valid signature."""
    last = chain[-1]
    if not verify(last.key, signed_bytes(network, last.header), last.signature):
        raise _Refusal("signature", translatable("the signature on entry {id} is invalid", id=item.id.hex()[:12]))


# -- what the proof shows (checks 7 to 11) --------------------------------------------------------


def _check_standing(authority: ProofActs, acts: list[Entry], entries: list[Entry], attesting: list[Entry]) -> None:
    """Refuse the proof if an entry is void, an author is uncertified, or an attesting key is not a node."""
    for entry in [*acts, *entries, *attesting]:
        if not authority.counts(entry):
            raise _Refusal(
                "standing",
                translatable(
                    "entry {id} comes after the cutoff of its author's log: it is void", id=_shorten_id(entry)
                ),
            )
    for entry in entries:
        if authority.agency_of(entry.key) is None:
            raise _Refusal(
                "standing",
                translatable("the proof contains no certificate for the author of entry {id}", id=_shorten_id(entry)),
            )
    for entry in attesting:
        node = authority.certified.get(entry.key)
        if node is None or node.rank != "node":
            raise _Refusal(
                "standing",
                translatable("the key that attests in entry {id} is not certified as a node", id=_shorten_id(entry)),
            )


def _decrypt(entry: Entry, item: Item, network: NetworkId) -> Entry:
    """Return `entry` decrypted with the item's seal, if it has one. Refuses the proof if the seal is wrong."""
    try:
        return decrypt_entry(entry, item.seal, network)
    except FormatError as error:
        raise _Refusal("sealed", translatable("entry {id}: {error}", id=_shorten_id(entry), error=error)) from None


def _check_record(proof: Proof, entries: list[Entry]) -> None:
    """Refuse the proof unless the first of `entries` is its record and all others are steps on that record."""
    record, first = proof.record, entries[0]
    if first.id != record or (first.kind != "record" and not proof.erased):
        raise _Refusal("record", translatable("the first entry does not create the record that the proof is about"))
    if not proof.erased:
        _parse_body(parse_record, first.body, translatable("the record"))
    for entry in entries[1:]:
        step = (
            None
            if entry.body is None
            else _parse_body(parse_step, entry.body, translatable("step {id}", id=_shorten_id(entry)))
        )
        if entry.kind != "step" or record not in entry.refs or (step is not None and step.record != record):
            raise _Refusal("record", translatable("entry {id} is not a step on that record", id=_shorten_id(entry)))


def _check_erasures(proof: Proof, authority: ProofActs, entries: list[Entry]) -> dict[EntryId, Erasure]:
    """Return the erasures of the first entry's text by id. Refuses the proof unless they satisfy SPEC.md 14."""
    first, erasures = entries[0], {}
    for entry in entries[1:]:
        if entry.kind != "erasure":
            continue
        erasure = _parse_body(parse_erasure, entry.plain, translatable("erasure {id}", id=_shorten_id(entry)))
        if (
            proof.record not in erasure.entries
            or erasure.ground is None
            or not authority.may_erase(entry.key, first.key)
        ):
            raise _Refusal("record", translatable("erasure {id} does not apply to that text", id=_shorten_id(entry)))
        erasures[entry.id] = erasure
    if first.kind not in ERASABLE or len({entry.key for entry in entries if entry.id in erasures}) < KEYS_MIN:
        raise _Refusal(
            "record", translatable("the text is missing, and it was not erased by two keys of its author's agency")
        )
    return erasures


def _parse_body[T](parse: Callable[[bytes], T], body: bytes | None, label: str) -> T:
    """Return `parse(body)`, or refuse the proof with a message that calls the entry `label`."""
    try:
        return parse(body or b"")
    except FormatError as error:
        raise _Refusal("record", translatable("{what} cannot be read: {error}", what=label, error=error)) from None


def _check_checkpoint(entry: Entry, network: NetworkId) -> Checkpoint:
    """Return the checkpoint in `entry`. Refuses the proof unless it is a checkpoint's last entry with a valid note."""
    short_id = _shorten_id(entry)
    try:
        checkpoint = parse_checkpoint(entry.plain or b"")
    except FormatError as error:
        raise _Refusal(
            "checkpoint", translatable("{id} is not a checkpoint: {error}", id=short_id, error=error)
        ) from None
    if entry.kind != "checkpoint" or checkpoint.rest:
        raise _Refusal(
            "checkpoint", translatable("{id} is not a checkpoint, or not the last entry of one", id=short_id)
        )
    if not note_holds(entry.key, network, checkpoint):
        raise _Refusal("checkpoint", translatable("the note of checkpoint {id} is not signed by its node", id=short_id))
    return checkpoint


def _check_paths(witness: Witness, attestation: Attestation, entries: list[Entry]) -> None:
    """Refuse the proof unless each Merkle path leads from its entry to the root of the witness's checkpoint."""
    for path in attestation.paths:
        entry = entries[path.entry]
        log_root = root_from(path.size, entry.seq, entry.id, path.log)
        ledger_root = None
        if log_root is not None:
            ledger_root = root_from(
                witness.checkpoint.logs, path.leaf, log_leaf(entry.key, path.size, log_root), path.ledger
            )
        if ledger_root != witness.checkpoint.root:
            message = translatable(
                "the path from entry {id} does not lead to the root that checkpoint {checkpoint} attests",
                id=_shorten_id(entry),
                checkpoint=_shorten_id(witness.entry),
            )
            raise _Refusal("path", message)


def _shorten_id(entry: Entry) -> str:
    return entry.id.hex()[:12]


def _make_verdict(
    proof: Proof,
    authority: ProofActs,
    entries: list[Entry],
    witnesses: tuple[Witness, ...],
    erasures: Mapping[EntryId, Erasure],
) -> Verdict:
    """Return the verdict of a proof that passed all checks: proven if enough members attest its first entry."""
    attesting_agencies: list[set[str]] = [set() for _ in entries]
    for witness in witnesses:
        agency = authority.certified[witness.entry.key].agency
        for path in witness.paths:
            if agency in authority.members:
                attesting_agencies[path.entry].add(agency)
    proved = tuple(
        Proved(
            entry,
            authority.agency_of(entry.key) or "",
            tuple(sorted(names)),
            None if item.seal is None else parse_definition(item.seal.definition),
            erasures.get(entry.id),
        )
        for entry, names, item in zip(entries, attesting_agencies, proof.entries, strict=True)
    )
    is_proven = len(attesting_agencies[0]) >= authority.threshold
    return Verdict(
        PROVEN if is_proven else UNPROVEN,
        None if is_proven else "threshold",
        "",
        proof.network,
        proof.record,
        authority.threshold,
        proved,
        witnesses,
        authority,
        proof.erased,
    )
